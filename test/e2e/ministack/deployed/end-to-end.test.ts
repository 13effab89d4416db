// @module-tag smoke
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import type { AuditLogPage } from '../../../../src/contracts/api/incidents.ts';
import { createWorkloadClient, readAudit } from '../../../../tools/k8s/kube.ts';
import { containerName, faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault, filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { runCli } from '../../../support/process/server-process.ts';
import { readText } from '../../../support/source-files.ts';
import { createDeploymentClient } from './client.ts';
import { emailFrom, recordTiming } from './deploy.ts';
import { listTransitions } from './transitions.ts';

const deployment = createDeploymentClient(inject('deployed'));
let approver: string;
let otherApprover: string;
let sendAlert: Awaited<ReturnType<typeof deployment.createWebhook>>;
beforeAll(async () => {
  sendAlert = await deployment.createWebhook('e2e');
  approver = await deployment.createUser('e2e-approver', 'approver');
  otherApprover = await deployment.createUser('e2e-other', 'approver');
});

describe('end to end on the deployed stack', () => {
  const namespace = 'shop-e2e';

  test('remediates an alert after email approval, with one write and a valid audit log', async () => {
    await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
    const startTime = performance.now();
    expect((await sendAlert(buildAlertPayload(namespace, 'cart'))).status).toBe(202);
    const approvalRequest = await deployment.waitForApprovalRequest(namespace, approver);
    recordTiming(deployment.timings, 'POST to approval request', performance.now() - startTime);
    expect(approvalRequest.plan.action.id).toBe('workload.set-resources');
    expect(approvalRequest.dryRun).toMatchObject({ ok: true });
    // The Kubernetes audit log must show no writes before approval.
    expect(filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace)).toEqual([]);

    const { email, link } = await deployment.waitForApprovalEmail('e2e-approver', approvalRequest.incident);
    expect(email.Source).toContain(emailFrom);
    expect(link.page).toBe(`${deployment.outputs.Url}/decide`);
    // Email scanners follow links, so opening one must not record a decision.
    for (let attempt = 0; attempt < 3; attempt++) {
      const opened = await deployment.request('POST', '/api/v1/links/open', { body: { link: link.text } });
      expect(opened).toMatchObject({
        status: 200,
        body: { open: true, approvalRequest: { planHash: approvalRequest.planHash } },
      });
    }
    const decision = { verdict: 'approved', planHash: approvalRequest.planHash, link: link.text };
    const decide = (token?: string) =>
      deployment.request('POST', `/api/v1/approvals/${approvalRequest.name}/decision`, {
        body: decision,
        ...(token !== undefined && { token }),
      });
    expect((await decide()).status, 'signed out').toBe(401);
    expect((await decide(otherApprover)).status, "another user's link").toBe(403);
    expect(await deployment.waitForApprovalRequest(namespace, approver)).toMatchObject({
      status: 'pending',
      approvals: [],
    });
    expect(await decide(approver)).toMatchObject({ status: 200, body: { status: 'approved', by: 'e2e-approver' } });
    expect((await decide(approver)).status, 'used').toBe(409);
    const incident = await deployment.waitForIncidentEnd(namespace, approver);
    recordTiming(deployment.timings, 'POST to closed', performance.now() - startTime);
    expect(incident).toMatchObject({ status: 'recovered' });

    const cart = await createWorkloadClient(deployment.admin, namespace).deployment('cart');
    const app = cart.spec?.template.spec?.containers.find((item) => item.name === containerName);
    expect(app?.resources?.limits?.memory).toBe('256Mi');
    expect(cart.status).toMatchObject({ availableReplicas: 2, updatedReplicas: 2 });
    const writes = filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace);
    expect(writes.map(({ user, verb, resource, code }) => ({ user, verb, resource, code }))).toEqual([
      { user: 'mendgate-executor', verb: 'patch', resource: 'deployments', code: 200 },
    ]);

    expect(await deployment.get(`/api/v1/incidents/${incident.id}/evidence?type=logs`, approver)).toMatchObject({
      items: expect.arrayContaining([expect.objectContaining({ name: expect.stringContaining('logs of pod/') })]),
    });
    const folder = mkdtempSync(join(tmpdir(), 'mendgate-log-'));
    const snapshot = join(folder, 'incident.json.gz');
    const options = ['--export', snapshot, '--server', deployment.address];
    const exported = await runCli(['incidents', 'evidence', incident.id, ...options, '--token', approver]);
    expect(exported.code, exported.stderr).toBe(0);
    expect((await runCli(['diagnose', '--snapshot', snapshot])).stdout).toContain('OOMKilled');
    const log = await deployment.get<AuditLogPage>(`/api/v1/incidents/${incident.id}/log`, approver);
    const file = join(folder, 'log.jsonl');
    writeFileSync(file, log.items.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
    const verified = await runCli(['audit', 'verify', file, '--format', 'json']);
    expect(verified.code, verified.stderr).toBe(0);
    expect(JSON.parse(verified.stdout)).toMatchObject({ ok: true, chains: [{ ok: true, entries: log.items.length }] });
    expect(log.items.map((entry) => entry.event)).toEqual(
      expect.arrayContaining(['incident_opened', 'approval_requested', 'decision_made', 'incident_closed']),
    );

    // How often a state repeats depends on timing. Each check enters three states, but the last one does not wait.
    // The same holds for the watch, after which the final state follows.
    const checkStates = new Set([
      'Verify recovery',
      'Recovered?',
      'Wait for next check',
      'Recheck recovery',
      'Check again?',
      'Wait for recheck',
    ]);
    const otherStates = new Set(
      (await listTransitions(deployment, incident.id)).filter((name) => !checkStates.has(name)),
    );
    expect(readText('docs/guides/aws-costs.md'), 'update the cost guide').toContain(
      `${otherStates.size - 1} state transitions, plus 3 for each recovery check`,
    );
  });
});
