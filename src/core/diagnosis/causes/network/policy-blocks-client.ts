import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { NetworkPolicy } from '../../../../contracts/kubernetes/network-policy.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import {
  type BlockedConnection,
  createNamespaceLabelLookup,
  listConfiguredBlockedConnections,
  listObservedBlockedConnections,
} from '../../../evidence/cluster/network-policies/blocked-connections.ts';
import {
  allowsPort,
  getPolicyRules,
  hasExtendedPolicyApis,
  matchesPolicyPeer,
} from '../../../evidence/cluster/network-policies/evaluate.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
  findUnattributedError,
  unreachableKinds,
} from '../../../evidence/graph/caller-errors.ts';
import { type Caller, toCallerTargets } from '../../../evidence/graph/edges.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import { toMetricEvidence } from '../../../evidence/metrics/degraded-workload.ts';
import { compareStrings } from '../../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { allowBlockedTraffic } from '../fixes/network-policies.ts';
import { named } from '../wording.ts';
import { isCallerUnhealthy } from './address-helpers.ts';

/** A policy newer than this counts as a recent change. An older one may block traffic on purpose. */
const newPolicySeconds = 24 * 3600;

/** Picks the blocking policy that comes closest to allowing the traffic, and then the newest. */
function selectPolicyToChange(
  cluster: ClusterState,
  { policies, direction, traffic }: BlockedConnection,
): NetworkPolicy | undefined {
  const getLabels = createNamespaceLabelLookup(cluster);
  const peerPod = direction === 'ingress' ? traffic.from : traffic.to;
  const getDistance = (policy: NetworkPolicy): number => {
    const rules = getPolicyRules(policy, direction);
    const matchesPeer = rules.some(
      ({ peers }) => peers.length > 0 && peers.some((peer) => matchesPolicyPeer(peer, policy, peerPod, getLabels)),
    );
    if (matchesPeer) return 0;
    return rules.some((rule) => rule.ports.length > 0 && allowsPort(rule, traffic.port)) ? 1 : 2;
  };
  return [...policies].sort(
    (a, b) =>
      getDistance(a) - getDistance(b) ||
      compareStrings(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? '') ||
      compareStrings(a.metadata.name, b.metadata.name),
  )[0];
}

/** Whether the caller's pods were all created after the policy and are unaffected by it. */
function hasAlwaysRunWithPolicy(cluster: ClusterState, { metadata }: KubeObject, caller: Caller): boolean {
  const viewResult = getWorkloadView(cluster, caller.workload);
  const createdAt = metadata.creationTimestamp ?? '';
  return (
    viewResult.is === 'found' &&
    viewResult.view.pods.every((pod) => (pod.metadata.creationTimestamp ?? '') > createdAt) &&
    areCallersUnaffected(cluster, [caller])
  );
}

/** Falls back to errors without an address, which many client libraries log, and then to degraded metrics. */
function findIndirectEvidence(cluster: ClusterState, { workload }: Caller): Evidence[] {
  const viewResult = getWorkloadView(cluster, workload);
  if (viewResult.is !== 'found') return [];
  const signal = findUnattributedError(cluster, viewResult.view);
  if (signal !== undefined) return [{ from: signal.from, message: signal.line }];
  return toMetricEvidence(viewResult.view, getDegradation(cluster, viewResult.view).symptoms).slice(0, 1);
}

const listBlockedByPolicy = (cluster: ClusterState, name: string, namespace: string | undefined): BlockedConnection[] =>
  listConfiguredBlockedConnections(cluster).filter((connection) =>
    isAttributedTo(cluster, connection, name, namespace),
  );

function isAttributedTo(
  cluster: ClusterState,
  blocked: BlockedConnection,
  name: string,
  namespace: string | undefined,
): boolean {
  const policy = selectPolicyToChange(cluster, blocked);
  return policy?.metadata.name === name && policy.metadata.namespace === namespace;
}

/**
 * Detects a NetworkPolicy that blocks a workload from a Service it depends on. Default-deny policies are normal, so
 * this requires an affected caller or a new policy.
 */
