import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findVolumeClaimTemplate, getPvcsByName, listAwaitedPvcs } from '../../../evidence/cluster/storage/pvcs.ts';
import { readPvcs } from '../../../evidence/cluster/storage/volumes.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence, type Recommendation, toTarget } from '../../../evidence/finding.ts';
import { listServingWorkloads } from '../../../evidence/metrics/serving-workloads.ts';
import { memoizeByState } from '../../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import {
  type Cause,
  type CauseDefinition,
  defineCause,
  type FactSchemas,
  type Facts,
  type ReportedFacts,
} from '../cause.ts';
import { type BindingFailure, findBindingFailure } from './binding-failures.ts';

type FailureOfType<K extends BindingFailure['is']> = Extract<BindingFailure, { is: K }>;
interface BindingExplanation<F> {
  message: string;
  facts: F;
  lines?: readonly Evidence[];
  recommendations: readonly Recommendation[];
  /** Objects whose findings would explain this one. */
  causedBy?: readonly Target[];
  /** Groups the findings of PVCs that have the same cause. */
  groupKey?: string;
}
interface BindingRule<K extends BindingFailure['is'], S extends FactSchemas>
  extends Pick<CauseDefinition<S>, 'id' | 'title' | 'summary' | 'describe' | 'facts' | 'recommendations' | 'fixes'> {
  failure: K;
  /** Report the StatefulSet instead of the PVC if the PVC comes from a volume claim template. */
  appliesToTemplate?: true;
  confidence: Grade;
  explain(
    failure: FailureOfType<K>,
    pvc: PersistentVolumeClaim,
    cluster: ClusterState,
  ): BindingExplanation<Facts<NoInfer<S>>>;
}

/** Defines the cause for one kind of binding failure of PVCs and StatefulSet volume claim templates. */
export function defineBindingCause<K extends BindingFailure['is'], S extends FactSchemas>(
  rule: BindingRule<K, S>,
): Cause {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    kinds: rule.appliesToTemplate ? ['PersistentVolumeClaim', 'StatefulSet'] : ['PersistentVolumeClaim'],
    requiredKinds: ['PersistentVolumeClaim', 'Event'],
    facts: rule.facts,
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    followUpQueries: (_, candidate) =>
      isPending(candidate)
        ? [
            { verb: 'list', kind: 'PersistentVolume' },
            { verb: 'list', kind: 'StorageClass' },
          ]
        : [],
    detect(cluster, candidate) {
      for (const pvc of listCandidatePvcs(cluster, candidate)) {
        const failure = findBindingFailureCached(cluster, pvc);
        if (failure?.is === 'unknown') return failure;
        if (failure === undefined || !isFailureOfType(failure, rule.failure)) continue;
        const template = rule.appliesToTemplate === undefined ? undefined : findVolumeClaimTemplate(cluster, pvc);
        // Report each failure once, on either the StatefulSet or the PVC.
        if ((template === undefined) === (candidate.kind === 'StatefulSet')) continue;
        const { message, lines = [], ...details } = rule.explain(failure, pvc, cluster);
        return createFinding({
          view: candidate,
          confidence: rule.confidence,
          evidence: [{ from: citeObject(pvc), message }, ...lines],
          affects: listServingWorkloads(cluster, pvc.metadata.namespace).flatMap(({ object, view }) =>
            !template && view && listAwaitedPvcs(view).some(({ name }) => name === pvc.metadata.name)
              ? [toTarget(object)]
              : [],
          ),
          ...details,
          facts: details.facts as ReportedFacts<S>,
        });
      }
      return { is: 'healthy' };
    },
  });
}

const isFailureOfType = <K extends BindingFailure['is']>(failure: BindingFailure, is: K): failure is FailureOfType<K> =>
  failure.is === is;
const isPending = ({ status }: KubeObject): boolean => (status as { phase?: unknown } | undefined)?.phase === 'Pending';

/** Shares the result between all binding causes. */
const findBindingFailureCached = memoizeByState(findBindingFailure);

const singletonLists = new WeakMap<KubeObject, readonly KubeObject[]>();

/** Returns the candidate itself or, for a StatefulSet, the PVCs of its desired replicas. */
function listCandidatePvcs(cluster: ClusterState, candidate: KubeObject): readonly PersistentVolumeClaim[] {
  if (candidate.kind !== 'StatefulSet') {
    const list = singletonLists.get(candidate) ?? [candidate];
    singletonLists.set(candidate, list);
    return readPvcs(list).valid;
  }
  const { replicas = 1, volumeClaimTemplates } = (candidate.spec ?? {}) as {
    replicas?: unknown;
    volumeClaimTemplates?: unknown;
  };
  if (!Array.isArray(volumeClaimTemplates) || typeof replicas !== 'number') return [];
  const listed = getPvcsByName(cluster, candidate.metadata.namespace);
  if (listed.is === 'unknown') return [];
  return volumeClaimTemplates.flatMap((template: { metadata?: { name?: unknown } } | null) =>
    Array.from({ length: Math.min(replicas, maxReplicas) }, (_, ordinal) =>
      listed.claims.get(`${template?.metadata?.name}-${candidate.metadata.name}-${ordinal}`),
    ).filter((pvc) => pvc !== undefined),
  );
}
const maxReplicas = 1000;
