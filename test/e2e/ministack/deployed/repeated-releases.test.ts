// The emulator runs a function and counts its errors. Its metrics have one datapoint a minute, so this takes many minutes.

import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { EventBridge } from '@aws-sdk/client-eventbridge';
import { Lambda } from '@aws-sdk/client-lambda';
import { expect, inject, onTestFinished, test } from 'vitest';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { IncidentView } from '../../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../../src/contracts/incidents/lifecycle.ts';
import { getAwsHistory } from '../../../../src/core/evidence/history/list-changes.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { startDemoFunction } from '../../../../tools/stack/outages/lambda.ts';
import { demoFunction as FunctionName } from '../../../../tools/stack/outages/outage.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import { buildAlarmStateChange, createDeploymentClient, tenant } from './client.ts';

const deployed = inject('deployed');
const { aws, config, store, get, request, createUser } = createDeploymentClient(deployed);
const lambda = new Lambda(config);
const alarmName = `${FunctionName}-errors`;
const waitOptions = { timeoutMs: 480_000, intervalMs: 2000 };

/** The recorder finds a new function in its next round. Without its previous read, that is the next read. */
async function recordFunction(): Promise<void> {
  const history = getAwsHistory(region);
  const key = keys.recording(tenant, history);
  const recording = await store.get(key);
  if (recording) await store.write([{ remove: key, when: recording.rev }]);
  await aws.invoke('mendgate-change-recorder', { tenant });
  const baseline = keys.baseline(tenant, history, account, awsKinds.function, `:${FunctionName}`);
  await pollUntil('the first read of the function', () => store.get(baseline), { ...waitOptions, timeoutMs: 660_000 });
}

/** Waits until a metric of the function has been above zero in some minutes since a time. */
async function waitForMetric(MetricName: string, since: string, minutes: number): Promise<void> {
  const hasMinutes = async () => {
    const { Datapoints = [] } = await new CloudWatch(config).getMetricStatistics({
      ...{ Namespace: 'AWS/Lambda', MetricName, Dimensions: [{ Name: 'FunctionName', Value: FunctionName }] },
      ...{ StartTime: new Date(since), EndTime: new Date(), Period: 60, Statistics: ['Sum'] },
    });
    return Datapoints.filter(({ Sum = 0 }) => Sum > 0).length >= minutes;
  };
  await pollUntil(`${minutes} minutes with ${MetricName}`, hasMinutes, waitOptions);
}

async function setAlarmState(state: 'ALARM' | 'OK'): Promise<void> {
  const metric = { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName } };
  const { source, resources, detail, 'detail-type': DetailType } = buildAlarmStateChange(alarmName, metric, state);
  const Entries = [{ Source: source, DetailType, Resources: resources, Detail: JSON.stringify(detail) }];
  expect(await new EventBridge(config).putEvents({ Entries })).toMatchObject({ FailedEntryCount: 0 });
}

/** Waits for the function's incident to have a plan or a verdict that is newer than a time. */
async function waitForIncident(token: string, since: string, awaited: 'plan' | 'verdict') {
  return pollUntil(
    `the ${awaited}`,
    async () => {
      const { items } = await get<ListResponse<IncidentView>>('/api/v1/incidents?limit=100', token);
      const incident = items.find(({ title }) => title === alarmName);
      if (incident === undefined) return undefined;
      const requests = await get<ListResponse<ApprovalDetails>>('/api/v1/approvals', token);
      const approval = requests.items.find(({ plan }) => plan.target.name === FunctionName);
      const hasSettled =
        isSettled(incident.status) && (incident.investigation?.startedAt ?? incident.openedAt) >= since;
      return hasSettled || (awaited === 'plan' && approval) ? { incident, approval } : undefined;
    },
    waitOptions,
  );
}

test('three faulty releases of one function each get their own cause, plan and verdict', async () => {
  const token = await createUser('releases-owner', 'owner', 'approver');
  const cleanup = new AsyncDisposableStack();
  onTestFinished(async () => {
    await cleanup.disposeAsync();
    await lambda.deleteFunction({ FunctionName });
  });
  const createdAt = new Date().toISOString();
  await startDemoFunction(deployed.emulator, cleanup);
  const { Environment: healthy } = await lambda.getFunctionConfiguration({ FunctionName });
  await recordFunction();
  await waitForMetric('Invocations', createdAt, 2);

  let id = '';
  for (const PAYMENTS_URL of ['payments.example.com', 'https//payments', 'payments.example.com']) {
    const releasedAt = new Date().toISOString();
    await lambda.updateFunctionConfiguration({ FunctionName, Environment: { Variables: { PAYMENTS_URL } } });
    await waitForMetric('Errors', releasedAt, 2);
    await setAlarmState('ALARM');

    const { incident, approval } = await waitForIncident(token, releasedAt, 'plan');
    const { name, plan, planHash } =
      approval ?? expect.unreachable(`${incident.reason}: ${JSON.stringify(incident.diagnosis)}`);
    expect(plan.diff).toContain(PAYMENTS_URL);
    expect(plan.reverses?.at).toSatisfy(
      (at: string) => at >= addSeconds(releasedAt, -2) && at <= addSeconds(releasedAt, 30),
    );
    expect(JSON.stringify(incident.diagnosis), "the function's log was read").toContain('Invalid URL');
    const body = { verdict: 'approved', planHash, confirm: true };
    expect(await request('POST', `/api/v1/approvals/${name}/decision`, { token, body })).toMatchObject({ status: 200 });

    const readVariables = async () => (await lambda.getFunctionConfiguration({ FunctionName })).Environment;
    await expect.poll(readVariables, { timeout: 180_000, interval: 1000 }).toEqual(healthy);
    await setAlarmState('OK');
    expect((await waitForIncident(token, releasedAt, 'verdict')).incident).toMatchObject({ status: 'recovered' });
    id = incident.id;
  }
  const { remediations } = await get<IncidentDetails>(`/api/v1/incidents/${id}`, token);
  expect(remediations.map(({ outcome }) => outcome)).toEqual(['recovered', 'recovered', 'recovered']);
}, 2_400_000);
