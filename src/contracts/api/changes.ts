import * as z from 'zod';
import { Change } from '../changes/change.ts';
import { HistoryGap } from '../changes/history.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant, PlatformTime } from '../common/time.ts';
import { parseGitUrl, RepositoryId } from '../gitops/repository.ts';
import { NamespaceName } from '../tenancy/project.ts';
import { defineRoutes } from './routes/route.ts';

const cluster = z.string().min(1).max(256).optional().describe('Required if you can access several clusters.');

/** Selects recorded changes. */
export const ChangeListQuery = z.object({
  cluster: cluster.describe('Required if you can access several clusters. `aws:REGION` selects AWS resources.'),
  namespace: NamespaceName.optional().describe('Selects this namespace and cluster-scoped objects.'),
  from: PlatformTime.optional().describe('An RFC 3339 time. The default is 24 hours before `to`.'),
  to: PlatformTime.optional().describe('An RFC 3339 time. The default is now.'),
  limit: z.coerce.number().int().min(1).max(500).default(500),
});

/** Changes, newest first. Those beyond the limit are reported as a gap. */
export const ChangeList = z.strictObject({
  cluster: z.string(),
  from: Instant,
  to: Instant,
  items: z.array(Change),
  gaps: z.array(HistoryGap),
});
export type ChangeList = z.infer<typeof ChangeList>;
nameSchema({ ChangeList }, 'Changes, newest first, and the periods in which some may be missing.');

/** The name of a Kubernetes workload. */
export const WorkloadName = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'must be a Kubernetes name');
const line = z.string().trim().min(1).max(200);

/** A deployment that a pipeline has made. It has no fields of the workload, so it cannot supply a value for a plan. */
export const DeploymentReport = z.strictObject({
  cluster,
  namespace: NamespaceName,
  workload: WorkloadName,
  version: line.describe('What was deployed, such as a tag or commit.'),
  repository: z
    .string()
    .max(300)
    .refine(
      (text) =>
        RepositoryId.safeParse(text).success || /^[\w.-]+(?:\/[\w.-]+)+$/.test(parseGitUrl(text)?.project ?? ''),
      'must be the name or Git URL of a repository',
    )
    .optional()
    .describe('The name or Git URL of the repository. It is read only if an owner has opened it to the project.'),
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,64}$/, 'must be a commit hash')
    .optional()
    .describe('The commit that was built. Without it, `version` is looked up in `repository`.'),
  description: line.optional().describe('For example, the title of the commit.'),
  author: line.optional().describe("Shown beside the caller's own name."),
});
export type DeploymentReport = z.infer<typeof DeploymentReport>;
nameSchema({ DeploymentReport }, 'A deployment that a CI pipeline has made.');

/** The change that a report has added to the history. */
const ReportedDeployment = Change.extend({
  warning: z.string().optional().describe('Set if incidents cannot list the commits of `repository`.'),
});
nameSchema({ ReportedDeployment }, 'The change that a deployment report has added to the history.');

/** Routes for the change history. */
export const changeRoutes = defineRoutes('changes', ['inventory', 'clock', 'ids', 'store', 'settings'], {
  'list-changes': {
    endpoint: 'GET /api/v1/changes',
    summary: 'List the changes in a cluster, namespace or AWS Region, newest first',
    description: 'An empty list means that nothing changed only if `gaps` is empty too. For older changes, lower `to`.',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: ChangeListQuery,
    response: ChangeList,
    errors: ['NotFound'],
  },
  'report-deployment': {
    endpoint: 'POST /api/v1/deployments',
    summary: 'Report a deployment from a CI pipeline',
    description: 'It is added to the change history with the current time, as context only.',
    access: { role: 'approver', scope: 'deployments', projectMembers: true },
    body: DeploymentReport,
    maxBodyBytes: 4 * 1024,
    idempotency: 'response',
    response: ReportedDeployment,
    statuses: [201],
    errors: ['NotFound'],
  },
});
