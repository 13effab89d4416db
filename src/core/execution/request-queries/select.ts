// Selects the queries that a team has given for a workload, and the series that they may read.
import type { Resource } from '../../../contracts/common/resource.ts';
import type { RequestQueries } from '../../../contracts/probes/request-queries.ts';
import type { ProbeSettings, VerifyEntry } from '../../../contracts/probes/settings.ts';
import { findOwningProject } from '../../../contracts/tenancy/project.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { listProjects } from '../../platform/access/tenancy/projects.ts';
import type { OwnQueries } from '../../platform/ports/evidence-sources.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { inspect, type Round } from '../verification/readers/round.ts';
import { listWatched, resolveWorkloads } from '../verification/readers/workloads.ts';
import { parseRequestQueries } from './parse.ts';

/** Lists the entries with queries for a namespace. Those that name the cluster come first. */
export const listEntries = ({ verify }: ProbeSettings, cluster: string, namespace?: string): VerifyEntry[] =>
  verify
    .filter((entry) => entry.requests && (entry.cluster ?? cluster) === cluster && entry.target.namespace === namespace)
    .sort((a, b) => Number(a.cluster === undefined) - Number(b.cluster === undefined));

/** Whether an entry is for a workload, or for a Service that selects it. */
export const coversWorkload = (state: ClusterState, { target }: VerifyEntry, workload: Resource): boolean =>
  resolveWorkloads(state, target).some(({ kind, name }) => kind === workload.kind && name === workload.name);

/**
 * Prepares queries for a source. If a project owns the namespace, they may read only that project's namespaces.
 *
 * @throws MendgateError `InvalidInput` if one cannot be parsed.
 */
export async function prepareQueries(
  store: Store,
  { tenant, cluster, namespace }: { tenant: string; cluster: string; namespace: string },
  queries: RequestQueries,
): Promise<OwnQueries> {
  const projects = await listProjects(store, tenant);
  const owner = findOwningProject(projects, { cluster, namespace });
  const owned = projects
    .find(({ id }) => id === owner)
    ?.scopes.flatMap((scope) => (scope.cluster === cluster ? (scope.namespace ?? []) : []));
  return {
    // Counts from before and after an edit are not comparable, so edited queries are another counter.
    name: `queries ${deriveId(queries.totalQuery, queries.errorQuery)}`,
    ...parseRequestQueries(queries),
    allowedNamespaces: owned && [...new Set([namespace, ...owned])],
  };
}

/** Returns the queries by which a verification counts the requests to a workload, if a team has given any. */
export async function findOwnQueries(round: Round, workload: Resource): Promise<OwnQueries | undefined> {
  const { settings, store } = round.ports;
  const { tenant, cluster = '' } = round.subject;
  const { namespace = '' } = workload;
  const entries = listEntries((await settings.read(tenant, 'probes')).value, cluster, namespace);
  if (entries.length === 0) return undefined;
  const affected = listWatched(round, 'affected').flatMap(({ object }) =>
    object.namespace === namespace ? object : [],
  );
  const isAffected = affected.some(({ kind, name }) => kind === workload.kind && name === workload.name);
  const entry = await inspect(round, workload, (state) => {
    // Another workload behind the same Service would show the incident's failures as its own.
    const isShared = (item: VerifyEntry) => !isAffected && affected.some((other) => coversWorkload(state, item, other));
    return entries.find((item) => coversWorkload(state, item, workload) && !isShared(item));
  });
  return entry?.requests && prepareQueries(store, { tenant, cluster, namespace }, entry.requests);
}
