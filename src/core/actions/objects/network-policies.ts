import { hash } from 'node:crypto';
import * as z from 'zod';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { NetworkPolicy, type NetworkPolicyPeer } from '../../../contracts/kubernetes/network-policy.ts';
import { isolatesPod } from '../../evidence/cluster/network-policies/evaluate.ts';
import { matchesLabelSelector } from '../../evidence/cluster/workloads/label-selector.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../action.ts';
import { editObject, listKnown } from '../edit.ts';
import {
  formatPairs,
  ObjectName,
  PodLabels,
  PortNumber,
  readEditableTarget,
  TransportProtocol,
  toDraft,
} from './define.ts';

const PodGroup = z.strictObject({ namespace: ObjectName, labels: PodLabels });

const AllowedTraffic = z.strictObject({
  direction: z.enum(['ingress', 'egress']),
  /** The isolated pods. Absent means all pods that the target policy selects. */
  subject: PodGroup.optional(),
  peer: PodGroup,
  ports: z
    .array(z.strictObject({ protocol: TransportProtocol, port: PortNumber }))
    .min(1)
    .max(10),
});
/** Traffic to allow between two groups of pods. */
export type AllowedTraffic = z.infer<typeof AllowedTraffic>;

interface NewRule extends Omit<AllowedTraffic, 'peer'> {
  peer: NetworkPolicyPeer;
}

const policyAction = {
  risk: 'critical',
  group: 'network-policies',
  rules: [{ kind: 'NetworkPolicy', verbs: ['patch', 'create'] }],
  changesRelatedObjects: true,
  reads: ['Pod'],
} as const;

const setPeers: Action<{ allow: AllowedTraffic[] }> = {
  ...policyAction,
  id: 'network-policy.set-peers',
  title: 'Allow the blocked traffic in a NetworkPolicy',
  params: z.strictObject({ allow: z.array(AllowedTraffic).min(1).max(30) }),
  build({ allow }, context) {
    const rules = allow.map((traffic) => ({
      ...traffic,
      peer: toPeer(traffic.peer, (traffic.subject ?? context.target).namespace),
    }));
    return draftRules(context, rules, [...new Set(allow.map(describeTraffic))].join('; '));
  },
};

const ExternalEgress = z.strictObject({
  labels: PodLabels,
  cidr: z
    .union([z.cidrv4(), z.cidrv6()])
    .refine((cidr) => Number(cidr.split('/')[1]) >= 8, 'must have a prefix of at least 8 bits'),
  port: PortNumber,
});

const allowEgress: Action<z.infer<typeof ExternalEgress>> = {
  ...policyAction,
  id: 'network-policy.allow-egress',
  title: 'Allow egress to an address range',
  params: ExternalEgress,
  build({ labels, cidr, port }, context) {
    const subject = { namespace: context.target.namespace ?? '', labels };
    const rule: NewRule = {
      direction: 'egress',
      subject,
      peer: { ipBlock: { cidr } },
      ports: [{ protocol: 'TCP', port }],
    };
    return draftRules(context, [rule], `egress to ${cidr} on TCP ${port}`);
  },
};

const toPeer = ({ namespace, labels }: AllowedTraffic['peer'], local: string | undefined): NetworkPolicyPeer => ({
  ...(namespace !== local && { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } } }),
  podSelector: { matchLabels: labels },
});

function describeTraffic({ direction, peer, ports }: AllowedTraffic): string {
  const portList = ports.map(({ protocol, port }) => `${protocol} ${port}`).join(', ');
  return `${direction === 'ingress' ? 'ingress from' : 'egress to'} ${formatPairs(peer.labels)} in ${peer.namespace} on ${portList}`;
}

/** A rule in a policy that also selects other pods would open those too, so such a rule gets its own policy. */
function draftRules(context: ActionContext, rules: readonly NewRule[], traffic: string): ActionDraft | ActionRefusal {
  const found = readEditableTarget(context, ['NetworkPolicy'], NetworkPolicy);
  if ('refused' in found) return found;
  const policy = found.object;
  const pods = parsePods(listKnown(context.cluster, 'Pod', policy.metadata.namespace)).valid;
  const { inline = [], separate = [] } = Object.groupBy(rules, (rule) =>
    selectsOnlySubject(policy, rule, pods) ? 'inline' : 'separate',
  );
  const bySubject = Map.groupBy(separate, ({ subject }) => JSON.stringify(subject));
  const created = [...bySubject.values()].map((group): Write => ({ verb: 'create', object: buildPolicy(group) }));
  const summary = {
    title: `Allow traffic that NetworkPolicy ${policy.metadata.name} blocks`,
    solution: `Allow ${traffic}. Existing rules do not change. Reject this plan if the block is intended.`,
  };
  return toDraft(summary, [editObject(policy, (draft) => appendRules(draft.spec, inline)), ...created]);
}

function selectsOnlySubject(policy: NetworkPolicy, { subject, direction }: NewRule, pods: readonly Pod[]): boolean {
  if (subject === undefined) return true;
  const selectsWholeNamespace = matchesLabelSelector(policy.spec.podSelector ?? {}, {});
  if (selectsWholeNamespace || subject.namespace !== policy.metadata.namespace) return false;
  const isolated = pods.filter((pod) => isolatesPod(policy, pod, direction));
  return (
    isolated.length > 0 &&
    isolated.every(({ metadata }) => matchesLabelSelector({ matchLabels: subject.labels }, metadata.labels))
  );
}

function appendRules(spec: NetworkPolicy['spec'], rules: readonly NewRule[]): void {
  for (const { direction, peer, ports } of rules) {
    if (direction === 'ingress') spec.ingress = [...(spec.ingress ?? []), { from: [peer], ports }];
    else spec.egress = [...(spec.egress ?? []), { to: [peer], ports }];
  }
}

/** Builds a policy from rules that have the same subject. */
function buildPolicy(rules: readonly NewRule[]): NetworkPolicy {
  const subject = rules[0]?.subject;
  const policyTypes = [...new Set(rules.map(({ direction }) => (direction === 'ingress' ? 'Ingress' : 'Egress')))];
  const spec = { podSelector: { matchLabels: subject?.labels }, policyTypes };
  appendRules(spec, rules);
  const name = `mendgate-allow-${hash('sha256', JSON.stringify(spec)).slice(0, 10)}`;
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: subject?.namespace, name },
    spec,
  };
}

/** The actions on NetworkPolicies. They only add rules, each for specific peers and ports. */
export const networkPolicyActions: readonly Action[] = [setPeers, allowEgress];
