// What the kubelet measured when it evicted pods from a node that was low on memory or disk space.

import type { KubeEvent, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { parseQuantity, quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence, Grade } from '../../finding.ts';
import { formatBytes, toObjectKey, toTargetKey } from '../../format.ts';
import { normalizeEvent } from '../../state/events.ts';
import { memoizeByState } from '../../state/list-cache.ts';
import { asRecord, parseEvents, parsePods } from '../../state/parse.ts';
import { type ClusterState, collectedNamespaces } from '../../types.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';
import { getPodOwner } from './node-pods.ts';

/** The resources whose use the kubelet states when it evicts a pod. */
export type MeasuredResource = 'memory' | 'ephemeral-storage';

/** The workload that used the most of a resource, among those that a node evicted for it. */
export interface Consumer {
  node: string;
  owner: Target;
  /** Its evicted pods that still exist. Empty if it used too little to be a possible cause. */
  pods: readonly Pod[];
  container: string;
  evidence: Evidence;
  /** How certain it is that this use caused the pressure. */
  confidence: Grade;
}

/** An eviction, as the status of its pod or its event states it. */
interface Eviction {
  node: string;
  owner: Target;
  message: string;
  pod?: Pod;
}

/** Evicted pods are retained for days. Only recent evictions indicate an ongoing problem. */
const maxAgeSeconds = 3600;
/** A workload that took less of a node than this, beyond its request, may only have been the first to be evicted. */
const minShare = 0.25;
/** A workload that used less than this did not cause the pressure. */
export const minUsageBytes = 2 ** 30;
/** By default, the kubelet evicts pods when this share of a disk is left. */
const defaultDiskThreshold = 0.1;

/** Whether a pod was evicted within the last hour. */
export function isRecentEviction({ metadata, status }: Pod, cluster: ClusterState): boolean {
  if (status?.reason !== 'Evicted') return false;
  const condition = findCondition(status.conditions, 'DisruptionTarget') ?? findCondition(status.conditions, 'Ready');
  const since = condition?.lastTransitionTime ?? status.startTime ?? metadata.creationTimestamp;
  return (ageSeconds(since, cluster.at) ?? 0) <= maxAgeSeconds;
}

const toBytes = (quantity: unknown): number => quantityToNumber(parseQuantity(String(quantity)) ?? 0n);

/** Source: `evictionMessage` in the kubelet's pkg/kubelet/eviction/helpers.go. */
const usagePattern =
  /Container (\S{1,253}) was using (\w{1,20}), (?:request is|which exceeds its request of) (\w{1,20})/g;

const listUsage = ({ message = '' }: { message?: string | undefined }) =>
  [...message.matchAll(usagePattern)].map(([, container = '', used, request]) => ({
    container,
    excess: toBytes(used) - toBytes(request),
  }));

/** Returns how many bytes the pods of some evictions used beyond their requests. */
export const measureExcess = (evictions: readonly { message?: string | undefined }[]): number =>
  evictions.flatMap(listUsage).reduce((sum, { excess }) => sum + excess, 0);

/** Lists the largest evicted consumer of each node that was low on a resource. */
export const listConsumers = memoizeByState((cluster, resource: MeasuredResource): Consumer[] =>
  [...Map.groupBy(listEvictions(cluster, resource), ({ node }) => node)].flatMap(([node, onNode]) => {
    const byOwner = Map.groupBy(onNode, ({ owner }) => toTargetKey(owner));
    const [evictions = []] = [...byOwner.values()].sort((a, b) => measureExcess(b) - measureExcess(a));
    const [first] = evictions;
    const [largest] = evictions.flatMap(listUsage).sort((a, b) => b.excess - a.excess);
    const excess = measureExcess(evictions);
    if (first === undefined || largest === undefined || excess <= 0) return [];
    const capacity = getCapacity(cluster, first, resource);
    const isDominant = capacity > 0 && excess >= minShare * capacity;
    const message = `was using ${formatBytes(excess)} more ${resource} than it requests when node ${node} ran low on it`;
    return {
      node,
      owner: first.owner,
      pods: isDominant || excess >= minUsageBytes ? evictions.flatMap(({ pod }) => pod ?? []) : [],
      container: largest.container,
      evidence: { from: citeObject(first.owner), message },
      confidence: isDominant ? 'confirmed' : 'possible',
    };
  }),
);

/** Lists the recent evictions for a resource. An evicted pod may be deleted at once, which leaves only its event. */
function listEvictions(cluster: ClusterState, resource: MeasuredResource): Eviction[] {
  const listed = cluster.list('Pod', collectedNamespaces);
  const pods = listed.is === 'found' ? parsePods(listed.objects).valid : [];
  const evicted = pods.filter((pod) => isRecentEviction(pod, cluster));
  const keys = new Set(evicted.map(toObjectKey));
  const fromPods = evicted.map((pod) => ({
    node: pod.spec.nodeName ?? '',
    owner: getPodOwner(pod),
    message: pod.status?.message ?? '',
    pod,
  }));
  const siblings = new Map(pods.map((pod) => [toSiblingKey(pod.metadata), pod]));
  const onlyNode = findOnlyEvictingNode(cluster, resource);
  const fromEvents = listRecentEvents(cluster, 'Evicted', resource).flatMap((event) => {
    const target = { kind: 'Pod', namespace: event.metadata.namespace ?? '', name: event.involvedObject?.name ?? '' };
    const node = asRecord(event.source).host || event.reportingInstance || onlyNode;
    if (typeof node !== 'string' || keys.has(toTargetKey(target))) return [];
    const sibling = siblings.get(toSiblingKey(target));
    return {
      node,
      owner: sibling?.metadata.ownerReferences?.length ? getPodOwner(sibling) : target,
      message: event.message ?? '',
    };
  });
  return [...fromPods, ...fromEvents].filter(({ message }) => message.includes(`low on resource: ${resource}`));
}

/** The names of the pods of one controller differ only in their last part. */
const toSiblingKey = ({ namespace, name }: Pick<Pod['metadata'], 'namespace' | 'name'>): string =>
  `${namespace}/${name.replace(/-[a-z\d]{1,10}$/, '')}`;

function listRecentEvents(cluster: ClusterState, reason: string, resource: MeasuredResource): KubeEvent[] {
  const listed = cluster.list('Event', collectedNamespaces);
  const events = listed.is === 'found' ? listed.objects.filter((event) => event.reason === reason) : [];
  return parseEvents(events).valid.filter(
    (event) =>
      event.message?.includes(resource) && (ageSeconds(normalizeEvent(event).last, cluster.at) ?? 0) <= maxAgeSeconds,
  );
}

/** Finds the node of the evictions whose events do not name one. */
function findOnlyEvictingNode(cluster: ClusterState, resource: MeasuredResource): string | undefined {
  const events = listRecentEvents(cluster, 'EvictionThresholdMet', resource);
  const [name, ...others] = new Set(events.map(({ involvedObject }) => involvedObject?.name));
  return others.length === 0 ? name : undefined;
}

/** Returns the bytes that the node of an eviction has, or zero if that is unknown. */
function getCapacity(cluster: ClusterState, { node: name, message }: Eviction, resource: MeasuredResource): number {
  const node = cluster.get({ kind: 'Node', name });
  const capacity = node.is === 'found' ? toBytes(asRecord(asRecord(node.object.status).capacity)[resource]) : 0;
  if (capacity > 0 || resource === 'memory') return capacity;
  return toBytes(/Threshold quantity: (\w{1,20})/.exec(message)?.[1]) / defaultDiskThreshold;
}

/** Finds the node on which one of some pods used up a resource. */
export const findConsumerAmong = (
  cluster: ClusterState,
  pods: readonly Pod[],
  resource: MeasuredResource,
): Consumer | undefined =>
  pods.some((pod) => isRecentEviction(pod, cluster))
    ? listConsumers(cluster, resource).find((consumer) =>
        consumer.pods.some((evicted) => pods.some((pod) => toObjectKey(pod) === toObjectKey(evicted))),
      )
    : undefined;
