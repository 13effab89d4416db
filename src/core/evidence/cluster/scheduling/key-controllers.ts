import type { Target } from '../../../../contracts/remediation/plan.ts';
import { compileTrustedPattern } from '../../../../text/text.ts';
import { toTarget } from '../../finding.ts';
import type { ClusterState } from '../../types.ts';
import { findWorkloadsMatching, type isWorkloadDown } from '../workloads/operators.ts';

/** Domain labels that do not identify a controller. */
const genericDomainLabels = new Set(
  'node nodes apps kubernetes k8s x-k8s io com org net dev sh cloud amazonaws google azure aws gke csi agent storage target-health'.split(
    ' ',
  ),
);
/** Controllers whose workload name differs from their domain. */
const controllerAliases: Readonly<Record<string, string>> = {
  cloudprovider: 'cloud-controller',
  elbv2: 'load-balancer',
};

/**
 * Finds the workloads that probably manage a domain-prefixed key, by matching their names against the domain.
 *
 * @param key - An extended resource, taint or gate, such as `nvidia.com/gpu`.
 * @param predicate - Restricts the result, for example to workloads that are down.
 */
export function findControllersForKey(
  cluster: ClusterState,
  key: string,
  predicate: typeof isWorkloadDown = () => true,
): Target[] {
  const domain = key.includes('/') ? (key.split('/')[0] ?? '') : '';
  const words = domain
    .split('.')
    .flatMap((word) => (genericDomainLabels.has(word) || word === '' ? [] : [controllerAliases[word] ?? word]));
  if (words.length === 0) return [];
  const namePattern = compileTrustedPattern(words.map((word) => word.replace(/[^a-z0-9-]/gi, '')).join('|'));
  return findWorkloadsMatching(cluster, namePattern)
    .filter((workload) => predicate(cluster, workload))
    .map(toTarget);
}
