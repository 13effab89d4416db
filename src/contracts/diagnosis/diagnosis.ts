import * as z from 'zod';
import { Suspect } from '../changes/suspect.ts';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ActionCall, Opinion, Origin, Stopgap, Target } from '../remediation/plan.ts';
import { SafetyLevel } from '../remediation/safety.ts';
import { ValueSource } from '../remediation/value-source.ts';
import { CitedLine, EvidenceLine, FailedRead, LogStore } from './evidence.ts';
import { Observation } from './observation.ts';

/** An action that may fix a finding. */
export const SuggestedAction = z.strictObject({
  ...ActionCall.shape,
  /** Where the values come from. Absent for advice. */
  source: ValueSource.optional(),
  message: z.string().optional(),
  /** True if Mendgate has every parameter and plans the action, whoever then runs it. */
  executable: z.boolean(),
  /** Set if Mendgate does not recommend it, but plans it if a user asks. */
  onRequest: z.literal(true).optional(),
  /** The rating of its plan. Absent for advice. */
  level: SafetyLevel.optional(),
  /** Set if its plan has effects that an approver must confirm separately. */
  needsConfirmation: z.literal(true).optional(),
  /** Why Mendgate does not plan a fix that it considered. */
  refusal: z.string().optional(),
  opinion: Opinion.optional(),
  stopgap: Stopgap.optional(),
});
export type SuggestedAction = z.infer<typeof SuggestedAction>;
nameSchema({ SuggestedAction }, 'A fix that Mendgate can plan, or advice.');

/** Evidence about a pod also names that pod, the container if there is one, and the time of collection. */
const FindingEvidence = EvidenceLine.extend({
  pod: z.string().optional(),
  container: z.string().optional(),
  collectedAt: Instant.optional(),
  stored: LogStore.optional(),
});

/** One thing that a stage of the diagnosis decided about a finding. */
export const ExplanationLine = z.strictObject({
  stage: z.enum(['locate', 'explain', 'blame', 'rank']),
  message: z.string(),
});
export type ExplanationLine = z.infer<typeof ExplanationLine>;

const SeparateFinding = z.strictObject({
  rank: z.int().min(1),
  /** Absent means `rules`. */
  origin: Origin.optional(),
  object: Target,
  cause: z.strictObject({ id: z.string(), title: z.string() }),
  confidence: z.number().min(0).max(1),
  /** What exactly is wrong, such as the probe, resource, quota or constraint. The keys depend on the cause. */
  facts: z.record(z.string(), Json).optional(),
  evidence: z.array(FindingEvidence).min(1),
  /** The evidence about its object that is missing, cut or late. The confidence takes it into account. */
  gaps: z.array(FailedRead).optional(),
  affected: z.array(Target),
  /** The other findings that would keep the object failing after this one is fixed. */
  otherFaults: z.array(z.string()).optional(),
  /** In order of preference. */
  actions: z.array(SuggestedAction),
  /** What an LLM advises besides its plan, such as whom to ask. It is not verified, and has no command. */
  advice: z.string().optional(),
  /** How long an LLM expects its plan or advice to take until the service works again. It is not verified. */
  estimatedMinutes: z.int().min(1).max(1440).optional(),
  /** Set if an LLM concludes that nothing needs doing. `advice` then says what would end the alert. */
  needsNoAction: z.literal(true).optional(),
  /** The explanations that an LLM considered and rejected, each with its reason. */
  ruledOut: z.array(z.string()).optional(),
  /** Why it has its rank and confidence, and why each recent change was or was not blamed. Present only on request. */
  explanation: z.array(ExplanationLine).optional(),
});
nameSchema({ SeparateFinding }, 'A finding as the rules or an LLM reported it, before merging.');

/** A ranked cause with its evidence, affected objects and suggested actions. */
export const Finding = SeparateFinding.extend({
  /** Set if an LLM and the rules found the same fault. Each part has the rank that it had before the merge. */
  mergedFrom: z.array(SeparateFinding).optional(),
});
export type Finding = z.infer<typeof Finding>;
nameSchema({ Finding }, 'A cause, the object to change and the affected workloads.');

/** Returns findings as they were before merging. Plans, runbooks and correlation use these, because only a rule's cause is trusted. */
export function splitFindings(findings: readonly Finding[] = []): Finding[] {
  const parts = findings.flatMap(({ mergedFrom = [] }) => mergedFrom).sort((a, b) => a.rank - b.rank);
  const separate = findings.filter(({ mergedFrom }) => mergedFrom === undefined);
  for (const part of parts) separate.splice(part.rank - 1, 0, part);
  return separate;
}

