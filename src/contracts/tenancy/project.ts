import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Name } from '../connectors/credential.ts';

/** The name of a project, such as `FINANCE`. It is case-sensitive. */
export const ProjectId = z
  .string()
  .regex(/^[A-Za-z0-9][\w-]{0,62}$/, 'must be 1 to 63 letters, digits, hyphens or underscores');

/** The projects that a user or token is limited to. */
export const ProjectIds = z.array(ProjectId).max(100);

/** The name of a Kubernetes namespace. */
export const NamespaceName = z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'must be a namespace name');

/** A whole cluster, or one of its namespaces. */
export const ProjectScope = z.strictObject({
  cluster: z.string().min(1).max(200),
  namespace: NamespaceName.optional(),
});
export type ProjectScope = z.infer<typeof ProjectScope>;

/** A team's part of a tenant. It owns the incidents in its scopes. */
export const Project = z.strictObject({
  id: ProjectId,
  description: z.string().max(200).default(''),
  scopes: z.array(ProjectScope).max(200).default([]),
  /** Named connections that other projects cannot see or use. */
  connections: z.array(Name).max(200).default([]),
});
export type Project = z.infer<typeof Project>;
nameSchema({ Project }, 'The part of a tenant that belongs to one team.');

/** A tenant's projects. They are one item, so that two projects cannot take the same scope concurrently. */
export const Projects = z.strictObject({ items: z.array(Project) });

/** A user or token. Without `projects`, it can access the whole tenant. */
export interface Principal {
  readonly roles: readonly string[];
  readonly projects?: readonly string[] | undefined;
}

/** Returns the projects that a principal is limited to, or undefined if there is no limit. Owners are never limited. */
export const getProjectLimit = ({ roles, projects }: Principal): readonly string[] | undefined =>
  roles.includes('owner') ? undefined : projects;

/** Whether a principal may access an incident of this project. One without a project needs tenant-wide access. */
export function canAccessProject(principal: Principal, project: string | undefined): boolean {
  const limit = getProjectLimit(principal);
  return limit === undefined || (project !== undefined && limit.includes(project));
}

/** Where work takes place. Projects own only what is in a cluster. */
export interface Location {
  cluster?: string | undefined;
  namespace?: string | undefined;
}

/** Returns the project that owns a namespace, or else the one that owns the whole cluster. */
export function findOwningProject(projects: readonly Project[], target: Location): string | undefined {
  const findOwner = (namespace: string | undefined) =>
    projects.find(({ scopes }) =>
      scopes.some((scope) => scope.cluster === target.cluster && scope.namespace === namespace),
    );
  return (findOwner(target.namespace) ?? findOwner(undefined))?.id;
}

/** Lists the namespaces of a cluster that some projects own by name. */
export const listAssignedNamespaces = (projects: readonly Project[], cluster: string | undefined): string[] =>
  projects.flatMap(({ scopes }) => scopes).flatMap((scope) => (scope.cluster === cluster && scope.namespace) || []);

/** Returns the project that owns a connection. */
export const findConnectionOwner = (projects: readonly Project[], connection: string): string | undefined =>
  projects.find(({ connections }) => connections.includes(connection))?.id;

/** On whose behalf a connection or runbook is used. */
export const AccessScope = z.strictObject({
  tenant: z.string(),
  projects: z.union([z.literal('all'), z.array(z.string()).readonly()]),
});
export type AccessScope = z.infer<typeof AccessScope>;

/** Returns the scope of an incident or its proposal. One without a project is visible only to tenant-wide users. */
export const getIncidentScope = ({
  tenant,
  project,
}: {
  tenant: string;
  project?: string | undefined;
}): AccessScope => ({
  tenant,
  projects: project === undefined ? 'all' : [project],
});

/** Returns the scope of a user or token. */
export const getCallerScope = (caller: Principal & { tenant: string }): AccessScope => ({
  tenant: caller.tenant,
  projects: getProjectLimit(caller) ?? 'all',
});

/** Whether a scope includes something that is limited to these projects. Undefined means that it has no limit. */
export const isInScope = ({ projects }: AccessScope, limit: readonly string[] | undefined): boolean =>
  limit === undefined || projects === 'all' || limit.some((project) => projects.includes(project));

/** Reads `CLUSTER` or `CLUSTER=NAMESPACE,...`. The server validates the result. */
export function parseScopes(text: string): ProjectScope[] {
  const [cluster = '', namespaces] = text.split(/=(.*)/).map((part) => part.trim());
  if (namespaces === undefined) return cluster.split(',').map((id) => ({ cluster: id.trim() }));
  return namespaces.split(',').map((namespace) => ({ cluster, namespace: namespace.trim() }));
}
