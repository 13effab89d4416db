import * as z from 'zod';
import { AlertSource } from '../alerts/alert.ts';
import { AlertCoverage } from '../alerts/coverage.ts';
import { Webhook } from '../alerts/webhook.ts';
import { Json } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { DiagnosisRequest, Report } from '../diagnosis/report.ts';
import { RequestPreview, RequestQueries } from '../probes/request-queries.ts';
import { NamespaceName } from '../tenancy/project.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** What to diagnose and, optionally, the alerts to explain. The payload is not stored. */
const CreateDiagnosisRequest = DiagnosisRequest.extend({
  alert: z
    .strictObject({
      source: AlertSource,
      payload: Json.describe('The body of a webhook request of that source.'),
      mapping: Webhook.shape.mapping,
    })
    .optional(),
  explain: z.boolean().optional().describe('Whether each finding says why it has its rank and confidence.'),
}).refine(({ alert, object }) => !(alert && object), { path: ['object'], error: 'cannot be used with alert' });
nameSchema({ CreateDiagnosisRequest }, 'The cluster, namespace or object to diagnose, and any alerts to explain.');

/** A stored diagnosis as it appears in lists. */
export const ReportSummary = Report.omit({ diagnosis: true, omittedFindings: true }).extend({
  healthy: z.boolean(),
  findings: z.int(),
  /** The title and object of the highest-ranked finding. */
  topFinding: z.string().optional(),
});
export type ReportSummary = z.infer<typeof ReportSummary>;
nameSchema({ ReportSummary }, 'A summary of a stored diagnosis.');
/** A page of stored diagnoses, newest first. */
const ReportList = pageSchema(ReportSummary);
nameSchema({ ReportList }, 'A page of diagnoses, newest first.');

const AlertCoverageList = pageSchema(AlertCoverage);
nameSchema({ AlertCoverageList }, 'A page of checked alarms and monitors.');
const AlertCoverageRequest = z.strictObject({ cursor: z.string().max(4096).optional() });
nameSchema({ AlertCoverageRequest }, 'The cursor of the previous page, if there was one.');

/** The current status of a pod and its containers. */
export const PodSummary = z.strictObject({
  at: Instant,
  namespace: z.string(),
  name: z.string(),
  phase: z.string(),
  ready: z.boolean(),
  node: z.string().optional(),
  containers: z.array(
    z.strictObject({
      name: z.string(),
      image: z.string(),
      ready: z.boolean(),
      restarts: z.int(),
      state: z.string(),
      /** The reason that the container is waiting or has terminated. */
      message: z.string(),
    }),
  ),
});
export type PodSummary = z.infer<typeof PodSummary>;
nameSchema({ PodSummary }, 'The current status of a pod.');

/** The workload or Service whose requests are counted. */
export const PreviewRequestsRequest = z.strictObject({
  /** It can be omitted if only one is connected. */
  cluster: z.string().max(200).optional(),
  /** The kind `Workload` stands for any workload or Service with the name. */
  target: Resource.extend({ namespace: NamespaceName, name: z.string().min(1).max(253) }),
  /** Defaults to the saved queries, if there are any. Null selects the metrics that Mendgate recognizes. */
  requests: RequestQueries.nullish(),
});
export type PreviewRequestsRequest = z.infer<typeof PreviewRequestsRequest>;
nameSchema({ PreviewRequestsRequest }, 'A workload or Service, and the queries to try for it.');

/** Routes for on-demand diagnoses. */
export const diagnosisRoutes = defineRoutes(
  'diagnoses',
  ['inventory', 'clock', 'ids', 'store', 'clusters', 'aws', 'evidence', 'settings'],
  {
    'create-diagnosis': {
      endpoint: 'POST /api/v1/diagnoses',
      summary: 'Diagnose a cluster, namespace or object',
      description:
        'Stores and returns causes, affected workloads, suggested fixes and evidence gaps. No incident is opened. With `alert`, only the findings that explain it are returned, and `healthy` is false while it is firing.',
      // Read-only, but viewers are excluded because a diagnosis adds load to a cluster that may already be degraded.
      access: { role: 'approver', scope: 'propose', projectMembers: true },
      body: CreateDiagnosisRequest,
      idempotency: 'response',
      response: Report,
      statuses: [201],
      errors: ['NotFound'],
    },
    'check-alert-coverage': {
      endpoint: 'POST /api/v1/diagnoses/coverage',
      summary: 'Locate CloudWatch alarms and Datadog monitors as if they fired',
      access: { role: 'owner' },
      body: AlertCoverageRequest,
      idempotency: 'inherent',
      response: AlertCoverageList,
    },
    'preview-requests': {
      endpoint: 'POST /api/v1/diagnoses/requests',
      summary: 'Count the requests to a workload as verification would',
      description: 'Nothing is stored. To save queries, add them to `verify` in the `probes` setting.',
      access: { role: 'approver', scope: 'settings', projectMembers: true },
      body: PreviewRequestsRequest,
      idempotency: 'inherent',
      response: RequestPreview,
      errors: ['NotFound'],
    },
    'list-diagnoses': {
      endpoint: 'GET /api/v1/diagnoses',
      summary: 'List on-demand diagnoses, newest first',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      query: PageQuery,
      response: ReportList,
    },
    'get-diagnosis': {
      endpoint: 'GET /api/v1/diagnoses/:diagnosis',
      summary: 'Get a stored diagnosis',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: Report,
      errors: ['NotFound'],
    },
    'get-pod': {
      endpoint: 'GET /api/v1/clusters/:cluster/pods/:namespace/:pod',
      summary: 'Get the current status of a pod',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: PodSummary,
      errors: ['NotFound'],
    },
  },
);
