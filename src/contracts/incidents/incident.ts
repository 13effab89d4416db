import * as z from 'zod';
import { Alert, Severity } from '../alerts/alert.ts';
import { AlertQuery } from '../alerts/query.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { AnalysisResult, Diagnosis, Finding, HealthStatus } from '../diagnosis/diagnosis.ts';
import { DependencyGraph, MetricChart } from '../diagnosis/impact.ts';
import { SourcedCall } from '../remediation/plan.ts';
import { RunbookRef } from '../runbooks/definition.ts';
import { Comments } from './comments.ts';
import { IncidentStatus } from './lifecycle.ts';
import { StatusReason } from './status-reason.ts';

/** The area that triage assigns an incident to. */
export const IncidentCategory = z.enum(['database', 'network', 'application', 'infrastructure', 'security', 'other']);
export type IncidentCategory = z.infer<typeof IncidentCategory>;

/** The initial assessment of an incident, based on its alerts. */
export const Triage = z.strictObject({
  severity: Severity,
  category: IncidentCategory,
  confidence: z.number().min(0).max(1),
  summary: z.string(),
  likelyCause: z.string(),
  affectedServices: z.array(z.string()),
  recommendedActions: z.array(z.string()),
  /** Whether the alerts warrant an investigation. `reasons` explains the assessment. */
  actionable: z.boolean(),
  reasons: z.array(z.string()),
});
export type Triage = z.infer<typeof Triage>;
nameSchema({ Triage }, 'The severity and category of an incident, and whether it is actionable.');

const TextList = z.array(z.string().min(1).max(300)).max(20);

/** The triage fields that a user has corrected. */
export const TriageCorrection = z.strictObject({
  severity: Severity.exactOptional(),
  category: IncidentCategory.exactOptional(),
  summary: z.string().min(1).max(500).exactOptional(),
  likelyCause: z.string().min(1).max(300).exactOptional(),
  affectedServices: TextList.exactOptional(),
  recommendedActions: TextList.exactOptional(),
  actionable: z.boolean().exactOptional(),
});
export type TriageCorrection = z.infer<typeof TriageCorrection>;

/** A policy band that a user selected for the plans of one investigation. */
export const BandOverride = z.strictObject({
  band: z.string(),
  by: z.string(),
  canSkipApproval: z.boolean(),
  /** From this time on, it no longer replaces an approval. */
  skipsUntil: Instant.optional(),
  signature: z.string(),
});
export type BandOverride = z.infer<typeof BandOverride>;

