import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { JudgedRelease } from '../../contracts/releases/release.ts';
import { canAccessProject, findOwningProject } from '../../contracts/tenancy/project.ts';
import { authorizeCluster, authorizeHistory, listAwsHistories } from '../evidence/history/access.ts';
import { getAwsHistory } from '../evidence/history/list-changes.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { findAwaitedRelease } from '../releases/awaited.ts';
import { listJudgedReleases, loadJudgedRelease } from '../releases/records.ts';
import { selectPeriod } from './changes.ts';
import { defineHandlers, ok, type RoutePorts } from './handler.ts';

type ReleasePorts = RoutePorts<'releases'>;

/** Handlers for reading the verdicts on releases. */
export const releaseHandlers = defineHandlers('releases', {
  'list-releases': async (ports, { user, query }) => {
    const { cluster, isOwned } = await authorizeHistory(ports, user, query);
    const period = selectPeriod(query, ports.clock.now());
    const matches = ({ resource: { namespace } }: Pick<JudgedRelease, 'resource'>) =>
      isOwned(namespace) && (query.namespace ?? namespace) === namespace;
    const search = { tenant: user.tenant, cluster, ...period, limit: query.limit, matches };
    return ok({ cluster, ...period, items: await listJudgedReleases(ports.store, search) });
  },
  'get-release': async (ports, { user, params }) => {
    const release = await findOwnRelease(ports, user, params.release);
    if (release !== undefined) return ok(await limitRelease(ports, user, release));
    throw new MendgateError(
      'NotFound',
      `release ${params.release} not found`,
      'Use an ID from `mendgate deployments list`.',
    );
  },
  'find-latest-release': async (ports, { user, body: { resource, ...body } }) => {
    const cluster =
      resource.kind === 'Workload'
        ? (await authorizeCluster(ports, user, { cluster: body.cluster, namespace: resource.namespace })).cluster
        : await authorizeRegion(ports, user, body.cluster);
    const now = ports.clock.now();
    const readAfter = body.readAfter !== undefined && body.readAfter < now ? body.readAfter : now;
    const found = await findAwaitedRelease(ports, { tenant: user.tenant, cluster, resource, since: readAfter });
    if (found.is !== 'read' || found.release === undefined) return ok({ readAfter, ...found });
    return ok({ readAfter, ...found, release: await limitRelease(ports, user, found.release) });
  },
});

/** Returns the history of the named Region, or of the only one that is connected. */
async function authorizeRegion(ports: ReleasePorts, user: User, named: string | undefined): Promise<string> {
  const connected = (await listAwsHistories(ports, user)) && ports.inventory.aws?.regions.map(getAwsHistory);
  if (!connected)
    throw new MendgateError(
      'NotFound',
      'you can access no AWS Region',
      'AWS resources need a connected Region, and a user or token that is not limited to projects.',
    );
  const [history, ...others] = connected.filter((name) => (named ?? name) === name);
  if (history !== undefined && others.length === 0) return history;
  throw new MendgateError('InvalidInput', 'cluster: must name a connected Region', `Use ${connected.join(' or ')}.`);
}

/** The release of another project is as unknown as one that does not exist. */
async function findOwnRelease(ports: ReleasePorts, user: User, id: string): Promise<JudgedRelease | undefined> {
  const { store } = ports;
  const { tenant } = user;
  const [clusters, regions = [], projects] = await Promise.all([
    listConnectedClusters(ports, tenant),
    listAwsHistories(ports, user),
    listProjects(store, tenant),
  ]);
  const histories = [...clusters.map((cluster) => cluster.id), ...regions];
  const found = await Promise.all(histories.map((cluster) => loadJudgedRelease(store, { tenant, cluster }, id)));
  const isOwned = ({ cluster, resource: { namespace } }: JudgedRelease) =>
    canAccessProject(user, findOwningProject(projects, { cluster, namespace }));
  return found.find((release) => release && isOwned(release));
}

/** An incident stays in its project when its namespace moves to another one. */
async function limitRelease({ store }: ReleasePorts, user: User, release: JudgedRelease): Promise<JudgedRelease> {
  const { incident: id, ...rest } = release;
  if (id === undefined) return release;
  const incident = await loadItem(store, schemas.incident, keys.incident(user.tenant, id));
  return incident && canAccessProject(user, incident.value.project) ? release : rest;
}
