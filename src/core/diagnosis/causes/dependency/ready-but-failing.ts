import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { listVisibleServices } from '../../../evidence/cluster/network/resolve.ts';
import { listBackendWorkloads } from '../../../evidence/cluster/network/services.ts';
import {
  listConfiguredBlockedConnections,
  listObservedBlockedConnections,
} from '../../../evidence/cluster/network-policies/blocked-connections.ts';
import { ageSeconds, findCondition, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { failedCallKinds } from '../../../evidence/graph/attribution.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { findDependencyErrors } from '../../../evidence/graph/errors.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineServerCause } from './define.ts';

/** Longer than the maximum backoff of five minutes, so client errors cannot date from the server's startup. */
const minReadySeconds = 360;

/** Detects a workload whose clients log failures although its pods have been ready for several minutes. */
export const readyButFailing = defineServerCause({
  id: 'workload.ready-but-failing',
  title: 'Client requests fail although the pods are ready',
  summary: 'fails requests although its pods are ready',
  category: 'symptom',
  recommendations: ['escalate', 'workload.restart', 'workload.set-probe'],
  kinds: failedCallKinds,
  confidence: 'weak',
  applies: (cluster, candidate, errors) =>
    // One client with an unknown address is more likely to be misconfigured.
    (new Set(errors.map(({ client }) => client)).size > 1 ||
      errors.some(({ signal }) => signal.inferredFrom !== 'protocol')) &&
    isStablyReady(cluster, candidate) &&
    !hasDeeperCause(cluster, candidate),
  findRootCauses: (cluster, candidate, errors) => [
    ...listFailingTargets(cluster, candidate),
    ...listUnhealthyDependencies(cluster, candidate),
    ...listSelectingServices(cluster, candidate),
    ...errors.flatMap(({ client, signal, dependency: { service } }) => {
      const blocked = [...listConfiguredBlockedConnections(cluster), ...listObservedBlockedConnections(cluster)].filter(
        ({ caller, service: { metadata } }) =>
          caller.workload === client && (service === undefined || metadata.name === service.metadata.name),
      );
      const clientPod = cluster.get({ kind: 'Pod', namespace: client.metadata.namespace, name: signal.pod });
      const { nodeName } = (clientPod.is === 'found' ? clientPod.object.spec : {}) as { nodeName?: string };
      return [
        ...[...(service === undefined ? [] : [service]), ...blocked.flatMap(({ policies }) => policies)].map(toTarget),
        ...(nodeName === undefined ? [] : [{ kind: 'Node', name: nodeName }]),
      ];
    }),
  ],
  recommend: (name) => [
    {
      id: 'escalate',
      message: `Check in the logs of ${name} that it accepts connections on the target port of its Service`,
    },
    { id: 'workload.restart', message: `Restart ${name} if it is unresponsive` },
    {
      id: 'workload.set-probe',
      message: 'Make the readiness probe test what clients use, so that failing pods receive no traffic',
    },
  ],
});

/** The workload's own failing dependencies are possible root causes. */
const listFailingTargets = (cluster: ClusterState, candidate: KubeObject): Target[] =>
  listFailingDependencies(cluster, candidate).map(toTarget);
function listFailingDependencies(cluster: ClusterState, candidate: KubeObject): readonly KubeObject[] {
  const result = findDependencyErrors(cluster, candidate, failedCallKinds);
  return result === undefined || 'is' in result
    ? []
    : result.errors.flatMap(({ dependency }) => dependency.workloads).filter((workload) => workload !== candidate);
}

/** Proxies call pod IPs taken from a Service, so the Service can be the cause even if no log mentions it. */
const listSelectingServices = (cluster: ClusterState, candidate: KubeObject): Target[] =>
  listVisibleServices(cluster)
    .filter(
      (service) =>
        service.metadata.namespace === candidate.metadata.namespace &&
        listBackendWorkloads(cluster, service).includes(candidate),
    )
    .map(toTarget);

/** A connection pooler or gateway can stay ready and log nothing while its backend is down. */
const listUnhealthyDependencies = (cluster: ClusterState, candidate: KubeObject): Target[] =>
  getDependencyEdges(cluster, candidate)
    .flatMap(({ destination }) =>
      destination.to === 'service' ? listBackendWorkloads(cluster, destination.service) : [],
    )
    .filter((workload) => {
      const viewResult = workload === candidate ? undefined : getWorkloadView(cluster, workload);
      return viewResult?.is === 'found' && viewResult.view.problems.length > 0;
    })
    .map(toTarget);

/** In a chain of failing calls, only the last workload, which has no failing dependencies, is reported. */
function hasDeeperCause(cluster: ClusterState, candidate: KubeObject): boolean {
  const chain = new Set([candidate]);
  for (const workload of chain)
    for (const dependency of listFailingDependencies(cluster, workload)) chain.add(dependency);
  return [...chain]
    .slice(1)
    .some((workload) => listFailingDependencies(cluster, workload).length === 0 && isStablyReady(cluster, workload));
}

/** Whether all pods of a workload have been ready for longer than its clients back off. */
export function isStablyReady(cluster: ClusterState, candidate: KubeObject): boolean {
  const viewResult = getWorkloadView(cluster, candidate);
  if (viewResult.is !== 'found' || viewResult.view.problems.length > 0 || viewResult.view.pods.length === 0)
    return false;
  return viewResult.view.pods.every((pod) => {
    const readySeconds =
      ageSeconds(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime, cluster.at) ?? 0;
    return isReady(pod) && readySeconds > minReadySeconds;
  });
}
