// @module-tag slow
// All that belongs to project HR contains the canary. Each test also shows that HR's own members get it.
import { expect, onTestFinished, test } from 'vitest';
import { createAws } from '../../../../src/adapters/aws-resources/accounts.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { readReport, toFakeAccount } from '../../../support/aws-reports.ts';
import { region, startFakeAws } from '../../../support/fakes/fake-aws.ts';
import { readToken, startGitHost } from '../../../support/fakes/git-host.ts';
import { buildStatement, callAnswer, readAgentInput } from '../../../support/llm/agent-script.ts';
import type { ScriptedCall } from '../../../support/llm/scripted-server.ts';
import { canary, listShopProjects, loadShopCluster } from '../../../support/llm/shop-cluster.ts';
import { buildLogStore, buildMcpServer, buildMetricStore, buildSeries } from '../../../support/llm/source-clients.ts';
import { askPrivately, clientFor, readThread, sendQuestion } from '../../../support/server/private-questions.ts';
import { addDocument, startServerWithLlm } from '../../../support/server/reasoning.ts';
import { addClient, administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

const payroll = { namespace: 'payroll' };
const database = { engine: 'postgres', host: 'ledger.payroll', service: { ...payroll, name: 'ledger' } } as const;

const sharedSources: EvidenceClient[] = [
  {
    ...buildMetricStore([buildSeries({ ...payroll, job: canary }, [1])]),
    isProjectSource: false,
    canLimitMetrics: true,
  },
  buildLogStore([{ ...payroll, text: canary }]),
  {
    name: 'ledger',
    type: 'postgres',
    database,
    readDatabase: () => Promise.reject(new Error(canary)),
    readCatalog: () => Promise.reject(new Error(canary)),
    queryCatalog: async () => ({ is: 'rows', columns: [{ name: 'relname' }], rows: [[canary]], isCut: false }),
  },
];

/** For each tool, calls that read what HR owns. */
const calls: ScriptedCall[] = [
  { tool: 'objects', kind: 'Deployment', name: 'ledger', ...payroll },
  { tool: 'objects', kind: 'Deployment', namespace: '*', fields: ['metadata.annotations'], filter: 'ledger' },
  { tool: 'objects', kind: 'Namespace', name: 'payroll' },
  { tool: 'objects', kind: 'PersistentVolume' },
  { tool: 'objects', kind: 'Queue.example.com', name: 'salaries', ...payroll },
  { tool: 'events', ...payroll },
  { tool: 'events', namespace: '*' },
  { tool: 'logs', name: 'ledger', ...payroll },
  { tool: 'metrics', type: 'metrics', ...payroll },
  { tool: 'metrics', type: 'calls', ...payroll },
  { tool: 'changes', ...payroll },
  { tool: 'changes', namespace: '*' },
  { tool: 'metric_query', query: 'up' },
  { tool: 'stored_logs', ...payroll },
  { tool: 'database', source: 'ledger', sql: 'SELECT relname FROM pg_class' },
  { tool: 'mcp', name: 'find_errors' },
  { tool: 'code', show: 'content', repository: 'salaries', path: 'rates.txt' },
  { tool: 'knowledge', query: 'payday outage' },
  { tool: 'knowledge', query: 'bonus procedure' },
];
const awsCalls: ScriptedCall[] = [
  { tool: 'aws_find', kind: 'AWS::ECS::Service' },
  { tool: 'aws_describe', kind: 'AWS::ECS::Service', name: 'prod/jobs-worker' },
  { tool: 'aws_logs', kind: 'AWS::ECS::Service', name: 'prod/jobs-worker' },
  { tool: 'aws_metrics', namespace: 'AWS/SQS' },
];

async function setUp(shopScopes = listShopProjects('demo')[0]?.scopes.slice(0, 2)) {
  // No project owns `archive`, `kube-system` or the cluster-scoped objects, and they have the canary too.
  const cluster = await loadShopCluster();
  const { connection, calls: awsRequests } = await startFakeAws(
    toFakeAccount(readReport('workers-stop-polling').account),
  );
  const aws = createAws({ regions: [region], actions: [], connect: async () => connection });
  const all = [...calls, ...awsCalls];
  const { server, requests } = await startServerWithLlm(
    {
      question(input, question) {
        const namespace = /^Read in (\w+)/.exec(question)?.[1] ?? 'payroll';
        const planned: ScriptedCall[] = JSON.parse(JSON.stringify(all).replaceAll('payroll', namespace));
        const batch = question.startsWith('Read') ? planned.slice(10 * input.turn, 10 * input.turn + 10) : [];
        return batch.length > 0 ? { calls: batch } : callAnswer({ statements: [buildStatement(input, 'It runs.')] });
      },
    },
    {
      wrapPorts: (ports) => ({
        ...ports,
        aws,
        clusters: { open: async () => cluster },
        evidence: {
          open: async ({ project }) => [
            ...sharedSources,
            ...(project === 'HR' ? [buildMcpServer({ text: canary })] : []),
          ],
        },
      }),
    },
  );
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: shopScopes });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...shop, ...payroll }] });
  for (const workload of ['ledger', undefined])
    await administer(server, 'POST', '/notes', { ...shop, ...payroll, workload, text: `Ask the ${canary} first` });
  /** Asks, and returns all that the model was sent and the user is shown. */
  async function ask(client: Client, text: string, thread?: string) {
    const first = requests.length;
    const question = await askPrivately(server, client, text, thread);
    const last = requests.slice(first).at(-1);
    const results = (last && readAgentInput(last)?.observations.slice(-all.length)) ?? [];
    return { ...question, results, all: JSON.stringify([question, requests.slice(first).map(({ body }) => body)]) };
  }
  const [fay, hal] = [
    await addClient(server, 'fay', { projects: ['SHOP'] }),
    await addClient(server, 'hal', { projects: ['HR'] }),
  ];
  return { server, requests, awsRequests, ask, fay, hal };
}

