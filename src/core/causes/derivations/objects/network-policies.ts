import { Json } from '../../../../contracts/common/json.ts';
import type { Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { TransportProtocol } from '../../../actions/objects/define.ts';
import type { AllowedTraffic } from '../../../actions/objects/network-policies.ts';
import { parsePods } from '../../../model/cluster-state/parse.ts';
import { findCallerErrors } from '../../../model/dependencies/caller-errors.ts';
import type { Caller } from '../../../model/dependencies/edges.ts';
import { formatObjectRef } from '../../../model/finding.ts';
import { listDnsServices } from '../../../model/network/dns.ts';
import { listServicePods, listWorkloadSummaries } from '../../../model/network/services.ts';
import {
  type BlockedConnection,
  createNamespaceLabelLookup,
  listConfiguredBlockedConnections,
  listObservedBlockedConnections,
  parseNetworkPolicies,
  resolveTargetPort,
} from '../../../model/network-policies/blocked-connections.ts';
import { findBlockingPolicies, isolatesPod } from '../../../model/network-policies/evaluate.ts';
import type { ClusterState } from '../../../model/types.ts';
import { matchesLabelSelector } from '../../../model/workloads/label-selector.ts';
import { isCallerUnhealthy } from '../../network/address-helpers.ts';
import { policyBlocksDns } from '../../network/policy-blocks-dns.ts';
import { askInteger, askText, defineFix, type Fix, findSubject, getStableLabels } from './define.ts';

function listBlocked({ cluster, analysis: { object } }: DerivationContext): BlockedConnection[] {
  const blocked = [
    ...listConfiguredBlockedConnections(cluster, object.namespace),
    ...listObservedBlockedConnections(cluster, object.namespace),
  ];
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
function isolatesMorePods(
  cluster: ClusterState,
  { subject, direction }: Pick<AllowedTraffic, 'subject' | 'direction'>,
): boolean {
  if (subject === undefined) return false;
  const policies = listPolicies(cluster, subject.namespace);
  return parsePods(listKnown(cluster, 'Pod', subject.namespace))
    .valid.filter(({ metadata }) => matchesLabelSelector({ matchLabels: subject.labels }, metadata.labels))
    .some((pod) => !policies.some((policy) => isolatesPod(policy, pod, direction)));
}

function toFix(cluster: ClusterState, rules: readonly AllowedTraffic[], reason: string): Fix | undefined {
  const allow = [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
  if (allow.length === 0 || allow.some((rule) => isolatesMorePods(cluster, rule))) return undefined;
  return { params: { allow: Json.parse(allow) }, reason };
}

/** Returns a rule for the cluster DNS if the policy blocks it. */
function allowDns(context: DerivationContext): AllowedTraffic[] {
  const { cluster, analysis } = context;
  const policy = findSubject(context);
  if (policy === undefined || policyBlocksDns.analyze(cluster, policy).is !== 'finding') return [];
  const service = listDnsServices(cluster, analysis.object.namespace).find(({ spec }) => spec.selector);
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

// A deny-all policy blocks both DNS and the connections that follow, so either finding needs both kinds of rule.
const allowBlockedTraffic = defineFix(
  ['network-policy.blocks-client', 'network-policy.blocks-dns'],
  'network-policy.set-peers',
  (context) => {
    const { cluster, analysis } = context;
    const blocked = listBlocked(context);
    const isReported = ({ workload }: Caller) =>
      analysis.evidence.some(({ from }) => from === formatObjectRef(workload));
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
  },
);

// An address in a log line is not a reason to open egress to it, so the approver always gives the range.
const allowExternalEgress = defineFix(
  ['network-policy.blocks-external-egress'],
  'network-policy.allow-egress',
  ({ cluster, analysis }) => {
    const { namespace = '' } = analysis.object;
    const { caller, peer } = analysis.facts;
    const workload = listWorkloadSummaries(cluster, namespace).find(({ object }) => object.metadata.name === caller);
    if (workload === undefined) return undefined;
    const subject = { namespace, labels: getStableLabels(workload.object) };
    if (isolatesMorePods(cluster, { subject, direction: 'egress' })) return undefined;
    return {
      params: { labels: subject.labels },
      inputs: [
        askText('cidr', `The address range of ${peer}, such as 203.0.113.7/32`),
        askInteger('port', `The TCP port of ${peer}`),
      ],
      reason: `No rule allows ${caller} to reach ${peer}.`,
    };
  },
);

/** Derives the narrowest rules that allow blocked traffic. */
export const networkPolicyDerivations: readonly Derivation[] = [allowBlockedTraffic, allowExternalEgress];
