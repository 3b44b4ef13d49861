// The events section: the newest entries of the system's history, newest first.

import { badge, el } from './dom.js';
import { namedRanks, number, plainError, time } from './format.js';
import { List } from './list.js';

const TONES = { error: 'bad', warning: 'warn' };

function context(event) {
  return [
    event.ranks && namedRanks(event.ranks),
    (event.pool_label || event.pool_uuid) && `pool ${event.pool_label || event.pool_uuid}`,
    event.host,
    event.caller && (event.role === 'insecure' ? `from ${event.caller}` : `by ${event.name || event.role} from ${event.caller}`),
    event.count > 1 && `${number(event.count)} times`,
  ].filter(Boolean).join(' · ');
}

function renderEvent(event) {
  const tone = TONES[event.severity];
  return el('li',
    el('p.event-title', el('code', event.id),
      (tone || event.result === 'failed') && badge(tone ?? 'warn', event.result === 'failed' ? 'failed' : event.severity),
      el('time', { datetime: event.time, title: event.time }, time(event.time))),
    event.message && el('p', event.message),
    event.error && el('p', plainError(event.error)),
    el('p.muted', context(event)));
}

export function createEvents(root) {
  const list = new List(root, {
    rows: 8,
    text: (event) => `${event.id} ${event.severity} ${event.kind} ${event.result} ${event.message} ${event.error} ${context(event)}`,
    render: (events) => el('ol.events', events.map(renderEvent)),
  });
  return (data) => list.show([...data.events ?? []].reverse(), 'No events yet.');
}
