// Signs in, polls dmg for the state of the sections, and shows the state of the page as a whole.

import { getStatus, hasSession, signIn, Unauthorized } from './api.js';
import { createDevices } from './devices.js';
import { badge, el, fill } from './dom.js';
import { createEvents } from './events.js';
import { prose } from './format.js';
import { createHealth, toneOf } from './health.js';
import { createCapacity, createOverview } from './overview.js';
import { createPools } from './pools.js';
import { createRanks } from './ranks.js';
import { Section } from './section.js';

const POLL_MS = 1000;
const POLL_WHILE_READING_MS = 250;

const SIGN_IN_TEXTS = {
  none: ['Open the link from dmg', 'This tab has no session. Each tab needs a link of its own.'],
  refused: ['This link is not valid', 'A link works once, for 15 minutes. This one was used, has expired, '
    + 'was replaced by a newer one, or was not copied completely.'],
  ended: ['The session has ended', 'The console was restarted, or has had too many newer sessions.'],
  gone: ['dmg does not answer', 'Check that dmg console and any SSH tunnel to it are running.'],
};

const byId = (id) => document.getElementById(id);

let requests = {}; // reads to ask for with the next poll
let signedIn = false;
let disconnected = false;
let polling = false;
let pollTimer;
let outageTime = 0; // since when the ranks cannot be read
let report = { status: '', problems: [] };
let doubtTime = 0; // the report counts only if it is newer; Infinity until a new one is requested
let hasScrolled = false;

function request(section, text = '') {
  requests[section] = text;
  poll();
}

/** Returns a function that calls `changed` when it gets another value than the last time. */
function watch(changed) {
  let last;
  return (value) => {
    const text = JSON.stringify(value);
    if (text !== (last ?? text)) changed();
    last = text;
  };
}

/** The page knows of a change that the last report may have missed. */
function doubtHealth() {
  doubtTime = Infinity;
  outdated.add(health);
}

const notePoolStorage = watch(() => outdated.add(capacity));
const notePoolTrouble = watch(doubtHealth);
const noteDeviceTrouble = watch(doubtHealth);

const deviceView = createDevices(byId('devices'), (text) => request('devices', text));
const showHealth = createHealth(byId('health'));
const poolView = createPools(byId('pools'));
const rankView = createRanks(byId('ranks'), deviceView.showHost);
const systemView = createOverview(byId('overview'));
const health = new Section('health', (data) => {
  report = data;
  for (const view of [poolView, rankView, systemView]) view.showHealth(report);
});
const ranks = new Section('ranks', rankView.show);
const pools = new Section('pools', (data) => {
  notePoolStorage(data.map(({ pool }) => [pool.uuid, pool.state, pool.total_targets]));
  notePoolTrouble(poolView.show(data));
});
const devices = new Section('devices', (data) => noteDeviceTrouble(deviceView.show(data)));
const overview = new Section('overview', systemView.show);
const capacity = new Section('capacity', createCapacity(byId('capacity')));
const sections = [overview, capacity, health, ranks, pools, devices, new Section('events', createEvents(byId('events')))];

// A change in one section probably means changes in these, so they are read early.
const followers = new Map([[ranks, [health, pools, capacity]], [health, [ranks, pools, devices, overview]]]);
const outdated = new Set();

const isInDoubt = () => !health.isNewerThan(doubtTime);

/** What stands in the place of a verdict that may be untrue. */
function replacementOfVerdict() {
  if (health.root.dataset.state === 'old') return { status: 'Unknown', count: 'The last report is old' };
  return isInDoubt() ? { status: 'Checking', count: 'The system has changed' } : {};
}

function pageState() {
  if (disconnected) {
    return {
      tone: 'bad',
      name: 'Disconnected',
      title: 'dmg has exited, or the tunnel to it is closed',
      text: 'The data below is no longer updated. After a restart of dmg console, open its new link.',
    };
  }
  if (ranks.status.error) {
    const text = ranks.status.error;
    return text.includes('system is uninitialized') || report.problems.some(({ id }) => id === 'SYSTEM_UNFORMATTED')
      ? { tone: 'warn', name: 'Not formatted', title: 'The system is not formatted', text }
      : { tone: 'bad', name: 'Unreachable', title: 'The system is unreachable', text };
  }
  if (document.hidden) return { tone: 'none', name: 'Paused' };
  if (ranks.status.notice) return { tone: 'bad', name: 'No leader' };
  if (ranks.root.dataset.state !== 'current') return { tone: 'busy', name: 'Waiting' };
  // The header stays in view, so it must not look better than the system is.
  if (health.root.dataset.state !== 'current' || isInDoubt()) return { tone: 'none', name: 'Live' };
  return { tone: toneOf(report.status), name: report.status === 'OK' ? 'Live' : `Live · ${report.status}` };
}

