// What all sections share: fetching new data, its age, and the note that it is old.

import { getData } from './api.js';
import { el, fill } from './dom.js';
import { duration, prose } from './format.js';

// Data counts as old when its next read is overdue by this much.
const OVERDUE_MS = 8000;

export class Section {
  #version = 0; // of the data on the page
  #dataTime = 0; // when dmg last found that data current
  #fetching = false;
  #fetchError = '';

  /** `show(data)` draws the content. */
  constructor(name, show) {
    this.name = name;
    this.show = show;
    this.status = {};
    this.root = document.getElementById(name);
    this.age = el('p.age');
    this.note = el('div.note');
    this.root.querySelector('h2').parentNode.append(this.age);
    this.root.querySelector('.content').before(this.note);
    this.reset();
  }

  /** Forgets the data. Versions of another dmg process cannot be compared with ours. */
  reset() {
    this.#version = 0;
    this.root.dataset.state = 'loading';
  }

  /** Whether the data on the page comes from a read that ended after that time. */
  isNewerThan(time) {
    return this.#dataTime > time;
  }

  get ageMs() {
    return Date.now() - this.#dataTime;
  }

  /** Takes this section's part of a status. Resolves to true if the page shows new data. */
  async update(status) {
    const dataTime = Date.now() - status.age_ms;
    this.status = status;
    if (status.version === this.#version) this.#dataTime = dataTime;
    if (status.version === this.#version || this.#fetching) return false;
    this.#fetching = true;
    try {
      this.show(await getData(this.name));
      this.#version = status.version;
      this.#dataTime = dataTime;
      this.#fetchError = '';
    } catch (error) {
      this.#fetchError = `The page could not load the data: ${error.message}`;
    }
    this.#fetching = false;
    return this.#fetchError === '';
  }

  /** `disconnected`: dmg does not answer. `outageTime`: since when the system does not, or 0. */
  drawState({ disconnected, outageTime }) {
    const { error, notice, reading, reading_ms: readingMs, interval_ms: intervalMs } = this.status;
    const hasData = this.#version > 0;
    const failure = prose(error || this.#fetchError);
    const overdue = intervalMs > 0 && this.ageMs > intervalMs + OVERDUE_MS;
    const old = disconnected || Boolean(failure) || overdue || this.#dataTime < outageTime;
    const waiting = !disconnected && reading && readingMs >= 2000 && `Waiting for an answer for ${duration(readingMs)}.`;
    const explainedByBanner = disconnected || outageTime > 0;
    const cause = !explainedByBanner && (failure || (overdue && waiting));
    const explain = (state) => [el('strong', state, cause ? ': ' : '.'), cause];

    if (hasData) {
      this.root.dataset.state = old || notice ? 'old' : 'current';
      const prefix = reading && intervalMs === 0 ? 'Reading… last read' : 'Updated';
      fill(this.age, !old && `${prefix} ${duration(this.ageMs)} ago`);
      fill(this.note, old ? explain(`Old data, from ${duration(this.ageMs)} ago`) : notice);
    } else {
      this.root.dataset.state = failure || disconnected ? 'failed' : 'loading';
      fill(this.age);
      fill(this.note, failure || disconnected ? explain('No data') : waiting || 'Loading…');
    }
  }
}
