// @module-tag slow
import { describe, expect, test } from 'vitest';
import { getSelfTestSource } from '../../../../../src/contracts/deployment/self-test.ts';
import { Reflection } from '../../../../../src/contracts/learning/episode.ts';
import { withStoredCopy } from '../../../../../src/core/knowledge/index-copy.ts';
import { acceptInvitation } from '../../../../../src/core/platform/access/auth/invitations.ts';
import { addUser } from '../../../../../src/core/platform/access/auth/users.ts';
import type { Ports } from '../../../../../src/core/platform/ports/ports.ts';
import type { Item } from '../../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import {
  createItem,
  type ItemSchema,
  parseItem,
  schemas,
  updateItem,
} from '../../../../../src/core/platform/store/schemas.ts';
import { websocketConnect } from '../../../../../src/core/steps/websocket-connect.ts';
import { receiveTestAlarm } from '../../../../../src/runtime/aws/self-test/relay.ts';
import { createRecorder } from '../../../../support/change-recorder.ts';
import { buildClick, setUpSlack, signClick } from '../../../../support/server/channels.ts';
import { type HttpTestServer, startTestServer } from '../../../../support/server/http.ts';
import { ask, startServerWithLlm, submitAlert } from '../../../../support/server/reasoning.ts';
import { addRepository } from '../../../../support/server/repositories.ts';
import { manualRunbook } from '../../../../support/server/runbooks.ts';
import { startWithStopgap } from '../../../../support/server/temporary-changes.ts';
import { administer, shop } from '../../../../support/server/tenancy.ts';
import { startUserStepServer } from '../../../../support/server/user-steps.ts';

const byType = new Map<string, ItemSchema<unknown>>(
  Object.values(schemas).map((schema) => [schema.type, schema as unknown as ItemSchema<unknown>]),
);

