import type { User } from '../../../../contracts/auth/user.ts';
import { isOverdue } from '../../../../contracts/changes/history.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import {
  canAccessProject,
  findOwningProject,
  getProjectLimit,
  type Location,
  listAssignedNamespaces,
  type Project,
} from '../../../../contracts/tenancy/project.ts';
import { formatScope } from '../../../../views/tenancy/project.ts';
import type { InventoryCluster } from '../../ports/cluster.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { historyPartition, keys, prefixes } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas, upsertItem } from '../../store/schemas.ts';
import { assertTenantCluster, type InventoryPorts, listConnectedClusters } from './clusters.ts';

type Reader = Pick<Store, 'get'>;
/** The ports that {@link authorizeTarget} needs. */
export type TargetPorts = InventoryPorts & Pick<Ports, 'clock'>;

/** Lists a tenant's projects. */
export async function listProjects(store: Reader, tenant: string): Promise<Project[]> {
  return (await loadItem(store, schemas.projects, keys.projects(tenant)))?.value.items ?? [];
}

/** Returns a test for the namespaces whose evidence may be shown to a project. Without a project, all may. */
export const isVisibleToProject =
  (store: Reader, { tenant, project }: { tenant: string; project?: string | undefined }, cluster: string) =>
  async (namespace: string): Promise<boolean> =>
    project === undefined || findOwningProject(await listProjects(store, tenant), { cluster, namespace }) === project;

/** Throws `Forbidden` if the caller is limited to projects. */
export function assertTenantWide(caller: User, action: string): void {
  if (getProjectLimit(caller) !== undefined)
    throw new MendgateError(
      'Forbidden',
      `${action} needs access to all projects`,
      'Ask a user who is not limited to projects.',
    );
}

/**
 * Checks project names in a request.
 *
 * @throws MendgateError `InvalidInput` if one does not exist or the caller cannot access it.
 */
export async function assertProjects(
  store: Reader,
  caller: Pick<User, 'tenant' | 'roles' | 'projects'>,
  ids: readonly string[] = [],
): Promise<void> {
  if (ids.length === 0) return;
  const known = (await listProjects(store, caller.tenant))
    .map(({ id }) => id)
    .filter((id) => canAccessProject(caller, id));
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new MendgateError(
    'InvalidInput',
    `unknown project: ${unknown}`,
    `Your projects: ${known.join(', ') || '(none)'}. An owner can create one with \`mendgate access projects set\`.`,
  );
}

/**
 * Checks that the caller may work on a cluster or namespace, and returns the project that the work belongs to: the
 * owner of the target, or else the requested project. Call it before any other check of the target, so that a member of
 * projects gets the same error for the target of another project as for one that does not exist.
 *
 * @throws MendgateError `Forbidden` if the target is outside the caller's projects, `NotFound` for an unknown cluster, or
 * `InvalidInput` if the requested project is unknown or another project owns the target.
 */
export async function authorizeTarget(
  ports: TargetPorts,
  caller: User,
  target: Location & { project?: string | undefined },
): Promise<string | undefined> {
  const { store } = ports;
  const projects = await listProjects(store, caller.tenant);
  const owner = findOwningProject(projects, target);
  if (!canAccessProject(caller, owner) || (await isAbsentFromSharedCluster(ports, caller, projects, target)))
    throw new MendgateError(
      'Forbidden',
      `${formatScope(target)} is not in any of your projects`,
      'Use a cluster and namespace from `mendgate access projects list`, or ask an owner for access. A new namespace can take a minute to appear.',
    );
  if (target.cluster !== undefined) await assertTenantCluster(ports, caller.tenant, target.cluster);
  if (target.project === undefined || target.project === owner) return owner;
  await assertProjects(store, caller, [target.project]);
  if (owner === undefined) return target.project;
  throw new MendgateError(
    'InvalidInput',
    `${formatScope(target)} belongs to project ${owner}, not ${target.project}`,
    'Omit the project, or use one of its namespaces.',
  );
}

/**
 * A project that owns the rest of a shared cluster would otherwise be refused only the namespaces that other projects
 * have. Not every function can read a cluster, so the change history says what exists, for as long as it is current.
 */
