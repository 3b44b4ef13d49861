// The health section: the report of `dmg system health`, with the same folding.

import { badge, button, el, fill, visible } from './dom.js';
import { compareNames, count, namedRanks, prose, time } from './format.js';
import { List } from './list.js';

const TONES = { OK: 'ok', WARN: 'warn', ERROR: 'bad', Checking: 'none', Unknown: 'none' };
const COPIED_MS = 1500;

export const toneOf = (severity) => TONES[severity] ?? 'bad';

async function copy(event, text) {
  const target = event.currentTarget;
  try {
    await navigator.clipboard.writeText(visible(text));
    target.dataset.result = 'Copied';
  } catch {
    getSelection().selectAllChildren(target.previousSibling);
    target.dataset.result = 'Selected';
  }
  setTimeout(() => delete target.dataset.result, COPIED_MS);
}

/** Lines break between words. */
function renderCommand(command) {
  return el('p.command',
    el('code', command.split(' ').map((word, i) => [i > 0 && ' ', el('span', word)])),
    button(`copy-${command}`, 'Copy', (event) => copy(event, command)));
}

function renderFix(lines, remark) {
  return el('div.fix', lines.map(({ text, is_command: isCommand }) => (isCommand ? renderCommand(text) : el('p.advice', prose(text)))), remark);
}

const POOLS_NAMED = 20;

function subjectOf({ ranks, pool, hosts }) {
  return [ranks && namedRanks(ranks), pool && `pool ${pool}`, hosts].filter(Boolean).join(' · ');
}

/** Causes with their `effects`, the worst first and the muted last. Each has its `similar` ones. */
function fold(problems, fixes) {
  const nodes = problems.map((problem, index) => ({ ...problem, fix: fixes[index], effects: [], similar: [] }));
  const causes = new Set();
  for (const node of nodes) {
    const cause = nodes[node.caused_by];
    const first = nodes[node.similar_to];
    if (first) first.similar.push(node);
    else cause?.effects.push(node);
    if (!first) causes.add(cause ?? node);
  }
  return [...causes].sort((a, b) => Boolean(a.muted_until) - Boolean(b.muted_until));
}

const ORDERS = {
  Gravest: () => 0, // as fold() has them
  Check: (a, b) => compareNames(a.id, b.id),
  Subject: (a, b) => compareNames(subjectOf(a), subjectOf(b)),
};

function renderSimilar(similar) {
  const names = similar.slice(0, POOLS_NAMED).map(({ pool }) => pool).join(', ');
  return similar.length > 0
    && el('p.muted', `Likewise ${count(similar.length, 'more pool')}: ${names}${similar.length > POOLS_NAMED ? ', …' : ''}`);
}

function renderCheck(problem) {
  const { id } = problem;
  return el('a', { href: `checks.html#${id.toLowerCase()}`, target: '_blank', 'data-key': `check-${id} ${subjectOf(problem)}` }, el('code', id));
}

/** `remark` follows the fix. */
function renderProblem(problem, isEffect, remark) {
  const { severity, muted_until: until, fix } = problem;
  return el(isEffect ? 'li.effect' : 'li',
    until ? badge('none', 'Muted') : badge(toneOf(severity), severity),
    el('div',
      el('p.subject', renderCheck(problem), ' ', el('span.muted', subjectOf(problem))),
      el('p', prose(problem.summary)),
      renderSimilar(problem.similar),
      until && el('p.muted', `${severity}, muted until ${time(until)}`)),
    fix && renderFix(fix, remark));
}

export function createHealth(root) {
  const expanded = new Set(); // the keys of the buttons that show more
  let report;

  const draw = () => list.show(fold(report.problems, report.fixes), '');

  function renderToggle(key) {
    return button(key, expanded.has(key) ? 'Hide' : 'Show', () => {
      if (!expanded.delete(key)) expanded.add(key);
      draw();
    });
  }

  /** A similar problem has a fix only if that differs from the first one's. */
  function renderWithSimilar(problem, isEffect) {
    const key = `similar-${problem.id} ${subjectOf(problem)}`;
    const others = problem.similar.filter(({ fix }) => fix?.length > 0);
    const remark = others.length > 0 && el('p.scope',
      el('strong', `This fix is only for pool ${problem.pool}.`), ` Fixes for ${count(others.length, 'more pool')}: `,
      renderToggle(key));
    return [renderProblem(problem, isEffect, remark), expanded.has(key) && others.map((other) => renderProblem(other, true))];
  }

  /** Errors among the effects are always shown. */
  function renderCause(cause) {
    const key = `effects-${cause.id} ${subjectOf(cause)}`;
    const warnings = cause.effects.filter(({ severity }) => severity !== 'ERROR');
    return [
      renderWithSimilar(cause, false),
      warnings.length > 0 && el('li.result',
        el('span.muted', 'As a result: ', el('code', [...new Set(warnings.map(({ id }) => id))].join(', '))),
        renderToggle(key)),
      cause.effects.filter((effect) => expanded.has(key) || effect.severity === 'ERROR')
        .map((effect) => renderWithSimilar(effect, true)),
    ];
  }

  const render = (causes) => el('ul.problems', causes.map(renderCause));
  const list = new List(root, { rows: 6, describe: (cause) => render([cause]), orders: ORDERS, render });
  return (data) => {
    const { status, count: counted } = data;
    fill(root.querySelector('#verdict'), el(`div.verdict.${toneOf(status)}`,
      el('span.emblem', el('span.mark')),
      el('p', el('strong', status), ' ', el('span.muted', counted || 'No check found a problem'))));
    report = data;
    draw();
  };
}
