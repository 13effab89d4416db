import type { LlmUsage, LlmUsageReport } from '../../contracts/api/llm.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { LlmCounter } from '../../contracts/llm/call.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys, llmBudgetPartition, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';
import { addTotals, emptyCounter, roundUsd } from './cost.ts';
import { questionsShareId } from './ledger.ts';

const maxReportedIncidents = 20;

function sumUsage(counters: readonly Stored<LlmCounter>[]): LlmUsage {
  const cheap = counters.map(({ value }) => value.cheap).reduce(addTotals, emptyCounter.cheap);
  const strong = counters.map(({ value }) => value.strong).reduce(addTotals, emptyCounter.strong);
  const total = addTotals(cheap, strong);
  return { cheap, strong, total, savedUsd: roundUsd(total.baselineCostUsd - total.costUsd) };
}

/** Reads the tokens and cost of all calls for an incident. */
export async function readIncidentUsage(
  store: Pick<Store, 'get'>,
  tenant: string,
  incident: string,
): Promise<LlmUsage> {
  const counter = await loadItem(store, schemas.llmCounter, keys.llmIncidentUsage(tenant, incident));
  return sumUsage(counter === undefined ? [] : [counter]);
}

/** Reads the usage of the `dayCount` UTC days that end at `now`, by day and by incident. */
export async function readUsageReport(
  store: Pick<Store, 'query'>,
  tenant: string,
  now: Instant,
  dayCount: number,
): Promise<Omit<LlmUsageReport, 'budget'>> {
  const days = await Promise.all(
    Array.from({ length: dayCount }, async (_, age) => {
      const day = addSeconds(now, -age * 86_400).slice(0, 10);
      return {
        day,
        shares: await loadItems(store, schemas.llmCounter, llmBudgetPartition(tenant, day), prefixes.llmShare),
      };
    }),
  );
  const allShares = days.flatMap(({ shares }) => shares);
  const byPayer = Map.groupBy(allShares, ({ key }) => key.sk.slice(prefixes.llmShare.length));
  const incidents = [...byPayer]
    .filter(([incident]) => incident !== questionsShareId)
    .map(([incident, shares]) => ({ incident, usage: sumUsage(shares) }))
    .toSorted(
      ({ usage: a }, { usage: b }) =>
        b.total.costUsd - a.total.costUsd || b.total.unpricedTokens - a.total.unpricedTokens,
    );
  return {
    usage: sumUsage(allShares),
    days: days.map(({ day, shares }) => ({ day, usage: sumUsage(shares) })),
    questions: sumUsage(byPayer.get(questionsShareId) ?? []),
    incidents: incidents.slice(0, maxReportedIncidents),
  };
}
