import { CreateIncidentRequest, CreateIncidentResponse, WaitQuery } from './incidents.ts';
import { LoopStatus, ProcessRequest } from './reflexion.ts';
import { defineRoutes } from './routes/route.ts';
import { InvestigateNamespaceRequest, InvestigationSummary } from './tenancy.ts';

/** Routes for investigating on demand. */
export const investigationRoutes = defineRoutes(
  'investigations',
  ['timer', 'inventory', 'clock', 'ids', 'store', 'objects', 'settings'],
  {
    'process-error': {
      endpoint: 'POST /api/v1/reflexion/process',
      summary: 'Investigate and fix a failing pod',
      description:
        'The pod goes through the same workflow and approval policy as an alert. With `wait`, a 200 response has the result. A 202 means that an approval is pending or the time ran out: poll `link`.',
      access: { role: 'approver', scope: 'incidents', projectMembers: true },
      query: WaitQuery,
      body: ProcessRequest,
      maxBodyBytes: 4 * 1024,
      idempotency: 'response',
      response: LoopStatus,
      statuses: [202, 200],
      errors: ['NotFound'],
    },
    'create-incident': {
      endpoint: 'POST /api/v1/incidents',
      summary: 'Triage an alert and plan a fix on demand',
      description:
        'The alert goes through the same workflow and approval policy as one from a webhook, and joins an unresolved incident of the same workload. With `wait`, a 200 response has the result. After a 202, poll the incident until its status is no longer `open`.',
      access: { role: 'approver', scope: 'incidents', projectMembers: true },
      query: WaitQuery,
      body: CreateIncidentRequest,
      idempotency: 'response',
      response: CreateIncidentResponse,
      statuses: [202, 200],
      errors: ['NotFound'],
    },
    'investigate-namespace': {
      endpoint: 'POST /api/v1/investigations',
      summary: 'Investigate a namespace without an alert',
      access: { role: 'approver', scope: 'incidents', projectMembers: true },
      body: InvestigateNamespaceRequest,
      idempotency: 'response',
      response: InvestigationSummary,
      statuses: [202],
      errors: ['NotFound', 'Conflict'],
    },
    'get-investigation': {
      endpoint: 'GET /api/v1/investigations/:incident',
      summary: 'Get the unhealthy pods, plans and approval status of an incident',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: InvestigationSummary,
      errors: ['NotFound'],
    },
  },
);
