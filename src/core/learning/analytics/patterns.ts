import pMap from 'p-map';
import { gammaln, median, sum } from 'simple-statistics';
import type { Comparison, Pattern, PatternReport, StrategyResult } from '../../../contracts/api/analytics.ts';
import { compareByTime, type Instant, toMillis } from '../../../contracts/common/time.ts';
import { type Episode, hasWorked } from '../../../contracts/learning/episode.ts';
import { formatIncidentTitle } from '../../../views/incidents/overview.ts';
import { formatRecord } from '../../../views/learning/format.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { indexes, keys } from '../../platform/store/keys.ts';
import { iterateList, loadItem, skipUnreadable } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getFixTitle } from '../fix-title.ts';
import { getPastDate, type History } from '../metrics.ts';
import { getDuration } from '../strategies.ts';
import { hasVerdict } from '../totals.ts';
import { getCauseTitle } from './titles.ts';

/** The highest probability that a report on random history contains any pattern. */
const significanceLevel = 0.01;
const maxEpisodes = 1000;
const pageSize = 128;
const maxComparedStrategies = 5;
const hoursPerDay = 24;
/** Incidents that open this close together probably share a trigger, so they are not independent evidence. */
const burstMs = 30 * 60_000;
/** Every test starts as not significant. Only the correction can change that. */
const uncorrected = { adjustedPValue: 1, isSignificant: false };

/** An entry of the library, with only the IDs of its latest incidents. */
type CauseSummary = Omit<PatternReport['library'][number], 'latestIncidents'> & { latestIncidents: string[] };
type Findings = Omit<PatternReport, 'dataset' | 'isTruncated' | 'library'> & { library: CauseSummary[] };

/** Analyzes the latest episodes of the last `dayCount` UTC days. */
export async function readPatterns(
  store: Store,
  { tenant, dataset }: History,
  now: Instant,
  dayCount: number,
): Promise<PatternReport> {
  const firstDay = getPastDate(now, dayCount - 1);
  const episodes: Episode[] = [];
  let isTruncated = false;
  const query = { list: indexes.episodes(tenant, dataset), newestFirst: true, limit: pageSize };
  for await (const { value } of iterateList(store, schemas.episode, query)) {
    if (value.at < firstDay) break;
    isTruncated = episodes.length === maxEpisodes;
    if (isTruncated) break;
    episodes.push(value);
  }
  const { library, ...findings } = findPatterns(episodes);
  const withTitles = async (summary: CauseSummary) => ({
    ...summary,
    latestIncidents: await loadTitles(store, tenant, summary.latestIncidents),
  });
  return { dataset, isTruncated, ...findings, library: await pMap(library, withTitles, { concurrency: 8 }) };
}

async function loadTitles(store: Store, tenant: string, ids: readonly string[]) {
  const stored = await Promise.all(
    ids.map((id) => loadItem(store, schemas.incident, keys.incident(tenant, id)).catch(skipUnreadable)),
  );
  return stored.flatMap((item) =>
    item ? { id: item.value.id, title: formatIncidentTitle(item.value), openedAt: item.value.openedAt } : [],
  );
}

/** Tests every cause against every namespace and hour, and its strategies against each other. */
export function findPatterns(history: readonly Episode[]): Findings {
  const episodes = history.toSorted(compareByTime);
  const causes = [...Map.groupBy(episodes, ({ cause }) => cause)];
  const bursts = keepFirst(episodes, ({ openedAt }) => Math.floor(toMillis(openedAt) / burstMs));
  const comparisons = causes.flatMap(([cause, items]) => compareStrategies(cause, items));
  const hours = causes.flatMap(([cause, items]) => testHours(cause, items));
  // Combinations that never occurred are not computed, but they count as tests.
  const families = [
    { results: testNamespaces(bursts), size: causes.length * new Set(bursts.map(getLocation)).size },
    { results: hours, size: causes.length * hoursPerDay },
    { results: comparisons, size: comparisons.length },
  ];
  const results = families
    .flatMap((family) => applyHolmCorrection(family.results, family.size, families.length))
    .sort((a, b) => a.adjustedPValue - b.adjustedPValue);
  return {
    episodes: episodes.length,
    tests: sum(families.map(({ size }) => size)),
    significanceLevel,
    patterns: results.filter(({ isSignificant }) => isSignificant),
    comparisons: results.filter((result) => result.kind === 'strategy'),
    library: causes.map(([cause, items]) => summarizeCause(cause, items)).sort((a, b) => b.incidents - a.incidents),
  };
}

const getLocation = ({ cluster, resource }: Episode): string => `${cluster}/${resource.namespace ?? ''}`;

/**
 * Corrects one family of tests. Families get equal shares of the significance level, so that the many tests of hours do
 * not hide the few comparisons.
 *
 * @see Holm, Scandinavian Journal of Statistics 6 (1979). It holds for dependent tests too.
 */
function applyHolmCorrection(results: readonly Pattern[], tests: number, familyCount: number): Pattern[] {
  let adjustedPValue = 0;
  return results
    .toSorted((a, b) => a.pValue - b.pValue)
    .map((result, rank) => {
      adjustedPValue = Math.min(1, Math.max(adjustedPValue, result.pValue * (tests - rank) * familyCount));
      return { ...result, adjustedPValue, isSignificant: adjustedPValue <= significanceLevel };
    });
}

