import { KMSClient } from '@aws-sdk/client-kms';
import { DescribeExecutionCommand, SendTaskFailureCommand, SFNClient, StopExecutionCommand } from '@aws-sdk/client-sfn';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import { createKmsEncryptor } from '../../../../src/adapters/secrets/kms-encryptor.ts';
import { getExecutionArn } from '../../../../src/adapters/step-functions/workflows.ts';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault, filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient, tenant } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const sfn = new SFNClient(deployment.config);
const encryptor = createKmsEncryptor({
  client: new KMSClient(deployment.config),
  keyId: deployment.outputs.KeyArn ?? '',
});
let sendAlert: Awaited<ReturnType<typeof deployment.createWebhook>>;
let ada: string;

beforeAll(async () => {
  sendAlert = await deployment.createWebhook('decisions');
  ada = await deployment.createUser('decisions-ada', 'approver');
});

/** One at a time: the emulator starts a process for each concurrent invocation, which takes seconds of CPU time. */
async function openRequest(namespace: string): Promise<ApprovalDetails> {
  await deployWithFault(deployment.admin, namespace, faults.pull, 'cart');
  expect((await sendAlert(buildAlertPayload(namespace, 'cart'))).status).toBe(202);
  return deployment.waitForApprovalRequest(namespace, ada);
}
const approve = (approvalRequest: ApprovalDetails) =>
  deployment.request('POST', `/api/v1/approvals/${approvalRequest.name}/decision`, {
    token: ada,
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
const getRemediation = async (namespace: string) => {
  const incident = await deployment.findIncident(namespace, ada);
  const { remediations } = await deployment.get<IncidentDetails>(`/api/v1/incidents/${incident?.id}`, ada);
  const [first] = remediations;
  if (incident === undefined || first === undefined) throw new Error(`no remediation in ${namespace}`);
  return { incident: incident.id, remediation: first };
};
const loadApprovalRequest = (incident: string, approvalRequest: string) =>
  requireItem(
    deployment.store,
    schemas.approvalRequest,
    keys.approvalRequest(tenant, incident, approvalRequest),
    'the approval request',
  );
const listWrites = (namespace: string) => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace);

describe('retried approval state', () => {
  test('delivers a decision made between attempts with the new task token', async () => {
    const namespace = 'shop-retried';
    const approvalRequest = await openRequest(namespace);
    const { incident } = await getRemediation(namespace);
    const before = await loadApprovalRequest(incident, approvalRequest.id);
    expect(before.value).toMatchObject({ status: 'pending', generation: 1 });
    // Simulate a Lambda service error. The state's Retry rule issues a new task token.
    const taskToken = await encryptor.decrypt(before.value.encryptedToken, `approval:${approvalRequest.id}`);
    await sfn.send(new SendTaskFailureCommand({ taskToken, error: 'Lambda.ServiceException' }));
    expect(await approve(approvalRequest)).toMatchObject({ status: 200 });
    const between = await loadApprovalRequest(incident, approvalRequest.id);
    expect(between.value, 'the decision precedes the retry').toMatchObject({
      status: 'approved',
      generation: 1,
      acknowledged: false,
    });
    expect((await deployment.waitForIncidentEnd(namespace, ada)).status).toBe('looks_healthy');
    const after = await loadApprovalRequest(incident, approvalRequest.id);
    expect(after.value).toMatchObject({ status: 'approved', generation: 2, acknowledged: true });
    expect(after.value.encryptedToken).not.toBe(before.value.encryptedToken);
    expect(listWrites(namespace)).toHaveLength(1);
  });
});

describe('aborted execution', () => {
  test('escalates the incident and rejects a later approval', async () => {
    const namespace = 'shop-aborted';
    const approvalRequest = await openRequest(namespace);
    const { incident, remediation } = await getRemediation(namespace);
    const executionArn = getExecutionArn(deployment.outputs.RemediationArn ?? '', remediation.id);
    await sfn.send(new StopExecutionCommand({ executionArn }));
    const ended = await deployment.waitForIncidentEnd(namespace, ada);
    expect(ended).toMatchObject({ id: incident, status: 'escalated' });
    // This reason shows that the EventBridge rule escalated it, not the sweeper.
    expect(ended.reason).toContain('ABORTED');
    expect((await approve(approvalRequest)).status).toBe(409);
    expect((await sfn.send(new DescribeExecutionCommand({ executionArn }))).status).toBe('ABORTED');
    await pollUntil('the approval request to close', async () => !(await isPending(approvalRequest.name)), {
      timeoutMs: 120_000,
    });
    expect(listWrites(namespace)).toEqual([]);
  });
});

const isPending = async (name: string): Promise<boolean> =>
  (await deployment.get<{ items: ApprovalDetails[] }>('/api/v1/approvals', ada)).items.some(
    (approvalRequest) => approvalRequest.name === name,
  );
