import { compareByTime } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import { type Episode, hasWorked, type Problem } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Strategy, WeightChange } from '../../contracts/learning/strategy.ts';
import { formatScope } from '../../views/learning/strategy.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry } from '../platform/store/commit.ts';
import { incidentPartition, keys, learningPartition, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem, loadItems } from '../platform/store/read.ts';
import { createItem, schemas, upsertItem } from '../platform/store/schemas.ts';
import { buildGrantEnd } from './autonomy-decisions.ts';
import { getConfidence } from './estimate.ts';
import {
  applyContribution,
  createStrategy,
  describeEpisode,
  getContribution,
  getScopeId,
  hasWeight,
  listScopes,
} from './strategies.ts';
import { buildTotalsWrites } from './totals.ts';

/** Loads the strategies in a problem's scopes, widest first. It takes three queries, however long the history is. */
export async function loadStrategies(store: Store, problem: Problem): Promise<Strategy[]> {
  const partitions = listScopes(problem).map((scope) => learningPartition(problem.tenant, getScopeId(problem, scope)));
  const stored = await Promise.all(partitions.map((pk) => listItems(store, schemas.strategy, pk, prefixes.strategy)));
  return stored.flat().map(({ value }) => value);
}

/** Loads an incident's episodes, oldest first. */
export async function loadEpisodes(store: Store, tenant: string, incident: string): Promise<Episode[]> {
  const stored = await loadItems(store, schemas.episode, incidentPartition(tenant, incident), prefixes.episode);
  return stored.map(({ value }) => value).sort(compareByTime);
}

/** The transaction that counts an episode. */
export interface EpisodeWrites {
  writes: Write[];
  /** The strategies whose autonomy status changes. */
  autonomyChanges: Strategy[];
}

/**
 * Builds the transaction that stores an episode and counts it in strategies and totals. An episode is counted once:
 * after that, only another outcome and its first recurrence change anything. A replayed episode is only
 * stored, because a recording says nothing about how often a fix works.
 */
export async function buildEpisodeWrites(
  store: Store,
  episode: Episode,
  settings: LearningSettings,
): Promise<EpisodeWrites> {
  const { tenant, incident, id } = episode;
  const key = keys.episode(tenant, incident, id);
  const stored = await loadItem(store, schemas.episode, key);
  const previous = stored?.value.learned ? stored.value : undefined;
  const result: EpisodeWrites = { writes: [], autonomyChanges: [] };
  const isLateResult = previous?.outcome === 'unknown' && episode.outcome !== 'unknown';
  if (previous?.outcome === episode.outcome && (previous.recurrence || !episode.recurrence)) return result;
  if (episode.isReplayed) {
    const uncounted = { ...episode, learned: { isNewStrategy: false } };
    return { ...result, writes: [upsertItem(schemas.episode, key, stored, uncounted)] };
  }
  const contribution = getContribution(episode, previous);
  let isNewStrategy = false;
  for (const scope of listScopes(episode)) {
    const empty = createStrategy(episode, scope, episode.strategy, episode.at);
    const strategyKey = keys.strategy(episode.tenant, empty.id);
    const before = await loadItem(store, schemas.strategy, strategyKey);
    const after = applyContribution(before?.value ?? empty, contribution, settings);
    result.writes.push(upsertItem(schemas.strategy, strategyKey, before, after));
    if (after.autonomy?.status !== before?.value.autonomy?.status) result.autonomyChanges.push(after);
    if (before?.value.autonomy?.status === 'granted' && after.autonomy?.status !== 'granted')
      result.writes.push(...(await buildGrantEnd(store, empty, after.updatedAt)));
    if (scope.level !== 'cause' || !hasWeight(contribution.change.weights)) continue;
    isNewStrategy = hasWorked(episode) && after.counts.successes + after.counts.recurrences === 1;
    result.writes.push(buildVersionWrite(after, describeEpisode(episode), [contribution.change], settings));
  }
  const counted = { ...episode, learned: (!isLateResult && previous?.learned) || { isNewStrategy } };
  result.writes.push(
    upsertItem(schemas.episode, key, stored, counted),
    ...(await buildTotalsWrites(store, counted, previous)),
  );
  return result;
}

/** Builds the write that stores a strategy's current version. */
export function buildVersionWrite(
  strategy: Strategy,
  reason: string,
  changes: WeightChange[],
  settings: LearningSettings,
): Write {
  const { tenant, id, version, updatedAt: at } = strategy;
  const value = { version, at, reason, confidence: getConfidence(strategy, at, settings), changes };
  return createItem(schemas.strategyVersion, keys.strategyVersion(tenant, id, version), value);
}

/** Like `buildEpisodeWrites`, with an audit entry for each suggestion or revocation of autonomy. */
export async function buildLearning(store: Store, episode: Episode, settings: LearningSettings, step: StepId) {
  const { writes, autonomyChanges } = await buildEpisodeWrites(store, episode, settings);
  const log = autonomyChanges.flatMap(({ id, name, scope, autonomy }) => {
    if (autonomy === undefined) return [];
    const message = `${name} for ${formatScope(scope)}: ${autonomy.reason}`;
    return [buildSystemEntry(step, autonomy.at, `autonomy_${autonomy.status}`, id, { message })];
  });
  return { writes, log };
}
