// @module-tag slow
import { describe, expect, test } from 'vitest';
import { IncidentDraft } from '../../../../src/contracts/api/runbooks.ts';
import type { SearchFilter, SearchResult } from '../../../../src/contracts/knowledge/search.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { hashSecret } from '../../../../src/core/platform/access/auth/tokens.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { addClient, administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident, findPendingApproval, tokenFor } from '../../../support/server/test-server.ts';

async function setUp(scopes = [shop]) {
  const server = await startTestServer({ usersWithEmail: ['ada'] });
  await administer(server, 'POST', '/projects', { id: 'FINANCE', scopes });
  await administer(server, 'POST', '/projects', { id: 'HR' });
  const finance = await addClient(server, 'fay', { projects: ['FINANCE'] });
  return { server, finance, hr: await addClient(server, 'hal', { projects: ['HR'] }) };
}

const text = 'KubePodCrashLooping: cart is OOMKilled when its memory limit is too low.';
async function searchTitles(client: Client, filter?: SearchFilter): Promise<string[]> {
  const { items } = (await client('POST', '/knowledge/search', { text, filter })).body as SearchResult;
  return [...new Set(items.map(({ document }) => document.title))].sort();
}

test('an incident cites, emails and is recorded for only its own project', async () => {
  const { server, finance, hr } = await setUp();
  await administer(server, 'POST', '/knowledge/documents', {
    path: 'oom.md',
    title: 'Shared',
    text: `${text} Raise it.`,
  });
  await finance('POST', '/knowledge/documents', {
    path: 'oom.md',
    title: 'Ledger',
    text: `${text} Call the accountants before you change anything.`,
  });
  await hr('POST', '/knowledge/documents', {
    path: 'oom.md',
    title: 'Payroll',
    text: `${text} Salaries are late whenever this happens on Fridays.`,
  });
  expectProblem(
    await hr('POST', '/knowledge/documents', { path: 'a.md', text, project: 'FINANCE' }),
    400,
    'InvalidInput',
  );
  await server.drain();
  const request = await server.openApprovalRequest();
  const details = (await finance('GET', `/incidents/${request.incident}`)).bytes.toString();
  expect(['Shared', 'Ledger', 'Payroll'].filter((title) => details.includes(title))).toEqual(['Shared', 'Ledger']);
  await finance('POST', `/approvals/${formatApprovalName(request)}/decision`, {
    verdict: 'approved',
    planHash: request.planHash,
  });
  expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({
    project: 'FINANCE',
    status: 'recovered',
  });
  expect(new Set(server.mailbox.map(({ to }) => to))).toEqual(new Set(['ada@example.com', 'fay@example.com']));
  expect(await searchTitles(hr)).toEqual(['Payroll', 'Shared']);
  const demoRecords = { source: 'mendgate', metadata: { cluster: 'demo' } };
  expect(await searchTitles(hr, demoRecords)).toEqual([]);
  expect(await searchTitles(finance, demoRecords)).toEqual([expect.stringContaining('recovered')]);
});

