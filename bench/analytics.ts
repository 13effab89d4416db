import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../src/adapters/store/sqlite/store.ts';
import { readPatterns } from '../src/core/learning/analytics/patterns.ts';
import { readMetrics } from '../src/core/learning/metrics.ts';
import { buildTotalsWrites } from '../src/core/learning/totals.ts';
import type { Store } from '../src/core/platform/ports/storage.ts';
import { keys } from '../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../src/core/platform/store/schemas.ts';
import { buildRandomHistory, now } from '../test/support/builders/episodes.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const runs = 41;
const causesAndNamespaces = 40;

/** Compares the reports on 100,000 episodes with those on 1,000. All episodes are in the reported period. */
export async function benchmarkAnalytics(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const [small, large] = [await createHistory(1000), await createHistory(100_000)];
  const measurements: Measurement[] = [];
  for (const [name, read] of Object.entries({ metrics: readMetrics, patterns: readPatterns })) {
    const time = async (store: Store) => {
      const start = performance.now();
      await read(store, { tenant: 'default', dataset: 'live' }, now, 30);
      return performance.now() - start;
    };
    const pairs = [];
    for (let run = 0; run < runs; run++) pairs.push({ baseline: await time(small), value: await time(large) });
    measurements.push(
      createMeasurement({
        id: `analytics-${name}`,
        description: `${name} report, 100,000 episodes`,
        unit: 'ms',
        values: pairs.map(({ value }) => value),
        baseline: { description: '1,000 episodes', values: pairs.map(({ baseline }) => baseline) },
        target: { maxRatio: 2 },
        load,
      }),
    );
  }
  return measurements;
}

/** Strategies are left out, because the reports do not read them. */
async function createHistory(size: number): Promise<Store> {
  const store = createSqliteStore(openDatabase(':memory:'));
  for (const episode of buildRandomHistory(1, size, causesAndNamespaces)) {
    const key = keys.episode(episode.tenant, episode.incident, episode.id);
    await store.write([createItem(schemas.episode, key, episode), ...(await buildTotalsWrites(store, episode))]);
  }
  return store;
}
