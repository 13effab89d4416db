// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { readToken, startGitHost, token } from '../../../support/fakes/git-host.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { administer } from '../../../support/server/tenancy.ts';

/** The demo releases version 1.5.0 of cart after 1.4.2. */
async function setUp(name: string, wrapGit = (git: Ports['git']) => git) {
  const host = await startGitHost(name, { 'cart/prices.py': 'PRELOAD = False\n' });
  onTestFinished(host.stop);
  const good = host.getHead('main');
  host.commit({ 'billing/rates.py': 'RATE = 2\n' }, 'Raise the rate');
  const bad = host.commit({ 'cart/prices.py': 'PRELOAD = True\n' }, 'Load the price list at startup');
  const requests: unknown[] = [];
  const model = await startScriptedServer(({ body }) => {
    requests.push(body);
    return { status: 400 };
  });
  onTestFinished(model.close);
  const server = await startTestServer({
    scenario: 'demo-revision',
    wrapPorts: (ports) => ({
      ...ports,
      git: wrapGit(ports.git),
      llm: createLocalLlm(model.env),
      site: { getConfig: () => ({ ...ports.site.getConfig(), llm: true }) },
    }),
  });
  const connect = (fields: object) =>
    server.send('POST', `/api/v1/repositories/${name}`, {
      as: 'owner',
      body: { provider: 'github', url: host.url, ...fields },
    });
  const report = (fields: object) =>
    server.send('POST', '/api/v1/deployments', {
      as: 'owner',
      body: { namespace: 'shop', workload: 'cart', version: 'v', ...fields },
    });
  async function investigate() {
    await server.openApprovalRequest();
    return { ranges: (await getDetails(server)).changes?.commits, sent: JSON.stringify(requests) };
  }
  async function addProjects() {
    await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [{ cluster: 'demo', namespace: 'shop' }] });
    await administer(server, 'POST', '/projects', { id: 'BILLING' });
  }
  return { host, good, bad, server, requests, connect, report, investigate, addProjects };
}

test('a repository for pull requests lists the commits of a release, and the model gets neither code nor token', async () => {
  const { host, good, bad, connect, investigate } = await setUp('cart');
  host.git('tag', 'v1.4.2', good);
  host.git('tag', 'v1.5.0', bad);
  await connect({ token });
  const { ranges, sent } = await investigate();
  expect(ranges).toMatchObject([{ from: 'v1.4.2', to: 'v1.5.0', wasHealthy: true, commits: [{ sha: bad }, {}] }]);
  expect(sent).toContain('Load the price list at startup');
  for (const text of [token, 'prices.py', 'PRELOAD', 'Reads source code']) expect(sent).not.toContain(text);
});

test('the incident lists the opened commits between two reports, and the first request has their diff', async () => {
  const { host, good, bad, connect, report, investigate, addProjects } = await setUp('mono');
  await addProjects();
  await connect({ reading: { token: readToken, projects: ['SHOP'], paths: ['cart'] } });
  const repository = `${host.url.replace('//', '//ci:job-credential@')}.git`;
  await report({ repository, commit: good });
  for (const _attempt of [1, 2])
    expect(JSON.stringify((await report({ repository, commit: bad })).body)).not.toContain('job-credential');
  const { ranges, sent } = await investigate();
  expect(ranges).toMatchObject([{ repository: host.url, from: good, to: bad, commits: [{ sha: bad }] }]);
  for (const text of ['cart/prices.py', '+PRELOAD = True', 'Reads source code']) expect(sent).toContain(text);
  for (const text of [readToken, 'Raise the rate', 'rates.py']) expect(sent).not.toContain(text);
});