/** Runs a scenario that writes every item type and returns the items. */
async function collectStoredItems(): Promise<Item[]> {
  const stored = new Map<string, Item>();
  const record = (store: Ports['store']): Ports['store'] => ({
    ...store,
    async write(writes) {
      for (const write of writes) if ('put' in write) stored.set(`${write.put.pk} ${write.put.sk}`, write.put);
      return store.write(writes);
    },
  });
  const { server } = await startServerWithLlm(
    {},
    {
      usersWithEmail: ['ada'],
      config: (config) => ({
        ...config,
        policy: { ...config.policy, limits: [{ name: 'all', maxExecutionsPerHour: 9 }] },
      }),
      wrapPorts: (ports) => ({
        ...ports,
        embedder: { model: 'constant', embed: async (texts) => texts.map(() => Float32Array.of(0.6, 0.8)) },
        knowledge: withStoredCopy(ports.knowledge, record(ports.store)),
        store: record(ports.store),
      }),
    },
  );
  const { document, version } = (await server.send('GET', '/api/v1/settings/triage', { as: 'owner' })).body;
  await server.send('PUT', '/api/v1/settings/triage', {
    as: 'owner',
    body: document,
    headers: { 'if-match': `"${version}"` },
  });
  for (const stopped of [true, false])
    await server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped } });
  await server.send('POST', '/api/v1/users/ada/sign-in-link', { as: 'owner', headers: { 'idempotency-key': 'one' } });
  await inviteAndSignIn(server.ports);
  await administer(server, 'PUT', '/evidence-sources/metrics', {
    config: { type: 'prometheus', url: 'http://127.0.0.1:1' },
  });
  await administer(server, 'DELETE', '/evidence-sources/metrics');
  // Normally written only by retention, by a restore, by a paid log search and during an outage.
  const cursor = { tenant: 'default', cursor: 'cursor-1' };
  await server.ports.store.write([
    createItem(schemas.retentionCursor, keys.retentionCursor('default'), cursor),
    createItem(schemas.retentionDeferral, keys.retentionDeferral('default', server.now(), 'i'), {
      incident: 'i',
      cutoff: server.now(),
    }),
    createItem(schemas.scanUsage, keys.scanUsage('default', 'i'), { searches: 1, bytes: 1, costUsd: 0, maxBytes: 2 }),
    createItem(schemas.sentRequests, keys.sentRequests('default', 't'), { sentAt: server.now(), batches: [] }),
    createItem(schemas.circuit, keys.circuit('default', 'c'), {
      target: 'cluster c',
      since: server.now(),
      triedAt: server.now(),
    }),
    createItem(schemas.provisioned, keys.provisioned('default'), {
      users: {},
      webhooks: {},
      webhookSecrets: {},
      channels: {},
    }),
    createItem(schemas.restore, keys.restore('default'), {
      tenant: 'default',
      backupAt: '2026-01-01T00:00:00.000Z',
      at: server.now(),
    }),
  ]);
  const selfTest = 'self-test-01JFZ8Q4N5V6W7X8Y9Z0ABCDEF';
  const testAlarm = { source: getSelfTestSource('mendgate'), detail: { alarmName: 'test', selfTest } };
  await receiveTestAlarm(server.ports.store, testAlarm, () => 'default');
  // Normally written only after a fix has failed.
  const { body: reflection } = await server.send('POST', '/api/v1/reflexion/simulate', {
    as: 'owner',
    body: { errorType: 'OOMKilled', success: false, resolutionSeconds: 45 },
  });
  await server.ports.store.write([
    createItem(schemas.autonomyDecision, keys.autonomyDecision('default', 's'), {
      status: 'granted',
      by: 'ada',
      at: server.now(),
    }),
    createItem(schemas.veto, keys.veto('default', 'i', 'p'), { at: server.now() }),
    createItem(schemas.suspension, keys.suspension('default', 's', 't'), { at: server.now() }),
    createItem(schemas.grantEnd, keys.grantEnd('default', 's', 't'), { at: server.now() }),
    createItem(schemas.llmEdits, keys.llmEdits('default', 'i', 'p'), { edits: [] }),
    createItem(schemas.llmQueuedReview, keys.llmQueuedReview('default', '0'), {
      incident: 'i',
      execution: 'i',
      clusterState: 'c',
      refusals: [],
    }),
    createItem(schemas.llmReflection, keys.llmReflection('default', 'i', 'e'), Reflection.parse(reflection)),
  ]);
  // Normally written only for an incident that the model does not investigate.
  await server.ports.store.write([
    createItem(schemas.llmTriage, keys.llmTriage('default', 'i'), { basis: 'b', failure: 'No model answered.' }),
  ]);
  const { body } = await server.send('POST', '/api/v1/live/tickets', { as: 'vera' });
  await websocketConnect.run(server.ports, { connection: 'c', ticket: String(body.ticket) });
  await setUpSlack(server);
  const click = buildClick('UADA', { action_id: 'approved', value: '' });
  await server.send('POST', '/slack/default/channel-ops', signClick(click, server.now()));
  const approvalRequest = await server.openApprovalRequest();
  await server.send('POST', '/api/v1/diagnoses', { as: 'owner', body: { cluster: 'demo' } });
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to recover', async () => findRecoveredIncident(server));
  await ask(server, 'Why did it restart?');
  await administer(server, 'POST', '/questions', { text: 'Is cart healthy?' });
  // No rule explains an alert about a healthy workload, so the LLM investigates it.
  await submitAlert(server);
  await server.until('the LLM investigation', async () =>
    [...stored.values()].find(({ type }) => type === 'LLMINVESTIGATION'),
  );
  await server.deliver('not JSON');
  await server.drain();
  await useOptionalFeatures(server);
  // The credential writer does not use the wrapped store.
  const credentialValue = await server.ports.store.get(keys.credentialValue('default', 'api'));
  return [
    ...stored.values(),
    ...(credentialValue ? [credentialValue] : []),
    ...(await collectHistoryItems()),
    await collectTemporaryChange(),
    await collectUserStepRequest(),
  ];
}
async function collectTemporaryChange(): Promise<Item> {
  const { server, change } = await startWithStopgap();
  return (await server.ports.store.get(keys.temporaryChange(change.tenant, change.incident, change.id))) as Item;
}
async function collectUserStepRequest(): Promise<Item> {
  const server = await startUserStepServer();
  const { tenant, incident, id } = await server.openApprovalRequest();
  return (await server.ports.store.get(keys.approvalRequest(tenant, incident, id))) as Item;
}
/** Records a change and a gap. The demo cluster is not recorded. */
async function collectHistoryItems(): Promise<Item[]> {
  const { ports, put, record } = createRecorder();
  const items: Item[] = [];
  const write = ports.store.write;
  ports.store.write = (writes) => {
    items.push(...writes.flatMap((item) => ('put' in item ? item.put : [])));
    return write(writes);
  };
  put('ConfigMap', 'shop/settings', { data: { MODE: 'a' } });
  await record();
  put('ConfigMap', 'shop/settings', { data: { MODE: 'b' } });
  await record(3600);
  await ports.store.write([
    createItem(schemas.turns, keys.regionTurns('default', 'eu-west-1'), { holders: [], waiting: [] }),
    createItem(schemas.quotaUse, keys.quotaUse('default', 'q'), { freeAt: ports.clock.now() }),
    createItem(schemas.alarmContributors, keys.alarmContributors('default', 'a'), {
      updatedAt: ports.clock.now(),
      contributors: [],
    }),
    createItem(schemas.trackedProblems, keys.trackedProblems('default', 'prod'), { items: [] }),
    createItem(schemas.releaseTask, keys.releaseTask('default', 'prod', 'lease', ''), {
      type: 'lease',
      until: ports.clock.now(),
    }),
    createItem(schemas.release, keys.release('default', 'prod', 'id'), {
      ...{ tenant: 'default', cluster: 'prod', id: 'id', resource: { kind: 'Deployment', name: 'cart' } },
      ...{ at: ports.clock.now(), startedAt: ports.clock.now(), comparedWith: ports.clock.now() },
      ...{ changes: [], earlierChanges: [], rollsOut: true, verdict: 'pending' as const },
    }),
    createItem(schemas.latestDeployments, keys.latestDeployments('default', 'prod', 'shop'), { items: [] }),
    createItem(schemas.deploymentUsage, keys.deploymentUsage('default', 'prod'), {
      day: '2026-03-01',
      counts: { shop: 1 },
    }),
  ]);
  return items;
}
/** Adds a connection, runbook and repository, probes a service and silences an alert. */
async function useOptionalFeatures(server: HttpTestServer): Promise<void> {
  const send = async (method: string, path: string, body: object = {}) => {
    const response = await server.send(method, `/api/v1/${path}`, { as: 'owner', body });
    expect(response.status, path).toBeLessThan(300);
    await server.drain();
    return response.body;
  };
  await send('PUT', 'credentials/api', { type: 'token', value: 'planted' });
  await send('PUT', 'connections/api', { type: 'http', url: 'http://127.0.0.1:1' });
  await server.send('POST', '/api/v1/knowledge/uploads', { as: 'owner', body: 'Restart the pod.' });
  await send('POST', 'runbooks', { source: manualRunbook });
  await send('POST', 'runbooks/mail-queue/active', { version: 1 });
  await send('POST', 'service-manifests', { source: '{ name: shop, services: [{ name: web, container: web }] }' });
  const run = await send('POST', 'service-manifests/shop/runs');
  await send('POST', `service-manifests/shop/runs/${run.id}/enhancements`);
  await send('POST', 'silences', { match: { title: 'KubePodCrashLooping' }, comment: 'Test', durationSeconds: 3600 });
  await server.deliver(server.alertPayload());
  await server.drain();
  await addRepository(server);
  await administer(server, 'POST', '/notes', { ...shop, workload: 'search', text: 'Ask Billing first.' });
  await administer(server, 'POST', '/projects', { id: 'FINANCE' });
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana', email: 'ana@example.com' } });
}
/** Invites a user and accepts the invitation through OIDC. */
async function inviteAndSignIn({ store, clock }: Ports): Promise<void> {
  const issuer = 'https://login.example.com/pool';
  const signIn = { kind: 'oidc', issuer, client: 'console' } as const;
  const site = { getConfig: () => ({ mode: 'aws', demo: false, signIn, webSocketPath: '/live' }) as const };
  const input = { id: 'eve', name: 'Eve', roles: ['viewer' as const], email: 'eve@example.com' };
  await addUser({ store, clock, site }, { tenant: 'default', by: { kind: 'system', id: 'test' }, input });
  const claims = { email: 'eve@example.com', email_verified: true };
  await acceptInvitation(store, { issuer, subject: 'e-1', claims }, clock.now());
}
const findRecoveredIncident = async (server: HttpTestServer) =>
  (await server.incidents()).find((incident) => incident.status === 'recovered');