test('a short ID is expanded among the items that the caller may see', async () => {
  const { server, finance, hr } = await setUp();
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  const outsider = await addClient(server, 'oz', { tenant: 'acme' });
  const owner = await addClient(server, 'olga', { roles: ['owner'] });
  const request = await server.openApprovalRequest();
  const { incident: other } = (await hr('POST', '/incidents', { title: 'Payroll is late', project: 'HR' })).body;
  const shared = request.incident.slice(0, 4);
  expect((await finance('GET', `/incidents/${shared.toLowerCase()}`)).body.incident).toMatchObject({
    id: request.incident,
  });
  expect((await hr('GET', `/incidents/${shared}`)).body.incident).toMatchObject({ id: other });
  expectProblem(await outsider('GET', `/incidents/${shared}`), 404, 'NotFound');
  const { detail } = expectProblem(await owner('GET', `/incidents/${shared}`), 400, 'InvalidInput');
  for (const text of [request.incident, `${other} (Payroll is late)`]) expect(detail).toContain(text);

  const name = formatApprovalName(request);
  for (const id of [request.code, request.id, request.incident, shared, `${shared}.${request.id.slice(0, 6)}`]) {
    expect((await finance('GET', `/approvals/${id}`)).body, id).toMatchObject({ name });
    for (const client of [hr, outsider]) {
      const { detail } = expectProblem(await client('GET', `/approvals/${id}`), 404, 'NotFound');
      expect(detail).not.toContain(name);
    }
  }
  const decision = { verdict: 'approved', planHash: request.planHash };
  expect((await finance('POST', `/approvals/${request.code}/decision`, decision)).status).toBe(200);
  const execution = await finance('GET', `/incidents/${shared}/executions/${request.remediation.slice(0, 6)}`);
  expect(execution.bytes.toString()).toContain(request.remediation);
  expect((await finance('POST', `/live/tickets?incident=${shared}`)).status).toBe(200);
  expectProblem(await outsider('POST', `/live/tickets?incident=${shared}`), 404, 'NotFound');
  const merge = { command: 'merge', into: shared };
  for (const ambiguous of [
    await owner('GET', `/executions?incident=${shared}`),
    await owner('POST', `/incidents/${other}/commands`, merge),
  ])
    expect(expectProblem(ambiguous, 400, 'InvalidInput').detail).toContain('is ambiguous');

  const token = hashSecret(tokenFor('hal'));
  expectProblem(await finance('DELETE', `/tokens/${token.slice(0, 12)}`), 404, 'NotFound');
  expect((await owner('DELETE', `/tokens/${token.slice(0, 12)}`)).body).toEqual({ id: token, user: 'hal' });
});

test('members cannot find an incident that has no project, or its record', async () => {
  const { server, hr } = await setUp([]);
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the end', () => findEndedIncident(server));
  expect((await administer(server, 'GET', '/knowledge/documents')).items).toHaveLength(1);
  for (const path of ['/incidents', '/knowledge/documents', '/incidents/tenant/log'])
    expect((await hr('GET', path)).body.items, path).toEqual([]);
  expect(await searchTitles(hr)).toEqual([]);
});

test('a project and a namespace are enough to find unhealthy pods and request approval', async () => {
  const { server, finance, hr } = await setUp();
  expectProblem(await hr('POST', '/investigations', shop), 403, 'Forbidden');
  const { id } = (await finance('POST', '/investigations', { project: 'FINANCE', namespace: 'shop' })).body;
  await server.until('a request', () => findPendingApproval(server));
  expect((await finance('GET', `/investigations/${id}`)).body).toMatchObject({
    id,
    project: 'FINANCE',
    pods: expect.arrayContaining([expect.stringMatching(/^cart-/)]),
    plans: [{ status: 'waiting' }],
    approvalStatus: 'pending',
  });
});

test('a namespace has one owner', async () => {
  const { server } = await setUp();
  const body = { id: 'X', scopes: [shop] };
  expectProblem(await server.send('POST', '/api/v1/projects', { as: 'owner', body }), 409, 'Conflict');
});

test("a runbook cannot use another project's connection", async () => {
  const { server, hr } = await setUp();
  await administer(server, 'PUT', '/connections/ledger', { type: 'http', url: 'http://127.0.0.1:1' });
  await administer(server, 'PUT', '/projects/FINANCE', { connections: ['ledger'] });
  const steps = [{ name: 'Read', connection: 'ledger', http: { method: 'GET', url: '/' } }];
  await administer(server, 'POST', '/runbooks', { source: JSON.stringify({ name: 'read', title: 'Read', steps }) });
  await administer(server, 'POST', '/runbooks/read/active', { version: 1 });
  await hr('POST', '/executions', { runbook: 'read' });
  const { id, reason } = await server.until('the end', () => findEndedIncident(server));
  expect(reason).toContain('runbook read cannot run');
  expect((await hr('GET', `/incidents/${id}`)).bytes.toString()).toContain('connection ledger not found');
});

