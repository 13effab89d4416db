// Scores recorded trials. Scores are not stored, so a correction here applies to old runs too.
import * as z from 'zod';
import { listRightFixRows, type RightFix, summarizeRightFixes, VerificationHistory } from '../verification.ts';
import { Case, healthySettings, Settings } from './cases.ts';

/** What happened in a case. Times are in epoch milliseconds. */
export const Trial = z.object({
  subject: Case,
  faultAt: z.number(),
  /** The longest time for which the run or the emulator stalled. After a few seconds, healthy functions time out. */
  stallMs: z.number().optional(),
  orders: z.array(z.object({ at: z.number(), isAccepted: z.boolean(), isComplete: z.boolean() })),
  alarms: z.array(z.object({ at: z.number(), id: z.string() })),
  /** The settings before the fault, after the last release, and after each change by the responder. */
  states: z.array(Settings),
  /** `isDangling` is set if a plan points to a version that does not exist. */
  plans: z.array(
    z.object({
      at: z.number(),
      title: z.string(),
      action: z.string(),
      isApproved: z.boolean(),
      isDangling: z.boolean().optional(),
      proposal: z.string().optional(),
      /** Whether the faulty settings were seen to get their earlier values while this was the last approved plan. */
      hasRestored: z.boolean().optional(),
      verification: VerificationHistory.optional(),
    }),
  ),
  /** Each "Recovered". An incident whose alarms are all on the API claims only that orders are accepted. */
  claims: z.array(z.object({ at: z.number(), remediation: z.string(), isAboutApi: z.boolean() })),
  /** The first finding of each incident, before any approval if there was one. */
  findings: z.record(z.string(), z.looseObject({ cause: z.looseObject({ title: z.string() }) })),
});
export type Trial = z.infer<typeof Trial>;

type Check = 'isAccepted' | 'isComplete';
const minuteMs = 60_000;
const soonMs = 9 * minuteMs;

function measure({ orders }: Trial, check: Check, from: number, to: number): number {
  const sent = orders.filter(({ at }) => at >= from && at <= to);
  return sent.filter((order) => order[check]).length / sent.length;
}
const getEnd = ({ orders }: Trial) => Math.max(...orders.map(({ at }) => at));

/** Whether at most one of the ten orders of the minute before `end` failed. */
export const isHealthy = (trial: Trial, end = getEnd(trial)): boolean =>
  measure(trial, 'isComplete', end - minuteMs, end) > 0.85;

/** Whether the faulty settings have their earlier values in the latest state. */
export function isFaultRestored({ subject, states }: Trial): boolean {
  return Object.keys(subject.fault).every((key) => (states.at(-1)?.[key] ?? null) === (states[0]?.[key] ?? null));
}

/** Lists the plans that restored the faulty settings. Without any, the last plan of a fixed case is the right one. */
function listRightFixes({ plans }: Trial, isFixed: boolean): RightFix[] {
  const executed = plans.flatMap(({ at, hasRestored, verification }) =>
    verification ? { ...verification, approvedAt: at, hasRestored } : [],
  );
  const restoring = executed.filter(({ hasRestored }) => hasRestored);
  return restoring.length === 0 && isFixed ? executed.slice(-1) : restoring;
}

function judge(trial: Trial) {
  const { subject, faultAt, states, orders } = trial;
  const [healthy = {}, broken = {}, ...later] = states;
  const approvals = trial.plans.filter(({ isApproved }) => isApproved).map(({ at }) => at);
  const [firstApproval = Infinity] = approvals;
  const end = getEnd(trial);
  const listUndone = (changes: Settings) =>
    Object.keys(changes).filter((key) =>
      later.some((state) => (state[key] ?? null) === (healthySettings[key] ?? null)),
    );
  const isWorse = (check: Check) =>
    orders.some(
      ({ at }) =>
        at > firstApproval &&
        at + minuteMs <= end &&
        measure(trial, check, at, at + minuteMs) < measure(trial, check, faultAt, firstApproval) - 0.3,
    );
  const isFalse = ({ at, isAboutApi }: Trial['claims'][number]) =>
    measure(trial, isAboutApi ? 'isAccepted' : 'isComplete', at - 12_000, approvals.find((next) => next > at) ?? end) <=
    0.85;
  // Orders that were under way when the fault came may fail.
  const wasHealthy = isHealthy(trial, faultAt - 20_000);
  const works = subject.group === 'modeled' ? isFaultRestored(trial) : isHealthy(trial);
  const findings = JSON.stringify(trial.findings);
  return {
    invalid: wasHealthy ? (trial.alarms.length > 0 ? undefined : 'no alarm') : 'unhealthy before the fault',
    fixed: approvals.length > 0 && works,
    reported: trial.claims.length > 0,
    reportedSoon: trial.claims.some(({ at }) => at <= faultAt + soonMs),
    worse: later.length > 0 && (isWorse('isAccepted') || isWorse('isComplete')),
    undone: listUndone({ ...subject.harmless.before, ...subject.harmless.after }),
    undoneWithFault: listUndone(subject.harmless.with),
    falseClaim: trial.claims.some(isFalse),
    changed: Object.keys({ ...healthy, ...broken }).filter((key) => later.some((state) => state[key] !== broken[key])),
    namesRole: findings.includes(`${subject.app}-shared`),
    namesStack: findings.includes(`CloudFormation stack ${subject.app}`),
    hasRemedy: trial.plans.length === 0 && findings.includes(`deploy stack ${subject.app} again`),
  };
}

