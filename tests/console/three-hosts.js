// The page against three real servers, from sign-in to the loss of the system and of dmg.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { checkLayout, dmg, hold, see, startConsole, step, until, withBrowser } from './lib.js';

const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>';
const servers = process.env.SERVER_PIDS.split(' ').map(Number);
const engines = () => execFileSync('pgrep', ['-P', servers.join(), '-x', 'daos_engine'], { encoding: 'utf8' })
  .trim().split('\n').map(Number);

await dmg('pool', 'create', '--scm-size=64MiB', '--nvme-size=1GiB', 'tank');
await dmg('pool', 'create', '--scm-size=64MiB', '--nvme-size=0', '--ranks=0', 'scratch');
const server = startConsole();
const link = await server.nextLink();
const { origin } = new URL(link);

await withBrowser(origin, async (context) => {
  const page = await context.newPage();

  await step('a tab without a link says how to get one', async () => {
    await page.goto(origin);
    await see(page, '#sign-in', 'Open the link from dmg');
  });

  await step('the link shows all sections and leaves the address bar', async () => {
    await page.goto(link);
    await see(page, '#verdict strong', /^OK$/);
    await see(page, '#legend', '3 Joined');
    assert.deepEqual(await page.locator('.host-name').allInnerTexts(), ['node1', 'node2', 'node3']);
    await see(page, '.pools li:has(progress)', 'tank');
    await see(page, '#devices .summary', '3 on 3 hosts');
    await see(page, '.events li', /pool_create.*tank/);
    await see(page, '.extent', /The history begins at/);
    await see(page, '#user', 'Signed in as admin');
    await see(page, '#overview .facts', /Namedaos_serverDAOS version2\.8\.\dControl plane\d+\.\d+\.\d/);
    await see(page, '.replicas li', 'Leader');
    assert.equal(await page.locator('.replicas li').count(), 3);
    await see(page, '#capacity .facts', /Total\d.*SCM\d.*NVMe6\.\d GB/);
    assert.equal(page.url(), `${origin}/`);
    assert.deepEqual(await context.cookies(), []);
    await checkLayout(page, 'healthy');
  });

  await step('the used link fails in another tab', async () => {
    const other = await context.newPage();
    await other.goto(link);
    await see(other, '#sign-in', 'This link is not valid');
    await checkLayout(other, 'used-link');
    await other.close();
  });

  await step('after a reload, markup in any text of any section stays text', async () => {
    // Servers refuse markup in labels, so it is added to dmg's answers.
    const keep = ['state', 'condition', 'status', 'severity', 'dev_state', 'derived_state', 'time', 'last_update'];
    const taint = (name, value) => (typeof value === 'string' && !keep.includes(name) ? `${value}${MARKUP}\u202e` : value);
    const problem = { id: '', severity: 'WARN', summary: '', hosts: '', ranks: '', pool: '', fix: '' };
    await page.route(/api\/(health|ranks|pools|devices|events)/, async (route) => {
      const data = await (await route.fetch()).json();
      data.problems?.push(problem);
      await route.fulfill({ body: JSON.stringify(data, taint) });
    });
    await page.reload();
    await page.click('#rank-0');
    for (const selector of ['.problems', '.reason', '.pool-title', 'td.device', '.events']) {
      await see(page, selector, `${MARKUP}\\u202e`);
    }
    assert.equal(await page.locator('main :is(img, b)').count(), 0);
    await checkLayout(page, 'markup');
    await page.unrouteAll({ behavior: 'wait' });
    await page.reload();
  });

  await step('a pool with excluded targets says so once', async () => {
    const changed = { state: 'TargetsExcluded', condition: 'TargetsExcluded', disabled_targets: 1 };
    await page.route(/api\/pools/, async (route) => {
      const data = await (await route.fetch()).json();
      await route.fulfill({ body: JSON.stringify(data, (name, value) => (value?.label ? { ...value, ...changed } : value)) });
    });
    await page.reload();
    await see(page, '.pools li', 'TargetsExcluded');
    assert.deepEqual(await page.locator('.pools li').first().locator('.badge').allInnerTexts(), ['TargetsExcluded']);
    await page.unrouteAll({ behavior: 'wait' });
    await page.reload();
  });

  await step('a burst of events takes one row for each id, and hides no command', async () => {
    const event = (kind, id, i) => ({ kind, id, severity: 'notice', subject: `pool p${i}`, time: new Date(1e12 + i).toISOString() });
    const burst = Array.from({ length: 20 }, (_, i) => event('ras', i % 2 ? 'swim_rank_dead' : 'pool_replicas_updated', i + 2));
    const events = [event('admin', 'system_stop', 0), event('admin', 'system_stop', 1), ...burst];
    await page.route(/api\/events/, (route) => route.fulfill({ body: JSON.stringify({ events, has_older: true, complete_since: events[0].time }) }));
    await page.reload();
    await see(page, '.events li', '9 more events of this kind');
    await see(page, '.extent', 'the newest 22 events; dmg system events shows older ones');
    assert.deepEqual(await page.locator('.events code').allInnerTexts(), ['swim_rank_dead', 'pool_replicas_updated', 'system_stop', 'system_stop']);
    await page.locator('.events button').first().click();
    assert.equal(await page.locator('.events li').count(), 13);
    await page.unrouteAll({ behavior: 'wait' });
    await page.reload();
  });

  await step('lists are sorted and searched by what they show', async () => {
    const labels = () => page.locator('.pool-title strong').allInnerTexts();
    const hosts = () => page.locator('#devices td.address').allInnerTexts();
    await page.route(/api\/pools/, async (route) => {
      const [entry] = await (await route.fetch()).json();
      const named = (label, i) => ({ ...entry, pool: { ...entry.pool, label, uuid: `db${i}`, usage: [{ ...entry.pool.usage[0], size: 1e9 * (i + 1) }] } });
      await route.fulfill({ body: JSON.stringify(['pool10', 'db', 'pool2'].map(named)) });
    });
    await page.reload();
    await see(page, '.pool-title', 'pool10');
    assert.deepEqual(await labels(), ['db', 'pool2', 'pool10']);
    await page.getByLabel('Order of pools').selectOption('Largest');
    assert.deepEqual(await labels(), ['pool2', 'db', 'pool10']);
    await page.getByLabel('Filter pools').fill('db');
    await see(page, '#pools .found', '1 of 3 found');
    await page.unrouteAll({ behavior: 'wait' });

    await see(page, '#devices .summary', '3 on 3 hosts');
    await page.getByLabel('Order of devices').selectOption('Host');
    assert.deepEqual(await hosts(), (await hosts()).sort());
    await page.getByLabel('Filter devices').fill('rank 2');
    await see(page, '#devices .found', '1 of 3 found');
    await page.getByLabel('Find ranks').fill('rank 2');
    await see(page, '#ranks .summary', '1 of 3 ranks found');
    await page.goto(`${origin}/#events`);
    await page.reload();
    await until(() => page.evaluate(() => scrollY > 0));
    await page.goto(origin);
  });

  await step('problems are sorted and searched, have local times, and leave the focus where it is', async () => {
    const ids = () => page.locator('.problems .subject code').allInnerTexts();
    const command = 'dmg system events --since 2031-01-02T20:00:00Z';
    let problems = [
      { id: 'STORAGE_FAILED', severity: 'ERROR', ranks: '0-2', summary: 'a disk (noticed at 2031-01-02T20:00:00Z)' },
      { id: 'CERT_EXPIRING', severity: 'WARN', summary: '/ca/2031-01-02T20:00:00Z expires on 2031-01-02 10:00 UTC' },
    ];
    let version = 1e6;
    await page.route(/api\/status/, async (route) => {
      const json = await (await route.fetch()).json();
      json.sections.health.version = version;
      await route.fulfill({ json });
    });
    await page.route(/api\/health/, async (route) => {
      const json = await (await route.fetch()).json();
      await route.fulfill({ json: { ...json, status: 'ERROR', problems, fixes: [[{ text: command, is_command: true }]] } });
    });
    await see(page, '.problems li', '(noticed at 2031-01-03 01:30:00)');
    await see(page, '.problems li', '/ca/2031-01-02T20:00:00Z expires on 2031-01-02 15:30:00');
    await see(page, '.problems .command', command);
    await page.getByLabel('Order of problems').selectOption('Check');
    assert.deepEqual(await ids(), ['CERT_EXPIRING', 'STORAGE_FAILED']);
    await page.getByLabel('Filter problems').fill('rank 1 01:30');
    assert.deepEqual(await ids(), ['STORAGE_FAILED']);
    await page.getByLabel('Filter problems').fill('');

    await page.getByRole('button', { name: 'Copy' }).focus();
    problems = problems.slice(0, 1);
    version++;
    await until(async () => (await ids()).length === 1);
    assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Copy');
    await page.unrouteAll({ behavior: 'wait' });
    await page.reload();
  });

  await step('a new pool has the free storage read early', async () => {
    await see(page, '.pool-title', 'scratch');
    await Promise.all([
      page.waitForRequest(/api\/status\?.*capacity=/),
      dmg('pool', 'create', '--scm-size=64MiB', '--nvme-size=0', '--ranks=0', 'brief'),
    ]);
    await dmg('pool', 'destroy', 'brief');
  });

  await step('no verdict stands beside a pool or a device that has changed since', async () => {
    for (const [section, change, row, text] of [
      ['pools', (value) => (value?.label ? { ...value, condition: 'Degraded' } : value), '.pools li', 'Degraded'],
      ['devices', (value) => (value === 'NORMAL' ? 'EVICTED' : value), '#devices tr', 'Evicted'],
    ]) {
      await page.reload();
      await see(page, '#verdict strong', /^OK$/);
      await page.locator(row).first().waitFor();
      await page.route(/api\/status/, async (route) => {
        const json = await (await route.fetch()).json();
        json.sections[section].version += 1e6;
        json.sections.health.reading = true; // so the page cannot ask for a report
        await route.fulfill({ json });
      });
      await page.route(`**/api/${section}`, async (route) => {
        await route.fulfill({ body: JSON.stringify(await (await route.fetch()).json(), (name, value) => change(value)) });
      });
      await see(page, row, text);
      assert.match(await page.innerText('#verdict strong'), /^(Checking|Unknown)$/);
      await page.unrouteAll({ behavior: 'wait' });
    }
    await page.reload();
  });

  await step('a maintenance is found by its reason, and no OK stands beside its stopped rank', async () => {
    const host = JSON.parse((await dmg('-j', 'system', 'query', '--ranks=2')).stdout).response.members[0].addr;
    await see(page, '#verdict strong', /^OK$/);
    let release = await hold(page, 'health');
    await dmg('system', 'maintenance', 'enter', host, '--force', '--reason', 'new fan');
    await page.locator('#rank-2:not(.ok)').waitFor();
    assert.match(await page.innerText('#verdict strong'), /^(Checking|Unknown)$/);
    assert.equal(await page.locator('#connection .ok').count(), 0);
    await release();
    await page.getByLabel('Find ranks').fill('fan');
    await see(page, '#ranks .summary', '1 of 3 ranks found');

    const [end] = (await dmg('-j', 'system', 'health').catch((failure) => failure)).stdout.match(/(?<=until )\S+Z/);
    await see(page, '.problems li', new Date(end).toLocaleString('sv', { timeZone: 'Asia/Kolkata' }));
    await see(page, '#verdict strong', /^(WARN|ERROR)$/);
    release = await hold(page, 'health');
    await dmg('system', 'maintenance', 'exit', host);
    await see(page, '#verdict strong', /^(Checking|Unknown)$/);
    await release();
    await page.getByLabel('Filter events').fill('maintenance');
    await see(page, '.events li', 'reservation_release');
    await page.reload();
  });

  await step('a faulty device and a stopped rank appear without a reload', async () => {
    await see(page, '#verdict strong', /^OK$/);
    const { response } = JSON.parse((await dmg('-j', 'storage', 'query', 'list-devices', '--rank=1')).stdout);
    const { hosts, storage } = Object.values(response.host_storage_map).find((host) => host.storage.smd_info.devices);
    await dmg('storage', 'set', 'nvme-faulty', '--force', '--host', hosts, '--uuid', storage.smd_info.devices[0].uuid);
    await dmg('system', 'stop', '--ranks=2');
    await see(page, '.problems li', 'RANK_NOT_JOINED');
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.locator('.problems li', { hasText: 'RANK_NOT_JOINED' }).getByRole('button').press('Enter');
    await until(async () => /^dmg -o \/\S+\/conf\/control\.yml system start .*2$/.test(await page.evaluate(() => navigator.clipboard.readText())));
    await page.locator('#rank-2:not(.ok)').click();
    await page.getByRole('button', { name: 'Devices of this host' }).click();
    await page.getByLabel('Filter devices').fill('');
    await see(page, '#devices tbody tr:first-child', 'Evicted');
    await see(page, '#devices .summary', /on [12] of 3 hosts, without \d stopped rank/);
    await see(page, '#device-errors .none', 'Not read');
    assert.doesNotMatch(await page.innerText('#device-errors'), /dRPC/);
    await see(page, '#capacity .summary', /^on [12] of 3 hosts$/);
  });

  await step('a problem links to the meaning and the remedy of its check', async () => {
    const [manual] = await Promise.all([context.waitForEvent('page'), page.getByRole('link', { name: 'RANK_NOT_JOINED' }).first().click()]);
    await see(manual, 'h3:target', /^RANK_NOT_JOINED$/);
    await see(manual, ':target + p + p', 'repair.md#bring-back-a-failed-rank');
    assert.doesNotMatch(await manual.innerText('main'), /`|\*\*|\]\(/);
    await manual.close();
  });

  await step('warnings are folded under their cause, and a muted problem comes last', async () => {
    await see(page, '.problems li.result', 'POOL_DEGRADED');
    await dmg('system', 'mute', 'DEVICE_FAULTY', '--for=1h');
    await see(page, '.problems li:last-child', /Muted.*DEVICE_FAULTY.*muted until/);
    await checkLayout(page, 'problems');
    await page.locator('.problems li.result button').first().click();
    await see(page, '.problems li.effect', 'POOL_DEGRADED');
  });

  await step('events go on while hung engines hold up the pools', async () => {
    const hung = engines();
    for (const pid of hung) process.kill(pid, 'SIGSTOP');
    try {
      await page.waitForResponse(async (r) => r.url().includes('api/status') && (await r.json()).sections.pools.reading_ms > 500);
      await dmg('system', 'set-attr', `${MARKUP}:1`);
      await see(page, '.events li', MARKUP);
      await see(page, '#connection', 'Live');
    } finally {
      for (const pid of hung) process.kill(pid, 'SIGKILL');
    }
  });

  await step('without quorum, the ranks are not shown as current', async () => {
    for (const pid of servers.slice(1)) process.kill(pid, 'SIGKILL');
    await see(page, '.problems li', 'MS_NO_QUORUM');
    await see(page, '#connection .bad', 'No leader');
    await see(page, '#ranks[data-state=old] .note', /\w/);
    await page.locator('#ranks .cell.bad').first().waitFor();
    const isRed = (cell) => {
      const [red, green] = getComputedStyle(cell).backgroundColor.match(/\d+/g).map(Number);
      return red > 2 * green && getComputedStyle(cell.closest('.content')).filter === 'none';
    };
    assert.ok(await page.$eval('#ranks .cell.bad', isRed));
    await see(page, '.problems .command', 'systemctl start daos_server');
    assert.equal(await page.locator('.problems .command', { hasText: 'ms recover' }).count(), 0);
    await checkLayout(page, 'no-quorum');
  });

  await step('when the system is unreachable, old data stays and shows its age', async () => {
    process.kill(servers[0], 'SIGKILL');
    await see(page, '#banner', 'The system is unreachable');
    await see(page, '#ranks .note', /Old data, from \d+ (s|min) ago/);
    await see(page, '.problems li', 'SYSTEM_UNREACHABLE');
    assert.equal(await page.locator('#map').getByRole('option').count(), 3);
    await checkLayout(page, 'unreachable');
  });

  await step('the page says when dmg has exited, and recovers with a link of the next one', async () => {
    await server.stop();
    await see(page, '#banner', 'dmg has exited');
    await until(async () => await page.locator('section[data-state=old]').count() === 7);
    await see(page, '#verdict strong', /^Unknown$/);
    await checkLayout(page, 'exited');
    const next = startConsole('--port', new URL(link).port);
    await see(page, '#sign-in', 'The session has ended');
    await page.goto(await next.nextLink());
    await see(page, '#ranks .note', 'No data.');
    await next.stop();
  });
});
