import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { storePermissions } from '../../../../../src/adapters/aws/permissions.ts';
import { mapDynamoError } from '../../../../../src/adapters/store/dynamodb/errors.ts';
import { createDynamoStore } from '../../../../../src/adapters/store/dynamodb/store.ts';
import { listIndex } from '../../../../../src/adapters/store/dynamodb/table.ts';
import { type ErrorCode, MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { Item, Store } from '../../../../../src/core/platform/ports/storage.ts';
import { dynoxideSkipReason, type LocalDynamo, startDynoxide } from '../../../../support/fakes/dynoxide.ts';

const item = (sk: string, rev = 1): Item => ({ pk: 'p', sk, type: 't', v: 1, rev, body: { rev } });
const getErrorCode = (attempt: Promise<unknown>): Promise<ErrorCode | 'no error'> =>
  attempt.then(
    () => 'no error' as const,
    (thrown) => (thrown instanceof MendgateError ? thrown.code : Promise.reject(thrown)),
  );

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'a lost response', () => {
  let dynamo: LocalDynamo;
  let store: Store;
  /** Drops the next response after DynamoDB has applied the request, which makes the SDK retry. */
  let loseNext = false;
  let beforeRetry: (() => Promise<unknown>) | undefined;
  beforeAll(async () => {
    dynamo = await startDynoxide();
    dynamo.client.middlewareStack.add(
      (next) => async (args) => {
        const response = await next(args);
        if (!loseNext) return response;
        loseNext = false;
        await beforeRetry?.();
        throw Object.assign(new Error('response lost'), { name: 'TimeoutError' });
      },
      { step: 'deserialize', priority: 'high', name: 'dropResponses' },
    );
    store = createDynamoStore(dynamo);
  });
  afterAll(() => dynamo.close());
  const withLostResponse = async <T>(attempt: () => Promise<T>, between?: () => Promise<unknown>): Promise<T> => {
    loseNext = true;
    beforeRetry = between;
    const response = await attempt().finally(() => {
      beforeRetry = undefined;
    });
    return response;
  };

  test('a retried put recognizes its own write', async () => {
    expect(await withLostResponse(() => store.write([{ put: item('a'), when: 'absent' }]))).toEqual({ ok: true });
    expect(await withLostResponse(() => store.write([{ put: item('a', 2), when: 1 }]))).toEqual({ ok: true });
    expect(await store.get({ pk: 'p', sk: 'a' })).toEqual(item('a', 2));
  });

  test('an identical put from another caller is a conflict', async () => {
    await store.write([{ put: item('b'), when: 'absent' }]);
    const again = () => store.write([{ put: item('b'), when: 'absent' }]);
    expect(await again()).toEqual({ ok: false, conflicts: [{ index: 0, current: item('b') }] });
    expect(loseNext).toBe(false);
  });

  test('throws Contended if the result is unknown', async () => {
    await store.write([{ put: item('c'), when: 'absent' }]);
    expect(await getErrorCode(withLostResponse(() => store.write([{ remove: { pk: 'p', sk: 'c' }, when: 1 }])))).toBe(
      'Contended',
    );
    expect(await store.get({ pk: 'p', sk: 'c' })).toBeUndefined();
    const overwrite = () => store.write([{ put: item('d', 2), when: 1 }]);
    expect(
      await getErrorCode(withLostResponse(() => store.write([{ put: item('d'), when: 'absent' }]), overwrite)),
    ).toBe('Contended');
  });

  test('a retried transaction succeeds', async () => {
    const both = () =>
      store.write([
        { put: item('e'), when: 'absent' },
        { put: item('f'), when: 'absent' },
      ]);
    expect(await withLostResponse(both)).toEqual({ ok: true });
    expect((await store.query({ pk: 'p', prefix: 'e' })).items).toHaveLength(1);
  });
});

test('throws Unavailable if DynamoDB is unreachable', async () => {
  const client = new DynamoDBClient({
    endpoint: 'http://127.0.0.1:1',
    region: 'eu-central-1',
    credentials: { accessKeyId: 'local', secretAccessKey: 'local' },
    maxAttempts: 1,
  });
  const store = createDynamoStore({ client: DynamoDBDocumentClient.from(client), table: 'incidents' });
  expect(await getErrorCode(store.get({ pk: 'p', sk: 's' }))).toBe('Unavailable');
  expect(await getErrorCode(store.query({ pk: 'p' }))).toBe('Unavailable');
  expect(await getErrorCode(store.queryIndex({ list: 'l' }))).toBe('Unavailable');
  expect(await getErrorCode(store.write([{ put: item('a'), when: 'absent' }]))).toBe('Unavailable');
  expect(
    await getErrorCode(
      store.write([
        { put: item('a'), when: 'absent' },
        { put: item('b'), when: 'absent' },
      ]),
    ),
  ).toBe('Unavailable');
  client.destroy();
});

const canceled = (...codes: string[]) => ({
  name: 'TransactionCanceledException',
  message: 'cancelled',
  CancellationReasons: codes.map((Code) => ({ Code })),
});
test.each<{ thrown: { name: string; message: string }; code: ErrorCode }>([
  { thrown: canceled('None', 'TransactionConflict'), code: 'Contended' },
  { thrown: canceled('ThrottlingError', 'None', 'TransactionConflict'), code: 'Contended' },
  { thrown: canceled('ProvisionedThroughputExceeded'), code: 'Contended' },
  { thrown: canceled('TransactionConflict', 'ValidationError'), code: 'Internal' },
  { thrown: canceled(), code: 'Internal' },
  { thrown: { name: 'TransactionConflictException', message: '' }, code: 'Contended' },
  { thrown: { name: 'ThrottlingException', message: '' }, code: 'Contended' },
  { thrown: { name: 'ProvisionedThroughputExceededException', message: '' }, code: 'Contended' },
  { thrown: { name: 'ValidationException', message: '' }, code: 'Internal' },
  { thrown: { name: 'AccessDeniedException', message: '' }, code: 'Unavailable' },
  { thrown: { name: 'ResourceNotFoundException', message: '' }, code: 'Unavailable' },
  { thrown: { name: 'InternalServerError', message: '' }, code: 'Unavailable' },
  { thrown: { name: 'TimeoutError', message: '' }, code: 'Unavailable' },
])('$thrown.name $thrown.CancellationReasons is $code', ({ thrown, code }) => {
  const error = mapDynamoError(thrown, 'incidents');
  expect(error.code).toBe(code);
  expect(error.message).toContain('incidents');
  expect(error.hint).not.toBe('');
});

test('the permissions have no wildcard and include the list index', () => {
  expect(storePermissions.actions.filter((action) => !/^dynamodb:[A-Za-z]+$/.test(action))).toEqual([]);
  expect(storePermissions.indexes).toEqual([listIndex]);
});
