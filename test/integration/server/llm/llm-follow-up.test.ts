// @module-tag slow
// When the model runs, what it is told, and what becomes of its decision.

import { describe, expect, test } from 'vitest';
import { buildAppTemplate, type Scenario } from '../../../../src/adapters/demo/scenarios.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { passTurn, takeTurn } from '../../../../src/core/llm/investigation/turns.ts';
import { type AgentInput, findCandidate, patchStep } from '../../../support/llm/agent-script.ts';
import {
  formatNotices,
  type ModelOptions,
  recommend,
  setMemory,
  startWithModel,
} from '../../../support/llm/model-server.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { type Receiver, setUpSlack } from '../../../support/server/channels.ts';
import { buildAlertmanagerPayload, expectProblem } from '../../../support/server/http.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { findEndedIncident, findPendingApproval, tenant, tokenFor } from '../../../support/server/test-server.ts';

const objection = 'Finance allows no more than that.';
const oppose = (input: AgentInput) => ({
  plan: [],
  objections: ['128Mi', '256Mi'].map((size) => ({ candidate: findCandidate(input, size), reason: objection })),
});

const fromLlm = (memoryLimit: string) => ({ plan: { origin: 'llm', action: { params: { memoryLimit } } } });

const fromRules = { plan: { origin: 'rules', action: { params: { memoryLimit: '128Mi' } } } };
const advise = ({ llm }: DefaultConfig) => Object.assign(llm.agent, { role: 'advise' });

describe('if the rules have a plan', () => {
  const limit = 'containers[app].resources.limits.memory';

  test.each([
    ['the same action', setMemory('160Mi')],
    ['another action', { plan: [patchStep('Deployment/cart', { path: limit, value: '160Mi' })] }],
  ])("the model's plan with %s is the one request, and the approver can switch between both", async (_, own) => {
    const server = await startWithModel({ isKnown: true, answers: [(input) => ({ ...oppose(input), ...own })] });
    const first = await server.waitForRequest();
    const opinion = { verdict: 'opposed', reason: objection };
    expect(first).toMatchObject({
      plan: { origin: 'llm', diff: expect.stringContaining('160Mi') },
      alternatives: [{ action: fromRules.plan.action, opinion }],
    });
    expect((await getDetails(server)).approvalRequests).toHaveLength(1);

    const second = await server.selectAlternative(first);
    expect(second).toMatchObject({ ...fromRules, alternatives: [{ action: first.plan.action }] });
    expect(formatNotices(second)).toContain(`The LLM objects: ${objection}`);
    expect(await server.selectAlternative(second)).toMatchObject({
      plan: { origin: 'llm', diff: first.plan.diff },
      alternatives: [{ opinion }],
    });
    expect(server.appliedCount()).toBe(0);
    await server.decideNext('approved');
    expect([(await server.finish()).status, server.countAnswers(), server.errors]).toEqual(['recovered', 1, []]);
  });

  test('the one that the model recommends needs approval', async () => {
    const server = await startWithModel({ isKnown: true, answers: [recommend] });
    const request = await server.decideNext('approved');
    expect(request).toMatchObject(fromRules);
    expect(request).toMatchObject({
      plan: { opinion: { verdict: 'recommended' } },
      policy: { verdict: 'needs_approval', reason: expect.stringContaining('an LLM took part') },
    });
    expect(await server.finish()).toMatchObject({ status: 'recovered' });
  });

  test('and the model opposes it without one of its own, a user can still ask for it', async () => {
    const server = await startWithModel({ isKnown: true, answers: [oppose] });
    const { id, ...incident } = await server.finish();
    expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining(objection) });
    const { controls = [] } = await getDetails(server);
    const control = controls.find(({ title }) => title.includes('128Mi'));
    expect((await server.post(`proposals/incidents/${id}`, { type: 'plan', id: control?.id })).status).toBe(202);
    const request = await server.decideNext('approved');
    expect(request).toMatchObject(fromRules);
    expect(formatNotices(request)).toContain(`The LLM objects: ${objection}`);
    await server.untilApplied();
  });

  test.each<[string, ModelOptions]>([
    ['No model was available', { answers: [] }],
    ['budget', { answers: [oppose], configure: ({ llm }) => Object.assign(llm.budget.perIncident, { tokens: 1 }) }],
  ])('it goes ahead without a decision, and says why: %s', async (reason, options) => {
    const server = await startWithModel({ ...options, isKnown: true });
    const request = await server.waitForRequest();
    expect(request).toMatchObject(fromRules);
    expect(formatNotices(request)).toContainEqual(expect.stringMatching(`^Planned without the LLM: .*${reason}`));
  });

  test('an adviser is not asked', async () => {
    const server = await startWithModel({ isKnown: true, answers: [oppose], configure: advise });
    const request = await server.waitForRequest();
    expect(request).toMatchObject(fromRules);
    expect([request.plan.opinion, server.countRequests()]).toEqual([undefined, 0]);
  });
});

