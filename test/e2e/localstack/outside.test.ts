// The guide's steps without Docker, from outside the command's network. Run by `.ci/run localstack`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { launchBrowser } from '../../support/browser/launch.ts';
import { paste } from '../../support/process/shell.ts';
import { root } from '../../support/source-files.ts';
import { type Demo, openApprovalLink, startDemo } from './demo.ts';

describe.runIf(process.env.LOCALSTACK_LOGS)('outside the network of LocalStack', () => {
  let demo: Demo;
  beforeAll(async () => {
    demo = await startDemo([], { isNested: true });
  });
  afterAll(async () => expect(await demo.stop()).toBe(0));

  test('a browser follows the link in the email and signs in', async () => {
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    await demo.waitForStage(/^Email/);
    const page = await openApprovalLink(demo, browser);
    await page.getByRole('button', { name: 'Sign in' }).click();
    expect(await page.getByRole('button', { name: 'Approve' }).isEnabled()).toBe(true);
  });

  test('the site is published on 127.0.0.1 only', async () => {
    // A server that listens on every address would answer at this one too.
    await expect(fetch(`http://127.0.0.2:${new URL(demo.url).port}`)).rejects.toMatchObject({
      cause: { code: 'ECONNREFUSED' },
    });
  });

  test("the guide's Datadog alert opens an incident", async () => {
    const guide = readFileSync(join(root, 'docs/guides/aws-emulator.md'), 'utf8');
    const command = /curl DATADOG_URL[^`]+/.exec(guide)?.[0];
    const filled = command?.replace('DATADOG_URL', demo.datadog.url).replace('TOKEN', demo.datadog.secret);
    expect(await paste(filled, 'bash')).toMatchObject({ code: 0 });
    await expect
      .poll(async () => (await demo.call<ListResponse<Incident>>('/incidents')).items, {
        timeout: 600_000,
        interval: 2000,
      })
      .toContainEqual(expect.objectContaining({ source: 'datadog', cluster: 'demo', namespace: 'shop' }));
  });
});
