import { MendgateError } from '../../../../contracts/common/errors.ts';
import { findOwningProject, listAssignedNamespaces } from '../../../../contracts/tenancy/project.ts';
import type { Ports } from '../../ports/ports.ts';
import { listProjects } from './projects.ts';

/** The projects for which evidence is read. */
export interface Audience {
  projects: readonly string[];
  /** The namespace of an incident. If no project owns it, a user or webhook has handed it to the incident's project. */
  namespace?: string | undefined;
}

/** The part of a cluster that an audience may read. */
export interface ProjectAccess {
  /** Whether it may read the namespaces that are not in `exceptions`. Otherwise, it may read only those that are. */
  ownsCluster: boolean;
  exceptions: readonly string[];
}

/** Computes what an audience may read: the namespaces of its projects, and those that an owner shares with all projects. */
export async function loadProjectAccess(
  { store, settings }: Pick<Ports, 'store'> & Partial<Pick<Ports, 'settings'>>,
  { tenant, cluster }: { tenant: string; cluster: string | undefined },
  audience: Audience,
): Promise<ProjectAccess> {
  const projects = await listProjects(store, tenant);
  const findOwner = (namespace?: string) => findOwningProject(projects, { cluster, namespace });
  const isOwned = (namespace?: string) => audience.projects.some((id) => id === findOwner(namespace));
  const assigned = listAssignedNamespaces(projects, cluster);
  if (isOwned()) return { ownsCluster: true, exceptions: assigned.filter((name) => !isOwned(name)) };
  const shared = (await settings?.read(tenant, 'llm'))?.value.projectsMayRead?.namespaces ?? [];
  const handed = [audience.namespace ?? []].flat().filter((name) => findOwner(name) === undefined);
  return {
    ownsCluster: false,
    exceptions: [...assigned.filter(isOwned), ...shared.filter((name) => !assigned.includes(name)), ...handed],
  };
}

/** Whether a namespace may be read or, for undefined, whether the audience owns the cluster. */
export const canRead = ({ ownsCluster, exceptions }: ProjectAccess, namespace: string | undefined): boolean =>
  ownsCluster !== (namespace !== undefined && exceptions.includes(namespace));

/** @throws MendgateError `Forbidden` if a namespace is given and may not be read. */
export function assertReadable(access: ProjectAccess, namespace: string | undefined): void {
  if (namespace !== undefined && !canRead(access, namespace))
    throw new MendgateError(
      'Forbidden',
      `namespace ${namespace} is outside the project`,
      'Ask a user who has access to all projects.',
    );
}
