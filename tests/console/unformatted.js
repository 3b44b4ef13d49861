// The page against a server that waits for its format.

import { dmg, see, startConsole, step, until, withBrowser } from './lib.js';

const server = startConsole();
const link = await server.nextLink();

await withBrowser(new URL(link).origin, async (context) => {
  const page = await context.newPage();

  await step('the title, the badge and the banner say that the system is not formatted', async () => {
    await page.goto(link);
    await see(page, '#banner', 'The system is not formatted');
    await see(page, '#connection', 'Not formatted');
    await until(async () => await page.title() === 'Not formatted · DAOS console');
  });

  await step('after the format, the title has the health status', async () => {
    await dmg('storage', 'format', '--wait');
    await until(async () => await page.title() === 'OK · DAOS console');
  });
});
await server.stop();
