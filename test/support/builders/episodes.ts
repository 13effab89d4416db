import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { Episode } from '../../../src/contracts/learning/episode.ts';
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