/** Evidence that could not be collected or analyzed, and the reason. */
export const EvidenceGap = z.strictObject({
  ...FailedRead.shape,
  /** Facts about an object with no known cause that are not among the observations of the diagnosis. */
  observations: z.array(CitedLine.extend({ stored: LogStore.optional() })).optional(),
});
export type EvidenceGap = z.infer<typeof EvidenceGap>;
nameSchema({ EvidenceGap }, 'Evidence that could not be collected, and the reason.');

/** A workload whose unready pods are all within a grace period, so that it is too early for a finding. */
export const StartingWorkload = z.strictObject({
  object: Target,
  /** True if it is a long-running workload without any ready pod. */
  unavailable: z.boolean(),
  message: z.string(),
});
export type StartingWorkload = z.infer<typeof StartingWorkload>;

/** A healthy resource between two runs, whose alerts fire only for lack of data. `evidence` shows its last run. */
export const IdleResource = z.strictObject({ object: Target, evidence: CitedLine });
export type IdleResource = z.infer<typeof IdleResource>;

/** The output of `mendgate diagnose --format json`. This is a public interface; changes must be additive. */
export const Diagnosis = z.strictObject({
  schema: z.literal('mendgate.diagnosis/1'),
  source: z.string(),
  /** True only if there are no findings, no evidence gaps and no unavailable workloads in `starting`. */
  healthy: z.boolean(),
  findings: z.array(Finding),
  /** The few things that matter most of all that was seen, with or without a finding. The most important is first. */
  observations: z.array(Observation).optional(),
  evidenceGaps: z.array(EvidenceGap),
  starting: z.array(StartingWorkload).optional(),
  idle: IdleResource.optional(),
  /** For firing alerts without a known cause: the signals that no source had. No read failed, so they are not gaps. */
  missingSignals: z.array(z.string()).optional(),
});
export type Diagnosis = z.infer<typeof Diagnosis>;
nameSchema({ Diagnosis }, 'The findings and evidence gaps of a diagnosis.');

/** Computes the `healthy` field of a diagnosis. */
export const isHealthyResult = ({
  findings,
  evidenceGaps,
  starting = [],
}: Pick<Diagnosis, 'findings' | 'evidenceGaps' | 'starting'>): boolean =>
  findings.length === 0 && evidenceGaps.length === 0 && !starting.some(({ unavailable }) => unavailable);

/** An analyzer's result for an unhealthy object. The engine adds the rank and actions to produce a `Finding`. */
export const AnalysisResult = z.strictObject({
  analyzer: z.string(),
  version: z.int(),
  object: Target,
  cause: z.strictObject({ id: z.string(), title: z.string() }),
  confidence: z.number().min(0).max(1),
  evidence: z.array(EvidenceLine.omit({ id: true })).min(1),
  /**
   * Values that identify the problem (`facts` in `defineCause`). Revalidation compares them, so they must be stable while
   * the problem persists.
   */
  facts: z.record(z.string(), Json),
  /** Object-specific recommendations in order of preference. Defaults to the analyzer's general recommendations. */
  recommendations: z
    .array(z.strictObject({ id: z.string(), message: z.string(), params: z.record(z.string(), Json).optional() }))
    .optional(),
  /** The changes that may have caused it, most likely first. Undoing one is a fix for any cause. */
  suspects: z.array(Suspect).optional(),
  /** Actions that the evidence does not call for, but that a user or a model can choose. */
  options: z.array(z.strictObject({ id: z.string(), target: Target, params: z.record(z.string(), Json) })).optional(),
  /** Set if the alerting workloads run on its object, but no error leads to it. */
  isIndirect: z.literal(true).optional(),
  /** Statistics that change over time. They determine the verification period and are ignored by revalidation. */
  failureStats: z.strictObject({ restarts: z.int(), longestGapSeconds: z.number(), since: Instant.optional() }),
});
export type AnalysisResult = z.infer<typeof AnalysisResult>;
nameSchema({ AnalysisResult }, 'The result of an analyzer for an unhealthy object.');

/** The overall result of a diagnosis. `unknown` means that evidence is missing and must not be treated as healthy. */
export const HealthStatus = z.enum(['healthy', 'unhealthy', 'unknown']);
export type HealthStatus = z.infer<typeof HealthStatus>;
