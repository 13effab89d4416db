import type * as z from 'zod';
import { maxDeliveryBytes } from '../../alerts/alert.ts';
import { DiagnosisRequest, Report } from '../../diagnosis/report.ts';
import { SubscriptionQuery } from '../../incidents/event-stream.ts';
import { IncidentState } from '../../incidents/state.ts';
import { ApprovalSummary } from '../approvals.ts';
import { WebSocketTicket } from '../auth.ts';
import { Bytes, PageQuery } from '../common.ts';
import { StartDemoRequest, StartDemoResponse } from '../demo.ts';
import { PodSummary, ReportList } from '../diagnoses.ts';
import { AuditLogPage, AuditLogQuery, IncidentDetails, IncidentList } from '../incidents.ts';
import { IncidentQuery } from '../lifecycle.ts';
import { LlmCallList, LlmCallQuery, LlmUsageQuery, LlmUsageReport } from '../llm.ts';
import { KillSwitchRequest, KillSwitchState, Setting, SettingDocument, UpdateSettingResponse } from '../settings.ts';
import { Liveness, OpenApi, Readiness, SiteConfig } from '../system.ts';
import { CurrentUser } from '../users.ts';
import { DeadLetterDetails, DeadLetterList, DeliveryResponse, ReplayResponse } from '../webhooks.ts';
import { analyticsRoutes } from './analytics.ts';
import { approvalRoutes } from './approvals.ts';
import { authRoutes } from './auth.ts';
import { channelRoutes } from './channels.ts';
import { connectionRoutes } from './connections.ts';
import { executionRoutes } from './executions.ts';
import { knowledgeRoutes } from './knowledge.ts';
import { lifecycleRoutes } from './lifecycle.ts';
import { policyRoutes } from './policy.ts';
import { reasoningRoutes } from './reasoning.ts';
import { reflexionRoutes } from './reflexion.ts';
import { repositoryRoutes } from './repositories.ts';
import { reviewRoutes } from './reviews.ts';
import { allRoles, approverRoles, defineGetRoute, definePublicRoute, ownerRoles, type Route } from './route.ts';
import { runbookRoutes } from './runbooks.ts';
import { serviceFixRoutes } from './service-fixes.ts';
import { serviceRoutes } from './services.ts';
import { submissionRoutes } from './submissions.ts';
import { tenancyRoutes } from './tenancy.ts';

const defaultBodyLimit = 64 * 1024;

export type { Route } from './route.ts';

/**
 * All API routes. API Gateway, the local server, the CLI, the console and the OpenAPI document are derived from this
 * table.
 */
