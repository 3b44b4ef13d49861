// The command and its HTTP interface, without a browser and without a running server.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { dmg, startConsole, step, until } from './lib.js';

const logFile = `${process.env.SCRATCH}/dmg.log`;
const server = startConsole('--log-file', logFile, '--debug');
const link = new URL(await server.nextLink());
const tokenOf = (url) => new URL(url).hash.replace('#token=', '');
const bearer = (secret) => ({ Authorization: `Bearer ${secret}` });
let key;

function send(method, path, headers = {}) {
  return new Promise((resolve, reject) => {
    request({ host: link.hostname, port: link.port, method, path, headers, agent: false }, async (response) => {
      resolve({ status: response.statusCode, headers: response.headers, body: await text(response) });
    }).on('error', reject).end();
  });
}
const statusOf = async (...args) => (await send(...args)).status;

await step('it listens on 127.0.0.1 only', () => {
  const sockets = execFileSync('ss', ['-Hltn', `sport = :${link.port}`], { encoding: 'utf8' }).trim().split('\n');
  assert.deepEqual(sockets.map((line) => line.split(/\s+/)[3]), [`127.0.0.1:${link.port}`]);
});

await step('the page is public and has a strict policy; the data is not public', async () => {
  const page = await send('GET', '/');
  assert.equal(page.status, 200);
  assert.match(page.headers['content-security-policy'], /^default-src 'none'; script-src 'self';/);
  assert.equal(await statusOf('GET', '/../page/index.html'), 404);
  for (const name of ['status', 'health', 'ranks', 'pools', 'devices', 'events', 'overview', 'capacity', 'session']) {
    assert.equal(await statusOf('GET', `/api/${name}`), 401);
    assert.equal(await statusOf('GET', `/api/${name}`, bearer(tokenOf(link))), 401);
  }
});

await step('a token works once, and sets no cookie', async () => {
  assert.equal(await statusOf('POST', '/api/session', bearer('0'.repeat(32))), 401);
  assert.equal(await statusOf('POST', '/api/session', { ...bearer(tokenOf(link)), Origin: 'http://127.0.0.1:1' }), 403);
  const answer = await send('POST', '/api/session', bearer(tokenOf(link)));
  assert.equal(answer.headers['set-cookie'], undefined);
  key = JSON.parse(answer.body).key;
  assert.equal(await statusOf('POST', '/api/session', bearer(tokenOf(link))), 401);
});

await step('nothing is read before a page polls', async () => {
  assert.equal((await send('GET', '/api/health', bearer(key))).body, 'null');
});

await step('other host names and origins are refused; the port of a tunnel is not', async () => {
  const from = (headers) => statusOf('GET', '/api/ranks', { ...bearer(key), ...headers });
  assert.equal(await from({ Host: 'localhost:9', Origin: 'http://localhost:9' }), 200);
  assert.equal(await from({ Host: `site.example:${link.port}` }), 403);
  assert.equal(await from({ Origin: 'http://127.0.0.1:9' }), 403);
  assert.equal(await statusOf('GET', '/', { Host: 'site.example' }), 403);
});

await step('only reads are served', async () => {
  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS']) {
    assert.equal(await statusOf(method, '/api/status', bearer(key)), 405);
  }
});

await step('Enter and SIGUSR1 give a new link, which replaces the unused one', async () => {
  server.child.stdin.write('\n');
  const second = await server.nextLink();
  server.child.kill('SIGUSR1');
  const third = await server.nextLink();
  assert.equal(await statusOf('POST', '/api/session', bearer(tokenOf(second))), 401);
  assert.equal(await statusOf('POST', '/api/session', bearer(tokenOf(third))), 200);
  assert.equal(await statusOf('GET', '/api/ranks', bearer(key)), 200);
});

await step('a system that is down is reported as such', async () => {
  const ranks = async () => JSON.parse((await send('GET', '/api/status', bearer(key))).body).sections.ranks;
  assert.match(await until(async () => (await ranks()).error), /127\.0\.0\.1/);
});

await step('no secret is in the log file', () => {
  const log = readFileSync(logFile, 'utf8');
  assert.match(log, /A browser has used the link/);
  assert.ok(!log.includes(tokenOf(link)) && !log.includes(key));
});

await step('bad ports are refused', async () => {
  await assert.rejects(dmg('console', '--port', link.port), /in use\n +Fix: choose another --port/);
  await assert.rejects(dmg('console', '--port', '65536'), /the highest is 65535/);
});

await step('a restart can use the same port, and ends all sessions', async () => {
  await server.stop();
  const next = startConsole('--json', '--port', link.port);
  assert.equal(new URL(await next.nextLink()).port, link.port);
  assert.equal(await statusOf('GET', '/api/ranks', bearer(key)), 401);
  await next.stop();
});
