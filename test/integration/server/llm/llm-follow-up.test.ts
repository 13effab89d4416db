// @module-tag slow
// When the model runs, and what it is told.
import { expect, onTestFinished, test } from 'vitest';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import type { ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import type { ApprovalRequest } from '../../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { requireIncident } from '../../../../src/core/incidents/transitions.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { answerWith, buildFinding, hideCause, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const setMemory = (memoryLimit: string): Partial<ProposedFinding> => ({
  actions: [{ action: 'workload.set-resources', target: null, params: { container: 'app', memoryLimit } }],
});

interface Options {
  /** The model's answers, in order. The last one is repeated. */
  answers: Partial<ProposedFinding>[];
  /** Whether the rules can see that cart is OOMKilled. */
  isKnown?: boolean;
  /** Returns why the API server refuses a patch. */
  refuse?: (patch: string) => string | false;
  configure?: (config: DefaultConfig) => void;
  /** How many reads the model makes first. Each takes 90 seconds. */
  slowReads?: number;
  /** The number of the answer during which another alert joins the incident. */
  staleAt?: number;
}

async function markStale(server: HttpTestServer): Promise<void> {
  const { store } = server.ports;
  const stored = await requireIncident(store, { tenant, incident: (await server.incident()).id });
  await store.write([updateItem(schemas.incident, stored, { ...stored.value, dirty: true })]);
}

async function start({ answers, isKnown = false, refuse = () => false, configure, slowReads = 0, staleAt }: Options) {
  let answerCount = 0;
  const reads = Array.from({ length: slowReads }, (_, index) => () => {
    server.advance(90);
    return { tool: 'events', filter: `reason ${index}` };
  });
  const script = scriptAgent(reads, (input) =>
    answerWith(
      buildFinding(input, answers[Math.min(answerCount++, answers.length - 1)], isKnown ? 'OOMKilled' : undefined),
    ),
  );
  const model = await startScriptedServer(async (request) => {
    // Steps of two passes are told apart by their start times.
    if (staleAt !== undefined) server.advance(1);
    if (answerCount + 1 === staleAt) await markStale(server);
    return script(request);
  });
  onTestFinished(model.close);
  const admit = (cluster: Cluster): Cluster => ({
    ...cluster,
    async patch(ref, operations, options) {
      const refusal = refuse(JSON.stringify(operations));
      if (refusal) throw new MendgateError('Forbidden', refusal, 'Nothing was changed.');
      return cluster.patch(ref, operations, options);
    },
  });
  const server: HttpTestServer = await startTestServer({
    config(defaults) {
      const config = structuredClone(defaults);
      for (const task of ['triage', 'summary', 'reflection'] as const) config.llm.tasks[task].enabled = false;
      configure?.(config);
      return config;
    },
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      clusters: {
        async open(...args) {
          const cluster = admit(await ports.clusters.open(...args));
          return isKnown ? cluster : hideCause(cluster);
        },
      },
    }),
  });
  await server.deliver(server.alertPayload());
  return {
    ...server,
    countRequests: () => model.requests.length,
    countAnswers: () => answerCount,
    getLastPrompt: () => JSON.stringify(model.requests.at(-1)?.body),
    finish: () => server.until('the incident to end', () => findEndedIncident(server)),
    /** Decides on the next approval request, and returns its details. */
    async decideNext(verdict: 'approved' | 'rejected', reason?: string) {
      const request: ApprovalRequest = await server.until('an approval request', async () => {
        expect((await findEndedIncident(server))?.reason).toBeUndefined();
        return findPendingApproval(server);
      });
      const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
      await server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash, reason } });
      server.advance(1);
      return body as ApprovalDetails;
    },
  };
}
const fromLlm = (memoryLimit: string) => ({ plan: { origin: 'llm', action: { params: { memoryLimit } } } });

test("after the rules' fix is rejected, the model reads the reason, and the same user may approve its fix", async () => {
  const server = await start({ isKnown: true, answers: [setMemory('160Mi')] });
  const { plan } = await server.decideNext('rejected', 'Finance allows 160Mi and nothing else');
  expect([plan.origin, server.countAnswers()]).toEqual(['rules', 0]);
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('160Mi'));
  expect(server.getLastPrompt()).toContain(plan.title);
  expect(server.getLastPrompt()).toContain('An approver rejected it: Finance allows 160Mi');
  expect(await server.finish()).toMatchObject({ status: 'recovered', diagnosis: { findings: [{ rank: 1 }] } });
  expect(server.errors).toEqual([]);
});

