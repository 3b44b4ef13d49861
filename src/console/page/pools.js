// The pools section: state and space of each pool.

import { badge, el, facts, fill } from './dom.js';
import { compareNames, count, namedRanks, number, prose, rankSet, size } from './format.js';
import { List } from './list.js';

const TIER_NAMES = { SCM: 'SCM', NVME: 'NVMe' };
const MD_ON_SSD_NAMES = { SCM: 'Meta', NVME: 'Data' };
const TONES = { Ready: 'ok', Creating: 'busy', Destroying: 'busy', Held: 'planned', Unavailable: 'bad' };
const GRAVITY = ['ok', 'busy', 'planned', 'warn', 'bad']; // only the first rows are shown
const FULLNESS = new Map([['POOL_FULL', ['bad', 'Full']], ['POOL_NEARLY_FULL', ['warn', 'Nearly full']]]);

/** [tone, text] for the pool's condition, and for everything else that is not as usual. */
function badges(pool) {
  const rebuild = pool.rebuild?.derived_state;
  const isPlanned = pool.condition === 'Held';
  return [
    [TONES[pool.condition] ?? 'warn', pool.condition],
    pool.values?.lost.ranks.length > 0 && ['bad', 'Values lost'],
    pool.values?.unavailable.ranks.length > 0 && [isPlanned ? 'planned' : 'bad', 'Values unavailable'],
    pool.rebuild?.degraded && !pool.values && ['warn', 'Redundancy degraded'],
    pool.fullness,
    rebuild && !['idle', 'done'].includes(rebuild) && [rebuild === 'busy' ? 'busy' : 'warn', `Rebuild ${rebuild}`],
  ].filter(Boolean);
}

const tierName = (pool, tier) => (pool.md_on_ssd_active ? MD_ON_SSD_NAMES : TIER_NAMES)[tier.tier_name] ?? tier.tier_name;

function renderTier(pool, tier, i) {
  const name = tierName(pool, tier);
  const used = Math.max(0, tier.size - tier.free);
  const fullest = pool.fullest[i] === Math.max(...pool.fullest);
  return el(pool.fullness && fullest ? `div.tier.${pool.fullness[0]}` : 'div.tier',
    el('span.muted', name),
    el('progress', { max: 1, value: (used / tier.size).toFixed(3), 'aria-label': `${name} space used` }),
    el('strong', `${pool.usedPercent[i]}%`),
    el('span.muted', `${size(used)} of ${size(tier.size)}`));
}

function renderPool(pool) {
  const fullest = (pool.usage ?? []).flatMap((tier, i) => (pool.fullest[i] >= 0 ? `${tierName(pool, tier)} ${pool.fullest[i]}%` : []));
  const details = [
    pool.total_targets > 0 && `${number(pool.active_targets)} of ${count(pool.total_targets, 'target')} ${pool.error ? 'enabled' : 'up'}`,
    pool.disabled_ranks?.length > 0 && `${namedRanks(rankSet(pool.disabled_ranks))} disabled`,
    pool.svc_reps && `service on ${namedRanks(rankSet(pool.svc_reps))}`,
    fullest.length > 0 && `fullest target: ${fullest.join(', ')}`,
  ];
  return el('li',
    el('div',
      el('p.pool-title', el('strong', { title: pool.uuid }, pool.label || pool.uuid),
        badges(pool).map(([tone, text]) => badge(tone, text))),
      el('p.muted', details.filter(Boolean).join(' · '))),
    el('div', pool.error && el('p.muted', prose(pool.error)),
      (pool.usage ?? []).map((tier, i) => tier.size > 0 && renderTier(pool, tier, i))));
}

const byName = (a, b) => compareNames(a.label || a.uuid, b.label || b.uuid);
const highestFirst = (value) => (a, b) => value(b) - value(a) || byName(a, b);
const ORDERS = {
  'Problems first': highestFirst((pool) => Math.max(...badges(pool).map(([tone]) => GRAVITY.indexOf(tone)))),
  Name: byName,
  Largest: highestFirst((pool) => (pool.usage ?? []).reduce((sum, tier) => sum + tier.size, 0)),
  Fullest: highestFirst((pool) => Math.max(0, ...pool.usedPercent ?? [])),
};

export function createPools(root) {
  const list = new List(root, {
    rows: 8,
    describe: renderPool,
    orders: ORDERS,
    render: (pools) => el('ul.pools', pools.map(renderPool)),
  });
  let entries = [];
  let fullness = new Map(); // by label or UUID
  let summaries = new Map(); // by UUID

  function draw() {
    const pools = entries.map(({ pool, error, used_percent: usedPercent }) => ({
      ...pool,
      error,
      usedPercent,
      condition: summaries.get(pool.uuid)?.impairment ?? pool.condition,
      fullest: summaries.get(pool.uuid)?.fullest_percent ?? [],
      fullness: fullness.get(pool.label || pool.uuid),
    }));
    fill(root.querySelector('.summary'), pools.length > 0 && number(pools.length));
    list.show(pools, 'The system has no pools.');
  }

  return {
    /** Returns the pools whose condition is a matter for health. */
    show(data) {
      entries = data;
      draw();
      return data.filter(({ pool }) => !['ok', 'busy'].includes(TONES[pool.condition])).map(({ pool }) => [pool.uuid, pool.condition]);
    },
    /** Health decides which pools are full, and which are impaired by their ranks. */
    showHealth({ problems, pools, capacity }) {
      summaries = new Map(pools.map((pool) => [pool.uuid, pool]));
      fill(root.querySelector('#pool-capacity'), capacity.length > 0 && facts({ 'Within the pools': capacity.map((line) => el('p', line)) }));
      fullness = new Map(problems.filter(({ id }) => FULLNESS.has(id)).map(({ id, pool }) => [pool, FULLNESS.get(id)]));
      draw();
    },
  };
}
