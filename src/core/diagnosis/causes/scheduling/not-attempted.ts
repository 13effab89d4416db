import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { findUnschedulablePod } from '../../../evidence/cluster/scheduling/unschedulable.ts';
import { isAwaitingVolumeBinding } from '../../../evidence/cluster/storage/pvcs.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { changeScheduling } from '../fixes/scheduling.ts';
import { hasRunWith } from '../fixes/workloads.ts';
import { named } from '../wording.ts';

/** Detects pods with a scheduling gate that its controller has not removed. */
export const schedulingGated = defineCause({
  id: 'pod.scheduling-gated',
  title: 'SchedulingGated: scheduling gate has not been removed',
  summary: 'waits for a scheduling gate that nothing has removed',
  describe: ({ gates }) => ({
    title: named`Scheduling gate ${gates} has not been removed`,
    summary: named`cannot be scheduled until the gate ${gates} is removed`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { gates: z.array(z.string()) },
  recommendations: ['escalate'],
  detect: forWorkload((_, view) => {
    const gated = view.problems.filter(
      ({ pod }) => findCondition(pod.status?.conditions, 'PodScheduled')?.reason === 'SchedulingGated',
    );
    const [first] = gated;
    if (first === undefined) return { is: 'healthy' };
    const gates = (getPodConstraints(first.pod)?.schedulingGates ?? []).map((gate) => gate.name).sort();
    const gateNames = gates.join(', ') || 'a gate';
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(first.pod), message: `will not be scheduled until ${gateNames} is removed` }],
      facts: { gates },
      recommendations: [
        { id: 'escalate', message: `Check the controller that is responsible for removing ${gateNames}` },
      ],
      pods: gated.map((problem) => problem.pod),
    });
  }),
  producedBy: ['schedulingGates'],
});

const defaultScheduler = 'default-scheduler';
const getSchedulerName = ({ spec }: Pick<Pod, 'spec'>): string =>
  typeof spec.schedulerName === 'string' && spec.schedulerName !== '' ? spec.schedulerName : defaultScheduler;

/** Finds a pod that has been pending for minutes without a PodScheduled condition. */
const findUnprocessedPod = (cluster: ClusterState, view: WorkloadView): Pod | undefined =>
  view.problems.find(
    ({ pod, symptom }) =>
      symptom === 'pending' &&
      pod.spec.nodeName === undefined &&
      findCondition(pod.status?.conditions, 'PodScheduled') === undefined &&
      findUnschedulablePod(cluster, view) === undefined &&
      !isAwaitingVolumeBinding(cluster, pod),
  )?.pod;

/** Detects pods that no scheduler has processed, because it is down or `schedulerName` is wrong. */
export const schedulerUnresponsive = defineCause({
  id: 'pod.scheduler-unresponsive',
  title: 'Pending: no scheduler is processing the pods',
  summary: 'stays pending because no scheduler picks it up',
  describe: ({ scheduler }) => ({
    title: named`Scheduler ${scheduler} does not process the pods`,
    summary: named`stays pending because ${scheduler} does not pick it up`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { scheduler: z.string() },
  isInTemplate: ({ spec }, { scheduler }) => spec.schedulerName === scheduler,
  recommendations: ['workload.set-scheduling', 'escalate'],
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    return result.is === 'found' && findUnprocessedPod(cluster, result.view) !== undefined
      ? [{ verb: 'list', kind: 'Pod' }]
      : [];
  },
  detect: forWorkload((cluster, view) => {
    const pod = findUnprocessedPod(cluster, view);
    if (pod === undefined) return { is: 'healthy' };
    const scheduler = getSchedulerName(pod);
    const isCustom = scheduler !== defaultScheduler;
    return createFinding({
      view,
      // An outage of the default scheduler is better explained by a finding on the scheduler itself.
      confidence: isCustom ? 'confirmed' : 'possible',
      evidence: [
        { from: citeObject(pod), message: `is pending, and ${scheduler} has not attempted to schedule it` },
        ...(isCustom ? [{ from: citeObject(view.object), message: `has schedulerName ${scheduler}` }] : []),
      ],
      facts: { scheduler },
      recommendations: [
        ...(isCustom
          ? [{ id: 'workload.set-scheduling', message: `Correct schedulerName ${scheduler}, or remove it` } as const]
          : []),
        { id: 'escalate', message: `Check that ${scheduler} is running and holds its leader election Lease` },
      ],
      causedBy: listSchedulerObjects(cluster, scheduler),
      groupKey: scheduler,
      pods: [pod],
    });
  }),
  producedBy: ['schedulerName'],
  fixes: [
    // Replaces a custom scheduler with the default one.
    changeScheduling((context) =>
      context.template.spec.schedulerName === undefined || hasRunWith(context, 'schedulerName')
        ? []
        : [
            [
              { schedulerName: 'default-scheduler' },
              `Scheduler ${context.template.spec.schedulerName} does not schedule the pods.`,
            ],
          ],
    ),
  ],
});

/** Lists the scheduler's pods, Lease and Deployment, matched by name. */
function listSchedulerObjects(cluster: ClusterState, scheduler: string): Target[] {
  const name = scheduler === defaultScheduler ? 'kube-scheduler' : scheduler;
  const listed = cluster.list('Pod', undefined);
  const pods = listed.is === 'unknown' ? [] : parsePods(listed.objects).valid;
  const schedulerPods = pods.filter((pod) => pod.metadata.name === name || pod.metadata.name.startsWith(`${name}-`));
  return [
    ...schedulerPods.map(
      ({ metadata }): Target => ({ kind: 'Pod', namespace: metadata.namespace ?? '', name: metadata.name }),
    ),
    { kind: 'Lease', namespace: 'kube-system', name },
    { kind: 'Deployment', namespace: 'kube-system', name },
  ];
}
