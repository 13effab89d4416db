import type { ApprovalRequest } from '../../../../src/contracts/remediation/remediation.ts';

export const planHash = 'a'.repeat(64);

/** Builds a pending request that needs one approval. */
export const buildApprovalRequest = (overrides: Partial<ApprovalRequest> = {}): ApprovalRequest => ({
  id: 'h',
  kind: 'plan_approval',
  tenant: 'default',
  incident: 'i',
  remediation: 'r',
  proposal: 'p',
  planHash,
  code: 'bcdfg',
  status: 'pending',
  requiredApprovals: 1,
  approvals: [],
  openedAt: '2026-03-01T07:00:00.000Z',
  expiresAt: '2026-03-01T08:00:00.001Z',
  generation: 1,
  risk: 'medium',
  encryptedToken: 's',
  acknowledged: false,
  ...overrides,
});
