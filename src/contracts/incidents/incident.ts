import * as z from 'zod';
import { Alert, Severity } from '../alerts/alert.ts';
import { Instant } from '../common/time.ts';
import { AnalysisResult, Diagnosis, HealthStatus } from '../diagnosis/diagnosis.ts';
import { ActionCall } from '../remediation/plan.ts';

/** The lifecycle status of an incident. `waiting` means that an approval is pending. */
export const IncidentStatus = z.enum(['open', 'waiting', 'running', 'recovered', 'escalated', 'closed']);
export type IncidentStatus = z.infer<typeof IncidentStatus>;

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

/** The main record of an incident. Related items are stored in the same partition. */
export const Incident = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  status: IncidentStatus,
  /** A one-sentence explanation of the status. */
  reason: z.string(),
  title: z.string(),
  source: Alert.shape.source,
  webhook: z.string(),
  cluster: z.string(),
  namespace: z.string().optional(),
  workload: z.string().optional(),
  openedAt: Instant,
  updatedAt: Instant,
  closedAt: Instant.optional(),
  alerts: z.int(),
  /** Set when an alert is added during the investigation, which may make the diagnosis stale. */
  dirty: z.boolean(),
  /** Incremented when an alert is added or fires again. A plan created at a lower revision may be stale. */
  alertRevision: z.int().optional(),
  triage: Triage.optional(),
  health: HealthStatus.optional(),
  diagnosis: Diagnosis.optional(),
  remediations: z.array(z.string()),
});
export type Incident = z.infer<typeof Incident>;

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
});
export type EvidenceRecord = z.infer<typeof EvidenceRecord>;

/** A stored finding: the analysis that revalidation repeats, and the actions that could fix it. */
export const FindingRecord = z.strictObject({
  id: z.string(),
  rank: z.int(),
  analysis: AnalysisResult,
  actions: z.array(ActionCall),
});
export type FindingRecord = z.infer<typeof FindingRecord>;
