// The events section: the newest entries of the system's history, newest first.

import { badge, el } from './dom.js';
import { count, time } from './format.js';
import { List } from './list.js';

const TONES = { error: 'bad', warning: 'warn' };

const context = ({ subject, caller }) => [subject, caller].filter(Boolean).join(' · ');

function renderEvent(event) {
  const tone = TONES[event.severity];
  return el('li',
    el('p.event-title', el('code', event.id),
      (tone || event.result === 'failed') && badge(tone ?? 'warn', event.result === 'failed' ? 'failed' : event.severity),
      el('time', { datetime: event.time, title: event.time }, time(event.time))),
    event.message && el('p', event.message),
    el('p.muted', context(event)));
}

// The filter searches only the events that the page has, so the page says which those are.
function describeExtent({ events, complete_since: since, complete_seq: seq }) {
  if (!since) return '';
  const beginning = seq > 1 ? `The history is complete only since ${time(since)}.` : `The history begins at ${time(since)}.`;
  return `The page has the newest ${count(events.length, 'event')}. ${beginning}`;
}

export function createEvents(root) {
  const list = new List(root, {
    rows: 8,
    text: (event) => `${event.id} ${event.severity} ${event.kind} ${event.result} ${event.message} ${context(event)}`,
    render: (events) => el('ol.events', events.map(renderEvent)),
  });
  const extent = el('p.muted.extent');
  list.root.after(extent);
  return (data) => {
    list.show([...data.events ?? []].reverse(), 'No events yet.');
    extent.textContent = describeExtent(data);
  };
}
