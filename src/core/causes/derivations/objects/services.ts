import { type KubeObject, type Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import type { Derivation } from '../../../actions/action.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { listCallersOfMissingService } from '../../../model/dependencies/edges.ts';
import { listLoggedCallersOfMissingServices } from '../../../model/dependencies/inferred-edges.ts';
import { getServicesByName, listVisibleServices } from '../../../model/network/resolve.ts';
import { getRouteBackends, listRoutesToService } from '../../../model/network/routes.ts';
import {
  listSelectedWorkloads,
  listWorkloadSummaries,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../../../model/network/services.ts';
import type { ClusterState } from '../../../model/types.ts';
import { matchesLabelSelector } from '../../../model/workloads/label-selector.ts';
import { findClosestWorkload } from '../../network/selector-matches-nothing.ts';
import {
  type DeclaredPort,
  isApplicationPort,
  listDeclaredPorts,
  mentionsPort,
} from '../../network/service-helpers.ts';
import { askInteger, askText, defineFix, type Fix, getStableLabels, isServing, pickOnly } from './define.ts';

const toPod = ({ object: { metadata }, template: { spec } }: WorkloadSummary): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata,
  spec,
});
const listPorts = (workload: WorkloadSummary): DeclaredPort[] => listDeclaredPorts(toPod(workload));

const selectWorkloads = (cluster: ClusterState, { metadata }: KubeObject, matchLabels: Record<string, string>) =>
  listWorkloadSummaries(cluster, metadata.namespace).filter(
    ({ labels, hasReplicas }) => hasReplicas && matchesLabelSelector({ matchLabels }, labels),
  );

/** Returns the first selector that matches no other workload. */
const pickExclusiveSelector = (
  cluster: ClusterState,
  { object }: WorkloadSummary,
  selectors: Record<string, string>[],
) => selectors.find((selector) => pickOnly(selectWorkloads(cluster, object, selector))?.object === object);

