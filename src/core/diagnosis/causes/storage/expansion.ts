import * as z from 'zod';
import type { PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { ageSeconds, isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { readPvcs } from '../../../evidence/cluster/storage/volumes.ts';
import { createFinding, type Evidence, type Recommendation } from '../../../evidence/finding.ts';
import { listKnownEvents, toEventEvidence } from '../../../evidence/state/events.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import { isPvcInUse } from './binding-failures.ts';

/** An online file system resize normally takes less than a minute. */
const resizeTimeoutSeconds = 600;
const failureReason = /^(?:VolumeResizeFailed|FileSystemResizeFailed)$/;
const successReason = /^(?:VolumeResizeSuccessful|FileSystemResizeSuccessful)$/;

interface ResizeBlocker {
  by: 'restart' | 'storage';
  line: Evidence;
}

/** Detects a PVC whose expansion failed or is waiting for a pod restart. */
export const expansionIncomplete = defineCause({
  id: 'pvc.expansion-incomplete',
  title: 'Volume expansion did not complete',
  summary: 'was enlarged, but its volume has not grown',
  kinds: ['PersistentVolumeClaim'],
  requiredKinds: ['PersistentVolumeClaim', 'Pod', 'Event'],
  facts: { requested: z.string(), by: z.enum(['storage', 'restart']) },
  recommendations: ['workload.restart', 'escalate'],
  detect(cluster, candidate) {
    const { status } = candidate as { status?: { phase?: unknown } };
    if (status?.phase !== 'Bound') return { is: 'healthy' };
    const [pvc] = readPvcs([candidate]).valid;
    const blocker = pvc === undefined || !isExpansionRequested(pvc) ? undefined : findResizeBlocker(cluster, pvc);
    if (pvc === undefined || blocker === undefined) return { is: 'healthy' };
    const [requested, capacity] = [pvc.spec.resources?.requests?.storage, pvc.status?.capacity?.storage];
    const recommendation: Recommendation =
      blocker.by === 'restart'
        ? {
            id: 'workload.restart',
            message: 'Restart the pod that uses the PVC: the file system is resized only when it is remounted',
          }
        : { id: 'escalate', message: 'Contact the storage administrator with the driver error shown in the evidence' };
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(candidate), message: `requests ${requested}, has ${capacity}` }, blocker.line],
      facts: { requested: String(requested), by: blocker.by },
      recommendations: [recommendation],
    });
  },
  fixes: [
    {
      action: 'pod.evict',
      derive: ({ analysis, facts, cluster }) => {
        const { namespace, name } = analysis.object;
        if (facts.by !== 'restart') return undefined;
        const pod = pickOnly(
          parsePods(listKnown(cluster, 'Pod', namespace)).valid.filter(
            (item) => isActivePod(item) && listPvcReferences(item).some(({ claim }) => claim === name),
          ),
        );
        return (
          pod && {
            params: { pods: [pod.metadata.name] },
            source: 'state',
            reason: 'The volume has grown, and its file system is resized when it is next mounted.',
          }
        );
      },
    },
  ],
});

function isExpansionRequested({ spec, status }: PersistentVolumeClaim): boolean {
  const [requested, capacity] = [
    parseQuantity(spec.resources?.requests?.storage),
    parseQuantity(status?.capacity?.storage),
  ];
  return requested !== undefined && capacity !== undefined && requested > capacity;
}

function findResizeBlocker(cluster: ClusterState, pvc: PersistentVolumeClaim): ResizeBlocker | undefined {
  const conditions = (pvc.status?.conditions ?? []).filter((condition) => condition.status === 'True');
  const resizeError = conditions.find(({ type }) => /ResizeError$/.test(type));
  if (resizeError !== undefined)
    return {
      by: 'storage',
      line: { from: citeObject(pvc), message: `${resizeError.type}: ${resizeError.message ?? ''}`.slice(0, 400) },
    };
  const last = listKnownEvents(cluster, pvc).findLast(
    ({ reason }) => failureReason.test(reason) || successReason.test(reason),
  );
  if (last !== undefined && failureReason.test(last.reason))
    return {
      by: 'storage',
      line: toEventEvidence(last),
    };
  const pending = conditions.find(({ type }) => type === 'FileSystemResizePending');
  // An unused volume is resized when it is next mounted.
  if (
    pending === undefined ||
    !isPvcInUse(cluster, pvc) ||
    (ageSeconds(pending.lastTransitionTime, cluster.at) ?? 0) < resizeTimeoutSeconds
  )
    return undefined;
  return {
    by: 'restart',
    line: { from: citeObject(pvc), message: `${pending.type}: ${pending.message ?? ''}`.slice(0, 300) },
  };
}
