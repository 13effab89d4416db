// Other pods can show that a fault is not in a workload: its neighbors fail too, or its replicas work elsewhere.

import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { isImposed, listFailureSignatures } from '../../evidence/cluster/pods/failure-signature.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { computeChance, findSharedTraits } from '../../evidence/cluster/pods/shared-traits.ts';
import { listProbeFailures } from '../../evidence/cluster/probes/container-probes.ts';
import { listHealthyPods } from '../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { toEventEvidence } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { imageWrongPlatform } from '../causes/container/image-wrong-platform.ts';
import { getCause } from '../causes/registry.ts';
import { failureStartsHere, workloadsFailTogether } from '../causes/requests/registry.ts';
import { findFailedCall, type RuleResult } from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { hasOwnCause } from '../graph/source.ts';
import { isWorkload, type SharedFailure, type Workload } from '../graph/workload.ts';
import { addEvidence } from '../hypothesis.ts';
import { type Explanation, toResult } from './explanation.ts';
import { addLeads, listFailingReplicas } from './leads.ts';
import { compareReplicas, hasNewerConfiguration } from './replicas.ts';

/** Says what other pods show about a failure, if that contradicts what the rules say about its workload. */
export function explainByComparison(graph: Graph, workload: Workload): RuleResult | undefined {
  const shared = findFailureOfNode(workload);
  if (shared !== undefined) return toResult(explainBySharedNode(graph.cluster, workload, shared));
  return explainByKindOfNode(graph, workload) ?? explainByReplica(graph.cluster, workload);
}

/** Failing pods that were picked at random would be set apart by their nodes less often than this. */
const maxChance = 0.15;

/** Whether some pods of a workload start and then fail, while others of the same revision work. */
const failsInPart = ({ view, results }: Workload): boolean =>
  view.kind !== 'DaemonSet' &&
  view.olderPods.length === 0 &&
  view.problems.length > 0 &&
  view.problems.every(({ symptom }) => symptom === 'crash' || symptom === 'not-ready') &&
  listHealthyPods(view).length > 0 &&
  // That rule has compared the nodes already, and knows the reason.
  !results.some(({ analysis }) => analysis.analyzer === imageWrongPlatform.id);

/** Reports the workloads whose pods fail only on nodes of one kind, such as those with a new image, as one finding. */
function explainByKindOfNode(graph: Graph, workload: Workload): RuleResult | undefined {
  if (!failsInPart(workload)) return undefined;
  const { cluster } = graph;
  const getOutcome = ({ view }: Workload) => listFailureSignatures(cluster, view)[0]?.outcome;
  const alike = graph.reported.map((resource) => graph.get(resource)).filter(isWorkload);
  const groups = alike
    .filter((other) => failsInPart(other) && getOutcome(other) === getOutcome(workload))
    .map(({ view }) => ({ failing: view.problems.map(({ pod }) => pod), healthy: listHealthyPods(view) }));
  const failing = groups.flatMap((group) => group.failing);
  const nodes = [...new Set(failing.flatMap(({ spec }) => spec.nodeName ?? []))].sort();
  const targets = nodes.map((name) => ({ kind: 'Node', name }));
  const chance = groups.reduce((product, group) => product * computeChance(1, group), 1);
  const traits = findSharedTraits(
    cluster,
    failing,
    groups.flatMap(({ healthy }) => healthy),
  ).filter(({ kind }) => kind === 'node-image');
  const [[trait], [target]] = [traits, targets];
  // One workload on one node shows nothing about the kind of that node.
  if (trait === undefined || target === undefined || chance > maxChance || groups.length + nodes.length < 3)
    return undefined;
  if (targets.some((node) => hasOwnCause(graph.get(node)))) return undefined;
  const advice = `Stop adding nodes like ${nodes.slice(0, maxNames).join(', ')}, and move the failing pods to the other nodes. A change to the workloads is only a stopgap`;
  const others = traits.slice(1).map(({ claim }) => claim);
  const result = toResult({
    cause: workloadsFailTogether,
    object: target,
    title: `Pods fail only if they ${trait.claim}`,
    confidence: 'likely',
    evidence: [{ ...trait.evidence, ...(others.length > 0 && { note: `they also ${others.join('; they ')}` }) }],
    facts: {},
    recommendations: [{ id: 'escalate', message: advice }],
  });
  const own = workload.results.flatMap(({ analysis }) => analysis.evidence.slice(0, 1));
  const analysis = addEvidence(result.analysis, own);
  const leads = targets.slice(0, maxNames).map((node) => ({ option: { id: 'node.cordon', target: node, params: {} } }));
  return addLeads({ ...result, analysis }, leads);
}