export const policyBlocksClient = defineCause({
  id: 'network-policy.blocks-client',
  title: 'NetworkPolicy blocks traffic from a workload to a Service',
  summary: 'blocks a workload from a Service that it calls',
  describe: ({ caller, service }) => ({
    title: named`NetworkPolicy blocks ${caller} from Service ${service}`,
    summary: named`does not allow the calls of ${caller} to Service ${service}`,
  }),
  kinds: ['NetworkPolicy'],
  requiredKinds: ['NetworkPolicy', 'Namespace', 'Service', 'Pod', 'APIService'],
  facts: { direction: z.enum(['ingress', 'egress']), service: z.string(), caller: z.string() },
  recommendations: ['network-policy.set-peers'],
  followUpQueries: (cluster, { metadata }) =>
    buildCallerLogQueries(
      cluster,
      listBlockedByPolicy(cluster, metadata.name, metadata.namespace).map((connection) => connection.caller),
    ),
  detect(cluster, candidate) {
    const block = findClientBlock(cluster, candidate);
    if (block === undefined) return { is: 'healthy' };
    const { blocked, strongest } = block;
    const { caller, service, traffic, direction, errors, failures, unhealthy } = strongest;
    const port = `${traffic.port.protocol} ${traffic.port.number}`;
    const evidence: Evidence[] = [
      {
        from: citeObject(candidate),
        message: `no ${direction} rule allows this ${direction === 'ingress' ? 'client' : 'destination'}`,
      },
      {
        from: citeObject(caller.workload),
        message: `calls ${service.metadata.name} (${caller.edge.location} = ${caller.edge.address.text}) on target port ${port}`,
      },
      ...errors,
      ...(errors.length > 0 ? [] : failures),
    ];
    const peerPod = direction === 'ingress' ? traffic.from : traffic.to;
    const labels = Object.entries(peerPod.metadata.labels ?? {})
      // Omit labels that vary by release, replica or topology.
      .filter(([key]) => !/-hash$|revision|pod-name$|pod-index$|managed-by$|version$|chart$|^topology\./.test(key))
      .map(([key, value]) => `${key}=${value}`)
      .join(',');
    const namespaceSuffix =
      peerPod.metadata.namespace === candidate.metadata.namespace ? '' : ` in namespace ${peerPod.metadata.namespace}`;
    return createFinding({
      view: candidate,
      confidence: errors.length > 0 || unhealthy ? 'confirmed' : 'likely',
      evidence,
      facts: { direction, service: service.metadata.name, caller: caller.workload.metadata.name },
      recommendations: [
        {
          id: 'network-policy.set-peers',
          message: `Allow ${direction} ${direction === 'ingress' ? 'from' : 'to'} pods with ${labels}${namespaceSuffix} on ${port} in ${candidate.metadata.name}`,
        },
      ],
      affects: toCallerTargets(blocked.map((connection) => connection.caller)),
    });
  },
  fixes: [
    {
      action: 'network-policy.set-peers',
      derive: (context) =>
        allowBlockedTraffic(context, (policy) => findClientBlock(context.cluster, policy)?.strongest.caller.workload),
    },
  ],
});

/** Finds the connections that a policy blocks, and the one that best shows an impact, if any does. */
function findClientBlock(cluster: ClusterState, candidate: KubeObject) {
  const { name, namespace } = candidate.metadata;
  const configured = listBlockedByPolicy(cluster, name, namespace);
  const isKnown = ({ caller }: BlockedConnection) =>
    configured.some((connection) => connection.caller.workload === caller.workload);
  const observed = listObservedBlockedConnections(cluster).filter(
    (connection) => isAttributedTo(cluster, connection, name, namespace) && !isKnown(connection),
  );
  const blocked = [...configured, ...observed];
  if (blocked.length === 0) return undefined;
  const age = ageSeconds(candidate.metadata.creationTimestamp, cluster.at);
  const isNew = age !== undefined && age < newPolicySeconds;
  const assessed = blocked.map((connection) => ({
    ...connection,
    errors: findCallerErrors(cluster, [connection.caller], unreachableKinds),
    failures: findIndirectEvidence(cluster, connection.caller),
    unhealthy: isCallerUnhealthy(cluster, connection.caller),
  }));
  const findLikelyAffected = () =>
    assessed.find((connection) => connection.unhealthy) ??
    assessed.find((connection) => connection.failures.length > 0) ??
    (isNew ? assessed.find((connection) => !hasAlwaysRunWithPolicy(cluster, candidate, connection.caller)) : undefined);
  const strongest =
    assessed.find((connection) => connection.errors.length > 0) ??
    (hasExtendedPolicyApis(cluster) ? undefined : findLikelyAffected());
  return strongest && { blocked, strongest };
}
