import type { EvidenceQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { isServiceProxy, listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { forWorkload, getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import { parseLogEntries, summarizeEntry } from '../../../evidence/logs/entries.ts';
import { foldEntries } from '../../../evidence/logs/pattern.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { listFailureSignals } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { nodeDaemonStopped } from './node-daemons.ts';
import { groupConnectionErrorsByNode, type NodeConnectionError } from './node-errors.ts';

const maxComparedPods = 3;
/** Occasional rule sync errors are normal. */
const minProxyErrors = 5;

/** Requests the logs of the node's proxy and of replicas on other nodes, to distinguish node from workload problems. */
function getComparisonLogQueries(cluster: ClusterState, node: string): EvidenceQuery[] {
  const errors = groupConnectionErrorsByNode(cluster).get(node) ?? [];
  if (errors.length === 0) return [];
  const pods = [
    ...errors.flatMap(({ podsOnOtherNodes }) => podsOnOtherNodes.slice(0, 1)).slice(0, maxComparedPods),
    ...listProxyPods(cluster, node),
  ];
  return pods.flatMap((pod) =>
    buildLogQueries(pod, true).flatMap((query) => (query.previous ? [] : [{ verb: 'logs', ...query }])),
  );
}

/** Finds Service connection errors logged only on this node. Requires two errors, or one plus a proxy error. */
function findNodeSpecificLogErrors(cluster: ClusterState, node: string): { lines: Evidence[]; affected: Target[] } {
  const byNode = groupConnectionErrorsByNode(cluster);
  const others = [...byNode].flatMap(([name, errors]) => (name === node ? [] : errors));
  const localized = (byNode.get(node) ?? []).filter(
    (error) => others.every(({ service }) => service !== error.service) && hasReplicaLogs(cluster, error),
  );
  const proxyErrors =
    localized.length === 0 ? [] : listProxyPods(cluster, node).flatMap((pod) => findProxyErrors(cluster, pod));
  if (localized.length + proxyErrors.length < 2) return { lines: [], affected: [] };
  return {
    lines: [...localized.map(({ evidence }) => evidence), ...proxyErrors],
    affected: localized.map(({ workload }) => toTarget(workload)),
  };
}

const hasReplicaLogs = (cluster: ClusterState, { podsOnOtherNodes }: NodeConnectionError): boolean =>
  podsOnOtherNodes.some((pod) => cluster.hasLogQuery(pod.metadata));

const listProxyPods = (cluster: ClusterState, node: string): Pod[] => {
  const nodePods = listPodsOnNode(cluster, node);
  return nodePods.is === 'found' ? nodePods.pods.filter(isServiceProxy) : [];
};

function findProxyErrors(cluster: ClusterState, pod: Pod): Evidence[] {
  return buildLogQueries(pod, true).flatMap((query) => {
    const log = cluster.hasLogQuery(pod.metadata) ? cluster.logs(query) : undefined;
    const entries = log?.is === 'found' ? parseLogEntries(log.text, cluster.at) : [];
    const [error] = foldEntries(entries, citeQuery({ verb: 'logs', ...query })).values();
    return error?.severity === 'error' && error.count >= minProxyErrors
      ? { from: error.from, message: summarizeEntry(error.entry) }
      : [];
  });
}

/** Detects a node that cannot reach Services that other nodes can reach. */
export const servicesUnreachable = defineCause({
  id: 'node.services-unreachable',
  title: 'Services are unreachable from this node only',
  summary: 'cannot reach Services that other nodes can reach',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: {},
  recommendations: ['pod.delete', 'escalate'],
  followUpQueries: (cluster, { metadata }) => getComparisonLogQueries(cluster, metadata.name),
  detect: forNode((cluster, { candidate, name }) => {
    const { failing, elsewhere } = findNodeSpecificCheckFailures(cluster, name);
    const { lines: logEvidence, affected } = findNodeSpecificLogErrors(cluster, name);
    if (failing.length + logEvidence.length === 0) return { is: 'healthy' };
    // A stopped proxy is the more specific finding.
    if (nodeDaemonStopped.analyze(cluster, candidate).is === 'finding') return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: failing.length + logEvidence.length > 1 ? 'confirmed' : 'likely',
      evidence: [
        ...[...failing.slice(0, 3), ...elsewhere.slice(0, 1)].map(toCheckEvidence),
        ...logEvidence.slice(0, 4),
      ],
      facts: {},
      causedBy: listProxyDaemonSets(cluster, name),
      affects: affected,
      recommendations: [
        {
          id: 'pod.delete',
          message: `Delete the kube-proxy or network plugin pod on ${name} so that it rebuilds its rules`,
        },
        {
          id: 'escalate',
          message: `Check the Service routing rules on ${name} (iptables, IPVS or the network plugin)`,
        },
      ],
    });
  }),
  fixes: vacateNode,
});

/** Lists the DaemonSets that implement Service routing on the node. */
function listProxyDaemonSets(cluster: ClusterState, node: string): Target[] {
  const nodePods = listPodsOnNode(cluster, node);
  return (nodePods.is === 'found' ? nodePods.pods : []).filter(isServiceProxy).flatMap(({ metadata }) => {
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'DaemonSet');
    if (owner === undefined || metadata.namespace === undefined) return [];
    return [{ kind: owner.kind, namespace: metadata.namespace, name: owner.name }];
  });
}

