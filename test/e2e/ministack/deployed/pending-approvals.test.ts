import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { AuditLogPage } from '../../../../src/contracts/api/incidents.ts';
import { createWorkloadClient, pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { deploy } from '../../../../tools/stack/deploy.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault, filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const polling = { timeoutMs: 120_000, intervalMs: 400 };
let token: string;
let sendAlert: Awaited<ReturnType<typeof deployment.createWebhook>>;
beforeAll(async () => {
  sendAlert = await deployment.createWebhook('pending');
  token = await deployment.createUser('pending-ada', 'owner', 'approver');
});

async function openRequest(namespace: string): Promise<ApprovalDetails> {
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  await sendAlert(buildAlertPayload(namespace, 'cart'));
  return deployment.waitForApprovalRequest(namespace, token);
}

const post = ({ name, planHash }: ApprovalDetails, verb: 'edit' | 'decision', fields: object) =>
  deployment.request('POST', `/api/v1/approvals/${name}/${verb}`, { token, body: { planHash, ...fields } });
const listWrites = (namespace: string) => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace);
const getSettings = (name: string) =>
  deployment.get<{ version: number; document: object }>(`/api/v1/settings/${name}`, token);

/** Returns the signed part of the approval link that a user received for a namespace. */
const waitForLink = (user: string, namespace: string) =>
  pollUntil(
    `an approval email to ${user}`,
    async () => {
      const emails = (await deployment.listEmails(user)).filter(({ BodyText }) => BodyText.includes(namespace));
      return /\/decide#(\S+)/.exec(emails.map(({ BodyText }) => BodyText).join('\n'))?.[1];
    },
    polling,
  );

async function saveWorkflowSettings(body: object): Promise<void> {
  const headers = { 'if-match': `"${(await getSettings('workflow')).version}"` };
  expect(await deployment.request('PUT', '/api/v1/settings/workflow', { token, headers, body })).toMatchObject({
    status: 200,
  });
}

test('an edited plan is checked again and runs at the scheduled time', async () => {
  // A retried test needs a new name.
  const namespace = `shop-edited-${Date.now().toString(36)}`;
  const original = await openRequest(namespace);
  expect(await post(original, 'edit', { params: { memoryLimit: '300Mi' } })).toMatchObject({ status: 200 });
  expect(await post(original, 'decision', { verdict: 'approved' })).toMatchObject({ status: 409 });
  const edited = await deployment.waitForApprovalRequest(namespace, token);
  expect(edited).toMatchObject({ dryRun: { ok: true }, edit: { after: { memoryLimit: '300Mi' } } });

  const runAt = new Date(Date.now() + 8000).toISOString();
  expect(await post(edited, 'decision', { verdict: 'approved', runAt, confirm: true })).toMatchObject({ status: 200 });
  await pollUntil('the write', async () => listWrites(namespace).length > 0, polling);
  expect(Date.now()).toBeGreaterThanOrEqual(Date.parse(runAt));
  // Without memory metrics, verification first waits 75 seconds for a leak to reach the higher limit.
  expect(await deployment.waitForIncidentEnd(namespace, token, 180_000)).toMatchObject({ status: 'looks_healthy' });
  const cart = await createWorkloadClient(deployment.admin, namespace).deployment('cart');
  expect(JSON.stringify(cart.spec)).toContain('300Mi');
});

test('an unanswered request goes to the next level and can still be decided', async () => {
  const namespace = 'shop-unanswered';
  await deployment.createUser('pending-manager', 'owner');
  const { document } = await getSettings('workflow');
  onTestFinished(() => saveWorkflowSettings(document));
  await saveWorkflowSettings({
    ...document,
    approvalTimeoutSeconds: { low: 2, medium: 2, high: 2, critical: 2 },
    escalation: [{ users: ['pending-manager'], timeoutSeconds: 600 }],
  });
  const request = await openRequest(namespace);
  const incident = await deployment.findIncident(namespace, token);
  await pollUntil(
    'the escalation',
    async () => {
      const { items } = await deployment.get<AuditLogPage>(`/api/v1/incidents/${incident?.id}/log`, token);
      return items.some(({ event }) => event === 'approval_escalated');
    },
    polling,
  );
  await waitForLink('pending-manager', namespace);
  expect(await post(request, 'decision', { verdict: 'rejected' })).toMatchObject({ status: 200 });
  expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({ status: 'escalated' });
});

/** Deploys again with a changed default setting, which updates and restarts every function. */
async function upgrade(guardrails: object): Promise<Record<string, string>> {
  const { emulator, context } = inject('deployed');
  const defaultConfig = join(emulator.dir, 'upgraded-config');
  cpSync(String(context.defaultConfig), defaultConfig, { recursive: true });
  const file = join(defaultConfig, 'guardrails.json');
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...guardrails }));
  return deploy(emulator, { ...context, defaultConfig });
}

test('an upgrade keeps a pending request and its emailed link', { timeout: 600_000 }, async () => {
  const namespace = 'shop-upgraded';
  const request = await openRequest(namespace);
  const link = await waitForLink('pending-ada', namespace);

  // Only the digest of the options changes, so no resource was replaced.
  expect(await upgrade({ maxEvictions: 49 })).toEqual({ ...deployment.outputs, OptionsDigest: expect.any(String) });
  expect((await getSettings('guardrails')).document).toMatchObject({ maxEvictions: 49 });

  expect(listWrites(namespace)).toEqual([]);
  expect(await post(request, 'decision', { verdict: 'approved', link })).toMatchObject({ status: 200 });
  expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({ status: 'looks_healthy' });
  expect(listWrites(namespace)).toHaveLength(1);
});