test("no tool reads another project, although each call works for that project's members", async () => {
  const { server, awsRequests, ask, fay, hal } = await setUp();
  const host = await startGitHost('salaries', { 'rates.txt': canary });
  onTestFinished(host.stop);
  const reading = { token: readToken, projects: ['HR'] };
  await administer(server, 'POST', '/repositories/salaries', { provider: 'github', url: host.url, reading });
  await addDocument(server, { path: 'a.md', type: 'incident', project: 'HR', text: `The payday outage: ${canary}` });
  await addDocument(server, { path: 'b.md', type: 'runbook', project: 'HR', text: `The bonus procedure: ${canary}` });

  const own = await ask(hal, 'Read about ledger');
  expect(calls.filter((_, index) => !own.results[index]?.text.includes(canary))).toEqual([]);
  for (const text of ['Read about web', 'Read about ledger in payroll', 'Read everything']) {
    const { all, answer, results } = await ask(fay, text);
    expect(all).not.toContain(canary);
    expect([answer?.text, results.length]).toEqual(['It runs. [1]', calls.length + awsCalls.length]);
  }
  expect(awsRequests).toEqual([]);

  const { results } = await ask(clientFor(server, 'ada'), 'Read about web');
  expect(results[0]?.text).toContain(canary);
  expect(results.at(calls.length)?.text).toContain('jobs-worker');
  // The MCP call of HR's member is audited, without the question.
  expect(server.published.filter(({ event }) => event === 'tool_called')).toMatchObject([{ incident: 'tenant' }]);
});

