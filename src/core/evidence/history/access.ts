// Decides which histories a user may read. No project owns AWS resources, and only the primary tenant has their history.
import type { User } from '../../../contracts/auth/user.ts';
import { withIamRegions } from '../../../contracts/aws/resources.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { canAccessProject, findOwningProject, type Location } from '../../../contracts/tenancy/project.ts';
import { clusterNotFound, type InventoryPorts, listConnectedClusters } from '../../platform/access/tenancy/clusters.ts';
import { authorizeTarget, listProjects, type TargetPorts } from '../../platform/access/tenancy/projects.ts';
import { isPrimaryTenant } from '../../platform/access/tenancy/tenants.ts';
import { getAwsHistory } from './list-changes.ts';

/** Lists the histories of AWS Regions that a user may read, if there are any. */
export async function listAwsHistories(
  { store, inventory }: InventoryPorts,
  user: User,
): Promise<string[] | undefined> {
  if (!inventory.aws?.regions.length || !canAccessProject(user, undefined)) return undefined;
  return (await isPrimaryTenant(store, user.tenant))
    ? withIamRegions(inventory.aws.regions).map(getAwsHistory)
    : undefined;
}

/** Like {@link authorizeCluster}, but `cluster` can also be `aws:REGION`. */
export async function authorizeHistory(ports: TargetPorts, user: User, location: Location) {
  const region = (await listAwsHistories(ports, user))?.find((name) => name === location.cluster);
  if (region !== undefined) return { cluster: region, isRegion: true, isOwned: () => true };
  return { ...(await authorizeCluster(ports, user, location)), isRegion: false };
}

/**
 * Checks access to the named cluster, or to the only one that the user has, as a whole or with the namespace.
 *
 * @throws MendgateError `NotFound`, `Forbidden`, or `InvalidInput` if the cluster must be named.
 */
export async function authorizeCluster(ports: TargetPorts, user: User, { cluster: named, namespace }: Location) {
  const projects = await listProjects(ports.store, user.tenant);
  const canAccess = (location: Location) => canAccessProject(user, findOwningProject(projects, location));
  const connected = (await listConnectedClusters(ports, user.tenant)).map(({ id }) => id);
  const isCandidate = (cluster: string) => canAccess({ cluster }) || canAccess({ cluster, namespace });
  const [cluster, ...others] = named ? [named] : connected.filter(isCandidate);
  if (cluster === undefined || others.length > 0)
    throw new MendgateError(
      'InvalidInput',
      'cluster: required',
      'Name one from `mendgate clusters list`. If your project has only some of its namespaces, name one of them too.',
    );
  const project = await authorizeTarget(ports, user, { cluster, namespace });
  if (!connected.includes(cluster)) throw clusterNotFound(cluster);
  return { cluster, project, isOwned: (name: string | undefined) => canAccess({ cluster, namespace: name }) };
}
