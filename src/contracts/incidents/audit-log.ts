import * as z from 'zod';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';

/** The event names used by the audit log and the event stream. */
export const EventName = z.enum([
  'incident_opened',
  'alert_correlated',
  'alert_resolved',
  'alert_stopped',
  'alert_recovery_reported',
  'alert_refired',
  'alerts_moved',
  'incident_merged',
  'incident_triaged',
  'evidence_collected',
  'incident_diagnosed',
  'knowledge_retrieved',
  'tool_called',
  'reasoning_applied',
  'remediation_opened',
  'remediations_started',
  'remediation_resumed',
  'plan_created',
  'dry_run_completed',
  'policy_evaluated',
  'proposals_submitted',
  'approval_requested',
  'approvers_notified',
  'notification_skipped',
  'notification_delayed',
  'notification_failed',
  'decision_made',
  'steps_taken',
  'steps_reported',
  'steps_observed',
  'question_answered',
  'alternative_selected',
  'batch_approved',
  'batch_rejected',
  'plan_edited',
  'band_overridden',
  'execution_scheduled',
  'execution_canceled',
  'rollback_requested',
  'keep_requested',
  'plan_requested',
  'fix_reported',
  // Only logs from data format 4 have it. Their hashes do not allow renaming it.
  'manual_fix_recorded',
  'approval_reminded',
  'approval_escalated',
  'approval_expired',
  'approval_resolved',
  'plan_withdrawn',
  'preconditions_revalidated',
  'plan_invalidated',
  'execution_blocked',
  'authorization_refused',
  'execution_started',
  'operation_started',
  'operation_pending',
  'operation_completed',
  'execution_finished',
  'execution_stopped',
  'verification_completed',
  'rolled_back',
  'rollback_verified',
  'outcome_observed',
  'outcome_learned',
  'problem_recurred',
  'autonomy_suggested',
  'autonomy_granted',
  'autonomy_revoked',
  'strategy_rolled_back',
  'remediation_closed',
  'temporary_change_listed',
  'temporary_change_assigned',
  'temporary_change_postponed',
  'temporary_change_reminded',
  'temporary_change_ended',
  'incident_closed',
  'incident_escalated',
  'incident_needs_no_action',
  'incident_acknowledged',
  'incident_assigned',
  'incident_reopened',
  'incident_split',
  'incident_erased',
  'incidents_expired',
  'investigation_restarted',
  'flapping_detected',
  'closing_deferred',
  'triage_reviewed',
  'comment_added',
  'users_notified',
  'silence_created',
  'silence_expired',
  'setting_changed',
  'note_saved',
  'note_deleted',
  'runbook_saved',
  'runbook_activated',
  'runbook_deactivated',
  'runbook_shared',
  'runbook_archived',
  'logs_anchored',
  'backup_restored',
  'user_added',
  'user_updated',
  'invitation_accepted',
  'sign_in_link_created',
  'signed_in',
  'signed_out',
  'token_created',
  'token_revoked',
  'connection_saved',
  'connection_deleted',
  'evidence_source_saved',
  'evidence_source_deleted',
  'channel_saved',
  'channel_deleted',
  'channel_tested',
  'slack_linked',
  'slack_unlinked',
  'credential_saved',
  'credential_deleted',
  'webhook_added',
  'webhook_updated',
  'webhook_tested',
  'knowledge_added',
  'knowledge_removed',
  'embedding_requested',
  'question_asked',
  'diagnosis_created',
  'evidence_exported',
  'deployment_reported',
  'draft_requested',
  'probe_run_requested',
  'enhancement_requested',
  'demo_started',
  'manifest_saved',
  'manifest_deleted',
  'tenant_saved',
  'subject_released',
  'project_saved',
  'project_deleted',
  'repository_connected',
  'repository_disconnected',
  'webhook_secret_rotated',
  'webhook_disabled',
  'webhook_enabled',
  'webhook_removed',
  'webhook_subscribed',
  'webhook_unsubscribed',
  'dead_letter_replayed',
]);
export type EventName = z.infer<typeof EventName>;
nameSchema({ EventName }, 'The name of an audit log event.');

/** Used in place of an incident ID for the log of tenant-wide events, such as changes to settings and users. */
export const tenantLogId = 'tenant';

/** The step, user or webhook that caused an event. */
export const Actor = z.strictObject({
  kind: z.enum(['system', 'user', 'webhook']),
  id: z.string(),
  /** The service token or borrowed session that acted for the user. */
  via: z.string().exactOptional(),
});
export type Actor = z.infer<typeof Actor>;
nameSchema({ Actor }, 'The system step, user or webhook that caused an event.');

/** An audit entry before `commit` assigns its sequence number and hashes. */
export const AuditEntryDraft = z.strictObject({
  at: Instant,
  actor: Actor,
  event: EventName,
  subject: z.string(),
  detail: z.record(z.string(), Json),
});
export type AuditEntryDraft = z.infer<typeof AuditEntryDraft>;

/**
 * An entry in an incident's hash-chained audit log. `hash` is the SHA-256 of the canonical JSON (RFC 8785) of all other
 * fields. `prev` is the previous entry's hash, or 64 zeros for the first. `seq` starts at 1 and has no gaps.
 */
export const AuditEntry = AuditEntryDraft.extend({
  tenant: z.string(),
  incident: z.string(),
  seq: z.int().min(1),
  prev: z.string(),
  hash: z.string(),
  /** Set if `subject` and `detail` were removed. `hash` is still that of the whole entry. */
  erased: z.literal(true).exactOptional(),
});
export type AuditEntry = z.infer<typeof AuditEntry>;
nameSchema({ AuditEntry }, 'An audit log entry. Its hash covers its content and the previous hash.');

/** Returns an entry without its content: only who did what and when, and its place in the chain. */
export const eraseEntry = (entry: AuditEntry): AuditEntry => ({ ...entry, subject: '', detail: {}, erased: true });

/** What the signature of an audit log covers: its first `seq` entries, of which the last has `hash`. */
const HeadStatement = z.strictObject({
  purpose: z.literal('audit-head'),
  tenant: z.string(),
  incident: z.string(),
  seq: z.int().min(1),
  hash: z.string(),
  /** Covers the entries without their content. Starting from `""`, it is the hash of `[previous outline, erased entry]`. */
  outline: z.string(),
  /** When it was signed. */
  at: Instant,
});
export type HeadStatement = z.infer<typeof HeadStatement>;

/** `signature` is ECDSA with P-256 and SHA-256 over the statement's canonical JSON (RFC 8785), in DER and then base64. */
export const SignedHead = z.strictObject({ statement: HeadStatement, signature: z.string() });
export type SignedHead = z.infer<typeof SignedHead>;
nameSchema({ SignedHead }, 'The latest signed head of an audit log. Later entries are not signed yet.');
