// The pools tank and vat have excluded the rank of a dead host, so each needs its own command.

import { checkLayout, see, startConsole, withBrowser } from './lib.js';

const server = startConsole();
const link = await server.nextLink();

await withBrowser(new URL(link).origin, async (context) => {
  const page = await context.newPage();
  const scope = page.locator('.problems li', { hasText: 'pool reintegrate' }).locator('.scope');
  await page.goto(link);
  await page.locator('.problems li.result', { hasText: 'POOL_DEGRADED' }).getByRole('button').click();
  await see(page, '.scope', /This fix is only for pool (tank|vat)\. Fixes for 1 more pool/);
  await scope.getByRole('button').click();
  for (const pool of ['tank', 'vat']) await see(page, '.problems .command', `pool reintegrate ${pool}`);
  await checkLayout(page, 'similar-pools');
});
await server.stop();
