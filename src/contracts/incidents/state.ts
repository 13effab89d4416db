import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { PolicyDecision } from '../remediation/policy.ts';
import { IncidentStatus } from './lifecycle.ts';

/** The steps of an incident, in order. Steps that do not apply are skipped, and each further plan repeats some. */
export const StateStep = z.enum([
  'initialized',
  'retrieving_context',
  'context_retrieved',
  'planning',
  'planned',
  'validating',
  'validation_complete',
  'policy_evaluating',
  'policy_evaluated',
  'paused_for_review',
  'resumed_from_review',
  'executing',
  'verifying',
  'storing',
  'completed',
  'error',
]);
export type StateStep = z.infer<typeof StateStep>;

/** A decision that an incident is waiting for. */
export const PendingAction = z.strictObject({
  /** The name to answer it by. */
  name: z.enum(['review_triage', 'review_resolution', 'approve_policy', 'confirm_step']),
  /** The name of the approval request. A triage review has none. */
  approvalRequest: z.string().optional(),
  expiresAt: Instant.optional(),
});
export type PendingAction = z.infer<typeof PendingAction>;

/** A snapshot of an incident's progress. It is small enough for one WebSocket frame. */
export const IncidentState = z.strictObject({
  incident: z.string(),
  /** The last audit log entry that the snapshot includes. */
  seq: z.int().min(0),
  status: IncidentStatus,
  workflow: z.enum(['investigation', 'remediation']),
  step: StateStep,
  /** The position of `step`, as a percentage. */
  progress: z.int().min(0).max(100),
  /** The latest steps, oldest first. */
  history: z.array(z.strictObject({ step: StateStep, seq: z.int(), at: Instant })),
  /** The latest policy decision. */
  policy: z.object({ band: z.string(), verdict: PolicyDecision.shape.verdict, reason: z.string() }).nullable(),
  pendingActions: z.array(PendingAction),
  /** The latest audit log entries, oldest first. */
  log: z.array(z.strictObject({ seq: z.int(), at: Instant, event: z.string(), message: z.string() })),
  /** Why the incident was escalated. */
  error: z.string().nullable(),
});
export type IncidentState = z.infer<typeof IncidentState>;
nameSchema({ IncidentState }, 'The current step and progress of an incident.');
