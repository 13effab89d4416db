import { type ReplayPage, type ReplayRequest, type RulesDraft, replayPageSize } from '../../contracts/api/policy.ts';
import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { Policy } from '../../contracts/remediation/policy.ts';
import { formatCount } from '../../text/text.ts';

/** The result of a replay. `changes` starts with the plans that would no longer need a person. */
export interface ReplayReport extends Pick<ReplayPage, 'incidents' | 'plans' | 'changes' | 'warnings'> {
  newlyAutoApproved: number;
  unusedConditions: string[];
  /** The most frequent first. */
  overruled: { rule: string; reason: string; plans: number }[];
  hourlyLimits: { name: string; max: number; peak: number }[];
  hasOlderIncidents: boolean;
}

const maxOverruledLines = 5;

interface ReplayOptions {
  maxIncidents: number;
  fetchPage(request: ReplayRequest): Promise<ReplayPage>;
  onProgress(incidents: number): void;
}

/** Replays a draft page by page. The server keeps no state, so a client cancels by not asking for more. */
export async function runReplay(
  draft: RulesDraft,
  { maxIncidents, fetchPage, onProgress }: ReplayOptions,
): Promise<ReplayReport> {
  const pages: ReplayPage[] = [];
  let incidents = 0;
  let cursor: string | undefined;
  do {
    const page = await fetchPage({ ...draft, cursor, limit: Math.min(replayPageSize, maxIncidents - incidents) });
    pages.push(page);
    incidents += page.incidents;
    cursor = page.cursor ?? undefined;
    onProgress(incidents);
  } while (cursor !== undefined && incidents < maxIncidents);
  return { incidents, hasOlderIncidents: cursor !== undefined, ...combinePages(pages, draft.policy) };
}

const isNewlyAutoApproved = ({ before, after }: ReplayPage['changes'][number]): boolean =>
  after.verdict === 'allow' && before.verdict !== 'allow';

function combinePages(pages: readonly ReplayPage[], { order = [], limits = [] }: Partial<Policy> = {}) {
  const changes = pages.flatMap((page) => page.changes);
  const autoApproved = changes.filter(isNewlyAutoApproved);
  const matched = new Set(pages.flatMap((page) => page.matched));
  const starts = pages.flatMap((page) => page.starts);
  return {
    plans: pages.reduce((sum, page) => sum + page.plans, 0),
    warnings: pages[0]?.warnings ?? [],
    newlyAutoApproved: autoApproved.length,
    unusedConditions: order.filter((id) => !matched.has(id)),
    overruled: countOverruled(pages.flatMap((page) => page.overruled)),
    hourlyLimits: limits.flatMap(({ name, maxExecutionsPerHour: max }) =>
      max === undefined ? [] : { name, max, peak: countBusiestHour(starts.filter(({ limit }) => limit === name)) },
    ),
    changes: [...autoApproved, ...changes.filter((change) => !isNewlyAutoApproved(change))],
  };
}

function countOverruled(items: ReplayPage['overruled']): ReplayReport['overruled'] {
  const groups = [...Map.groupBy(items, (item) => JSON.stringify(item)).values()];
  return groups
    .flatMap((group) => (group[0] ? { ...group[0], plans: group.length } : []))
    .sort((a, b) => b.plans - a.plans);
}

function countBusiestHour(starts: readonly { at: Instant }[]): number {
  const times = starts.map(({ at }) => toMillis(at)).sort((a, b) => a - b);
  let first = 0;
  let peak = 0;
  for (const [index, time] of times.entries()) {
    while (time - (times[first] ?? time) >= 3_600_000) first++;
    peak = Math.max(peak, index - first + 1);
  }
  return peak;
}

/** Summarizes a replay in sentences, the most important first. */
export function describeReplay(report: ReplayReport): string[] {
  const { plans, changes, warnings, newlyAutoApproved, unusedConditions, hourlyLimits } = report;
  const scope = `${report.hasOlderIncidents ? 'the latest ' : ''}${formatCount(report.incidents, 'incident')}`;
  if (plans === 0) return [...warnings, `There are no plans to replay in ${scope}.`];
  const lines = [`${changes.length} of ${formatCount(plans, 'plan')} in ${scope} would be decided differently.`];
  if (newlyAutoApproved > 0) lines.push(`${formatCount(newlyAutoApproved, 'more plan')} could run without approval.`);
  for (const { rule, reason, plans: count } of report.overruled.slice(0, maxOverruledLines))
    lines.push(`Rule "${rule}" would not approve ${formatCount(count, 'matching plan')}. ${reason}`);
  for (const { name, max, peak } of hourlyLimits)
    lines.push(`Limit "${name}" allows ${max} per hour. The busiest hour had ${peak}.`);
  if (unusedConditions.length > 0) lines.push(`Rules that decided no plan: ${unusedConditions.join(', ')}.`);
  return [...warnings, ...lines];
}
