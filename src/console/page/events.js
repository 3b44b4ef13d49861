// The events section: the newest entries of the system's history, newest first.

import { badge, button, el } from './dom.js';
import { compareNames, count, prose, time } from './format.js';
import { List } from './list.js';

const TONES = { error: 'bad', warning: 'warn' };
const GRAVITY = ['notice', 'warning', 'error'];
const BURST_MS = 5 * 60 * 1000;

const newestFirst = (a, b) => Date.parse(b.time) - Date.parse(a.time);
const ORDERS = {
  Newest: newestFirst,
  Gravest: (a, b) => GRAVITY.indexOf(b.severity) - GRAVITY.indexOf(a.severity) || newestFirst(a, b),
  Id: (a, b) => compareNames(a.id, b.id) || newestFirst(a, b),
};

const context = ({ subject, caller }) => [subject, caller].filter(Boolean).join(' · ');

/**
 * One failure makes every pool and several ranks report. Such events of one id become one row, which
 * is an array with the newest first. Each command of an administrator keeps its own row.
 */
function foldBursts(events) {
  const rows = [];
  const latest = new Map();
  for (const event of events) {
    const key = `${event.id} ${event.severity} ${event.result}`;
    const row = event.kind !== 'admin' && latest.get(key);
    if (row && Date.parse(row[0].time) - Date.parse(event.time) < BURST_MS) {
      row.push(event);
    } else {
      rows.push([event]);
      latest.set(key, rows.at(-1));
    }
  }
  return rows;
}

function renderEvent(event, remark) {
  const tone = TONES[event.severity];
  return el('li',
    el('p.event-title', el('code', event.id), event.id.startsWith('reservation_') && badge('planned', 'maintenance'),
      (tone || event.result === 'failed') && badge(tone ?? 'warn', event.result === 'failed' ? 'failed' : event.severity),
      el('time', { datetime: event.time, title: event.time }, time(event.time))),
    event.message && el('p', prose(event.message)),
    el('p.muted', context(event)),
    remark);
}

// The filter searches only the events that the page has, so the page says which those are.
function describeExtent({ events, has_older: hasOlder, complete_since: since, complete_seq: seq }) {
  if (!since) return '';
  const beginning = seq > 1 ? `The history is complete only since ${time(since)}.` : `The history begins at ${time(since)}.`;
  return `The page has the newest ${count(events.length, 'event')}${hasOlder ? '; dmg system events shows older ones' : ''}. ${beginning}`;
}

export function createEvents(root) {
  const expanded = new Set();
  let events = [];

  const draw = () => list.show(events, 'No events yet.');

  function renderRow([newest, ...earlier]) {
    if (earlier.length === 0) return renderEvent(newest);
    const key = `${newest.id} ${earlier.at(-1).time}`;
    const toggle = button(key, expanded.has(key) ? 'Hide' : 'Show', () => {
      if (!expanded.delete(key)) expanded.add(key);
      draw();
    });
    return [
      renderEvent(newest, el('p.scope', `${count(earlier.length, 'more event')} of this kind `, toggle)),
      expanded.has(key) && earlier.map((event) => renderEvent(event)),
    ];
  }

  const list = new List(root, {
    rows: 8,
    describe: renderEvent,
    orders: ORDERS,
    fold: foldBursts,
    render: (rows) => el('ol.events', rows.map(renderRow)),
  });
  const extent = el('p.muted.extent');
  list.root.after(extent);
  return (data) => {
    events = [...data.events ?? []].reverse();
    draw();
    extent.textContent = describeExtent(data);
  };
}
