import { listParts } from '../../../../contracts/changes/suspect.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { listKnown } from '../../../actions/edit.ts';
import { findAutoscaler } from '../../../actions/workloads/rollouts.ts';
import { listItems, type Workload } from '../../../actions/workloads/workload.ts';
import { isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { findScaleToZeroEvent } from '../../../evidence/cluster/workloads/scaling.ts';
import { diffTemplates, isOneOf } from '../../../evidence/cluster/workloads/template-diff.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { Fix, FixSource, FixValues } from '../fix.ts';
import { onWorkload, type WorkloadContext } from './workloads.ts';

/** Restores the replica count of a workload that is scaled to zero. */
export const scaleUp: Fix = {
  action: 'workload.scale',
  derive: onWorkload(({ cluster, workload, analysis }) => {
    const recorded = analysis.suspects
      ?.flatMap(listParts)
      .filter(({ object }) => toTargetKey(object) === toTargetKey(analysis.object))
      .flatMap(({ fields = [] }) => fields)
      .find(({ path }) => formatFieldPath(path) === 'spec.replicas');
    const event = findScaleToZeroEvent(cluster, workload.object);
    const before = Number(recorded?.before ?? /from (\d{1,4})\b/.exec(event?.message ?? '')?.[1]);
    const counts: [number, FixSource, string][] = [
      [before, 'history', 'It had this many replicas before it was scaled to zero.'],
      [countStatefulSetClaims(cluster, workload), 'linked', 'It has PVCs for this many replicas.'],
      [
        Number(asRecord(findAutoscaler(cluster, analysis.object)?.spec).minReplicas),
        'linked',
        'This is the minimum of its autoscaler.',
      ],
    ];
    const [replicas, source, reason] = counts.find(([count]) => count > 0) ?? [
      1,
      'default',
      'The earlier replica count is unknown, and one replica restores the service.',
    ];
    return { params: { replicas }, source, reason };
  }),
};

function countStatefulSetClaims(cluster: ClusterState, { normalized: { metadata, spec } }: Workload): number {
  const [claim] = listItems(spec.volumeClaimTemplates);
  if (claim === undefined) return 0;
  const prefix = `${asRecord(claim.metadata).name}-${metadata.name}`;
  return listKnown(cluster, 'PersistentVolumeClaim', metadata.namespace).filter(
    (pvc) => pvc.metadata.name.replace(/-\d{1,9}$/, '') === prefix,
  ).length;
}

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

/** Uses the Recreate strategy if the only replica waits for a volume that its predecessor holds. */
export const stopOldPodFirst: Fix = {
  action: 'workload.set-strategy',
  derive: onWorkload((context) =>
    isWaitingForOldPod(context) && (context.workload.normalized.spec.replicas ?? 1) === 1
      ? {
          params: { type: 'Recreate' },
          source: 'state',
          reason: 'The old pod holds the volume until the new pod is ready, and the new pod needs the volume to start.',
        }
      : undefined,
  ),
};

/** Removes an old pod before creating a new one if the nodes have no room for both. */
export const avoidSurge: Fix = {
  action: 'workload.set-strategy',
  derive: onWorkload((context) => {
    const { lastGood, template, pods, workload } = context;
    const changed = lastGood === undefined ? [] : diffTemplates(lastGood.template, template);
    const hasSamePlacement = !changed.some((field) => isOneOf(field, ['affinity', 'nodeSelector', 'ports']));
    const isFull = pods.filter(isReady).length >= (workload.normalized.spec.replicas ?? 1);
    return isWaitingForOldPod(context) && hasSamePlacement && isFull
      ? {
          params: { type: 'RollingUpdate' },
          source: 'state',
          reason: 'The nodes have room for every replica, but not for an extra pod during the rollout.',
        }
      : undefined;
  }),
};

/** Restarts pods whose fault is in the state of the process, unless a restart has already failed to help. */
export function restartPods({ pods }: WorkloadContext, reason: string): FixValues | undefined {
  const hasRestarted = pods.flatMap(listContainers).some(({ status }) => !status.ready && status.restartCount > 0);
  return hasRestarted ? undefined : { params: {}, source: 'estimate', reason: describeMitigation(reason) };
}

/** Tells the approver what replacing pods does and does not do. */
const describeMitigation = (reason: string): string =>
  `This is a mitigation: it does not remove the cause, and it discards what the pods hold in memory and in emptyDir volumes. ${reason}`;
