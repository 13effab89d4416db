// Run by `.ci/run localstack`, which starts LocalStack. See tools/localstack/run.ts.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Lambda } from '@aws-sdk/client-lambda';
import type { Browser } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import type { Email } from '../../../tools/stack/demo/mailbox.ts';
import { getClientConfig } from '../../../tools/stack/deploy.ts';
import { findDockerHost } from '../../../tools/stack/localstack/target.ts';
import { getClientEnvironment } from '../../../tools/stack/up.ts';
import { launchBrowser } from '../../support/browser/launch.ts';
import { createSelfTestClient } from '../../support/self-test.ts';
import { root } from '../../support/source-files.ts';
import { countCallbacks, type Demo, emulatorScript, fetchJson, openApprovalLink, startDemo } from './demo.ts';

const unavailable = process.env.LOCALSTACK_LOGS ? undefined : 'LocalStack is started by `.ci/run localstack`';
const aws = getClientConfig({ endpoint: 'http://127.0.0.1:4566' });
/** The timeout only detects hangs. */
const waitOptions = { timeoutMs: 600_000 };

const expectedStages = [
  /^CloudWatch .* ALARM/,
  /^SQS .* opened incident/,
  /^Step Functions +Started/,
  /^Search +Found the runbook "Checkout cannot load the tax table"/,
  /^Model +Replayed a recording/,
  /^Dry run +Accepted .*EKS token/,
  /^Email .*\/mailbox/,
  /^Fix +Applied.*EKS token/,
  /^Result .* mitigated/,
];

let demo: Demo;
let browser: Browser;

if (unavailable !== undefined) test('the demo on LocalStack', { tags: ['smoke'] }, ({ skip }) => skip(unavailable));
else {
  beforeAll(async () => {
    demo = await startDemo([]);
    return async () => expect(await demo.stop()).toBe(0);
  });

  describe.concurrent('the demo on LocalStack', () => {
    beforeAll(async () => {
      browser = await launchBrowser();
      return () => browser.close();
    });

    test('prints each stage from the alarm to the recovery', { tags: ['smoke'] }, async ({ expect }) => {
      await demo.waitForStage(/^Email/);
      const { items } = await demo.call<ListResponse<Incident>>('/incidents');
      expect(items).toMatchObject([{ source: 'cloudwatch', status: 'waiting' }]);
      const incident = String(items[0]?.id);
      expect(await fetchJson<Email[]>(`${demo.url}/mailbox.json`)).toMatchObject([
        { to: 'demo@example.com', text: expect.stringContaining('[Recording]') },
      ]);

      const page = await openApprovalLink(demo, browser);
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByRole('button', { name: 'Approve' }).click();
      await page
        .getByRole('dialog')
        .getByRole('checkbox', { name: /TAX_TABLE/ })
        .check();
      await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
      await demo.waitForStage(/^Decision/);
      const frames: string[] = [];
      page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => frames.push(String(payload))));
      await page.goto(`${demo.url}/incidents/${incident}`);
      await page.getByText('Some services are stand-ins').waitFor();

      const stages = await demo.waitForStage(/^Result/);
      expect(stages).toEqual(expect.arrayContaining(expectedStages.map((pattern) => expect.stringMatching(pattern))));
      expect(stages.join('\n')).not.toMatch(/FAILED|Warning|Skipped/);
      expect(await countCallbacks(incident)).toBeGreaterThan(0);
      await pollUntil(
        'an event in the console',
        async () => frames.some((text) => text.includes(incident)),
        waitOptions,
      );
    });

    test('the API rejects a request without a valid JWT', async ({ expect }) => {
      const response = await fetch(`${demo.url}/api/v1/incidents`, { headers: { authorization: 'Bearer a.b.c' } });
      expect([response.status, await response.json()]).toEqual([401, { message: 'Unauthorized' }]);
    });
  });

  test('--update changes the running stack and keeps its incidents', async () => {
    const listIds = async () => (await demo.call<ListResponse<Incident>>('/incidents')).items.map(({ id }) => id);
    const before = await listIds();
    const options = ['--localstack', '--update', demo.config, '-c', 'memory={"api":1536}'];
    await promisify(execFile)(process.execPath, [emulatorScript, ...options]);
    expect(await new Lambda(aws).getFunctionConfiguration({ FunctionName: 'mendgate-api' })).toMatchObject({
      MemorySize: 1536,
    });
    expect(before).not.toEqual([]);
    expect(await listIds()).toEqual(before);
  });

  describe('the self-test on LocalStack', () => {
    const context = {
      clusters: JSON.stringify([{ kind: 'eks', id: 'demo' }]),
      emailFrom: 'mendgate@example.com',
      llm: 'off',
      openSearch: 'off',
    };
    const selfTest = createSelfTestClient(aws.endpoint, context, 'shop-feed', findDockerHost());
    const skipped = { model: 'skipped', search: 'skipped' };

    test('passes every hop that this edition has', async () => {
      const command = [join(root, 'bin/mendgate-aws.ts'), 'self-test', demo.config, '--namespace', 'shop-feed'];
      const { stdout } = await promisify(execFile)(process.execPath, command, {
        env: getClientEnvironment(aws.endpoint),
      });
      expect(stdout.match(/^[^:\n]+/gm)?.map((line) => line.replace(/ +/, ' '))).toEqual([
        ...['queue', 'workflow', 'task token', 'signing'].map((hop) => `passed ${hop}`),
        'skipped model',
        ...['search', 'email', 'cluster dry run'].map((hop) => `passed ${hop}`),
      ]);
    });

    test('cluster dry run: no access to EKS', () =>
      selfTest.expectFinds(
        {
          add: (stack) => stack.denyAccess('dry-run', 'AWS_ENDPOINT_URL_EKS'),
          problems: { 'cluster dry run': 'failed' },
          failure: /demo: mendgate-dry-run: .*EKS cluster demo/,
        },
        skipped,
      ));
  });
}
