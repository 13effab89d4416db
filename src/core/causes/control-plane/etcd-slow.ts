import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { parsePods } from '../../model/cluster-state/parse.ts';
import { createFinding, formatPodRef } from '../../model/finding.ts';
import { findRecentLogLines } from '../../model/logs/search.ts';
import { listPodsOnNode } from '../../model/nodes/node-pods.ts';
import { buildLogQueries } from '../../model/pods/pod-state.ts';
import type { ClusterState } from '../../model/types.ts';
import { defineCause } from '../cause.ts';
import { isControlPlanePod } from './components.ts';
import { findLeaseLoss } from './lease-lost.ts';

/** Requests this slow cause client timeouts. The patterns below are from etcd 3.4 to 3.6. */
const slowSeconds = 1;
const slowRequestPattern =
  /took too long|slow fdatasync|waiting for ReadIndex response|overloaded likely from slow disk/;
const durationPattern = /"took":"((?:\d+m)?[\d.]+)(m?s)"|took too long \(([\d.]+)(m?s)\)/;
/** etcd errors as logged by the API server. */
const etcdClientError = /etcdserver: (?:request timed out|too many requests|leader changed)/;
/** Occasional slow disk writes are normal. */
const minOccurrences = 5;

/** Detects an etcd member that is ready but slow, from its own logs and those of its clients. */
export const etcdSlow = defineCause({
  id: 'etcd.slow',
  title: 'etcd is slow and delays API requests',
  kinds: ['Pod'],
  requiredKinds: ['Pod'],
  facts: {},
  recommendations: ['escalate'],
  followUpQueries: (_, candidate) => {
    const [pod] = isControlPlanePod(candidate, /^(?:etcd|kube-)/) ? parsePods([candidate]).valid : [];
    return pod === undefined ? [] : buildLogQueries(pod, true).map((query) => ({ verb: 'logs', ...query }));
  },
  detect(cluster, candidate) {
    const [pod] = isControlPlanePod(candidate, /^etcd/) ? parsePods([candidate]).valid : [];
    if (pod === undefined) return { is: 'healthy' };
    const slow = findRecentLogLines(
      cluster,
      pod,
      ({ line }) => slowRequestPattern.test(line) && parseDurationSeconds(line) >= slowSeconds,
    );
    const clientPods = listColocatedComponents(cluster, pod);
    const clientErrors = clientPods.flatMap(
      (client) => findRecentLogLines(cluster, client, ({ line }) => etcdClientError.test(line)) ?? [],
    );
    const leaseLosses = clientPods.flatMap((client) => findLeaseLoss(cluster, client) ?? []);
    const isSlow = (slow?.count ?? 0) >= minOccurrences || (slow !== undefined && leaseLosses.length > 0);
    if (!isSlow && clientErrors.every(({ count }) => count < minOccurrences)) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: isSlow ? (clientErrors.length + leaseLosses.length > 0 ? 0.92 : 0.82) : 0.76,
      evidence: [
        ...(slow === undefined
          ? []
          : [{ from: slow.line.from, message: `logged ${slow.count} times recently: ${slow.line.message}` }]),
        ...clientErrors.map(({ line }) => line),
        ...leaseLosses,
        { from: formatPodRef(pod), message: 'is still ready' },
      ],
      facts: {},
      groupKey: 'etcd',
      recommendations: [
        {
          id: 'escalate',
          message:
            'Check the fsync latency of the etcd disk and other writers to it, then the database size and request rate',
        },
      ],
    });
  },
});

/** A warning without a duration is assumed to meet the threshold. */
function parseDurationSeconds(line: string): number {
  const [, json, jsonUnit, plain, plainUnit] = durationPattern.exec(line) ?? [];
  const [text, unit] = [json ?? plain, jsonUnit ?? plainUnit];
  if (text === undefined) return slowSeconds;
  if (text.includes('m')) return 60;
  return Number(text) / (unit === 'ms' ? 1000 : 1);
}

/** Lists the control plane pods on the same node, which depend on this etcd member. */
function listColocatedComponents(cluster: ClusterState, { spec }: Pod): readonly Pod[] {
  const nodePods = spec.nodeName === undefined ? undefined : listPodsOnNode(cluster, spec.nodeName);
  return nodePods?.is === 'found' ? nodePods.pods.filter((pod) => isControlPlanePod(pod, /^kube-/)) : [];
}
