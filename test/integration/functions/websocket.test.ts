// @module-tag slow
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { WebSocketTicket } from '../../../src/contracts/api/auth.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { type AuditEntry, eraseEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { HelloMessage, parseStreamEvent } from '../../../src/contracts/incidents/event-stream.ts';
import { commit } from '../../../src/core/platform/store/commit.ts';
import {
  connectionPartition,
  incidentPartition,
  indexes,
  keys,
  prefixes,
} from '../../../src/core/platform/store/keys.ts';
import { loadItem, loadItems } from '../../../src/core/platform/store/read.ts';
import { schemas, upsertItem } from '../../../src/core/platform/store/schemas.ts';
import { webSocketTicketHandlers } from '../../../src/core/routes/websocket-tickets.ts';
import { sweep } from '../../../src/core/steps/sweep.ts';
import { createRouteHandler } from '../../../src/runtime/aws/handlers/http.ts';
import { createScheduleHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { createStreamHandler } from '../../../src/runtime/aws/handlers/stream.ts';
import { createWebSocketHandler } from '../../../src/runtime/aws/handlers/websocket.ts';
import { store as dynamo } from '../../../src/runtime/aws/ports/dynamodb.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { captureLogs, httpEvent, streamEvent, webSocketEvent } from '../../support/functions/helpers.ts';
import { createTestDeployment, issuer, type TestDeployment, tenant } from '../../support/functions/test-deployment.ts';

const encryptor = () => ({
  encrypt: async (plain: string) => plain,
  decrypt: async (ciphertext: string) => ciphertext,
});

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'event stream on AWS', () => {
  let deployment: TestDeployment;
  const logLines: string[] = [];
  let incidentCount = 0;
  let incident = '';
  beforeAll(async () => {
    deployment = await createTestDeployment();
    await deployment.addUser('vera', 'viewer');
  });
  beforeEach(() => {
    logLines.length = 0;
    captureLogs(logLines);
    deployment.pushed.length = 0;
    deployment.closed.length = 0;
    deployment.webSocket.push = async () => 'sent';
    incident = `01KLIVE${++incidentCount}`;
  });
  afterAll(() => deployment.close());

  const setRoles = async (id: string, ...roles: ('viewer' | 'approver')[]) => {
    const key = keys.user(tenant, id);
    const stored = await loadItem(deployment.store, schemas.user, key);
    await deployment.store.write([upsertItem(schemas.user, key, stored, { id, tenant, roles, name: id })]);
  };
  const ticket = async (): Promise<string> => {
    const event = httpEvent({ routeKey: 'POST /api/v1/live/tickets', claims: { iss: issuer, sub: 'vera' } });
    const response = await createRouteHandler([webSocketTicketHandlers], deployment.factories)(event);
    expect(response.statusCode).toBe(200);
    return WebSocketTicket.parse(JSON.parse(response.body)).ticket;
  };
  const connect = (connection: string, query?: Record<string, string>) =>
    createWebSocketHandler(deployment.factories)(webSocketEvent('CONNECT', connection, { query }));
  const sendMessage = (connection: string, body: string, binary = false) =>
    createWebSocketHandler(deployment.factories)(webSocketEvent('MESSAGE', connection, { body, binary }));
  const disconnect = (connection: string) =>
    createWebSocketHandler(deployment.factories)(webSocketEvent('DISCONNECT', connection));
  const listConnections = async () =>
    (await loadItems(deployment.store, schemas.connection, connectionPartition(tenant), prefixes.connection)).map(
      ({ value }) => value.connection,
    );
  const createConsumer = (factories = deployment.factories) => createStreamHandler({ ...factories, encryptor });
  /** Appends audit log entries to the test's incident and returns their stream images. */
  const appendEntries = async (count: number): Promise<Record<string, unknown>[]> => {
    const images: Record<string, unknown>[] = [];
    for (let n = 0; n < count; n++) {
      const at = new Date().toISOString();
      await commit(deployment.store, { tenant, incident }, async () => ({
        output: null,
        log: [
          { at, actor: { kind: 'system', id: 'sweep' }, event: 'incident_triaged', subject: incident, detail: { n } },
        ],
      }));
      const { items } = await deployment.store.query({
        pk: incidentPartition(tenant, incident),
        prefix: 'LOG#',
        newestFirst: true,
      });
      images.push(await deployment.getStreamImage(items[0] ?? { pk: '', sk: '' }));
    }
    return images;
  };
  const readAuditLog = async (): Promise<AuditEntry[]> =>
    (await loadItems(deployment.store, schemas.log, incidentPartition(tenant, incident), prefixes.log)).map(
      ({ value }) => value,
    );
  const inserts = (images: readonly Record<string, unknown>[]) =>
    streamEvent(...images.map((image) => ({ eventName: 'INSERT', image })));

  test('connects with a ticket, receives events and disconnects', async () => {
    expect(await connect('c1=', { ticket: await ticket() })).toEqual({ statusCode: 200 });
    expect(await listConnections()).toEqual(['c1=']);
    expect(await sendMessage('c1=', 'ping')).toEqual({ statusCode: 200 });
    expect(deployment.pushed.splice(0)).toEqual([{ connection: 'c1=', frame: 'pong' }]);
    expect(await createConsumer()(inserts(await appendEntries(3)))).toEqual({ batchItemFailures: [] });
    expect(deployment.pushed.map(({ connection }) => connection)).toEqual(['c1=', 'c1=', 'c1=']);
    expect(deployment.pushed.map(({ frame }) => parseStreamEvent(frame)?.seq)).toEqual([1, 2, 3]);
    expect(await disconnect('c1=')).toEqual({ statusCode: 200 });
    expect(await disconnect('c1=')).toEqual({ statusCode: 200 });
    expect(await listConnections()).toEqual([]);
    expect(deployment.closed).toEqual([]);
    expect(logLines).toEqual([]);
  });

  test('sends a hello message to a new connection', async () => {
    await connect('c1=', { ticket: await ticket() });
    const { items } = await deployment.store.query({ pk: connectionPartition(tenant) });
    const image = await deployment.getStreamImage(items[0] ?? { pk: '', sk: '' });
    expect(await createConsumer()(inserts([image]))).toEqual({ batchItemFailures: [] });
    expect(
      deployment.pushed.map(({ connection, frame }) => [connection, HelloMessage.parse(JSON.parse(frame))]),
    ).toEqual([['c1=', { event: 'connected', tenant, waiting: 0, at: expect.any(String) }]]);
    // The stream record arrives before the handshake completes.
    const responses: ('gone' | 'sent')[] = ['gone', 'sent'];
    deployment.webSocket.push = async () => responses.shift() ?? 'gone';
    expect(await createConsumer()(inserts([image]))).toEqual({ batchItemFailures: [] });
    expect(deployment.pushed).toHaveLength(2);
    // A connection that never opens or has closed is not an error.
    expect(await createConsumer()(inserts([image]))).toEqual({ batchItemFailures: [] });
    await disconnect('c1=');
    deployment.webSocket.push = async () => 'sent';
    expect(await createConsumer()(inserts([image]))).toEqual({ batchItemFailures: [] });
    expect(deployment.pushed).toHaveLength(2);
    expect(logLines).toEqual([]);
  });

  test('rejects missing, used and invalid tickets without logging them', async () => {
    const used = await ticket();
    await connect('c1=', { ticket: used });
    for (const query of [undefined, {}, { ticket: '' }, { ticket: used }, { ticket: 'x'.repeat(43) }, { Ticket: used }])
      expect(await connect('c2=', query)).toEqual({ statusCode: 401 });
    expect(await listConnections()).toEqual(['c1=']);
    await disconnect('c1=');
    expect(logLines.join()).not.toContain(used);
    expect(logLines).toEqual([]);
  });

  test('closes the connection on any message other than ping', async () => {
    for (const [body, binary] of [
      ['hello', false],
      ['', false],
      ['x'.repeat(5000), false],
      ['cGluZw==', true],
    ] as const)
      expect(await sendMessage('c9=', body, binary)).toEqual({ statusCode: 200 });
    expect(deployment.closed).toEqual(['c9=', 'c9=', 'c9=', 'c9=']);
  });

  test('logs and rethrows server errors', async () => {
    const broken = {
      ...deployment.factories,
      store: () => ({
        ...deployment.store,
        get: async () => Promise.reject(new MendgateError('Unavailable', 'no table', 'h')),
      }),
    };
    const event = webSocketEvent('CONNECT', 'c1=', { query: { ticket: 'x'.repeat(43) } });
    await expect(createWebSocketHandler(broken)(event)).rejects.toMatchObject({ name: 'Unavailable' });
    expect(logLines.join()).toContain('no table');
    await expect(createWebSocketHandler({ ...deployment.factories, store: dynamo }, {})(event)).rejects.toMatchObject({
      name: 'Unprocessable',
      message: expect.stringContaining('INCIDENTS_TABLE'),
    });
    await expect(createWebSocketHandler(deployment.factories)({ requestContext: {} })).rejects.toMatchObject({
      name: 'InvalidInput',
    });
  });

  test('copies entries to the audit table idempotently', async () => {
    const images = await appendEntries(4);
    await createConsumer()(inserts([...images, ...images]));
    await createConsumer()(inserts(images.toReversed()));
    expect(await deployment.readAuditTable(incident)).toEqual((await readAuditLog()).map(eraseEntry));
  });

  test('reports unreadable records and processes the rest', async () => {
    const [first, second, third] = await appendEntries(3);
    const broken = { ...second, body: { S: '{"seq":2}' } };
    const unparsable = { ...second, body: { S: 'no JSON' } };
    await connect('c1=', { ticket: await ticket() });
    const event = inserts([first ?? {}, broken, unparsable, third ?? {}]);
    expect(await createConsumer()(event)).toEqual({
      batchItemFailures: event.Records.slice(1, 3).map(({ dynamodb }) => ({ itemIdentifier: dynamodb.SequenceNumber })),
    });
    expect(deployment.pushed.map(({ frame }) => parseStreamEvent(frame)?.seq)).toEqual([1, 3]);
    expect(await deployment.readAuditTable(incident)).toEqual(
      (await readAuditLog()).filter(({ seq }) => seq !== 2).map(eraseEntry),
    );
    expect(logLines).toHaveLength(2);
    await disconnect('c1=');
  });

  test('defers audit copies to the sweeper while the audit table is unavailable', async () => {
    await connect('c1=', { ticket: await ticket() });
    const images = await appendEntries(3);
    const auditUnavailable = {
      ...deployment.factories,
      audit: () => ({ append: async () => Promise.reject(new MendgateError('Unavailable', 'away', 'h')) }),
    };
    expect(await createConsumer(auditUnavailable)(inserts(images))).toEqual({ batchItemFailures: [] });
    expect(deployment.pushed).toHaveLength(3);
    expect(await deployment.readAuditTable(incident)).toEqual([]);
    const rows = (await deployment.outbox(incident)).map(({ body }) => body);
    expect(rows).toEqual([1, 2, 3].map((seq) => expect.objectContaining({ kind: 'copy', seq })));

    const later = () => ({ now: () => new Date(Date.now() + 120_000).toISOString() });
    const createSweeper = (factories: typeof deployment.factories) =>
      createScheduleHandler(sweep, { ...factories, clock: later, encryptor }, { MENDGATE_TENANT: tenant });
    await expect(createSweeper(auditUnavailable as typeof deployment.factories)({})).rejects.toMatchObject({
      name: 'Unavailable',
    });
    expect(await deployment.outbox(incident), 'all copies are still pending').toHaveLength(3);
    await createSweeper(deployment.factories)({});
    expect(await deployment.readAuditTable(incident)).toEqual((await readAuditLog()).map(eraseEntry));
    expect(await deployment.outbox(incident)).toEqual([]);
    expect((await deployment.store.queryIndex({ list: indexes.outbox(tenant) })).items).toEqual([]);
    await disconnect('c1=');
  });

  test('fails a record that conflicts with the audit table', async () => {
    const [image] = await appendEntries(1);
    const [entry] = (await readAuditLog()) as [AuditEntry];
    await deployment.factories.audit().append({ ...entry, hash: 'f'.repeat(64) });
    const event = inserts([image ?? {}]);
    expect(await createConsumer()(event)).toEqual({
      batchItemFailures: [{ itemIdentifier: event.Records[0]?.dynamodb.SequenceNumber }],
    });
    expect(logLines.join()).toContain('Conflict');
    expect(await deployment.outbox(incident)).toEqual([]);
  });

  test('logs a failed send without failing the batch', async () => {
    await connect('c1=', { ticket: await ticket() });
    deployment.webSocket.push = async () => Promise.reject(new MendgateError('Throttled', 'too many frames', 'h'));
    expect(await createConsumer()(inserts(await appendEntries(1)))).toEqual({ batchItemFailures: [] });
    expect(logLines.join()).toContain('too many frames');
    expect(await listConnections()).toEqual(['c1=']);
    await disconnect('c1=');
  });

  test('disconnects a user whose roles were removed', async () => {
    await connect('c1=', { ticket: await ticket() });
    const unusedTicket = await ticket();
    await setRoles('vera');
    await createConsumer()(inserts(await appendEntries(1)));
    expect(deployment.pushed).toEqual([]);
    expect(deployment.closed).toEqual(['c1=']);
    expect(await listConnections()).toEqual([]);
    expect(await connect('c2=', { ticket: unusedTicket })).toEqual({ statusCode: 403 });
    await setRoles('vera', 'viewer');
  });
});