describe('a draft', () => {
  const page = {
    path: 'runbooks/invoices.md',
    text: '# Invoice worker stuck\n## Fix\n1. Call Meredith.\n2. Run `systemctl status invoices`.',
  };
  type Server = Awaited<ReturnType<typeof setUp>>['server'];
  async function draft(server: Server, client: Client, title = 'InvoiceWorkerStuck') {
    const { incident } = (await client('POST', '/incidents', { title })).body;
    return server.until('a draft', async () => {
      const result = IncidentDraft.parse((await client('GET', `/incidents/${incident}/runbook-draft`)).body).draft;
      return result === null || result.status === 'pending' ? undefined : result;
    });
  }
  async function setUpDocument(project: string | undefined) {
    const started = await setUp();
    await administer(started.server, 'POST', '/knowledge/documents', { ...page, project });
    await started.server.drain();
    return { ...started, admin: await addClient(started.server, 'tess', {}) };
  }

  test.for(['finance', 'admin'] as const)('for an incident of %s is hidden until it is shared', async (author) => {
    const clients = await setUpDocument('FINANCE');
    const { server, hr, finance } = clients;
    const path = `/runbooks/${(await draft(server, clients[author])).runbook?.name}`;
    expect((await clients[author]('GET', path)).bytes.toString()).toContain('Meredith');
    expect((await hr('GET', '/runbooks')).body.items).toEqual([]);
    for (const suffix of ['', '?version=1', '/diff']) expectProblem(await hr('GET', path + suffix), 404, 'NotFound');
    expect(await draft(server, hr)).not.toHaveProperty('runbook');

    expectProblem(await finance('POST', `${path}/share`), 403, 'Forbidden');
    await administer(server, 'POST', `${path}/share`);
    expect((await hr('GET', path)).bytes.toString()).toContain('Meredith');
  });

  test('keeps its limit when it is edited and activated, and runs for no other project', async () => {
    const { server, hr, finance } = await setUpDocument('FINANCE');
    const name = (await draft(server, finance)).runbook?.name;
    const steps = [{ name: 'Call', manual: 'Call Meredith.' }];
    const source = JSON.stringify({ name, title: 'Invoices', match: { alerts: ['Late'] }, steps });
    await administer(server, 'POST', '/runbooks', { source });
    await administer(server, 'POST', `/runbooks/${name}/active`, { version: 2, confirmedSteps: [1] });
    expectProblem(await hr('POST', '/executions', { runbook: name }), 404, 'NotFound');
    await hr('POST', '/incidents', { title: 'Late' });
    await server.drain();
    expect(await findPendingApproval(server)).toBeUndefined();
    await finance('POST', '/incidents', { title: 'Late' });
    await server.until('a request', () => findPendingApproval(server));
  });

  test('is made for each project if the document is shared', async () => {
    const { server, hr, finance } = await setUpDocument(undefined);
    const first = await draft(server, finance);
    const second = await draft(server, hr);
    expect([first.status, second.status]).toEqual(['created', 'created']);
  });

  test("a shared runbook does not gain a project's similar alert", async () => {
    const embed = async (texts: readonly string[]) => texts.map(() => Float32Array.from([1, 0]));
    const server = await startTestServer({ wrapPorts: (ports) => ({ ...ports, embedder: { model: 'test', embed } }) });
    for (const id of ['FINANCE', 'HR']) await administer(server, 'POST', '/projects', { id });
    await administer(server, 'POST', '/runbooks', { source: manualRunbook });
    const finance = await addClient(server, 'fay', { projects: ['FINANCE'] });
    expect(await draft(server, finance, 'Mail about the takeover is late')).toMatchObject({
      status: 'existing',
      runbook: { name: 'mail-queue', version: 1 },
    });
  });
});
