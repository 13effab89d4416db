import defaultSettings from '../../../layers/default-config/learning.json' with { type: 'json' };
import { addSeconds, type Instant } from '../../../src/contracts/common/time.ts';
import { simulatedClusterId } from '../../../src/contracts/deployment/simulation.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Episode } from '../../../src/contracts/learning/episode.ts';
import { LearningSettings } from '../../../src/contracts/learning/settings.ts';
import { buildEpisodeWrites } from '../../../src/core/learning/memory.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { createSeededRandom } from '../random.ts';

/** The time at which the histories end. */
export const now = '2026-03-01T08:00:00.000Z';

/** Builds a successful first attempt that took 100 seconds. */
export const buildEpisode = (id: string, overrides: Partial<Episode> = {}): Episode => ({
  id,
  incident: id,
  tenant: 'default',
  dataset: 'live',
  cause: 'cause-0',
  cluster: 'prod',
  resource: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
  attempt: 1,
  openedAt: overrides.at ?? now,
  at: now,
  strategy: 'fix-0',
  fix: { title: 'Fix', hash: 'hash', call: { id: 'fix-0', params: {}, risk: 'low' } },
  confidence: 0.8,
  canEarnAutonomy: true,
  decision: 'approved',
  outcome: 'success',
  observation: {
    message: 'Ready',
    seconds: { diagnosis: 10, approval: 40, execution: 5, verification: 25, total: 100 },
    resources: null,
    anomalies: [],
  },
  ...overrides,
});

/** Generates 28 days of independent episodes. Causes, namespaces and strategies are unevenly common. */
export function buildRandomHistory(seed: number, length: number, variety = 6): Episode[] {
  const { next } = createSeededRandom(seed);
  const pick = (count: number) => Math.floor(next() ** 2 * count);
  return Array.from({ length }, (_, index) =>
    buildEpisode(`random-${index}`, {
      at: addSeconds(now, -next() * 28 * 86_400),
      cause: `cause-${pick(variety)}`,
      resource: { kind: 'Deployment', namespace: `team-${pick(variety)}`, name: 'api' },
      strategy: `fix-${pick(3)}`,
      confidence: next(),
      outcome: next() < 0.7 ? 'success' : 'failure',
    }),
  );
}

/**
 * Stores one demo incident at 02:10 on each of the 28 days before `today`. Its fix always works, which suggests autonomy.
 * Once a week, another fix fails first.
 */
export async function storeNightlyHistory(store: Store, today: Instant): Promise<void> {
  const settings = LearningSettings.parse(defaultSettings);
  for (let age = 28; age > 0; age--) {
    const openedAt = addSeconds(`${today.slice(0, 10)}T02:10:00.000Z`, -age * 86_400);
    // The ID sorts by time, and before those of real incidents.
    const incident = `00NIGHT${99 - age}`;
    await store.write([
      createItem(schemas.incident, keys.incident('default', incident), buildNightlyIncident(incident, openedAt)),
    ]);
    const failures = age % 7 === 0 ? [{ strategy: 'workload.roll-back', outcome: 'failure' } as const] : [];
    for (const [index, attempt] of [...failures, { strategy: 'workload.set-image' }].entries()) {
      const episode = buildEpisode(`night-${age}-${index}`, {
        incident,
        dataset: 'demo',
        cause: 'pod.image-not-found',
        attempt: index + 1,
        openedAt,
        at: addSeconds(openedAt, 100 * (index + 1)),
        fix: {
          title: `Nightly ${attempt.strategy}`,
          hash: attempt.strategy,
          call: { id: attempt.strategy, params: {}, risk: 'low' },
        },
        ...attempt,
      });
      await store.write((await buildEpisodeWrites(store, episode, settings)).writes);
    }
  }
}

const buildNightlyIncident = (id: string, openedAt: Instant): Incident => ({
  id,
  tenant: 'default',
  status: 'recovered',
  reasons: [{ type: 'plan_ended', remediation: 'fix', result: 'the requests succeed again' }],
  title: 'cart cannot pull its image',
  source: 'alertmanager',
  webhook: 'alertmanager',
  cluster: simulatedClusterId,
  namespace: 'shop',
  workload: 'cart',
  openedAt,
  updatedAt: openedAt,
  closedAt: addSeconds(openedAt, 200),
  alerts: 1,
  dirty: false,
  remediations: [],
});
