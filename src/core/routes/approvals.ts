import type { AnswerResponse } from '../../contracts/api/approvals.ts';
import { getProjectLimit } from '../../contracts/tenancy/project.ts';
import { requireApprover } from '../approvals/approvers.ts';
import { cleanRemark } from '../approvals/comments.ts';
import { applyAnswer } from '../approvals/decisions.ts';
import { readApprovalQueue } from '../approvals/queue.ts';
import { loadRoster } from '../approvals/quorum.ts';
import { formatApprovalName, getApprovalRequest } from '../approvals/requests.ts';
import { submitBatchDecision, submitDecision, submitReplacement } from '../approvals/submit.ts';
import { loadApprovalDetails, loadApprovalWithHeader } from '../incidents/approval-details.ts';
import { assertProjects } from '../platform/access/tenancy/projects.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId, hashJson } from '../platform/store/hash.ts';
import { skipUnreadable } from '../platform/store/read.ts';
import { anyRequest, checkUnchanged, updateItem } from '../platform/store/schemas.ts';
import { reportSteps, takeSteps } from '../user-steps/answers.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for answering a question about a plan and for selecting an alternative. */
export const feedbackHandlers = defineHandlers('feedback', {
  'answer-question': async ({ store, clock }, { user, params, body, headers }) => {
    const { tenant } = user;
    const message = cleanRemark(body.message);
    const name = params.approvalRequest;
    const { incident } = (await getApprovalRequest(store, tenant, name)).value;
    const key = headers['idempotency-key'];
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
        writes: [checkUnchanged(approver), updateItem(anyRequest, approvalRequest, next)],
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
  'select-alternative': async (ports, { user, params, body, headers }) => {
    const input = {
      user,
      request: body,
      name: params.approvalRequest,
    };
    return ok(await submitReplacement(ports, { ...input, key: headers['idempotency-key'] }));
  },
});

/** Handlers for single and batch decisions. */
export const decisionHandlers = defineHandlers('decisions', {
  'submit-decision': async (ports, { user, params, body, headers }) => {
    const input = {
      user,
      request: body,
      name: params.approvalRequest,
    };
    return ok(await submitDecision(ports, { ...input, key: headers['idempotency-key'] }));
  },
  'take-steps': async (ports, { user, params, body }) =>
    ok(await takeSteps(ports, { user, name: params.approvalRequest, request: body })),

  'report-steps': async (ports, { user, params, body }) =>
    ok(await reportSteps(ports, { user, name: params.approvalRequest, request: body })),

  'submit-batch-decision': async (ports, { user, params, body }) => {
    const input = { user, request: body };
    return ok(await submitBatchDecision(ports, { ...input, incident: params.incident }));
  },
});

/** Handlers for reading approval requests. */
export const approvalHandlers = defineHandlers('approvals', {
  'list-approvals': async (ports, request) => {
    const { store, clock, site } = ports;
    const caller = request.user;
    const { project, ...query } = request.query;
    if (project !== undefined) await assertProjects(store, caller, [project]);
    const projects = project === undefined ? getProjectLimit(caller) : [project];
    const page = await readApprovalQueue(store, { ...query, tenant: caller.tenant, projects });
    const now = clock.now();
    const open = page.items.filter(({ expiresAt }) => expiresAt > now);
    const roster = open.length > 0 ? await loadRoster(store, caller.tenant, site) : undefined;
    const details = await Promise.all(
      open.map((item) => loadApprovalDetails(ports, item, { roster, viewer: caller }).catch(skipUnreadable)),
    );
    return ok({ ...page, items: details.filter((item) => item !== undefined) });
  },
  'get-approval': async (ports, { user, params }) => {
    const { tenant } = user;
    const approvalRequest = await getApprovalRequest(ports.store, tenant, params.approvalRequest);
    const details = await loadApprovalWithHeader(ports, approvalRequest.value, { viewer: user });
    return ok(details, { etag: `"${approvalRequest.rev}"` });
  },
});