describe('if other incidents have all turns', () => {
  async function startBusy(options: ModelOptions) {
    const server = await startWithModel({
      isKnown: true,
      ...options,
      configure(config) {
        config.llm.agent.maxConcurrent = 1;
        config.workflow.approvals = { low: 2, medium: 2, high: 2, critical: 2 };
        options.configure?.(config);
      },
    });
    const other = () => ({ tenant, incident: 'other', now: server.now() });
    await takeTurn(server.ports, other());
    return {
      ...server,
      async freeTurn() {
        server.advance(1);
        await passTurn(server.ports, other());
        await server.drain();
      },
      getNotes: async () => (await getDetails(server)).reasoning?.notes.map(({ message }) => message).join('\n'),
    };
  }
  const replace = (input: AgentInput) => ({ ...oppose(input), ...setMemory('160Mi') });

  test("the rules' plan is offered at once, and a better one replaces it without a second call", async () => {
    const server = await startBusy({ answers: [replace] });
    const first = await server.waitForRequest();
    expect(first).toMatchObject(fromRules);
    expect(formatNotices(first)).toContainEqual(expect.stringContaining('has not reviewed'));
    expect(server.countRequests()).toBe(0);
    await server.freeTurn();
    expect(await server.decideNext('approved')).toMatchObject(fromLlm('160Mi'));
    expect([(await server.finish()).status, server.countRequests(), server.errors]).toEqual(['recovered', 1, []]);
  });

  test('a plan that the model later recommends keeps its request', async () => {
    const server = await startBusy({ answers: [recommend] });
    const { name } = await server.waitForRequest();
    await server.freeTurn();
    expect(await server.waitForRequest()).toMatchObject({ name });
    expect(await server.getNotes()).toMatch(/^The LLM has since reviewed .* It recommends the same plan\.$/m);
  });

  test('a plan that has a vote stays, and the incident shows the objection', async () => {
    const server = await startBusy({ answers: [replace] });
    const { name, planHash } = await server.waitForRequest();
    await server.post(`approvals/${name}/decision`, { verdict: 'approved', planHash });
    await server.freeTurn();
    expect(await server.waitForRequest()).toMatchObject({ name });
    expect(await server.getNotes()).toContain(objection);
  });

  test('an incident without a plan is escalated, and gets the plan of the model once a lost turn has expired', async () => {
    const server = await startBusy({ isKnown: false, answers: [setMemory('160Mi')] });
    expect(await server.finish()).toMatchObject({ status: 'escalated' });
    await server.until('an approval request', () => findPendingApproval(server));
    expect(await server.waitForRequest()).toMatchObject(fromLlm('160Mi'));
  });

  test('an incident that has recovered in the meantime is not reviewed', async () => {
    const server = await startBusy({ answers: [replace] });
    await server.decideNext('approved');
    await server.finish();
    await server.freeTurn();
    expect(server.countRequests()).toBe(0);
  });

  test('nothing is queued if the budget is spent', async () => {
    const server = await startBusy({
      answers: [replace],
      configure: ({ llm }) => Object.assign(llm.budget.perDay, { tokens: 1 }),
    });
    expect(formatNotices(await server.waitForRequest())).toContainEqual(expect.stringContaining('budget'));
  });
});

