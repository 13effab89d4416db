import * as z from 'zod';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import type { Quantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { getPodRequests, parseResourceAmounts } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { findLargestPendingWorkload } from '../../../evidence/cluster/scheduling/pending-demand.ts';
import { findOperators, isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { formatResourceQuantity } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { Cause } from '../cause.ts';
import { lowerRequests } from '../fixes/resources.ts';
import { named } from '../wording.ts';
import { defineSchedulingCause } from './define.ts';
import { findPreemption } from './find-preemptions.ts';

const listDownNodeAutoscalers = (cluster: ClusterState): Target[] =>
  findOperators(cluster, 'nodes')
    .filter((workload) => isWorkloadDown(cluster, workload))
    .map(toTarget);

/** More nodes do not help a DaemonSet, whose pods are each bound to one node. */
const suggestCapacity = ({ kind }: WorkloadView, advice: string): string =>
  kind === 'DaemonSet' ? 'Move other pods off the full node, or give the DaemonSet a higher priority class' : advice;

/** Detects pods that are unschedulable because nodes lack resources, pod slots or volume attachments. */
export const capacityCauses: readonly Cause[] = [
  defineSchedulingCause({
    id: 'pod.requests-exceed-nodes',
    title: 'FailedScheduling: requests exceed the capacity of every node',
    summary: 'cannot be scheduled because it requests more than any node has',
    describe: ({ resource, request }) => ({
      title: named`The ${resource} request is larger than any node`,
      summary: named`cannot be scheduled because no node is large enough for its ${resource} request of ${request}`,
    }),
    blocker: 'exceeds-allocatable',
    facts: { resource: z.string(), request: z.string() },
    recommendations: ['workload.set-resources', 'escalate'],
    explain({ shortage }, { cluster, view }) {
      const { resource, requested, allocatable } = shortage;
      const [request, largest] = [
        formatResourceQuantity(resource, requested),
        formatResourceQuantity(resource, allocatable),
      ];
      const container = findOversizedContainer(view, resource, allocatable);
      const availability =
        allocatable === 0n ? 'no node provides this resource' : `the largest node has ${largest} allocatable`;
      return {
        facts: { resource, request },
        ...(container === undefined ? {} : { container }),
        ...(allocatable === 0n && { causedBy: findControllersForKey(cluster, resource) }),
        lines: [{ from: citeObject(view.object), message: `requests ${request} ${resource}: ${availability}` }],
        recommendations: [
          allocatable === 0n
            ? {
                id: 'workload.set-resources',
                message: `Correct the resource name ${resource} to one that the nodes advertise, or remove the request`,
              }
            : {
                id: 'workload.set-resources',
                message: `Lower the ${resource} request to match actual usage, well below ${largest}`,
                params: { resource, below: largest },
              },
          { id: 'escalate', message: `Add a node with at least ${request} ${resource}` },
        ],
      };
    },
    producedBy: ['resources'],
    fixes: [lowerRequests(2n, 'ask')],
  }),
  defineSchedulingCause({
    id: 'pod.insufficient-resources',
    title: 'FailedScheduling: insufficient free resources on eligible nodes',
    summary: 'cannot be scheduled because no eligible node has enough free resources',
    describe: ({ resource, request }) => ({
      title: named`No eligible node has enough free ${resource}`,
      summary: named`cannot be scheduled because no eligible node has room for its ${resource} request of ${request}`,
    }),
    blocker: 'insufficient-resources',
    facts: { resource: z.string(), request: z.string().nullable() },
    recommendations: ['escalate', 'workload.set-resources', 'workload.scale'],
    explain({ shortage }, { cluster, view, unschedulable }) {
      // Preempted workloads are reported as `pod.preempted`.
      if (findPreemption(cluster, view)) return undefined;
      const { resource = 'resources', free } = shortage;
      const largest = findLargestPendingWorkload(cluster);
      const isLargest = largest?.name === view.name && largest.namespace === view.namespace;
      const requested = getPodRequests(unschedulable.pod).get(resource);
      const request = requested === undefined ? null : formatResourceQuantity(resource, requested);
      const room =
        free === undefined ? '' : `: no eligible node has more than ${formatResourceQuantity(resource, free)} free`;
      return {
        facts: { resource, request },
        causedBy: [...listDownNodeAutoscalers(cluster), ...(largest === undefined || isLargest ? [] : [largest])],
        groupKey: resource,
        lines:
          request === null
            ? []
            : [{ from: citeObject(view.object), message: `requests ${request} ${resource}${room}` }],
        recommendations: [
          { id: 'escalate', message: suggestCapacity(view, 'Add nodes, or scale down less important workloads') },
          { id: 'workload.set-resources', message: `Lower the ${resource} request to match actual usage` },
          { id: 'workload.scale', message: 'Reduce the replica count' },
        ],
      };
    },
    producedBy: ['resources'],
    fixes: [
      // A full cluster needs stronger evidence that the request is a mistake.
      lowerRequests(8n, 'skip'),
    ],
  }),
  defineSchedulingCause({
    id: 'pod.node-pod-limit-reached',
    title: 'FailedScheduling: nodes have reached their pod limit',
    summary: 'cannot be scheduled because the nodes run as many pods as they may',
    blocker: 'pod-limit',
    facts: { resource: z.string() },
    recommendations: ['escalate', 'workload.scale'],
    explain: (_, { cluster, view }) => ({
      facts: { resource: 'pods' },
      causedBy: listDownNodeAutoscalers(cluster),
      groupKey: 'pods',
      lines: [],
      recommendations: [
        { id: 'escalate', message: suggestCapacity(view, 'Add nodes, or raise maxPods in the kubelet configuration') },
        { id: 'workload.scale', message: 'Reduce the replica count' },
      ],
    }),
  }),
  defineSchedulingCause({
    id: 'pod.node-volume-limit-reached',
    title: 'FailedScheduling: nodes have reached their volume attachment limit',
    summary: 'cannot be scheduled because the nodes cannot attach more volumes',
    blocker: 'attachments',
    facts: { resource: z.string() },
    recommendations: ['escalate', 'workload.scale'],
    explain: () => ({
      facts: { resource: 'volume-attachments' },
      groupKey: 'attachments',
      lines: [],
      recommendations: [{ id: 'escalate', message: 'Add nodes, or use an instance type that can attach more volumes' }],
    }),
  }),
];

/** Finds a container whose request alone exceeds the allocatable amount. Undefined if only the pod total does. */
const findOversizedContainer = (view: WorkloadView, resource: string, allocatable: Quantity): string | undefined =>
  [...view.template.spec.containers, ...(view.template.spec.initContainers ?? [])].find(
    ({ resources }) =>
      (parseResourceAmounts({ ...resources?.limits, ...resources?.requests }).get(resource) ?? 0n) > allocatable,
  )?.name;
