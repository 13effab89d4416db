import { describe, expect, test } from 'vitest';
import { type SignalType, signalSchemas } from '../../../src/contracts/diagnosis/signals.ts';
import type { SignalQuery, SignalSource } from '../../../src/core/platform/ports/evidence-sources.ts';

export const signalsQuery: SignalQuery = {
  at: '2026-03-03T10:00:00.000Z',
  budget: { calls: 60, bytes: 4_000_000, seconds: 5 },
};

/**
 * Contract tests for a signal source.
 *
 * @param namespaced - Kinds for which the source has data in `shop` and in another namespace.
 * @param clusterScoped - Kinds for which it has cluster-wide data. It must not support any other kind.
 */
export function signalsContract(
  name: string,
  source: () => Promise<SignalSource>,
  namespaced: readonly SignalType[],
  clusterScoped: readonly SignalType[] = [],
): void {
  describe(`Signals: ${name}`, () => {
    test.each([...namespaced, ...clusterScoped])(
      'returns %s that match the schema and are serializable',
      async (kind) => {
        const items = await (await source()).read(kind, signalsQuery);
        expect(items?.length).toBeGreaterThan(0);
        for (const item of items ?? [])
          expect(signalSchemas[kind].parse(JSON.parse(JSON.stringify(item)))).toEqual(item);
      },
    );

    test.each(namespaced)('filters %s by namespace', async (kind) => {
      const adapter = await source();
      const all = (await adapter.read(kind, signalsQuery)) ?? [];
      const filtered = (await adapter.read(kind, { ...signalsQuery, namespace: 'shop' })) ?? [];
      expect(filtered.length).toBeGreaterThan(0);
      expect(filtered.length).toBeLessThan(all.length);
      expect(all).toEqual(expect.arrayContaining([...filtered]));
      expect(JSON.stringify(filtered)).not.toContain('"namespace":"other"');
    });

    const unsupported = (Object.keys(signalSchemas) as SignalType[]).filter(
      (kind) => ![...namespaced, ...clusterScoped].includes(kind),
    );
    test.each(unsupported)('returns undefined for the unsupported kind %s', async (kind) => {
      expect(await (await source()).read(kind, signalsQuery)).toBeUndefined();
    });
  });
}