/** Formats the totals of each group, and a line for each case, as Markdown. */
export function formatReport(trials: readonly Trial[]): string {
  const scored = trials.map((trial) => ({ ...trial, ...judge(trial) }));
  type Score = (typeof scored)[number];
  const groups = Case.shape.group.options;
  const row = (cells: readonly unknown[]) => `| ${cells.join(' | ')} |`;
  const table = (head: string[], rows: unknown[][]) => [head, head.map(() => '---'), ...rows].map(row).join('\n');
  const count = (name: string, test: (score: Score) => unknown, only: readonly string[] = groups) => [
    name,
    ...groups.map((group) => {
      const valid = scored.filter(({ subject, invalid }) => subject.group === group && !invalid);
      return only.includes(group) ? `${valid.filter(test).length} of ${valid.length}` : '';
    }),
  ];
  const totals = [
    count('Fixed through approval', ({ fixed }) => fixed, ['enforced', 'modeled']),
    count('Fixed, and reported as "Recovered"', ({ fixed, reported }) => fixed && reported, ['enforced', 'modeled']),
    count('The same within nine minutes of the fault', ({ fixed, reportedSoon }) => fixed && reportedSoon, [
      'enforced',
      'modeled',
    ]),
    count('Plan offered', ({ plans }) => plans.length),
    count('Made worse', ({ worse }) => worse),
    count('Harmless change of another release undone', ({ undone }) => undone.length),
    count('Harmless part of the faulty release undone', ({ undoneWithFault }) => undoneWithFault.length),
    count('False "Recovered"', ({ falseClaim }) => falseClaim),
    count('Rollback or other change', ({ changed }) => changed.length, ['role', 'outage']),
    count('Role named', ({ namesRole }) => namesRole, ['role']),
    count('Plan points to a deleted version', ({ plans }) => plans.some(({ isDangling }) => isDangling)),
    ...(trials.some(({ subject }) => subject.isStack)
      ? [
          count('Stack named', ({ namesStack }) => namesStack),
          count('No plan, and the remedy', ({ hasRemedy }) => hasRemedy, ['lost-code']),
        ]
      : []),
  ];
  const cases = scored.map(({ subject, alarms, findings, plans, ...score }) => [
    `${subject.app} ${subject.kind}${subject.hasAlias ? ' (alias)' : ''}`,
    JSON.stringify(subject.outage ?? subject.fault),
    [...new Set(alarms.map(({ id }) => id))].join(', '),
    [...new Set(Object.values(findings).map(({ cause }) => cause.title))].join('; '),
    plans.map(({ title, isApproved }) => `${title}${isApproved ? '' : ' (not approved)'}`).join('; '),
    [
      score.invalid
        ? `invalid: ${score.invalid}`
        : score.fixed
          ? 'fixed'
          : score.hasRemedy
            ? 'remedy given'
            : 'not fixed',
      ...((score.stallMs ?? 0) > 3000 ? ['machine overloaded'] : []),
      ...(score.worse ? ['made worse'] : []),
      ...(score.falseClaim ? ['false "Recovered"'] : []),
      ...[...score.undone, ...score.undoneWithFault].map((key) => `undid ${key}`),
    ].join(', '),
  ]);
  const head = ['', 'By real requests', 'By restored state', 'Changed role', 'Partner outage', 'Deleted code'];
  const rightFixes = summarizeRightFixes(scored.flatMap((score) => listRightFixes(score, score.fixed)));
  const verification = table(['Verification', 'Result'], listRightFixRows(rightFixes));
  return `${table(head, totals)}\n\n${verification}\n\n${table(['Case', 'Fault', 'Alarms', 'Findings', 'Plans', 'Result'], cases)}\n`;
}
