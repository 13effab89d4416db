import type { Instant } from '../../contracts/common/time.ts';
import { type Episode, hasEndedSymptom, hasFailed, hasWorked, type Problem } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import {
  type FixRecord,
  type Strategy,
  StrategyCounts,
  type StrategyScope,
  type StrategyUse,
  type WeightChange,
  type Weights,
} from '../../contracts/learning/strategy.ts';
import { attemptLabels } from '../../views/incidents/lifecycle.ts';
import { hashJson } from '../platform/store/hash.ts';
import { addWeights, isProvenReliable } from './estimate.ts';

/** What a rejected or edited plan weighs, compared with a failure. */
const rejectionWeight = 0.5;

const maxDurations = 50;
const maxResults = 50;
const maxFixes = 8;
const maxUses = 10;
const maxConnections = 50;
const noCounts: StrategyCounts = {
  attempts: 0,
  successes: 0,
  looksHealthy: 0,
  mitigations: 0,
  failures: 0,
  unknown: 0,
  recurrences: 0,
  rejections: 0,
  edits: 0,
};

/** Lists the scopes of a problem, widest first. */
export function listScopes({ cluster, resource: { kind, namespace, name } }: Problem): StrategyScope[] {
  return [
    { level: 'cause' },
    { level: 'namespace', cluster, namespace: namespace ?? '' },
    { level: 'resource', cluster, resource: { kind, name, ...(namespace !== undefined && { namespace }) } },
  ];
}

/** Identifies a cause in a scope. The IDs of its strategies start with this. */
export const getScopeId = ({ dataset, cause }: Pick<Problem, 'dataset' | 'cause'>, scope: StrategyScope): string =>
  hashJson([dataset, cause, JSON.stringify(scope)]).slice(0, 20);

/** Creates a strategy without a history. */
export function createStrategy(
  problem: Pick<Problem, 'tenant' | 'dataset' | 'cause'>,
  scope: StrategyScope,
  name: string,
  at: Instant,
): Strategy {
  const { tenant, dataset, cause } = problem;
  const id = `${getScopeId(problem, scope)}-${hashJson(name).slice(0, 10)}`;
  const history = { counts: noCounts, weights: { good: 0, bad: 0, at }, durations: [], results: [], fixes: [] };
  return {
    id,
    tenant,
    dataset,
    cause,
    name,
    scope,
    version: 0,
    ...history,
    recent: [],
    connections: [],
    updatedAt: at,
  };
}

const countEpisode = ({ outcome, decision }: Episode): StrategyCounts => ({
  attempts: Number(outcome !== 'not_run'),
  successes: Number(hasWorked({ outcome })),
  looksHealthy: Number(outcome === 'looks_healthy'),
  mitigations: Number(outcome === 'mitigated'),
  failures: Number(hasFailed({ outcome })),
  unknown: Number(outcome === 'unknown'),
  recurrences: Number(outcome === 'recurred'),
  rejections: Number(decision === 'rejected'),
  edits: Number(decision === 'edited' || decision === 'replaced'),
});

function addCounts(a: StrategyCounts, b: StrategyCounts, sign = 1): StrategyCounts {
  const total = { ...a };
  for (const name of StrategyCounts.keyof().options) total[name] += sign * b[name];
  return total;
}

/** Counts the runs that ended the symptom, whether or not they removed its cause. */
export const countRecoveries = ({ successes, mitigations }: StrategyCounts): number => successes + mitigations;

/** Whether a success counts toward autonomy: Mendgate ran the fix itself, and confirmed the recovery. */
const isEarned = ({ isByUser, isUnconfirmed }: Episode): boolean => !isByUser && !isUnconfirmed;

/** What an episode, or a revision of one, adds to its strategy. */
export interface Contribution {
  episode: Episode;
  counts: StrategyCounts;
  change: WeightChange;
}

/** Computes an episode's contribution, less that of the `previous` revision if one was counted. */
export function getContribution(episode: Episode, previous: Episode | undefined): Contribution {
  const { tenant, dataset, cause, cluster, resource, fix, at } = episode;
  const counts = addCounts(countEpisode(episode), previous ? countEpisode(previous) : noCounts, -1);
  // Selecting an alternative says nothing about whether this plan would work. The alternative gets its own record.
  const declines = episode.decision === 'replaced' ? 0 : counts.rejections + counts.edits;
  const good = countRecoveries(counts);
  const bad = counts.failures + declines * rejectionWeight;
  const weights = { good, ...(!isEarned(episode) && { unearned: good }), bad, at };
  const problem = { tenant, dataset, cause, cluster, resource };
  return { episode, counts, change: { problem, fix: fix.hash, weights } };
}

/** Whether the weights say anything about a strategy. */
export const hasWeight = ({ good, bad }: Weights): boolean => good !== 0 || bad !== 0;

/** Adds weights to a strategy and to the fix that they belong to. */
export const applyWeights = (
  strategy: Strategy,
  { fix, weights }: WeightChange,
  settings: LearningSettings,
): Strategy => ({
  ...strategy,
  weights: addWeights(strategy.weights, weights, settings),
  fixes: strategy.fixes.map((item) =>
    item.hash === fix ? { ...item, weights: addWeights(item.weights, weights, settings) } : item,
  ),
});

