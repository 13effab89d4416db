// What failing pods have in common and healthy ones lack: where they run, what they run, and when they started.

import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { toTargetKey } from '../../format.ts';
import { memoizeByState } from '../../state/list-cache.ts';
import { asRecord, parseNodes } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { getPodOwner } from '../nodes/node-pods.ts';
import { zoneLabels } from '../scheduling/filters.ts';
import { listContainers } from './pod-state.ts';

/** Something that every failing pod has, and no healthy one. */
export interface SharedTrait {
  kind: 'node' | 'zone' | 'node-image' | 'revision' | 'image' | 'start-time';
  /** Completes "the pods ...". */
  claim: string;
  evidence: Evidence;
  /** The node, if the trait is one. */
  target?: Target;
  /**
   * The probability that such a trait would set apart as many pods picked at random, from 0 to 1. It is 1 for one
   * failing pod of two. For a zone or node image, nodes are counted instead, because the pods of a node share both.
   */
  chance: number;
}

/** Whether a trait is unlikely enough to be worth showing. A plan needs a much smaller `chance`. */
export const isTelling = ({ chance }: SharedTrait): boolean => chance < 0.4;

interface Groups<T> {
  failing: readonly T[];
  healthy: readonly T[];
}
type Match = Omit<SharedTrait, 'evidence'>;
type Attribute<T> = [kind: SharedTrait['kind'], label: string, read: (item: T) => unknown];

const readLabel =
  (...names: string[]) =>
  ({ metadata }: Node | Pod) =>
    names.map((name) => metadata.labels?.[name]).find(Boolean);
const readNodeInfo = (field: string) => (node: Node) => asRecord(node.status?.nodeInfo)[field];

/** The labels of EKS, Karpenter, GKE and AKS. */
const poolLabels = [
  'eks.amazonaws.com/nodegroup',
  'karpenter.sh/nodepool',
  'cloud.google.com/gke-nodepool',
  'kubernetes.azure.com/agentpool',
];
const nodeAttributes: Attribute<Node>[] = [
  ['zone', 'in zone', readLabel(...zoneLabels)],
  ['node-image', 'on nodes with the architecture', readNodeInfo('architecture')],
  ['node-image', 'on nodes with the OS image', readNodeInfo('osImage')],
  ['node-image', 'on nodes with kernel', readNodeInfo('kernelVersion')],
  ['node-image', 'on nodes with the runtime', readNodeInfo('containerRuntimeVersion')],
  ['node-image', 'on nodes with kubelet', readNodeInfo('kubeletVersion')],
  ['node-image', 'on the instance type', readLabel('node.kubernetes.io/instance-type')],
  ['node-image', 'in the node pool', readLabel(...poolLabels)],
];
const codeAttributes: Attribute<Pod>[] = [
  ['revision', 'the revision with the hash', readLabel('pod-template-hash', 'controller-revision-hash')],
  ['image', 'the image', (pod) => listContainers(pod).find(({ init }) => !init)?.status.imageID],
];

/** Pods that started within this time of each other belong to one rollout or restart. */
const minStartGapSeconds = 120;

/**
 * Finds what all failing pods have and the healthy ones lack, least likely by chance first. The pods can belong to
 * several workloads. Revisions, images and start times are compared only with healthy pods of the failing workloads.
 */
