// The devices section. dmg reads the devices of a large system only when the user asks.

import { badge, button, el, fill } from './dom.js';
import { compareNames, count, number, prose, share, size } from './format.js';
import { List } from './list.js';

const STATES = {
  NORMAL: ['Normal', 'ok'],
  NEW: ['New', 'busy'],
  EVICTED: ['Evicted', 'bad'],
  UNPLUGGED: ['Unplugged', 'bad'],
};
const WARNINGS = {
  temp_warn: 'temperature',
  avail_spare_warn: 'spare capacity',
  dev_reliability_warn: 'reliability',
  read_only_warn: 'read-only',
  volatile_mem_warn: 'memory backup',
};
const ERROR_COUNTERS = ['media_errs', 'bio_read_errs', 'bio_write_errs', 'bio_unmap_errs', 'checksum_errs'];

function describe(host, device) {
  const { ctrlr } = device;
  const health = ctrlr.health_stats;
  const [state, tone] = STATES[ctrlr.dev_state] ?? ['Unknown', 'warn'];
  const namespace = ctrlr.namespaces?.find((n) => n.id === device.ctrlr_namespace_id);
  return {
    host,
    state,
    tone,
    rank: device.rank,
    uuid: device.uuid,
    name: [ctrlr.pci_addr, ctrlr.model].filter(Boolean).join(' '),
    roles: device.role_bits ? device.roles.replaceAll(',', ', ') : '',
    targets: device.tgt_ids?.length ?? 0,
    bytes: device.total_bytes || namespace?.size,
    celsius: health?.temperature ? Math.round(health.temperature - 273.15) : null,
    errors: health && ERROR_COUNTERS.reduce((sum, key) => sum + health[key], 0),
    warnings: Object.keys(WARNINGS).filter((key) => health?.[key]).map((key) => WARNINGS[key]),
  };
}

// A column that is empty in every row is left out.
const COLUMNS = [
  ['State', 'state', (d) => [badge(d.tone, d.state), d.warnings.map((warning) => badge('warn', warning))]],
  ['Host', 'address', (d) => d.host],
  ['Rank', 'number', (d) => String(d.rank)],
  ['Device', 'device', (d) => [d.name, el('code', d.uuid)]],
  ['Roles', 'roles', (d) => d.roles],
  ['Targets', 'number', (d) => number(d.targets)],
  ['Size', 'number', (d) => (d.bytes ? size(d.bytes) : '')],
  ['Temp.', 'number', (d) => (d.celsius === null ? '' : `${d.celsius} °C`)],
  ['Errors', 'number', (d) => (d.errors === null ? '' : number(d.errors))],
];

const urgency = (d) => (d.tone === 'bad' ? 2 : Number(d.tone !== 'ok' || d.warnings.length > 0));
const highestFirst = (value) => (a, b) => (value(b) ?? -1) - (value(a) ?? -1) || a.rank - b.rank;
const ORDERS = {
  'Problems first': highestFirst(urgency),
  Host: (a, b) => compareNames(a.host, b.host) || a.rank - b.rank,
  Rank: (a, b) => a.rank - b.rank,
  Largest: highestFirst((d) => d.bytes),
  Hottest: highestFirst((d) => d.celsius),
  'Most errors': highestFirst((d) => d.errors),
};

function renderTable(devices) {
  const columns = COLUMNS.filter(([, , value]) => devices.some(value));
  return el('table',
    el('thead', el('tr', columns.map(([title, style]) => el(`th.${style}`, { scope: 'col' }, title)))),
    el('tbody', devices.map((device) => el('tr',
      columns.map(([title, style, value]) => el(`td.${style}`, { 'data-title': title }, value(device)))))));
}

const HOST_ERRORS_SHOWN = 5;
const NO_ENGINE = 'instance not started or not responding on dRPC';

/** Health says whether an engine that does not run is a problem. */
function renderHostError([text, hosts]) {
  return text.includes(NO_ENGINE)
    ? el('li', badge('none', 'Not read'), el('strong', hosts), 'No engine is ready there, and only an engine lists its devices.')
    : el('li', badge('warn', 'Not read'), el('strong', hosts), prose(text));
}

function renderHostErrors(hostErrors) {
  const errors = Object.entries(hostErrors);
  return [
    errors.slice(0, HOST_ERRORS_SHOWN).map(renderHostError),
    errors.length > HOST_ERRORS_SHOWN && el('li', `${count(errors.length - HOST_ERRORS_SHOWN, 'more error')}; `,
      el('code', 'dmg storage query list-devices'), ' shows all.'),
  ];
}

/** `request(text)` asks dmg for a read: of "all" hosts, or of the host of one rank. */
export function createDevices(root, request) {
  let onDemand = false;
  const list = new List(root, {
    rows: 8,
    describe: (device) => el('p', COLUMNS.map(([title, , value]) => [title === 'Rank' && title, value(device)])),
    orders: ORDERS,
    render: renderTable,
  });

  /** Returns the devices whose state is a matter for health. */
  function show(data) {
    const hostErrors = data.result?.host_errors ?? {};
    const devices = Object.values(data.result?.host_storage_map ?? {})
      .flatMap(({ hosts, storage }) => (storage.smd_info?.devices ?? []).map((device) => describe(hosts, device)));
    onDemand = data.on_demand;

    fill(root.querySelector('.summary'), data.result && [
      `${number(devices.length)} on ${share(data.hosts_read, data.hosts, 'host')}`,
      data.ranks_stopped > 0 && `, without ${count(data.ranks_stopped, 'stopped rank')}`,
    ]);
    fill(root.querySelector('#device-scope'), onDemand && [
      el('p', 'To spare a large system, devices are read only on request. Select a rank to read one host.'),
      button('all', `Read all ${count(data.hosts, 'host')}`, () => request('all')),
    ]);
    fill(root.querySelector('#device-errors'), renderHostErrors(hostErrors));
    list.show(devices, data.result && Object.keys(hostErrors).length === 0 && 'No engine here uses NVMe devices.');
    return devices.filter(urgency).map(({ uuid, state, warnings }) => [uuid, state, warnings]).sort();
  }

  function showHost(member) {
    request(String(member.rank));
    list.setFilter(onDemand ? '' : member.addr);
    root.focus();
  }

  return { show, showHost };
}
