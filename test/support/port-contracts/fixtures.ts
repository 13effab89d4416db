import { type ErrorCode, MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Item, Store, Write } from '../../../src/core/platform/ports/storage.ts';

/** One adapter under test. */
export interface StoreFixture {
  store: Store;
  /** Waits until earlier writes are visible in the index. */
  waitForIndex(): Promise<void>;
  close(): Promise<void>;
}

let keyCount = 0;
/** Returns an unused key, because the tests of an adapter share one store. */
export const uniqueKey = (): string => `t${++keyCount}`;

export function buildItem(pk: string, sk: string, overrides: Partial<Item> = {}): Item {
  return { pk, sk, type: 'thing', v: 1, rev: 1, body: { sk }, ...overrides };
}

export const putNew = (pk: string, sk: string, overrides: Partial<Item> = {}): Write => ({
  put: buildItem(pk, sk, overrides),
  when: 'absent',
});

export const sortKeys = (items: readonly Item[]): string[] => items.map(({ sk }) => sk);

/** Returns the code of the MendgateError that a promise rejects with. Rethrows other errors. */
export const catchErrorCode = (attempt: Promise<unknown>): Promise<ErrorCode | 'no error'> =>
  attempt.then(
    () => 'no error' as const,
    (error) => (error instanceof MendgateError ? error.code : Promise.reject(error)),
  );

export function nestedObject(depth: number): { [key: string]: Item['body'] } {
  let inner: Item['body'] = { bottom: true };
  for (let level = 1; level < depth; level += 1) inner = { inner };
  return { inner };
}
