import { MendgateError } from '../../contracts/common/errors.ts';
import { canAccessProject, type Project } from '../../contracts/tenancy/project.ts';
import { requireConnection } from '../platform/access/connections/connections.ts';
import { assertTenantCluster } from '../platform/access/tenancy/clusters.ts';
import { changeProject, listProjects } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { assertVersion, toEtag } from '../platform/store/versions.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';

/** Handlers for managing projects. */
export const projectHandlers = defineHandlers('projects', {
  'list-projects': async ({ store }, request) => ok({ items: await listOwnProjects(store, request) }),
  'get-project': async ({ store }, request) => {
    const project = await requireProject(store, request);
    return ok(project, { etag: toEtag(project) });
  },
  'create-project': async (ports, request) => {
    const project = request.body;
    await assertReferences(ports, request, project);
    await changeProject(ports, request.user, project.id, (current) => {
      if (current === undefined) return project;
      throw new MendgateError('Conflict', `project ${project.id} already exists`, 'Choose another name, or update it.');
    });
    return { status: 201, body: project };
  },
  'update-project': async (ports, request) => {
    const input = request.body;
    const project = { id: (await requireProject(ports.store, request)).id, ...input };
    await assertReferences(ports, request, project);
    await changeProject(ports, request.user, project.id, async (current) => {
      const record = { tenant: request.user.tenant, name: project.id, etag: toEtag(current) };
      await assertVersion(ports.store, request.precondition, { ...record, type: 'project' });
      return project;
    });
    return ok(project, { etag: toEtag(project) });
  },
  'delete-project': async (ports, request) => {
    const project = await requireProject(ports.store, request);
    await changeProject(ports, request.user, project.id, async (current) => {
      const { id, scopes, connections } = current ?? project;
      const record = { tenant: request.user.tenant, name: id, etag: toEtag(current) };
      await assertVersion(ports.store, request.precondition, { ...record, type: 'project' });
      if (scopes.length + connections.length === 0) return undefined;
      const hint = 'Remove them first. All projects can read through a connection that has no project.';
      throw new MendgateError('Conflict', `project ${id} still owns scopes or connections`, hint);
    });
    return ok(project);
  },
});

async function listOwnProjects(store: Store, request: UserRequest): Promise<Project[]> {
  const caller = request.user;
  return (await listProjects(store, caller.tenant)).filter(({ id }) => canAccessProject(caller, id));
}

async function requireProject(store: Store, request: UserRequest<'project'>): Promise<Project> {
  const name = request.params.project;
  const project = (await listOwnProjects(store, request)).find(({ id }) => id === name);
  if (project !== undefined) return project;
  throw new MendgateError(
    'NotFound',
    `project ${name} not found`,
    'Run `mendgate access projects list` to find its name.',
  );
}

/** A misspelled name would leave the intended cluster or connection without an owner. */
async function assertReferences(ports: RoutePorts<'projects'>, request: UserRequest, project: Project): Promise<void> {
  const { tenant } = request.user;
  for (const id of new Set(project.scopes.map(({ cluster }) => cluster))) await assertTenantCluster(ports, tenant, id);
  for (const name of project.connections) await requireConnection(ports.store, tenant, name);
}
