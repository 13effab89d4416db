import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import {
  listWorkloadSummaries,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
} from '../../../evidence/graph/caller-errors.ts';
import {
  type Caller,
  governingServiceLocation,
  listCallersOfMissingService,
  toCallerTargets,
} from '../../../evidence/graph/edges.ts';
import {
  describeCallers,
  findTracedCallers,
  listLoggedCallersOfMissingServices,
  traceLocation,
} from '../../../evidence/graph/inferred-edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { deriveService } from '../fixes/services.ts';
import { listDeclaredPorts } from './service-helpers.ts';

function findCallers(cluster: ClusterState, { metadata: { namespace, name } }: KubeObject): readonly Caller[] {
  if (getServicesByName(cluster, namespace)?.has(name) !== false) return [];
  const configured = listCallersOfMissingService(cluster, namespace, name);
  if (configured.length > 0) return configured;
  const traced = findTracedCallers(cluster, namespace, name);
  if (traced.length > 0) return traced;
  return listLoggedCallersOfMissingServices(cluster).filter(
    ({ edge: { destination } }) =>
      destination.to === 'missing' && destination.name === name && destination.namespace === namespace,
  );
}

/** Finds the likely backend: a workload with the same name and no Service, or a StatefulSet with this `serviceName`. */
function findOrphanedWorkload(cluster: ClusterState, { metadata }: KubeObject): WorkloadSummary | undefined {
  const services = [...(getServicesByName(cluster, metadata.namespace)?.values() ?? [])];
  return listWorkloadSummaries(cluster, metadata.namespace).find(
    (workload) =>
      workload.hasReplicas &&
      ((workload.object.spec as { serviceName?: unknown } | undefined)?.serviceName === metadata.name ||
        (workload.object.metadata.name === metadata.name &&
          !services.some((service) => matchesServiceSelector(service, workload)))),
  );
}

/**
 * Detects a Service that should exist, because its workload is still running or several callers use its name. A single
 * caller without such evidence is reported as having a wrong address instead.
 */
export const serviceMissing = defineCause({
  id: 'service.missing',
  title: 'Service has clients but does not exist',
  summary: 'does not exist, although clients call it',
  kinds: ['Service'],
  requiredKinds: ['Service', 'Pod', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
  facts: { workload: z.string().nullable() },
  recommendations: ['reference.create'],
  // Clients retry, or compute what the Service would have returned.
  explains: ['workload.cpu-saturated'],
  followUpQueries(cluster, candidate) {
    const callers = findCallers(cluster, candidate);
    if (callers.length === 0) return [];
    return buildCallerLogQueries(
      cluster,
      callers,
      findOrphanedWorkload(cluster, candidate) === undefined ? 'unlikely' : 'likely',
    );
  },
  detect(cluster, candidate) {
    const callers = findCallers(cluster, candidate);
    if (callers.length === 0) return { is: 'healthy' };
    const errors = findCallerErrors(cluster, callers);
    const orphan = findOrphanedWorkload(cluster, candidate);
    // A workload's reference to its own name does not show that the Service is used.
    const others = callers.filter(
      ({ workload, edge }) => workload !== orphan?.object && edge.location !== governingServiceLocation,
    );
    if (errors.length === 0 && (others.length === 0 || areCallersUnaffected(cluster, others))) return { is: 'healthy' };
    const viewResult = orphan === undefined ? undefined : getWorkloadView(cluster, orphan.object);
    // If the workload is unhealthy, report the Service only when callers log errors.
    const isHealthy = viewResult?.is === 'found' && viewResult.view.problems.length === 0;
    const sources = new Set(callers.map((caller) => caller.edge.definedIn));
    // A name from traces worked in the past, so it is not a configuration typo.
    const isNameConfirmed =
      orphan !== undefined || sources.size > 1 || callers.every(({ edge }) => edge.location === traceLocation);
    if (errors.length === 0 ? !isHealthy : !isNameConfirmed) return { is: 'healthy' };
    const { name, namespace = '' } = candidate.metadata;
    const calledPorts = [...new Set(callers.flatMap(({ edge }) => edge.address.port ?? []))].sort((a, b) => a - b);
    const [pod] = viewResult?.is === 'found' ? viewResult.view.pods : [];
    const containerPorts = pod === undefined ? [] : listDeclaredPorts(pod).map((port) => port.number);
    const target = containerPorts.length === 0 ? '' : `, targetPort ${containerPorts.join(' or ')}`;
    return createFinding({
      view: candidate,
      confidence: orphan !== undefined || errors.length > 0 ? 'confirmed' : 'likely',
      evidence: [
        { from: citeObject(candidate), message: 'does not exist' },
        ...(orphan === undefined
          ? []
          : [{ from: citeObject(orphan.object), message: 'is running but has no Service with this name' }]),
        ...describeCallers(callers),
        ...errors,
      ],
      facts: { workload: orphan?.object.metadata.name ?? null },
      recommendations: [
        {
          id: 'reference.create',
          message: `Create Service ${name} in namespace ${namespace}: port ${calledPorts.join(', ') || 'as its callers expect'}${target}`,
        },
      ],
      affects: toCallerTargets(callers),
    });
  },
  fixes: [
    {
      action: 'service.create',
      derive: ({ analysis, facts, cluster }) => {
        const { namespace, name } = analysis.object;
        const workload = listWorkloadSummaries(cluster, namespace).find(
          ({ object }) => object.metadata.name === facts.workload,
        );
        const logged = listLoggedCallersOfMissingServices(cluster).filter(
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
      },
    },
  ],
});
