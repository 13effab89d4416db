// @module-tag slow
import { describe, expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { TemporaryChange } from '../../../../src/contracts/remediation/temporary-change.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { recordDemoChanges } from '../../../../src/runtime/local/demo/run.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { listRisks } from '../../../../src/views/decision/risks.ts';
import { shortenIncidentId } from '../../../../src/views/incidents/overview.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem, type HttpTestServer } from '../../../support/server/http.ts';
import { startValidModel } from '../../../support/server/reasoning.ts';
import { startTable } from '../../../support/server/released-resources.ts';
import {
  approveNext,
  listTemporaryChanges,
  startServerWithHistory,
  startWithStopgap,
  untilListed,
} from '../../../support/server/temporary-changes.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident, findPendingApproval, type TestUserName } from '../../../support/server/test-server.ts';
import { inAssistantMode, startUserStepServer } from '../../../support/server/user-steps.ts';
import { propose } from '../../../support/submitted-plans.ts';

const day = 86_400;
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
const limitPath = '/spec/template/spec/containers/0/resources/limits/memory';

const toPath = ({ incident, id }: TemporaryChange) => `/incidents/${incident}/temporary-changes/${id}/commands`;
const command = (server: HttpTestServer, change: TemporaryChange, body: object, as: TestUserName = 'ada') =>
  server.send('POST', `/api/v1${toPath(change)}`, { as, body });
const getDetails = async (server: HttpTestServer, incident: string) =>
  IncidentDetails.parse(await administer(server, 'GET', `/incidents/${incident}`));
const findEnd = async (server: HttpTestServer) => (await listTemporaryChanges(server, 'status=ended'))[0]?.end;

const edit = (server: HttpTestServer, by: string, path: string, value: unknown) =>
  server.demo.edit({
    namespace: 'shop',
    workloads: [],
    edits: [{ by, kind: 'Deployment', name: 'cart', path, value }],
  });

const describeReturn = ({ incident }: TemporaryChange, deployment: string) => ({
  title: expect.stringContaining(`A deployment brought back the fault of incident ${shortenIncidentId(incident)}`),
  evidence: expect.arrayContaining([expect.objectContaining({ caption: expect.stringContaining(deployment) })]),
});

/** Lets time pass, and then has the history recorded and the sweep run. */
async function pass(server: HttpTestServer, seconds: number): Promise<void> {
  server.age(seconds);
  await recordDemoChanges(server.ports);
  await server.drain();
}

describe('a stopgap', () => {
  const takeReminders = ({ mailbox }: HttpTestServer) =>
    mailbox.splice(0).filter(({ subject }) => subject.startsWith('[Temporary change'));

  test('is listed with its approver, who is reminded less and less often', async () => {
    const { server, change } = await startWithStopgap();
    expect(change).toMatchObject({
      resource: cart,
      fields: [{ path: ['spec', 'replicas'], before: 2, after: 6 }],
      stopgap: expect.any(String),
      owner: 'ada',
    });
    const days: number[] = [];
    for (let count = 1; count <= 8; count++) {
      await pass(server, day);
      for (const { to, text } of takeReminders(server)) {
        expect([to, text]).toEqual(['ada@example.com', expect.stringContaining('spec.replicas changed from 2 to 6')]);
        days.push(count);
      }
    }
    expect(days).toEqual([1, 3, 7]);
  });

  test('can be postponed, assigned and accepted, and the audit log says by whom', async () => {
    const { server, change } = await startWithStopgap();
    await command(server, change, { command: 'postpone', until: addSeconds(server.now(), 5 * day) });
    await command(server, change, { command: 'assign', user: 'bob' });
    await pass(server, 4 * day);
    expect(takeReminders(server).map(({ to }) => to)).toEqual(['bob@example.com']);
    expect(await listTemporaryChanges(server, 'owner=ada')).toEqual([]);

    // An owner who may no longer act must not be the only one who is reminded.
    await administer(server, 'PUT', '/users/bob', { roles: ['viewer'] });
    await pass(server, day);
    expect(takeReminders(server).map(({ to }) => to)).toEqual(['ada@example.com']);

    await command(server, change, { command: 'accept', note: 'The load stays' });
    await pass(server, 40 * day);
    expect([takeReminders(server), await listTemporaryChanges(server)]).toEqual([[], []]);
    expect(await findEnd(server)).toMatchObject({ type: 'accepted', by: 'ada', note: 'The load stays' });
    const log = (await server.log(change.incident)).filter(({ subject }) => subject === change.id);
    expect(log.map(({ event, actor }) => `${event.replace('temporary_change_', '')} by ${actor.id}`)).toEqual([
      'listed by close-remediation',
      'postponed by ada',
      'assigned by ada',
      'reminded by sweep',
      'ended by ada',
    ]);
    expectProblem(await command(server, change, { command: 'accept' }), 409, 'Conflict');
  });

  test('gets no late reminder in Slack once it has ended', async () => {
    const { server, change } = await startWithStopgap();
    const slack = await setUpSlack(server, { events: ['temporary_change'] });
    slack.reply.status = 503;
    await command(server, change, { command: 'assign', user: 'bob' });
    await server.drain();
    expect(slack.received.at(-1)?.body.blocks).toContain('Its owner is bob');
    await command(server, change, { command: 'accept' });
    slack.reply.status = 200;
    await pass(server, 3600);
    expect(slack.received.filter(({ status, body }) => status === 200 && /temporary/i.test(body.blocks ?? ''))).toEqual(
      [],
    );
  });

  test('refuses impossible commands, and is hidden from other projects and tenants', async () => {
    const { server, change } = await startWithStopgap();
    for (const until of [server.now(), addSeconds(server.now(), 400 * day), 'tomorrow'])
      expectProblem(await command(server, change, { command: 'postpone', until }), 400, 'InvalidInput');
    expectProblem(await command(server, change, { command: 'report_undo' }), 409, 'Conflict');
    expectProblem(await command(server, change, { command: 'accept' }, 'vera'), 403, 'Forbidden');
    const member = await addClient(server, 'sam', { projects: ['SHOP'] });
    expect((await member('GET', '/temporary-changes')).body.items).toHaveLength(1);
    await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
    for (const [id, fields] of Object.entries({ hal: { projects: ['HR'] }, tom: { tenant: 'acme' } })) {
      const outsider = await addClient(server, id, fields);
      expect((await outsider('GET', '/temporary-changes')).body.items).toEqual([]);
      expect((await outsider('POST', toPath(change), { command: 'accept' })).status).toBe(404);
    }
    for (const user of ['vera', 'hal', 'tom'])
      expectProblem(await command(server, change, { command: 'assign', user }), 400, 'InvalidInput');
  });

  test('keeps its incident beyond the retention period, and ends with a verified undo', async () => {
    const { server, change } = await startWithStopgap();
    await pass(server, 400 * day);
    const body = { type: 'undo', id: change.proposal };
    await server.send('POST', `/api/v1/proposals/incidents/${change.incident}`, { as: 'bob', body });
    await approveNext(server);
    expect(await server.until('the end', () => findEnd(server))).toMatchObject({ type: 'undone', by: 'ada' });
    expect(await server.demo.cluster('reader').get(cart)).toMatchObject({ spec: { replicas: 2 } });
    await pass(server, 400 * day);
    expect([await server.incidents(), await findEnd(server)]).toEqual([[], undefined]);
  });

  test('is erased with its incident', async () => {
    const { server, change } = await startWithStopgap();
    await administer(server, 'POST', `/incidents/${change.incident}/erase`, {});
    await pass(server, 120);
    expect(await listTemporaryChanges(server)).toEqual([]);
  });

  test.each([
    [2, 'reverted'],
    [4, 'changed'],
  ])('ends if someone scales to %i', async (replicas, type) => {
    const { server } = await startWithStopgap();
    await pass(server, 120);
    edit(server, 'kubectl-edit', '/spec/replicas', replicas);
    await pass(server, 120);
    expect(await findEnd(server)).toMatchObject({ type, by: 'kubectl-edit' });
  });

  test('stays while its cluster cannot be read, and is read only if the history or the time calls for it', async () => {
    let [reads, isDown] = [0, false];
    const { server, change } = await startWithStopgap();
    const { open } = server.ports.clusters;
    server.ports.clusters.open = (id, identity, attribution) => {
      if (attribution?.session !== change.proposal) return open(id, identity, attribution);
      reads += 1;
      return isDown ? Promise.reject(new MendgateError('Forbidden', 'denied', 'Grant it.')) : open(id, identity);
    };
    Object.assign(server.ports.clusters, { forCaller: undefined });
    await pass(server, 3600);
    for (let minute = 0; minute < 10; minute++) await pass(server, 60);
    expect(reads).toBe(1);
    isDown = true;
    edit(server, 'kubectl-edit', '/spec/replicas', 4);
    await pass(server, 60);
    expect([reads, await findEnd(server)]).toEqual([2, undefined]);
    isDown = false;
    await pass(server, 900);
    expect(await findEnd(server)).toMatchObject({ type: 'changed' });
  });

  test("that a runbook's action makes is announced in the request, and can be undone by Mendgate", async () => {
    const server = await startRunbookServer({ scenario: 'demo-healthy' });
    await server.activate(`name: pin
title: Pin the tax table
match: { alerts: [TaxTable] }
steps:
  - name: Pin edition 416
    uses: workload.set-env
    with: { container: app, name: TAX_TABLE, value: '416' }
    temporary: Restore latest after the correction
`);
    await server.alert('TaxTable', { namespace: 'shop', deployment: 'cart' });
    const request = await server.call('GET', `approvals/${formatApprovalName(await server.nextRequest())}`);
    expect(listRisks(ApprovalDetails.parse(request))).toContainEqual(
      expect.objectContaining({ label: 'Only a stopgap', lines: ['Restore latest after the correction.'] }),
    );
    await approveNext(server);
    const fields = [{ after: { name: 'TAX_TABLE', value: '416' } }];
    expect(await untilListed(server)).toMatchObject({ resource: cart, fields, isUndoable: true });
  });

  test('that a runbook declares only mitigates, and is listed until a user reports its undo', async () => {
    const api = await startApi(() => ({ ok: api.listWrites().length > 0 }));
    const server = await startRunbookServer();
    await server.connect(api.spec);
    await server.activate(`name: pin
title: Pin the tax table
connection: main
match: { alerts: [TaxTable] }
steps:
  - { name: Pin edition 416, http: { method: POST, url: /pin }, temporary: Restore latest after the correction }
  - { name: Clear the cache, http: { method: POST, url: /clear } }
  - { name: Stop the importer, manual: Stop it, temporary: Start it again }
verification:
  - { name: Healthy, http: { url: /health }, expect: result.json.ok }
`);
    await server.alert('TaxTable');
    expect((await server.finish()).remediation.recovery).toBe('mitigated');
    const changes = (await listTemporaryChanges(server)).sort((a, b) => a.title.localeCompare(b.title));
    expect(changes).toMatchObject([
      { title: 'Pin edition 416', stopgap: 'Restore latest after the correction', isUndoable: false, owner: 'ada' },
      { title: 'Stop the importer', stopgap: 'Start it again' },
    ]);
    for (const change of changes) await command(server, change, { command: 'report_undo' });
    expect([await listTemporaryChanges(server), (await findEnd(server))?.type]).toEqual([[], 'undone']);
  });
});

describe('a fix of a Helm release', () => {
  const deployWithHelm = (server: HttpTestServer) =>
    edit(server, 'helm', '/metadata/annotations', { 'meta.helm.sh/release-name': 'shop' });

  async function fix(options: Parameters<typeof startServerWithHistory>[0] = {}) {
    const server = await startServerWithHistory(options);
    deployWithHelm(server);
    await pass(server, 1);
    const alert = server.alertPayload();
    await server.deliver(alert);
    await approveNext(server);
    const change = await untilListed(server);
    await server.deliver(resolvePayload(alert, server.now()));
    await pass(server, 60);
    return { server, change };
  }

  test('is listed until a deployment keeps it', async () => {
    const { server, change } = await fix();
    expect(change).toMatchObject({ deployer: { tool: 'helm', release: 'shop' }, fields: [{ before: '64Mi' }] });
    edit(server, 'kubectl-label', '/metadata/labels/team', 'shop');
    await pass(server, 1000);
    expect(await findEnd(server)).toBeUndefined();
    edit(server, 'helm', '/metadata/labels/helm.sh~1chart', 'shop-1.1');
    await pass(server, 60);
    expect(await findEnd(server)).toMatchObject({ type: 'deployed', revision: 'Helm (release shop), chart shop-1.1' });
  });

  test('has no secret in its record, its reminder or its audit log', async () => {
    const server = await startServerWithHistory({}, 'demo-healthy');
    deployWithHelm(server);
    const env = [{ name: 'CACHE_URL', value: 'redis://cart:maple-River-2931x@cache:6379' }];
    edit(server, 'helm', '/spec/template/spec/containers/0/env', env);
    await pass(server, 300);
    const params = { container: 'app', name: 'CACHE_URL', value: 'redis://cache:6379' };
    await administer(server, 'POST', '/proposals', {
      ...shop,
      proposals: [propose('workload.set-env', 'cart', params)],
    });
    await approveNext(server);
    const change = await untilListed(server);
    await pass(server, day);
    const reminder = server.mailbox.at(-1)?.text;
    expect(reminder).toContain('env[CACHE_URL].value changed');
    expect(JSON.stringify([change, reminder, await server.log(change.incident)])).not.toContain('maple');
  });

  test.each(['take', 'report'] as const)('belongs to the user who ran it, after a %s', async (action) => {
    const server = await startUserStepServer({ config: inAssistantMode });
    deployWithHelm(server);
    const request = await server.openApprovalRequest();
    await server.runSteps(request);
    await server[action](request, 'bob');
    expect(await untilListed(server)).toMatchObject({ owner: 'bob', resource: cart });
  });

  test.each([
    ['a new incident', 2 * day],
    ['the reopened incident', 600],
  ])('that a deployment undoes is offered again in %s, without asking the model', async (_, seconds) => {
    const model = await startValidModel();
    const llm = createLocalLlm(model.env);
    const { server, change } = await fix({ wrapPorts: (ports) => ({ ...ports, llm }) });
    await pass(server, seconds);
    edit(server, 'helm', '/spec/template/spec/containers/0/env', [{ name: 'THEME', value: 'dark' }]);
    edit(server, 'helm', limitPath, '64Mi');
    await pass(server, 120);
    expect(await findEnd(server)).toMatchObject({ type: 'reverted', by: 'helm' });

    await server.deliver(server.alertPayload());
    const request = await server.until('the next request', () => findPendingApproval(server));
    const { overview, proposals, reasoning } = await getDetails(server, request.incident);
    expect(overview).toMatchObject(describeReturn(change, 'Helm (release shop)'));
    expect(proposals.find(({ id }) => id === request.proposal)?.plan).toMatchObject({
      origin: 'rules',
      steps: [{ changes: [{ path: limitPath, before: '64Mi', after: change.fields[0]?.after }] }],
    });
    if (request.incident !== change.incident) expect(reasoning?.investigation).toBeUndefined();
    await approveNext(server);
    expect(await untilListed(server)).toMatchObject({ incident: request.incident, fields: change.fields });
  });

  test('is not blamed for another fault that comes with the deployment', async () => {
    const { server } = await fix();
    await pass(server, 2 * day);
    edit(server, 'helm', '/spec/template/spec/containers/0/image', 'registry.example/shop/cart:missing');
    edit(server, 'helm', limitPath, '64Mi');
    await pass(server, 120);
    await server.deliver(server.alertPayload());
    const { incident } = await server.until('the next request', () => findPendingApproval(server));
    expect((await getDetails(server, incident)).overview.title).not.toContain('brought back');
  });
});

test('a fix of a table in a stack is offered again if an update undoes it, and ends once an update has it', async () => {
  const { server, release, record, setAlert, isRestored } = await startTable({ isInStack: true });
  async function wait(minutes: number, each = 1) {
    for (let passed = 0; passed < minutes; passed += each) {
      server.advance(60 * each);
      await record();
      await server.drain();
    }
  }
  async function fixFaultyUpdate() {
    release('first');
    await wait(3);
    await setAlert(true);
    await approveNext(server);
    await wait(3);
    await setAlert(false);
    expect(await isRestored()).toBe(true);
    return untilListed(server);
  }
  await wait(2);
  const first = await fixFaultyUpdate();
  expect(first).toMatchObject({
    deployer: { tool: 'cloudformation', stack: 'Shop' },
    fields: [{ before: 5, after: 100 }],
  });
  await wait(120, 20);

  const second = await fixFaultyUpdate();
  expect(await findEnd(server)).toMatchObject({ type: 'reverted' });
  expect((await getDetails(server, second.incident)).overview).toMatchObject(
    describeReturn(first, 'CloudFormation stack Shop'),
  );
  await wait(40, 20);
  expect(await listTemporaryChanges(server)).toHaveLength(1);
  release();
  await wait(20, 5);
  expect(await findEnd(server)).toMatchObject({ type: 'deployed' });
});

test('a fix of an object that nothing deploys is not listed', async () => {
  const server = await startServerWithHistory();
  await server.deliver(server.alertPayload());
  await approveNext(server);
  await server.until('the recovery', () => findEndedIncident(server));
  expect(await listTemporaryChanges(server)).toEqual([]);
});