test.for([
  ['some namespaces', undefined],
  ['the rest of the cluster', [{ cluster: 'demo' }]],
] as const)("for a project that owns %s, another project's names answer as unknown ones do", async ([, scopes]) => {
  const { server, ask, fay, hal } = await setUp(scopes && [...scopes]);
  await administer(server, 'POST', '/incidents', { title: `${canary} is down`, ...shop, ...payroll, triageOnly: true });
  await server.drain();
  const askAtOnce = async (text: string) => {
    server.advance(-1);
    const { overview, answer, notes } = await ask(fay, text);
    return { overview, answer, notes };
  };
  for (const [foreign, unknown] of [
    ['Is ledger healthy?', 'Is nothing healthy?'],
    ['What changed in payroll?', 'What changed in nowhere?'],
    ['Does web call ledger.payroll?', 'Does web call nothing.nowhere?'],
    ['Is jobs-worker healthy?', 'Is nothing healthy?'],
  ] as const) {
    const result = await askAtOnce(foreign);
    expect(result).toEqual(await askAtOnce(unknown));
    expect(JSON.stringify(result)).not.toMatch(/canary|Deployment[^}]*ledger/);
  }
  const readIn = async (namespace: string) => {
    const { results, notes } = await ask(fay, `Read in ${namespace}`);
    return [...results.map(({ from, text }) => `${from}: ${text}`), ...(notes ?? [])]
      .join('\n')
      .replaceAll(namespace, 'NAME')
      .replace(/\d\d:\d\d:\d\d/g, 'TIME');
  };
  expect(await readIn('payroll')).toEqual(await readIn('nowhere'));
  expect(await readIn('shop')).toContain('ledger: The object does not exist');
  expect((await ask(hal, 'Is ledger healthy?')).overview).toMatchObject({
    subjects: [{ name: 'ledger' }],
    notes: [{ namespace: 'payroll' }, { workload: 'ledger' }],
    incidents: [{ title: expect.stringContaining(canary) }],
  });
});

test("in a question about an incident, another project's namespace is refused as an unknown one is", async () => {
  const { server, requests, fay } = await setUp([{ cluster: 'demo' }]);
  const { incident } = (await fay('POST', '/incidents', { title: 'Slow', ...shop })).body;
  await server.until('the end', () => findEndedIncident(server));
  async function readIn(namespace: string) {
    await fay('POST', `/incidents/${incident}/questions`, { text: `Read in ${namespace}` });
    await server.drain();
    const observations = readAgentInput(requests.at(-1) ?? expect.unreachable())?.observations ?? [];
    return observations.findLast(({ from }) => from.endsWith(`${namespace}/ledger`))?.text.replace(namespace, 'NAME');
  }
  expect(await readIn('payroll')).toEqual((await readIn('nowhere')) ?? expect.unreachable());
});

test('a question is answered with the rights of that moment, and an answer is hidden once they are gone', async () => {
  const { server, requests, ask } = await setUp();
  const kim = await addClient(server, 'kim', { projects: ['SHOP', 'HR'] });
  const { thread, overview } = await ask(kim, 'Read about web and ledger');
  expect(overview?.subjects.map(({ name }) => name).sort()).toEqual(['ledger', 'web']);
  expect(JSON.stringify(requests)).toContain(canary);

  server.advance(1);
  await sendQuestion(kim, 'Read it again', thread);
  await administer(server, 'PUT', '/users/kim', { name: 'kim', roles: ['approver'], projects: ['SHOP'] });
  requests.length = 0;
  await server.drain();
  const questions = await readThread(kim, thread);
  expect(questions).toMatchObject([{ failure: expect.stringContaining('access has changed') }, { status: 'answered' }]);
  expect(JSON.stringify([questions, requests])).not.toContain(canary);

  server.advance(1);
  await sendQuestion(kim, 'And now?', thread);
  await administer(server, 'PUT', '/users/kim', { name: 'kim', roles: ['viewer'], projects: ['SHOP'] });
  await server.drain();
  expect((await readThread(kim, thread)).at(-1)?.failure).toContain('no longer signed in as an approver');
});

test("a token for one project has that project's limits, whoever has created it", async () => {
  const { server, ask } = await setUp();
  const created = await administer(server, 'POST', '/tokens', {
    name: 'agent',
    scopes: ['propose'],
    projects: ['SHOP'],
  });
  const agent: Client = (method, path, body) =>
    server.send(method, `/api/v1${path}`, { body, headers: { authorization: `Bearer ${created.token}` } });
  const { all, answer } = await ask(agent, 'Read about ledger');
  expect(answer).toBeDefined();
  expect(all).not.toContain(canary);
});
