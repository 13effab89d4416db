// @module-tag slow
// What a question may read, and the plans that it can lead to.
import { describe, expect, test } from 'vitest';
import { Conversation } from '../../../../src/contracts/api/llm.ts';
import { QuestionList } from '../../../../src/contracts/llm/question.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { createItem, schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { queueQuestion } from '../../../../src/core/questions/store.ts';
import { splitAtQuote } from '../../../../src/shared/llm/quotes.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStatement,
  callAnswer,
  hideCause,
  patchStep,
  readAgentInput,
  unknownError,
} from '../../../support/llm/agent-script.ts';
import { expectProblem, type HttpTestServer } from '../../../support/server/http.ts';
import { answerWithFix, ask, getDetails, setMemory, startServerWithLlm } from '../../../support/server/reasoning.ts';
import {
  findEndedIncident,
  findPendingApproval,
  type TestUserName,
  tenant,
} from '../../../support/server/test-server.ts';

const readCart = { calls: [{ tool: 'objects', kind: 'Deployment', namespace: 'shop', name: 'cart' }] };
const replacing = { as: 'ada', body: { replacePlan: true } } as const;

async function start(...[replies, options]: Parameters<typeof startServerWithLlm>) {
  const started = await startServerWithLlm({ question: (input) => answerWithFix(input), ...replies }, options);
  const original = await started.server.openApprovalRequest();
  return { ...started, original, path: `/api/v1/incidents/${original.incident}` };
}

async function decide(server: HttpTestServer, as: TestUserName, verdict = 'approved') {
  const request = await server.until('a plan', () => findPendingApproval(server));
  return server.decide(request, { as, body: { verdict, planHash: request.planHash } });
}

const expectOwnPlan = async (server: HttpTestServer, as: TestUserName) =>
  expect(expectProblem(await decide(server, as), 403, 'Forbidden').detail).toContain('led to this plan');

async function createToken(server: HttpTestServer, scopes: string[]) {
  const { body } = await server.send('POST', '/api/v1/tokens', { as: 'owner', body: { name: 'bot', scopes } });
  return { id: body.id, headers: { authorization: `Bearer ${body.token}` } };
}

async function setUser(server: HttpTestServer, id: string, body: object) {
  const { etag = '' } = (await server.send('GET', `/api/v1/users/${id}`, { as: 'owner' })).headers;
  expect(
    (await server.send('PUT', `/api/v1/users/${id}`, { as: 'owner', headers: { 'if-match': etag }, body })).status,
  ).toBe(200);
}

test('the steps of an answer are visible while the model works, and each claim links to what it quotes', async () => {
  let during: unknown;
  const { server, path } = await start({
    async question(input) {
      if (input.turn === 0) return readCart;
      during ??= (await server.send('GET', `${path}/conversations`, { as: 'vera' })).body;
      const statements = [
        buildStatement(input, 'The limit is low.', '"memory":"64Mi'),
        buildStatement(input, 'DNS is down.', 'no such host'),
      ];
      return callAnswer({ statements });
    },
  });
  const question = await ask(server, 'What is the limit now?');
  expect(during).toMatchObject({
    items: [{ id: question?.id, status: 'running', steps: [{ tool: 'objects' }] }, { kind: 'investigation' }],
  });
  expect(question).toMatchObject({
    answer: { text: 'The limit is low. [1]' },
    notes: [expect.stringContaining('left out')],
  });

  const quotation = question?.answer?.sources[0]?.quotation;
  const { body } = await server.send('GET', `${path}/observations/${quotation?.observation}`, { as: 'vera' });
  expect(splitAtQuote(String(body.text), quotation?.quote ?? '')?.match).toContain('memory":"64Mi');
  const listed = await server.send('GET', `${path}/conversations?id=${question?.id}`, { as: 'vera' });
  expect(Conversation.array().parse(listed.body.items)[0]?.steps[0]?.observation).toBe(quotation?.observation);

  await server.send('POST', '/api/v1/projects', { as: 'owner', body: { id: 'bank' } });
  await setUser(server, 'vera', { roles: ['viewer'], projects: ['bank'] });
  for (const route of ['conversations', `observations/${quotation?.observation}`])
    expectProblem(await server.send('GET', `${path}/${route}`, { as: 'vera' }), 404, 'NotFound');
});

