import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findPodRejection } from '../../../evidence/cluster/admission/rejections.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

/** Controllers normally reconcile within seconds. */
const reconcileGraceSeconds = 120;

/** Detects a new or changed workload that has not been reconciled. The cause is usually kube-controller-manager. */
export const notReconciled = defineCause({
  id: 'workload.not-reconciled',
  title: 'Controller is not reconciling the workload',
  summary: 'is not being updated by its controller',
  category: 'symptom',
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'Event'],
  facts: {},
  recommendations: ['escalate'],
  followUpQueries: (_, { kind, metadata, status }) =>
    isServingKind(kind) && isLagging({ metadata, status })
      ? [
          { verb: 'get', ...controllerManagerLease },
          // Fetch the object again: a very recent change will have been reconciled by then.
          { verb: 'get', kind, name: metadata.name, ...(metadata.namespace && { namespace: metadata.namespace }) },
          {
            verb: 'signals',
            of: 'changes',
            ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
          },
        ]
      : [],
  detect: forWorkload((cluster, view) => {
    const message = describeReconcileLag(cluster, view);
    if (message === undefined) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 'possible',
      evidence: [{ from: citeObject({ ...view.object, kind: view.kind }), message }],
      facts: {},
      recommendations: [
        { id: 'escalate', message: 'Check the kube-controller-manager pods, logs and Lease in kube-system' },
      ],
      causedBy: listControllerManagerTargets(cluster),
      groupKey: 'controller',
    });
  }),
});

function describeReconcileLag(cluster: ClusterState, view: WorkloadView): string | undefined {
  const { metadata, status, spec } = view.object;
  const observed = status?.observedGeneration;
  const age = ageSeconds(metadata.creationTimestamp, cluster.at) ?? 0;
  if (age < reconcileGraceSeconds || metadata.deletionTimestamp) return undefined;
  if (
    isLagging(view.object) &&
    (areOthersLagging(cluster, view) ||
      isChangeOverdue(cluster, view) ||
      isLeaseStale(cluster) ||
      isStillLagging(cluster, view))
  )
    return `generation is ${metadata.generation}, but observedGeneration is ${observed}`;
  // A working controller either creates the pods or reports an error.
  const podCount = view.pods.length + view.olderPods.length;
  if ((podCount > 0 && view.shortfall === undefined) || spec.replicas === 0) return undefined;
  if (view.kind === 'DaemonSet' || spec.paused === true || findPodRejection(cluster, view) !== undefined)
    return undefined;
  if (findCondition(status?.conditions, 'ReplicaFailure')?.status === 'True') return undefined;
  if (podCount > 0) return `has ${view.shortfall}, with no error reported`;
  return observed === undefined && metadata.generation !== undefined
    ? 'has no status and no pods: it was never reconciled'
    : undefined;
}

/** Whether the object is still unreconciled when fetched a second time. */
function isStillLagging(cluster: ClusterState, { kind, namespace, name }: WorkloadView): boolean {
  if (!isServingKind(kind)) return false;
  const refetched = cluster.get({ kind, namespace, name });
  return refetched.is === 'found' && refetched.fetchedDirectly === true && isLagging(refetched.object);
}
const isServingKind = (kind: string): kind is (typeof longRunningKinds)[number] =>
  longRunningKinds.some((item) => item === kind);

const isLagging = ({ metadata, status }: Pick<KubeObject, 'metadata'> & { status?: unknown }): boolean => {
  const { observedGeneration } = (status ?? {}) as { observedGeneration?: unknown };
  return typeof observedGeneration === 'number' && observedGeneration < (metadata.generation ?? 0);
};

/** One lagging workload may have just been changed. That is unlikely for two. */
const areOthersLagging = (cluster: ClusterState, view: WorkloadView): boolean =>
  longRunningKinds.some((kind) => {
    const listed = cluster.list(kind, view.namespace);
    return (
      listed.is === 'found' &&
      listed.objects.some((item) => isLagging(item) && (kind !== view.kind || item.metadata.name !== view.name))
    );
  });

const controllerManagerLease = { kind: 'Lease', namespace: 'kube-system', name: 'kube-controller-manager' } as const;
/** kube-controller-manager renews its Lease every two seconds. */
function isLeaseStale(cluster: ClusterState): boolean {
  const result = cluster.get(controllerManagerLease);
  const { renewTime } = ((result.is === 'found' ? result.object.spec : undefined) ?? {}) as { renewTime?: unknown };
  return (ageSeconds(renewTime, cluster.at) ?? 0) >= reconcileGraceSeconds;
}

function isChangeOverdue(cluster: ClusterState, view: WorkloadView): boolean {
  const changes = cluster.signals('changes', view.namespace);
  const changeTimes =
    changes.is === 'found'
      ? changes.items.filter(({ object }) => object.kind === view.kind && object.name === view.name).map(({ at }) => at)
      : [];
  const last = changeTimes.sort().at(-1);
  return (ageSeconds(last, cluster.at) ?? 0) >= reconcileGraceSeconds;
}

/** Lists the Lease and pods of kube-controller-manager as possible root causes. */
function listControllerManagerTargets(cluster: ClusterState): Target[] {
  const listed = cluster.list('Pod', 'kube-system');
  const pods = listed.is === 'unknown' ? [] : listed.objects;
  return [
    {
      kind: controllerManagerLease.kind,
      namespace: controllerManagerLease.namespace,
      name: controllerManagerLease.name,
    },
    ...pods
      .filter((item) => item.metadata.labels?.component === 'kube-controller-manager')
      .map((item) => ({ kind: 'Pod', namespace: 'kube-system', name: item.metadata.name })),
  ];
}
