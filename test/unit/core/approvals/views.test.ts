import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { ApprovalRequest, ApprovalStatus } from '../../../../src/contracts/remediation/remediation.ts';
import { summarizeApprovals } from '../../../../src/core/approvals/views.ts';

const at = '2026-11-24T11:00:00.000Z';
const incident: Incident = {
  id: 'i',
  tenant: 'acme',
  status: 'waiting',
  reasons: [],
  title: 'a',
  source: 'alertmanager',
  webhook: 'h',
  cluster: 'c',
  openedAt: at,
  updatedAt: at,
  alerts: 1,
  dirty: false,
  remediations: [],
};
const approvalRequest: ApprovalRequest = {
  id: 'h',
  kind: 'plan_approval',
  tenant: 'acme',
  incident: 'i',
  remediation: 'r',
  proposal: 'p',
  planHash: 'a',
  code: 'bcdfg',
  status: 'pending',
  requiredApprovals: 1,
  approvals: [],
  openedAt: at,
  expiresAt: at,
  generation: 1,
  risk: 'medium',
  encryptedToken: 'x',
  acknowledged: false,
};
const summarize = (...statuses: ApprovalStatus[]) =>
  summarizeApprovals({
    incident,
    approvalRequests: statuses.map((status, at) => ({ ...approvalRequest, id: `h${at}`, status })),
    proposals: [],
    formatName: ({ incident, id }) => `${incident}.${id}`,
  });

test.each<[string, ApprovalStatus[], boolean, boolean]>([
  ['no requests', [], false, false],
  ['one pending request', ['pending'], false, false],
  ['only approved requests', ['approved', 'approved'], true, false],
  ['one approved and one pending request', ['approved', 'pending'], false, false],
  ['one approved and one rejected request', ['approved', 'rejected'], false, true],
  ['one approved and one superseded request', ['superseded', 'approved'], true, false],
  ['one withdrawn request', ['withdrawn'], false, false],
  ['one approved and one expired request', ['approved', 'expired'], false, false],
  ['a request with an open question', ['info_needed'], false, false],
])('summarizes %s', (_title, statuses, all_approved, any_rejected) => {
  const summary = summarize(...statuses);
  expect(summary).toMatchObject({ all_approved, any_rejected });
  expect(Object.values(summary.counts).reduce((sum, count) => sum + count, 0)).toBe(statuses.length);
});