async function isAbsentFromSharedCluster(
  { store, clock }: TargetPorts,
  caller: User,
  projects: readonly Project[],
  { cluster, namespace }: Location,
): Promise<boolean> {
  const others = projects.filter(({ id }) => !canAccessProject(caller, id));
  if (cluster === undefined || namespace === undefined) return false;
  if (listAssignedNamespaces(others, cluster).length === 0) return false;
  if (listAssignedNamespaces(projects, cluster).includes(namespace)) return false;
  const recording = (await loadItem(store, schemas.recording, keys.recording(caller.tenant, cluster)))?.value;
  if (recording?.readAt === undefined || isOverdue(recording, recording.readAt, clock.now())) return false;
  const objects = { pk: historyPartition(caller.tenant, cluster), prefix: prefixes.objectVersions(namespace) };
  return (await store.query({ ...objects, limit: 1 })).items.length === 0;
}

/** The part of a connected cluster that a user may access. Without `namespaces`, the cluster must be asked for them. */
export interface OwnCluster extends Pick<InventoryCluster, 'id' | 'identities' | 'namespaces'> {
  isOwn(namespace?: string): boolean;
}

/** Lists the connected clusters in which a user has anything. */
export async function listOwnClusters(ports: InventoryPorts, caller: User): Promise<OwnCluster[]> {
  const projects = await listProjects(ports.store, caller.tenant);
  return (await listConnectedClusters(ports, caller.tenant)).flatMap(({ id, identities, namespaces: connected }) => {
    const isOwn = (namespace?: string) =>
      canAccessProject(caller, findOwningProject(projects, { cluster: id, namespace }));
    const namespaces = (connected ?? (isOwn() ? undefined : listAssignedNamespaces(projects, id)))?.filter(isOwn);
    return namespaces?.length === 0 ? [] : { id, identities, ...(namespaces && { namespaces }), isOwn };
  });
}

/**
 * Returns the project for something that the caller creates. A member of only one project need not name it.
 *
 * @throws MendgateError `InvalidInput` if it is unknown, or missing although the caller is limited to projects.
 */
export async function selectProject(
  store: Reader,
  caller: User,
  requested: string | undefined,
): Promise<string | undefined> {
  const limit = getProjectLimit(caller);
  const project = requested ?? (limit?.length === 1 ? limit[0] : undefined);
  if (project !== undefined) await assertProjects(store, caller, [project]);
  else if (limit !== undefined)
    throw new MendgateError('InvalidInput', 'project: required', `Your projects: ${limit.join(', ') || '(none)'}.`);
  return project;
}

/** Keeps a tenant's projects within the size limit of one item. */
const maxStoredLength = 100_000;

/**
 * Creates, replaces or deletes a project.
 *
 * @param change - Receives the current project, and returns the new one, or undefined to delete it.
 * @throws MendgateError `Conflict` if another project owns one of its scopes or connections.
 */
export async function changeProject(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, id: user }: User,
  id: string,
  change: (current: Project | undefined) => Project | Promise<Project | undefined>,
): Promise<void> {
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.projects, keys.projects(tenant));
    const all = stored?.value.items ?? [];
    const others = all.filter((project) => project.id !== id);
    const next = await change(all.find((project) => project.id === id));
    if (next !== undefined) assertNoOverlap(next, others);
    const items = others.concat(next ?? []).sort((a, b) => (a.id < b.id ? -1 : 1));
    if (JSON.stringify(items).length > maxStoredLength)
      throw new MendgateError('TooLarge', 'the projects are too large to store', 'Remove unused projects or scopes.');
    const event = next ? 'project_saved' : 'project_deleted';
    const detail = { owns: next ? listOwned(next) : [] };
    return {
      output: null,
      writes: [upsertItem(schemas.projects, keys.projects(tenant), stored, { items })],
      log: [{ at: clock.now(), actor: { kind: 'user', id: user }, event, subject: id, detail }],
    };
  });
}

const listOwned = ({ scopes, connections }: Project): string[] => [
  ...scopes.map(formatScope),
  ...connections.map((name) => `connection ${name}`),
];

/** Throws `Conflict` if another project owns one of a project's scopes or connections. */
export function assertNoOverlap(project: Project, others: readonly Project[]): void {
  const wanted = new Set(listOwned(project));
  for (const other of others) {
    const taken = listOwned(other).find((name) => wanted.has(name));
    if (taken !== undefined)
      throw new MendgateError(
        'Conflict',
        `${taken} belongs to project ${other.id}`,
        'Remove it from that project first.',
      );
  }
}
