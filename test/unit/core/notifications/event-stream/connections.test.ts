import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createDynamoStore } from '../../../../../src/adapters/store/dynamodb/store.ts';
import { webSocketLimits } from '../../../../../src/contracts/incidents/event-stream.ts';
import { removeAllConnections } from '../../../../../src/core/notifications/event-stream/connections.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../../src/core/platform/store/read.ts';
import { deleteItem, schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../../../src/core/platform/store/settings.ts';
import { sweep } from '../../../../../src/core/steps/sweep.ts';
import { websocketDefault } from '../../../../../src/core/steps/websocket-default.ts';
import { websocketDisconnect } from '../../../../../src/core/steps/websocket-disconnect.ts';
import { loadConfig } from '../../../../../src/runtime/local/offline-diagnosis.ts';
import { dynoxideSkipReason, type LocalDynamo, startDynoxide } from '../../../../support/fakes/dynoxide.ts';
import { catchErrorCode } from '../../../../support/port-contracts/fixtures.ts';
import { createStreamFixture, tenant, unusedPorts } from './fixture.ts';

describe('a ticket', () => {
  test('opens one two-hour connection for its user and tenant', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    const opened = await fixture.connect('c1', await fixture.createTicket('ada'));
    expect(opened).toEqual({ tenant, user: 'ada', until: '2026-03-01T10:00:00.000Z' });
    expect(await fixture.listConnections()).toEqual(['c1']);
  });

  test('cannot be reused, and the first connection stays open', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    const ticket = await fixture.createTicket('ada');
    await fixture.connect('c1', ticket);
    expect(await catchErrorCode(fixture.connect('c2', ticket))).toBe('Unauthorized');
    expect(await fixture.listConnections()).toEqual(['c1']);
  });

  test('expires after one minute', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    const [first, second] = [await fixture.createTicket('ada'), await fixture.createTicket('ada')];
    fixture.advance(59);
    await fixture.connect('c1', first);
    fixture.advance(1);
    expect(await catchErrorCode(fixture.connect('c2', second))).toBe('Unauthorized');
  });

  test('connects only to its own tenant', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('eve', ['owner'], 'globex');
    await fixture.connect('c1', await fixture.createTicket('eve', 'globex'));
    expect(await fixture.listConnections()).toEqual([]);
    expect(await fixture.listConnections('globex')).toEqual(['c1']);
  });

  test('is Forbidden if its user was removed or deleted', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['approver']);
    const [first, second] = [await fixture.createTicket('ada'), await fixture.createTicket('ada')];
    await fixture.putUser('ada', []);
    expect(await catchErrorCode(fixture.connect('c1', first))).toBe('Forbidden');
    const user = await loadItem(fixture.store, schemas.user, keys.user(tenant, 'ada'));
    if (user !== undefined) await fixture.store.write([deleteItem(user)]);
    expect(await catchErrorCode(fixture.connect('c1', second))).toBe('Forbidden');
    expect(await fixture.listConnections()).toEqual([]);
  });

  test('is stored only as a hash, which cannot be used to connect', async () => {
    const fixture = createStreamFixture();
    const ticket = await fixture.createTicket('ada');
    const { items } = await fixture.store.queryIndex({ list: `${tenant}#TICKETS` });
    expect(items).toHaveLength(1);
    expect(JSON.stringify(items)).not.toContain(ticket);
    expect(await catchErrorCode(fixture.connect('c1', String(items[0]?.body.sha256)))).toBe('Unauthorized');
  });

  test('is Unauthorized if invalid, and nothing is written', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    const readOnlyStore = { ...fixture.store, write: () => expect.fail('unexpected write') };
    const other = { ...createStreamFixture(readOnlyStore), store: readOnlyStore };
    await fc.assert(
      fc.property(fc.option(fc.oneof(fc.string(), fc.base64String()), { nil: undefined }), async (ticket) => {
        expect(await catchErrorCode(other.connect('c1', ticket))).toBe('Unauthorized');
      }),
    );
  });

  test('is deleted by the sweep only after it expires', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    await fixture.createTicket('ada');
    fixture.advance(30);
    const late = await fixture.createTicket('ada');
    fixture.advance(31);
    const settings = createSettingsReader(fixture.store, loadConfig(undefined));
    const ports = { ...unusedPorts, ...fixture.ports, settings };
    await sweep.run(ports, { tenant });
    expect((await fixture.store.queryIndex({ list: `${tenant}#TICKETS` })).items).toHaveLength(1);
    await fixture.connect('c1', late);
    fixture.advance(120);
    await sweep.run(ports, { tenant });
    expect((await fixture.store.queryIndex({ list: `${tenant}#TICKETS` })).items).toEqual([]);
  });
});