test("an adviser's fix is planned only on request", async () => {
  const server = await startWithModel({ answers: [setMemory('128Mi')], configure: advise });
  const { id, ...incident } = await server.finish();
  expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining('only on request') });
  await server.post(`proposals/incidents/${id}`, { type: 'plan' });
  expect(await server.waitForRequest()).toMatchObject(fromLlm('128Mi'));
});

describe('a plan of two steps', () => {
  const template = buildAppTemplate('cart', {
    envFrom: [{ configMapRef: { name: 'cart' } }],
    resources: { limits: { memory: '64Mi' } },
  });
  const setting = { configMap: 'cart', key: 'POOL_SIZE', accepted: ['20'] };
  const scenario: Scenario = {
    namespace: 'shop',
    workloads: [
      {
        name: 'cart',
        replicas: 2,
        revisions: [{ secondsAgo: 86_400, template }],
        requirements: { listensOn: 8080, memory: '100Mi', setting },
      },
    ],
    configMaps: { cart: { POOL_SIZE: '5' } },
    alert: {
      workload: 'cart',
      alertname: 'KubePodCrashLooping',
      summary: 'It crashes.',
      description: '',
      secondsAgo: 120,
    },
  };

  test.each([
    ['128Mi', 'looks_healthy'],
    ['72Mi', 'escalated'],
  ])('with a limit of %s ends %s, with both changes', async (memoryLimit, status) => {
    const plan = [
      patchStep('ConfigMap/cart', { path: 'data.POOL_SIZE', value: '20' }),
      ...(setMemory(memoryLimit).plan ?? []),
    ];
    const server = await startWithModel({
      scenario,
      answers: [{ plan }],
      configure: ({ workflow }) => Object.assign(workflow, { maxAttempts: 1 }),
    });
    const read = async (kind: 'ConfigMap' | 'Deployment', pattern: RegExp) =>
      pattern.exec(
        JSON.stringify(await server.demo.cluster('reader').get({ kind, namespace: 'shop', name: 'cart' })),
      )?.[1];
    const readValues = async () => [
      await read('ConfigMap', /"POOL_SIZE":"(\w+)"/),
      await read('Deployment', /"memory":"(\w+)"/),
    ];
    expect(await server.decideNext('approved', undefined, { confirm: true })).toMatchObject({
      plan: { steps: [{ ref: { kind: 'ConfigMap' } }, { ref: { kind: 'Deployment' } }] },
      dryRun: { ok: true },
    });
    await server.until('both writes', async () => server.appliedCount() >= 2 || undefined);
    expect(await readValues()).toEqual(['20', memoryLimit]);
    expect(await server.finish()).toMatchObject({ status });
    expect(await readValues()).toEqual(['20', memoryLimit]);
    expect([(await getDetails(server)).approvalRequests.length, server.errors]).toEqual([1, []]);
  });
});

