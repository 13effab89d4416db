import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Provenance } from '../../../../views/diagnosis/provenance.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Recommendation } from '../../../evidence/finding.ts';
import {
  type Caller,
  type DependencyEdge,
  getDependencyEdges,
  listConfigMapCallers,
} from '../../../evidence/graph/edges.ts';
import { getLoggedEdges, logLocation } from '../../../evidence/graph/inferred-edges.ts';
import { findSettingAddresses } from '../../../evidence/graph/setting-addresses.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** Lists the addresses that a workload or ConfigMap defines, each with the running workload that uses it. */
export function listCallersDefinedIn(cluster: ClusterState, definedIn: KubeObject): readonly Caller[] {
  if (!isWorkloadKind(definedIn.kind)) return listConfigMapCallers(cluster, definedIn);
  if (getWorkloadView(cluster, definedIn).is !== 'found') return [];
  return [...getDependencyEdges(cluster, definedIn), ...getLoggedEdges(cluster, definedIn)]
    .filter((edge) => edge.definedIn === definedIn)
    .map((edge) => ({ workload: definedIn, edge }));
}

/** Groups callers by location and address. Several workloads can share an address through a ConfigMap. */
export function groupByAddress(calls: readonly Caller[]): [DependencyEdge, Caller[]][] {
  const groups = new Map<string, [DependencyEdge, Caller[]]>();
  for (const caller of calls) {
    const key = `${caller.edge.location} ${caller.edge.address.text}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [caller.edge, [caller]]);
    else group[1].push(caller);
  }
  return [...groups.values()];
}

/** Returns the variable's address in the last working revision, if it differs and resolves to a valid Service port. */
export function findPreviousAddress(
  cluster: ClusterState,
  { workload, edge }: Caller,
): { text: string; revision: Provenance } | undefined {
  const viewResult = getWorkloadView(cluster, workload);
  if (viewResult.is !== 'found' || edge.name === '' || edge.definedIn !== workload) return undefined;
  const lastWorking = findLastGoodRevision(viewResult.view.earlier);
  const container = lastWorking?.template.spec.containers.find((item) => item.name === edge.container);
  const settings = (container?.env ?? []).map(({ name, value = '' }) => ({ name, value }));
  const previous = findSettingAddresses(settings).find(({ setting }) => setting.name === edge.name)?.address;
  if (lastWorking === undefined || previous === undefined || previous.text === edge.address.text) return undefined;
  const destination = resolveAddress(cluster, previous, workload.metadata.namespace);
  if (destination.to !== 'service' || destination.port === 'not served') return undefined;
  return { text: previous.text, revision: lastWorking.from };
}

/** Whether any of the caller's pods is crashing or not ready. */
export const isCallerUnhealthy = (cluster: ClusterState, { workload }: Caller): boolean => {
  const viewResult = getWorkloadView(cluster, workload);
  return (
    viewResult.is === 'found' &&
    viewResult.view.problems.some(({ symptom }) => symptom === 'crash' || symptom === 'not-ready')
  );
};

/** Builds the recommendation to change an address, choosing the action by where the address is defined. */
export function recommendAddressChange(
  { definedIn, location, name }: Pick<DependencyEdge, 'definedIn' | 'location' | 'name'>,
  message: string,
): Recommendation {
  const setting =
    location === 'args'
      ? `the arguments of ${definedIn.metadata.name}`
      : location === logLocation
        ? `the address that ${definedIn.metadata.name} reads from a Secret or its image`
        : `${name || location} in ${definedIn.metadata.name}`;
  const id = !isWorkloadKind(definedIn.kind)
    ? 'configuration.set-value'
    : location === 'args'
      ? 'workload.set-command'
      : 'workload.set-env';
  return { id, message: `Correct ${setting}: ${message}` };
}
