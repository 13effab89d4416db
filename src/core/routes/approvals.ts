import {
  AlternativeRequest,
  AnswerRequest,
  type AnswerResponse,
  type ApprovalDetails,
  ApprovalQuery,
  BatchDecisionRequest,
  DecisionRequest,
} from '../../contracts/api/approvals.ts';
import type { ApprovalRequest } from '../../contracts/remediation/remediation.ts';
import { getProjectLimit } from '../../contracts/tenancy/project.ts';
import { assertProjects } from '../access/tenancy/projects.ts';
import { requireApprover } from '../approvals/approvers.ts';
import { applyAnswer } from '../approvals/decisions.ts';
import { readApprovalQueue } from '../approvals/queue.ts';
import { formatApprovalName, getApprovalRequest } from '../approvals/requests.ts';
import { assertWithinWindows } from '../approvals/schedule.ts';
import { submitBatchDecision, submitDecision, submitReplacement } from '../approvals/submit.ts';
import { toApprovalView } from '../approvals/views.ts';
import type { Store } from '../ports.ts';
import { commit } from '../store/commit.ts';
import { deriveId, hashJson } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { checkUnchanged, schemas, updateItem } from '../store/schemas.ts';
import { defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

/** Handlers for answering a question about a plan and for selecting an alternative. */
export const feedbackHandlers = defineHandlers('feedback', {
  'answer-question': async ({ store, clock }, request) => {
    const user = getCaller(request);
    const { tenant } = user;
    const { message } = parseBody(request, AnswerRequest);
    const name = getPathParam(request, 'approvalRequest');
    const { incident } = (await getApprovalRequest(store, tenant, name)).value;
    const key = request.headers['idempotency-key'];
    const receipt =
      key === undefined ? {} : { receipt: deriveId('response', user.id, name, key, hashJson({ message })) };
    const response = await commit<AnswerResponse>(store, { tenant, incident, ...receipt }, async () => {
      const now = clock.now();
      const approver = await requireApprover(store, user);
      const approvalRequest = await getApprovalRequest(store, tenant, name);
      const next = applyAnswer({ approvalRequest: approvalRequest.value, message, by: user.id, now });
      return {
        output: {
          approvalRequest: formatApprovalName(next),
          status: next.status,
          question: next.question,
          by: user.id,
        },
        writes: [checkUnchanged(approver), updateItem(schemas.approvalRequest, approvalRequest, next)],
        log: [
          {
            at: now,
            actor: { kind: 'user', id: user.id },
            event: 'question_answered',
            subject: next.id,
            detail: { proposal: next.proposal, question: next.question, message },
          },
        ],
      };
    });
    return ok(response);
  },
  'select-alternative': async (ports, request) => {
    const input = {
      user: getCaller(request),
      request: parseBody(request, AlternativeRequest),
      name: getPathParam(request, 'approvalRequest'),
    };
    return ok(await submitReplacement(ports, { ...input, key: request.headers['idempotency-key'] }));
  },
});

/** Handlers for single and batch decisions. */
export const decisionHandlers = defineHandlers('decisions', {
  'submit-decision': async (ports, request) => {
    const input = {
      user: getCaller(request),
      request: parseBody(request, DecisionRequest),
      name: getPathParam(request, 'approvalRequest'),
    };
    await assertWithinWindows(ports, input.user.tenant, input.request);
    return ok(await submitDecision(ports, { ...input, key: request.headers['idempotency-key'] }));
  },
  'submit-batch-decision': async (ports, request) => {
    const input = { user: getCaller(request), request: parseBody(request, BatchDecisionRequest) };
    return ok(await submitBatchDecision(ports, { ...input, incident: getPathParam(request, 'incident') }));
  },
});

/** Handlers for reading approval requests. */
export const approvalHandlers = defineHandlers('approvals', {
  'list-approvals': async ({ store, clock }, request) => {
    const caller = getCaller(request);
    const { project, ...query } = parseQuery(request, ApprovalQuery);
    if (project !== undefined) await assertProjects(store, caller, [project]);
    const projects = project === undefined ? getProjectLimit(caller) : [project];
    const page = await readApprovalQueue(store, { ...query, tenant: caller.tenant, projects });
    const now = clock.now();
    const open = page.items.filter(({ expiresAt }) => expiresAt > now);
    return ok({ ...page, items: await Promise.all(open.map((item) => loadApprovalDetails(store, item))) });
  },
  'get-approval': async ({ store }, request) => {
    const { tenant } = getCaller(request);
    const approvalRequest = await getApprovalRequest(store, tenant, getPathParam(request, 'approvalRequest'));
    return ok(await loadApprovalDetails(store, approvalRequest.value), { etag: `"${approvalRequest.rev}"` });
  },
});

async function loadApprovalDetails(store: Store, approvalRequest: ApprovalRequest): Promise<ApprovalDetails> {
  const { tenant, incident, proposal } = approvalRequest;
  const key = keys.proposal(tenant, incident, proposal);
  return toApprovalView(
    approvalRequest,
    (await requireItem(store, schemas.proposal, key, `proposal ${proposal}`)).value,
  );
}