/** The main record of an incident. Related items are stored in the same partition. */
export const Incident = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  /** Set when the incident is opened, and never changed. */
  project: z.string().optional(),
  status: IncidentStatus,
  /** Set if its last recovery left a cause in place. */
  isMitigated: z.literal(true).optional(),
  /** Set with `escalated` while only another incident delays its recovery, or its failure may be ending. Until then, users see the status `waiting`. */
  waitEndsAt: Instant.optional(),
  /** Set with `escalated` if nothing needs doing. The incident then only stays visible until its alerts resolve. */
  needsNoAction: z.literal(true).optional(),
  /** The facts that explain the status. */
  reasons: z.array(StatusReason),
  title: z.string(),
  source: Alert.shape.source,
  webhook: z.string(),
  /** Absent if the alerts are not about Kubernetes, or their cluster is not known. */
  cluster: z.string().optional(),
  /** The name of the cluster in a user's kubeconfig, if that is not its ID. */
  kubeContext: z.string().optional(),
  namespace: z.string().optional(),
  workload: z.string().optional(),
  /** What the first alert is about. */
  resource: Resource.optional(),
  /** What the last investigation found by looking that up, if it differs. With an assumption, every plan needs approval. */
  located: z.strictObject({ resource: Resource, assumption: z.string().optional() }).optional(),
  openedAt: Instant,
  /** Until then, further alerts are part of the same outage, and no plan runs unattended. A user's report has none. */
  groupWaitEndsAt: Instant.optional(),
  updatedAt: Instant,
  closedAt: Instant.optional(),
  /** When an owner erased its content. It cannot be changed any more. */
  erasedAt: Instant.optional(),
  alerts: z.int(),
  /** When an alert last joined or fired again. */
  lastAlertAt: Instant.optional(),
  /** How many of the alerts have resolved. */
  resolvedAlerts: z.int().optional(),
  /** Set while all alerts have resolved, and Mendgate's own reading has yet to agree. `objection` says what it shows. */
  resolution: z.strictObject({ nextCheckAt: Instant, objection: z.string().optional() }).optional(),
  /** The incident that took over this one's alerts. */
  mergedInto: z.string().optional(),
  /** The incident that a user split this one from. It is never merged automatically. */
  splitFrom: z.string().optional(),
  /** The incident that a user last split from this one. */
  splitInto: z.string().optional(),
  /** Set once a user has added alerts, by submitting one or by merging another incident into this one. */
  hasUserAlerts: z.literal(true).optional(),
  /** Set once it has an alert whose fields were guessed. */
  hasGuessedAlerts: z.literal(true).optional(),
  /** Set when an alert is added during the investigation, which may make the diagnosis stale. */
  dirty: z.boolean(),
  /** Set when an alert joins within the group wait. It leaves a plan as it is, but an incident without one is investigated again. */
  hasGroupedAlerts: z.literal(true).optional(),
  /** Incremented when an alert is added or fires again. A plan created at a lower revision may be stale. */
  alertRevision: z.int().optional(),
  triage: Triage.optional(),
  /** The value of `alerts` at the last triage. */
  triagedAlerts: z.int().optional(),
  correction: TriageCorrection.optional(),
  bandOverride: BandOverride.optional(),
  /** Set while the triage is waiting for a user's review. */
  review: z.strictObject({ expiresAt: Instant.optional() }).optional(),
  /** The current investigation, from the second one on. The first execution is named after the incident. */
  investigation: z
    .strictObject({
      number: z.int(),
      execution: z.string(),
      startedAt: Instant,
      /** Set if it only repeats an earlier one, with all that has arrived during the group wait. */
      isForGroup: z.literal(true).optional(),
    })
    .optional(),
  /** When the problem returned, after a recovery or by a rollback. Alerts that resolved before then do not end the incident. */
  recurredAt: Instant.optional(),
  /**
   * When a user last restarted the investigation, or an alert did long after the incident had closed. Fixes that
   * failed before may be offered again.
   */
  restartedAt: Instant.optional(),
  /** Set if the incident was closed without a fix. A re-fired alert can then reopen it. */
  closedAs: z.enum(['resolved', 'false_positive', 'manual']).optional(),
  /** When alerts that only kept flapping caused an investigation. Each one doubles the pause before the next. */
  refiredAt: z.array(Instant).optional(),
  /** Set while one of its alerts keeps resolving and firing again. */
  flapping: z.boolean().optional(),
  /** Set by an API caller. A fix that failed on a resource is not proposed for it again in the same thread. */
  thread: z.string().optional(),
  /** The users whose questions led to a plan. A model sees earlier plans, so they are authors of its later ones too. */
  askedBy: z.array(z.string()).optional(),
  comments: Comments.optional(),
  /** The incidents whose rejections stand here too, because a merge or a split has brought alerts from them. */
  rejectionsFrom: z.array(z.string()).optional(),
  assignee: z.string().optional(),
  acknowledged: z.strictObject({ by: z.string(), at: Instant }).optional(),
  /** The last escalation, so that users are not notified of the same one again. Without a `topic`, any next one is new. */
  notified: z.strictObject({ topic: z.string().optional(), severity: Severity }).optional(),
  health: HealthStatus.optional(),
  /** Why the last investigation had nothing to examine, and how to supply it. */
  notExamined: z.string().optional(),
  /** Set if the alerts are about a host or an application that was not found in the cluster. */
  isOutsideCluster: z.literal(true).optional(),
  /** Has only the findings that explain the resources of the alerts. */
  diagnosis: Diagnosis.optional(),
  /** Other problems that the investigation saw. */
  unrelated: z
    .strictObject({ count: z.int(), examples: z.array(Finding.pick({ object: true, cause: true })) })
    .optional(),
  /** The runbook that was last proposed for it. */
  runbook: RunbookRef.optional(),
  remediations: z.array(z.string()),
});
export type Incident = z.infer<typeof Incident>;

