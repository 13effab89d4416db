import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { Citation } from '../knowledge/citation.ts';
import { ActionCall, DryRunResult, Operation, Plan } from './plan.ts';
import { PolicyDecision } from './policy.ts';

/** The final result of a remediation, or `pending` while it is in progress. */
export const RemediationOutcome = z.enum([
  'pending',
  'recovered',
  'rolled_back',
  'rejected',
  'expired',
  'withdrawn',
  'refused',
  'failed',
  'stopped',
]);
export type RemediationOutcome = z.infer<typeof RemediationOutcome>;

/** Tracks the fix of one finding across attempts. */
export const Remediation = z.strictObject({
  id: z.string(),
  incident: z.string(),
  tenant: z.string(),
  finding: z.string(),
  status: z.enum(['planning', 'waiting', 'running', 'verifying', 'ended']),
  outcome: RemediationOutcome,
  reason: z.string(),
  attempt: z.int().min(1),
  proposal: z.string(),
  openedAt: Instant,
  endedAt: Instant.optional(),
});
export type Remediation = z.infer<typeof Remediation>;

/** Another fix for the same finding, which an approver can select instead of the proposed one. */
export const Alternative = z.strictObject({
  action: ActionCall,
  title: z.string(),
  solution: z.string(),
  confidence: z.number().min(0).max(1),
});
export type Alternative = z.infer<typeof Alternative>;

/** One remediation attempt: the plan, its dry run and the policy decision. */
export const Proposal = z.strictObject({
  id: z.string(),
  remediation: z.string(),
  incident: z.string(),
  tenant: z.string(),
  attempt: z.int(),
  /** The number of times that an alternative was selected during this attempt. */
  alternative: z.int(),
  cluster: z.string(),
  plan: Plan,
  planHash: z.string(),
  /** Best first. */
  alternatives: z.array(Alternative).optional(),
  /** Related passages from the knowledge base. They do not affect what runs, so the plan hash excludes them. */
  citations: z.array(Citation).optional(),
  dryRun: DryRunResult.optional(),
  policy: PolicyDecision.optional(),
  status: z.enum([
    'drafted',
    'waiting',
    'approved',
    'rejected',
    'expired',
    'superseded',
    'withdrawn',
    'invalidated',
    'executed',
  ]),
  createdAt: Instant,
  /** The incident's `alertRevision` when the evidence for this plan was collected. */
  alertRevision: z.int().optional(),
  /** Whether the target is the built-in demo cluster, as reported by the cluster adapter. */
  demo: z.boolean(),
  /** Set with the policy decision. The timeout starts when the approval request is opened. */
  approvalTimeoutSeconds: z.int().optional(),
});
export type Proposal = z.infer<typeof Proposal>;

/** The status of an approval request. `pending` and `info_needed` are open; the others are final. */
export const ApprovalStatus = z.enum([
  'pending',
  'approved',
  'rejected',
  'info_needed',
  'expired',
  'superseded',
  'withdrawn',
]);
export type ApprovalStatus = z.infer<typeof ApprovalStatus>;

/**
 * A request for a human decision on a plan. The workflow's task token is stored encrypted and is only ever sent back to
 * the workflow. `generation` increases when a retry supplies a new token.
 */
export const ApprovalRequest = z.strictObject({
  id: z.string(),
  kind: z.literal('plan_approval'),
  tenant: z.string(),
  incident: z.string(),
  remediation: z.string(),
  proposal: z.string(),
  planHash: z.string(),
  /** A four-letter code that is easy to type or read aloud. */
  code: z.string(),
  status: ApprovalStatus,
  requiredApprovals: z.int().min(1),
  approvals: z.array(z.string()),
  openedAt: Instant,
  expiresAt: Instant,
  generation: z.int().min(1),
  encryptedToken: z.string(),
  /** Set once the workflow has read the result or withdrawn the request. No callback is needed after that. */
  acknowledged: z.boolean(),
  question: z.string().optional(),
  /** The answer to `question`. Cleared when a new question is asked. */
  response: z.strictObject({ by: z.string(), message: z.string(), at: Instant }).optional(),
  /** The alternative that replaced this plan. */
  selectedAlternative: z.strictObject({ action: z.string(), by: z.string(), at: Instant }).optional(),
  /** When the workflow last rechecked the problem because all of the incident's alerts had resolved. */
  recheckedAt: Instant.optional(),
});
export type ApprovalRequest = z.infer<typeof ApprovalRequest>;

/** One user's decision on an approval request. */
export const Decision = z.strictObject({
  id: z.string(),
  approvalRequest: z.string(),
  by: z.string(),
  verdict: z.enum(['approved', 'rejected', 'need_more_info']),
  planHash: z.string(),
  reason: z.string().optional(),
  at: Instant,
});
export type Decision = z.infer<typeof Decision>;

/** The intent (stored before the write) and result (stored after it) of an operation. Crash recovery relies on both. */
export const OperationRecord = z.strictObject({
  id: z.string(),
  proposal: z.string(),
  direction: z.enum(['forward', 'rollback']),
  operation: Operation,
  startedAt: Instant,
  /** When the result was recorded. */
  completedAt: Instant.optional(),
  outcome: z.enum(['started', 'done', 'already_done', 'refused']),
  message: z.string().optional(),
  generation: z.int().optional(),
});
export type OperationRecord = z.infer<typeof OperationRecord>;

/** The state of the workload and its namespace at execution time, which verification compares against. */
export const Baseline = z.strictObject({
  at: Instant,
  desired: z.int(),
  readyEndpoints: z.int(),
  /** The longest observed interval between failures. The stability window must exceed it. */
  longestGapSeconds: z.number(),
  /** The number of ready pods of each other workload in the namespace. */
  neighbors: z.record(z.string(), z.int()),
});
export type Baseline = z.infer<typeof Baseline>;

/** The progress of verifying recovery after a plan was executed. */
export const Verification = z.strictObject({
  baseline: Baseline,
  executedAt: Instant,
  /** The start of the current run of successful checks. */
  stableSince: Instant.optional(),
  restarts: z.record(z.string(), z.int()),
  checks: z.int(),
  verdict: z.enum(['verifying', 'recovered', 'not_recovered']),
  message: z.string(),
});
export type Verification = z.infer<typeof Verification>;
