// Run by `.ci/run localstack`, which starts LocalStack. See tools/localstack/run.ts.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CloudWatchClient, PutMetricAlarmCommand, SetAlarmStateCommand } from '@aws-sdk/client-cloudwatch';
import { type HistoryEvent, ListExecutionsCommand, paginateGetExecutionHistory, SFNClient } from '@aws-sdk/client-sfn';
import type { Browser, Page } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import type { Email } from '../../../tools/stack/demo/mailbox.ts';
import { getClientConfig } from '../../../tools/stack/deploy.ts';
import { findDockerHost } from '../../../tools/stack/localstack/target.ts';
import { account, getClientEnvironment, region } from '../../../tools/stack/up.ts';
import { launchBrowser } from '../../support/browser/launch.ts';
import { createSelfTestClient } from '../../support/self-test.ts';
import { root } from '../../support/source-files.ts';
import { type Demo, fetchJson, startDemo } from './demo.ts';

const unavailable = process.env.LOCALSTACK_LOGS ? undefined : 'LocalStack is started by `.ci/run localstack`';
const aws = getClientConfig({ endpoint: 'http://127.0.0.1:4566' });
/** The timeout only detects hangs. */
const waitOptions = { timeoutMs: 600_000, intervalMs: 5000 };

let demo: Demo;
let browser: Browser;

/** Sets up an alert about the Deployment `cart`, and returns a function that fires or resolves it. */
type CreateAlert = (namespace: string) => Promise<(isFiring: boolean) => Promise<unknown>>;

const createDatadogMonitor: CreateAlert = async (namespace) => {
  const webhook = { id: 'datadog', source: 'datadog', auth: { kind: 'bearer' }, cluster: 'demo' };
  const { headers } = await demo.call<{ headers: Record<string, string> }>('/webhooks', webhook);
  return (isFiring) =>
    fetchJson(`${demo.url}/webhooks/datadog/datadog`, {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body: JSON.stringify({
        title: `[${isFiring ? 'Triggered' : 'Recovered'} on {kube_deployment:cart,kube_namespace:${namespace}}] Cart is restarting`,
        body: 'Containers restarted 6 times in 5 minutes.',
        event_type: 'query_alert_monitor',
        date: String(Date.now()),
      }),
    });
};

const createCloudWatchAlarm: CreateAlert = async (namespace) => {
  const cloudWatch = new CloudWatchClient(aws);
  const AlarmName = 'cart-restarts';
  const dimensions = { ClusterName: 'demo', Namespace: namespace, PodName: 'cart' };
  await cloudWatch.send(
    new PutMetricAlarmCommand({
      AlarmName,
      Namespace: 'ContainerInsights',
      MetricName: 'pod_number_of_container_restarts',
      Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
      Statistic: 'Maximum',
      Period: 60,
      EvaluationPeriods: 1,
      Threshold: 3,
      ComparisonOperator: 'GreaterThanThreshold',
    }),
  );
  return (isFiring) =>
    cloudWatch.send(
      new SetAlarmStateCommand({ AlarmName, StateValue: isFiring ? 'ALARM' : 'OK', StateReason: 'Test' }),
    );
};

async function waitForIncident(namespace: string, statuses: readonly Incident['status'][]): Promise<Incident> {
  const find = async () =>
    (await demo.call<ListResponse<Incident>>('/incidents')).items.find(
      (item) => item.namespace === namespace && [...statuses, 'escalated', 'closed'].includes(item.status),
    );
  return pollUntil(`an incident in ${namespace} that is ${statuses.join(' or ')}`, find, waitOptions);
}

/** Waits for an approval email, and follows its link from the mailbox. Returns the tab that opens. */
async function openApprovalLink(incident: string): Promise<Page> {
  const context = await browser.newContext();
  context.setDefaultTimeout(waitOptions.timeoutMs);
  const isRequest = ({ text }: Email) => text.includes('/decide#') && text.includes(incident);
  const findEmail = async () => (await fetchJson<Email[]>(`${demo.url}/mailbox.json`)).find(isRequest);
  const email = await pollUntil('the approval email', findEmail, waitOptions);
  expect(email.to).toBe('demo@example.com');
  const mailbox = await context.newPage();
  await mailbox.goto(`${demo.url}/mailbox`);
  const signature = /\/decide#(\S+)/.exec(email.text)?.[1];
  const item = mailbox.locator(`details:has(iframe[srcdoc*="${signature}"])`);
  if ((await item.getAttribute('open')) === null) await item.locator('summary').click();
  const link = item.frameLocator('iframe').locator('a[href*="/decide#"]').first();
  return (await Promise.all([context.waitForEvent('page'), link.click()]))[0];
}

