import * as z from 'zod';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import {
  findLineInUnhealthyPods,
  findLogLine,
  findRecentLogLines,
  type MatchedLogLine,
} from '../../../evidence/logs/search.ts';
import { listPodsWithLogs } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

/** Logged by Kubernetes clients when the API server does not serve a kind or API version. */
const unknownKind = /no matches for kind "(?<kind>[A-Za-z]{1,63})" in (?:version|group) "(?<api>[\w./-]{1,120})"/;

/** The older form of the error, which ends in `(get ingresses.extensions)`. */
const unknownResource =
  /could not find the requested resource \((?:\w{2,10}) (?<kind>[a-z]{2,63})\.(?<api>[a-z0-9.-]{1,120})\)/;

/** Detects applications that use a removed API version or a CRD that is not installed. */
export const apiMissing = defineCause({
  id: 'workload.api-missing',
  title: 'Required Kubernetes API or CRD is not available',
  summary: 'needs a Kubernetes API or CRD that the cluster does not serve',
  kinds: workloadKinds,
  requiredKinds: ['Pod'],
  facts: { kind: z.string(), api: z.string() },
  recommendations: ['reference.create', 'workload.set-image', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const match =
      findLineInUnhealthyPods(cluster, view, 'no matches for kind', unknownKind) ??
      findLineInUnhealthyPods(cluster, view, 'find the requested resource', unknownResource) ??
      findInReadyPods(cluster, view);
    if (match === undefined) return { is: 'healthy' };
    const { query, from, line, groups } = match;
    const { kind = '', api = '' } = groups;
    return createFinding({
      view,
      container: query.container,
      confidence: view.problems.length > 0 ? 'confirmed' : 'likely',
      evidence: [{ from, message: line }],
      facts: { kind, api },
      recommendations: isShippedWithKubernetes(api)
        ? [
            {
              id: 'workload.set-image',
              message: `Upgrade to an application version that no longer uses ${kind} in ${api}`,
            },
          ]
        : [
            {
              id: 'reference.create',
              message: `Install the CRDs or the aggregated API server for ${kind} in ${api} before starting the application`,
            },
          ],
      pods: view.pods.filter((pod) => pod.metadata.name === query.pod),
    });
  }),
});

const minOccurrences = 2;
/** Controllers often stay ready while retrying a failed watch indefinitely. */
function findInReadyPods(cluster: ClusterState, view: WorkloadView): MatchedLogLine | undefined {
  if (view.problems.length > 0) return undefined;
  const pods = listPodsWithLogs(cluster, view);
  for (const when of [unknownKind, unknownResource]) {
    const pod = pods.find(
      (candidate) =>
        (findRecentLogLines(cluster, candidate, ({ line }) => when.test(line))?.count ?? 0) >= minOccurrences,
    );
    const match = pod && findLogLine(cluster, buildLogQueries(pod, true), '', when);
    if (match !== undefined) return match;
  }
  return undefined;
}

/** Whether the API group ships with Kubernetes. A removed built-in version cannot be reinstalled. */
const isShippedWithKubernetes = (api: string): boolean => {
  const group = api.split('/')[0] ?? '';
  return (
    !group.includes('.') ||
    /(?:^|\.)(?:authorization|networking|storage|policy|batch|apps|autoscaling|apiextensions|admissionregistration|scheduling|discovery|events)\.k8s\.io$/.test(
      group,
    )
  );
};
