// Numbers, sizes, times and rank sets as text.

export const number = (n) => n.toLocaleString('en-US');

/** "1 rank", "2,048 ranks" */
export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;

/** "3 of 4 hosts", or "4 hosts" if that is all */
export const share = (part, whole, noun) => `${part < whole ? `${number(part)} of ` : ''}${count(whole, noun)}`;

/** In decimal units, as dmg prints sizes: "1.6 TB". */
export function size(bytes) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];
  let unit = 0;
  for (; bytes >= 999.5 && unit < units.length - 1; unit++) bytes /= 1000;
  return `${bytes.toFixed(unit > 0 && bytes < 9.95 ? 1 : 0)} ${units[unit]}`;
}

export function duration(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return `${Math.floor(seconds / 3600)} h`;
}

const pad = (n) => String(n).padStart(2, '0');
const clock = (date) => [date.getHours(), date.getMinutes(), date.getSeconds()].map(pad).join(':');
const dayAndClock = (date) => `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())} ${clock(date)}`;

/** An RFC 3339 time in the browser's time zone; the date is left out for today. */
export function time(text) {
  const date = new Date(text);
  if (!(date.getTime() > 0)) return '';
  return date.toDateString() === new Date().toDateString() ? clock(date) : dayAndClock(date);
}

// A word of its own, and so no part of a path or an option.
const UTC_TIME = /(?<![^\s(])(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?:Z| UTC)(?=[.,;:)"]*(?:\s|$))/g;

function localTime(text, day, hour) {
  const date = new Date(`${day}T${hour}Z`);
  return date.getTime() > 0 ? dayAndClock(date) : text;
}

/** [0, 1, 2, 7] as "0-2,7" */
export function rankSet(ranks) {
  const ranges = [];
  for (const rank of [...ranks ?? []].sort((a, b) => a - b)) {
    if (ranges.at(-1)?.[1] === rank - 1) ranges.at(-1)[1] = rank;
    else ranges.push([rank, rank]);
  }
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
}

/** A sentence of the system, with local times, and without a fault's domain and code, which mean nothing on the page. */
export const prose = (text) => text
  .replace(/rpc error: code = \w+ desc = /g, '')
  .replace(/\w+: code = \d+ description = "((?:[^"\\]|\\.)*)"/g, '$1')
  .replace(UTC_TIME, localTime);

/** "rank 2" or "ranks 0-3" */
export const namedRanks = (set) => `${/\D/.test(set) ? 'ranks' : 'rank'} ${set}`;

/** Orders "rack2" before "rack10". */
export const compareNames = new Intl.Collator('en', { numeric: true }).compare;

function namesRank(text, rank) {
  return [...text.matchAll(/\branks?\s+(\d[\d,-]*)/g)].flatMap(([, set]) => set.split(',')).some((range) => {
    const [first, last = first] = range.split('-').filter(Boolean).map(Number);
    return first <= rank && rank <= last;
  });
}

/** A test for whether a text holds every word of the query, in any case. "rank 2" also finds "ranks 0-3". */
export function matcher(query) {
  const terms = [...query.toLowerCase().matchAll(/ranks?\s+(\d+)(?!\S)|\S+/g)];
  return (text) => terms.every(([word, rank]) => (rank ? namesRank(text.toLowerCase(), Number(rank)) : text.toLowerCase().includes(word)));
}
