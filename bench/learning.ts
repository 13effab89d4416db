import { readFileSync } from 'node:fs';
import { mean, sum } from 'simple-statistics';
import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../src/adapters/store/sqlite/store.ts';
import { addSeconds } from '../src/contracts/common/time.ts';
import type { Episode, Problem } from '../src/contracts/learning/episode.ts';
import { LearningSettings } from '../src/contracts/learning/settings.ts';
import type { Strategy } from '../src/contracts/learning/strategy.ts';
import type { Plan } from '../src/contracts/remediation/plan.ts';
import { hashFix } from '../src/core/learning/fixes.ts';
import { buildEpisodeWrites, loadStrategies } from '../src/core/learning/memory.ts';
import { rankPlans } from '../src/core/learning/rank.ts';
import { applyContribution, createStrategy, getContribution, listScopes } from '../src/core/learning/strategies.ts';
import type { Store, Write } from '../src/core/platform/ports/storage.ts';
import { keys } from '../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../src/core/platform/store/schemas.ts';
import { createSeededRandom } from '../test/support/random.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const incidents = 5000;
const yearSeconds = 365 * 86_400;
const actions = ['first', 'second', 'third'];
const settings = LearningSettings.parse(
  JSON.parse(readFileSync(new URL('../layers/default-config/learning.json', import.meta.url), 'utf8')),
);

type Random = ReturnType<typeof createSeededRandom>;
const timeAt = (progress: number) => addSeconds('2026-01-01T00:00:00.000Z', Math.round(progress * yearSeconds));

/** Picks one of 6 causes on one of 12 workloads in 4 namespaces. */
const pickProblem = (random: Random): Problem => ({
  tenant: 'bench',
  dataset: 'live',
  cluster: 'prod',
  cause: `cause-${random.below(6)}`,
  resource: { kind: 'Deployment', namespace: `team-${random.below(4)}`, name: `app-${random.below(3)}` },
});

/** A hidden rate's log-odds are a base for the cause, an offset for the namespace and a drift with a period of a year. */
function createHiddenRates(random: Random) {
  const draws = new Map<string, number>();
  const draw = (key: string) => {
    if (!draws.has(key)) draws.set(key, 2 * random.next() - 1);
    return draws.get(key) ?? 0;
  };
  return ({ cause, resource }: Problem, action: string, progress: number): number => {
    const key = `${cause} ${action}`;
    const drift = Math.sin(Math.PI * (2 * progress + draw(`${key} phase`)));
    return 1 / (1 + Math.exp(-(0.5 + 2.5 * draw(key) + draw(`${key} ${resource.namespace}`) + drift)));
  };
}

const buildPlan = ({ cause, resource }: Problem, id: string): Plan => ({
  title: id,
  rootCause: cause,
  evidence: [],
  solution: '',
  basis: '',
  diff: '',
  confidence: 0.9,
  pattern: cause,
  action: { id, params: {}, risk: 'low' },
  target: resource,
  preconditions: [],
  steps: [],
  verification: { type: 'kubernetes' },
  sources: {},
  blastRadius: { workloads: 1, replicas: 1, services: [] },
});

async function select(store: Store, problem: Problem, now: string): Promise<Plan[]> {
  const candidates = actions.map((action) => ({ plan: buildPlan(problem, action) }));
  return rankPlans(candidates, {
    strategies: await loadStrategies(store, problem),
    attempts: [],
    earlier: [],
    settings,
    now,
  }).plans;
}

function buildEpisode(problem: Problem, plan: Plan, worked: boolean, at: string): Episode {
  const seconds = { diagnosis: 20, approval: 60, execution: 1, verification: 120, total: 201 };
  return {
    ...problem,
    id: plan.action.id,
    incident: at,
    attempt: 1,
    openedAt: at,
    at,
    strategy: plan.action.id,
    fix: { title: plan.title, hash: hashFix(plan), call: plan.action },
    confidence: plan.confidence,
    canEarnAutonomy: true,
    decision: 'approved',
    outcome: worked ? 'success' : 'failure',
    observation: { message: '', seconds, resources: null, anomalies: [] },
  };
}

async function record(store: Store, episode: Episode): Promise<boolean> {
  const { writes, autonomyChanges } = await buildEpisodeWrites(store, episode, settings);
  if (!(await store.write(writes)).ok) throw new Error('the episode was not stored');
  return autonomyChanges.some(({ autonomy }) => autonomy?.status === 'suggested');
}

/** Expected calibration error over ten equal-width bins. */
function getCalibrationError(forecasts: readonly { confidence: number; worked: boolean }[]): number {
  const bins = Map.groupBy(forecasts, ({ confidence }) => Math.floor(confidence * 10)).values();
  const errors = [...bins].map((bin) =>
    Math.abs(sum(bin.map(({ confidence, worked }) => confidence - Number(worked)))),
  );
  return sum(errors) / forecasts.length;
}

