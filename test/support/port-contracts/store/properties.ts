import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Item, Write } from '../../../../src/core/platform/ports/storage.ts';
import type { StoreFixture } from '../fixtures.ts';
import { createModelStore } from './model.ts';

const sk = fc.constantFrom('A', 'LOG#1', 'LOG#2', 'LOG#3', 'ä', '\uffee', '😀');
const pk = fc.constantFrom('one', 'two');
const when = fc.constantFrom('absent' as const, 1, 2, 3);
const body = fc.dictionary(
  fc.string({ unit: 'grapheme' }),
  fc.jsonValue({ stringUnit: 'binary' }) as fc.Arbitrary<never>,
  {
    maxKeys: 3,
    noNullPrototype: true,
  },
);
const write = fc.oneof(
  fc.record({ do: fc.constant('put' as const), pk, sk, when, body, listed: fc.boolean() }),
  fc.record({ do: fc.constant('remove' as const), pk, sk, when: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ do: fc.constant('check' as const), pk, sk, when }),
);
const writes = fc.uniqueArray(write, {
  minLength: 1,
  maxLength: 4,
  selector: (command) => `${command.pk} ${command.sk}`,
});
const arbitraryQuery = fc.record(
  {
    pk,
    prefix: fc.constantFrom('', 'LOG', 'LOG#2', 'ä', 'nothing'),
    after: fc.oneof(sk, fc.constantFrom('LOG#25', 'B', '~')),
    newestFirst: fc.boolean(),
    limit: fc.integer({ min: 1, max: 4 }),
  },
  { requiredKeys: ['pk'] },
);

let runs = 0;

/** Compares an adapter with the reference model. */
export function testAgainstModel(getFixture: () => StoreFixture): void {
  test('matches the model for any sequence of writes and queries', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(writes, arbitraryQuery), { minLength: 1, maxLength: 12 }), async (steps) => {
        const { store, waitForIndex } = getFixture();
        const model = createModelStore();
        const run = `run${++runs}`;
        const scopeKey = ({ pk: partition, ...key }: { pk: string; sk: string }) => ({
          pk: `${run}#${partition}`,
          ...key,
        });
        for (const [batch, queryInput] of steps) {
          const transaction = batch.map((command): Write => {
            const key = scopeKey({ pk: command.pk, sk: command.sk });
            if (command.do === 'check') return { check: key, when: command.when };
            if (command.do === 'remove') return { remove: key, when: command.when };
            const rev = command.when === 'absent' ? 1 : command.when + 1;
            // Use unique order values, because the order of ties is unspecified.
            const indexFields = command.listed ? { list: run, order: `${rev}${command.pk}${command.sk}` } : {};
            // JSON has no negative zero, which the generator can draw.
            const body = JSON.parse(JSON.stringify(command.body));
            const put: Item = { ...key, type: 'thing', v: 1, rev, body, ...indexFields };
            return { put, when: command.when };
          });
          expect(await store.write(transaction)).toEqual(await model.write(transaction));
          const { pk: partition, ...rest } = queryInput;
          const query = { pk: `${run}#${partition}`, ...rest };
          expect(await store.query(query)).toEqual(await model.query(query));
        }
        await waitForIndex();
        for (const newestFirst of [false, true]) {
          expect((await store.queryIndex({ list: run, newestFirst })).items).toEqual(
            (await model.queryIndex({ list: run, newestFirst })).items,
          );
        }
      }),
      { numRuns: 40 },
    );
  });
}
