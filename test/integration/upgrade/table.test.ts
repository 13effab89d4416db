// @module-tag slow
import { PutCommand, paginateScan } from '@aws-sdk/lib-dynamodb';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import { fromAttributes } from '../../../src/adapters/store/dynamodb/item.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { readTableFormat } from '../../../src/adapters/store/dynamodb/table-format.ts';
import { listStoredProblems } from '../../../src/core/platform/store/damage.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { closeMigration, migrateTable } from '../../../src/runtime/aws/migration/table.ts';
import { loadStateMachines } from '../../../src/runtime/local/state-machines.ts';
import { dataFormat, earlierFormats } from '../../../src/shared/store/data-format.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { listPaths, releasedFormats, unpackRelease } from '../../support/releases/releases.ts';
import { startTestServer } from '../../support/server/http.ts';

async function loadTable(format: number) {
  const release = unpackRelease(format);
  const access = await startDynoxide();
  onTestFinished(access.close);
  const put = (Item: object) => access.client.send(new PutCommand({ TableName: access.table, Item }));
  for (const item of release.table) await put(item);
  async function scan() {
    const found = [];
    for await (const { Items = [] } of paginateScan(access, { TableName: access.table })) found.push(...Items);
    return found;
  }
  const stopped: string[] = [];
  const migrate = ({ attempt = 'first', isOutOfTime = (): boolean => false, maxSeconds = 1500 } = {}) =>
    migrateTable(
      { access, warn: () => {}, clock: systemClock, attempt, isOutOfTime, maxSeconds },
      async ({ machine }) => {
        stopped.push(machine);
      },
    );
  /** Everything that a release reads. */
  const readContent = async () => (await scan()).map(fromAttributes).map(({ rev: _, ...item }) => item);
  /** Makes a scan take several pages, as that of a large table does. */
  const limitPages = () =>
    access.client.middlewareStack.add(
      (next, { commandName }) =>
        (request) =>
          next(commandName === 'ScanCommand' ? { ...request, input: { ...request.input, Limit: 100 } } : request),
      { step: 'initialize' },
    );
  return { ...release, access, put, scan, migrate, stopped, readContent, limitPages };
}

describe.skipIf(dynoxideSkipReason).each(releasedFormats)('the table of format %i', (format) => {
  test('is migrated whole, over several invocations', async () => {
    const { table, access, migrate, readContent, limitPages, stopped } = await loadTable(format);
    limitPages();
    let invocations = 1;
    while ((await migrate({ isOutOfTime: () => true })) === 'unfinished') invocations++;
    expect(invocations > 1).toBe(format !== dataFormat);
    const items = await readContent();
    expect(await readTableFormat(access)).toBe(dataFormat);
    expect(listStoredProblems(items.map((item) => ({ ...item, rev: 1 })))).toEqual([]);
    // A request for a user's steps was a kind of approval request.
    const toKind = (type: unknown) => (type === 'USERSTEPS' ? 'APPROVAL' : type);
    const count = (all: readonly { type?: unknown }[], name: unknown) =>
      all.filter(({ type }) => toKind(type) === toKind(name)).length;
    const lost = [...new Set(table.map(({ type }) => type))].filter((type) => count(items, type) < count(table, type));
    // The emails of an open request are sent again.
    expect(lost).toEqual(format === 4 ? ['NOTIFICATION'] : []);
    expect(count(items, 'MIGRATION')).toBe(0);
    expect(stopped.includes('remediation')).toBe(format !== dataFormat);
    await migrate({ attempt: 'second' });
    expect(await readContent()).toEqual(items);
  });

  test('is served by the API, whichever record is damaged', async () => {
    const { scan, migrate } = await loadTable(format);
    await migrate();
    const table = await scan();
    // The server adds its own users to an empty table first.
    const dynamo = await startDynoxide();
    onTestFinished(dynamo.close);
    const server = await startTestServer({ wrapPorts: (ports) => ({ ...ports, store: createDynamoStore(dynamo) }) });
    const put = (Item: object) => dynamo.client.send(new PutCommand({ TableName: dynamo.table, Item }));
    for (const item of table) await put(item);
    const get = (path: string) => server.send('GET', path, { as: 'owner' });
    const listFailures = async () => {
      const statuses = await Promise.all(listPaths.map(async (path) => (await get(path)).status));
      return listPaths.filter((_, index) => statuses[index] !== 200);
    };
    expect(await listFailures()).toEqual([]);
    expect((await get('/api/v1/approvals')).body.items).not.toEqual([]);

    // These are single documents, not entries of a list.
    const documents: string[] = [schemas.tenants, schemas.projects, schemas.setting].map(({ type }) => type);
    const others = table.filter(({ type, sk, pk }) => !documents.includes(String(type)) && !/owner/.test(`${pk}${sk}`));
    for (const item of others) await put({ ...item, body: '{"damaged' });
    expect(await listFailures()).toEqual([]);

    // An entry that is intact can refer to a damaged record.
    for (const item of others) if (item.list !== undefined && item.type !== schemas.user.type) await put(item);
    expect(await listFailures()).toEqual([]);
  });
});

describe.skipIf(dynoxideSkipReason)('the migration of a table', () => {
  const [oldest] = earlierFormats;

  test('is undone if a record cannot be converted', async () => {
    const { table, put, migrate, readContent, stopped } = await loadTable(oldest);
    const verification = table.find(({ type }) => type === 'VERIFICATION');
    await put({ ...verification, body: String(verification?.body).replace('{', '{"unknownField":1,') });
    const before = await readContent();
    await expect(migrate()).rejects.toThrow(/VERIFICATION#\w+ of data format 4 cannot be migrated/);
    expect(await readContent()).toEqual(before);
    expect(stopped).toEqual([]);
  });

  test('is undone if it takes too long', async () => {
    const { migrate, readContent, limitPages } = await loadTable(oldest);
    limitPages();
    const before = await readContent();
    for (let pages = 0; pages < 2; pages++) await migrate({ isOutOfTime: () => true });
    await expect(migrate({ maxSeconds: 0 })).rejects.toThrow('too large to migrate');
    expect(await readContent()).toEqual(before);
  });

  test('that was killed is undone by the rollback of its deployment', async () => {
    const { access, migrate, readContent, limitPages } = await loadTable(oldest);
    limitPages();
    const before = await readContent();
    for (let pages = 0; pages < 2; pages++) expect(await migrate({ isOutOfTime: () => true })).toBe('unfinished');
    expect((await readContent()).some(({ type }) => type === 'MIGRATION')).toBe(true);
    await closeMigration({ access, isOutOfTime: () => false });
    expect(await readContent()).toEqual(before);
  });

  test('that was killed is repeated by the next deployment', async () => {
    const { migrate, readContent, limitPages } = await loadTable(oldest);
    limitPages();
    for (let pages = 0; pages < 2; pages++) await migrate({ isOutOfTime: () => true });
    expect(await migrate({ attempt: 'second' })).toBe('done');
    expect(listStoredProblems((await readContent()).map((item) => ({ ...item, rev: 1 })))).toEqual([]);
  });
});

// The migration from an earlier format replaces its executions.
test('the workflows of the current format can continue', () => {
  const current = Object.values(loadStateMachines());
  for (const [index, { States }] of unpackRelease(dataFormat).machines.entries())
    expect(Object.keys(States).filter((state) => !current[index]?.states.has(state))).toEqual([]);
});
