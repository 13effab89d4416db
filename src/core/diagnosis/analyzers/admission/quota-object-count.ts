import { ResourceQuota } from '../../../../contracts/kubernetes/cluster.ts';
import { parseQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { listMissingObjects, type QuotaCountedKind } from '../../model/admission/missing-objects.ts';
import { createListParser } from '../../model/cluster-state/parse.ts';
import { createFinding, formatObjectRef, toTarget } from '../../model/finding.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';

const readQuotas = createListParser(ResourceQuota);

const KIND_BY_RESOURCE: Readonly<Record<string, QuotaCountedKind>> = {
  services: 'Service',
  configmaps: 'ConfigMap',
  secrets: 'Secret',
  persistentvolumeclaims: 'PersistentVolumeClaim',
};

/** Finds the quotas that have reached their object count limit for a kind. */
export function findExhaustedQuotas(cluster: ClusterState, namespace: string | undefined, kind: string): Target[] {
  const listed = cluster.list('ResourceQuota', namespace);
  const quotas = listed.is === 'found' ? readQuotas(listed.objects).valid : [];
  return quotas
    .filter(({ status }) =>
      Object.entries(status?.hard ?? {}).some(([resource, hard]) => {
        const [limit, used] = [parseQuantity(hard), parseQuantity(status?.used?.[resource])];
        return (
          KIND_BY_RESOURCE[resource.replace(/^count\//, '')] === kind && limit !== undefined && (used ?? 0n) >= limit
        );
      }),
    )
    .map((quota) => toTarget(quota));
}

/**
 * Detects a required object that is missing while the count quota for its kind is exhausted. The cause is inferred: the
 * rejection is returned only to the client and leaves no event.
 */
export const quotaObjectCount: Analyzer & { id: 'quota.object-count-exhausted' } = {
  id: 'quota.object-count-exhausted',
  title: 'Object count quota blocks a required object',
  version: 1,
  failureModes: [107, 111],
  kinds: ['ResourceQuota'],
  requiredKinds: ['Pod', 'Service'],
  recommendations: ['quota.set-limits', 'reference.create'],
  analyze(cluster, candidate) {
    const quota = readQuotas([candidate]).valid[0];
    const { namespace } = candidate.metadata;
    if (quota === undefined || namespace === undefined) return { is: 'healthy' };
    for (const [resource, hard] of Object.entries(quota.status?.hard ?? {}).sort()) {
      const kind = KIND_BY_RESOURCE[resource.replace(/^count\//, '')];
      const [limit, used] = [parseQuantity(hard), parseQuantity(quota.status?.used?.[resource])];
      if (kind === undefined || limit === undefined || used === undefined || used < limit) continue;
      const missing = listMissingObjects(cluster, kind, namespace);
      if (missing.length === 0) continue;
      const names = [...new Set(missing.map(({ name }) => name))].sort();
      return createFinding(quotaObjectCount, cluster, {
        view: candidate,
        confidence: 0.85,
        evidence: [
          {
            from: formatObjectRef(candidate),
            message: `${resource}: ${quota.status?.used?.[resource]} of ${hard} used`,
          },
          ...missing.slice(0, 3).map(({ name, requiredBy }) => ({
            from: formatObjectRef(requiredBy),
            message: `needs ${kind} ${name}, which does not exist`,
          })),
        ],
        facts: { resource, missing: names },
        affects: missing.map(({ requiredBy }) => toTarget(requiredBy)),
        recommendations: [
          { id: 'quota.set-limits', message: `Raise ${resource} above ${hard}, or delete unused objects` },
          { id: 'reference.create', message: `Then apply ${kind} ${names.join(', ')} again` },
        ],
      });
    }
    return { is: 'healthy' };
  },
};
