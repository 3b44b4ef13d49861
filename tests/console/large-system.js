// The page with one real rank and 2,048 simulated ones in 16 fault domains.

import assert from 'node:assert/strict';
import { checkLayout, dmg, see, startConsole, step, withBrowser } from './lib.js';

await dmg('system', 'stop', '--force', `--rank-hosts=127.1.1.[70-75]:${process.env.HOST_PORT}`);
await dmg('system', 'exclude', `--rank-hosts=127.1.2.200:${process.env.HOST_PORT}`);
const server = startConsole();
const link = await server.nextLink();

await withBrowser(new URL(link).origin, async (context) => {
  const page = await context.newPage();
  const press = async (key) => {
    await page.keyboard.press(key);
    return page.evaluate(() => document.getElementById(document.activeElement.getAttribute('aria-activedescendant')).ariaLabel);
  };

  await step('every rank is in its fault domain, and states differ by more than colour', async () => {
    await page.goto(link);
    await see(page, '#ranks .summary', '2,049 on 1,025 hosts');
    await see(page, '.problems li', 'RANK_NOT_JOINED');
    const sizes = await page.$$eval('.domain', (domains) => domains.map((domain) => domain.querySelectorAll('.cell').length));
    assert.deepEqual(sizes, [...Array(16).fill(128), 1]);
    const shapeOf = (selector) => page.$eval(selector, (cell) => getComputedStyle(cell, '::after').clipPath);
    assert.notEqual(await shapeOf('.cell.warn'), await shapeOf('.cell.ok'));
  });

  await step('the map is one tab stop, and keys move within it', async () => {
    await page.getByLabel('Find ranks').focus();
    assert.match(await press('Tab'), /on storm0: Joined/);
    await press('ArrowRight');
    assert.match(await press('ArrowRight'), /on storm1:/);
    assert.doesNotMatch(await press('ArrowDown'), /on storm[012]:/);
    assert.match(await press('ArrowUp'), /on storm1:/);
    assert.match(await press('PageDown'), /on storm64:/);
    assert.match(await press('End'), /Rank 0 on leader/);
    assert.match(await press('n'), /on storm325: Stopped/);
    await see(page, '#rank-detail', '/rack5/storm325');
  });

  await step('devices are read only on request: one host by keyboard, then all', async () => {
    await see(page, '#device-scope', 'Read all 1,025 hosts');
    assert.equal(await page.innerText('#devices .summary'), '');
    await checkLayout(page, 'large');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await see(page, '#devices .summary', 'on 0 of 1,025 hosts');
    await see(page, '#device-errors', '127.1.1.70'); // simulated hosts have no devices to list
    await page.getByRole('button', { name: 'Read all' }).click();
    await see(page, '#device-errors', /127\.1\.[2-4]\./);
    await see(page, '#devices .summary', /on [01] of 1,025 hosts/);
  });

  await step('the drives of all hosts are sorted and searched', async () => {
    const drive = (n) => ({
      rank: Math.floor(n / 4),
      uuid: `drive-${n}`,
      total_bytes: 1e12 + (n === 5000) * 7e12,
      ctrlr: { dev_state: n === 7000 ? 'EVICTED' : 'NORMAL', pci_addr: `0000:8${n % 8}:00.0`, model: 'Fast SSD', health_stats: null },
    });
    const host = (i) => ({ hosts: `storm${i}`, storage: { smd_info: { devices: Array.from({ length: 8 }, (_, k) => drive(8 * i + k)) } } });
    const hosts = Array.from({ length: 1024 }, (_, i) => host(i));
    await page.route(/api\/devices/, async (route) => {
      const json = await (await route.fetch()).json();
      await route.fulfill({ json: { ...json, hosts_read: hosts.length, result: { host_storage_map: hosts } } });
    });
    await page.reload();
    await see(page, '#devices .summary', '8,192 on 1,024 of 1,025 hosts');
    await see(page, '#devices tbody tr:first-child', /Evicted.*drive-7000/);
    await page.getByLabel('Order of devices').selectOption('Largest');
    await see(page, '#devices tbody tr:first-child', /drive-5000.*8\.0 TB/);
    await page.getByLabel('Filter devices').fill('rank 204');
    await see(page, '#devices .found', '4 of 8,192 found');
    await checkLayout(page, 'large-drives');
    await page.unrouteAll({ behavior: 'wait' });
  });

  await step('the search finds ranks by number and by state', async () => {
    await page.getByLabel('Find ranks').fill('2048');
    await see(page, '#rank-detail strong', 'Rank 2048');
    await page.getByLabel('Find ranks').fill('rank 204');
    await see(page, '#ranks .summary', '1 of 2,049 ranks found');
    await page.getByLabel('Find ranks').fill('adminexcluded');
    await see(page, '#ranks .summary', '2 of 2,049 ranks found');
    assert.equal(await page.locator('.cell:not(.dim)').count(), 2);
  });
});
await server.stop();
