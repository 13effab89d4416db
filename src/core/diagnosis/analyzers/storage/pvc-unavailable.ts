import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { getObjectEvents, type NormalizedEvent } from '../../model/cluster-state/events.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { createFinding, type Evidence, formatObjectRef, formatPodRef } from '../../model/finding.ts';
import { listUnschedulablePods, type UnschedulablePod } from '../../model/scheduling/unschedulable.ts';
import {
  findExhaustedStorageResource,
  getPvcsByName,
  listExhaustedStorageQuotas,
  listPvcReferences,
} from '../../model/storage/pvcs.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';
import { createSchedulingAnalyzer } from '../scheduling/create-analyzer.ts';

/** Detects pods that reference a missing or terminating PVC. */
export const pvcMissing = createSchedulingAnalyzer({
  id: 'pod.pvc-missing',
  title: 'FailedScheduling: PVC does not exist',
  modes: [73, 111],
  blocker: 'claim',
  schedulerReason: 'claim-missing',
  recommendations: ['workload.set-volumes', 'reference.create'],
  explain({ claim, volume, state, ephemeral }, { clusterState: cluster, view }) {
    if (ephemeral || (state !== 'absent' && state !== 'deleted')) return undefined;
    const listed = getPvcsByName(cluster, view.namespace);
    const suggestion = listed.is === 'found' ? findSimilarName(claim, [...listed.claims.keys()]) : undefined;
    const detail = state === 'absent' ? 'which does not exist' : 'which is being deleted';
    return {
      facts: { claim },
      lines: [{ from: formatObjectRef(view.object), message: `volume ${volume} references PVC ${claim}, ${detail}` }],
      recommendations: [
        ...(suggestion === undefined
          ? []
          : [
              {
                id: 'workload.set-volumes',
                message: `Mount PVC ${suggestion} if that is the intended one`,
                params: { volume, claim: suggestion },
              } as const,
            ]),
        { id: 'reference.create', message: `Create PVC ${claim} if it never had data or the data can be restored` },
      ],
      // A ResourceQuota may have rejected the PVC, which leaves no event.
      causedBy: listExhaustedStorageQuotas(cluster, view.namespace).map(({ metadata }) => ({
        kind: 'ResourceQuota',
        name: metadata.name,
        ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
      })),
    };
  },
});

/** PVC events may be available even if the PVCs were not collected. */
function getPvcEventEvidence(cluster: ClusterState, pod: Pod): Evidence[] {
  return listPvcReferences(pod).flatMap(({ claim: name }) => {
    const { namespace } = pod.metadata;
    const found = getObjectEvents(cluster, { kind: 'PersistentVolumeClaim', metadata: { namespace, name } });
    const event = found.is === 'unknown' ? undefined : (found.events.findLast(isWarning) ?? found.events.at(-1));
    return event === undefined ? [] : [{ from: event.from, message: `PVC ${name}: ${event.message.slice(0, 300)}` }];
  });
}
const isWarning = ({ type }: NormalizedEvent): boolean => type === 'Warning';

/** Reports the workloads that wait for an unbound PVC. A finding on the PVC is the root cause. */
export const pvcUnbound = createSchedulingAnalyzer({
  id: 'pod.pvc-unbound',
  title: 'FailedScheduling: PVC is not bound',
  message: 'symptom',
  modes: [54, 70, 97],
  blocker: 'claim',
  schedulerReason: 'claim',
  getFallbackEvidence: getPvcEventEvidence,
  recommendations: ['escalate'],
  explain({ claim, volume, state, ephemeral }, { view }) {
    if (!ephemeral && (state === 'absent' || state === 'deleted')) return undefined;
    return {
      facts: { claim: ephemeral ? volume : claim },
      lines: [{ from: `persistentvolumeclaim/${view.namespace ?? ''}/${claim}`, message: `is ${state}` }],
      recommendations: [{ id: 'escalate', message: `Find out why PVC ${claim} is not bound` }],
      causedBy: [
        {
          kind: 'PersistentVolumeClaim',
          ...(view.namespace === undefined ? {} : { namespace: view.namespace }),
          name: claim,
        },
      ],
    };
  },
});

/** Detects pods that wait for a ReadWriteOncePod PVC, which even pods on the same node cannot share. */
export const pvcInUse = createSchedulingAnalyzer({
  id: 'pod.pvc-in-use',
  title: 'FailedScheduling: ReadWriteOncePod PVC is in use by another pod',
  modes: [72],
  blocker: undefined,
  schedulerReason: 'claim-in-use',
  recommendations: ['workload.set-strategy', 'workload.scale', 'pod.delete'],
  explain: () => undefined,
});

const hasMissingPvc = ({ blocker }: UnschedulablePod): boolean => blocker?.is === 'claim' && blocker.state === 'absent';
const findPodWithMissingPvc = (cluster: ClusterState, namespace: string | undefined): UnschedulablePod | undefined =>
  listUnschedulablePods(cluster).find(
    (unschedulable) => hasMissingPvc(unschedulable) && unschedulable.pod.metadata.namespace === namespace,
  );

/**
 * Detects an exhausted storage quota in a namespace where a pod waits for a missing PVC. The API server reports the
 * rejection only to the client, so it has to be inferred.
 */
export const storageQuotaExhausted: Analyzer & { id: 'quota.storage-exhausted' } = {
  id: 'quota.storage-exhausted',
  title: 'Storage quota prevents a required PVC from being created',
  version: 1,
  failureModes: [107, 111],
  kinds: ['ResourceQuota'],
  requiredKinds: ['ResourceQuota', 'Pod'],
  recommendations: ['quota.set-limits'],
  analyze(cluster, candidate) {
    const exhausted = findExhaustedStorageResource(candidate);
    const blocked = exhausted === undefined ? undefined : findPodWithMissingPvc(cluster, candidate.metadata.namespace);
    if (exhausted === undefined || blocked?.blocker?.is !== 'claim') return { is: 'healthy' };
    const { resource, used, hard } = exhausted;
    return createFinding(storageQuotaExhausted, cluster, {
      view: candidate,
      confidence: 0.8,
      evidence: [
        { from: formatObjectRef(candidate), message: `${resource}: ${used} of ${hard} used` },
        {
          from: formatPodRef(blocked.pod),
          message: `is waiting for PVC ${blocked.blocker.claim}, which does not exist`,
        },
      ],
      facts: { resource },
      recommendations: [
        {
          id: 'quota.set-limits',
          message: `Raise ${resource} or delete unused PVCs, then create ${blocked.blocker.claim} again`,
          params: { resource },
        },
      ],
      pods: [blocked.pod],
    });
  },
};