let drawn = {};
function drawHealth() {
  const replacement = replacementOfVerdict();
  if (report.status === '' || (drawn.report === report && drawn.status === replacement.status)) return;
  showHealth({ ...report, ...replacement });
  drawn = { report, status: replacement.status };
}

function drawState() {
  outageTime = ranks.status.error ? outageTime || Date.now() : 0;
  for (const section of sections) section.drawState({ disconnected, outageTime });
  drawHealth();
  const { tone, name, title, text } = pageState();
  fill(byId('connection'), badge(tone, name));
  fill(byId('banner'), title && [el('strong', title), el('p', prose(text))]);
  const known = !document.hidden && !title && health.root.dataset.state === 'current' && !isInDoubt();
  document.title = `${known ? report.status : name} · DAOS console`;
  // The browser has looked for the section before the page showed it.
  if (!hasScrolled && sections.every(({ root }) => root.dataset.state !== 'loading')) {
    byId(location.hash.slice(1))?.scrollIntoView();
    hasScrolled = true;
  }
}

/** Shows the dashboard, or with a key of SIGN_IN_TEXTS why it cannot be shown. */
function showPage(reason) {
  signedIn = !reason;
  byId('sign-in').hidden = signedIn;
  byId('dashboard').hidden = !signedIn;
  document.querySelector('nav').hidden = !signedIn;
  if (signedIn) return;
  const [title, text] = SIGN_IN_TEXTS[reason];
  fill(byId('sign-in-title'), title);
  fill(byId('sign-in-reason'), text);
  fill(byId('connection'));
  fill(byId('system'));
  fill(byId('user'));
  document.title = `${title} · DAOS console`;
}

async function updateSection(section, status) {
  const wasEmpty = section.root.dataset.state === 'loading';
  if (section === ranks && Boolean(status.error) !== Boolean(ranks.status.error)) outdated.add(health);
  if (!await section.update(status) || !signedIn) return;
  if (status.version > 1) followers.get(section)?.forEach((follower) => outdated.add(follower));
  if (status.version > 1 && section === ranks && !wasEmpty) doubtHealth();
  drawState();
}

/** Early reads at most quadruple a section's usual rate, and never replace a user's request. */
function requestOutdated() {
  for (const section of outdated) {
    const { interval_ms: intervalMs, reading } = section.status;
    if (reading || section.ageMs < intervalMs / 4) continue;
    if (intervalMs > 0) requests[section.name] ??= '';
    if (section === health && doubtTime === Infinity) doubtTime = Date.now();
    outdated.delete(section);
  }
}

/** A hidden tab does not poll, and so causes no requests to the system. */
async function poll() {
  if (!signedIn || polling) return;
  clearTimeout(pollTimer);
  if (document.hidden) {
    drawState();
    return;
  }
  requestOutdated();
  const sent = requests;
  let soon = false;
  requests = {};
  polling = true;
  try {
    const { system, role, person, sections: status } = await getStatus(sent);
    fill(byId('system'), system);
    fill(byId('user'), role ? ['Signed in as ', el('strong', person || role), person && ` (${role})`] : 'No certificate');
    disconnected = false;
    for (const section of sections) updateSection(section, status[section.name]); // each at its own pace
    soon = Object.keys(requests).length > 0 || Object.values(status).some((s) => s.reading && s.reading_ms < POLL_MS);
  } catch (error) {
    if (error instanceof Unauthorized) showPage('ended');
    else disconnected = true;
  }
  polling = false;
  if (!signedIn) return;
  drawState();
  pollTimer = setTimeout(poll, soon ? POLL_WHILE_READING_MS : POLL_MS);
}

/** Exchanges the token for a session. Returns a key of SIGN_IN_TEXTS if the tab then has none. */
async function useToken(token) {
  history.replaceState(null, '', location.pathname);
  const failure = (error) => (error instanceof Unauthorized ? 'refused' : 'gone');
  try {
    await signIn(token);
    for (const section of sections) section.reset();
    return null;
  } catch (error) {
    // Opening a used link again does not end the session that it began.
    return hasSession() ? getStatus({}).then(() => null, failure) : failure(error);
  }
}

async function start() {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (token !== null) showPage(await useToken(token));
  else showPage(hasSession() ? null : 'none');
  poll();
}

// A link pasted into this tab changes only the fragment, which loads nothing.
window.addEventListener('hashchange', () => location.hash.startsWith('#token=') && start());
document.addEventListener('visibilitychange', poll);
start();
