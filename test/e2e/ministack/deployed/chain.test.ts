// An alarm passes through SQS, Step Functions, a vector search, Bedrock and an emailed link, to a fix with an EKS token.
// Each part depends on the one before it: see runbook-fault.ts.

import { EventBridge } from '@aws-sdk/client-eventbridge';
import { beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { OpenLinkResponse } from '../../../../src/contracts/api/links.ts';
import { createWorkloadClient, pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import { filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { serve } from '../../../support/probes.ts';
import { buildAlarmStateChange, createDeploymentClient } from './client.ts';
import { emailFrom } from './deploy.ts';
import { clusterName } from './eks-cluster.ts';
import { createKnowledgeClient } from './knowledge-client.ts';
import { deployRunbookFault, runbook, workload } from './runbook-fault.ts';

const deployment = createDeploymentClient(inject('deployed'));
const approver = `chain-${Date.now().toString(36)}`;
const waitOptions = { timeoutMs: 120_000, intervalMs: 400 };
let token: string;

beforeAll(async () => {
  token = await deployment.createUser(approver, 'owner', 'approver');
  await createKnowledgeClient(deployment, token).addWithVectors(runbook.path, `# ${runbook.title}\n\n${runbook.text}`);
});

type SetState = (state: 'ALARM' | 'OK') => Promise<void>;

/** The stack's EventBridge rule sends these events to the queue. */
function createCloudWatchAlarm(namespace: string): SetState {
  const dimensions = { ClusterName: clusterName, Namespace: namespace, PodName: workload };
  const metric = { namespace: 'ContainerInsights', name: 'pod_number_of_container_restarts', dimensions };
  return async (state) => {
    const event = buildAlarmStateChange(namespace, metric, state);
    const entry = {
      Source: event.source,
      DetailType: event['detail-type'],
      Resources: event.resources,
      Detail: JSON.stringify(event.detail),
    };
    const { FailedEntryCount } = await new EventBridge(deployment.config).putEvents({ Entries: [entry] });
    expect(FailedEntryCount).toBe(0);
  };
}

/** Creates a webhook whose notifications reach the queue through API Gateway. */
async function createDatadogMonitor(namespace: string): Promise<SetState> {
  const send = await deployment.createWebhook(namespace, 'datadog');
  const scope = `kube_deployment:${workload},kube_namespace:${namespace}`;
  return async (state) => {
    const response = await send({
      title: `[${state === 'ALARM' ? 'Triggered' : 'Recovered'} on {${scope}}] Pods are restarting`,
      body: 'Containers restarted 6 times in 5 minutes.',
      event_type: 'query_alert_monitor',
      date: String(Date.now()),
    });
    expect(response.status).toBe(202);
  };
}

/** The simulated pods serve nothing, so a server answers for them: with 503 until they are healthy. */
async function probeWorkload(namespace: string): Promise<void> {
  const workloads = createWorkloadClient(deployment.admin, namespace);
  const url = await serve((_, response) => {
    const answer = (isHealthy: boolean) => response.writeHead(isHealthy ? 200 : 503).end();
    workloads.isHealthy(workload).then(answer, () => answer(false));
  });
  const verify = [{ target: { kind: 'Deployment', namespace, name: workload }, probes: [{ type: 'http', url }] }];
  const original = await deployment.updateSettings('probes', { verify }, token);
  onTestFinished(async () => void (await deployment.updateSettings('probes', original, token)));
}

async function waitForInvestigation(namespace: string): Promise<IncidentDetails> {
  const findInvestigated = async () => {
    const incident = await deployment.findIncident(namespace, token);
    return incident?.status !== 'open' && incident;
  };
  const { id } = await pollUntil('the investigation', findInvestigated, waitOptions);
  return deployment.get(`/api/v1/incidents/${id}`, token);
}

/** Does what the decision page does. It learns which request to approve only from the link. */
async function approveWithLink(link: string): Promise<void> {
  const openLink = () => deployment.request('POST', '/api/v1/links/open', { body: { link } });
  const opened = await openLink();
  expect(opened, 'the link opens the request').toMatchObject({ status: 200, body: { open: true } });
  const { name, planHash } = OpenLinkResponse.parse(opened.body).approvalRequest;
  const path = `/api/v1/approvals/${name}/decision`;
  const body = { verdict: 'approved', planHash, link, confirm: true };
  expect(await deployment.request('POST', path, { body }), 'the link needs a sign-in').toMatchObject({ status: 401 });
  expect(await deployment.request('POST', path, { body, token })).toMatchObject({ body: { status: 'approved' } });
  expect(await openLink(), 'the decision used the link').toMatchObject({ body: { usedAt: expect.any(String) } });
}

async function expectHealthyPods(namespace: string): Promise<void> {
  const findOutcome = async () => {
    if (await createWorkloadClient(deployment.admin, namespace).isHealthy(workload)) return 'healthy';
    const incident = await deployment.findIncident(namespace, token);
    return incident?.status === 'escalated' && incident.reason;
  };
  expect(await pollUntil('the fix', findOutcome, waitOptions)).toBe('healthy');
}

/** Both alarms are about restarts, so only a probe can confirm the recovery. */
const sources = [
  { source: 'cloudwatch', createAlarm: createCloudWatchAlarm, hasProbe: false, status: 'looks_healthy', tags: [] },
  { source: 'datadog', createAlarm: createDatadogMonitor, hasProbe: true, status: 'recovered', tags: ['smoke'] },
];

for (const { source, createAlarm, hasProbe, status, tags } of sources)
  test(`an alarm from ${source} is fixed by the model's plan from a runbook, and ends as ${status}`, {
    tags,
  }, async () => {
    // A retried test needs new names.
    const namespace = `${source}-${Date.now().toString(36)}`;
    const listWrites = () => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace);
    const [setAlarmState] = await Promise.all([
      createAlarm(namespace),
      deployRunbookFault(deployment.admin, namespace),
    ]);
    if (hasProbe) await probeWorkload(namespace);
    await setAlarmState('ALARM');

    const { incident, proposals, reasoning } = await waitForInvestigation(namespace);
    const explanation = [incident.reason, ...(reasoning?.notes ?? []).map(({ message }) => message)].join('\n');
    expect(proposals, explanation).toMatchObject([{ plan: { origin: 'llm' }, dryRun: { ok: true } }]);
    const [proposal] = proposals;
    expect(proposal?.plan.evidence.map(({ from }) => from)).toContain(`runbook: ${runbook.title}`);
    expect(proposal?.citations?.map(({ document }) => document.path)).toContain(runbook.path);

    const { email, link } = await deployment.waitForApprovalEmail(approver, incident.id);
    expect(email.Source).toContain(emailFrom);
    expect(email.BodyText).toContain(proposal?.plan.title);
    expect(link.page).toBe(`${deployment.outputs.Url}/decide`);
    expect(listWrites(), 'nothing is written before the approval').toEqual([]);
    await approveWithLink(link.text);

    await expectHealthyPods(namespace);
    await setAlarmState('OK');
    expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({ source, status });
    const executor = `arn:aws:sts::${account}:assumed-role/mendgate-${region}-executor/${proposal?.id}`;
    expect(listWrites()).toMatchObject([{ user: executor, verb: 'patch', name: workload, code: 200 }]);
  });
