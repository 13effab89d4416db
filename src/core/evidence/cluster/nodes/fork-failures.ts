import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeQuery } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { extractLogSignals } from '../../logs/extract.ts';
import type { ClusterState } from '../../types.ts';
import { buildLogQueries } from '../pods/pod-state.ts';
import { getPodOwner, listPodsOnNode } from './node-pods.ts';

/** Whether a resource exhaustion error is about threads or processes, which are shared node-wide, unlike open files. */
export const isForkFailure = (line: string): boolean => /fork|thread|process|clone|spawn/i.test(line);
/** A single workload is more likely to have reached its own limit. */
const minWorkloads = 2;

/**
 * Finds log evidence of PID exhaustion on a node.
 *
 * @returns One line per workload that cannot create threads or processes, or none if fewer than two are affected.
 */
export function findForkFailures(cluster: ClusterState, node: string): Evidence[] {
  const nodePods = listPodsOnNode(cluster, node);
  const linesByOwner = new Map<string, Evidence>();
  for (const pod of nodePods.is === 'found' ? nodePods.pods : []) {
    if (!cluster.hasLogQuery(pod.metadata)) continue;
    const line = findForkFailureLine(cluster, pod);
    const { kind, namespace, name } = getPodOwner(pod);
    if (line !== undefined) linesByOwner.set(`${kind}/${namespace ?? ''}/${name}`, line);
  }
  return linesByOwner.size < minWorkloads ? [] : [...linesByOwner.values()];
}

function findForkFailureLine(cluster: ClusterState, pod: Pod): Evidence | undefined {
  for (const query of buildLogQueries(pod, true)) {
    const log = cluster.logs(query);
    const signal =
      log.is === 'found'
        ? extractLogSignals(log.text, cluster.at).find(
            ({ kind, line }) => kind === 'too-many-files' && isForkFailure(line),
          )
        : undefined;
    if (signal !== undefined) return { from: citeQuery({ verb: 'logs', ...query }), message: signal.line };
  }
  return undefined;
}
