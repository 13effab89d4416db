// More replicas for a workload whose demand exceeds its capacity.
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { listQuotaRooms } from '../../../evidence/cluster/admission/quotas.ts';
import { listAutoscalers } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { listNodeInfos } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { countPlaceable, runsOnVirtualNodes } from '../../../evidence/cluster/scheduling/placement.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { getStoreType, isDataStoreTemplate } from '../../../evidence/graph/data-stores.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { Fix } from '../fix.ts';
import { toSibling } from './objects.ts';
import { onWorkload, type WorkloadContext } from './workloads.ts';

/** `demandFactor` is a rounded estimate of demand divided by capacity, and at least 2. */
type Demand = { demandFactor: number };

/** Adds replicas, through the workload's autoscaler if it has one. At most one of these fixes applies. */
export const addCapacity: Fix<Demand>[] = [
  {
    action: 'workload.scale',
    derive: onWorkload((context) => {
      const size = listAutoscalers(context.cluster, context.analysis.object).length === 0 && chooseSize(context);
      return size ? { params: { replicas: size.replicas }, source: 'estimate', reason: size.reason } : undefined;
    }),
  },
  {
    action: 'autoscaler.update',
    derive: onWorkload((context) => {
      const [autoscaler] = listAutoscalers(context.cluster, context.analysis.object);
      const size = autoscaler && chooseSize(context);
      if (autoscaler === undefined || size === undefined) return undefined;
      const { replicas, reason } = size;
      const { minReplicas = 1, maxReplicas = replicas } = autoscaler.spec;
      // An autoscaler below its maximum does not see this demand, so only its minimum adds replicas.
      const isLimited = getReplicas(context) >= maxReplicas && minReplicas < maxReplicas;
      return {
        target: toSibling(context.analysis, 'HorizontalPodAutoscaler', autoscaler.metadata.name),
        params: {
          ...(!isLimited && { minReplicas: replicas }),
          ...(replicas > maxReplicas && { maxReplicas: replicas }),
        },
        source: 'estimate',
        reason,
      };
    }),
  },
];

const getReplicas = ({ workload }: WorkloadContext): number => workload.normalized.spec.replicas ?? 1;

/** Returns the replica count that the demand needs, or the highest that fits. Undefined if none can be added. */
function chooseSize(context: WorkloadContext<Demand>): { replicas: number; reason: string } | undefined {
  const { cluster, pods, template, namespace, facts, guardrails } = context;
  const metadata = { ...template.metadata, namespace, name: '' };
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: template.spec };
  if (!canScaleOut(context, pod)) return undefined;
  const current = getReplicas(context);
  const needed = Math.ceil(current * facts.demandFactor);
  const quotaRooms = listQuotaRooms(cluster, namespace, pods[0] ?? template).map(({ count }) => count);
  const allowed = Math.min(Math.min(needed, guardrails.maxReplicas) - current, ...quotaRooms);
  const replicas = current + countNodeRoom(context, pod, allowed);
  if (replicas <= current) return undefined;
  const limit = replicas < needed ? `, but the guardrails, quotas and nodes leave room for only ${replicas}` : '';
  return {
    replicas,
    reason: `Demand is about ${facts.demandFactor} times what it was, which needs ${needed} replicas${limit}.`,
  };
}

/** A replica with data of its own does not share the load. A PVC that was not read counts as ReadWriteOnce. */
function canScaleOut({ cluster, workload, template, namespace }: WorkloadContext, pod: Pod): boolean {
  const isShareable = (name: string) => {
    const found = cluster.get({ kind: 'PersistentVolumeClaim', namespace, name });
    const modes = found.is === 'found' ? asRecord(found.object.spec).accessModes : undefined;
    return Array.isArray(modes) && modes.some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany');
  };
  return (
    ['Deployment', 'StatefulSet', 'Rollout'].includes(workload.object.kind) &&
    listItems(workload.normalized.spec.volumeClaimTemplates).length === 0 &&
    !isDataStoreTemplate(template) &&
    template.spec.containers.every((container) => getStoreType(container) === undefined) &&
    listPvcReferences(pod).every(({ claim, ephemeral }) => ephemeral || isShareable(claim))
  );
}

/** Returns how many of the `wanted` new pods fit. Nodes that are unknown, or provided on demand, set no limit. */
function countNodeRoom({ cluster, pods }: WorkloadContext, pod: Pod, wanted: number): number {
  const nodes = listNodeInfos(cluster);
  return nodes === undefined || runsOnVirtualNodes(pods, nodes) ? wanted : countPlaceable(cluster, pod, nodes, wanted);
}
