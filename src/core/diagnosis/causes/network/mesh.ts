import type { Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject, Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { parseLogEntries } from '../../../evidence/logs/entries.ts';
import { findRecentLogLines } from '../../../evidence/logs/search.ts';
import { listPodsWithLogs } from '../../../evidence/logs/workload-signals.ts';
import { memoizeByState } from '../../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';

/** A request to an existing Service that the caller's sidecar proxy could not route. */
export interface MeshRoutingError {
  caller: KubeObject;
  service: Service;
  /** The DestinationRule subset that was selected. Undefined if the route itself is wrong. */
  subset: string | undefined;
  count: number;
  line: Evidence;
}

/** Envoy response code details for unroutable requests. Source: Istio access logs (text and JSON). */
const routingFailure = /\b(?:cluster_not_found|route_not_found|no_healthy_upstream)\b/;
const authorityPattern =
  /"authority":"(?<json>[\w.-]{1,253})|"[^"]{0,100}" "(?<text>[\w.-]{1,253})(?::\d{1,5})?" "[^"]{0,100}" (?:-|outbound)/;
const subsetPattern = /\boutbound\|\d{1,5}\|(?<subset>[^|\s]{1,63})\|/;

/** Older errors are ignored because a rollout can cause a short burst of them. */
const staleAfterSeconds = 300;
const isStale = (line: string, now: Instant): boolean =>
  (ageSeconds(parseLogEntries(line, now)[0]?.at, now) ?? 0) > staleAfterSeconds;

/** Lists recent routing errors in the collected logs of pods with an Istio or Envoy sidecar. */
export const listMeshRoutingErrors = memoizeByState((cluster) =>
  listWorkloadSummaries(cluster, collectedNamespaces).flatMap(({ object }) => findRoutingErrors(cluster, object)),
);

const hasMeshSidecar = (pod: Pod): boolean =>
  listContainers(pod).some(({ spec: { name, image = '' } }) => /istio-proxy|envoy/.test(`${name} ${image}`));

function findRoutingErrors(cluster: ClusterState, caller: KubeObject): MeshRoutingError[] {
  const viewResult = getWorkloadView(cluster, caller);
  if (viewResult.is !== 'found') return [];
  return listPodsWithLogs(cluster, viewResult.view)
    .filter(hasMeshSidecar)
    .flatMap((pod): MeshRoutingError[] => {
      const match = findRecentLogLines(cluster, pod, ({ line }) => routingFailure.test(line));
      const groups = match && authorityPattern.exec(match.line.message)?.groups;
      const host = groups?.json ?? groups?.text;
      const destination =
        host === undefined ? undefined : resolveAddress(cluster, { text: host, host }, caller.metadata.namespace);
      if (match === undefined || destination?.to !== 'service' || isStale(match.line.message, cluster.at)) return [];
      const subset = subsetPattern.exec(match.line.message)?.groups?.subset;
      // Without a subset, this error indicates unhealthy pods rather than a wrong route.
      if (subset === undefined && match.line.message.includes('no_healthy_upstream')) return [];
      return [{ caller, service: destination.service, subset, ...match }];
    });
}
