import type { Json } from '../../contracts/common/json.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import { type CauseFacts, type CauseId, causeFactSchemas } from '../../contracts/diagnosis/facts.ts';
import type { RecommendedActionId } from '../../contracts/diagnosis/recommended-actions.ts';
import type { KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { computeFailureStats } from './failure-stats.ts';
import type { Analyzer, ClusterState, Verdict } from './types.ts';

/** An observation and the object, event or log it came from. */
export interface Evidence {
  from: string;
  message: string;
}
/** An action recommended for a specific object. */
export interface Recommendation {
  id: RecommendedActionId;
  /** Object-specific advice: what to change or what to check. */
  message: string;
  params?: Record<string, Json>;
}

interface WorkloadIdentity {
  kind: string;
  namespace: string | undefined;
  name: string;
}

interface FindingInput<C extends string> {
  /** The object that a user would change, or its workload view. */
  view: WorkloadIdentity | KubeObject;
  container?: string;
  confidence: number;
  evidence: readonly Evidence[];
  /**
   * Must be stable while the problem persists: no counts, ages or pod names. Validated if the cause has a fact schema.
   */
  facts: C extends CauseId ? CauseFacts<C> : Record<string, Json>;
  recommendations?: readonly Recommendation[];
  /** The pods that show the problem. */
  pods?: readonly Pod[];
  /** Objects whose own findings would explain this one. */
  causedBy?: readonly Target[];
  /** Objects affected by this problem, such as the clients that a NetworkPolicy blocks. */
  affects?: readonly Target[];
  /** Findings with the same cause and key are reported once. */
  groupKey?: string;
  /** Set if nothing is known to use the broken part. */
  isLatent?: boolean;
}

/** Below 1 to allow for causes that no analyzer covers. */
const MAX_CONFIDENCE = 0.98;

/**
 * Builds a finding verdict. Clamps the confidence and computes failure statistics from the pods.
 *
 * @throws ZodError if the facts do not match the cause's schema.
 */
export function createFinding<C extends string>(
  analyzer: Analyzer & { id: C },
  cluster: ClusterState,
  input: FindingInput<C>,
): Verdict {
  const { view, container, recommendations } = input;
  const analysis: AnalysisResult = {
    analyzer: analyzer.id,
    version: analyzer.version,
    object: { ...toTarget(view), ...(container === undefined ? {} : { container }) },
    cause: { id: analyzer.id, title: analyzer.title },
    confidence: Math.round(Math.min(MAX_CONFIDENCE, Math.max(0, input.confidence)) * 100) / 100,
    evidence: input.evidence.map(({ from, message }) => ({ from, message })),
    facts: (hasFactSchema(analyzer.id)
      ? causeFactSchemas[analyzer.id].parse(input.facts)
      : input.facts) as AnalysisResult['facts'],
    failureStats: computeFailureStats(cluster, input.pods ?? [], container),
    ...(recommendations === undefined
      ? {}
      : { recommendations: recommendations.map((recommendation) => ({ ...recommendation })) }),
  };
  const { causedBy, affects, groupKey } = input;
  return {
    is: 'finding',
    analysis,
    ...(causedBy && { causedBy }),
    ...(affects && { affects }),
    ...(input.isLatent && { isLatent: true }),
    ...(groupKey !== undefined && { groupKey }),
  };
}

const hasFactSchema = (id: string): id is CauseId => Object.hasOwn(causeFactSchemas, id);

/** Returns the kind, namespace and name of an object or workload view. */
export function toTarget(object: WorkloadIdentity | KubeObject): Target {
  const { namespace, name } = 'metadata' in object ? object.metadata : object;
  return { kind: object.kind, ...(namespace === undefined ? {} : { namespace }), name };
}
/** Formats an object as an evidence source, for example `service/shop/cart` or `node/node-1`. */
export const formatObjectRef = (object: {
  kind: string;
  metadata: { namespace?: string | undefined; name: string };
}): string =>
  `${object.kind.toLowerCase()}/${object.metadata.namespace === undefined ? '' : `${object.metadata.namespace}/`}${object.metadata.name}`;
/** Formats a pod as an evidence source: `pod/<namespace>/<name>`. */
export const formatPodRef = (pod: Pod): string => `pod/${pod.metadata.namespace ?? ''}/${pod.metadata.name}`;

/** Drops the advice to scale a workload that has no replica count. */
export const filterApplicable = (
  { kind }: WorkloadIdentity,
  recommendations: readonly Recommendation[],
): Recommendation[] =>
  recommendations.filter(({ id }) => id !== 'workload.scale' || !['DaemonSet', 'Pod', 'Job', 'CronJob'].includes(kind));