function testNamespaces(occurrences: readonly Episode[]): Pattern[] {
  const byCause = Map.groupBy(occurrences, ({ cause }) => cause);
  return [...Map.groupBy(occurrences, getLocation).values()].flatMap((local) =>
    keepFirst(local, ({ cause }) => cause).flatMap(({ cause, cluster, resource: { namespace } }): Pattern[] => {
      if (namespace === undefined) return [];
      const count = local.filter((episode) => episode.cause === cause).length;
      const total = byCause.get(cause)?.length ?? 0;
      const expected = (total * local.length) / occurrences.length;
      const message = `Concentrated in namespace ${namespace} of cluster ${cluster}: ${formatShare(count, total, expected)}`;
      const pValue = testOverlap(count, occurrences.length, local.length, total);
      return [
        { kind: 'namespace', cause, cluster, namespace, count, total, expected, message, pValue, ...uncorrected },
      ];
    }),
  );
}

/** An hour counts once per day, so that one bad night is not a daily pattern. */
function testHours(cause: string, episodes: readonly Episode[]): Pattern[] {
  const occurrences = keepFirst(episodes, ({ openedAt }) => openedAt.slice(0, 13));
  const total = occurrences.length;
  const expected = total / hoursPerDay;
  return [...Map.groupBy(occurrences, ({ openedAt }) => openedAt.slice(11, 13))].map(([hour, { length: count }]) => {
    const message = `Concentrated between ${hour}:00 and ${hour}:59 UTC: ${formatShare(count, total, expected)}`;
    const pValue = testFrequency(count, total, 1 / hoursPerDay);
    return { kind: 'hour', cause, hour: Number(hour), count, total, expected, message, pValue, ...uncorrected };
  });
}

const formatShare = (count: number, total: number, expected: number): string =>
  `${count} of ${total} occurrences, where chance predicts ${expected.toFixed(1)}`;

/** Only a strategy's first use in an incident counts, because a repeat depends on it. */
function listResults(episodes: readonly Episode[]): StrategyResult[] {
  return [...Map.groupBy(episodes.filter(hasVerdict), ({ strategy }) => strategy)].map(([name, uses]) => {
    const attempts = keepFirst(uses, ({ incident }) => incident);
    const successes = attempts.filter(hasWorked);
    const durations = successes.flatMap((episode) => getDuration(episode) ?? []);
    return {
      name,
      title: getFixTitle(name),
      attempts: attempts.length,
      successes: successes.length,
      looksHealthy: successes.filter(({ outcome }) => outcome === 'looks_healthy').length,
      successRate: successes.length / attempts.length,
      medianSeconds: durations.length === 0 ? null : median(durations),
    };
  });
}

function compareStrategies(cause: string, episodes: readonly Episode[]): Comparison[] {
  const results = listResults(episodes)
    .sort((a, b) => b.attempts - a.attempts)
    .slice(0, maxComparedStrategies)
    .sort((a, b) => b.successRate - a.successRate);
  return results.flatMap((first, index) =>
    results.slice(index + 1).map((second): Comparison => {
      const attempts = first.attempts + second.attempts;
      const oneSided = testOverlap(first.successes, attempts, first.successes + second.successes, first.attempts);
      const message = `${first.title} worked ${formatRecord(first, first.attempts)}; ${second.title} worked ${formatRecord(second, second.attempts)}`;
      // Doubled, because the data chose the direction.
      return { kind: 'strategy', cause, first, second, message, pValue: Math.min(1, 2 * oneSided), ...uncorrected };
    }),
  );
}

function summarizeCause(cause: string, episodes: readonly Episode[]): CauseSummary {
  const incidents = [...new Set(episodes.map(({ incident }) => incident))];
  // The rule of succession ranks 19 of 20 above 1 of 1.
  const estimate = ({ successes, attempts }: StrategyResult) => (successes + 1) / (attempts + 2);
  const [bestFix = null] = listResults(episodes)
    .filter(({ successes }) => successes > 0)
    .sort((a, b) => estimate(b) - estimate(a));
  return {
    cause,
    causeTitle: getCauseTitle(cause),
    incidents: incidents.length,
    latestIncidents: incidents.slice(-3).reverse(),
    bestFix,
  };
}

/** Fisher's one-sided exact test: the probability of at least `count` marked items among those drawn. */
function testOverlap(count: number, population: number, marked: number, drawn: number): number {
  const logTotal = logChoose(population, drawn);
  const getLog = (hits: number) => logChoose(marked, hits) + logChoose(population - marked, drawn - hits) - logTotal;
  return sumTail(count, Math.max(0, marked + drawn - population), Math.min(marked, drawn), getLog);
}

/** The one-sided binomial test: the probability of at least `count` hits, if each trial has a `chance` in (0, 1). */
function testFrequency(count: number, trials: number, chance: number): number {
  const getLog = (hits: number) =>
    logChoose(trials, hits) + hits * Math.log(chance) + (trials - hits) * Math.log1p(-chance);
  return sumTail(count, 0, trials, getLog);
}

/** Sums a distribution over `min` to `max` from `count` on. Its terms are logarithms, because their factors overflow. */
function sumTail(count: number, min: number, max: number, getLog: (hits: number) => number): number {
  if (count <= min) return 1;
  let p = 0;
  for (let hits = count; hits <= max; hits++) p += Math.exp(getLog(hits));
  return Math.min(1, p);
}

const logChoose = (n: number, k: number): number => gammaln(n + 1) - gammaln(k + 1) - gammaln(n - k + 1);