/** Finds Service checks that fail from this node and pass from another. Empty if any check passes from this node. */
function findNodeSpecificCheckFailures(
  cluster: ClusterState,
  node: string,
): { failing: ExternalCheck[]; elsewhere: ExternalCheck[] } {
  const result = cluster.signals('checks', undefined);
  const empty = { failing: [], elsewhere: [] };
  if (result.is !== 'found') return empty;
  const checks = result.items.filter(({ type, target }) => type !== 'node-service' && target.kind === 'Service');
  const nodeChecks = checks.filter(({ from }) => from?.node === node);
  if (nodeChecks.length === 0 || nodeChecks.some(({ ok }) => ok)) return empty;
  const getTargetKey = ({ target }: ExternalCheck) =>
    `${target.namespace ?? ''}/${target.name ?? ''}:${target.port ?? ''}`;
  const passing = new Map(
    checks.flatMap((check) => (check.ok && check.from?.node !== undefined ? [[getTargetKey(check), check]] : [])),
  );
  const failing = nodeChecks.filter((check) => passing.has(getTargetKey(check)));
  return { failing, elsewhere: failing.flatMap((check) => passing.get(getTargetKey(check)) ?? []) };
}

/** Detects unhealthy kube-proxy or network plugin pods and the workloads that they disconnect. */
export const serviceProxyFailing = defineCause({
  id: 'daemonset.service-proxy-failing',
  title: 'Service proxy or network plugin is failing on some nodes',
  summary: 'fails on some nodes, whose pods need it for their network',
  category: 'inferred',
  kinds: ['DaemonSet'],
  requiredKinds: ['Pod'],
  facts: {},
  recommendations: ['pod.delete', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const unhealthy = view.problems.filter(({ pod }) => isServiceProxy(pod));
    const [first] = unhealthy;
    if (first === undefined) return { is: 'healthy' };
    const nodes = [...new Set(unhealthy.flatMap(({ pod }) => pod.spec.nodeName ?? []))];
    const failing = listFailedServiceChecks(cluster, nodes);
    return createFinding({
      view,
      // A failed check is independent confirmation.
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(first.pod), message: first.message },
        {
          from: citeObject({ kind: 'Node', name: first.pod.spec.nodeName ?? '' }),
          message: `${view.name} is unhealthy on this node${nodes.length > 1 ? ` and ${nodes.length - 1} more` : ''}`,
        },
        ...failing.slice(0, 2).map(toCheckEvidence),
      ],
      facts: {},
      pods: unhealthy.map(({ pod }) => pod),
      affects: [...nodes.map((name) => ({ kind: 'Node', name })), ...listDisconnectedWorkloads(cluster, nodes)],
      recommendations: [
        {
          id: 'pod.delete',
          message: `Fix the error in the logs of ${first.pod.metadata.name}, then delete the failing pods of ${view.name}`,
        },
        { id: 'escalate', message: `Cordon the affected nodes until ${view.name} is running on them` },
      ],
    });
  }),
});

const connectionErrorKinds: readonly LogSignalKind[] = ['connection-refused', 'timed-out', 'lookup-failed'];
/** Lists workloads that fail only on these nodes and log connection errors. */
const listDisconnectedWorkloads = (cluster: ClusterState, nodes: readonly string[]): Target[] =>
  listWorkloadSummaries(cluster, undefined).flatMap(({ object }) => {
    const result = getWorkloadView(cluster, object);
    if (result.is !== 'found' || result.view.problems.length === 0) return [];
    const failsOnlyOnNodes = result.view.problems.every(({ pod }) => nodes.includes(pod.spec.nodeName ?? ''));
    return failsOnlyOnNodes && listFailureSignals(cluster, result.view, connectionErrorKinds).length > 0
      ? [toTarget(object)]
      : [];
  });

function listFailedServiceChecks(cluster: ClusterState, nodes: readonly string[]): ExternalCheck[] {
  const checks = cluster.signals('checks', undefined);
  if (checks.is !== 'found') return [];
  return checks.items.filter(
    ({ ok, target, from }) => !ok && target.kind === 'Service' && nodes.includes(from?.node ?? ''),
  );
}
