import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { findUnschedulablePod } from '../../../evidence/cluster/scheduling/unschedulable.ts';
import { isLongRunning, workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';
import { findPreemption, findPreemptionEvents } from './find-preemptions.ts';

const getPriorityClassName = ({ spec }: Pick<Pod, 'spec'>): string =>
  typeof spec.priorityClassName === 'string' ? spec.priorityClassName : 'none';

const facts = { priorityClass: z.string() };

/** Detects workloads whose preempted pods cannot be rescheduled, or that are preempted repeatedly. */
export const podsPreempted = defineCause({
  id: 'pod.preempted',
  title: 'Preempted: pods were evicted for higher-priority pods',
  summary: 'was evicted to make room for pods with a higher priority',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts,
  recommendations: ['workload.set-scheduling', 'escalate'],
  detect: forWorkload((cluster, view) => {
    // Occasional preemption is normal as long as the pods are rescheduled.
    const unschedulable = findUnschedulablePod(cluster, view);
    const preemption = unschedulable === undefined ? undefined : findPreemption(cluster, view);
    const lacksCapacity = ['insufficient-resources', 'pod-limit', undefined].includes(unschedulable?.blocker?.is);
    if (unschedulable === undefined) return analyzeRepeatedPreemption(cluster, view);
    if (preemption === undefined || !lacksCapacity) return { is: 'healthy' };
    const priorityClass = getPriorityClassName(view.template);
    return createFinding({
      view,
      confidence: preemption.count > 2 ? 'confirmed' : 'likely',
      evidence: [
        { from: preemption.last.from, message: `${preemption.count} of its pods: ${preemption.last.message}` },
        ...describePreemptor(cluster, preemption.last.message),
        { from: citeObject(view.object), message: `priority class: ${priorityClass}` },
        unschedulable.schedulerEvidence,
      ],
      facts: { priorityClass },
      recommendations: [
        {
          id: 'workload.set-scheduling',
          message: 'Raise the priority of this workload, or lower the priority of the preempting pods',
        },
        { id: 'escalate', message: 'Add nodes so that both workloads fit' },
      ],
      pods: view.problems.map((problem) => problem.pod),
    });
  }),
});

/** A long-running workload that is preempted this often within an hour probably has the wrong priority. */
const minRepeatedPreemptions = 4;
const recentSeconds = 3600;
function analyzeRepeatedPreemption(cluster: ClusterState, view: WorkloadView): Detected<typeof facts> {
  if (!isLongRunning(view) || Number(view.pods[0]?.spec.priority ?? 0) < 0) return { is: 'healthy' };
  const preemption = findPreemptionEvents(cluster, view);
  if (
    preemption === undefined ||
    preemption.count < minRepeatedPreemptions ||
    (ageSeconds(preemption.at, cluster.at) ?? 0) > recentSeconds
  )
    return { is: 'healthy' };
  const priorityClass = getPriorityClassName(view.template);
  return createFinding({
    view,
    confidence: 'possible',
    evidence: [
      {
        from: preemption.last.from,
        message: `${preemption.count} of its pods, since rescheduled: ${preemption.last.message}`,
      },
      ...describePreemptor(cluster, preemption.last.message),
      { from: citeObject(view.object), message: `priority class: ${priorityClass}` },
    ],
    facts: { priorityClass },
    recommendations: [
      {
        id: 'workload.set-scheduling',
        message: 'Raise the priority of this workload, or lower the priority of the preempting pods',
      },
    ],
    pods: [],
  });
}

/** The event identifies the preempting pod by UID, or by name in older Kubernetes versions. */
function describePreemptor(cluster: ClusterState, message: string): Evidence[] {
  const [, uid, name] = /Preempted by (?:pod )?(?:([0-9a-f]{8}-[0-9a-f-]{27})|(\S{1,253}))/.exec(message) ?? [];
  const listed = cluster.list('Pod', undefined);
  if (listed.is === 'unknown') return [];
  const pod = parsePods(listed.objects).valid.find(
    ({ metadata }) => (uid !== undefined && metadata.uid === uid) || `${metadata.namespace}/${metadata.name}` === name,
  );
  if (pod === undefined) return [];
  const owner = getPodOwner(pod);
  return [
    {
      from: citeObject(pod),
      message: `is the preempting pod; it belongs to ${owner.kind} ${owner.name}, priority class: ${getPriorityClassName(pod)}`,
    },
  ];
}
