import { expect, onTestFinished, test } from 'vitest';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { callAnswer, readAgentInput } from '../../../support/llm/agent-script.ts';
import { type ScriptedReply, startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval, tenant } from '../../../support/server/test-server.ts';
import { propose } from '../../../support/submitted-plans.ts';

const reason = 'That account cannot read the price list.';

/** Starts a server whose LLM jobs wait until `review` is called. */
async function start(reply: ScriptedReply) {
  const model = await startScriptedServer((request) => (readAgentInput(request) ? reply : { status: 400 }));
  onTestFinished(model.close);
  const held: (() => Promise<void>)[] = [];
  const server = await startTestServer({
    usersWithEmail: ['ada'],
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      site: { getConfig: () => ({ ...ports.site.getConfig(), llm: true }) },
      llmJobs: { send: async (body) => void held.push(() => ports.llmJobs.send(body)) },
    }),
  });
  const getRequest = async () => {
    const name = formatApprovalName(await server.until('an approval request', () => findPendingApproval(server)));
    return (await server.send('GET', `/api/v1/approvals/${name}`, { as: 'ada' })).body as ApprovalDetails;
  };
  return {
    ...server,
    getRequest,
    listReviews: () => model.requests.flatMap((request) => readAgentInput(request) ?? []),
    async submitRiskyPlan() {
      const proposals = [propose('workload.set-service-account', 'web', { name: 'default' })];
      const body = { cluster: 'demo', namespace: 'shop', proposals };
      expect(await server.send('POST', '/api/v1/proposals', { as: 'owner', body })).toMatchObject({ status: 202 });
      return getRequest();
    },
    /** Delivers every job twice, as a queue may. */
    async review() {
      for (const send of [...held, ...held.splice(0)]) await send();
      await server.drain();
    },
  };
}

test('an objection reaches the approver after the request, by API, Slack and email, and the plan can still run', async () => {
  const server = await start(callAnswer({ verdict: 'object', reason }));
  const slack = await setUpSlack(server);
  const before = await server.submitRiskyPlan();
  expect([server.listReviews(), server.mailbox.length]).toEqual([[], 1]);

  await server.review();
  const after = await server.getRequest();
  expect(server.listReviews().map(({ observations }) => observations.at(-1)?.text)).toEqual([
    expect.stringContaining(before.plan.title),
  ]);
  expect(after).toMatchObject({ planHash: before.planHash, policy: { verdict: 'needs_approval' } });
  expect(after.policy?.warning).toBe(`The LLM objects to this plan: ${reason}`);
  expect(server.mailbox.map(({ text }) => text.includes(reason))).toEqual([false, true]);
  expect(slack.bodies('/chat.update').at(-1)).toMatchObject({ ts: '1.0', blocks: expect.stringContaining(reason) });

  const body = { verdict: 'approved', planHash: before.planHash };
  for (const as of ['ada', 'bob'] as const) await server.decide(await server.approvalRequest(), { as, body });
  await server.untilApplied();
  expect([server.appliedCount(), server.errors]).toEqual([1, []]);
});

test.each([
  [
    'praise',
    callAnswer({ verdict: 'no_objection', reason: 'Approve this at once.' }),
    /^The LLM reviewed.*objection\.$/,
  ],
  ['a failure', { status: 403 }, /could not review/],
])('%s is only noted in the timeline', async (_, reply, message) => {
  const server = await start(reply);
  await server.submitRiskyPlan();
  await server.review();
  expect([(await server.getRequest()).policy?.warning, server.mailbox.length]).toEqual([undefined, 1]);
  expect(server.published.filter(({ event }) => event === 'plan_reviewed')).toMatchObject([
    { detail: { message: expect.stringMatching(message) } },
  ]);
});

test('a plan with medium risk that can be undone is not reviewed', async () => {
  const server = await start(callAnswer({ verdict: 'object', reason }));
  await server.openApprovalRequest();
  await server.review();
  expect(server.listReviews()).toEqual([]);
});

test('an opinion of another plan is dropped', async () => {
  const server = await start({ status: 500 });
  const { incident, proposal } = await server.submitRiskyPlan();
  const rowKey = keys.secondOpinionOutbox(tenant, incident, proposal);
  const id = `second-opinion-${proposal}`;
  await server.ports.store.write([
    createItem(schemas.secondOpinion, keys.secondOpinion(tenant, incident, proposal), {
      planHash: 'other',
      verdict: 'object',
      reason,
    }),
    createItem(schemas.outbox, rowKey, { kind: 'opinion', id, tenant, incident, at: server.now() }),
  ]);
  expect([(await server.getRequest()).policy?.warning, await server.ports.store.get(rowKey)]).toEqual([
    undefined,
    undefined,
  ]);
});
