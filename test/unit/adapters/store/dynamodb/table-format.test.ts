import { ScanCommand } from '@aws-sdk/lib-dynamodb';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createDynamoStore } from '../../../../../src/adapters/store/dynamodb/store.ts';
import {
  createCheckedStore,
  initializeTable,
  requireCurrentFormat,
} from '../../../../../src/adapters/store/dynamodb/table-format.ts';
import type { Item, Write } from '../../../../../src/core/platform/ports/storage.ts';
import { dataFormat, dataFormatKey } from '../../../../../src/shared/store/data-format.ts';
import { dynoxideSkipReason, startDynoxide } from '../../../../support/fakes/dynoxide.ts';

const buildItem = (sk: string): Item => ({ pk: 'acme#NOTES', sk, type: 'NOTE', v: 1, rev: 1, body: {} });
const buildMarker = (format: number): Item => ({ ...buildItem(''), ...dataFormatKey, body: { format } });
const create = (put: Item): Write[] => [{ put, when: 'absent' }];

async function createTable() {
  const dynamo = await startDynoxide();
  onTestFinished(dynamo.close);
  const scan = async () => (await dynamo.client.send(new ScanCommand({ TableName: dynamo.table }))).Items;
  return { dynamo, scan, unchecked: createDynamoStore(dynamo) };
}

describe.skipIf(dynoxideSkipReason)('the data format of a table', () => {
  test.each([
    ['items but no marker', buildItem('old'), 'an earlier development version'],
    ['the marker of a development version', buildMarker(3), 'an earlier development version'],
    ['the marker of an earlier release', buildMarker(6), 'is being migrated'],
    ['a newer marker', buildMarker(dataFormat + 1), 'a newer version'],
  ])('a table with %s is refused and left unchanged', async (_, item, message) => {
    const { dynamo, scan, unchecked } = await createTable();
    await unchecked.write(create(item));
    const before = await scan();
    for (const check of [initializeTable, requireCurrentFormat]) {
      const store = createCheckedStore(dynamo, check);
      await expect(store.write(create(buildItem('new')))).rejects.toThrow(message);
      await expect(store.get(item)).rejects.toThrow(message);
      await expect(store.query({ pk: item.pk })).rejects.toThrow(message);
      await expect(store.queryIndex({ list: 'notes' })).rejects.toThrow(message);
    }
    expect(await scan()).toEqual(before);
  });

  test.each([1, 2])(
    'a new table is accepted if another function starts to use it after request %i',
    async (position) => {
      const { dynamo, scan } = await createTable();
      let requests = 0;
      dynamo.client.middlewareStack.add(
        (next) => async (request) => {
          const response = await next(request);
          if (++requests === position)
            await createCheckedStore(dynamo, initializeTable).write(create(buildItem('other')));
          return response;
        },
        { step: 'initialize' },
      );
      await createCheckedStore(dynamo, initializeTable).write(create(buildItem('own')));
      expect((await scan())?.map(({ sk }) => sk).toSorted()).toEqual(['FORMAT', 'other', 'own']);
    },
  );

  test('a store starts to work when the table is marked, and then does not read the marker again', async () => {
    const { dynamo, unchecked } = await createTable();
    const store = createCheckedStore(dynamo, requireCurrentFormat);
    const item = buildItem('new');
    await expect(store.write(create(item))).rejects.toThrow('is not set up yet');
    await initializeTable(dynamo);
    await store.write(create(item));
    expect(await unchecked.write([{ remove: dataFormatKey, when: 1 }])).toEqual({ ok: true });
    expect(await store.get(item)).toEqual(item);
  });
});
