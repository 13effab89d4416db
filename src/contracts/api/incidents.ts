import * as z from 'zod';
import { Alert } from '../alerts/alert.ts';
import { Silence } from '../alerts/suppression.ts';
import { ChangeReport } from '../changes/report.ts';
import { nameSchema } from '../common/schema-names.ts';
import { AuditEntry, SignedHead } from '../incidents/audit-log.ts';
import { Rejection } from '../incidents/comments.ts';
import { Control } from '../incidents/control.ts';
import { EvidenceItemQuery, EvidencePage } from '../incidents/evidence.ts';
import { AlertRecord, EvidenceRecord, FindingRecord, type Incident, IncidentView } from '../incidents/incident.ts';
import { IncidentStatus } from '../incidents/lifecycle.ts';
import { IncidentOverview } from '../incidents/overview.ts';
import { Reading } from '../incidents/reading.ts';
import { CheckTimes } from '../incidents/rediagnosis.ts';
import { ScanUsage } from '../incidents/scan-usage.ts';
import { IncidentState } from '../incidents/state.ts';
import { Episode } from '../learning/episode.ts';
import { CitedText, Reasoning } from '../llm/reasoning.ts';
import { Note } from '../notes/note.ts';
import { Hold, PolicyDecision } from '../remediation/policy.ts';
import {
  ApprovalRequest,
  ApprovalStatus,
  Decision,
  OperationRecord,
  Proposal,
  Remediation,
} from '../remediation/remediation.ts';
import { TemporaryChange } from '../remediation/temporary-change.ts';
import { VerificationView } from '../remediation/verification.ts';
import { DraftResult } from '../runbooks/drafting.ts';
import { ProjectId } from '../tenancy/project.ts';
import { UserStepRequest } from '../user-steps/request.ts';
import { Bytes, pageSchema } from './common.ts';
import { IncidentQuery } from './lifecycle.ts';
import { defineRoutes } from './routes/route.ts';
import { SubmissionStatus } from './submissions.ts';

export const IncidentList = pageSchema(IncidentView);
export type IncidentList = z.infer<typeof IncidentList>;
nameSchema({ IncidentList }, 'A page of incidents.');

export const AlertView = AlertRecord.extend({ count: z.int().min(1) });
export type AlertView = z.infer<typeof AlertView>;
nameSchema({ AlertView }, 'An alert and the number of times it was received.');

const { userSteps, objections, takenBy, seen, report } = UserStepRequest.shape;

/** A request of either type without its task token, which the API never returns. An empty list is left out. */
export const ApprovalRequestView = ApprovalRequest.omit({ encryptedToken: true }).extend({
  /** A `suggestion` asks a user to run the whole plan, and cannot be approved. */
  kind: z.enum(['plan_approval', 'suggestion', 'confirmation']),
  /** Set if it asks a user to run steps: those of a suggestion, or those at which a running plan has paused. */
  userSteps: userSteps.optional(),
  objections: objections.min(1).optional(),
  takenBy: takenBy.optional(),
  seen: seen.min(1).optional(),
  report,
  /** Set while the request is open and single-approver mode lets this user approve it alone. */
  singleApprover: z.string().optional(),
  /** Set while the request is open and cannot get its approvals: why, and what to do. */
  blocker: z.string().optional(),
  /** Set while the request is open, if the plan would not start at once after its approval. */
  hold: Hold.optional(),
  /** The team's notes on what the plan changes and the incident is about. Set while the request is open, if there are any. */
  notes: z.array(Note).optional(),
  /** What became of the incident's other plans, oldest first, apart from rejections. Set while a plan waits for approval, if there are any. */
  earlierAttempts: z.array(z.string()).optional(),
  /** The answers that would be refused now if the signed-in user gave them, each with why, and what to do. */
  refusals: z.partialRecord(z.enum(['approved', 'skipped', 'rejected']), z.string()).optional(),
});
export type ApprovalRequestView = z.infer<typeof ApprovalRequestView>;
nameSchema({ ApprovalRequestView }, 'An open or closed approval request.');

const ProposalView = Proposal.extend({ policy: PolicyDecision.optional() });
nameSchema({ Proposal: ProposalView }, 'One attempt to fix a finding.');

const count = z.int().min(0);

