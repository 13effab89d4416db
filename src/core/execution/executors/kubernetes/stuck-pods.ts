import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PatchStep } from '../../../../contracts/remediation/step.ts';
import { asRecord, parsePods } from '../../../model/cluster-state/parse.ts';
import { isActivePod, isReady } from '../../../model/pods/pod-state.ts';
import { isOwner } from '../../../model/workloads/ownership.ts';
import type { ExecutionContext, StepResult } from '../executor.ts';
import { formatName, openForExecution } from './client.ts';

/** Kubernetes timestamps have no fraction and come from another clock. */
const clockSkewSeconds = 5;

/**
 * Finishes the rollback of a pod template by deleting the unready pods that the plan brought about. Their controller
 * would keep them on the failed revision, and would not roll out any later fix.
 *
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
 */
export async function deleteStuckPods({ ref }: PatchStep, context: ExecutionContext): Promise<StepResult> {
  const { cluster, options } = await openForExecution(context);
  const name = formatName(ref);
  const workload = await cluster.get(ref);
  if (workload === undefined) return { outcome: 'refused', message: `${name} no longer exists` };
  // Until then, a deleted pod would be recreated from the failed revision.
  if (asRecord(workload.status).observedGeneration !== workload.metadata.generation)
    return { outcome: 'pending', message: `patched ${name}, but its controller has not observed that yet` };

  const pods = parsePods(await cluster.list('Pod', ref.namespace)).valid;
  const stuck = pods.filter((pod) => isStuck(pod, workload) && isNewerThanPlan(pod, context));
  for (const { metadata } of stuck)
    await cluster.delete({ ...ref, kind: 'Pod', name: metadata.name }, metadata.uid ?? '', options);
  const deletions = stuck.map(({ metadata }) => `deleted unready pod ${metadata.name}`);
  return { outcome: 'done', message: [`patched ${name}`, ...deletions].join(', ') };
}

function isStuck(pod: Pod, workload: KubeObject): boolean {
  const { labels, ownerReferences } = pod.metadata;
  if (!isOwner(workload, ownerReferences) || !isActivePod(pod) || isReady(pod)) return false;
  return workload.kind === 'StatefulSet'
    ? labels?.['controller-revision-hash'] !== asRecord(workload.status).updateRevision
    : labels?.['pod-template-generation'] !==
        workload.metadata.annotations?.['deprecated.daemonset.template.generation'];
}

/** An older pod may run the last healthy revision, and its replacement would not. */
function isNewerThanPlan({ metadata }: Pod, { proposal }: ExecutionContext): boolean {
  const createdAt = parseInstant(metadata.creationTimestamp);
  return createdAt !== undefined && secondsBetween(createdAt, proposal.createdAt) <= clockSkewSeconds;
}
