import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';

const text = z.string();
const flag = z.literal(true).optional();
const define = <Type extends string, Facts extends z.ZodRawShape>(type: Type, facts: Facts) =>
  z.strictObject({ type: z.literal(type), ...facts });

/** One fact that explains the status of an incident. `describeReasons` words it when the incident is shown. */
export const StatusReason = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.enum([
      'waiting_for_cluster',
      'waiting_for_quota',
      'review_pending',
      'review_expired',
      'test_alert',
      'no_problem',
      'failure_remains',
      'findings_unrelated',
      'no_action',
      // The reasons after it are those of an investigation that followed a fix.
      'follow_up',
      'flapping',
      'failure_ended',
      'heartbeat_resumed',
      'workflow_lost',
      'upgraded',
    ]),
  }),
  // `trigger` is what the audit log says started a further investigation.
  define('investigating', { trigger: text.optional() }),
  // `request` is what the audit log says a user asked for.
  define('requested', { request: text }),
  define('not_actionable', { triage: z.array(text) }),
  define('cause_found', { cause: text, isFromLlm: flag }),
  define('no_cause', { hasNoData: flag }),
  define('too_early', { observation: text }),
  // `unexplained`: an object is unhealthy. `outside`: the target is not in the cluster. `observed`: the gap has observations.
  define('evidence_gap', {
    kind: z.enum(['unexplained', 'observed', 'outside', 'not_examined', 'missing_log', 'unreadable']),
    source: text,
    problem: text,
  }),
  // A refusal has its `object` if the findings are about several.
  define('plans_refused', { refusals: z.array(z.strictObject({ object: text.optional(), refusal: text })) }),
  define('runbook_skipped', { refusal: text }),
  define('llm_objects', { fix: text, objection: text }),
  define('llm_has_no_plan', { cause: text, hasFixOnRequest: flag }),
  // `result` is the `reason` with which the remediation ended.
  define('plan_ended', { remediation: text, result: text }),
  define('alert_firing', { alert: text }),
  define('still_observed', { objection: text }),
  // With an objection, the incident has waited `seconds` for Mendgate's own reading to agree.
  define('alerts_resolved', { despite: z.strictObject({ objection: text, seconds: z.number() }).optional() }),
  define('closed', { by: text, note: text.optional() }),
  define('reopened', { by: text }),
  define('false_positive', { by: text }),
  define('erased', { by: text }),
  define('merged', { into: text, basis: text }),
  define('duplicate', { of: text }),
  define('delivery_rejected', { problem: text }),
  define('heartbeat_missing', { webhook: text, since: Instant }),
  // `isFromStep` is set if the workflow caught the error itself.
  define('workflow_failed', { error: text, isFromStep: flag }),
  // A sentence that an earlier release stored.
  define('recorded', { text }),
]);
export type StatusReason = z.infer<typeof StatusReason>;
nameSchema({ StatusReason }, 'One fact that explains the status of an incident.');