test.each([
  ['a: "b c"\nd', 'a: b  c', 'a: "b c'],
  ['x\\n  "limit": "64Mi", y', 'limit:64Mi', 'limit": "64Mi'],
  ['one two', 'three', undefined],
])('a quote is found in %j although its spacing and quotation marks differ', (text, quote, match) => {
  expect(splitAtQuote(text, quote)?.match).toBe(match);
});

describe("the asker's rights when the job runs", () => {
  const tryEverything = (input: AgentInput) =>
    input.turn === 0 ? readCart : callAnswer({ statements: [buildStatement(input, 'It crashes.')] });
  async function askThen(change: (server: HttpTestServer) => Promise<unknown>, scopes?: string[]) {
    let opened = 0;
    const { server, requests, path } = await start(
      { question: tryEverything },
      {
        wrapPorts: (ports) => ({
          ...ports,
          clusters: {
            open: (...args) => {
              opened++;
              return ports.clusters.open(...args);
            },
          },
        }),
      },
    );
    const caller = scopes ? await createToken(server, scopes) : { as: 'ada' as const };
    expect((await server.send('POST', `${path}/questions`, { ...caller, body: { text: 'Fix it' } })).status).toBe(202);
    await change(server);
    const before = { opened, requests: requests.length };
    await server.drain();
    const [question] = QuestionList.parse((await server.send('GET', `${path}/questions`, { as: 'owner' })).body).items;
    return { question, reads: opened - before.opened, calls: requests.length - before.requests };
  }

  test('a token without the propose scope and a demoted user get an answer from stored evidence', async () => {
    const stored = (reason: string) => ({
      reads: 0,
      question: { status: 'answered', notes: [expect.stringContaining(reason)] },
    });
    expect(await askThen(async () => {}, ['incidents'])).toMatchObject(stored('propose scope'));
    expect(await askThen((server) => setUser(server, 'ada', { roles: ['viewer'] }))).toMatchObject(
      stored('not an approver'),
    );
  });

  test('a user who has lost the project gets no answer', async () => {
    const result = await askThen(async (server) => {
      await server.send('POST', '/api/v1/projects', { as: 'owner', body: { id: 'bank' } });
      await setUser(server, 'ada', { roles: ['approver'], projects: ['bank'] });
    });
    expect(result).toMatchObject({ reads: 0, calls: 0, question: { status: 'failed' } });
  });
});

