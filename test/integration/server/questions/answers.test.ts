// @module-tag slow
import { describe, expect, test } from 'vitest';
import type { LlmUsageReport } from '../../../../src/contracts/api/llm.ts';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import type { LlmSettings } from '../../../../src/contracts/config/llm.ts';
import { sweep } from '../../../../src/core/steps/sweep.ts';
import { describeOverview, toIncidentRequest } from '../../../../src/views/questions/overview.ts';
import { readReport } from '../../../support/aws-reports.ts';
import { type AgentInput, buildStatement, callAnswer, readAgentInput } from '../../../support/llm/agent-script.ts';
import { startReportServer } from '../../../support/server/aws-report.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { startDemoServer, startOutage } from '../../../support/server/demo.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { askPrivately, clientFor, readThread, sendQuestion } from '../../../support/server/private-questions.ts';
import { answerWithFix, getDetails, startServerWithLlm } from '../../../support/server/reasoning.ts';
import { startReleaseServer, versions } from '../../../support/server/releases.ts';
import { administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const ask = (server: HttpTestServer, text: string, thread?: string) =>
  askPrivately(server, clientFor(server, 'ada'), text, thread);

const toText = ({ overview }: Awaited<ReturnType<typeof ask>>) =>
  describeOverview(overview ?? expect.unreachable())
    .map(({ label, lines }) => `${label}: ${lines.join('\n')}`)
    .join('\n');

describe('without a model', () => {
  test('a question gets the health and the changes of what it names', async () => {
    const server = await startDemoServer({ scenario: 'demo-healthy' });
    await startOutage(server, 'config');
    await server.until('a plan', () => findPendingApproval(server));

    const slow = await ask(server, 'why is checkout slow?');
    expect(slow).toMatchObject({ status: 'answered', notes: [expect.stringContaining('No LLM is configured')] });
    expect(slow.overview?.subjects).toContainEqual({ kind: 'Deployment', namespace: 'shop', name: 'checkout' });
    expect(toText(slow)).toMatch(/shop\/checkout has (\d) of \1 replicas ready/);
    const changed = await ask(server, 'What changed in shop today?');
    expect(changed.overview?.subjects).toEqual([{ kind: 'Namespace', name: 'shop' }]);
    const { namespace } = await server.incident();
    const broken = await ask(server, `What changed in ${namespace} today?`);
    expect(toText(broken)).toMatch(/Health: .*Incident: .*Changes: .*PAYMENT_MODE/s);
    expect(broken.overview?.gaps).toEqual([]);
  });

  test('a change has the verdict on its release', async () => {
    const server = await startReleaseServer();
    server.release('cart', versions.harmless);
    await server.waitForVerdict('cart');
    expect(toText(await ask(server, 'How did the release of cart go?'))).toMatch(/1\.5\.0.*release healthy/);
  });

  test('a follow-up keeps the topic until it names another, and a pod stands for its workload', async () => {
    const server = await startTestServer();
    const { thread, overview } = await ask(server, 'Is cart-7d9f8b6c5d-x2k4q.shop healthy?');
    expect(overview).toMatchObject({ subjects: [{ name: 'cart' }], findings: [{ object: { name: 'cart' } }] });
    expect((await ask(server, 'Since when?', thread)).overview?.subjects).toEqual(overview?.subjects);
    expect((await ask(server, 'And SEARCH?', thread)).overview).toMatchObject({
      subjects: [{ name: 'search' }],
      findings: [],
      observations: [],
      otherFindings: 1,
    });
    expect((await ask(server, 'Is anything wrong?')).overview).toMatchObject({
      isDefault: true,
      cluster: 'demo',
      findings: [{ object: { name: 'cart' } }],
    });
  });

  test("a workload's own incident is listed first, however many newer ones there are", async () => {
    const server = await startTestServer();
    for (const workload of ['cart', ...Array.from({ length: 50 }, (_, index) => `job-${index}x`)]) {
      server.advance(1);
      await administer(server, 'POST', '/incidents', {
        title: `${workload} fails`,
        ...shop,
        workload,
        triageOnly: true,
      });
    }
    await server.drain();
    expect((await server.incidents()).length).toBeGreaterThanOrEqual(50);
    expect((await ask(server, 'Is cart healthy?')).overview?.incidents[0]?.title).toContain('cart');
  });

  test('an AWS resource is found by its name', async () => {
    const server = await startReportServer(readReport('workers-stop-polling'), { env: {} });
    expect((await ask(server, 'Is jobs-worker healthy?')).overview).toMatchObject({
      subjects: [{ kind: 'AWS::ECS::Service', namespace: 'prod', name: 'jobs-worker' }],
    });
    expect(toText(await ask(server, 'What changed today?'))).toContain('changes in this Region have not been recorded');
  });
});

describe('with a model', () => {
  const read = { calls: [{ tool: 'objects', kind: 'Deployment', name: 'cart' }] };
  const explain = (input: AgentInput) =>
    input.turn === 0
      ? read
      : callAnswer({ statements: [buildStatement(input, 'Its limit is low.', '"memory":"64Mi"')] });

  test('the answer cites what was read, and a follow-up continues the conversation', async () => {
    const { server, requests } = await startServerWithLlm({ question: explain });
    await administer(server, 'POST', '/notes', { ...shop, workload: 'cart', text: 'It warms its cache at noon.' });
    const { thread, answer } = await ask(server, 'Why does cart restart? password=hunter2hunter2');
    expect(answer).toMatchObject({
      text: 'Its limit is low. [1]',
      sources: [{ from: 'deployment/shop/cart', message: expect.stringContaining('64Mi') }],
    });
    expect(JSON.stringify(requests)).not.toContain('hunter2');
    expect(requests[0]?.messages[0]?.text).toContain('It warms its cache at noon.');
    expect(JSON.stringify(requests[0]?.body).length).toBeLessThan(12_000);
    expect(JSON.stringify(requests[0]?.body).match(/(cannot )?add a `?plan/gi)).toEqual(['cannot add a plan']);

    await ask(server, 'Since when?', thread);
    const { messages, observations } = readAgentInput(requests.at(-1) ?? expect.unreachable()) ?? expect.unreachable();
    expect(messages.map(({ question }) => question)).toEqual([expect.stringContaining('Why does'), 'Since when?']);
    expect(observations.filter(({ from }) => from === 'topic')).toHaveLength(1);
  });

  test('nothing is planned, notified or counted, until the user opens an incident', async () => {
    const { server } = await startServerWithLlm(
      { question: (input) => answerWithFix(input) },
      { usersWithEmail: ['ada', 'bob'] },
    );
    const slack = await setUpSlack(server);
    const readStatistics = () =>
      Promise.all(
        routes
          .filter(({ group, method, path }) => group === 'analytics' && method === 'GET' && !path.includes(':'))
          .map(async ({ path }) => JSON.stringify((await server.send('GET', path, { as: 'owner' })).body)),
      );
    server.advance(1);
    const thread = await sendQuestion(clientFor(server, 'ada'), 'Fix cart');
    const before = await readStatistics();
    await server.drain();
    const [question] = await readThread(clientFor(server, 'ada'), thread);
    expect(question?.answer?.text).toContain('It runs out of memory.');
    expect(before.length).toBeGreaterThan(0);
    expect(await readStatistics()).toEqual(before);
    expect([await server.incidents(), server.mailbox, slack.received]).toEqual([[], [], []]);
    expect(await administer(server, 'GET', '/llm/usage')).toMatchObject({
      usage: { total: { calls: 1 } },
      questions: { total: { calls: 1 } },
      incidents: [],
    } satisfies { [key in keyof LlmUsageReport]?: unknown });

    await administer(server, 'POST', '/incidents', toIncidentRequest(question ?? expect.unreachable()));
    await server.until('a plan', () => findPendingApproval(server));
    expect(await server.incident()).toMatchObject({ title: 'Fix cart', namespace: 'shop', workload: 'cart' });
  });

  test('logs are shown to the asker, and not to a model that may not be sent any', async () => {
    const { server, requests } = await startServerWithLlm(
      {},
      { config: (config) => ({ ...config, llm: { ...config.llm, sendLogs: false } }) },
    );
    expect(toText(await ask(server, 'Why does cart restart?'))).toContain('connection refused');
    expect(requests).toHaveLength(1);
    expect(JSON.stringify(requests)).not.toMatch(/connection refused|warming cache/);
  });

  test('the overview is the answer if the model fails', async () => {
    const { server } = await startServerWithLlm({ question: () => ({ status: 401 }) });
    const question = await ask(server, 'Why does cart restart?');
    expect(question).toMatchObject({ status: 'answered', notes: [expect.stringContaining('only the health')] });
    expect(question.overview?.findings).toHaveLength(1);
  });

  /** Each answer uses 100,000 tokens, and a call reserves far fewer. */
  const costly = (input: AgentInput) => ({
    ...callAnswer({ statements: [buildStatement(input, 'It restarts.')] }),
    usage: { input: 90_000, output: 10_000 },
  });
  const startWithBudget = (configure: (llm: LlmSettings) => void) =>
    startServerWithLlm(
      { question: costly },
      {
        config(config) {
          configure(config.llm);
          return config;
        },
      },
    );

  test('each question and each user has a budget', async () => {
    const { server } = await startWithBudget(({ questionBudget }) => {
      questionBudget.perQuestion.tokens = 100_000;
      questionBudget.perUser.tokens = 200_000;
    });
    const { thread } = await ask(server, 'Why does cart restart?');
    expect(await ask(server, 'Why does web run?')).toHaveProperty('answer');
    expect((await ask(server, 'Since when?', thread)).notes).toEqual([
      expect.stringContaining('budget for this question'),
    ]);
    expect((await ask(server, 'And search?')).notes).toEqual([
      expect.stringContaining('budget for your questions today'),
    ]);
    expect(await askPrivately(server, clientFor(server, 'bob'), 'And search?')).toHaveProperty('answer');
    server.advance(86_400);
    expect(await ask(server, 'And search?')).toHaveProperty('answer');
  });

  test("questions leave a part of the day's budget to incidents", async () => {
    const { server } = await startWithBudget(({ budget }) => Object.assign(budget.perDay, { tokens: 200_000 }));
    expect(await ask(server, 'Why does cart restart?')).toHaveProperty('answer');
    const refused = await askPrivately(server, clientFor(server, 'bob'), 'Why does cart restart?');
    expect(refused.notes).toEqual([expect.stringContaining('kept for incidents')]);
    await server.openApprovalRequest();
    expect((await getDetails(server)).reasoning?.investigation?.status).toBe('answered');
  });
});

describe('a thread', () => {
  test('can be read by nobody else, through any route', async () => {
    const { server } = await startServerWithLlm();
    const { thread } = await ask(server, 'Did I break cart on purpose?');
    const created = await server.send('POST', '/api/v1/tokens', {
      as: 'ada',
      body: { name: 'ci', scopes: ['propose'] },
    });
    const token: Client = (method, path, body) =>
      server.send(method, `/api/v1${path}`, { body, headers: { authorization: `Bearer ${created.body.token}` } });
    const paths = routes.flatMap(({ method, path }) =>
      method === 'GET' && path.startsWith('/api/v1/') ? path.slice('/api/v1'.length).replace(/:\w+/g, thread) : [],
    );
    for (const other of [clientFor(server, 'owner'), token]) {
      expectProblem(await other('GET', `/questions/${thread}`), 404, 'NotFound');
      expectProblem(await other('POST', '/questions', { text: 'And?', thread }), 404, 'NotFound');
      for (const path of paths) expect((await other('GET', path)).bytes.toString(), path).not.toContain('on purpose');
    }
    expect(JSON.stringify(server.published)).not.toContain('on purpose');
    expect((await clientFor(server, 'ada')('GET', '/questions')).body.items).toMatchObject([{ id: thread }]);
  });

  test('takes one question at a time, and a user can ask only so many', async () => {
    const server = await startTestServer();
    const ada = clientFor(server, 'ada');
    const thread = await sendQuestion(ada, 'Is cart healthy?');
    expectProblem(await ada('POST', '/questions', { text: 'Well?', thread }), 409, 'Conflict');
    for (const text of [' ', 'x'.repeat(2001)])
      expectProblem(await ada('POST', '/questions', { text }), 400, 'InvalidInput');
    expectProblem(await clientFor(server, 'vera')('POST', '/questions', { text: 'Why?' }), 403, 'Forbidden');
    const expectThrottled = async (reason: string) => {
      const response = await ada('POST', '/questions', { text: 'Again?' });
      expectProblem(response, 429, 'Throttled');
      expect(response.body.detail).toContain(reason);
    };
    for (let count = 1; count < 3; count++) await sendQuestion(ada, 'Again?');
    await expectThrottled('no answer yet');
    await server.drain();
    for (let count = 3; count < 30; count++) await ask(server, 'Is web healthy?');
    await expectThrottled('within an hour');
    server.advance(3601);
    await sendQuestion(ada, 'Again?');
  });

  test('is deleted with all that it has stored, after the retention period of evidence', async () => {
    const { server } = await startServerWithLlm();
    const { thread } = await ask(server, 'Why does cart restart?');
    const count = () =>
      server.database.all('SELECT sk FROM records WHERE pk LIKE ? OR sk = ?', `%#${thread}`, thread).length;
    const sweepAfter = async (days: number) => {
      server.age(days * 86_400);
      await sweep.run(server.ports, { tenant });
    };
    await sweepAfter(89);
    expect(count()).toBeGreaterThan(5);
    await sweepAfter(2);
    expect(count()).toBe(0);
  });
});
