import { ResourceQuota } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity, unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { asRecord, createListParser } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { getPodRequests } from '../scheduling/node-resources.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { getDesiredPodCount } from './rejections.ts';

const parseQuotas = createListParser(ResourceQuota);

/** The usage of one resource of a ResourceQuota. */
export interface QuotaUsage {
  resource: string;
  hard: Quantity;
  /** Negative if the usage exceeds the limit. */
  remaining: Quantity;
  evidence: Evidence;
}

/** Lists the usage of each resource of a quota, sorted by resource. */
export function listQuotaUsage(quota: KubeObject): QuotaUsage[] {
  const status = parseQuotas([quota]).valid[0]?.status;
  return Object.keys(status?.hard ?? {})
    .sort()
    .flatMap((resource) => {
      const [hard, used] = [parseQuantity(status?.hard?.[resource]), parseQuantity(status?.used?.[resource])];
      if (hard === undefined || used === undefined) return [];
      const message = `${resource}: ${status?.used?.[resource]} of ${status?.hard?.[resource]} used`;
      return [{ resource, hard, remaining: hard - used, evidence: { from: citeObject(quota), message } }];
    });
}

/**
 * Finds a quota that has no room for a missing pod of the workload. StatefulSets and DaemonSets report a rejection only
 * in events, which may not have been collected.
 */
export function findQuotaWithoutRoom(
  cluster: ClusterState,
  view: WorkloadView,
): { name: string; usage: QuotaUsage[] } | undefined {
  const { status } = view.object;
  const created = Number(status?.currentNumberScheduled ?? status?.replicas ?? Number.POSITIVE_INFINITY);
  const isComplete = Math.max(created, view.pods.length + view.olderPods.length) >= getDesiredPodCount(view);
  // A StatefulSet waits for an unready pod before it creates the next one.
  if (isComplete || view.unready.length > 0) return undefined;
  const full = listQuotaRooms(cluster, view.namespace, view.pods[0] ?? view.template).filter(({ count }) => count < 1);
  const name = full[0]?.name;
  return name === undefined ? undefined : { name, usage: full.filter((item) => item.name === name) };
}

/**
 * Lists how many more pods each limit of a namespace's quotas admits.
 *
 * @param pod - Unlike its template, a pod has the defaults of a LimitRange and its injected containers.
 */
export function listQuotaRooms(cluster: ClusterState, namespace: string | undefined, pod: PodTemplate) {
  const listed = cluster.list('ResourceQuota', namespace);
  return (listed.is === 'found' ? listed.objects : [])
    .filter(({ spec }) => !asRecord(spec).scopes && !asRecord(spec).scopeSelector)
    .flatMap((quota) =>
      listQuotaUsage(quota).flatMap((usage) => {
        const needed = getQuotaUsagePerPod(pod, usage.resource);
        return needed > 0n ? { ...usage, name: quota.metadata.name, count: Number(usage.remaining / needed) } : [];
      }),
    );
}

/** Returns how much of a quota resource (such as `requests.cpu`) one pod consumes. */
export function getQuotaUsagePerPod(template: PodTemplate, resource: string): Quantity {
  if (/^(?:count\/)?pods$/.test(resource)) return unitQuantity;
  const name = resource.replace(/^requests\./, '');
  if (!resource.startsWith('limits.')) return getPodRequests(template).get(name) ?? 0n;
  return template.spec.containers.reduce(
    (sum, { resources }) => sum + (parseQuantity(resources?.limits?.[resource.slice('limits.'.length)]) ?? 0n),
    0n,
  );
}
