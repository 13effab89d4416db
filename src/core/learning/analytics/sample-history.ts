import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { Episode } from '../../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../../contracts/learning/settings.ts';
import type { Store } from '../../ports.ts';
import { commit } from '../../store/commit.ts';
import { hashJson } from '../../store/hash.ts';
import { keys } from '../../store/keys.ts';
import { getConfidence } from '../estimate.ts';
import { buildEpisodeWrites, loadStrategies } from '../memory.ts';
import { getPastDate } from '../metrics.ts';

interface SampleFault {
  cause: string;
  /** The probability that it occurs on a day. */
  frequency: number;
  namespace?: string;
  hour?: number;
  /** The true success rate of each action, in the order that is tried without a history. */
  fixes: Record<string, number>;
}

const dayCount = 28;
const namespaces = ['shop', 'payments', 'search'];
const faults: readonly SampleFault[] = [
  {
    cause: 'pod.memory-limit-exceeded',
    frequency: 0.9,
    hour: 2,
    fixes: { 'workload.roll-back': 0.2, 'workload.set-resources': 0.85 },
  },
  { cause: 'pod.image-not-found', frequency: 1, namespace: 'staging', fixes: { 'workload.set-image': 1 } },
  { cause: 'workload.bad-revision', frequency: 0.7, fixes: { 'workload.set-image': 0.4, 'workload.roll-back': 0.9 } },
  {
    cause: 'pod.probe-too-aggressive',
    frequency: 0.6,
    fixes: { 'workload.roll-back': 0.3, 'workload.set-probe': 0.75 },
  },
  {
    cause: 'workload.memory-leak',
    frequency: 0.5,
    fixes: { 'workload.set-resources': 0.1, 'workload.roll-back': 0.65 },
  },
  { cause: 'workload.cpu-throttled', frequency: 0.3, fixes: { 'workload.set-resources': 0.8 } },
];

/** Returns a number in [0, 1) that depends only on its arguments. */
const draw = (...seed: string[]): number => Number.parseInt(hashJson(seed).slice(0, 8), 16) / 2 ** 32;

/**
 * Fills the `sample` dataset with generated episodes up to yesterday. They are counted by the same code as real ones.
 *
 * @returns The number of episodes added. Repeating the call adds only the days that are missing.
 */
export async function loadSampleHistory(
  store: Store,
  tenant: string,
  now: Instant,
  settings: LearningSettings,
): Promise<number> {
  let added = 0;
  for (let age = dayCount; age > 0; age--) {
    const day = getPastDate(now, age);
    for (const fault of faults.filter(({ cause, frequency }) => draw(day, cause) < frequency))
      added += await addIncident(store, createIncident(tenant, day, fault), fault, settings);
  }
  return added;
}

type SampleIncident = Pick<Episode, 'tenant' | 'dataset' | 'cause' | 'cluster' | 'resource' | 'incident' | 'openedAt'>;

const getEpisodeId = ({ incident }: SampleIncident, attempt: number): string => `${incident}-${attempt}`;

function createIncident(tenant: string, day: string, fault: SampleFault): SampleIncident {
  const incident = `sample-${day}-${faults.indexOf(fault)}`;
  const hour = fault.hour ?? Math.floor(draw(incident, 'hour') * 22);
  const namespace = fault.namespace ?? namespaces[Math.floor(draw(incident, 'namespace') * namespaces.length)];
  return {
    tenant,
    dataset: 'sample',
    cause: fault.cause,
    cluster: 'sample',
    resource: { kind: 'Deployment', namespace, name: draw(incident, 'name') < 0.5 ? 'api' : 'worker' },
    incident,
    openedAt: addSeconds(`${day}T00:00:00.000Z`, (hour + draw(incident, 'minute')) * 3600),
  };
}

/** Tries the fixes in order of confidence until one works. */
async function addIncident(
  store: Store,
  incident: SampleIncident,
  fault: SampleFault,
  settings: LearningSettings,
): Promise<number> {
  if (await store.get(keys.sampleEpisode(incident.tenant, getEpisodeId(incident, 1)))) return 0;
  const strategies = await loadStrategies(store, incident);
  const candidates = Object.entries(fault.fixes).map(([strategy, rate]) => {
    const known = strategies.find(({ name }) => name === strategy);
    return { strategy, rate, confidence: known ? getConfidence(known, incident.openedAt, settings) : 0.5 };
  });
  let previous: Episode | undefined;
  for (const candidate of candidates.sort((a, b) => b.confidence - a.confidence)) {
    const episode = createEpisode(incident, candidate, previous);
    await commit(store, { tenant: incident.tenant, incident: tenantLogId }, async () => ({
      output: null,
      writes: (await buildEpisodeWrites(store, episode, settings)).writes,
    }));
    previous = episode;
    if (episode.outcome === 'success') break;
  }
  return previous?.attempt ?? 0;
}

function createEpisode(
  incident: SampleIncident,
  { strategy, rate, confidence }: { strategy: string; rate: number; confidence: number },
  previous: Episode | undefined,
): Episode {
  const attempt = (previous?.attempt ?? 0) + 1;
  const id = getEpisodeId(incident, attempt);
  const vary = (typical: number) => Math.round(typical * (0.4 + 1.2 * draw(id, String(typical))));
  const [diagnosis, approval, execution, verification] = [vary(45), vary(300), vary(20), vary(150)];
  const at = addSeconds(previous?.at ?? incident.openedAt, diagnosis + approval + execution + verification);
  const worked = draw(id, 'outcome') < rate;
  const quality = 0.6 + 0.3 * draw(id, 'quality');
  return {
    ...incident,
    id,
    attempt,
    at,
    strategy,
    fix: { title: `Sample use of ${strategy}`, hash: strategy, call: { id: strategy, params: {}, risk: 'low' } },
    confidence,
    canEarnAutonomy: true,
    decision: 'approved',
    outcome: worked ? 'success' : 'failure',
    observation: {
      message: worked ? 'All replicas are ready.' : 'The cause persisted, so the change was rolled back.',
      seconds: { diagnosis, approval, execution, verification, total: secondsBetween(incident.openedAt, at) },
      resources: { workloads: 1, replicas: 3 },
      anomalies: [],
    },
    reflection: { origin: 'rules', insights: [], suggestions: [], quality, cycles: [quality] },
  };
}
