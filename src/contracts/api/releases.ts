import * as z from 'zod';
import { awsKinds } from '../aws/state.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { JudgedRelease } from '../releases/release.ts';
import { NamespaceName } from '../tenancy/project.ts';
import { ChangeListQuery, WorkloadName } from './changes.ts';
import { defineRoutes } from './routes/route.ts';

const ReleaseList = z.strictObject({ cluster: z.string(), from: Instant, to: Instant, items: z.array(JudgedRelease) });
nameSchema({ ReleaseList }, 'Releases with their verdicts, newest first.');

const AwsName = z.string().regex(/^[\w-]{1,255}$/, 'must be a name, and not an ARN');

/** Names what a pipeline has deployed. */
export const LatestReleaseRequest = z.strictObject({
  cluster: ChangeListQuery.shape.cluster.describe('Required if there are several. `aws:REGION` for an AWS resource.'),
  resource: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('Workload'), namespace: NamespaceName, name: WorkloadName }),
    z.strictObject({ kind: z.literal(awsKinds.function), name: AwsName }),
    z.strictObject({ kind: z.literal(awsKinds.service), namespace: AwsName.describe('Its cluster.'), name: AwsName }),
  ]),
  readAfter: Instant.optional().describe('Repeat that of the first response. The default is now.'),
});
export type LatestReleaseRequest = z.input<typeof LatestReleaseRequest>;
nameSchema({ LatestReleaseRequest }, 'A workload, Lambda function or ECS service that a pipeline has deployed.');

const LatestRelease = z.strictObject({
  readAfter: Instant,
  is: z.enum(['reading', 'unreadable', 'read']).describe('Whether the resource has been read after `readAfter`.'),
  reason: z.string().optional().describe('Why it is `unreadable`. Mendgate keeps trying.'),
  release: JudgedRelease.optional().describe('Once it is `read`, its latest release, which can be an old one.'),
  isMissing: z.literal(true).optional().describe('Set if the read has not found the resource.'),
  gitOps: z
    .strictObject({ commit: z.string().optional() })
    .optional()
    .describe('Set if Argo CD or Flux applied that release.'),
});
export type LatestRelease = z.infer<typeof LatestRelease>;
nameSchema({ LatestRelease }, 'The release that a resource runs.');

/** Routes for the verdicts on releases. */
export const releaseRoutes = defineRoutes('releases', ['inventory', 'clock', 'store', 'settings'], {
  'list-releases': {
    endpoint: 'GET /api/v1/releases',
    summary: 'List the releases in a cluster, namespace or AWS Region with their verdicts, newest first',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: ChangeListQuery.extend({ namespace: NamespaceName.optional() }),
    response: ReleaseList,
    errors: ['NotFound'],
  },
  'get-release': {
    endpoint: 'GET /api/v1/releases/:release',
    summary: 'Get a release with its verdict and measurements',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: JudgedRelease,
    errors: ['NotFound'],
  },
  'find-latest-release': {
    endpoint: 'POST /api/v1/latest-release',
    summary: 'Have a workload, Lambda function or ECS service read, and get its latest release',
    description: 'Repeat it until `is` is `read`. Check `at` to tell your release from the previous one.',
    access: { role: 'approver', scope: 'deployments', projectMembers: true },
    body: LatestReleaseRequest,
    maxBodyBytes: 4 * 1024,
    idempotency: 'inherent',
    response: LatestRelease,
    errors: ['NotFound', 'Conflict'],
  },
});
