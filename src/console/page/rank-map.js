// The map of ranks by fault domain. It is a list box: one tab stop, with a selection that keys move.

import { el } from './dom.js';
import { compareNames, number } from './format.js';

// Up to this many ranks, cells carry their number and hosts their name.
const LABELLED_RANKS = 96;

const STATES = {
  joined: ['Joined', 'ok'],
  awaitformat: ['Awaiting format', 'busy'],
  starting: ['Starting', 'busy'],
  ready: ['Ready', 'busy'],
  checkerstarted: ['Started for the checker', 'busy'],
  maintenance: ['Maintenance', 'planned'],
  stopping: ['Stopping', 'warn'],
  stopped: ['Stopped', 'warn'],
  adminexcluded: ['Excluded by an administrator', 'warn'],
  excluded: ['Excluded', 'bad'],
  errored: ['Errored', 'bad'],
  unresponsive: ['Unresponsive', 'bad'],
};

export function stateOf(member) {
  const [name, tone] = STATES[member.condition] ?? ['Unknown', 'bad'];
  return { name, tone };
}

export function groupBy(items, keyOf) {
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(item);
  }
  return groups;
}

/**
 * Returns [{ name, hosts: [{ name, members }] }]. A fault domain that holds only one host, as
 * /rack1/node7 does, gives that host its name and is drawn inside its parent.
 */
function layOut(members) {
  const hosts = [...groupBy(members, (m) => m.fault_domain)].flatMap(([path, inDomain]) => {
    const byAddress = [...groupBy(inDomain, (m) => m.addr)];
    const cut = path.lastIndexOf('/');
    return byAddress.map(([address, own]) => (byAddress.length === 1
      ? { domain: path.slice(0, Math.max(cut, 0)), name: path.slice(cut + 1) || address, members: own }
      : { domain: path, name: address, members: own }));
  });
  hosts.sort((a, b) => compareNames(a.domain, b.domain) || compareNames(a.name, b.name));
  return [...groupBy(hosts, (host) => host.domain)].map(([name, own]) => ({ name: name || '/', hosts: own }));
}

export class RankMap {
  #cells = []; // { member, node, domain }, in the order drawn
  #selected = null;

  constructor(root, onSelect) {
    this.root = root;
    this.onSelect = onSelect;
    root.addEventListener('keydown', (event) => this.#onKey(event));
    root.addEventListener('click', (event) => {
      const node = event.target.closest('.cell');
      this.#select(this.#cells.find((cell) => cell.node === node));
    });
    root.addEventListener('focus', () => {
      if (!this.#selected && root.matches(':focus-visible')) this.#select(this.#cells[0]);
    });
  }

  show(members) {
    const rank = this.#selected?.member.rank;
    const labelled = members.length <= LABELLED_RANKS;
    this.#cells = [];
    this.root.className = labelled ? 'labelled' : 'dense';
    this.root.hidden = members.length === 0;
    this.root.replaceChildren(...layOut(members).map((domain) => this.#drawDomain(domain, labelled)));
    const selected = this.#cells.find((cell) => cell.member.rank === rank);
    if (selected) this.#select(selected, { scroll: false });
    else this.#clear();
  }

  /** Dims the ranks that fail the test. */
  highlight(test) {
    for (const { member, node } of this.#cells) node.classList.toggle('dim', !test(member));
  }

  /** Selects the first rank that passes the test, or the next one after the selection. */
  find(test, { next = false } = {}) {
    const from = next ? this.#cells.indexOf(this.#selected) + 1 : 0;
    const order = [...this.#cells.slice(from), ...this.#cells.slice(0, from)];
    this.#select(order.find((cell) => test(cell.member)), { scroll: this.root === document.activeElement });
  }

  #drawDomain(domain, labelled) {
    const members = domain.hosts.flatMap((host) => host.members);
    const joined = members.filter((m) => m.condition === 'joined').length;
    const drawCell = (member, host) => {
      const { name, tone } = stateOf(member);
      const label = `Rank ${member.rank} on ${host.name}: ${name}`;
      const node = el(`div.cell.${tone}`, { id: `rank-${member.rank}`, role: 'option', 'aria-label': label, title: label },
        labelled && [el('span.mark'), member.rank]);
      this.#cells.push({ member, node, domain });
      return node;
    };
    return el('div.domain', { role: 'group', 'aria-label': `Fault domain ${domain.name}` },
      el('p.domain-name', { 'aria-hidden': true },
        el('span', { title: domain.name }, domain.name === '/' ? 'All hosts' : domain.name),
        el(joined < members.length ? 'strong' : 'small', `${number(joined)}/${number(members.length)}`)),
      el('div.hosts', domain.hosts.map((host) => el('div.host',
        labelled && el('span.host-name', { 'aria-hidden': true, title: host.name }, host.name),
        host.members.map((member) => drawCell(member, host))))));
  }

  #clear() {
    this.#selected?.node.removeAttribute('aria-selected');
    this.#selected = null;
    this.root.removeAttribute('aria-activedescendant');
    this.onSelect(null);
  }

  #select(cell, { scroll = true } = {}) {
    if (!cell) return;
    this.#selected?.node.removeAttribute('aria-selected');
    this.#selected = cell;
    cell.node.setAttribute('aria-selected', 'true');
    this.root.setAttribute('aria-activedescendant', cell.node.id);
    this.onSelect(cell.member);
    if (scroll) cell.node.scrollIntoView({ block: 'nearest' });
  }

  /** The nearest cell above (-1) or below (1) the selection, preferring the same column. */
  #vertical(direction) {
    const from = this.#selected.node.getBoundingClientRect();
    let best = null;
    let bestDistance = Infinity;
    for (const cell of this.#cells) {
      const to = cell.node.getBoundingClientRect();
      const down = (to.top - from.top) * direction;
      const distance = down + 3 * Math.abs(to.left - from.left);
      if (down > from.height / 2 && distance < bestDistance) [best, bestDistance] = [cell, distance];
    }
    return best;
  }

  #adjacentDomain(direction) {
    const firsts = [...groupBy(this.#cells, (cell) => cell.domain).values()].map((cells) => cells[0]);
    return firsts[firsts.findIndex((cell) => cell.domain === this.#selected.domain) + direction];
  }

  #onKey(event) {
    const at = this.#cells.indexOf(this.#selected);
    const move = (target) => () => this.#select(this.#selected ? target() : this.#cells[0]);
    const nextNotJoined = () => this.find((member) => member.condition !== 'joined', { next: true });
    const action = {
      ArrowLeft: move(() => this.#cells[at - 1]),
      ArrowRight: move(() => this.#cells[at + 1]),
      ArrowUp: move(() => this.#vertical(-1)),
      ArrowDown: move(() => this.#vertical(1)),
      PageUp: move(() => this.#adjacentDomain(-1)),
      PageDown: move(() => this.#adjacentDomain(1)),
      Home: move(() => this.#cells[0]),
      End: move(() => this.#cells.at(-1)),
      n: nextNotJoined,
      N: nextNotJoined,
      Escape: () => this.#clear(),
    }[event.key];
    if (!action || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    action();
  }
}
