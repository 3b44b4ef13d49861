// The ranks section: counts by state, the map, the search and the details of the selected rank.

import { badge, button, el, facts, fill } from './dom.js';
import { count, matcher, number, prose, time } from './format.js';
import { groupBy, RankMap, stateOf } from './rank-map.js';

/** A number finds that rank; other text searches hosts, fault domains, states and reasons. */
function searchTest(query) {
  if (/^\s*\d+\s*$/.test(query)) return (member) => member.rank === Number(query);
  const matches = matcher(query);
  return (member) => matches(`rank ${member.rank} ${member.addr} ${member.fault_domain} ${member.state} ${stateOf(member).name} ${member.info}`);
}

/** `showDevices(member)` is called when the user asks for the devices of a rank's host. */
export function createRanks(root, showDevices) {
  const search = root.querySelector('input');
  let recorded = [];
  let marked = new Map(); // the conditions that are not the recorded states, by rank
  let reasons = new Map(); // of the maintenance, by host
  let members = [];

  const map = new RankMap(root.querySelector('#map'), (member) => {
    const state = member && stateOf(member);
    fill(root.querySelector('#rank-detail'), member && [
      el('p.detail-title', el('strong', `Rank ${member.rank}`), badge(state.tone, state.name),
        button(`devices-${member.rank}`, 'Devices of this host', () => showDevices(member))),
      member.info && el('p.reason', prose(member.info)),
      facts({
        Host: member.addr,
        'Fault domain': member.fault_domain,
        'Recorded state': member.state !== member.condition && member.state,
        'Last change': time(member.last_update),
        Fabric: member.fabric_uri,
        UUID: member.uuid,
      }),
    ]);
  });

  function highlight() {
    const test = searchTest(search.value);
    const hosts = new Set(members.map((member) => member.addr)).size;
    map.highlight(test);
    fill(root.querySelector('.summary'), search.value.trim()
      ? `${number(members.filter(test).length)} of ${count(members.length, 'rank')} found`
      : `${number(members.length)} on ${count(hosts, 'host')}`);
  }

  search.addEventListener('input', () => {
    highlight();
    if (search.value.trim()) map.find(searchTest(search.value));
  });
  search.addEventListener('keydown', (event) => {
    if (event.key === 'Enter') map.find(searchTest(search.value), { next: true });
  });

  function draw() {
    members = recorded.map((member) => ({
      ...member,
      condition: marked.get(member.rank) ?? member.state,
      info: reasons.get(member.addr) || member.info,
    }));
    const byState = [...groupBy(members, (member) => member.condition).values()].sort((a, b) => b.length - a.length);
    fill(root.querySelector('#legend'), byState.map((group) => {
      const { name, tone } = stateOf(group[0]);
      return el('li', el(`span.swatch.${tone}`), el('strong', number(group.length)), ` ${name}`);
    }), members.length === 0 && el('li.empty', 'No rank has joined yet.'));
    map.show(members);
    highlight();
  }

  return {
    show(data) {
      recorded = data.members ?? [];
      draw();
    },
    showHealth(report) {
      const next = new Map(report.ranks.map(({ rank, condition }) => [rank, condition]));
      const nextReasons = new Map(report.maintenance.map(({ host, reason }) => [host, reason]));
      const isSame = JSON.stringify([...next, ...nextReasons]) === JSON.stringify([...marked, ...reasons]);
      marked = next;
      reasons = nextReasons;
      if (!isSame) draw();
    },
  };
}
