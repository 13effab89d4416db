import ipaddr from 'ipaddr.js';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type {
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../../contracts/kubernetes/network-policy.ts';
import type { ClusterState } from '../../types.ts';
import { type Labels, matchesLabelSelector } from '../workloads/label-selector.ts';

/**
 * Whether an address is inside a NetworkPolicy `ipBlock` and outside its exceptions.
 *
 * Returns true for an unknown address and for IPv6, where a dual-stack pod's other address may match, so that a policy
 * is never blamed without evidence.
 */
export function isInIpBlock(
  ip: string | undefined,
  { cidr, except }: { cidr: string; except?: readonly string[] | null | undefined },
): boolean {
  if (ip === undefined || !ipaddr.IPv4.isValidFourPartDecimal(ip) || cidr.includes(':')) return true;
  const address = ipaddr.IPv4.parse(ip);
  const isInRange = (range: string) => ipaddr.IPv4.isValidCIDR(range) && address.match(ipaddr.IPv4.parseCIDR(range));
  return isInRange(cidr) && !except?.some(isInRange);
}

/** API groups whose policies can allow additional traffic. These policies are not collected. */
const extendedPolicyGroups = /\.(?:cilium\.io|projectcalico\.org|antrea\.io|policy\.networking\.k8s\.io)$/;

/** Whether the cluster supports other policy types, in which case only an observed failure proves a block. */
export function hasExtendedPolicyApis(cluster: ClusterState): boolean {
  const apiServices = cluster.list('APIService', undefined);
  return (
    apiServices.is === 'found' && apiServices.objects.some(({ metadata }) => extendedPolicyGroups.test(metadata.name))
  );
}

/** The direction of traffic relative to the pods that a policy selects. */
export type PolicyDirection = 'ingress' | 'egress';
/** The port on the destination pod. */
export interface DestinationPort {
  number: number;
  name: string | undefined;
  protocol: string;
}
/** A connection between two pods. */
export interface Traffic {
  from: Pod;
  to: Pod;
  port: DestinationPort;
}
/** Returns a namespace's labels, or undefined if they are unknown. */
export type NamespaceLabelLookup = (namespace: string) => Labels;

/** An ingress or egress rule in a direction-independent form. */
export interface NetworkPolicyRule {
  peers: readonly NetworkPolicyPeer[];
  ports: readonly NetworkPolicyPort[];
}

/**
 * Evaluates NetworkPolicies (networking.k8s.io/v1) for a connection. A pod that no policy selects allows all traffic;
 * otherwise at least one rule must allow it. Rules that depend on unknown data are assumed to match.
 *
 * @returns The blocked direction and the policies that isolate the pod, or undefined if the traffic is allowed.
 */
export function findBlockingPolicies(
  traffic: Traffic,
  policies: readonly NetworkPolicy[],
  getLabels: NamespaceLabelLookup,
): { direction: PolicyDirection; policies: NetworkPolicy[] } | undefined {
  // Network plugins treat hostNetwork pods as the node, whose traffic is allowed.
  if (usesHostNetwork(traffic.from) || usesHostNetwork(traffic.to)) return undefined;
  for (const direction of ['egress', 'ingress'] as const) {
    const pod = direction === 'egress' ? traffic.from : traffic.to;
    const isolating = policies.filter((policy) => isolatesPod(policy, pod, direction));
    const isAllowed = isolating.some((policy) =>
      getPolicyRules(policy, direction).some((rule) => allowsTraffic(rule, policy, direction, traffic, getLabels)),
    );
    if (isolating.length > 0 && !isAllowed) return { direction, policies: isolating };
  }
  return undefined;
}

const usesHostNetwork = (pod: Pod): boolean => (pod.spec as { hostNetwork?: unknown }).hostNetwork === true;

/**
 * Whether a policy applies to a pod in a direction. `policyTypes` defaults to Ingress, plus Egress if the policy has
 * egress rules.
 */
export function isolatesPod({ metadata, spec }: NetworkPolicy, pod: Pod, direction: PolicyDirection): boolean {
  const types = spec.policyTypes?.length ? spec.policyTypes : ['Ingress', ...(spec.egress?.length ? ['Egress'] : [])];
  return (
    types.some((type) => type.toLowerCase() === direction) &&
    metadata.namespace === pod.metadata.namespace &&
    matchesLabelSelector(spec.podSelector ?? {}, pod.metadata.labels)
  );
}

/** Returns a policy's rules for one direction. */
export const getPolicyRules = ({ spec }: NetworkPolicy, direction: PolicyDirection): NetworkPolicyRule[] =>
  direction === 'ingress'
    ? (spec.ingress ?? []).map(({ from, ports }) => ({ peers: from ?? [], ports: ports ?? [] }))
    : (spec.egress ?? []).map(({ to, ports }) => ({ peers: to ?? [], ports: ports ?? [] }));

/** An empty list of peers or ports matches everything. */
const allowsTraffic = (
  rule: NetworkPolicyRule,
  policy: NetworkPolicy,
  direction: PolicyDirection,
  { from, to, port }: Traffic,
  getLabels: NamespaceLabelLookup,
): boolean =>
  allowsPort(rule, port) &&
  (rule.peers.length === 0 ||
    rule.peers.some((peer) => matchesPolicyPeer(peer, policy, direction === 'ingress' ? from : to, getLabels)));

/** Whether a rule allows a port, by number, range or name. */
export const allowsPort = ({ ports }: NetworkPolicyRule, destination: DestinationPort): boolean =>
  ports.length === 0 ||
  ports.some(({ protocol, port, endPort }) => {
    if ((protocol ?? 'TCP') !== destination.protocol) return false;
    if (port === undefined || port === null) return true;
    if (typeof port === 'string') return port === destination.name;
    return endPort ? destination.number >= port && destination.number <= endPort : destination.number === port;
  });

/** Whether a pod matches a `from` or `to` entry of a policy rule. */
export function matchesPolicyPeer(
  peer: NetworkPolicyPeer,
  policy: NetworkPolicy,
  pod: Pod,
  getLabels: NamespaceLabelLookup,
): boolean {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  if (ipBlock) return isInIpBlock(pod.status?.podIP, ipBlock);
  const namespace = pod.metadata.namespace ?? '';
  const namespaceMatches = namespaceSelector
    ? matchesNamespace(namespaceSelector, getLabels(namespace), namespace)
    : namespace === policy.metadata.namespace;
  return namespaceMatches && (!podSelector || matchesLabelSelector(podSelector, pod.metadata.labels));
}

/** The API server labels every namespace with its name, so that label is always known. */
const matchesNamespace = (
  selector: NonNullable<NetworkPolicyPeer['namespaceSelector']>,
  labels: Labels,
  name: string,
): boolean => {
  const nameLabel = { 'kubernetes.io/metadata.name': name };
  if (labels !== undefined) return matchesLabelSelector(selector, { ...nameLabel, ...labels });
  const selectorKeys = [
    ...Object.keys(selector.matchLabels ?? {}),
    ...(selector.matchExpressions ?? []).map(({ key }) => key),
  ];
  return selectorKeys.some((key) => !(key in nameLabel)) || matchesLabelSelector(selector, nameLabel);
};
