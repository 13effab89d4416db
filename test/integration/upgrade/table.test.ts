// @module-tag slow
import { PutCommand } from '@aws-sdk/lib-dynamodb';
import { describe, expect, onTestFinished, test } from 'vitest';
import { fromAttributes } from '../../../src/adapters/store/dynamodb/item.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { assertCompatible, listStoredProblems } from '../../../src/core/platform/store/compatibility.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { loadStateMachines } from '../../../src/runtime/local/state-machines.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { listPaths, releases, unpackRelease } from '../../support/releases/releases.ts';
import { startTestServer } from '../../support/server/http.ts';

describe.each(releases)('the table of %s', (release) => {
  test('has only records and settings that can be read', async () => {
    const items = (await unpackRelease(release)).table.map(fromAttributes);
    expect(new Set(items.map(({ type }) => type)).size).toBeGreaterThan(35);
    assertCompatible(items, 'the table');
    expect(listStoredProblems(items)).toEqual([]);
  });

  test('belongs to workflows whose states still exist, so that they can continue', async () => {
    const current = Object.values(loadStateMachines());
    for (const [index, { States }] of (await unpackRelease(release)).machines.entries())
      expect(Object.keys(States).filter((state) => !current[index]?.states.has(state))).toEqual([]);
  });

  test.skipIf(dynoxideSkipReason)('is served by the API, whichever record is damaged', async () => {
    const { table } = await unpackRelease(release);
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
