import type { KubeObject, Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { getRouteBackends, listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  listWorkloadSummaries,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { matchesLabelSelector } from '../../../evidence/cluster/workloads/label-selector.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type FixValues, pickOnly } from '../fix.ts';
import { type DeclaredPort, isApplicationPort, listDeclaredPorts, mentionsPort } from '../network/service-helpers.ts';
import { getStableLabels } from './objects.ts';

const toPod = ({ object: { metadata }, template: { spec } }: WorkloadSummary): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata,
  spec,
});
/** Lists the ports that a workload's containers declare. */
export const listPorts = (workload: WorkloadSummary): DeclaredPort[] => listDeclaredPorts(toPod(workload));

/** Lists the workloads with replicas that labels select in an object's namespace. */
export const selectWorkloads = (cluster: ClusterState, { metadata }: KubeObject, matchLabels: Record<string, string>) =>
  listWorkloadSummaries(cluster, metadata.namespace).filter(
    ({ labels, hasReplicas }) => hasReplicas && matchesLabelSelector({ matchLabels }, labels),
  );

/** Returns the first selector that matches no other workload. */
export const pickExclusiveSelector = (
  cluster: ClusterState,
  { object }: WorkloadSummary,
  selectors: Record<string, string>[],
) => selectors.find((selector) => pickOnly(selectWorkloads(cluster, object, selector))?.object === object);

/** Pods can listen on undeclared ports, so a workload that declares none may serve any number. */
export function mayServe(workload: WorkloadSummary, { spec }: Service): boolean {
  const declared = listPorts(workload);
  const targets = (spec.ports ?? []).map(({ port, targetPort = port }) => targetPort);
  return (
    targets.length === 0 ||
    targets.some((target) =>
      typeof target === 'string'
        ? declared.some(({ name }) => name === target)
        : !declared.some(isApplicationPort) || declared.some(({ number }) => number === target),
    )
  );
}

/** Lists the Services that select a workload. */
export const listServicesOf = (cluster: ClusterState, workload: WorkloadSummary): Service[] =>
  [...(getServicesByName(cluster, workload.object.metadata.namespace)?.values() ?? [])].filter((service) =>
    matchesServiceSelector(service, workload),
  );

/**
 * Lists the workloads that a Service may be meant for, if it selects one that is not named after it: its namesake, or
 * those that declare its target port and have no Service.
 */
export function listDisplacedWorkloads(
  cluster: ClusterState,
  service: Service,
  target: number | string,
): WorkloadSummary[] {
  const { name, namespace } = service.metadata;
  const workloads = listWorkloadSummaries(cluster, namespace);
  const selected = workloads.filter((workload) => matchesServiceSelector(service, workload));
  if (selected.some(({ object }) => object.metadata.name === name)) return [];
  const others = workloads.filter((workload) => !selected.includes(workload) && mayServe(workload, service));
  const namesakes = others.filter(
    ({ object }) => object.metadata.name === name || asRecord(object.spec).serviceName === name,
  );
  if (namesakes.length > 0 || selected.some(({ object }) => name.startsWith(`${object.metadata.name}-`)))
    return namesakes;
  return others.filter(
    (workload) =>
      listPorts(workload).some((port) => port.number === target || port.name === target) &&
      listServicesOf(cluster, workload).length === 0,
  );
}

/** Derives a Service for a workload from the ports that clients and routes use. Each must map to one container port. */
export function deriveService(
  cluster: ClusterState,
  name: string,
  workload: WorkloadSummary,
  calledPorts: readonly number[],
): FixValues | undefined {
  const { metadata, spec } = workload.object;
  const declared = listPorts(workload);
  const applicationPorts = declared.filter(isApplicationPort);
  const routed = listRoutesToService(cluster, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, name },
    spec: {},
  })
    .flatMap(getRouteBackends)
    .flatMap(({ service, port }) => (service === name && typeof port === 'number' ? [port] : []));
  const used = [...new Set([...calledPorts, ...routed])];
  const numbers = used.length > 0 ? used : applicationPorts.map(({ number }) => number);
  // A headless Service does not translate ports.
  const headless = asRecord(spec).serviceName === name;
  const fallback = headless || numbers.length > 1 ? undefined : pickOnly(applicationPorts);
  const ports = numbers.flatMap((port) => {
    const target = declared.find(({ number }) => number === port) ?? findConfiguredPort(workload, port) ?? fallback;
    return target === undefined
      ? []
      : [{ name: target.name ?? `port-${port}`, port, targetPort: target.number, protocol: target.protocol }];
  });
  const selector = pickExclusiveSelector(cluster, workload, [getStableLabels(workload.object)]);
  if (selector === undefined || ports.length === 0 || ports.length < numbers.length) return undefined;
  return {
    params: { selector, ports, headless },
    source: 'linked',
    reason: `${metadata.name} is still running. The ports come from its containers and clients.`,
  };
}

/** A port in a probe, variable or argument is served even if the containers declare none. */
function findConfiguredPort(workload: WorkloadSummary, number: number): DeclaredPort | undefined {
  const isServed = listPorts(workload).length === 0 && mentionsPort(toPod(workload), number);
  return isServed ? { name: undefined, number, protocol: 'TCP' } : undefined;
}
