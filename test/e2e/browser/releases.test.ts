import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createSignInCode } from '../../../src/core/platform/access/auth/tokens.ts';
import { startReleaseServer, versions } from '../../support/server/releases.ts';
import { tenant } from '../../support/server/test-server.ts';
import { findAccessibilityViolations, getScreenshotDir, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();

test('the list of changes shows the verdict on each release, with its measurements and its incident', async () => {
  const server = await startReleaseServer();
  for (const [name, version] of Object.entries({ search: versions.harmless, cart: versions.failing })) {
    server.release(name, version);
    await server.waitForVerdict(name);
  }
  await server.tick();
  const { page } = await browser.open();
  const by = { kind: 'system', id: 'test' } as const;
  const { code } = await createSignInCode(server.ports, { tenant, user: 'ada', seconds: 600, by });
  await page.clock.setFixedTime(server.now());
  await page.goto(`${server.address}/sign-in#${code}`);
  await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  await page.goto(`${server.address}/changes?namespace=shop`);

  const getChange = (name: string) => page.locator('.mg-change', { hasText: `Deployment shop/${name}` });
  await getChange('search').getByText('Release healthy').waitFor();
  await getChange('cart').getByText('Release worse').waitFor();
  await getChange('cart').getByText('What was measured').click();
  const requests = getChange('cart').getByRole('row', { name: /requests to Deployment shop\/cart/ });
  expect(await requests.innerText()).toMatch(/0 of \d+ requests failed.*20 % of \d+ requests failed/s);
  await page.screenshot({ path: join(getScreenshotDir(), 'release-verdicts.png') });
  expect(await findAccessibilityViolations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Open its incident' }).click();
  await page.locator('.mg-incident').waitFor();
});