/** A fault that all pods would share is not the cause if one of them works. Its error still says how the others fail. */
function explainByReplica(cluster: ClusterState, workload: Workload): RuleResult | undefined {
  const own = workload.results.find(({ analysis }) => getCause(analysis.analyzer)?.affectsEveryPod);
  const replicas = own && compareReplicas(cluster, workload);
  if (!replicas || hasNewerConfiguration(cluster, workload, replicas.working)) return undefined;
  const { name } = workload.view;
  const result = toResult({
    cause: failureStartsHere,
    object: workload.resource,
    title: `${name} has a pod that fails, while an identical one works`,
    confidence: 'weak',
    evidence: [],
    facts: {},
    recommendations: [{ id: 'escalate', message: `Compare the pods of ${name}: their nodes, volumes and start times` }],
  });
  const analysis = addEvidence(result.analysis, own.analysis.evidence);
  return addLeads({ ...result, analysis }, listFailingReplicas(cluster, workload));
}

/** Returns the failure that a workload shares with its neighbors, unless its errors already say what else they share. */
export function findFailureOfNode(workload: Workload): SharedFailure | undefined {
  const shared = workload.sharedFailure;
  return shared && isImposed(shared.signature) && findFailedCall(workload)?.callee === undefined ? shared : undefined;
}

const maxNames = 3;

/** Says which workloads fail like one that they have no link to. */
function describeNeighbors({ view }: Workload, { nodes, neighbors }: SharedFailure): Evidence {
  const names = neighbors.slice(0, maxNames).map((neighbor) => neighbor.view.name);
  const more = neighbors.length > maxNames ? ` and ${neighbors.length - maxNames} more` : '';
  return {
    from: citeObject({ kind: 'Node', name: nodes[0] ?? '' }),
    message: `${names.join(', ')}${more} began to fail in the same way as ${view.name} and at the same time, although they were not changed and do not call it`,
  };
}

/** Names what the workloads that fail together share. Several nodes are unlikely to have the fault themselves. */
function explainBySharedNode(cluster: ClusterState, workload: Workload, shared: SharedFailure): Explanation {
  const { nodes, signature } = shared;
  const [name = ''] = nodes;
  const hosts = listSharedHosts(cluster, [workload, ...shared.neighbors]);
  const advice =
    nodes.length === 1
      ? `Check the CPU, memory, disk and network of ${name}, and which of its pods uses the most`
      : `Check what ${nodes.join(', ')} have in common, such as their load, zone or network`;
  const sentences = [
    advice,
    hosts.length > 0 && `They also all call ${hosts.join(', ')}`,
    shared.hidesRelease &&
      `The latest release of ${workload.view.name} has never worked, so undo it if it still fails after the others recover`,
  ];
  return {
    cause: workloadsFailTogether,
    object: nodes.length === 1 ? { kind: 'Node', name } : workload.resource,
    title: `Unrelated workloads fail together on ${nodes.length === 1 ? `node ${name}` : `${nodes.length} nodes`}`,
    confidence: 'possible',
    evidence: [describeNeighbors(workload, shared), quoteOutcome(cluster, signature)],
    facts: {},
    recommendations: [{ id: 'escalate', message: sentences.filter(Boolean).join('. ') }],
  };
}

function quoteOutcome(cluster: ClusterState, { pod, exitCode }: SharedFailure['signature']): Evidence {
  if (exitCode !== undefined)
    return { from: citeObject(pod), message: `was ended by a signal, with exit code ${exitCode}` };
  const [failure] = listContainers(pod)
    .map((container) => listProbeFailures(cluster, container))
    .flatMap((found) => ('is' in found ? [] : found));
  return failure ? toEventEvidence(failure.event) : { from: citeObject(pod), message: 'does not answer its probes' };
}

function listSharedHosts(cluster: ClusterState, workloads: readonly Workload[]): string[] {
  const [first = [], ...others] = workloads.map(({ object }) =>
    getDependencyEdges(cluster, object).map(({ address }) => address.host),
  );
  return [...new Set(first)].filter((host) => others.every((hosts) => hosts.includes(host))).slice(0, maxNames);
}
