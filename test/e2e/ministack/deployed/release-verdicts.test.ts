// The emulator runs three functions and counts their errors. Its metrics have one datapoint a minute.
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { EventBridge } from '@aws-sdk/client-eventbridge';
import { Lambda, waitUntilFunctionActiveV2 } from '@aws-sdk/client-lambda';
import { expect, inject, onTestFinished, test } from 'vitest';
import { createApiClient } from '../../../../src/cli/client/api-client.ts';
import { tokenPathPrefix } from '../../../../src/contracts/auth/token.ts';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { pollUntil } from '../../../../tools/k8s/poll.ts';
import { repeat } from '../../../../tools/stack/demo/repeat.ts';
import { demoFunction } from '../../../../tools/stack/outages/outage.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import { zipFunction } from '../../../../tools/stack/zip.ts';
import { createTempDir, spawnCli } from '../../../support/process/run-cli.ts';
import { readText } from '../../../support/source-files.ts';
import { buildAlarmStateChange, createDeploymentClient, tenant } from './client.ts';

const { address, config, createUser, invoke, listEmails, updateSettings } = createDeploymentClient(inject('deployed'));
const lambda = new Lambda(config);
const waitOptions = { timeoutMs: 480_000, intervalMs: 5000 };
const names = ['faulty', 'harmless', 'other'].map((name) => `${demoFunction}-${name}`);
const [faulty, harmless, other] = names as [string, string, string];
/** Orders are spread over five shards. */
const source = `exports.handler = async ({ order, isMalformed }) => {
  if (isMalformed || order % 5 >= Number(process.env.SHARDS)) throw new Error('There is no shard for order ' + order);
};`;

async function createFunction(FunctionName: string): Promise<void> {
  await lambda.createFunction({
    FunctionName,
    Runtime: 'nodejs22.x',
    Handler: 'index.handler',
    Timeout: 30,
    Role: `arn:aws:iam::${account}:role/${FunctionName}`,
    Code: { ZipFile: await zipFunction(source) },
    Environment: { Variables: { SHARDS: '5' } },
  });
  await waitUntilFunctionActiveV2({ client: lambda, minDelay: 1, maxDelay: 2, maxWaitTime: 600 }, { FunctionName });
  // These stand for five healthy minutes, which the test would otherwise have to wait for.
  const MetricData = [1, 2, 3, 4, 5].flatMap((minutes) =>
    Object.entries({ Invocations: 80, Errors: 0 }).map(([MetricName, Value]) => ({
      MetricName,
      Value,
      Dimensions: [{ Name: 'FunctionName', Value: FunctionName }],
      Timestamp: new Date(Date.now() - minutes * 60_000),
    })),
  );
  await new CloudWatch(config).putMetricData({ Namespace: 'AWS/Lambda', MetricData });
}

test('a faulty release of a function gets an approval request before its alarm, and a harmless one no message', async () => {
  const owner = await createUser('verdicts-owner', 'owner', 'approver');
  const api = createApiClient({ data: createTempDir(), server: address, token: owner });
  const { token } = await api.call('create-token', { body: { name: 'pipeline', scopes: ['deployments'] } });
  const cleanup = new AsyncDisposableStack();
  onTestFinished(() => cleanup.disposeAsync());
  // The other tests turn verdicts off, and measure for only seconds.
  for (const name of ['history', 'recovery']) {
    const earlier = await updateSettings(name, JSON.parse(readText(`layers/default-config/${name}.json`)), owner);
    cleanup.defer(async () => void (await updateSettings(name, earlier, owner)));
  }

  const traffic = { orders: 0, isOtherFailing: false };
  for (const FunctionName of names) {
    await createFunction(FunctionName);
    cleanup.defer(async () => void (await lambda.deleteFunction({ FunctionName })));
  }
  async function sendOrder(): Promise<void> {
    const order = traffic.orders++;
    for (const FunctionName of names) {
      const isMalformed = FunctionName === other && traffic.isOtherFailing && order % 5 === 0;
      await lambda.invoke({ FunctionName, Payload: JSON.stringify({ order, isMalformed }) });
    }
  }
  repeat('send orders', 0.5, sendOrder, cleanup);
  // The first version of a function is no release, and later ones are compared with it.
  const recording = [faulty, harmless].map(async (name) => {
    const body = { resource: { kind: awsKinds.function, name } };
    const { readAfter } = await api.call('find-latest-release', { body });
    async function isRead() {
      await invoke('change-recorder', { tenant, only: `aws:${region}` });
      return (await api.call('find-latest-release', { body: { ...body, readAfter } })).is === 'read';
    }
    await pollUntil(`the first read of ${name}`, isRead, waitOptions);
  });
  await Promise.all(recording);

  async function release(FunctionName: string, Variables: Record<string, string>) {
    await lambda.updateFunctionConfiguration({ FunctionName, Environment: { Variables } });
    // CloudFront would add the prefix for a service token.
    const wait = [
      'deployments',
      'wait',
      FunctionName,
      '--lambda',
      '--server',
      address + tokenPathPrefix,
      '--timeout',
      '900',
    ];
    return spawnCli(wait, { env: { MENDGATE_TOKEN: token }, timeoutMs: 1_000_000 });
  }
  traffic.isOtherFailing = true;
  const [worse, healthy] = await Promise.all([
    release(faulty, { SHARDS: '4' }),
    release(harmless, { SHARDS: '5', LOG_LEVEL: 'info' }),
  ]);
  expect(worse, worse.stdout + worse.stderr).toMatchObject({ code: 1, stdout: expect.stringContaining('Worse') });
  expect(healthy, healthy.stdout + healthy.stderr).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Healthy'),
  });
  const findRequest = async () =>
    (await api.call('list-approvals', { query: {} })).items.find(({ plan }) => plan.target.name === faulty);
  const { plan, incident } = await pollUntil('the approval request', findRequest, waitOptions);
  expect(plan.diff).toContain('SHARDS');

  const metric = { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: faulty } };
  const { source: Source, resources, detail, ...event } = buildAlarmStateChange(`${faulty}-errors`, metric, 'ALARM');
  const Entries = [{ Source, DetailType: event['detail-type'], Resources: resources, Detail: JSON.stringify(detail) }];
  await new EventBridge(config).putEvents({ Entries });
  const hasJoined = async () => (await api.call('get-incident', { params: { incident } })).alerts.length === 2;
  await pollUntil('the alarm to join the incident', hasJoined, { ...waitOptions, timeoutMs: 120_000 });

  const emails = (await listEmails('verdicts-owner')).map(({ BodyText }) => BodyText).join();
  expect(names.filter((name) => emails.includes(name))).toEqual([faulty]);
}, 1_800_000);
