import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { ClusterInfo, clusterIdentities } from '../deployment/clusters.ts';
import { IncidentStatus } from '../incidents/lifecycle.ts';
import { ApprovalStatus, Proposal } from '../remediation/remediation.ts';
import { NamespaceName, Project, ProjectId, ProjectScope } from '../tenancy/project.ts';
import { Tenant } from '../tenancy/tenant.ts';
import { defineRoutes } from './routes/route.ts';
import { CreateUserRequest, SignInLink } from './users.ts';

const CreateProjectRequest = z.strictObject(Project.shape);
nameSchema({ CreateProjectRequest }, 'A new project.');
/** Replaces what a project owns. */
const UpdateProjectRequest = Project.omit({ id: true });
nameSchema({ UpdateProjectRequest }, 'What a project owns.');
const ProjectList = z.strictObject({ items: z.array(Project) });
nameSchema({ ProjectList }, 'The projects that the caller can access.');

const CreateTenantRequest = Tenant.omit({ suspended: true }).extend({
  owner: z.strictObject(CreateUserRequest.shape).pick({ id: true, email: true, subject: true }),
});
nameSchema({ CreateTenantRequest }, 'A new tenant and its first owner.');
/** A created tenant. `signIn` is absent if its owner signs in with OIDC. */
export const CreatedTenant = z.strictObject({ tenant: Tenant, signIn: SignInLink.optional() });
export type CreatedTenant = z.infer<typeof CreatedTenant>;
nameSchema({ CreatedTenant }, 'A tenant and the sign-in link of its owner.');
/** Replaces a tenant's clusters. */
const UpdateTenantRequest = Tenant.omit({ id: true });
nameSchema({ UpdateTenantRequest }, 'The clusters of a tenant, and whether it is suspended.');
const TenantList = z.strictObject({ items: z.array(Tenant) });
nameSchema({ TenantList }, 'The tenants other than the primary one.');

/** The caller's clusters, each with the projects that own it or some of its namespaces. */
const ClusterList = z.strictObject({
  items: z.array(ClusterInfo.extend({ projects: z.array(z.string()) })),
  /** The AWS Regions whose changes the caller can list, each as `aws:REGION`. */
  awsHistories: z.array(z.string()).optional(),
});
nameSchema({ ClusterList }, 'The clusters that the caller can access.');
/** Selects the namespace that a connection test reads. */
const TestClusterRequest = z.strictObject({ namespace: NamespaceName.optional() });
nameSchema({ TestClusterRequest }, 'The namespace to read.');
/** The result of reading from a cluster with each identity. */
export const ClusterTest = z.strictObject({
  ok: z.boolean(),
  checks: z.array(z.strictObject({ identity: z.enum(clusterIdentities), ok: z.boolean(), message: z.string() })),
});
export type ClusterTest = z.infer<typeof ClusterTest>;
nameSchema({ ClusterTest }, 'The result for each identity.');

/** A namespace to investigate. The cluster can be omitted if the project or the tenant has only one. */
export const InvestigateNamespaceRequest = z.strictObject({
  project: ProjectId.optional(),
  cluster: ProjectScope.shape.cluster.optional(),
  namespace: NamespaceName,
});
export type InvestigateNamespaceRequest = z.infer<typeof InvestigateNamespaceRequest>;
nameSchema({ InvestigateNamespaceRequest }, 'A namespace to investigate.');

/** What an incident's investigation has found so far. */
export const InvestigationSummary = z.strictObject({
  id: z.string(),
  project: z.string().optional(),
  status: IncidentStatus,
  /** The pods in the incident's namespace that were neither ready nor completed when evidence was first collected. */
  pods: z.array(z.string()),
  findings: z.array(z.string()),
  /** The other active incidents that are about one of these findings. */
  relatedIncidents: z.array(z.string()),
  plans: z.array(z.strictObject({ id: z.string(), title: z.string(), status: Proposal.shape.status })),
  /** `pending` while any request is, then that of the latest request. Null if none was opened. */
  approvalStatus: ApprovalStatus.nullable(),
});
export type InvestigationSummary = z.infer<typeof InvestigationSummary>;
nameSchema({ InvestigationSummary }, 'What an investigation has found so far.');

const ReleaseSubjectRequest = z.strictObject({ subject: z.string().min(1).max(255) });
nameSchema({ ReleaseSubjectRequest }, 'The OIDC subject to release.');
const ReleasedSubject = z.strictObject({ user: z.string() });
nameSchema({ ReleasedSubject }, 'The user that an OIDC subject was linked to.');

