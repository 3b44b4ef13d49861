// The page recovers once the certificates on disk are those that the system accepts.

import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { see, startConsole, withBrowser } from './lib.js';

const dir = (name) => join(process.env.SCRATCH, name);
const server = startConsole();
const link = await server.nextLink();

await withBrowser(new URL(link).origin, async (context) => {
  const page = await context.newPage();
  await page.goto(link);
  await see(page, '.problems li', 'SYSTEM_UNREACHABLE');
  await rename(dir('own'), dir('former'));
  await rename(dir('next'), dir('own'));
  await see(page, '#verdict strong', /^OK$/);
});
await server.stop();
