// Computes what one trial asked of the model, and what that cost.
import { calcPrice } from '@pydantic/genai-prices';
import { sum } from 'simple-statistics';
import { sampleIntervalMs } from '../health.ts';
import type { Score } from '../judge.ts';
import type { Observation } from '../trial.ts';
import type { ModelRequest } from './proxy.ts';

/** Returns the list price of some requests in US dollars, or undefined if one of their models is not listed. */
function computeCost(requests: readonly ModelRequest[], cache: 'cache' | 'coldCache'): number | undefined {
  const prices = requests.map(({ model, startedAt, reply }) => {
    if (reply === undefined) return 0;
    const usage = {
      input_tokens: reply.inputTokens,
      output_tokens: reply.outputTokens,
      cache_read_tokens: reply[cache].read,
      cache_write_tokens: reply[cache].written,
    };
    return calcPrice(usage, model, { timestamp: new Date(startedAt) })?.total_price;
  });
  return prices.every((price) => price !== undefined) ? sum(prices) : undefined;
}

const addUp = (requests: readonly ModelRequest[]) => ({
  requests: requests.length,
  inputTokens: sum(requests.map(({ reply }) => reply?.inputTokens ?? 0)),
  cachedTokens: sum(requests.map(({ reply }) => reply?.cache.read ?? 0)),
  outputTokens: sum(requests.map(({ reply }) => reply?.outputTokens ?? 0)),
  costUsd: computeCost(requests, 'cache'),
  coldCostUsd: computeCost(requests, 'coldCache'),
});

/** Returns for how long at least one request was open between two times. The requests are in the order of their start. */
function measureModelTime(requests: readonly ModelRequest[], start: number, end: number): number {
  let [total, countedUntil] = [0, start];
  for (const { startedAt, endedAt = end } of requests) {
    const until = Math.max(countedUntil, Math.min(end, endedAt));
    total += Math.max(0, until - Math.max(countedUntil, startedAt));
    countedUntil = until;
  }
  return total;
}

/** Measures a trial from its first alert. A fix counts from when it was offered, and only if it then ran. */
export function measureUsage(
  { alerts, response, endedAt }: Observation,
  allRequests: readonly ModelRequest[],
  { secondsToRecovery }: Pick<Score, 'secondsToRecovery'>,
) {
  const alertedAt = alerts[0]?.at ?? 0;
  const selectUntil = (end: number) => allRequests.filter(({ startedAt }) => startedAt < end);
  const measureUntil = ({ offeredAt }: { offeredAt: number }) => ({
    seconds: (offeredAt - alertedAt) / 1000,
    secondsWithoutModel: (offeredAt - alertedAt - measureModelTime(allRequests, alertedAt, offeredAt)) / 1000,
    ...addUp(selectUntil(offeredAt)),
  });
  const fixes = response.plans.filter(({ decision }) => decision === 'approved');
  // The recovery is dated at the last bad sample, and a quick fix can start and work before the next one.
  const healthyAt = alertedAt + (secondsToRecovery ?? -Infinity) * 1000 + 2 * sampleIntervalMs;
  const workingFix = fixes.findLast(({ decidedAt }) => decidedAt <= healthyAt);
  // After the watch, the scorer itself disturbs the application.
  const requests = selectUntil(endedAt);
  const answered = requests.flatMap(({ offersTools, reply }) => (offersTools && reply ? reply : []));
  return {
    firstFix: fixes[0] && measureUntil(fixes[0]),
    workingFix: workingFix && measureUntil(workingFix),
    incident: addUp(requests),
    firstRequestTokens: answered[0]?.inputTokens,
    /** The tools that each reply called. */
    calls: answered.map(({ calls }) => calls),
  };
}
export type Usage = ReturnType<typeof measureUsage>;
