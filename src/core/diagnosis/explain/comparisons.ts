// Other pods can show that a fault is not in a workload: its neighbors fail too, or one of its replicas works.

import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { isImposed } from '../../evidence/cluster/pods/failure-signature.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { listProbeFailures } from '../../evidence/cluster/probes/container-probes.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { toEventEvidence } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { getCause } from '../causes/registry.ts';
import { failureStartsHere, workloadsFailTogether } from '../causes/requests/registry.ts';
import { findFailedCall, type RuleResult } from '../graph/component.ts';
import type { SharedFailure, Workload } from '../graph/workload.ts';
import { addEvidence } from '../hypothesis.ts';
import { type Explanation, toResult } from './explanation.ts';
import { addLeads, listFailingReplicas } from './leads.ts';
import { compareReplicas, hasNewerConfiguration } from './replicas.ts';

/** Says what other pods show about a failure, if that contradicts what the rules say about its workload. */
export function explainByComparison(cluster: ClusterState, workload: Workload): RuleResult | undefined {
  const shared = findFailureOfNode(workload);
  return shared ? toResult(explainBySharedNode(cluster, workload, shared)) : explainByReplica(cluster, workload);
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
