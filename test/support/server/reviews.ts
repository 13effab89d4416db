import type { WorkflowSettings } from '../../../src/contracts/config/settings.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { startLifecycleServer } from './lifecycle.ts';
import type { PendingRequest } from './pending-approvals.ts';
import { findPendingApproval, type TestServerOptions, type TestUserName } from './test-server.ts';

/** Starts a test server with these workflow settings, and adds shortcuts for approving, editing and canceling. */
export async function startReviewServer(workflow: Partial<WorkflowSettings> = {}, options: TestServerOptions = {}) {
  const server = await startLifecycleServer({
    ...options,
    config: (defaults) => ({
      ...(options.config?.(defaults) ?? defaults),
      workflow: { ...defaults.workflow, ...workflow },
      recovery: { ...defaults.recovery, checkIntervalSeconds: 120, alertResolveSeconds: 0 },
    }),
  });
  const post = (path: string, body: object, as: TestUserName = 'bob') => {
    server.advance(1);
    return server.send('POST', `/api/v1/${path}`, { as, body });
  };
  const toPath = (request: PendingRequest) => `approvals/${formatApprovalName(request)}`;
  return {
    ...server,
    post,
    approve: (request: PendingRequest, as: TestUserName, fields = {}) =>
      post(`${toPath(request)}/decision`, { verdict: 'approved', planHash: request.planHash, ...fields }, as),
    edit: (request: PendingRequest, params: object) =>
      post(`${toPath(request)}/edit`, { planHash: request.planHash, params, notes: 'load test' }),
    cancel: (request: PendingRequest) => post(`${toPath(request)}/cancel`, {}),
    nextRequest: () => server.until('an approval request', () => findPendingApproval(server)),
  };
}
