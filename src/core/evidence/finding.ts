import type { Json } from '../../contracts/common/json.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import type { Provenance } from '../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../views/diagnosis/recommended-actions.ts';
import type { CauseResult } from './types.ts';

/** An observation and the object, event or log it came from. */
export interface Evidence extends Pick<CitedLine, 'role' | 'message' | 'note'> {
  from: Provenance;
}
/** An action recommended for a specific object. */
export interface Recommendation {
  id: RecommendedActionId;
  /** Object-specific advice: what to change or what to check. */
  message: string;
  params?: Record<string, Json>;
}

/**
 * How strong the evidence for a finding is. `diagnosis/causes/confidence.ts` has the number of each grade.
 *
 * - `confirmed`: the platform or the failing program reports this cause, or both the fault and its effect were seen.
 * - `likely`: either the fault or an error that it typically causes was seen, and nothing confirms it.
 * - `possible`: what was seen fits this cause, but it also fits others or may be harmless.
 * - `weak`: only a symptom or an indirect sign was seen.
 */
export type Grade = 'confirmed' | 'likely' | 'possible' | 'weak';

interface WorkloadIdentity {
  kind: string;
  namespace: string | undefined;
  name: string;
}

/** What a cause reports about an unhealthy candidate. */
export interface FindingInput<F> extends Omit<Extract<CauseResult, { is: 'finding' }>, 'is' | 'analysis'> {
  /** The object that a user would change, or its workload view. */
  view: WorkloadIdentity | KubeObject;
  container?: string | undefined;
  confidence: Grade;
  evidence: readonly Evidence[];
  facts: F;
  recommendations?: readonly Recommendation[];
  /** The pods that show the problem. */
  pods?: readonly Pod[];
}

/** The result for a candidate that does not have a cause, or whose evidence is missing. */
export type NoFinding = Exclude<CauseResult, { is: 'finding' }>;
/**
 * The result of looking for one cause on one candidate. `factName` is never set: it makes a fact that the cause does not
 * declare a compile error.
 */
export type Detection<F = unknown, Name = PropertyKey> =
  NoFinding | ({ is: 'finding' } & FindingInput<F> & { factName?: Name });

/** Reports that a candidate has the cause. */
export const createFinding = <F>(input: FindingInput<F>): Detection<F, keyof F> => ({ is: 'finding', ...input });

/** Returns the kind, namespace and name of an object or workload view. */
export function toTarget(object: WorkloadIdentity | KubeObject): Target {
  const { namespace, name } = 'metadata' in object ? object.metadata : object;
  return { kind: object.kind, ...(namespace === undefined ? {} : { namespace }), name };
}
/** Formats an object for a message, for example `service/shop/cart` or `node/node-1`. */
export const formatObjectRef = (object: {
  kind: string;
  metadata: { namespace?: string | undefined; name: string };
}): string =>
  `${object.kind.toLowerCase()}/${object.metadata.namespace === undefined ? '' : `${object.metadata.namespace}/`}${object.metadata.name}`;

/** Drops the advice to scale a workload that has no replica count. */
export const filterApplicable = (
  { kind }: WorkloadIdentity,
  recommendations: readonly Recommendation[],
): Recommendation[] =>
  recommendations.filter(({ id }) => id !== 'workload.scale' || !['DaemonSet', 'Pod', 'Job', 'CronJob'].includes(kind));
