// Helpers of the scenarios: dmg, the console process, and Chromium.

import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

const DEADLINE_MS = 90000;
const { DMG, SCRATCH, SCREENSHOTS, CHROMIUM = 'chromium' } = process.env;
const CONFIG = ['-o', join(SCRATCH, 'conf/control.yml')];

export const dmg = (...args) => promisify(execFile)(DMG, [...CONFIG, ...args]);

export async function step(name, body) {
  console.log(name);
  await body();
}

/** Waits until the condition returns a true value, and returns it. */
export async function until(condition) {
  for (const end = Date.now() + DEADLINE_MS; Date.now() < end; await pause(100)) {
    const value = await condition();
    if (value) return value;
  }
  assert.fail(`not within the deadline: ${condition}`);
}

/** Starts dmg console. It is killed when this process exits. */
export function startConsole(...args) {
  const child = spawn(DMG, [...CONFIG, 'console', ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
  const links = [];
  process.on('exit', () => child.kill('SIGKILL'));
  createInterface({ input: child.stdout }).on('line', (line) => links.push(...line.match(/http:[^\s"]+/) ?? []));
  return {
    child,
    nextLink: () => until(() => links.shift()),
    async stop() {
      child.kill('SIGINT');
      const [status] = await once(child, 'exit');
      assert.equal(status, 0);
    },
  };
}

/** Runs `body(context)`, then checks that no page threw, broke its policy or contacted another origin. */
export async function withBrowser(origin, body) {
  const { chromium } = await import('playwright-core');
  const browser = await chromium.launch({
    executablePath: execFileSync('sh', ['-c', 'command -v "$1"', 'sh', CHROMIUM], { encoding: 'utf8' }).trim(),
    chromiumSandbox: false, // containers for builds do not allow it; only the console's page is loaded
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
  });
  try {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce', timezoneId: 'Asia/Kolkata' });
    const findings = [];
    context.setDefaultTimeout(DEADLINE_MS);
    context.on('request', (request) => request.url().startsWith(`${origin}/`) || findings.push(request.url()));
    context.on('weberror', (error) => findings.push(error.error().stack));
    context.on('console', (message) => /Content.Security|Trusted/i.test(message.text()) && findings.push(message.text()));
    await body(context).catch(async (error) => {
      console.log(findings, JSON.stringify(await context.pages()[0]?.innerText('body')));
      throw error;
    });
    assert.deepEqual(findings, []);
  } finally {
    await browser.close();
  }
}

/** Waits until a visible element that matches the selector contains the text. */
export const see = (page, selector, text) => page.locator(selector, { hasText: text }).first().waitFor();

/** Holds the page's requests for the data of a section back, until the returned function is called. */
export async function hold(page, section) {
  let release;
  const held = new Promise((resolve) => { release = resolve; });
  await page.route(`**/api/${section}`, (route) => held.then(() => route.continue()));
  return () => {
    release();
    return page.unrouteAll({ behavior: 'wait' });
  };
}

/** Checks that the page fits a phone and a desktop, and with $SCREENSHOTS saves pictures of both. */
export async function checkLayout(page, name) {
  for (const [width, colorScheme] of [[360, 'light'], ...SCREENSHOTS ? [[1280, 'dark']] : [], [1280, 'light']]) {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme });
    if (SCREENSHOTS) {
      await page.evaluate(() => scrollTo(0, 0));
      await page.screenshot({ path: join(SCREENSHOTS, `${name}-${width}-${colorScheme}.png`), fullPage: true });
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${name} is too wide`);
    const cut = await page.$$eval('.command code, .advice, #system', (nodes) => nodes
      .filter((node) => node.scrollWidth > node.clientWidth || node.scrollHeight > node.clientHeight).map((node) => node.textContent));
    assert.deepEqual(cut, [], `${name} cuts a text`);
  }
}
