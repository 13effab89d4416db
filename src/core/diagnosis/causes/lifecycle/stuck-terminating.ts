import * as z from 'zod';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { listFinalizers } from '../../../../shared/kubernetes/dependents.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { describeTermination, isStuckTerminating } from '../../../evidence/cluster/pods/terminating.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { isOwner, workloadSelectsPod } from '../../../evidence/cluster/workloads/ownership.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';

const listTerminatingPods = memoizeByObject((pods: readonly Pod[]): readonly Pod[] =>
  pods.filter((pod) => pod.metadata.deletionTimestamp),
);

/** Detects pods that still exist well after their deletion deadline. */
export const stuckTerminating = defineCause({
  id: 'pod.stuck-terminating',
  title: 'Pod is stuck in Terminating',
  summary: 'is stuck because the deletion of a pod does not finish',
  describe: ({ finalizers }) => ({ summary: named`is stuck because a deletion waits for the finalizer ${finalizers}` }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'Event'],
  facts: { finalizers: z.array(z.string()) },
  recommendations: ['escalate', 'pod.delete'],
  detect(cluster, candidate) {
    const listed = cluster.list('Pod', candidate.metadata.namespace);
    if (listed.is === 'unknown') return { is: 'healthy' };
    const stuck = listTerminatingPods(parsePods(listed.objects).valid).filter(
      (pod) => isStuckTerminating(pod, cluster.at) && belongsTo(pod, candidate),
    );
    const [first] = stuck;
    if (first === undefined) return { is: 'healthy' };
    const finalizers = listFinalizers(first).sort();
    const node = first.spec.nodeName;
    const events = getObjectEvents(cluster, first);
    const failureEvent =
      events.is === 'found'
        ? events.events.findLast(({ reason }) =>
            /^(Failed(KillPod|PreStopHook|UnMount|Unmount)|ExceededGracePeriod)/.test(reason),
          )
        : undefined;
    const evidence: Evidence[] = [
      {
        from: citeObject(first),
        message: `${describeTermination(first, cluster.at)}${finalizers.length > 0 ? `, waiting for finalizers ${finalizers.join(', ')}` : ''}`,
      },
      ...(failureEvent === undefined
        ? []
        : [
            { from: failureEvent.from, message: `${failureEvent.reason}: ${shortenAround(failureEvent.message, 300)}` },
          ]),
    ];
    return createFinding({
      view: candidate,
      confidence: finalizers.length > 0 ? 'confirmed' : 'likely',
      evidence,
      facts: { finalizers },
      recommendations:
        finalizers.length > 0
          ? [
              {
                id: 'escalate',
                message: `Check the controller that owns ${finalizers[0]}; removing the finalizer skips its cleanup`,
              },
            ]
          : [
              {
                id: 'escalate',
                message: `Check the kubelet on node ${node ?? '(none)'} for preStop hook, unmount or runtime errors`,
              },
              {
                id: 'pod.delete',
                message:
                  'Force-delete the pod only after confirming that it has stopped: two writers can corrupt a volume',
              },
            ],
      pods: stuck,
      ...(node === undefined || finalizers.length > 0 ? {} : { causedBy: [{ kind: 'Node', name: node }] }),
    });
  },
});

function belongsTo(pod: Pod, candidate: KubeObject): boolean {
  if (candidate.kind === 'Pod') return pod.metadata.name === candidate.metadata.name;
  if (isOwner(candidate, pod.metadata.ownerReferences)) return true;
  if (candidate.kind !== 'Deployment') return false;
  const parsed = normalizeWorkload(candidate);
  return 'value' in parsed && workloadSelectsPod(parsed.value, pod);
}
