import { afterAll, beforeAll, describe } from 'vitest';
import type { StoreFixture } from '../fixtures.ts';
import { testConcurrentWrites } from './concurrency.ts';
import { testConditionalWrites } from './conditional-writes.ts';
import { testAgainstModel } from './properties.ts';
import { testQueries } from './queries.ts';
import { testValidation } from './validation.ts';

/** Contract tests for the `Store` port. */
export function storeContract(name: string, open: () => Promise<StoreFixture>): void {
  describe(name, () => {
    let current: StoreFixture | undefined;
    const getFixture = (): StoreFixture => {
      if (current === undefined) throw new Error('the store is not open yet');
      return current;
    };
    beforeAll(async () => {
      current = await open();
    });
    afterAll(() => current?.close());

    testConditionalWrites(getFixture);
    testValidation(getFixture);
    testQueries(getFixture);
    testConcurrentWrites(getFixture);
    testAgainstModel(getFixture);
  });
}
