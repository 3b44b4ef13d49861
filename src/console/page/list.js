// A list that may be long: the filter and the order in its section's header, and a button that shows more rows.

import { button, el, fill, textOf } from './dom.js';
import { matcher, number } from './format.js';

const MORE_ROWS = 100;

export class List {
  #items = [];
  #empty = '';
  #extraRows = 0;
  #texts = new WeakMap(); // by item, once the filter has needed it

  /**
   * The filter, if the section has one, searches the text of the element `describe(item)`. `orders`
   * has comparisons by their names, and the first is the default. `fold(items)` may combine the items
   * that are found into fewer rows, which `render(rows)` draws.
   */
  constructor(section, { rows, describe, orders = {}, fold = (items) => items, render }) {
    Object.assign(this, { rows, describe, orders, fold, render });
    this.root = section.querySelector('.list');
    this.filter = section.querySelector('input');
    this.filter?.addEventListener('input', () => this.setFilter(this.filter.value));
    this.order = section.querySelector('select');
    this.order?.append(...Object.keys(orders).map((name) => el('option', name)));
    this.order?.addEventListener('change', () => this.#draw());
  }

  /** `empty` is shown when there are no items. */
  show(items, empty) {
    this.#items = items;
    this.#empty = empty;
    if (this.filter) this.filter.hidden = items.length === 0 && this.filter.value === '';
    if (this.order) this.order.hidden = items.length < 2;
    this.#draw();
  }

  setFilter(query) {
    this.filter.value = query;
    this.#extraRows = 0;
    this.#draw();
  }

  #text(item) {
    if (!this.#texts.has(item)) this.#texts.set(item, textOf(this.describe(item)));
    return this.#texts.get(item);
  }

  #draw() {
    const query = this.filter?.value.trim();
    const matches = matcher(query ?? '');
    const items = this.#items.filter((item) => !query || matches(this.#text(item)));
    if (this.order) items.sort(this.orders[this.order.value]);
    const found = this.fold(items);
    const shown = found.slice(0, this.rows + this.#extraRows);
    const empty = this.#items.length > 0 ? 'Nothing matches the filter.' : this.#empty;
    const toggle = () => {
      this.#extraRows = this.root.querySelector('.more.all') ? 0 : this.#extraRows + MORE_ROWS;
      this.#draw();
    };
    const all = shown.length === found.length;
    fill(this.root,
      query && items.length > 0 && el('p.muted.found', `${number(items.length)} of ${number(this.#items.length)} found`),
      shown.length > 0 ? this.render(shown) : empty && el('p.empty', empty),
      found.length > this.rows && el(all ? 'p.more.all' : 'p.more',
        `${number(shown.length)} of ${number(found.length)}`,
        button('more', all ? 'Show fewer' : 'Show more', toggle)));
  }
}
