// The pools section: state and space of each pool.

import { badge, el, fill } from './dom.js';
import { count, namedRanks, number, plainError, rankSet, size } from './format.js';
import { List } from './list.js';

const TIER_NAMES = { SCM: 'SCM', NVME: 'NVMe' };
const MD_ON_SSD_NAMES = { SCM: 'Meta', NVME: 'Data' };
const STATES_SHOWN_OTHERWISE = ['Ready', 'TargetsExcluded'];
const FULLNESS = new Map([['POOL_FULL', ['bad', 'Full']], ['POOL_NEARLY_FULL', ['warn', 'Nearly full']]]);

/** [tone, text] for everything about the pool that is not as usual. */
function conditions(pool) {
  const hasDisabledTargets = pool.disabled_targets > 0 || pool.state === 'TargetsExcluded';
  const rebuild = pool.rebuild?.derived_state;
  return [
    pool.error && (pool.query_mask ? ['warn', 'Space unknown'] : ['bad', 'No answer']),
    !STATES_SHOWN_OTHERWISE.includes(pool.state) && [['Creating', 'Destroying'].includes(pool.state) ? 'busy' : 'warn', pool.state],
    pool.values?.lost.ranks.length > 0 && ['bad', 'Values lost'],
    pool.values?.unavailable.ranks.length > 0 && ['bad', 'Values unavailable'],
    pool.rebuild?.degraded ? ['warn', 'Degraded'] : hasDisabledTargets && ['warn', 'Targets disabled'],
    pool.fullness,
    rebuild && !['idle', 'done'].includes(rebuild) && [rebuild === 'busy' ? 'busy' : 'warn', `Rebuild ${rebuild}`],
  ].filter(Boolean);
}

function renderTier(pool, tier) {
  const name = (pool.md_on_ssd_active ? MD_ON_SSD_NAMES : TIER_NAMES)[tier.tier_name] ?? tier.tier_name;
  const used = Math.max(0, tier.size - tier.free);
  const percent = Math.floor(100 * used / tier.size);
  const fullest = pool.usage.every((other) => other.size === 0 || other.free / other.size >= tier.free / tier.size);
  return el(pool.fullness && fullest ? `div.tier.${pool.fullness[0]}` : 'div.tier',
    el('span.muted', name),
    el('progress', { max: 1, value: (used / tier.size).toFixed(3), 'aria-label': `${name} space used` }),
    el('strong', `${percent}%`),
    el('span.muted', `${size(used)} of ${size(tier.size)}`));
}

function renderPool(pool) {
  const states = conditions(pool);
  const details = [
    pool.total_targets > 0 && `${number(pool.active_targets)} of ${count(pool.total_targets, 'target')} ${pool.error ? 'enabled' : 'up'}`,
    pool.disabled_ranks?.length > 0 && `${namedRanks(rankSet(pool.disabled_ranks))} disabled`,
    pool.svc_reps && `service on ${namedRanks(rankSet(pool.svc_reps))}`,
  ];
  return el('li',
    el('div',
      el('p.pool-title', el('strong', { title: pool.uuid }, pool.label || pool.uuid),
        states.length > 0 ? states.map(([tone, text]) => badge(tone, text)) : badge('ok', 'Ready')),
      el('p.muted', details.filter(Boolean).join(' · '))),
    el('div', pool.error && el('p.muted', plainError(pool.error)),
      (pool.usage ?? []).filter((tier) => tier.size > 0).map((tier) => renderTier(pool, tier))));
}

export function createPools(root) {
  const list = new List(root, {
    rows: 8,
    text: (pool) => `${pool.label ?? ''} ${pool.uuid} ${pool.state} ${conditions(pool).map(([, text]) => text)}`,
    render: (pools) => el('ul.pools', pools.map(renderPool)),
  });
  let entries = [];
  let fullness = new Map(); // by label or UUID

  function draw() {
    const pools = entries.map(({ pool, error }) => ({ ...pool, error, fullness: fullness.get(pool.label || pool.uuid) }));
    const usual = (pool) => Number(conditions(pool).length === 0);
    pools.sort((a, b) => usual(a) - usual(b));
    fill(root.querySelector('.summary'), pools.length > 0 && number(pools.length));
    list.show(pools, 'The system has no pools.');
  }

  return {
    show(data) {
      entries = data;
      draw();
    },
    /** The health report decides which pools count as full. */
    showProblems(problems) {
      fullness = new Map(problems.filter(({ id }) => FULLNESS.has(id)).map(({ id, pool }) => [pool, FULLNESS.get(id)]));
      draw();
    },
  };
}