test('after a fix has failed, the model reads the result, and may correct a repeat of it once', async () => {
  const server = await start({ answers: [setMemory('72Mi'), setMemory('72Mi'), setMemory('128Mi')] });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('72Mi'));
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt()).toContain('It ran and did not help');
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['recovered', 3]);
});

test('a model that insists on a rejected fix gets no further request, and the escalation says what happened', async () => {
  const server = await start({ answers: [setMemory('128Mi')] });
  await server.decideNext('rejected');
  const { id, status } = await server.finish();
  expect([status, server.countAnswers()]).toEqual(['escalated', 3]);
  const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' });
  expect(IncidentDetails.parse(body).overview.done.join(' ')).toMatch(
    /was rejected.*After another investigation.*has already been rejected/,
  );
});

test.each([1, 2, 3])('a model with ever new fixes gets %i plans at that limit', async (maxAttempts) => {
  const server = await start({
    answers: ['96Mi', '112Mi', '120Mi', '128Mi'].map(setMemory),
    configure: ({ workflow }) => Object.assign(workflow, { maxAttempts }),
  });
  for (let attempt = 0; attempt < maxAttempts; attempt++) await server.decideNext('rejected');
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', maxAttempts]);
});

const webhookDenial = 'admission webhook "sizes.example.com" denied the request: use a size from the list';

test('a plan that the dry run refuses goes back to the model', async () => {
  const server = await start({
    answers: [setMemory('96Mi'), setMemory('128Mi')],
    refuse: (patch) => patch.includes('96Mi') && webhookDenial,
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt(), 'its earlier answer, then the refusal').toMatch(
    /assistant.*96Mi.*use a size from the list/,
  );
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
});

test('stale evidence during a correction by planning starts a new conversation', async () => {
  const server = await start({ answers: ['96Mi', '96Mi', '112Mi', '128Mi'].map(setMemory), staleAt: 3 });
  await server.decideNext('rejected');
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt()).not.toContain('Your fix was refused');
});

test('stale evidence during a correction by the dry run starts a new conversation', async () => {
  const server = await start({
    answers: ['96Mi', '112Mi', '128Mi'].map(setMemory),
    refuse: (patch) => patch.includes('96Mi') && webhookDenial,
    staleAt: 2,
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt()).not.toContain('Your fix was refused');
});

test.each([
  ['only once', webhookDenial, 2],
  ['not at all if a permission is missing', 'User "mendgate" cannot patch resource "deployments"', 1],
])('it goes back %s', async (_, refusal, answers) => {
  const server = await start({
    answers: ['96Mi', '112Mi', '120Mi'].map(setMemory),
    refuse: () => refusal,
    configure: ({ workflow }) => Object.assign(workflow, { maxAttempts: 10 }),
  });
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', answers]);
});

test("the model runs if the dry run refuses the rules' fix", async () => {
  const server = await start({
    isKnown: true,
    answers: [setMemory('160Mi')],
    refuse: (patch) => !patch.includes('160Mi') && webhookDenial,
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('160Mi'));
});

test('the model runs if the rules are confident, but a guardrail refuses their fix', async () => {
  const server = await start({
    isKnown: true,
    answers: [{ actions: [] }],
    configure: ({ guardrails }) => Object.assign(guardrails, { maxMemoryLimit: '64Mi' }),
  });
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', 1]);
});

test("the approver of the rules' fix sees the model's objection", async () => {
  const ruleFixes: ProposedFinding['ruleFixes'] = [
    { action: 'workload.set-resources', target: 'cart', verdict: 'oppose', reason: 'It is a leak.' },
  ];
  const server = await start({
    isKnown: true,
    answers: [{ actions: [], ruleFixes }],
    configure: ({ llm }) => Object.assign(llm.agent, { belowConfidence: 1 }),
  });
  expect(await server.decideNext('approved')).toMatchObject({
    plan: { origin: 'rules' },
    policy: { warning: expect.stringMatching(/^The LLM objects to .*It is a leak/) },
  });
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
});

test('an investigation that outlasts one invocation continues, and no request is repeated', async () => {
  const server = await start({
    answers: [setMemory('128Mi')],
    slowReads: 8,
    configure: ({ llm }) => Object.assign(llm.agent, { timeLimitSeconds: 1800 }),
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect([server.countRequests(), server.errors]).toEqual([9, []]);
});