describe('stored items', () => {
  test('round-trip through their schemas', async () => {
    const items = await collectStoredItems();
    const seen = new Set(items.map((item) => item.type));
    // The scenario must cover every item type.
    expect([...byType.keys()].filter((type) => !seen.has(type)).sort()).toEqual([]);
    for (const item of items) {
      const schema = byType.get(item.type);
      if (schema === undefined) throw new Error(`unknown item type ${item.type}`);
      const { key, rev, value } = parseItem(schema, item);
      expect({ key, rev }).toEqual({ key: { pk: item.pk, sk: item.sk }, rev: item.rev });
      expect(createItem(schema, key, value)).toEqual({ put: { ...item, rev: 1 }, when: 'absent' });
      expect(updateItem(schema, { key, rev, value }, value)).toEqual({ put: { ...item, rev: rev + 1 }, when: rev });
    }
  });

  test('are rejected if the type, version or fields do not match', () => {
    const killSwitch = { tenant: 'default', stopped: true, stops: 1, by: 'ada', at: '2026-03-01T08:00:00.000Z' };
    const write = createItem(schemas.killSwitch, { pk: 'default#KILLSWITCH', sk: 'KILLSWITCH' }, killSwitch);
    const item = 'put' in write ? write.put : undefined;
    if (item === undefined) throw new Error('expected a put');
    expect(parseItem(schemas.killSwitch, item).value).toEqual(killSwitch);
    expect(() => parseItem(schemas.correlationKey, item)).toThrow(/KILLSWITCH.*expected CORRELATION/);
    expect(() => parseItem(schemas.killSwitch, { ...item, v: 99 })).toThrow(/newer data format 99/);
    expect(() => parseItem(schemas.killSwitch, { ...item, body: { ...item.body, until: 'noon' } })).toThrow();
    expect(() => parseItem(schemas.killSwitch, { ...item, body: { tenant: 'default' } })).toThrow();
  });

  test('omit undefined fields', () => {
    const write = createItem(schemas.user, { pk: 'p', sk: 's' }, {
      id: 'ada',
      tenant: 'default',
      roles: [],
      name: 'Ada',
      nickname: undefined,
    } as never);
    expect('put' in write && Object.keys(write.put.body)).toEqual(['id', 'tenant', 'roles', 'name']);
  });

  test('index approval requests only while they are open', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const getIndexKeys = (status: typeof approvalRequest.status) =>
      schemas.approvalRequest.list?.({ ...approvalRequest, kind: 'plan_approval', status }, { pk: 'any', sk: 'any' });
    for (const status of ['pending', 'info_needed'] as const)
      expect(getIndexKeys(status)?.list).toBe('default#APPROVALS');
    for (const status of ['approved', 'rejected', 'expired', 'superseded', 'withdrawn'] as const)
      expect(getIndexKeys(status)).toBeUndefined();
  });
});