test("new text of the model's is approved only with a separate confirmation, which is audited", async () => {
  const plan = [patchStep('Deployment/cart', { path: 'containers[app].env[ARENA].value', value: 'small' })];
  const server = await startWithModel({ answers: [{ plan }] });
  const {
    name,
    incident,
    planHash,
    plan: { toConfirm },
  } = await server.waitForRequest();
  expect(toConfirm).toEqual([expect.stringMatching(/ARENA.*small/)]);
  const verdict = 'approved';
  expectProblem(await server.post(`approvals/${name}/decision`, { verdict, planHash }), 409, 'Conflict');
  const approvalRequests = [{ approvalRequest: name, planHash }];
  expect((await server.post(`incidents/${incident}/decisions`, { verdict, approvalRequests })).body).toMatchObject({
    decided: [],
    skipped: [{ reason: expect.stringContaining('separate confirmation') }],
  });
  const approve = (...options: string[]) =>
    mendgate('approve', name, '--yes', ...options, '--server', server.address, '--token', tokenFor('ada'));
  expect((await approve()).stderr).toContain('--confirm');
  await server.drain();
  expect(server.appliedCount()).toBe(0);

  expect(await approve('--confirm')).toMatchObject({ code: 0 });
  await server.untilApplied();
  expect((await server.log(incident)).filter(({ detail }) => 'confirmed' in detail)).toMatchObject([
    { actor: { id: 'ada' }, detail: { confirmed: toConfirm } },
  ]);
});

test('evidence that is collected again in an unchanged situation costs no further call', async () => {
  const server = await startWithModel({ answers: ['128Mi', '160Mi'].map(setMemory), staleAt: 1 });
  const request = await server.waitForRequest();
  expect(request).toMatchObject(fromLlm('128Mi'));
  expect((await server.log(request.incident)).filter(({ event }) => event === 'reasoning_applied')).toHaveLength(2);
  expect(server.countRequests()).toBe(1);
});

test("the conversation continues with a user's hint", async () => {
  const server = await startWithModel({ answers: [setMemory('96Mi'), setMemory('128Mi')] });
  const { incident } = await server.waitForRequest();
  const likelyCause = 'The arena grew with the winter catalog';
  await server.post(`incidents/${incident}/feedback`, { triage: { likelyCause } });
  expect(await server.waitForRequest()).toMatchObject(fromLlm('128Mi'));
  expect(server.listInputs().at(-1)).toMatchObject({
    turn: 1,
    observations: expect.arrayContaining([expect.objectContaining({ from: "a user's hint", text: likelyCause })]),
  });
});

test('after a rejection, the conversation continues with the reason, and the same user may approve the next fix', async () => {
  const server = await startWithModel({ isKnown: true, answers: [recommend, setMemory('160Mi')] });
  const { plan } = await server.decideNext('rejected', 'Finance allows 160Mi and nothing else');
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('160Mi'));
  expect(server.getLastPrompt()).toContain(plan.title);
  expect(server.getLastPrompt()).toContain('An approver rejected it: Finance allows 160Mi');
  expect(server.listInputs().map(({ turn }) => turn)).toEqual([0, 1]);
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
  expect(server.errors).toEqual([]);
});

test('after a fix has failed, the conversation continues with the result, and a repeat can be corrected once', async () => {
  const server = await startWithModel({ answers: [setMemory('72Mi'), setMemory('72Mi'), setMemory('128Mi')] });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('72Mi'));
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt()).toContain('It ran, and the service is still failing');
  expect(server.listInputs().map(({ turn }) => turn)).toEqual([0, 1, 2]);
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
});

test('the rejection of an edited plan also rejects the plans that it was made from', async () => {
  const server = await startWithModel({ answers: [setMemory('128Mi')] });
  for (const memoryLimit of ['160Mi', '192Mi']) {
    const { name, planHash } = await server.waitForRequest();
    expect((await server.post(`approvals/${name}/edit`, { planHash, params: { memoryLimit } })).status).toBe(200);
    server.advance(1);
  }
  await server.decideNext('rejected');
  const next = await server.until('a request or the end', async () => {
    return (await findPendingApproval(server)) ?? findEndedIncident(server);
  });
  expect(next.status).toBe('escalated');
});

test('a model that insists on a rejected fix gets no further request, and the escalation says what happened', async () => {
  const server = await startWithModel({ answers: [setMemory('128Mi')] });
  await server.decideNext('rejected');
  const { status } = await server.finish();
  expect([status, server.countAnswers()]).toEqual(['escalated', 3]);
  expect((await getDetails(server)).overview.done.join(' ')).toMatch(
    /was rejected.*After another investigation.*has already been rejected/,
  );
});

