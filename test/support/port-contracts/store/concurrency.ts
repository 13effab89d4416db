import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { putNew, type StoreFixture, sortKeys, uniqueKey } from '../fixtures.ts';

/** Tests concurrent writes to one item. */
export function testConcurrentWrites(getFixture: () => StoreFixture): void {
  const store = () => getFixture().store;
  describe('concurrent writers', () => {
    test.each([1, 2])('exactly one creates the item (%i writes each)', async (size) => {
      const pk = uniqueKey();
      const attempts = Array.from({ length: 12 }, async (_, writer) => {
        const writes = [putNew(pk, 'lock', { body: { by: writer } }), putNew(pk, `of ${writer}`)].slice(0, size);
        return retryOnContention(() => store().write(writes));
      });
      const written = await Promise.all(attempts);
      const winners = written.flatMap(({ ok }, writer) => (ok ? [writer] : []));
      expect(winners).toHaveLength(1);
      expect((await store().get({ pk, sk: 'lock' }))?.body).toEqual({ by: winners[0] });
      expect(sortKeys((await store().query({ pk })).items)).toEqual(
        size === 1 ? ['lock'] : ['lock', `of ${winners[0]}`],
      );
    });

    test('do not lose counter increments', async () => {
      const pk = uniqueKey();
      await store().write([putNew(pk, 'count', { body: { n: 0 } })]);
      const increment = async (): Promise<void> => {
        for (;;) {
          const found = await store().get({ pk, sk: 'count' });
          if (found === undefined) throw new Error('the counter is gone');
          const put = { ...found, rev: found.rev + 1, body: { n: Number(found.body.n) + 1 } };
          if ((await retryOnContention(() => store().write([{ put, when: found.rev }]))).ok) return;
        }
      };
      await Promise.all(Array.from({ length: 10 }, () => increment()));
      expect(await store().get({ pk, sk: 'count' })).toMatchObject({ rev: 11, body: { n: 10 } });
    });
  });
}

/** Callers are expected to retry contention errors. */
async function retryOnContention<T>(attempt: () => Promise<T>): Promise<T> {
  for (let tries = 0; ; tries += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'Contended') || tries === 50) throw error;
    }
  }
}