/** An incident as the API shows it. */
export const IncidentView = Incident.extend({
  /** A one-sentence explanation of the status, derived from `reasons`. */
  reason: z.string(),
});
export type IncidentView = z.infer<typeof IncidentView>;
nameSchema({ Incident: IncidentView }, 'The main record of an incident.');

/** One time that an alert fired again, after it had fired for `firedSeconds` and then been resolved for `resolvedSeconds`. */
export const AlertReturn = z.strictObject({ at: Instant, firedSeconds: z.number(), resolvedSeconds: z.number() });
export type AlertReturn = z.infer<typeof AlertReturn>;

/** A stored alert with a reference to the original request body. */
export const AlertRecord = z.strictObject({
  id: z.string(),
  alert: Alert,
  fingerprint: z.string(),
  receivedAt: Instant,
  /** SHA-256 of the request body in the object store. */
  raw: z.string(),
  contentType: z.string(),
  resolvedAt: Instant.optional(),
  /** Set if it resolved because its alarm treats missing data as good. That does not show that anything works. */
  resolvedWithoutData: z.literal(true).optional(),
  /**
   * Set while the alert has stopped firing for lack of data. It then shows neither the problem nor its end. `firedAt`
   * is when it last fired, by the source's clock.
   */
  noData: z.strictObject({ since: Instant, firedAt: Instant.optional() }).optional(),
  /** The latest times that it fired again, oldest first. */
  returns: z.array(AlertReturn).optional(),
});
export type AlertRecord = z.infer<typeof AlertRecord>;

/** The source and time of collected evidence. The content is in the object store under `sha256`. */
export const EvidenceRecord = z.strictObject({
  id: z.string(),
  from: z.string(),
  at: Instant,
  unit: z.string(),
  sha256: z.string(),
  bytes: z.int(),
  /** The alerts' own queries. They are not in the content, which incidents can share. */
  alertQueries: z.array(AlertQuery).optional(),
});
export type EvidenceRecord = z.infer<typeof EvidenceRecord>;
nameSchema({ EvidenceRecord }, 'The source, time and content hash of collected evidence.');

/** A stored finding: the analysis that revalidation repeats, and the actions that could fix it. */
export const FindingRecord = z.strictObject({
  id: z.string(),
  rank: z.int(),
  analysis: AnalysisResult,
  /** Candidate fixes, best first. */
  actions: z.array(SourcedCall),
  /** The calls that are planned only if a user asks. */
  onRequest: z.array(SourcedCall).optional(),
  /** What removes the cause after an LLM's stopgap. It changes other objects, so it has an analysis of its own. */
  lastingFix: z.strictObject({ title: z.string(), call: SourcedCall, analysis: AnalysisResult }).optional(),
  /** The faults that would keep the object failing after this one is fixed. */
  otherFaults: z.array(z.string()).optional(),
  affected: z.array(AnalysisResult.shape.object).optional(),
  graph: DependencyGraph.optional(),
  chart: MetricChart.optional(),
  /** Other metrics that changed when the failure began. */
  relatedCharts: z.array(MetricChart).optional(),
  /** Why a fix was left out of `actions`. */
  refusal: z.string().optional(),
});
export type FindingRecord = z.infer<typeof FindingRecord>;
nameSchema({ FindingRecord }, 'A stored finding and its analysis.');

/** Returns the present state of a stored alert. */
export function getAlertState({ resolvedAt, noData }: Pick<AlertRecord, 'resolvedAt' | 'noData'>) {
  if (resolvedAt !== undefined) return 'resolved';
  return noData === undefined ? 'firing' : 'no data';
}

/** Whether any of the incident's alerts has not resolved. */
export const hasFiringAlerts = ({ alerts, resolvedAlerts = 0 }: Pick<Incident, 'alerts' | 'resolvedAlerts'>): boolean =>
  alerts > resolvedAlerts;