test('an alert of the group wait is investigated after a refused correction, and only edits the escalation', async () => {
  let slack: Receiver | undefined;
  const labels = { namespace: 'shop', deployment: 'cart' };
  const server = await startWithModel({
    answers: [setMemory('128Mi')],
    async prepare(started) {
      slack = await setUpSlack(started);
    },
  });
  await server.decideNext('rejected');
  await server.finish();
  await server.drain();
  const posted = slack?.bodies('/chat.postMessage').length;
  await server.deliver(buildAlertmanagerPayload({ ...labels, alertname: 'Down' }));
  await server.drain();
  server.advance(20);
  await server.drain();
  const { status, triage } = await server.incident();
  expect([status, triage?.summary]).toEqual(['escalated', expect.stringContaining('Down')]);
  expect(slack?.bodies('/chat.postMessage').length).toBe(posted);
});

test.each([1, 2, 3])('a model with ever new fixes gets %i plans at that limit', async (maxAttempts) => {
  const server = await startWithModel({
    answers: ['96Mi', '112Mi', '120Mi', '128Mi'].map(setMemory),
    configure: ({ workflow }) => Object.assign(workflow, { maxAttempts }),
  });
  for (let attempt = 0; attempt < maxAttempts; attempt++) await server.decideNext('rejected');
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', maxAttempts]);
});

const webhookDenial = 'admission webhook "sizes.example.com" denied the request: use a size from the list';

test('a plan that the dry run refuses goes back to the model', async () => {
  const server = await startWithModel({
    answers: [setMemory('96Mi'), setMemory('128Mi')],
    refuse: (patch) => patch.includes('96Mi') && webhookDenial,
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect(server.getLastPrompt(), 'its earlier answer, then the refusal').toMatch(
    /assistant.*96Mi.*use a size from the list/,
  );
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
});

test('after an alert has joined during a correction, the corrected fix is planned without another call', async () => {
  const server = await startWithModel({ answers: ['96Mi', '96Mi', '112Mi', '128Mi'].map(setMemory), staleAt: 3 });
  await server.decideNext('rejected');
  expect(await server.waitForRequest()).toMatchObject(fromLlm('112Mi'));
});

test.each([
  ['until the limit of attempts', webhookDenial, 3],
  ['not at all if a permission is missing', 'User "mendgate" cannot patch resource "deployments"', 1],
])('it goes back %s', async (_, refusal, answers) => {
  const server = await startWithModel({
    answers: ['96Mi', '112Mi', '120Mi'].map(setMemory),
    refuse: () => refusal,
  });
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', answers]);
});

test("the model runs again if the dry run refuses the rules' fix", async () => {
  const server = await startWithModel({
    isKnown: true,
    answers: [recommend, setMemory('160Mi')],
    refuse: (patch) => !patch.includes('160Mi') && webhookDenial,
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('160Mi'));
});

test('the model runs if the rules are confident, but a guardrail refuses their fix', async () => {
  const server = await startWithModel({
    isKnown: true,
    answers: [{ plan: [] }],
    configure: ({ guardrails }) => Object.assign(guardrails, { maxMemoryLimit: '64Mi' }),
  });
  expect([(await server.finish()).status, server.countAnswers()]).toEqual(['escalated', 1]);
});

test('an investigation that outlasts one invocation continues, and no request is repeated', async () => {
  const server = await startWithModel({
    answers: [setMemory('128Mi')],
    slowReads: 8,
    configure: ({ llm }) => Object.assign(llm.agent, { timeLimitSeconds: 1800 }),
  });
  expect(await server.decideNext('approved')).toMatchObject(fromLlm('128Mi'));
  expect([server.countRequests(), server.errors]).toEqual([9, []]);
});