/** Pods can listen on undeclared ports, so a workload that declares none may serve any number. */
function mayServe(workload: WorkloadSummary, { spec }: Service): boolean {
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

const correctSelector = defineFix(
  ['service.selector-matches-nothing'],
  'service.set-selector',
  ({ analysis, cluster }) => {
    const service = readObject(cluster, analysis.object, Service);
    const closest = service && findClosestWorkload(cluster, service);
    if (service === undefined || closest === undefined || !mayServe(closest.workload, service)) return undefined;
    const { workload, differences, hasSameName } = closest;
    const isTypo = differences.every(({ expected, actual = '' }) => findSimilarName(expected, [actual]) !== undefined);
    const isRelated = hasSameName || isTypo || workload.object.metadata.name.startsWith(`${service.metadata.name}-`);
    // A sibling component with a Service of its own does not replace a deleted workload.
    if (!isRelated && listServicesOf(cluster, workload).length > 0) return undefined;
    const sameKeys = Object.fromEntries(
      Object.entries(workload.labels).filter(([key]) => key in (service.spec.selector ?? {})),
    );
    const withStable = { ...sameKeys, ...getStableLabels(workload.object) };
    const hasAllKeys = differences.every(({ actual }) => actual !== undefined);
    const selector = pickExclusiveSelector(cluster, workload, hasAllKeys ? [sameKeys, withStable] : [withStable]);
    return (
      selector && {
        params: { selector },
        reason: `These labels select only the pods of ${workload.object.metadata.name}.`,
      }
    );
  },
);

/** Lists the Services that select a workload. */
export const listServicesOf = (cluster: ClusterState, workload: WorkloadSummary): Service[] =>
  [...(getServicesByName(cluster, workload.object.metadata.namespace)?.values() ?? [])].filter((service) =>
    matchesServiceSelector(service, workload),
  );

const narrowSelector = defineFix(['service.selector-too-broad'], 'service.set-selector', ({ analysis, cluster }) => {
  const service = readObject(cluster, analysis.object, Service);
  if (service === undefined) return undefined;
  const intended = listSelectedWorkloads(cluster, service).filter(
    (workload) => workload.hasReplicas && listPorts(workload).some(isApplicationPort) && mayServe(workload, service),
  );
  const [first] = intended;
  if (first === undefined) return undefined;
  // Every workload that serves the port stays selected, including a canary.
  const selector = Object.entries({ ...getStableLabels(first.object), ...first.labels })
    .filter(([key, value]) => !/version$|chart$/.test(key) && intended.every(({ labels }) => labels[key] === value))
    .map(([key, value]) => ({ ...service.spec.selector, [key]: value }))
    .find((labels) => selectWorkloads(cluster, service, labels).length === intended.length);
  return (
    selector && {
      params: { selector },
      reason: `The added label excludes ${analysis.facts.unrelated}, which does not serve the port.`,
    }
  );
});

const correctPort = defineFix(['service.target-port-not-served'], 'service.set-port', ({ analysis }) => {
  const { port = null, suggestedPort, suggestedProtocol } = analysis.facts;
  if (suggestedPort === undefined)
    return {
      params: { port },
      inputs: [askInteger('targetPort', 'The port that the pods listen on')],
      reason: 'The evidence does not show which port the pods serve.',
    };
  return {
    params: {
      port,
      targetPort: suggestedPort,
      ...(suggestedProtocol !== undefined && { protocol: suggestedProtocol }),
    },
    reason: `The pods serve port ${suggestedPort}.`,
  };
});

const allowRemoteEndpoints = defineFix(['service.no-local-endpoints'], 'service.set-traffic', () => ({
  params: { internalTrafficPolicy: 'Cluster' },
  reason: 'The Service has ready pods, but not on the nodes of the failing clients.',
}));

const correctExternalName = defineFix(
  ['service.external-name-unknown'],
  'service.set-external-name',
  ({ analysis, cluster }) => {
    const [name = '', namespace = '', ...domain] = String(analysis.facts.externalName).split('.');
    const services = listVisibleServices(cluster, analysis.object.namespace).filter(
      (service) => service.spec.type !== 'ExternalName' && isServing(cluster, service),
    );
    const similar = findSimilarName(
      name,
      services.filter(({ metadata }) => metadata.namespace === namespace).map(({ metadata }) => metadata.name),
    );
    if (similar === undefined)
      return {
        params: {},
        inputs: [askText('externalName', 'The DNS name to point to')],
        reason: `No Service in ${namespace} has a similar name.`,
      };
    return {
      params: { externalName: [similar, namespace, ...domain].join('.') },
      reason: `${similar} is the only Service with a nearly identical name.`,
    };
  },
);

const recreateService = defineFix(['service.missing'], 'service.create', ({ analysis, cluster }) => {
  const { namespace, name } = analysis.object;
  const workload = listWorkloadSummaries(cluster, namespace).find(
    ({ object }) => object.metadata.name === analysis.facts.workload,
  );
  const logged = listLoggedCallersOfMissingServices(cluster, namespace).filter(
    ({ edge: { destination } }) =>
      destination.to === 'missing' && destination.name === name && destination.namespace === namespace,
  );
  const callers = [...listCallersOfMissingService(cluster, namespace, name), ...logged];
  return (
    workload &&
    deriveService(
      cluster,
      name,
      workload,
      callers.flatMap(({ edge }) => edge.address.port ?? []),
    )
  );
});

/** Derives a Service for a workload from the ports that clients and routes use. Each must map to one container port. */
export function deriveService(
  cluster: ClusterState,
  name: string,
  workload: WorkloadSummary,
  calledPorts: readonly number[],
): Fix | undefined {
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
    reason: `${metadata.name} is still running. The ports come from its containers and clients.`,
  };
}

/** A port in a probe, variable or argument is served even if the containers declare none. */
function findConfiguredPort(workload: WorkloadSummary, number: number): DeclaredPort | undefined {
  const isServed = listPorts(workload).length === 0 && mentionsPort(toPod(workload), number);
  return isServed ? { name: undefined, number, protocol: 'TCP' } : undefined;
}

/** Derives fixes for findings on Services. */
export const serviceDerivations: readonly Derivation[] = [
  correctSelector,
  narrowSelector,
  correctPort,
  allowRemoteEndpoints,
  correctExternalName,
  recreateService,
];