/**
 * The approval status of an incident. `all_approved` and `any_rejected` ignore withdrawn and superseded requests, and
 * are both false if there are no requests.
 */
export const ApprovalSummary = z.strictObject({
  incident: z.string(),
  status: IncidentStatus,
  counts: z.record(ApprovalStatus, count),
  all_approved: z.boolean(),
  any_rejected: z.boolean(),
  approvalRequests: z.array(
    z.strictObject({
      approvalRequest: z.string(),
      proposal: z.string(),
      title: z.string(),
      status: ApprovalStatus,
      approvals: count,
      requiredApprovals: z.int().min(1),
      expiresAt: z.string(),
    }),
  ),
});
export type ApprovalSummary = z.infer<typeof ApprovalSummary>;
nameSchema({ ApprovalSummary }, 'The approval status of an incident.');

/** An incident with all related records. Secret values are redacted. */
export const IncidentDetails = z.strictObject({
  incident: IncidentView,
  overview: IncidentOverview,
  /** What an approver can ask for, besides deciding approval requests. */
  controls: z.array(Control).optional(),
  /** At most 1,000, preferring those that are firing. `incident.alerts` is the total. */
  alerts: z.array(AlertView),
  /** The silences that apply now, each with the number of these alerts that it matches. */
  silences: z
    .array(
      Silence.omit({ match: true, except: true, startsAt: true }).partial({ comment: true }).extend({ alerts: count }),
    )
    .optional(),
  evidence: z.array(EvidenceRecord),
  findings: z.array(FindingRecord),
  /** What changed before the last diagnosis. Absent if changes were not read, which does not mean that there were none. */
  changes: ChangeReport.optional(),
  remediations: z.array(Remediation),
  proposals: z.array(ProposalView),
  approvalRequests: z.array(ApprovalRequestView),
  decisions: z.array(Decision),
  /** Its rejected plans, and those of the incidents that its alerts came from, oldest first. None is proposed again unasked. */
  rejections: z.array(Rejection).optional(),
  operations: z.array(OperationRecord),
  /** By proposal ID, for the last 10 plans that have started. Names and messages can quote logs. */
  verifications: z.record(z.string(), VerificationView).optional(),
  /** Its stopgaps and the changes that their source does not have, including those that have ended. */
  temporaryChanges: z.array(TemporaryChange).optional(),
  /** The attempts that have ended, oldest first. */
  episodes: z.array(Episode).optional(),
  reasoning: Reasoning.optional(),
  /** Written by the LLM after the incident has ended. */
  summary: CitedText.optional(),
  /** The runbook that was found or drafted for the incident. */
  draft: DraftResult.optional(),
  /** Absent if no log search was charged for. */
  scanUsage: ScanUsage.optional(),
  /** What was last measured, with the series for the incident's chart. */
  reading: Reading.optional(),
  /** When the diagnosis was and will be checked. Set while the incident waits for a user. */
  checks: CheckTimes.optional(),
});
export type IncidentDetails = z.infer<typeof IncidentDetails>;
nameSchema({ IncidentDetails }, 'An incident with all related records.');

/** The records that the overview is derived from. */
export type IncidentRecords = Omit<
  IncidentDetails,
  'incident' | 'overview' | 'controls' | 'alerts' | 'proposals' | 'verifications'
> & {
  incident: Incident;
  proposals: Proposal[];
  alerts: AlertRecord[];
};

/** Lists the approved requests whose plans have not started and can still be canceled. */
export const listWaitingPlans = ({ approvalRequests, remediations }: IncidentDetails): ApprovalRequestView[] =>
  approvalRequests.filter(
    ({ status, proposal }) =>
      status === 'approved' && remediations.some((item) => item.proposal === proposal && item.status === 'waiting'),
  );

const KubernetesName = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'must be a Kubernetes name');

/** An alert that a user submits for investigation. */
export const CreateIncidentRequest = Alert.pick({ title: true, description: true, severity: true }).extend({
  /** If omitted, an alert with a namespace or workload uses the only or default cluster, and any other has none. */
  cluster: z
    .string()
    .regex(/^[!-~]{1,256}$/, 'must be a cluster ID')
    .optional(),
  namespace: KubernetesName.optional(),
  workload: KubernetesName.optional(),
  /** Stops a new incident after triage, until a user confirms or corrects it. */
  triageOnly: z.boolean().optional(),
  project: ProjectId.optional(),
});
export type CreateIncidentRequest = z.infer<typeof CreateIncidentRequest>;
nameSchema({ CreateIncidentRequest }, 'An alert to investigate.');

