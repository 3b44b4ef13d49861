// The system at a glance: its name, version and replicas, and its capacity.

import { badge, el, facts, fill } from './dom.js';
import { count, number, size } from './format.js';

function renderReplica({ address, up }, leader) {
  const state = !up ? badge('bad', 'Down') : address === leader && badge('ok', 'Leader');
  return el('li', address, state);
}

export function createOverview(root) {
  return ({ name, version, release, leader, replicas }) => fill(root.querySelector('.content'), facts({
    Name: name,
    'DAOS version': version || 'Unknown',
    'Control plane': release !== '' && release,
    [leader ? 'Replicas' : 'Replicas, without a leader']:
      el('ul.replicas', replicas.map((replica) => renderReplica(replica, leader))),
  }));
}

export function createCapacity(root) {
  return ({ hosts, hosts_read: read, scm, nvme }) => {
    const total = scm.total + nvme.total;
    fill(root.querySelector('.summary'), read < hosts && `of ${number(read)} of ${count(hosts, 'host')}`);
    fill(root.querySelector('.content'), facts(total === 0 ? { Total: 'Unknown' } : {
      Total: size(total),
      SCM: size(scm.total),
      NVMe: nvme.total > 0 && size(nvme.total),
      Free: size(scm.free + nvme.free),
    }));
  };
}