/** Returns the seconds from the start of execution to the verdict, if they are known. */
export const getDuration = ({ observation: { seconds } }: Pick<Episode, 'observation'>): number | undefined =>
  seconds.execution === null || seconds.verification === null ? undefined : seconds.execution + seconds.verification;

/** Returns a strategy after an episode in its scope. */
export function applyContribution(
  strategy: Strategy,
  contribution: Contribution,
  settings: LearningSettings,
): Strategy {
  const { episode, counts, change } = contribution;
  const duration = countRecoveries(counts) > 0 ? getDuration(episode) : undefined;
  const connections = countRecoveries(counts) > 0 && isEarned(episode) ? (episode.connections ?? []) : [];
  const counted: Strategy = {
    ...strategy,
    version: strategy.version + Number(hasWeight(change.weights)),
    counts: addCounts(strategy.counts, counts),
    durations: strategy.durations.concat(duration ?? []).slice(-maxDurations),
    ...(strategy.scope.level === 'resource' && { fixes: updateFixes(strategy.fixes, contribution) }),
    recent: updateUses(strategy.recent, contribution),
    connections: [...new Set([...strategy.connections, ...connections])].slice(-maxConnections),
    ...updateAutonomy(strategy, contribution, settings),
    updatedAt: episode.recurrence?.at ?? episode.at,
  };
  return applyWeights(counted, change, settings);
}

const useOutcomes = {
  success: 'recovered',
  looks_healthy: 'looks_healthy',
  mitigated: 'mitigated',
  failure: 'not_recovered',
  recurred: 'not_recovered',
  unknown: 'unknown',
  not_run: 'unknown',
} as const;

function updateUses(uses: readonly StrategyUse[], { episode, counts }: Contribution): StrategyUse[] {
  const { id, incident, cluster, resource, isByUser, at } = episode;
  const outcome = useOutcomes[episode.outcome];
  const use: StrategyUse = { episode: id, incident, cluster, resource, outcome, ...(isByUser && { isByUser }), at };
  return counts.attempts > 0
    ? [use, ...uses].slice(0, maxUses)
    : uses.map((item) => (item.episode === id ? use : item));
}

/** Whether autonomy was revoked and no user has granted it since. */
export const isRevoked = ({ autonomy }: Pick<Strategy, 'autonomy'>): boolean =>
  autonomy?.status === 'revoked' || autonomy?.wasRevoked === true;

function updateFixes(fixes: readonly FixRecord[], { episode, counts }: Contribution): FixRecord[] {
  const { id, fix, at, incident, thread, outcome } = episode;
  const known = fixes.find(({ hash }) => hash === fix.hash);
  const worked = hasEndedSymptom(episode);
  const wasInsufficient = outcome === 'recurred' || episode.observation.failureMode === 'cause_persisted';
  const earlier = known?.last?.episode === id ? undefined : known?.last;
  const updated: FixRecord = {
    ...fix,
    counts: addCounts(known?.counts ?? noCounts, counts),
    weights: known?.weights ?? { good: 0, bad: 0, at },
    last: worked || hasFailed(episode) ? { worked, wasInsufficient, at, incident, episode: id, thread } : earlier,
  };
  return [...fixes.filter((item) => item !== known), updated].slice(-maxFixes);
}

/** An outcome can suggest or revoke autonomy. Only a user can grant it. */
function updateAutonomy(
  { autonomy, scope, results: earlier }: Strategy,
  { episode, counts }: Contribution,
  { suggestAutonomy }: LearningSettings,
): Partial<Strategy> {
  const at = episode.recurrence?.at ?? episode.at;
  const isEligible = episode.canEarnAutonomy && isEarned(episode);
  const wasCounted = countRecoveries(counts) < 0 && isEligible;
  // An overturned verdict leaves the record.
  const kept = wasCounted || counts.failures < 0 ? removeLast(earlier, wasCounted) : earlier;
  const withoutSuggestion = autonomy?.status === 'suggested' && { autonomy: undefined };
  if (counts.failures + counts.rejections + counts.edits > 0) {
    if (autonomy?.status === 'granted' || autonomy?.wasRevoked)
      return { results: [], autonomy: { status: 'revoked', at, reason: describeEpisode(episode) } };
    return { results: [...kept, false].slice(-maxResults), ...withoutSuggestion };
  }
  if (countRecoveries(counts) <= 0 || !isEligible) return { results: kept, ...(wasCounted && withoutSuggestion) };
  const results = [...earlier, true].slice(-maxResults);
  if (scope.level === 'cause' || autonomy?.status === 'granted') return { results };
  if (!isProvenReliable(results, suggestAutonomy)) return { results };
  const reason = `ended the symptom ${results.filter(Boolean).length} of the last ${results.length} times`;
  return {
    results,
    autonomy: { status: 'suggested', at, reason, ...(isRevoked({ autonomy }) && { wasRevoked: true }) },
  };
}

const removeLast = (results: readonly boolean[], result: boolean): boolean[] =>
  results.filter((_, index) => index !== results.lastIndexOf(result));

/** Summarizes an episode in one line. */
export const describeEpisode = ({ fix, outcome, decision, incident }: Episode): string =>
  `"${fix.title}" in incident ${incident}: ${outcome === 'not_run' ? decision : attemptLabels[outcome].name}`;
