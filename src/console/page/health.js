// The health section: the report of `dmg system health`, as it is.

import { badge, button, el, fill, visible } from './dom.js';
import { count, namedRanks } from './format.js';
import { List } from './list.js';

const TONES = { OK: 'ok', WARN: 'warn', ERROR: 'bad' };
const COPIED_MS = 1500;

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

/** Only a single command can be copied; other advice is a sentence. Lines break between words. */
function renderFix(fix, index) {
  if (!/^(dmg|daos_server) [^;]*$/.test(fix)) return el('p.advice', fix);
  return el('p.fix',
    el('code', fix.split(' ').map((word, i) => [i > 0 && ' ', el('span', word)])),
    button(`copy-${index}`, 'Copy', (event) => copy(event, fix)));
}

function renderProblem(problem, index) {
  const subjects = [
    problem.ranks && namedRanks(problem.ranks),
    problem.pool && `pool ${problem.pool}`,
    problem.hosts,
  ].filter(Boolean);
  return el('li',
    badge(TONES[problem.severity] ?? 'bad', problem.severity),
    el('div',
      el('p.subject', el('code', problem.id), ' ', el('span.muted', subjects.join(' · '))),
      el('p', problem.summary)),
    problem.fix && renderFix(problem.fix, index));
}

function summary(problems) {
  const errors = problems.filter((problem) => problem.severity === 'ERROR').length;
  const warnings = problems.length - errors;
  return [errors > 0 && count(errors, 'error'), warnings > 0 && count(warnings, 'warning')]
    .filter(Boolean).join(' and ') || 'No check found a problem';
}

export function createHealth(root) {
  const list = new List(root, { rows: 6, render: (problems) => el('ul.problems', problems.map(renderProblem)) });
  return ({ status, problems }) => {
    fill(root.querySelector('#verdict'), el(`div.verdict.${TONES[status] ?? 'bad'}`,
      el('span.emblem', el('span.mark')),
      el('p', el('strong', status), ' ', el('span.muted', summary(problems)))));
    list.show(problems, '');
  };
}
