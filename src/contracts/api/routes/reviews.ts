import { AlternativeResponse } from '../approvals.ts';
import { RemediationView } from '../incidents.ts';
import { ActionAnswer, CancelRequest, EditCheck, EditRequest, PendingActionList } from '../reviews.ts';
import { approverRoles, defineGetRoute, type Route } from './route.ts';

const post = {
  method: 'POST',
  auth: 'user',
  roles: approverRoles,
  group: 'reviews',
  maxBodyBytes: 32 * 1024,
  statuses: [200],
  errors: ['InvalidInput', 'NotFound', 'Conflict', 'PreconditionFailed', 'Unsupported'],
} as const;

/** Routes for editing and canceling plans, and for an incident's pending actions. */
export const reviewRoutes = [
  {
    ...post,
    id: 'edit-plan',
    path: '/api/v1/approvals/:approvalRequest/edit',
    summary: 'Edit the parameters of a plan',
    description:
      'Voids earlier approvals. The edited plan gets its own guardrail check, dry run, policy decision and approval request. If it is refused, the previous plan is proposed again with `inputError`.',
    idempotency: 'receipt',
    body: EditRequest,
    response: AlternativeResponse,
  },
  {
    ...post,
    id: 'check-edit',
    path: '/api/v1/approvals/:approvalRequest/edit/check',
    summary: 'Validate an edit without applying it',
    idempotency: 'inherent',
    body: EditRequest,
    response: EditCheck,
  },
  {
    ...post,
    id: 'cancel-execution',
    path: '/api/v1/approvals/:approvalRequest/cancel',
    summary: 'Cancel an approved plan that has not started',
    idempotency: 'response',
    body: CancelRequest,
    response: RemediationView,
  },
  defineGetRoute(
    'list-pending-actions',
    '/api/v1/incidents/:incident/actions',
    'reviews',
    'List the reviews, approvals and escalations that an incident is waiting for',
    PendingActionList,
    { errors: ['NotFound'] },
  ),
  {
    ...post,
    id: 'answer-pending-action',
    path: '/api/v1/incidents/:incident/actions',
    summary: 'Answer a pending action by name',
    description: 'Returns the actions that are still pending.',
    idempotency: 'response',
    body: ActionAnswer,
    response: PendingActionList,
  },
] as const satisfies readonly Route[];
