import { citeQuery } from '../../../../contracts/diagnosis/provenance.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { listBackendWorkloads } from '../../../evidence/cluster/network/services.ts';
import type { LoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import {
  buildLogQueries,
  getRecentTermination,
  listContainers,
  type PodContainer,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { listHealthyPods, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { parseLogEntries } from '../../../evidence/logs/entries.ts';
import { getLogSignals } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** A process exits within a few lines of logging its fatal error. */
const tailEntries = 10;

/**
 * Finds an error-level entry logged just before a crash that matches no known pattern, such as a product-specific or
 * non-English message. It is useful evidence but does not identify a cause.
 */
export function findLastLoggedError(cluster: ClusterState, view: WorkloadView): LoggedFailure | undefined {
  const exited = view.problems
    .flatMap(({ pod }) => listContainers(pod))
    .filter(({ status }) => {
      const termination = getRecentTermination(status, cluster.at);
      return (
        termination !== undefined && termination.reason !== 'OOMKilled' && !killExitCodes.has(termination.exitCode)
      );
    });
  // Recognized signals and differences from healthy pods are better evidence.
  if (exited.length === 0 || listHealthyPods(view).length > 0 || getLogSignals(cluster, view).signals.length > 0)
    return undefined;
  for (const podContainer of exited) {
    for (const query of buildLogQueries(podContainer.pod).filter(
      ({ container }) => container === podContainer.spec.name,
    )) {
      const log = cluster.logs(query);
      if (log.is !== 'found') continue;
      const entries = parseLogEntries(log.text, cluster.at);
      const index = entries.findIndex(
        ({ level, request }, index) =>
          level === 'error' && request === undefined && index >= entries.length - tailEntries,
      );
      const entry = entries[index];
      if (entry === undefined) continue;
      const signal = {
        kind: 'crashed' as const,
        line: entry.line.trim().slice(0, 300),
        count: 1,
        fromEnd: entries.length - 1 - index,
        from: citeQuery({ verb: 'logs', ...query }),
        pod: query.pod,
        container: query.container,
      };
      return { podContainer, signal, exited: true };
    }
  }
  return undefined;
}

const killExitCodes: ReadonlySet<number> = new Set([137, 143]);

const tailCharacters = 3000;
/** Shorter names can be ordinary words, so they count only for configured dependencies. */
const minNameLength = 5;

/**
 * Finds workloads that are mentioned at the end of a container's log. Many applications log the name of a dependency
 * without its address ("is istiod running?").
 */
export function findWorkloadsInLogTail(
  cluster: ClusterState,
  view: WorkloadView,
  { pod, spec }: PodContainer,
): Target[] {
  const query = {
    namespace: pod.metadata.namespace ?? '',
    pod: pod.metadata.name,
    container: spec.name,
    previous: false,
  };
  const log = cluster.logs(query);
  if (log.is !== 'found') return [];
  const words = new Set(
    log.text
      .slice(-tailCharacters)
      .toLowerCase()
      .match(/[a-z0-9][a-z0-9-]{0,62}/g) ?? [],
  );
  const dependencies = new Set(
    getDependencyEdges(cluster, { ...view.object, kind: view.kind }).flatMap(({ destination }) =>
      destination.to === 'service'
        ? listBackendWorkloads(cluster, destination.service).map(({ metadata }) => metadata.name)
        : [],
    ),
  );
  return longRunningKinds.flatMap((kind) => {
    const clusterWide = cluster.list(kind, undefined);
    const listed = clusterWide.is === 'found' ? clusterWide : cluster.list(kind, pod.metadata.namespace);
    if (listed.is === 'unknown') return [];
    return listed.objects
      .filter(
        ({ metadata: { name } }) =>
          (name.length >= minNameLength || dependencies.has(name)) &&
          words.has(name) &&
          !pod.metadata.name.startsWith(name),
      )
      .map(toTarget);
  });
}
