// The system at a glance: its name, version and replicas, and the storage of its hosts.

import { badge, el, facts, fill } from './dom.js';
import { share, size } from './format.js';

function renderReplica({ address, up }, leader, inMaintenance) {
  const down = inMaintenance.includes(address) ? badge('planned', 'Maintenance') : badge('bad', 'Down');
  return el('li', address, up ? address === leader && badge('ok', 'Leader') : down);
}

export function createOverview(root) {
  let system = null;
  let inMaintenance = [];

  function draw() {
    if (!system) return;
    const { name, version, release, leader, replicas } = system;
    fill(root.querySelector('.content'), facts({
      Name: name,
      'DAOS version': version || 'Unknown',
      'Control plane': release !== '' && release,
      [leader ? 'Replicas' : 'Replicas, without a leader']:
        el('ul.replicas', replicas.map((replica) => renderReplica(replica, leader, inMaintenance))),
    }));
  }

  return {
    show(data) {
      system = data;
      draw();
    },
    showHealth(report) {
      inMaintenance = report.maintenance.map(({ host }) => host);
      draw();
    },
  };
}

export function createCapacity(root) {
  return ({ hosts, hosts_read: hostsRead, ranks, ranks_read: ranksRead, scm, nvme }) => {
    const total = scm.total + nvme.total;
    const parts = [
      hostsRead < hosts && share(hostsRead, hosts, 'host'),
      ranksRead < ranks && (ranks !== hosts || ranksRead !== hostsRead) && share(ranksRead, ranks, 'rank'),
    ].filter(Boolean);
    fill(root.querySelector('.summary'), parts.length > 0 && `on ${parts.join(', ')}`);
    fill(root.querySelector('.content'), facts(total === 0 ? { Total: 'Unknown' } : {
      Total: size(total),
      SCM: size(scm.total),
      NVMe: nvme.total > 0 && size(nvme.total),
      Free: `${size(scm.free + nvme.free)} for new pools`,
    }));
  };
}
