import type { EvidenceQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { listServicePods } from '../../../evidence/cluster/network/services.ts';
import { buildLogQueries, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import { type Caller, listConfiguredCallers } from '../../../evidence/graph/edges.ts';
import { listRecentSignals } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { forService, parseService } from './service-helpers.ts';

const maxQueriedPods = 3;

/** Detects traffic that is dropped because `internalTrafficPolicy` is Local and the caller's node has no endpoint. */
export const noLocalEndpoints = defineCause({
  id: 'service.no-local-endpoints',
  title: 'Service with internalTrafficPolicy Local has no endpoints on a client node',
  summary: 'only routes within a node, and has no pod on the node of a client',
  kinds: ['Service'],
  requiredKinds: ['Service', 'Pod'],
  facts: {},
  recommendations: ['service.set-traffic', 'workload.set-scheduling'],
  followUpQueries(cluster, candidate): EvidenceQuery[] {
    const service = parseService(candidate);
    const remoteCallers = service === undefined ? [] : findRemoteCallers(cluster, service);
    return remoteCallers
      .slice(0, maxQueriedPods)
      .flatMap(({ pod }) =>
        buildLogQueries(pod, true).flatMap((query) => (query.previous ? [] : [{ verb: 'logs', ...query }])),
      );
  },
  detect: forService((cluster, service) => {
    const remoteCallers = findRemoteCallers(cluster, service);
    const unreadyPods = remoteCallers.flatMap((remote) => (isReady(remote.pod) ? [] : [citeObject(remote.pod)]));
    const errors = remoteCallers.flatMap((remote) => findConnectionError(cluster, service, remote));
    if (errors.length === 0) return { is: 'healthy' };
    const { name } = service.metadata;
    return createFinding({
      view: service,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(service),
          message: 'internalTrafficPolicy Local: clients can only reach pods on their own node',
        },
        ...errors.slice(0, 2),
        ...unreadyPods
          .slice(0, 2)
          .map((from) => ({ from, message: 'is not ready and runs on a node without an endpoint' })),
      ],
      facts: {},
      affects: [...new Set(remoteCallers.map(({ caller }) => caller.workload))].map(toTarget),
      recommendations: [
        { id: 'service.set-traffic', message: `Set internalTrafficPolicy of ${name} to Cluster` },
        {
          id: 'workload.set-scheduling',
          message: `Run ${name} on every client node, for example as a DaemonSet`,
        },
      ],
    });
  }),
  fixes: [
    {
      action: 'service.set-traffic',
      derive: () => ({
        params: { internalTrafficPolicy: 'Cluster' },
        source: 'default',
        reason: 'The Service has ready pods, but not on the nodes of the failing clients.',
      }),
    },
  ],
});

interface RemoteCaller {
  caller: Caller;
  pod: Pod;
}
/** Finds caller pods on nodes where the Service has no ready pod. */
function findRemoteCallers(cluster: ClusterState, service: Service): RemoteCaller[] {
  if ((service.spec as { internalTrafficPolicy?: unknown }).internalTrafficPolicy !== 'Local') return [];
  const selectedPods = listServicePods(cluster, service);
  const nodes = new Set(
    (selectedPods.is === 'found' ? selectedPods.pods : []).filter(isReady).map(({ spec }) => spec.nodeName),
  );
  if (nodes.size === 0) return [];
  return listConfiguredCallers(cluster, service).flatMap((caller) => {
    const viewResult = getWorkloadView(cluster, caller.workload);
    const pods = viewResult.is === 'found' ? viewResult.view.pods : [];
    return pods
      .filter(({ spec }) => spec.nodeName !== undefined && !nodes.has(spec.nodeName))
      .map((pod) => ({ caller, pod }));
  });
}

function findConnectionError(cluster: ClusterState, service: Service, { caller, pod }: RemoteCaller): Evidence[] {
  const viewResult = getWorkloadView(cluster, caller.workload);
  if (viewResult.is !== 'found') return [];
  const kinds = ['connection-refused', 'timed-out', 'connection-lost'] as const;
  const signals = listRecentSignals(cluster, viewResult.view, kinds).filter(
    (signal) => signal.pod === pod.metadata.name,
  );
  const signal = signals.find(({ host }) => {
    const destination =
      host === undefined ? undefined : resolveAddress(cluster, { text: host, host }, pod.metadata.namespace);
    return (
      host === undefined ||
      (destination?.to === 'service' && destination.service.metadata.name === service.metadata.name)
    );
  });
  return signal === undefined ? [] : [{ from: signal.from, message: signal.line }];
}
