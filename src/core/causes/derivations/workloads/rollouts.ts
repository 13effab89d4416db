import { listKnown } from '../../../actions/edit.ts';
import { findAutoscaler } from '../../../actions/workloads/rollouts.ts';
import { listItems, type Workload } from '../../../actions/workloads/workload.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { getDegradation } from '../../../model/metrics/degradation.ts';
import { getWorkloadMetrics } from '../../../model/metrics/lookup.ts';
import { listWorkloadSummaries } from '../../../model/network/services.ts';
import { findPodProblem } from '../../../model/pods/health.ts';
import { isReady, listContainers } from '../../../model/pods/pod-state.ts';
import type { ClusterState } from '../../../model/types.ts';
import { matchesTemplate } from '../../../model/workloads/ownership.ts';
import { findScaleToZeroEvent } from '../../../model/workloads/scaling.ts';
import { diffTemplates } from '../../../model/workloads/template-diff.ts';
import { getWorkloadView } from '../../../model/workloads/workload-view.ts';
import { defineFixes, type WorkloadContext } from './define.ts';

const scaleUp = defineFixes(
  'workload.scale',
  ['workload.scaled-to-zero', 'workload.api-backend-scaled-to-zero', 'cluster-dns.scaled-to-zero'],
  ({ cluster, workload, analysis }) => {
    const before = Number(/from (\d{1,4})\b/.exec(findScaleToZeroEvent(cluster, workload.object)?.message ?? '')?.[1]);
    const counts: [number, string][] = [
      [before, 'It had this many replicas before it was scaled to zero.'],
      [countStatefulSetClaims(cluster, workload), 'It has PVCs for this many replicas.'],
      [
        Number(asRecord(findAutoscaler(cluster, analysis.object)?.spec).minReplicas),
        'This is the minimum of its autoscaler.',
      ],
    ];
    const [replicas, reason] = counts.find(([count]) => count > 0) ?? [
      1,
      'The earlier replica count is unknown, and one replica restores the service.',
    ];
    return [{ params: { replicas }, reason }];
  },
);

function countStatefulSetClaims(cluster: ClusterState, { normalized: { metadata, spec } }: Workload): number {
  const [claim] = listItems(spec.volumeClaimTemplates);
  if (claim === undefined) return 0;
  const prefix = `${asRecord(claim.metadata).name}-${metadata.name}`;
  return listKnown(cluster, 'PersistentVolumeClaim', metadata.namespace).filter(
    (pvc) => pvc.metadata.name.replace(/-\d{1,9}$/, '') === prefix,
  ).length;
}

const resume = defineFixes('rollout.resume', ['rollout.paused'], ({ cluster, pods, template }) => {
  // A rollout whose new pods fail was probably paused for that reason.
  const isFailing = pods.some((pod) => matchesTemplate(template, pod) && findPodProblem(pod, cluster.at) !== undefined);
  return isFailing ? [] : [{ params: {}, reason: 'A change is waiting, and no pod that has it is failing.' }];
});

/** Whether a pod of an earlier revision is running while one of the current revision is not ready. */
function isWaitingForOldPod({ cluster, workload }: WorkloadContext): boolean {
  const result = getWorkloadView(cluster, workload.object);
  return (
    workload.object.kind === 'Deployment' &&
    result.is === 'found' &&
    result.view.olderPods.some(isReady) &&
    result.view.unready.length > 0
  );
}

const stopOldPodFirst = defineFixes(
  'workload.set-strategy',
  ['pod.volume-attached-elsewhere', 'pod.pvc-in-use', 'pod.data-locked'],
  (context) =>
    isWaitingForOldPod(context) && (context.workload.normalized.spec.replicas ?? 1) === 1
      ? [
          {
            params: { type: 'Recreate' },
            reason:
              'The old pod holds the volume until the new pod is ready, and the new pod needs the volume to start.',
          },
        ]
      : [],
);

const avoidSurge = defineFixes(
  'workload.set-strategy',
  ['pod.anti-affinity-unsatisfiable', 'pod.host-port-conflict'],
  (context) => {
    const { lastGood, template, pods, workload } = context;
    const changed = lastGood === undefined ? [] : diffTemplates(lastGood.template, template);
    const hasSamePlacement = !changed.some(({ field }) => ['affinity', 'nodeSelector', 'ports'].includes(field));
    const isFull = pods.filter(isReady).length >= (workload.normalized.spec.replicas ?? 1);
    return isWaitingForOldPod(context) && hasSamePlacement && isFull
      ? [
          {
            params: { type: 'RollingUpdate' },
            reason: 'The nodes have room for every replica, but not for an extra pod during the rollout.',
          },
        ]
      : [];
  },
);

/** The causes whose state is inside the process or its mounts. A restart is never proposed for any other. */
const restartReasons: Readonly<Record<string, string>> = {
  'workload.cpu-saturated': 'CPU usage rose without more requests, which indicates a runaway process in the pods.',
  'pod.handles-exhausted': 'New pods start without the leaked handles. The leak itself remains.',
};

/** If CPU usage also rose in another workload, the cause is more likely the work than one process. */
const isSharedLoad = ({ cluster, namespace, workload }: WorkloadContext): boolean =>
  [namespace, undefined]
    .flatMap((scope) => listWorkloadSummaries(cluster, scope))
    .some(({ object }) => {
      const result = object === workload.object ? undefined : getWorkloadView(cluster, object);
      return result?.is === 'found' && getDegradation(cluster, result.view).cpu.length > 0;
    });

/** Without a request rate, higher CPU usage may only mean more work. */
function hasRequestRate({ cluster, workload }: WorkloadContext): boolean {
  const result = getWorkloadView(cluster, workload.object);
  return (
    result.is === 'found' && getWorkloadMetrics(cluster, result.view).some(({ name }) => name === 'requests_per_second')
  );
}

const restart = defineFixes('workload.restart', Object.keys(restartReasons), (context) => {
  const { cause, pods } = context;
  if (cause === 'workload.cpu-saturated' && (!hasRequestRate(context) || isSharedLoad(context))) return [];
  const hasRestarted = pods.flatMap(listContainers).some(({ status }) => !status.ready && status.restartCount > 0);
  return hasRestarted ? [] : [{ params: {}, reason: restartReasons[cause] ?? '' }];
});

/** Fixes for the replica count and the progress of rollouts. */
export const rolloutDerivations = [scaleUp, resume, stopOldPodFirst, avoidSurge, restart];