/** Routes for managing projects. */
export const projectRoutes = defineRoutes('projects', ['clock', 'store', 'inventory'], {
  'list-projects': {
    endpoint: 'GET /api/v1/projects',
    summary: 'List projects',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: ProjectList,
  },
  'get-project': {
    endpoint: 'GET /api/v1/projects/:project',
    summary: 'Get a project',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: Project,
    errors: ['NotFound'],
  },
  'create-project': {
    endpoint: 'POST /api/v1/projects',
    summary: 'Create a project',
    access: { role: 'owner' },
    body: CreateProjectRequest,
    idempotency: 'response',
    response: Project,
    statuses: [201],
    errors: ['NotFound', 'Conflict'],
  },
  'update-project': {
    endpoint: 'PUT /api/v1/projects/:project',
    summary: 'Replace what a project owns',
    access: { role: 'owner' },
    body: UpdateProjectRequest,
    ifMatch: 'required',
    etag: true,
    response: Project,
    errors: ['NotFound', 'Conflict'],
  },
  'delete-project': {
    endpoint: 'DELETE /api/v1/projects/:project',
    summary: 'Delete a project that owns no scopes or connections',
    access: { role: 'owner' },
    ifMatch: 'optional',
    response: Project,
    errors: ['NotFound', 'Conflict'],
  },
});

/** Routes with which the primary tenant manages other tenants. */
export const tenantRoutes = defineRoutes('tenants', ['clock', 'ids', 'store', 'inventory', 'site'], {
  'list-tenants': {
    endpoint: 'GET /api/v1/tenants',
    summary: 'List tenants',
    description: 'Only for owners of the primary tenant.',
    access: { role: 'owner', primaryTenant: true },
    response: TenantList,
  },
  'get-tenant': {
    endpoint: 'GET /api/v1/tenants/:tenant',
    summary: 'Get a tenant',
    description: 'Only for owners of the primary tenant.',
    access: { role: 'owner', primaryTenant: true },
    etag: true,
    response: Tenant,
    errors: ['NotFound'],
  },
  'create-tenant': {
    endpoint: 'POST /api/v1/tenants',
    summary: 'Create a tenant and its first owner',
    description: 'Only for owners of the primary tenant.',
    access: { role: 'owner', primaryTenant: true },
    body: CreateTenantRequest,
    idempotency: 'marker',
    response: CreatedTenant,
    statuses: [201],
    errors: ['NotFound', 'Conflict'],
  },
  'update-tenant': {
    endpoint: 'PUT /api/v1/tenants/:tenant',
    summary: 'Replace the clusters of a tenant, or suspend it',
    description: 'Only for owners of the primary tenant.',
    access: { role: 'owner', primaryTenant: true },
    isUrgent: true,
    body: UpdateTenantRequest,
    ifMatch: 'required',
    etag: true,
    response: Tenant,
    errors: ['NotFound', 'Conflict'],
  },
  'release-subject': {
    endpoint: 'POST /api/v1/tenants/:tenant/released-subjects',
    summary: "Remove an OIDC subject from a tenant's user",
    description: 'Only for owners of the primary tenant. The person can then be added to another tenant.',
    access: { role: 'owner', primaryTenant: true },
    body: ReleaseSubjectRequest,
    idempotency: 'response',
    response: ReleasedSubject,
    errors: ['NotFound'],
  },
  'replace-tenant-link': {
    endpoint: 'POST /api/v1/tenants/:tenant/sign-in-link',
    summary: 'Replace the sign-in link of a tenant that nobody has signed in to',
    description: 'Only for owners of the primary tenant.',
    access: { role: 'owner', primaryTenant: true },
    only: 'local',
    idempotency: 'marker',
    response: SignInLink,
    statuses: [201],
    errors: ['NotFound', 'Conflict'],
  },
});

/** Routes for listing and testing clusters. */
export const clusterRoutes = defineRoutes('clusters', ['clock', 'ids', 'store', 'inventory', 'clusters'], {
  'list-clusters': {
    endpoint: 'GET /api/v1/clusters',
    summary: 'List clusters',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: ClusterList,
  },
  'test-cluster': {
    endpoint: 'POST /api/v1/clusters/:cluster/test',
    summary: 'Test the connection to a cluster',
    access: { role: 'approver', projectMembers: true },
    body: TestClusterRequest,
    idempotency: 'inherent',
    response: ClusterTest,
    errors: ['NotFound'],
  },
});