describe('connection limits', () => {
  test('allows ten connections per user and frees a slot on disconnect', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    await fixture.putUser('bob', ['viewer']);
    for (let n = 0; n < webSocketLimits.maxPerUser; n++) await fixture.subscribe('ada', `a${n}`);
    const ticket = await fixture.createTicket('ada');
    expect(await catchErrorCode(fixture.connect('one-more', ticket))).toBe('Throttled');
    await fixture.subscribe('bob', 'b0');
    await websocketDisconnect.run(fixture.ports, { connection: 'a4' });
    // The rejected attempt did not consume the ticket.
    await fixture.connect('one-more', ticket);
    expect(await fixture.listConnections()).toHaveLength(webSocketLimits.maxPerUser + 1);
  });

  test('allows 200 connections per tenant, independently of other tenants', async () => {
    const fixture = createStreamFixture();
    for (let n = 0; n < webSocketLimits.maxPerTenant; n++) {
      const id = `p${n % 25}`;
      await fixture.putUser(id, ['viewer']);
      await fixture.subscribe(id, `c${n}`);
    }
    await fixture.putUser('late', ['owner']);
    await fixture.putUser('eve', ['owner'], 'globex');
    expect(await catchErrorCode(fixture.subscribe('late', 'c-late'))).toBe('Throttled');
    await fixture.subscribe('eve', 'c-eve', 'globex');
  });

  test('reuses the slots of expired connections without a disconnect event', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    for (let n = 0; n < webSocketLimits.maxPerUser; n++) await fixture.subscribe('ada', `a${n}`);
    fixture.advance(webSocketLimits.connectionSeconds);
    for (let n = 0; n < webSocketLimits.maxPerUser; n++) await fixture.subscribe('ada', `b${n}`);
    expect(await fixture.listConnections()).toEqual(
      Array.from({ length: webSocketLimits.maxPerUser }, (_, n) => `b${n}`),
    );
    // Late disconnect events must not remove the new connections.
    for (let n = 0; n < webSocketLimits.maxPerUser; n++)
      await websocketDisconnect.run(fixture.ports, { connection: `a${n}` });
    expect(await fixture.listConnections()).toHaveLength(webSocketLimits.maxPerUser);
  });
});

describe('disconnect', () => {
  test('is idempotent and ignores unknown connections', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    await fixture.subscribe('ada', 'c1');
    expect(await websocketDisconnect.run(fixture.ports, { connection: 'c1' })).toEqual({ ended: true });
    expect(await websocketDisconnect.run(fixture.ports, { connection: 'c1' })).toEqual({ ended: false });
    expect(await websocketDisconnect.run(fixture.ports, { connection: 'nobody' })).toEqual({ ended: false });
    expect(await fixture.listConnections()).toEqual([]);
  });

  test('removeAllConnections clears every connection', async () => {
    const fixture = createStreamFixture();
    await fixture.putUser('ada', ['viewer']);
    for (const connection of ['c1', 'c2', 'c3']) await fixture.subscribe('ada', connection);
    await removeAllConnections(fixture.store, tenant);
    expect(await fixture.listConnections()).toEqual([]);
    expect(await fixture.store.get(keys.socket('c2'))).toBeUndefined();
  });
});

describe('client messages', () => {
  test('replies to ping with pong', async () => {
    const fixture = createStreamFixture();
    expect(await websocketDefault.run(fixture.ports, { connection: 'c1', text: 'ping' })).toEqual({ closed: false });
    expect(fixture.pushed).toEqual([{ connection: 'c1', frame: 'pong' }]);
    expect(fixture.closed).toEqual([]);
  });

  test('closes the connection on any other message', async () => {
    const fixture = createStreamFixture();
    await fc.assert(
      fc.property(fc.option(fc.string({ maxLength: 5000 }), { nil: undefined }), async (text) => {
        fc.pre(text !== 'ping');
        expect(await websocketDefault.run(fixture.ports, { connection: 'c1', text })).toEqual({ closed: true });
      }),
    );
    expect(new Set(fixture.closed)).toEqual(new Set(['c1']));
  });
});

describe('concurrent connects', () => {
  const expectSingleUse = async (fixture: ReturnType<typeof createStreamFixture>) => {
    await fixture.putUser('ada', ['viewer']);
    const ticket = await fixture.createTicket('ada');
    const codes = await Promise.all(
      Array.from({ length: 8 }, (_, n) => catchErrorCode(fixture.connect(`c${n}`, ticket))),
    );
    // Contended is acceptable, but only one attempt may succeed.
    expect(codes.filter((code) => code === 'no error')).toHaveLength(1);
    expect(codes.filter((code) => !['no error', 'Unauthorized', 'Contended'].includes(code))).toEqual([]);
    expect(await fixture.listConnections()).toHaveLength(1);
  };
  const expectUserLimit = async (fixture: ReturnType<typeof createStreamFixture>) => {
    await fixture.putUser('bob', ['viewer']);
    const tickets = await Promise.all(Array.from({ length: 14 }, () => fixture.createTicket('bob')));
    const codes = await Promise.all(tickets.map((ticket, n) => catchErrorCode(fixture.connect(`b${n}`, ticket))));
    const opened = codes.filter((code) => code === 'no error').length;
    expect(opened).toBeGreaterThan(0);
    expect(opened).toBeLessThanOrEqual(webSocketLimits.maxPerUser);
    expect((await fixture.listConnections()).filter((name) => name.startsWith('b'))).toHaveLength(opened);
  };

  test('one ticket opens one connection: SQLite', () => expectSingleUse(createStreamFixture()));
  test('a user never exceeds ten connections: SQLite', () => expectUserLimit(createStreamFixture()));

  describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'DynamoDB', () => {
    let dynamo: LocalDynamo;
    beforeAll(async () => {
      dynamo = await startDynoxide();
    });
    afterAll(() => dynamo.close());
    test('one ticket opens one connection', () => expectSingleUse(createStreamFixture(createDynamoStore(dynamo))));
    test('a user never exceeds ten connections', () => expectUserLimit(createStreamFixture(createDynamoStore(dynamo))));
  });
});

test('a ticket with another purpose cannot open a connection', async () => {
  const fixture = createStreamFixture();
  await fixture.putUser('ada', ['viewer']);
  const ticket = await fixture.createTicket('ada');
  const { items } = await fixture.store.queryIndex({ list: `${tenant}#TICKETS` });
  const item = items[0];
  if (item === undefined) throw new Error('no ticket was stored');
  // Turn the stored ticket into a sign-in ticket.
  await fixture.store.write([{ put: { ...item, rev: 2, body: { ...item.body, purpose: 'sign-in' } }, when: 1 }]);
  await expect(fixture.connect('c1', ticket)).rejects.toThrow();
  expect(await fixture.listConnections()).toEqual([]);
});