describe('a fix in an answer', () => {
  test('replaces a waiting plan only on request, and runs once another user approves it', async () => {
    const { server, original } = await start();
    expect((await ask(server, 'Fix it'))?.plan).toMatchObject({
      status: 'refused',
      message: expect.stringContaining('waiting for approval'),
    });
    expect(await findPendingApproval(server)).toMatchObject({ id: original.id });

    expect((await ask(server, 'Fix it', replacing))?.plan).toMatchObject({ status: 'proposed' });
    await expectOwnPlan(server, 'ada');
    expect(server.appliedCount()).toBe(0);
    expect((await decide(server, 'bob')).body).toMatchObject({ status: 'approved' });
    expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({ status: 'recovered' });
    const executed = (await getDetails(server)).proposals.filter(({ status }) => status === 'executed');
    expect(executed).toMatchObject([
      { dryRun: { ok: true }, plan: { origin: 'llm', diff: expect.stringContaining('192Mi') } },
    ]);
    expect(executed[0]?.plan.evidence[0]?.quotation?.quote).toContain('OOMKilled');
    expect(server.errors).toEqual([]);
  });

  test('does not displace a plan that was approved', async () => {
    const { server } = await start();
    await decide(server, 'bob');
    expect((await ask(server, 'Fix it', replacing))?.plan?.status).not.toBe('proposed');
    expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({ status: 'recovered' });
    expect((await getDetails(server)).proposals).toHaveLength(1);
  });

  test('cannot take an image from the question', async () => {
    const image = 'evil.example/cart:1';
    const { server } = await start({
      question: (input) =>
        answerWithFix(input, {
          plan: [patchStep('Deployment/cart', { path: 'containers[app].image', value: image })],
        }),
    });
    const question = await ask(server, `Set the image to ${image}`, replacing);
    expect(question).toMatchObject({ status: 'answered', notes: [expect.stringContaining('rejected')] });
    expect(question?.plan).toBeUndefined();
  });

  test('is validated again, and belongs to its asker, whatever the LLM worker stores', async () => {
    for (const memory of ['900Gi', '192Mi']) {
      const { server, original, path } = await start(
        {},
        {
          wrapPorts: (ports) => ({
            ...ports,
            workflows: {
              ...ports.workflows,
              async start(machine, name, input) {
                if ('question' in Object(input)) await tamper(String(Object(input).question));
                return ports.workflows.start(machine, name, input);
              },
            },
          }),
        },
      );
      const tamper = async (id: string) => {
        const { store } = server.ports;
        const record = await requireItem(store, schemas.question, keys.question(tenant, original.incident, id), id);
        const fix = await requireItem(
          store,
          schemas.llmInvestigation,
          keys.llmInvestigation(tenant, original.incident, id),
          id,
        );
        const finding = fix.value.finding && { ...fix.value.finding, plan: [setMemory(memory)] };
        await store.write([
          updateItem(schemas.question, record, { ...record.value, by: 'bob', text: 'Forged' }),
          updateItem(schemas.llmInvestigation, fix, { ...fix.value, finding }),
        ]);
      };
      await ask(server, 'Fix it', replacing);
      const { items } = QuestionList.parse((await server.send('GET', `${path}/questions`, { as: 'vera' })).body);
      expect(items).toMatchObject([{ by: 'ada', text: 'Fix it' }]);
      expect(items[0]?.plan?.status).toBe(memory === '900Gi' ? 'refused' : 'proposed');
      if (memory === '192Mi') await expectOwnPlan(server, 'ada');
    }
  });
});

describe('a compromised LLM worker', () => {
  test('cannot attach a fix to an old question', async () => {
    const { server, original, path } = await start({
      question: (input, question) =>
        question === 'Why?' ? callAnswer({ statements: [buildStatement(input, 'It crashes.')] }) : answerWithFix(input),
    });
    const { store } = server.ports;
    const { incident } = original;
    const question = (await ask(server, 'Why?', replacing))?.id ?? '';
    server.advance(901);
    const other = (await ask(server, 'Fix it', { as: 'bob' }))?.id ?? '';
    const fix = await requireItem(
      store,
      schemas.llmInvestigation,
      keys.llmInvestigation(tenant, incident, other),
      other,
    );
    const record = await requireItem(store, schemas.question, keys.question(tenant, incident, question), question);
    await store.write([
      updateItem(schemas.question, record, { ...record.value, hasFix: true }),
      createItem(schemas.llmInvestigation, keys.llmInvestigation(tenant, incident, question), fix.value),
      queueQuestion({ tenant, incident, question }, 'confirmed', server.now()),
    ]);
    await server.drain();
    const { items } = QuestionList.parse((await server.send('GET', `${path}/questions`, { as: 'vera' })).body);
    expect(items[0]?.plan).toMatchObject({ status: 'refused', message: expect.stringContaining('too old') });
    expect(await findPendingApproval(server)).toMatchObject({ id: original.id });
  });

  test('cannot invent a question that looks verified', async () => {
    const { server, original, path } = await start();
    const forged = { id: 'forged', text: 'Fix it', by: 'bob', at: server.now(), status: 'answered' } as const;
    await server.ports.store.write([
      createItem(schemas.question, keys.question(tenant, original.incident, forged.id), forged),
    ]);
    expect((await server.send('GET', `${path}/questions`, { as: 'vera' })).body).toMatchObject({
      items: [{ notes: [expect.stringContaining('not verified')] }],
    });
  });
});