/** Runs a year of incidents. Each tries strategies in ranked order until one works. */
async function simulate(seed: number) {
  const database = openDatabase(':memory:');
  const store = createSqliteStore(database);
  const random = createSeededRandom(seed);
  const getRate = createHiddenRates(createSeededRandom(seed + 1000));
  const firstAttempt = { fixed: 0, learned: 0, oracle: 0 };
  const forecasts = [];
  let suggestions = 0;
  const [unreliable, wronglySuggested] = [new Set<string>(), new Set<string>()];
  for (let index = 0; index < incidents; index++) {
    const [problem, progress] = [pickProblem(random), index / incidents];
    const rateOf = (action = '') => getRate(problem, action, progress);
    const plans = await select(store, problem, timeAt(progress));
    firstAttempt.oracle += Math.max(...actions.map((action) => rateOf(action))) / incidents;
    firstAttempt.fixed += rateOf(actions[0]) / incidents;
    firstAttempt.learned += rateOf(plans[0]?.action.id) / incidents;
    for (const plan of plans) {
      const worked = random.chance(rateOf(plan.action.id));
      forecasts.push({ confidence: plan.confidence, worked });
      const isSuggested = await record(store, buildEpisode(problem, plan, worked, timeAt(progress)));
      if (rateOf(plan.action.id) < settings.suggestAutonomy.successRate) {
        const key = `${problem.cause} ${problem.resource.namespace} ${plan.action.id}`;
        unreliable.add(key);
        if (isSuggested) wronglySuggested.add(key);
      }
      suggestions += Number(isSuggested);
      if (worked) break;
    }
  }
  database.close();
  const { fixed, learned, oracle } = firstAttempt;
  const remainingGap = (oracle - learned) / (oracle - fixed);
  return {
    ...firstAttempt,
    remainingGap,
    suggestions,
    calibration: getCalibrationError(forecasts),
    wrongAutonomy: wronglySuggested.size / unreliable.size,
  };
}

/** Compares learned ranking with a fixed order and an oracle. Each target applies to the median of five seeds. */
export async function benchmarkLearning(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const firstSeed = Number(process.env.SEED ?? 1);
  const runs: Awaited<ReturnType<typeof simulate>>[] = [];
  for (let seed = firstSeed; seed < firstSeed + 5; seed++) runs.push(await simulate(seed));
  const percent = (field: keyof (typeof runs)[number]) => runs.map((run) => 100 * run[field]);
  const rates = (['fixed', 'learned', 'oracle'] as const).map(
    (field) => `${field} ${mean(percent(field)).toFixed(1)}%`,
  );
  return [
    {
      id: 'learning-gap',
      description: 'share of the gap from a fixed order to an oracle that remains',
      values: percent('remainingGap'),
      target: { max: 20 },
      notes: [`first attempts that work: ${rates.join(', ')}`],
    },
    {
      id: 'learning-calibration',
      description: 'calibration error',
      values: percent('calibration'),
      target: { max: 5 },
    },
    {
      id: 'learning-autonomy',
      description: 'strategies suggested for autonomy while below the threshold',
      values: percent('wrongAutonomy'),
      notes: [`suggestions per run: ${runs.map((run) => run.suggestions).join(', ')}`],
      target: { max: 5 },
    },
  ].map((input) => createMeasurement({ ...input, unit: '%', load }));
}

/** Counts the episodes in memory and stores each strategy once, because a transaction for each would take minutes. */
async function createHistory(episodes: number): Promise<Store> {
  const store = createSqliteStore(openDatabase(':memory:'));
  const random = createSeededRandom(1);
  const strategies = new Map<string, Strategy>();
  const batch: Write[] = [];
  for (let index = 0; index < episodes; index++) {
    const problem = pickProblem(random);
    const episode = buildEpisode(
      problem,
      buildPlan(problem, random.pick(actions)),
      random.chance(0.7),
      timeAt(index / episodes),
    );
    const contribution = getContribution(episode, undefined);
    for (const scope of listScopes(problem)) {
      const key = JSON.stringify([problem.cause, episode.strategy, scope]);
      const before = strategies.get(key) ?? createStrategy(problem, scope, episode.strategy, episode.at);
      strategies.set(key, applyContribution(before, contribution, settings));
    }
    batch.push(createItem(schemas.episode, keys.episode(episode.tenant, episode.incident, episode.id), episode));
    if (batch.length === 100) await store.write(batch.splice(0));
  }
  for (const strategy of strategies.values())
    await store.write([createItem(schemas.strategy, keys.strategy(strategy.tenant, strategy.id), strategy)]);
  return store;
}

async function timeSelection(store: Store): Promise<number> {
  const random = createSeededRandom(2);
  const start = performance.now();
  for (let index = 0; index < 200; index++) await select(store, pickProblem(random), timeAt(1));
  return performance.now() - start;
}

/** Compares strategy selection after 100,000 episodes with selection after 1,000. */
export async function benchmarkSelection(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const [small, large] = [await createHistory(1000), await createHistory(100_000)];
  const pairs = [];
  for (let run = 0; run < 9; run++)
    pairs.push({ small: await timeSelection(small), large: await timeSelection(large) });
  return [
    createMeasurement({
      id: 'strategy-selection',
      description: '200 strategy selections after 100,000 episodes',
      unit: 'ms',
      values: pairs.map((pair) => pair.large),
      baseline: { description: 'after 1,000 episodes', values: pairs.map((pair) => pair.small) },
      target: { maxRatio: 2 },
      load,
    }),
  ];
}
