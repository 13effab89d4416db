import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import {
  listExhaustedNodePools,
  listManagedObjects,
  listSecretConsumers,
  listSpecReferences,
} from '../../../evidence/cluster/controllers/custom-resources.ts';
import { listControllerReports } from '../../../evidence/cluster/controllers/reports.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { getTopLevelOwner } from '../../../evidence/cluster/scheduling/pending-demand.ts';
import { listUnschedulablePods } from '../../../evidence/cluster/scheduling/unschedulable.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { listKnownEvents } from '../../../evidence/state/events.ts';
import { memoizeByLists } from '../../../evidence/state/list-cache.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';

/** Scheduling failures that a new node can resolve. */
const needsNode = [
  'pod.insufficient-resources',
  'pod.requests-exceed-nodes',
  'pod.node-pod-limit-reached',
  'pod.node-volume-limit-reached',
  'pod.node-selector-matches-nothing',
  'pod.taint-not-tolerated',
  'pod.anti-affinity-unsatisfiable',
  'pod.topology-spread-unsatisfiable',
  'pod.volume-node-affinity-conflict',
];

/** Detects a custom resource of any kind whose controller keeps reporting a failure. */
const reconcileFailed = defineCause({
  id: 'resource.reconcile-failed',
  title: 'Controller reports that a custom resource is failing',
  summary: 'is failing, according to its controller',
  kinds: [],
  requiredKinds: ['Event'],
  facts: { reason: z.string() },
  recommendations: ['escalate'],
  explains: ['pod.reference-missing', ...needsNode],
  detect(cluster, resource) {
    const { kind, metadata, spec } = resource;
    if (metadata.deletionTimestamp || asRecord(spec).suspend || asRecord(spec).paused) return { is: 'healthy' };
    const reports = listControllerReports(cluster, resource);
    const [first] = reports;
    if (first === undefined) return { is: 'healthy' };
    const consumers = listSecretConsumers(cluster, resource);
    if (consumers.length === 0 && !reports.some(({ isPersistent }) => isPersistent)) return { is: 'healthy' };
    const affects = [...consumers, ...listWaitingForNodes(cluster, resource)];
    const references = listSpecReferences(spec, metadata.namespace);
    // Unrelated resources that fail with the same message share a cause.
    const group = metadata.ownerReferences?.[0]?.name ?? (affects.length === 0 ? first.message : undefined);
    const scope = metadata.namespace === undefined ? '' : ` -n ${metadata.namespace}`;
    return createFinding({
      view: resource,
      confidence: affects.length > 0 ? 'confirmed' : 'possible',
      evidence: reports.slice(0, 4),
      facts: { reason: first.reason },
      affects,
      causedBy: [...references, ...(consumers.length > 0 ? [] : listManagedObjects(cluster, resource))],
      ...(group !== undefined && { groupKey: `${kind} ${metadata.namespace} ${group} ${first.reason}` }),
      isLatent: affects.length === 0,
      recommendations: [
        {
          id: 'escalate',
          message: `Resolve the reported ${first.reason}: \`kubectl describe ${kind.toLowerCase()} ${metadata.name}${scope}\``,
        },
      ],
    });
  },
});

const listPendingWorkloads = memoizeByLists((cluster, _: undefined) =>
  listUnschedulablePods(cluster)
    .map(({ pod, blocker }) => ({
      workload: getTopLevelOwner(cluster, pod),
      lacksCapacity: blocker?.is === 'insufficient-resources' || blocker?.is === 'pod-limit',
      pool: getPodConstraints(pod)?.nodeSelector?.['karpenter.sh/nodepool'],
      // Karpenter lists every NodePool in one message, so it is read in full.
      event: listKnownEvents(cluster, pod).findLast(({ message }) =>
        /^Failed to schedule pod|^Pod should schedule on/.test(message),
      ),
    }))
    .filter(({ workload }) => workload.kind !== 'DaemonSet'),
);

/** Lists the workloads that select a failing NodePool, or that lack capacity for which Karpenter gives no other reason. */
function listWaitingForNodes(cluster: ClusterState, { kind, metadata }: KubeObject): Target[] {
  if (kind !== 'NodePool' && kind !== 'NodeClaim') return [];
  const name = metadata.ownerReferences?.[0]?.name ?? metadata.name;
  return listPendingWorkloads(cluster, undefined)
    .filter(({ pool, lacksCapacity, event }) => {
      if (event?.reason === 'Nominated') return event.message.includes(`nodeclaim/${metadata.name}`);
      return pool === undefined ? lacksCapacity && event === undefined : pool === name;
    })
    .map(({ workload }) => workload);
}

/** Detects a NodePool whose limits keep Karpenter from adding a node for pending pods. */
const nodePoolAtLimit = defineCause({
  id: 'nodepool.limit-reached',
  title: 'Karpenter NodePool has reached its limits',
  summary: 'cannot add nodes because it has reached its limits',
  kinds: [],
  requiredKinds: ['Event', 'Pod'],
  facts: { constraint: z.string() },
  recommendations: ['escalate'],
  explains: needsNode,
  detect(cluster, resource) {
    if (resource.kind !== 'NodePool') return { is: 'healthy' };
    const { name } = resource.metadata;
    const blocked = listPendingWorkloads(cluster, undefined).filter(
      ({ event, pool = name }) => pool === name && listExhaustedNodePools(event?.message ?? '').includes(name),
    );
    const event = blocked[0]?.event;
    if (event === undefined) return { is: 'healthy' };
    const used = asRecord(asRecord(resource.status).resources);
    const usage = Object.entries(asRecord(asRecord(resource.spec).limits)).map(([key, limit]) => ({
      from: citeObject(resource),
      message: key in used ? `${key}: ${used[key]} of ${limit} used` : `${key} is limited to ${limit}`,
    }));
    const message = event.message.split('; ').find((part) => listExhaustedNodePools(part).includes(name)) ?? '';
    return createFinding({
      view: resource,
      confidence: 'confirmed',
      evidence: [{ from: event.from, message: shortenAround(message, 400) }, ...usage],
      facts: { constraint: 'spec.limits' },
      affects: blocked.map(({ workload }) => workload),
      recommendations: [
        { id: 'escalate', message: `Raise the limits of NodePool ${name}, or scale down workloads that run on it` },
      ],
    });
  },
});

/** Causes that apply to every custom resource, and therefore declare no `kinds`. */
export const customResourceCauses: readonly Cause[] = [reconcileFailed, nodePoolAtLimit];