/** Returns the history of an incident's remediation workflow. */
async function readRemediation(incident: string): Promise<HistoryEvent[]> {
  const client = new SFNClient(aws);
  const stateMachineArn = `arn:aws:states:${region}:${account}:stateMachine:mendgate-remediation`;
  const { executions = [] } = await client.send(new ListExecutionsCommand({ stateMachineArn }));
  for (const { executionArn } of executions) {
    const history: HistoryEvent[] = [];
    for await (const { events = [] } of paginateGetExecutionHistory({ client }, { executionArn }))
      history.push(...events);
    if (history[0]?.executionStartedEventDetails?.input?.includes(incident)) return history;
  }
  throw new Error(`Incident ${incident} has no remediation workflow`);
}

if (unavailable !== undefined) test('the demo on LocalStack', { tags: ['smoke'] }, ({ skip }) => skip(unavailable));
else {
  beforeAll(async () => {
    demo = await startDemo(['--no-alerts', '--scenario', 'memory', 'revision']);
    return async () => expect(await demo.stop()).toBe(0);
  });

  describe.concurrent('the demo on LocalStack', () => {
    beforeAll(async () => {
      browser = await launchBrowser();
      return () => browser.close();
    });

    for (const { source, namespace, createAlert, tags } of [
      { source: 'datadog', namespace: 'shop', createAlert: createDatadogMonitor, tags: [] },
      { source: 'cloudwatch', namespace: 'shop-revision', createAlert: createCloudWatchAlarm, tags: ['smoke'] },
    ])
      test(`an alert from ${source} recovers after an approval through the email link`, { tags }, async ({
        expect,
      }) => {
        const setFiring = await createAlert(namespace);
        await setFiring(true);
        const incident = await waitForIncident(namespace, ['waiting']);
        expect(incident).toMatchObject({ source, status: 'waiting' });

        const page = await openApprovalLink(incident.id);
        await page.getByRole('button', { name: 'Sign in' }).click();
        await page.getByRole('button', { name: 'Approve' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
        await waitForIncident(namespace, ['running']);
        const frames: string[] = [];
        page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => frames.push(String(payload))));
        await page.goto(`${demo.url}/incidents/${incident.id}`);
        await pollUntil('the event stream', async () => frames.length > 0, waitOptions);
        await setFiring(false);
        const { status, reason } = await waitForIncident(namespace, ['recovered']);
        expect(status, reason).toBe('recovered');

        const history = await readRemediation(incident.id);
        const callbacks = history.filter((event) => event.taskSucceededEventDetails?.resource?.endsWith('TaskToken'));
        expect(callbacks).not.toEqual([]);
        expect(history.map((event) => event.stateExitedEventDetails?.name)).toContain('Execute plan');
        await pollUntil(
          'an event in the console',
          async () => frames.some((text) => text.includes(incident.id)),
          waitOptions,
        );
      });

    test('the API rejects a request without a valid JWT', async ({ expect }) => {
      const response = await fetch(`${demo.url}/api/v1/incidents`, { headers: { authorization: 'Bearer a.b.c' } });
      expect([response.status, await response.json()]).toEqual([401, { message: 'Unauthorized' }]);
    });
  });

  describe('the self-test on LocalStack', () => {
    const cluster = { kind: 'kubeconfig', id: 'demo', secret: 'cluster.demo', reader: 'r', dryRun: 'd', executor: 'e' };
    const context = {
      clusters: JSON.stringify([cluster]),
      emailFrom: 'mendgate@example.com',
      llm: 'off',
      openSearch: 'off',
    };
    const selfTest = createSelfTestClient(aws.endpoint, context, 'shop', findDockerHost());
    const skipped = { model: 'skipped', search: 'skipped' };

    test('passes every hop that this edition has', async () => {
      const command = [join(root, 'bin/mendgate-aws.ts'), 'self-test', demo.config, '--namespace', 'shop'];
      const { stdout } = await promisify(execFile)(process.execPath, command, {
        env: getClientEnvironment(aws.endpoint),
      });
      expect(stdout.match(/^[^:\n]+/gm)?.map((line) => line.replace(/ +/, ' '))).toEqual([
        ...['queue', 'workflow', 'task token'].map((hop) => `passed ${hop}`),
        ...['model', 'search'].map((hop) => `skipped ${hop}`),
        ...['email', 'cluster dry run'].map((hop) => `passed ${hop}`),
      ]);
    });

    test('cluster dry run: no access to the kubeconfig', () =>
      selfTest.expectFinds(
        {
          add: (stack) => stack.denyAccess('dry-run', 'AWS_ENDPOINT_URL_SECRETS_MANAGER'),
          problems: { 'cluster dry run': 'failed' },
          failure: /demo: mendgate-dry-run: .*AccessDenied/,
        },
        skipped,
      ));
  });
}
