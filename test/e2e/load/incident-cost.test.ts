// Prints the counts for "Requests of the AWS deployment" in docs/performance.md.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CloudWatchLogs } from '@aws-sdk/client-cloudwatch-logs';
import { test } from 'vitest';
import recovery from '../../../layers/default-config/recovery.json' with { type: 'json' };
import { faults } from '../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../../support/cluster/helpers.ts';
import { createDeploymentClient } from '../ministack/deployed/client.ts';
import { startDeployment } from '../ministack/deployed/deploy.ts';
import { listTransitions } from '../ministack/deployed/transitions.ts';

const namespace = 'shop';
/** The API's load depends on the console's users, and scheduled functions are an idle cost. */
const excluded = /^(mendgate-(api|sweeper|change-recorder)|change-history) /;
const waitOptions = { timeout: 900_000, interval: 2000 };

/** The settings of AWS resources are read every tenth minute. */
const idleMinutes = 10;

const countActions = (lines: readonly string[]) =>
  Object.fromEntries(
    [...Map.groupBy(lines, (line) => line.split(' ')[1])].map(([action, { length }]) => [action, length]),
  );

test.for([
  ['with awsRegions', {}],
  ['without awsRegions', { awsRegions: '[]', awsActions: '{}' }],
] as const)(
  'idle, then one incident with the default recovery settings: %s',
  async ([title, context], { expect, onTestFinished }) => {
    const { deployed, close } = await startDeployment({ recovery }, context);
    onTestFinished(close, 60_000);
    const deployment = createDeploymentClient(deployed);
    const sendAlert = await deployment.createWebhook('cost');
    const token = await deployment.createUser('cost-approver', 'approver');
    const readRequests = () =>
      readFileSync(join(deployed.emulator.dir, 'requests.log'), 'utf8').split('\n').slice(0, -1);
    const listSweeps = () =>
      readRequests().flatMap((line, index) => (line === 'mendgate-sweeper invocation' ? index : []));
    const waitForSweeps = (count: number) => expect.poll(() => listSweeps().length, waitOptions).toBeGreaterThan(count);

    // The first recording writes the whole history.
    const first = listSweeps().length + 1;
    await waitForSweeps(first);
    await waitForSweeps(first + idleMinutes);
    const idle = readRequests().slice(listSweeps()[first], listSweeps()[first + idleMinutes]);
    const logs = new CloudWatchLogs(deployment.config);
    const { events = [] } = await logs.filterLogEvents({ logGroupName: '/aws/lambda/mendgate-sweeper' });
    const gauges = events.flatMap(({ message = '' }) => /"Name":"(\w+)"/.exec(message)?.[1] ?? []);
    console.log(`${idleMinutes} idle minutes ${title}`, countActions(idle), new Set(gauges));

    await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
    const earlier = readRequests().length;
    const listRequests = () =>
      readRequests()
        .slice(earlier)
        .filter((line) => !excluded.test(line));

    const payload = buildAlertPayload(namespace, 'cart') as { alerts: object[] };
    await sendAlert(payload);
    const { name, planHash } = await deployment.waitForApprovalRequest(namespace, token);
    const body = { verdict: 'approved', planHash };
    await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body });
    await expect.poll(listRequests, waitOptions).toContain('mendgate-verifier invocation');
    const resolved = { status: 'resolved', endsAt: new Date().toISOString() };
    await sendAlert({
      ...payload,
      status: 'resolved',
      alerts: payload.alerts.map((alert) => ({ ...alert, ...resolved })),
    });
    const incident = await deployment.waitForIncidentEnd(namespace, token, waitOptions.timeout);
    expect(incident.status).toBe('looks_healthy');
    const states = await listTransitions(deployment, incident.id);
    const checks = states.filter((state) => state === 'Verify recovery').length;

    // The summary and the indexing follow the end of the incident.
    await expect
      .poll(listRequests, waitOptions)
      .toEqual(expect.arrayContaining(['mendgate-llm-worker invocation', 'mendgate-knowledge-worker invocation']));
    const sizes: number[] = [];
    const isIdle = () => {
      sizes.push(listRequests().length);
      return sizes.at(-1) === sizes.at(-10);
    };
    await expect.poll(isIdle, waitOptions).toBe(true);
    console.log(`One incident ${title}`, { transitions: states.length, checks, ...countActions(listRequests()) });
  },
);
