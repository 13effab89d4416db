// The command with a user's deployment file, cluster, AWS resources and model. Run by `.ci/run localstack`.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { createKubeClient, pollUntil, startControlPlane, stopControlPlane } from '../../../tools/k8s/kube.ts';
import { getClientConfig } from '../../../tools/stack/deploy.ts';
import { faults } from '../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../../support/cluster/helpers.ts';
import { startScriptedServer } from '../../support/llm/scripted-server.ts';
import { answerModelRequest } from '../ministack/deployed/models.ts';
import { type Demo, fetchJson, startDemo } from './demo.ts';

const region = 'eu-west-1';
const aws = getClientConfig({ endpoint: 'http://127.0.0.1:4566', region });
const TableName = 'orders';
const deploymentFile = {
  account: '111122223333',
  region,
  vpc: { subnetIds: ['subnet-1'], securityGroupIds: ['sg-1'] },
  clusters: [{ kind: 'eks', id: 'prod' }],
  awsRegions: [region],
  awsActions: { 'dynamodb.set-capacity': [`arn:aws:dynamodb:${region}:111122223333:table/${TableName}`] },
};
/** The timeout only detects hangs. */
const waitOptions = { timeout: 600_000, interval: 5000 };
const withWrites = (WriteCapacityUnits: number) => ({
  TableName,
  ProvisionedThroughput: { ReadCapacityUnits: 5, WriteCapacityUnits },
});

async function throttleTable(): Promise<void> {
  await new DynamoDB(aws).updateTable(withWrites(5));
  const cloudWatch = new CloudWatch(aws);
  const [Namespace, AlarmName] = ['AWS/DynamoDB', 'orders-throttled'];
  const metric = { MetricName: 'WriteThrottleEvents', Dimensions: [{ Name: 'TableName', Value: TableName }] };
  await cloudWatch.putMetricData({ Namespace, MetricData: [{ ...metric, Value: 400 }] });
  await cloudWatch.putMetricAlarm({
    AlarmName,
    Namespace,
    ...metric,
    Statistic: 'Sum',
    Period: 60,
    EvaluationPeriods: 1,
    Threshold: 0,
    ComparisonOperator: 'GreaterThanThreshold',
    TreatMissingData: 'ignore',
  });
  await cloudWatch.setAlarmState({ AlarmName, StateValue: 'ALARM', StateReason: 'Test' });
}

async function approvePlanFor({ call }: Demo, target: string): Promise<void> {
  let escalation: string | undefined;
  const find = async () => {
    const { items: incidents } = await call<ListResponse<IncidentView>>('/incidents');
    const { items } = await call<ListResponse<ApprovalDetails>>('/approvals');
    escalation = incidents.find(({ status }) => status === 'escalated')?.reason;
    return items.find(({ plan }) => plan.target.name === target);
  };
  const options = {
    timeoutMs: waitOptions.timeout,
    intervalMs: waitOptions.interval,
    getAbortReason: () => escalation,
  };
  const { name, planHash } = await pollUntil(`a plan for ${target}`, find, options);
  await call(`/approvals/${name}/decision`, { verdict: 'approved', planHash });
}

test.runIf(process.env.LOCALSTACK_LOGS)('fixes a cluster, a table and a function with a local model', async () => {
  const cleanup = new AsyncDisposableStack();
  onTestFinished(() => cleanup.disposeAsync(), 60_000);
  const plane = await startControlPlane();
  cleanup.defer(async () => void (await stopControlPlane(plane)));
  const admin = createKubeClient(plane.kubeconfigs.admin);
  await deployWithFault(admin, 'shop', faults.oom, 'cart');
  const model = await startScriptedServer(answerModelRequest);
  cleanup.defer(model.close);
  const dynamodb = new DynamoDB(aws);
  await dynamodb.createTable({
    ...withWrites(500),
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
  });
  const config = join(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'mendgate-own-'))).path, 'prod.ts');
  writeFileSync(config, `export default ${JSON.stringify(deploymentFile)};`);
  const demo = await startDemo([
    ...['--config', config, '--kubeconfig', plane.kubeconfigs.mendgate, '--scenario', 'lambda'],
    ...['--models', `${model.url}/v1`, '-c', 'llmModel=local:7b'],
  ]);
  cleanup.defer(async () => void (await demo.stop()));
  expect(await demo.call('/clusters')).toMatchObject({ items: [{ id: 'prod' }] });

  await throttleTable();
  await fetchJson(demo.webhook.url, {
    method: 'POST',
    headers: { authorization: `Bearer ${demo.webhook.secret}`, 'content-type': 'application/json' },
    body: JSON.stringify(buildAlertPayload('shop', 'cart')),
  });
  const readCart = async () =>
    JSON.parse((await admin('GET', '/apis/apps/v1/namespaces/shop/deployments/cart')).text).spec;
  const broken = await readCart();
  await approvePlanFor(demo, 'cart');
  await approvePlanFor(demo, TableName);
  await approvePlanFor(demo, 'demo-orders');
  await demo.waitForStage(/^Lambda .* succeed again/);
  await expect.poll(readCart, waitOptions).not.toEqual(broken);
  const readCapacity = async () => (await dynamodb.describeTable({ TableName })).Table?.ProvisionedThroughput;
  await expect.poll(readCapacity, waitOptions).toMatchObject({ WriteCapacityUnits: 500 });
  expect(new Set(model.requests.map((request) => request.model))).toEqual(new Set(['local:7b']));
});