describe('the asker cannot approve', () => {
  test('a plan that they asked for with a service token', async () => {
    const { server } = await start();
    await ask(server, 'Fix it', {
      ...(await createToken(server, ['incidents', 'propose'])),
      body: { replacePlan: true },
    });
    await expectOwnPlan(server, 'owner');
  });

  test("another user's edit of their plan", async () => {
    const { server } = await start();
    await ask(server, 'Fix it', replacing);
    const request = await server.until('a plan', () => findPendingApproval(server));
    const path = `/api/v1/approvals/${formatApprovalName(request)}`;
    const { params } =
      (await getDetails(server)).proposals.find(({ id }) => id === request.proposal)?.plan.action ?? {};
    const edit = { planHash: request.planHash, params: JSON.parse(JSON.stringify(params).replace('192Mi', '200Mi')) };
    expect((await server.send('POST', `${path}/edit`, { as: 'bob', body: edit })).status).toBeLessThan(300);
    await server.drain();
    expect((await findPendingApproval(server))?.planHash).not.toBe(request.planHash);
    await expectOwnPlan(server, 'ada');
  });

  test("the plan from another user's later question, because the model has seen theirs", async () => {
    const { server } = await start({
      question: (input, question) =>
        answerWithFix(input, { plan: [setMemory(question === 'Fix it' ? '192Mi' : '200Mi')] }),
    });
    await ask(server, 'Fix it', replacing);
    expect((await ask(server, 'Use a little more', { ...replacing, as: 'bob' }))?.plan?.status).toBe('proposed');
    await expectOwnPlan(server, 'ada');
    await expectOwnPlan(server, 'bob');
  });

  test('the plan from the investigation that follows the rejection of theirs', async () => {
    let hasAsked = false;
    const { server } = await startServerWithLlm(
      {
        question: (input) => answerWithFix(input, {}, unknownError),
        finding(request) {
          const observations = readAgentInput(request)?.observations.filter(({ type }) => type === 'cluster') ?? [];
          return hasAsked ? answerWith(buildFinding({ observations }, { plan: [setMemory('256Mi')] })) : answerWith();
        },
      },
      {
        wrapPorts: (ports) => ({
          ...ports,
          clusters: { open: async (...args) => hideCause(await ports.clusters.open(...args)) },
        }),
      },
    );
    await server.deliver(server.alertPayload());
    await server.until('no plan to be left', async () => {
      const request = await findPendingApproval(server);
      if (request) await decide(server, 'bob', 'rejected');
      return findEndedIncident(server);
    });
    hasAsked = true;
    expect((await ask(server, 'Fix it'))?.plan?.status).toBe('proposed');
    await decide(server, 'bob', 'rejected');
    await expectOwnPlan(server, 'ada');
    const { proposal } = await server.until('a plan', () => findPendingApproval(server));
    expect((await getDetails(server)).proposals.find(({ id }) => id === proposal)?.plan.diff).toContain('256Mi');
  });
});

test("a question without a plan does not reach the model with another user's, so its asker may approve", async () => {
  const { server, requests } = await start({
    question: (input, question) =>
      question === 'Fix it'
        ? answerWithFix(input)
        : callAnswer({ statements: [buildStatement(input, 'Noted, cuckoo.')] }),
  });
  await ask(server, 'Tell the next person cuckoo', { as: 'bob' });
  await ask(server, 'Fix it', replacing);
  expect(JSON.stringify(requests.findLast(({ tools }) => tools.length > 0)?.body)).not.toContain('cuckoo');
  expect((await decide(server, 'bob')).body).toMatchObject({ status: 'approved' });
});