test('without a release, the first request says what the repository of the namespace holds', async () => {
  const { host, server, connect, investigate } = await setUp('mono');
  const reading = { token: readToken, paths: ['cart'] };
  await connect({ reading, mappings: [{ cluster: 'demo', namespace: 'shop', path: 'cart' }] });
  const body = { provider: 'github', url: `${host.url}-other`, reading };
  await server.send('POST', '/api/v1/repositories/other', { as: 'owner', body });
  expect((await investigate()).sent).toMatch(/## repository mono\W+\w+ The tool code can read only the manifests/);
});

test('the first report of a workload lists its own commit', async () => {
  const { bad, connect, report, investigate } = await setUp('mono');
  await connect({ reading: { token: readToken } });
  await report({ repository: 'mono', commit: bad.slice(0, 7) });
  const { ranges, sent } = await investigate();
  expect(ranges).toMatchObject([{ commits: [{ sha: bad }], gap: expect.stringContaining('No earlier deployment') }]);
  expect(sent).toContain('+PRELOAD = True');
});

test.each([[['BILLING']], [[]]])('a report does not reach a repository that is opened to %j', async (projects) => {
  const { good, bad, server, connect, report, investigate, addProjects } = await setUp('mono');
  await addProjects();
  await connect({ token, reading: { token: readToken, projects } });
  for (const commit of [good, bad]) await report({ repository: 'mono', commit });
  await report({ workload: 'web', repository: 'https://example.com/acme/web', commit: bad });
  const { ranges, sent } = await investigate();
  expect(ranges).toMatchObject([{ commits: [], gap: expect.stringContaining('until an owner opens') }]);
  expect(sent).not.toContain('price list');
  expect(await administer(server, 'GET', '/repositories')).toMatchObject({ items: [{ id: 'mono' }] });
});

test('each use of a repository has its own token, and is kept until it is removed', async () => {
  const { connect, report } = await setUp('cart');
  expectProblem(await connect({}), 400, 'InvalidInput');
  expect((await connect({ token })).body).not.toHaveProperty('reading');
  for (const reading of [{}, { token: readToken, projects: ['NONE'] }, { token: readToken, paths: ['../a'] }])
    expectProblem(await connect({ reading }), 400, 'InvalidInput');
  await connect({ reading: { token: readToken, paths: ['cart'] } });
  expect((await connect({ token: null })).body).toMatchObject({ isReadOnly: true, reading: { paths: ['cart'] } });
  expectProblem(await connect({ reading: null }), 400, 'InvalidInput');
  await connect({ token, reading: null });
  expectProblem(await connect({ reading: {} }), 400, 'InvalidInput');
  for (const fields of [{ commit: '../user' }, { repository: 'a b' }, { token }])
    expectProblem(await report(fields), 400, 'InvalidInput');
});

test.for([
  ['listCommits', 'could not be read within 5 seconds'],
  ['listChangedFiles', 'Load the price list at startup'],
] as const)('a host that never answers %s does not hold up the first request', async ([method, text]) => {
  const { host, good, bad, connect, report, investigate } = await setUp('slow', (git) => ({
    ...git,
    open: async (...args) => ({ ...(await git.open(...args)), [method]: () => new Promise(() => undefined) }),
  }));
  await connect({ reading: { token: readToken } });
  for (const commit of [good, bad]) await report({ repository: host.url, commit });
  expect((await investigate()).sent).toContain(text);
});

test("the model is asked before the source of the rules' plan is downloaded, which happens once", async () => {
  const sentAtDownload: number[] = [];
  const { server, requests, connect, investigate } = await setUp('deploy', (git) => ({
    ...git,
    async open(...args) {
      const repository = await git.open(...args);
      const readArchive = (commit: string) => {
        sentAtDownload.push(requests.length);
        return repository.readArchive(commit);
      };
      return { ...repository, readArchive };
    },
  }));
  const value = { 'meta.helm.sh/release-name': 'shop' };
  const edit = { by: 'helm', kind: 'Deployment', name: 'cart', path: '/metadata/annotations', value } as const;
  server.demo.edit({ namespace: 'shop', workloads: [], edits: [edit] });
  await connect({ token });
  await investigate();
  expect(sentAtDownload).toEqual([1]);
});
