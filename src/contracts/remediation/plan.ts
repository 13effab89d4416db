import * as z from 'zod';
import { Json, PatchOp } from '../common/json.ts';
import { Instant } from '../common/time.ts';
import { EvidenceLine } from '../diagnosis/evidence.ts';
import { ObjectRef } from '../kubernetes/core.ts';

/** The risk level of an action, from lowest to highest. */
export const Risk = z.enum(['low', 'medium', 'high', 'critical']);
export type Risk = z.infer<typeof Risk>;
/** Returns a sortable number for a risk level: 0 for low to 3 for critical. */
export const getRiskRank = (risk: Risk): number => Risk.options.indexOf(risk);

/** What produced a finding or a plan. */
export const Origin = z.enum(['rules', 'llm']);
export type Origin = z.infer<typeof Origin>;
/** The `analyzer` of the analysis results and preconditions that come from an LLM. */
export const llmAnalyzerId = 'llm';
/** Returns the origin of an analysis result or a precondition. */
export const getOrigin = ({ analyzer }: { analyzer: string }): Origin => (analyzer === llmAnalyzerId ? 'llm' : 'rules');

/** The object to change, such as the workload that owns a failing pod. */
export const Target = z.strictObject({
  kind: z.string(),
  namespace: z.string().optional(),
  name: z.string(),
  container: z.string().optional(),
});
export type Target = z.infer<typeof Target>;

/** A registered action and its validated parameters. It never contains command text. */
export const ActionCall = z.strictObject({ id: z.string(), params: z.record(z.string(), Json), risk: Risk });
export type ActionCall = z.infer<typeof ActionCall>;

/**
 * A finding that must still be true at execution time. It is revalidated by running the same analyzer on fresh
 * evidence.
 */
export const Precondition = z.strictObject({
  analyzer: z.string(),
  version: z.int(),
  object: Target,
  cause: z.string(),
  /** The facts that the plan depends on. If they change, the plan is invalidated. */
  facts: z.record(z.string(), Json),
});
export type Precondition = z.infer<typeof Precondition>;

/** The old and new value of a field. An omitted value means that the field does not exist. */
export const FieldChange = z.strictObject({ path: z.string(), before: Json.optional(), after: Json.optional() });
export type FieldChange = z.infer<typeof FieldChange>;

/**
 * One API write. `patch` tests the UID and each changed field, so it applies at most once and never overwrites a
 * concurrent edit.
 */
export const Operation = z.strictObject({
  ordinal: z.int(),
  ref: ObjectRef,
  uid: z.string(),
  changes: z.array(FieldChange).min(1),
  patch: z.array(PatchOp).min(1),
  inverse: z.array(PatchOp).min(1),
});
export type Operation = z.infer<typeof Operation>;

/** The result of dry-running a plan and its rollback. */
export const DryRunResult = z.strictObject({
  at: Instant,
  ok: z.boolean(),
  forward: z.strictObject({ ok: z.boolean(), message: z.string() }),
  rollback: z.strictObject({ ok: z.boolean(), message: z.string() }),
  warnings: z.array(z.string()),
  /** What the dry run cannot verify. Shown to the approver. */
  limitations: z.array(z.string()),
});
export type DryRunResult = z.infer<typeof DryRunResult>;

/** The resources that a plan affects. Shown to the approver and used by policy conditions. */
export const BlastRadius = z.strictObject({ workloads: z.int(), replicas: z.int(), services: z.array(z.string()) });
export type BlastRadius = z.infer<typeof BlastRadius>;

/**
 * A remediation plan. Approvals refer to its hash: the SHA-256 of the canonical JSON of the fields that determine what
 * runs.
 */
export const Plan = z.strictObject({
  /** Absent means `rules`. An `llm` plan always requires approval. */
  origin: Origin.optional(),
  title: z.string(),
  rootCause: z.string(),
  /** The finding's evidence, with the same IDs as in the diagnosis. */
  evidence: z.array(EvidenceLine).min(1),
  solution: z.string(),
  basis: z.string(),
  confidence: z.number().min(0).max(1),
  pattern: z.string(),
  action: ActionCall,
  target: Target,
  preconditions: z.array(Precondition).min(1),
  operations: z.array(Operation).min(1),
  diff: z.string(),
  preview: z.string(),
  rollback: z.string().optional(),
  blastRadius: BlastRadius,
});
export type Plan = z.infer<typeof Plan>;