/** How many seconds to wait for the result. The limit is below the timeout of API Gateway. */
export const WaitQuery = z.strictObject({ wait: z.coerce.number().int().min(0).max(20).default(0) });

/** The incident that a submitted alert opened or joined, with its triage and plans if they were ready within `wait`. */
export const CreateIncidentResponse = z.strictObject({
  incident: z.string(),
  opened: z.boolean(),
  result: z
    .strictObject({
      incident: IncidentView,
      plans: z.array(Proposal.shape.plan.pick({ title: true, rootCause: true, solution: true })),
    })
    .optional(),
});
nameSchema({ CreateIncidentResponse }, 'The incident that the alert opened or joined.');

const sequenceNumber = z.coerce.number().int().min(0).max(9_999_999_999);
/** Selects audit entries with a sequence number above `after`. `cursor` is an alias for generic pagination clients. */
export const AuditLogQuery = z.object({
  after: sequenceNumber.default(0),
  cursor: sequenceNumber.optional(),
  limit: z.coerce.number().int().min(1).max(500).default(200),
});

/** A page of audit entries, oldest first. `seq` is the last sequence number in the log at the time of the request. */
export const AuditLogPage = pageSchema(AuditEntry).extend({ seq: z.int().min(1), signedHead: SignedHead.optional() });
export type AuditLogPage = z.infer<typeof AuditLogPage>;
nameSchema({ AuditLogPage }, 'A page of audit log entries, oldest first.');

/** Routes for reading incidents, their audit logs and their alerts. */
export const incidentRoutes = defineRoutes('incidents', ['clock', 'store', 'objects', 'settings', 'site'], {
  'list-incidents': {
    endpoint: 'GET /api/v1/incidents',
    summary: 'List incidents, newest or most urgent first',
    description: 'With filters, a page can be short or empty. Continue until `cursor` is null.',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: IncidentQuery,
    response: IncidentList,
  },
  'get-incident': {
    endpoint: 'GET /api/v1/incidents/:incident',
    summary: 'Get an incident with all related records',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: IncidentDetails,
    errors: ['NotFound'],
  },
  'get-incident-approvals': {
    endpoint: 'GET /api/v1/incidents/:incident/approvals',
    summary: 'Get the approval status of an incident',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: ApprovalSummary,
    errors: ['NotFound'],
  },
  'get-incident-state': {
    endpoint: 'GET /api/v1/incidents/:incident/state',
    summary: 'Get the current step and progress of an incident',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: IncidentState,
    errors: ['NotFound'],
  },
  'get-incident-log': {
    endpoint: 'GET /api/v1/incidents/:incident/log',
    summary: 'List the audit log entries of an incident',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: AuditLogQuery,
    response: AuditLogPage,
    errors: ['NotFound'],
  },
  'list-incident-evidence': {
    endpoint: 'GET /api/v1/incidents/:incident/evidence',
    summary: 'List the logs, events and objects that were collected for an incident, with credentials redacted',
    description: 'A page can be short or empty. Continue with the same `collection` until `cursor` is null.',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: EvidenceItemQuery,
    response: EvidencePage,
    errors: ['NotFound'],
  },
  'export-incident-snapshot': {
    endpoint: 'GET /api/v1/incidents/:incident/snapshot',
    summary: "Download the evidence and alerts of an incident's latest diagnosis, with credentials redacted",
    description: 'Returns JSON compressed with gzip, for `mendgate diagnose --snapshot`. The export is audited.',
    // Evidence can cover other projects, and a part of it would not give the same findings.
    access: { role: 'viewer', scope: 'read' },
    response: Bytes,
    errors: ['NotFound', 'TooLarge'],
  },
  'get-alert-raw': {
    endpoint: 'GET /api/v1/incidents/:incident/alerts/:alert/raw',
    summary: 'Download the payload of an alert, with credentials redacted',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: Bytes,
    errors: ['NotFound'],
  },
  'get-incident-proposals': {
    endpoint: 'GET /api/v1/incidents/:incident/proposals',
    summary: "Get the progress of an incident's plans",
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: SubmissionStatus,
    errors: ['NotFound'],
  },
});
