import { describe, expect, test } from 'vitest';
import { listPendingApprovals, selectPrimaryRemediation } from '../../../../console/view-models/approvals.ts';
import {
  getInvestigationProgress,
  getRemediationProgress,
  investigationSteps,
  remediationSteps,
} from '../../../../console/view-models/progress.ts';
import { buildTimeline } from '../../../../console/view-models/timeline.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { workflowSteps } from '../../../../src/core/steps/registry.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, type TestServer } from '../../../support/server/test-server.ts';

/** Loads the only incident and its log in the form that the API returns. */
async function loadIncident(server: TestServer) {
  const incident = await server.incident();
  const details = await loadIncidentDetails(server.ports.store, incident);
  return { details, log: await server.log(incident.id) };
}
const states = (steps: readonly { id: string; state: string }[]): Record<string, string> =>
  Object.fromEntries(steps.map(({ id, state }) => [id, state]));

async function getStepStates(server: TestServer) {
  const { details, log } = await loadIncident(server);
  const remediation = selectPrimaryRemediation(details.remediations);
  return {
    ...states(getInvestigationProgress(details, log)),
    ...(remediation && states(getRemediationProgress(details, remediation, log))),
  };
}

test('every progress step matches a state machine step', () => {
  const known = new Set<string>(workflowSteps.map(({ id }) => id));
  for (const [id] of [...investigationSteps.slice(1), ...remediationSteps]) expect(known).toContain(id);
});

describe('progress of the demo incident', () => {
  const before = {
    'open-incident': 'done',
    'triage-incident': 'done',
    'collect-evidence': 'done',
    'diagnose-incident': 'done',
    'plan-remediation': 'done',
    'dry-run-plan': 'done',
    'evaluate-policy': 'done',
  };

  test('shows triage as running after an alert arrives', async () => {
    const server = await startTestServer();
    await server.deliver(server.alertPayload());
    await server.drain();
    expect(await getStepStates(server)).toEqual({
      'open-incident': 'done',
      'triage-incident': 'running',
      'collect-evidence': 'todo',
      'diagnose-incident': 'todo',
      'plan-remediation': 'todo',
    });
  });

  test('advances through approval, execution and verification', { tags: ['slow'] }, async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    expect(await getStepStates(server)).toEqual({
      ...before,
      'wait-for-approval': 'waiting',
      'revalidate-preconditions': 'todo',
      'execute-plan': 'todo',
      'verify-recovery': 'todo',
    });
    const waiting = await loadIncident(server);
    expect(listPendingApprovals(waiting.details, server.now()).map(({ planHash }) => planHash)).toEqual([
      approvalRequest.planHash,
    ]);
    expect(listPendingApprovals(waiting.details, approvalRequest.expiresAt)).toEqual([]);

    const response = await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash },
    });
    expect(response.status).toBe(200);
    await server.until('verifying', async () =>
      (await loadIncident(server)).details.remediations[0]?.status === 'verifying' ? true : undefined,
    );
    expect(await getStepStates(server)).toEqual({
      ...before,
      'wait-for-approval': 'done',
      'revalidate-preconditions': 'done',
      'execute-plan': 'done',
      'verify-recovery': 'running',
    });

    await server.until('the incident to end', () => findEndedIncident(server));
    const end = await loadIncident(server);
    expect(end.details.incident.status).toBe('recovered');
    expect(new Set(Object.values(await getStepStates(server)))).toEqual(new Set(['done']));
  });

  test('marks approval as failed and skips later steps after a rejection', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'rejected', planHash: approvalRequest.planHash, reason: 'not now' },
    });
    await server.until('the incident to end', () => findEndedIncident(server));
    expect(await getStepStates(server)).toEqual({
      ...before,
      'wait-for-approval': 'failed',
      'revalidate-preconditions': 'skipped',
      'execute-plan': 'skipped',
      'verify-recovery': 'skipped',
    });
  });
});

describe('buildTimeline', () => {
  test('keeps all entries in order and gives each a title', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'need_more_info', planHash: approvalRequest.planHash, reason: 'why now?' },
    });
    const { log } = await loadIncident(server);
    const entries = buildTimeline(log);
    expect(entries.map(({ raw }) => raw.seq)).toEqual(log.map(({ seq }) => seq));
    expect(entries.every(({ title }) => title.length > 0)).toBe(true);
    expect(entries.at(-1)).toMatchObject({
      title: 'More information requested',
      actor: { kind: 'user', name: 'ada' },
      tone: 'pending',
    });
    expect(entries.at(-1)?.details).toContain('reason: why now?');
  });

  test('sanitizes and truncates untrusted text', () => {
    const entry: AuditEntry = {
      tenant: 'default',
      incident: '01K',
      seq: 1,
      at: '2026-03-01T08:00:00.000Z',
      actor: { kind: 'user', id: `ada${String.fromCharCode(0x202e)}` },
      event: 'incident_opened',
      subject: 'x',
      detail: { title: `a\nb${'c'.repeat(10_000)}`, reason: '' },
      prev: '0',
      hash: '1',
    };
    const [displayed] = buildTimeline([entry]);
    expect(displayed?.actor.name).toBe('ada');
    expect(displayed?.details).toHaveLength(1);
    expect(displayed?.details[0]).toMatch(/^title: a bc+…$/);
    expect(displayed?.details[0]?.length).toBeLessThan(500);
  });
});
