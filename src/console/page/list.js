// A list that may be long: the filter field of its section, and a button that shows more rows.

import { button, el, fill } from './dom.js';
import { matcher, number } from './format.js';

const MORE_ROWS = 100;

export class List {
  #items = [];
  #empty = '';
  #extraRows = 0;

  /**
   * `text(item)` is what the filter searches, if the section has one. `fold(items)` may combine the
   * items that it finds into fewer rows, which `render(rows)` draws.
   */
  constructor(section, { rows, text = () => '', fold = (items) => items, render }) {
    Object.assign(this, { rows, text, fold, render });
    this.root = section.querySelector('.list');
    this.filter = section.querySelector('input');
    this.filter?.addEventListener('input', () => this.setFilter(this.filter.value));
  }

  /** `empty` is shown when there are no items. */
  show(items, empty) {
    this.#items = items;
    this.#empty = empty;
    if (this.filter) this.filter.hidden = items.length === 0 && this.filter.value === '';
    this.#draw();
  }

  setFilter(query) {
    this.filter.value = query;
    this.#extraRows = 0;
    this.#draw();
  }

  #draw() {
    const matches = matcher(this.filter?.value ?? '');
    const found = this.fold(this.#items.filter((item) => matches(this.text(item))));
    const shown = found.slice(0, this.rows + this.#extraRows);
    const empty = this.#items.length > 0 ? 'Nothing matches the filter.' : this.#empty;
    const toggle = () => {
      this.#extraRows = this.root.querySelector('.more.all') ? 0 : this.#extraRows + MORE_ROWS;
      this.#draw();
    };
    const all = shown.length === found.length;
    fill(this.root,
      shown.length > 0 ? this.render(shown) : empty && el('p.empty', empty),
      found.length > this.rows && el(all ? 'p.more.all' : 'p.more',
        `${number(shown.length)} of ${number(found.length)}`,
        button('more', all ? 'Show fewer' : 'Show more', toggle)));
  }
}
