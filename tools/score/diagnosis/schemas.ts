import * as z from 'zod';
import { Instant } from '../../../src/contracts/common/time.ts';
import { ExternalCheck, MetricSeries, TraceEdge } from '../../../src/contracts/diagnosis/signals.ts';
import { Kind, KubeObject } from '../../../src/contracts/kubernetes/core.ts';

const signals = {
  metrics: z.array(MetricSeries).optional(),
  calls: z.array(TraceEdge).optional(),
  checks: z.array(ExternalCheck).optional(),
};

/** Schema of test/fixtures/incidents/applications/NAME.json: the baseline that an application's incidents share. */
export const HealthyCluster = z.strictObject({
  application: z.string(),
  at: Instant,
  /** The log of any container without an entry in `logs`. */
  defaultLog: z.string(),
  /** Keyed by `namespace/pod/container`, with the suffix `.previous` for the previous run. */
  logs: z.record(z.string(), z.string()),
  ...signals,
  objects: z.array(KubeObject),
});
export type HealthyCluster = z.infer<typeof HealthyCluster>;

/** Schema of evidence.json: how an incident differs from the healthy cluster. */
export const Evidence = z.strictObject({
  application: z.string(),
  at: Instant,
  /** Deleted objects, as `Kind namespace/name`. */
  removed: z.array(z.string()),
  refused: z.partialRecord(Kind, z.enum(['forbidden', 'not collected'])).optional(),
  logs: z.record(z.string(), z.string()),
  /** Added to the baseline signals, replacing those with the same identity. */
  ...signals,
  /** Added or changed objects. */
  objects: z.array(KubeObject),
});
export type Evidence = z.infer<typeof Evidence>;

/** `Kind namespace/name`. */
const objectRef = z.string().regex(/^[A-Z][A-Za-z]+ (?:[a-z0-9.-]+\/)?[A-Za-z0-9.:-]+$/);
const Cause = z.strictObject({
  /** The object that must be changed to fix the incident. */
  object: objectRef,
  /** Accepted failure mode IDs. */
  modes: z.array(z.int()).min(1),
  /** Set when the finding must identify a specific container. */
  container: z.string().optional(),
});
/** An expected finding. `or` lists equally valid alternatives. */
export const ExpectedFinding = Cause.extend({ or: z.array(Cause).optional() });
export type ExpectedFinding = z.infer<typeof ExpectedFinding>;

/** Schema of answer.json: the expected diagnosis. */
export const ExpectedDiagnosis = z.strictObject({
  description: z.string(),
  findings: z.array(ExpectedFinding),
  /** Affected objects, which must not be reported as the cause. */
  affected: z.array(objectRef).optional(),
  healthy: z.boolean(),
  /** At least one of these strings must appear in the reported evidence gaps. */
  evidenceGaps: z.array(z.string()).optional(),
});

/** An entry in forbidden.json: an object, a failure mode or a combination that must not be reported. */
export const ForbiddenFinding = z.strictObject({
  object: objectRef.optional(),
  modes: z.array(z.int()).optional(),
  reason: z.string(),
});
export type ForbiddenFinding = z.infer<typeof ForbiddenFinding>;

/** The parsed files of one incident directory. */
export interface RecordedIncident {
  evidence: Evidence;
  answer: z.infer<typeof ExpectedDiagnosis>;
  forbidden: ForbiddenFinding[];
}
