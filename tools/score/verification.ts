// Records and summarizes how Mendgate verified its plans, for the scorers that approve plans.
import { median, quantile } from 'simple-statistics';
import * as z from 'zod';
import type { ApiClient } from '../../src/cli/client/api-client.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { Json } from '../../src/contracts/common/json.ts';

/** What Mendgate concluded about a plan, and did with it. Times are milliseconds since the epoch. */
export const VerificationHistory = z.strictObject({
  /** When its last step ended, and so the verification began. */
  executedAt: z.number(),
  /** Its `verification_completed` events, oldest first. */
  verdicts: z.array(z.strictObject({ at: z.number(), verdict: z.string(), message: z.string() })),
  /** When Mendgate began to roll it back. */
  undoneAt: z.number().optional(),
  /** The stored `Verification` with its measurements. It is not parsed, so that a trial outlives that format. */
  record: Json.optional(),
});
export type VerificationHistory = z.infer<typeof VerificationHistory>;

/** Reads the history of a proposal from its incident and the audit log. Returns undefined if no step has ended. */
export async function readVerificationHistory(
  api: ApiClient,
  { incident, operations, verifications }: IncidentDetails,
  proposal: string,
): Promise<VerificationHistory | undefined> {
  const own = operations.filter((operation) => operation.proposal === proposal);
  const { forward = [], rollback = [] } = Object.groupBy(own, ({ direction }) => direction);
  const stepEnds = forward.flatMap(({ completedAt }) => (completedAt ? Date.parse(completedAt) : []));
  if (stepEnds.length === 0) return undefined;
  const log = await api.listAll('get-incident-log', { params: { incident: incident.id } });
  const verdicts = log
    .filter(({ event, subject }) => event === 'verification_completed' && subject === proposal)
    .map(({ at, detail }) => ({
      at: Date.parse(at),
      verdict: String(detail.verdict),
      message: String(detail.message),
    }));
  return {
    executedAt: Math.max(...stepEnds),
    verdicts,
    undoneAt: rollback[0] && Date.parse(rollback[0].startedAt),
    record: verifications?.[proposal] as Json | undefined,
  };
}

/** A plan that ran, and that the scorer knows to be right. */
export interface RightFix extends VerificationHistory {
  approvedAt: number;
}

/** Returns the median and the 90th percentile, or undefined if there are no values. */
export const getSpread = (values: number[]) =>
  values.length > 0 ? { median: median(values), p90: Math.round(quantile(values, 0.9)) } : undefined;

/** Formats the result of {@link getSpread}. */
export const formatSpread = (spread: ReturnType<typeof getSpread>): string =>
  spread ? `${spread.median}, ${spread.p90}` : '-';

const endings = {
  recovered: 'Recovered',
  looks_healthy: 'Looks healthy',
  unverified: 'Not verified',
  still_failing: 'Still failing',
  worse: 'Worse',
};

/** Counts what became of the right fixes, and measures the time from their approval to their verdicts. */
export function summarizeRightFixes(fixes: readonly RightFix[]) {
  const count = (test: (fix: RightFix) => boolean) => fixes.filter(test).length;
  const measureTime = (isWanted: (verdict: string) => boolean) =>
    getSpread(
      fixes.flatMap(({ approvedAt, verdicts }) => {
        const first = verdicts.find(({ verdict }) => isWanted(verdict));
        return first ? Math.round((first.at - approvedAt) / 1000) : [];
      }),
    );
  return {
    total: fixes.length,
    undone: count(({ undoneAt }) => undoneAt !== undefined),
    endedAs: Object.fromEntries(
      Object.keys(endings).map((name) => [name, count(({ verdicts }) => verdicts.at(-1)?.verdict === name)]),
    ),
    everUnverified: count(({ verdicts }) => verdicts.some(({ verdict }) => verdict === 'unverified')),
    withoutVerdict: count(({ verdicts }) => verdicts.length === 0),
    secondsToVerdict: measureTime(() => true),
    secondsToRecovered: measureTime((verdict) => verdict === 'recovered'),
  };
}

/** Formats a count with its total and its share. */
export const formatShare = (count: number, total: number): string =>
  total === 0 ? '-' : `${count} of ${total} (${Math.round((100 * count) / total)} %)`;

/** Returns the result of {@link summarizeRightFixes} as the rows of a table with two columns. */
export const listRightFixRows = ({ total, ...summary }: ReturnType<typeof summarizeRightFixes>): string[][] => [
  ['Right fixes undone', formatShare(summary.undone, total)],
  ...Object.entries(endings).map(([verdict, name]) => [
    `Right fixes that ended as "${name}"`,
    formatShare(summary.endedAs[verdict] ?? 0, total),
  ]),
  ['Right fixes that were "Not verified" at some time', formatShare(summary.everUnverified, total)],
  ['Right fixes without a verdict when the trial ended', formatShare(summary.withoutVerdict, total)],
  [
    'Seconds from their approval to the first verdict (median, 90th percentile)',
    formatSpread(summary.secondsToVerdict),
  ],
  ['Seconds from their approval to "Recovered" (median, 90th percentile)', formatSpread(summary.secondsToRecovered)],
];
