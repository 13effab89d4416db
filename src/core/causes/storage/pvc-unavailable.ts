import { listKnownEvents } from '../../model/cluster-state/events.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { formatObjectRef } from '../../model/finding.ts';
import { getPvcsByName, listPvcReferences } from '../../model/storage/pvcs.ts';
import { createSchedulingAnalyzer } from '../scheduling/create-analyzer.ts';

/** Detects pods that reference a missing or terminating PVC. */
export const pvcMissing = createSchedulingAnalyzer({
  id: 'pod.pvc-missing',
  title: 'FailedScheduling: PVC does not exist',
  modes: [73, 111],
  blocker: 'claim',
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
    };
  },
});

/** Reports the workloads that wait for an unbound PVC. A finding on the PVC is the root cause. */
export const pvcUnbound = createSchedulingAnalyzer({
  id: 'pod.pvc-unbound',
  title: 'FailedScheduling: PVC is not bound',
  message: 'symptom',
  modes: [54, 70, 97],
  blocker: 'claim',
  recommendations: ['escalate'],
  explain({ claim, volume, state, ephemeral }, { clusterState: cluster, view }) {
    if (!ephemeral && (state === 'absent' || state === 'deleted')) return undefined;
    // Events may be available even if the PVC was not collected. FailedBinding has the type Normal.
    const events = listKnownEvents(cluster, {
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: view.namespace, name: claim },
    });
    const event = events.findLast(({ type }) => type === 'Warning') ?? events.at(-1);
    return {
      facts: { claim: ephemeral ? volume : claim },
      lines: event === undefined ? [] : [{ from: event.from, message: `PVC ${claim}: ${event.message.slice(0, 300)}` }],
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
  blocker: 'claim-in-use',
  recommendations: ['workload.set-strategy', 'workload.scale', 'pod.delete'],
  explain: (_, { unschedulable }) => ({
    facts: { claims: listPvcReferences(unschedulable.pod).map(({ claim }) => claim) },
    lines: [],
    recommendations: [
      {
        id: 'workload.set-strategy',
        message: 'Stop the old pod before starting the new one, with the Recreate strategy',
      },
      { id: 'workload.scale', message: 'Run one replica per PVC' },
    ],
  }),
});