export function findSharedTraits(
  cluster: ClusterState,
  failing: readonly Pod[],
  healthy: readonly Pod[],
): SharedTrait[] {
  const [first] = failing;
  if (first === undefined || healthy.length === 0) return [];
  const toOwnerKey = (pod: Pod) => toTargetKey(getPodOwner(pod));
  const owners = new Set(failing.map(toOwnerKey));
  const replicas = { failing, healthy: healthy.filter((pod) => owners.has(toOwnerKey(pod))) };
  const subject =
    failing.length === 1
      ? 'the only failing pod'
      : `all ${failing.length} failing pods${owners.size > 1 ? ` of ${owners.size} workloads` : ''}`;
  const describe =
    ({ length }: readonly Pod[]) =>
    (trait: Match): SharedTrait => ({
      ...trait,
      evidence: {
        from: citeObject(trait.target ?? first),
        message: `${subject} ${trait.claim}, unlike the ${length === 1 ? 'healthy pod' : `${length} healthy pods`}`,
      },
    });
  const verb = failing.length === 1 ? 'runs' : 'run';
  return [
    ...comparePlaces(cluster, { failing, healthy }, verb).map(describe(healthy)),
    ...[...compareValues(replicas, codeAttributes, verb), ...compareStarts(replicas)].map(describe(replicas.healthy)),
  ].sort((a, b) => a.chance - b.chance);
}

const indexNodes = memoizeByState((cluster) => {
  const listed = cluster.list('Node', undefined);
  const nodes = listed.is === 'found' ? parseNodes(listed.objects).valid : [];
  return new Map<string | undefined, Node>(nodes.map((node) => [node.metadata.name, node]));
});

function comparePlaces(cluster: ClusterState, pods: Groups<Pod>, verb: string): Match[] {
  const listNodes = (group: readonly Pod[]) => [
    ...new Set(group.map(({ spec }) => indexNodes(cluster).get(spec.nodeName))),
  ];
  const [failing, healthy] = [listNodes(pods.failing), listNodes(pods.healthy)];
  const target = { kind: 'Node', name: pods.failing[0]?.spec.nodeName ?? '' };
  return [
    ...compareValues(pods, [['node', 'on node', ({ spec }) => spec.nodeName]], verb).map((item) => ({
      ...item,
      target,
    })),
    ...(failing.every((node) => node !== undefined) && healthy.every((node) => node !== undefined)
      ? compareValues({ failing, healthy }, nodeAttributes, verb)
      : []),
  ];
}

function compareValues<T>({ failing, healthy }: Groups<T>, attributes: readonly Attribute<T>[], verb: string): Match[] {
  return attributes.flatMap(([kind, label, read]) => {
    const [value, ...rest] = new Set(failing.map(read));
    if (typeof value !== 'string' || value === '' || rest.length > 0) return [];
    const others = Map.groupBy(healthy, read);
    // A value that is not reported is not known to differ.
    if (others.has(value) || !others.keys().some(Boolean)) return [];
    const alike = [...others.values()].filter(({ length }) => length === failing.length).length;
    return { kind, claim: `${verb} ${label} ${value}`, chance: computeChance(1 + alike, { failing, healthy }) };
  });
}

/** Uses the start of the pod, because a container that crashes has always started last. */
function compareStarts(pods: Groups<Pod>): Match[] {
  const listStarts = (group: readonly Pod[]) => group.flatMap(({ status }) => parseInstant(status?.startTime) ?? []);
  const [failing, healthy] = [listStarts(pods.failing).sort(), listStarts(pods.healthy).sort()];
  if (failing.length < pods.failing.length || healthy.length < pods.healthy.length) return [];
  const precedes = (earlier: Instant | undefined, later: Instant | undefined) =>
    earlier !== undefined && later !== undefined && secondsBetween(earlier, later) >= minStartGapSeconds;
  // Both the oldest and the newest pods would count.
  const match = { kind: 'start-time', chance: computeChance(2, pods) } as const;
  if (precedes(failing.at(-1), healthy[0])) return [{ ...match, claim: `started before ${healthy[0]}` }];
  return precedes(healthy.at(-1), failing[0]) ? [{ ...match, claim: `started at or after ${failing[0]}` }] : [];
}

/** Divides the selections that would show a trait by all ways to select that many failing items. */
export function computeChance(selections: number, { failing, healthy }: Groups<unknown>): number {
  const ways = failing.reduce<number>((product, _, index) => (product * (healthy.length + index + 1)) / (index + 1), 1);
  return Math.min(1, selections / ways);
}
