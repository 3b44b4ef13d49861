// The page shows the words and figures that the commands have printed; see tests/e2e/views.bash.

import assert from 'node:assert/strict';
import { checkLayout, see, startConsole, withBrowser } from './lib.js';

const [name, ...rest] = process.argv.slice(2);
const [status, list] = rest.map((text) => JSON.parse(text).response);
const TONES = { joined: 'ok', maintenance: 'planned', unresponsive: 'bad', excluded: 'bad', Ready: 'ok', Held: 'planned' };
const server = startConsole();
const link = await server.nextLink();

await withBrowser(new URL(link).origin, async (context) => {
  const page = await context.newPage();
  await page.goto(link);
  await see(page, '#verdict', new RegExp(`^${status.health.status} ${process.env.PROBLEMS || 'No check'}`));
  await see(page, `#connection .${{ OK: 'ok', WARN: 'warn', ERROR: 'bad' }[status.health.status]}`, 'Live');
  for (const [condition, n] of Object.entries(status.ranks.conditions)) {
    await see(page, '#legend li', new RegExp(`^${n} ${condition}$`, 'i'));
    assert.equal(await page.locator(`.cell.${TONES[condition]}`).count(), n);
  }
  for (const { label, condition, usage } of list.pools) {
    const row = `.pools li:has(strong:text-is("${label}"))`;
    await see(page, `${row} .badge.${TONES[condition] ?? 'warn'}`, condition);
    assert.equal(await page.locator(`${row} .badge.ok`).count(), Number(condition === 'Ready'));
    const tier = usage?.findLast(({ size }) => size > 0);
    if (tier && process.env.IS_IDLE) await see(page, `${row} .tier`, `${Math.floor(100 * (1 - tier.free / tier.size))}%`);
  }
  if (process.env.IS_IDLE) await see(page, '#pool-capacity', process.env.CAPACITY);
  if (name === 'held' && status.capacity.pools < status.pools.total) {
    // An embedded pool reports its space again once it has a new leader.
    const hasSpace = page.locator('.pools li:has(.tier)').nth(status.pools.total - 1);
    const remark = page.locator('#pool-capacity', { hasText: new RegExp(`unknown for \\d+ of ${status.pools.total} pools`) });
    await remark.or(hasSpace).first().waitFor();
  }
  if (status.ranks.conditions.maintenance && status.replicas.some(({ up }) => !up)) {
    await see(page, '.replicas .badge.planned', 'Maintenance');
  }
  await page.locator('#pools[data-state=current]').waitFor(); // otherwise it is grey
  await see(page, '#capacity h2', 'Storage');
  await checkLayout(page, name);
});
await server.stop();