export const routes = [
  {
    id: 'receive-webhook',
    method: 'POST',
    path: '/webhooks/:source/:webhook',
    auth: 'webhook',
    roles: [],
    group: 'receive-webhook',
    summary: 'Receive alerts from a monitoring system',
    description:
      'Send the native payload of the source; it is stored unmodified. 202 means that the delivery is queued. An `sns` webhook verifies message signatures instead of a secret, and confirms subscriptions automatically.',
    maxBodyBytes: maxDeliveryBytes,
    tooLargeHint: 'Send fewer alerts per request (Alertmanager: max_alerts).',
    response: DeliveryResponse,
    statuses: [202],
    errors: ['InvalidInput', 'Unsupported'],
  },
  defineGetRoute('get-me', '/api/v1/me', 'me', 'Get the current user', CurrentUser),
  defineGetRoute('list-incidents', '/api/v1/incidents', 'incidents', 'List incidents, newest first', IncidentList, {
    description: 'With filters, a page can be short or empty. Continue until `cursor` is null.',
    query: IncidentQuery,
    errors: ['InvalidInput'],
  }),
  defineGetRoute(
    'get-incident',
    '/api/v1/incidents/:incident',
    'incidents',
    'Get an incident with all related records',
    IncidentDetails,
    {
      etag: true,
      errors: ['NotFound'],
    },
  ),
  defineGetRoute(
    'list-llm-calls',
    '/api/v1/incidents/:incident/llm-calls',
    'llm-usage',
    'List the LLM calls of an incident with their prompts and cost',
    LlmCallList,
    { query: LlmCallQuery, errors: ['InvalidInput', 'NotFound'] },
  ),
  defineGetRoute(
    'get-llm-usage',
    '/api/v1/llm/usage',
    'llm-usage',
    'Get LLM usage by tier, day and incident',
    LlmUsageReport,
    { query: LlmUsageQuery, errors: ['InvalidInput'] },
  ),
  defineGetRoute(
    'get-incident-approvals',
    '/api/v1/incidents/:incident/approvals',
    'incidents',
    'Get the approval status of an incident',
    ApprovalSummary,
    { errors: ['NotFound'] },
  ),
  defineGetRoute(
    'get-incident-state',
    '/api/v1/incidents/:incident/state',
    'incidents',
    'Get the current step and progress of an incident',
    IncidentState,
    { errors: ['NotFound'] },
  ),
  defineGetRoute(
    'get-incident-log',
    '/api/v1/incidents/:incident/log',
    'incidents',
    'List the audit log entries of an incident',
    AuditLogPage,
    { query: AuditLogQuery, errors: ['InvalidInput', 'NotFound'] },
  ),
  defineGetRoute(
    'get-alert-raw',
    '/api/v1/incidents/:incident/alerts/:alert/raw',
    'incidents',
    'Download the payload of an alert, with credentials redacted',
    Bytes,
    { errors: ['NotFound'] },
  ),
  {
    id: 'create-websocket-ticket',
    method: 'POST',
    path: '/api/v1/live/tickets',
    auth: 'user',
    // Viewers are allowed, because the stream exposes only what they can already read.
    roles: allRoles,
    group: 'websocket-tickets',
    summary: 'Create a single-use WebSocket ticket, valid for one minute',
    description:
      'Connect to `/live?ticket=…` to receive an event for each new audit log entry. Fetch the details from the audit log with `after`. With `incident`, the stream has only that incident, and each message has its state.',
    maxBodyBytes: defaultBodyLimit,
    idempotency: 'inherent',
    query: SubscriptionQuery,
    response: WebSocketTicket,
    statuses: [200],
    errors: ['InvalidInput', 'NotFound'],
  },
  ...channelRoutes,
  ...connectionRoutes,
  ...executionRoutes,
  ...lifecycleRoutes,
  ...reviewRoutes,
  ...policyRoutes,
  ...serviceFixRoutes,
  ...submissionRoutes,
  ...reflexionRoutes,
  ...analyticsRoutes,
  ...reasoningRoutes,
  ...runbookRoutes,
  ...approvalRoutes,
  ...repositoryRoutes,
  ...tenancyRoutes,
  ...serviceRoutes,
  {
    id: 'create-diagnosis',
    method: 'POST',
    path: '/api/v1/diagnoses',
    auth: 'user',
    // Read-only, but viewers are excluded because a diagnosis adds load to a cluster that may already be degraded.
    roles: approverRoles,
    group: 'diagnoses',
    summary: 'Diagnose a cluster, namespace or object',
    description:
      'Stores and returns causes, affected workloads, suggested fixes and evidence gaps. No incident is opened.',
    maxBodyBytes: defaultBodyLimit,
    idempotency: 'response',
    body: DiagnosisRequest,
    response: Report,
    statuses: [201],
    errors: ['InvalidInput', 'NotFound', 'Unsupported'],
  },
  defineGetRoute(
    'list-diagnoses',
    '/api/v1/diagnoses',
    'diagnoses',
    'List on-demand diagnoses, newest first',
    ReportList,
    {
      query: PageQuery,
      errors: ['InvalidInput'],
    },
  ),
  defineGetRoute('get-diagnosis', '/api/v1/diagnoses/:diagnosis', 'diagnoses', 'Get a stored diagnosis', Report, {
    errors: ['NotFound'],
  }),
  defineGetRoute(
    'get-pod',
    '/api/v1/clusters/:cluster/pods/:namespace/:pod',
    'diagnoses',
    'Get the current status of a pod',
    PodSummary,
    {
      errors: ['NotFound'],
    },
  ),
  defineGetRoute(
    'get-setting',
    '/api/v1/settings/:name',
    'settings',
    'Get the effective value and version of a setting',
    Setting,
    {
      etag: true,
      errors: ['NotFound', 'Unprocessable'],
    },
  ),
  {
    id: 'put-setting',
    method: 'PUT',
    path: '/api/v1/settings/:name',
    auth: 'user',
    roles: ownerRoles,
    group: 'settings',
    summary: 'Replace a setting',
    maxBodyBytes: 256 * 1024,
    ifMatch: 'required',
    etag: true,
    body: SettingDocument,
    response: UpdateSettingResponse,
    statuses: [200],
    errors: ['InvalidInput', 'NotFound', 'PreconditionFailed', 'Unsupported', 'Unprocessable'],
  },
  defineGetRoute(
    'get-kill-switch',
    '/api/v1/kill-switch',
    'kill-switch',
    'Get the state of the kill switch',
    KillSwitchState,
    { etag: true },
  ),
  {
    id: 'put-kill-switch',
    method: 'PUT',
    path: '/api/v1/kill-switch',
    auth: 'user',
    roles: approverRoles,
    group: 'kill-switch',
    summary: 'Turn the kill switch on or off',
    maxBodyBytes: defaultBodyLimit,
    ifMatch: 'optional',
    etag: true,
    body: KillSwitchRequest,
    response: KillSwitchState,
    statuses: [200],
    errors: ['InvalidInput', 'Unsupported'],
  },
  defineGetRoute('list-dead-letters', '/api/v1/dead-letters', 'dead-letters', 'List dead letters', DeadLetterList, {
    query: PageQuery,
    errors: ['InvalidInput'],
  }),
  defineGetRoute(
    'get-dead-letter',
    '/api/v1/dead-letters/:deadLetter',
    'dead-letters',
    'Get a dead letter and its payload',
    DeadLetterDetails,
    { errors: ['NotFound'] },
  ),
  {
    id: 'replay-dead-letter',
    method: 'POST',
    path: '/api/v1/dead-letters/:deadLetter/replay',
    auth: 'user',
    roles: ownerRoles,
    group: 'dead-letters',
    summary: 'Replay a dead letter',
    description: 'Send a body to replace the original payload, or no body to replay it unchanged.',
    maxBodyBytes: maxDeliveryBytes,
    idempotency: 'response',
    response: ReplayResponse,
    statuses: [202],
    errors: ['InvalidInput', 'NotFound', 'Unsupported', 'Unprocessable'],
  },
  ...knowledgeRoutes,
  ...authRoutes,
  {
    id: 'start-demo',
    method: 'POST',
    path: '/api/v1/demo/outages',
    auth: 'user',
    roles: approverRoles,
    group: 'demo',
    summary: 'Start an outage in the demo cluster',
    maxBodyBytes: defaultBodyLimit,
    idempotency: 'response',
    only: 'local',
    body: StartDemoRequest,
    response: StartDemoResponse,
    statuses: [200],
    errors: ['InvalidInput', 'NotFound', 'Unsupported'],
  },
  definePublicRoute('get-config', '/config.json', 'config', 'Get the public configuration of the console', SiteConfig),
  definePublicRoute('get-openapi', '/api/v1/openapi.json', 'openapi', 'Get the OpenAPI 3.1 document', OpenApi, {
    etag: true,
  }),
  definePublicRoute('health', '/health', 'health', 'Liveness check (alias of /healthz)', Liveness),
  {
    ...definePublicRoute('api-health', '/api/v1/health', 'health', 'Readiness check (alias of /readyz)', Readiness),
    statuses: [200, 503],
  },
  definePublicRoute('healthz', '/healthz', 'health', 'Liveness check', Liveness),
  {
    ...definePublicRoute(
      'readyz',
      '/readyz',
      'health',
      'Readiness check with the status of each dependency',
      Readiness,
    ),
    statuses: [200, 503],
  },
] as const satisfies readonly Route[];

type RegisteredRoute = (typeof routes)[number];
/** The declaration of each route, with literal types for its method, path and schemas. */
export type RoutesById = { readonly [R in RegisteredRoute as R['id']]: R };
/** The operation ID of a route. */
export type RouteId = RegisteredRoute['id'];
/** The operation IDs in a route group. */
export type RouteIdInGroup<Group extends RegisteredRoute['group']> = Extract<RegisteredRoute, { group: Group }>['id'];
/** The body of a route's successful response. */
export type RouteResponse<Id extends RouteId> = z.infer<RoutesById[Id]['response']>;
/** The HTTP statuses for which a route returns its response body. */
export type RouteStatus<Id extends RouteId> = RoutesById[Id]['statuses'][number];
/** The path parameters of a route, by name. */
export type RouteParams<Id extends RouteId> = Record<ParamNames<RoutesById[Id]['path']>, string>;
type ParamNames<Path> = Path extends `${string}:${infer Name}/${infer Rest}`
  ? Name | ParamNames<Rest>
  : Path extends `${string}:${infer Name}`
    ? Name
    : never;
