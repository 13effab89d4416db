import { Json } from '../../../../contracts/common/json.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listKnown } from '../../../actions/edit.ts';
import { TransportProtocol } from '../../../actions/objects/define.ts';
import type { AllowedTraffic } from '../../../actions/objects/network-policies.ts';
import { listDnsServices } from '../../../evidence/cluster/network/dns.ts';
import { listServicePods } from '../../../evidence/cluster/network/services.ts';
import {
  type BlockedConnection,
  createNamespaceLabelLookup,
  listConfiguredBlockedConnections,
  listObservedBlockedConnections,
  parseNetworkPolicies,
  resolveTargetPort,
} from '../../../evidence/cluster/network-policies/blocked-connections.ts';
import { findDnsBlock } from '../../../evidence/cluster/network-policies/blocked-dns.ts';
import { findBlockingPolicies, isolatesPod } from '../../../evidence/cluster/network-policies/evaluate.ts';
import { matchesLabelSelector } from '../../../evidence/cluster/workloads/label-selector.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { findCallerErrors } from '../../../evidence/graph/caller-errors.ts';
import type { Caller } from '../../../evidence/graph/edges.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { FixContext, FixValues } from '../fix.ts';
import { isCallerUnhealthy } from '../network/address-helpers.ts';
import { findSubject, getStableLabels } from './objects.ts';

function listBlocked({ cluster, analysis: { object } }: FixContext): BlockedConnection[] {
  const blocked = [...listConfiguredBlockedConnections(cluster), ...listObservedBlockedConnections(cluster)];
  return blocked.filter(({ policies }) =>
    policies.some(({ metadata }) => metadata.name === object.name && metadata.namespace === object.namespace),
  );
}

/** Returns the rules that a connection needs. Both ends can block it. */
function allowConnection(
  cluster: ClusterState,
  { caller, service, traffic, direction }: BlockedConnection,
): AllowedTraffic[] {
  const client = { namespace: traffic.from.metadata.namespace ?? '', labels: getStableLabels(caller.workload) };
  const server = { namespace: service.metadata.namespace ?? '', labels: service.spec.selector ?? {} };
  const ports = [{ protocol: TransportProtocol.catch('TCP').parse(traffic.port.protocol), port: traffic.port.number }];
  const ingress: AllowedTraffic = { direction: 'ingress', subject: server, peer: client, ports };
  if (direction === 'ingress') return [ingress];
  const egress: AllowedTraffic = { direction, subject: client, peer: server, ports };
  const ingressPolicies = listPolicies(cluster, server.namespace)
    .filter((policy) => isolatesPod(policy, traffic.to, 'ingress'))
    .map((policy) => ({ ...policy, spec: { ...policy.spec, policyTypes: ['Ingress'] } }));
  return findBlockingPolicies(traffic, ingressPolicies, createNamespaceLabelLookup(cluster))
    ? [egress, ingress]
    : [egress];
}

const listPolicies = (cluster: ClusterState, namespace: string) =>
  parseNetworkPolicies(listKnown(cluster, 'NetworkPolicy', namespace)).valid;

/** A new policy isolates every pod that it selects, so it must select only pods that are isolated already. */
export function isolatesMorePods(
  cluster: ClusterState,
  { subject, direction }: Pick<AllowedTraffic, 'subject' | 'direction'>,
): boolean {
  if (subject === undefined) return false;
  const policies = listPolicies(cluster, subject.namespace);
  return parsePods(listKnown(cluster, 'Pod', subject.namespace))
    .valid.filter(({ metadata }) => matchesLabelSelector({ matchLabels: subject.labels }, metadata.labels))
    .some((pod) => !policies.some((policy) => isolatesPod(policy, pod, direction)));
}

function toFix(cluster: ClusterState, rules: readonly AllowedTraffic[], reason: string): FixValues | undefined {
  const allow = [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
  if (allow.length === 0 || allow.some((rule) => isolatesMorePods(cluster, rule))) return undefined;
  return { params: { allow: Json.parse(allow) }, source: 'linked', reason };
}

/** Returns a rule for the cluster DNS if the policy blocks it. */
function allowDns(context: FixContext): AllowedTraffic[] {
  const { cluster } = context;
  const policy = findSubject(context);
  if (policy === undefined || findDnsBlock(cluster, policy) === undefined) return [];
  const service = listDnsServices(cluster).find(({ spec }) => spec.selector);
  const listed = service && listServicePods(cluster, service);
  const pod = listed?.is === 'found' ? listed.pods[0] : undefined;
  const port = (service && pod && resolveTargetPort(service, 53, pod)?.number) ?? 53;
  // A namespace dump does not show the DNS pods. CoreDNS and kube-dns both carry this label by default.
  const peer = {
    namespace: service?.metadata.namespace ?? 'kube-system',
    labels: service?.spec.selector ?? { 'k8s-app': 'kube-dns' },
  };
  return [
    {
      direction: 'egress',
      peer,
      ports: [
        { protocol: 'UDP', port },
        { protocol: 'TCP', port },
      ],
    },
  ];
}

const isFailing = (cluster: ClusterState, caller: Caller): boolean =>
  isCallerUnhealthy(cluster, caller) || findCallerErrors(cluster, [caller]).length > 0;

/**
 * Allows the traffic of failing workloads. A deny-all policy blocks both DNS and the connections that follow, so either
 * finding needs both kinds of rule.
 *
 * @param findReported - Returns the workload that the finding names. It is allowed even if it shows no errors.
 */
export function allowBlockedTraffic(
  context: FixContext,
  findReported: (policy: KubeObject) => KubeObject | undefined,
): FixValues | undefined {
  const { cluster } = context;
  const policy = findSubject(context);
  const reported = policy && findReported(policy);
  const isReported = ({ workload }: Caller) => reported && formatObjectRef(workload) === formatObjectRef(reported);
  const blocked = listBlocked(context);
  const affected = new Set(
    blocked
      .filter(({ caller }) => isReported(caller) || isFailing(cluster, caller))
      .map(({ caller }) => caller.workload),
  );
  const rules = blocked
    .filter(({ caller }) => affected.has(caller.workload))
    .flatMap((connection) => allowConnection(cluster, connection));
  const others = new Set(
    blocked.flatMap(({ caller: { workload } }) => (affected.has(workload) ? [] : workload.metadata.name)),
  );
  const note = others.size === 0 ? '' : ` These clients show no errors and stay blocked: ${[...others].join(', ')}.`;
  return toFix(
    cluster,
    [...allowDns(context), ...rules],
    `The rules cover only the peers and ports that the affected workloads use.${note}`,
  );
}
