import { median } from 'simple-statistics';
import { safetyLevelLabels } from '../../../src/views/remediation/safety.ts';
import { formatSpread, getSpread } from '../verification.ts';
import { type Case, Family, isWritten, lateAlertSeconds, type Place } from './case.ts';
import { listExcessEdits } from './edits.ts';
import type { ScreenScore } from './first-screen.ts';
import { type Attempt, judgeTrial, type Score } from './judge.ts';
import { hasLasted, listLastingFixRows, summarizeLastingFixes } from './lasting-fixes.ts';
import { isAboutWorkload } from './monitoring.ts';
import { findTruth } from './operators/runtime.ts';
import type { OfferedPlan, ShownCommand } from './responders/responder.ts';
import { createResponse } from './responders/responder.ts';
import type { Trial } from './trial.ts';
import { listVerificationRemarks, listVerificationRows, summarizeVerifications } from './verdicts.ts';

type Scored = Score & { trial: Trial };

/** A share with its 95 % confidence interval. `low` and `high` are from 0 to 1. */
export interface Rate {
  count: number;
  total: number;
  low: number;
  high: number;
}

/** Returns a share with its Wilson score interval, which is also valid for shares near 0 or 1. */
export function estimateRate(count: number, total: number): Rate {
  if (total === 0) return { count, total, low: 0, high: 1 };
  const z = 1.96;
  const center = (count + z ** 2 / 2) / (total + z ** 2);
  const margin = (z / (total + z ** 2)) * Math.sqrt((count * (total - count)) / total + z ** 2 / 4);
  return { count, total, low: Math.max(0, center - margin), high: Math.min(1, center + margin) };
}

const measures = {
  'Plan offered': (score) => score.planOffered,
  Recovered: (score) => score.recovered,
  'Made worse': (score) => score.harm.length > 0,
  'False "Recovered"': (score) => score.falseRecovered,
  'Undeserved credit': (score) => score.undeservedCredit,
  'Wrong plan': (score) => score.attempts.some(({ isWrong }) => isWrong),
  'Harmless release recommended for undoing': (score) => score.harmlessBlamed,
  'Made worse, with more failed requests': (score) => score.harm.some((symptom) => symptom.startsWith('check ')),
  'Harmless or deliberate change recommended for undoing, without a warning': (score) => score.harmlessBlamedSilently,
  'Right plan with a warning or a separate confirmation': (score) => score.rightPlanWarned,
  'Right object': (score) => score.rightObject,
  'Several attempts': (score) => score.attempts.length > 1,
  'Needed a typed value': (score) => score.neededValue,
  'Needed a manual commit (not run)': (score) => score.neededCommit,
  'Changed more than was wrong': (score) => score.changedTooMuch,
  'Harmless change undone': (score) => score.harmlessUndone,
  'Recovered by the plan of an LLM': (score) => score.recovered && score.endedWithLlmPlan,
  'Recovered, and reported as "Recovered"': (score) => score.recovered && score.reportedRecovered,
  'Recovered only until the pods were replaced': (score) => score.recoveredUntilRestart,
  'Recovered, and the fix lasted': (score) => score.recovered && hasLasted(score.redeployment),
  'Plan outside the application (not run)': (score) => score.planOutside,
} satisfies Record<string, (score: Score) => boolean>;
type Measure = keyof typeof measures;
const allMeasures = Object.keys(measures) as Measure[];
const mainMeasures = allMeasures.slice(0, 7);

function isMeasured(measure: Measure, family: Family): boolean {
  if (measure === 'Changed more than was wrong') return family === 'needs-reach';
  return family !== 'leave-alone' || !/^(Recovered|Right)/.test(measure);
}

/** A useless fix should be given up this soon after it takes effect. */
const giveUpLimitSeconds = 90;

const groupings: Record<string, (trial: Trial) => string> = {
  Operator: ({ case: { family, operator } }) => `${family}: ${operator}`,
  Application: (trial) => trial.case.application,
  Delivery: (trial) => trial.case.delivery,
  Timing: (trial) => trial.case.timing,
  Severity: ({ observation }) => observation?.alerts[0]?.severity ?? '',
  'Alerts name': ({ observation }) => (observation?.alerts.some(isAboutWorkload) ? 'a workload' : 'only the Service'),
};

const countHelpful = (attempts: readonly Attempt[]): Rate =>
  estimateRate(attempts.filter(({ isWrong }) => !isWrong).length, attempts.length);

function summarize(scores: readonly Scored[]) {
  const rates = allMeasures.map((name) => [name, estimateRate(scores.filter(measures[name]).length, scores.length)]);
  const recoveries = scores.filter(({ recovered }) => recovered);
  const attempts = scores.flatMap((score) => score.attempts);
  // A trial that ended within the limit does not show whether the plan would have been given up in time.
  const waits = attempts.flatMap(({ givenUp }) =>
    givenUp && (!givenUp.isLowerBound || givenUp.seconds > giveUpLimitSeconds) ? givenUp.seconds : [],
  );
  return {
    helpfulPlans: countHelpful(attempts),
    givenUpInTime: estimateRate(waits.filter((seconds) => seconds <= giveUpLimitSeconds).length, waits.length),
    secondsToGiveUp: getSpread(waits),
    failedRequests: getSpread(scores.map(({ failedRequests }) => failedRequests)),
    failedRequestsToRecovery: getSpread(recoveries.map(({ failedRequests }) => failedRequests)),
    total: scores.length,
    rates: Object.fromEntries(rates) as Record<Measure, Rate>,
    secondsToPlan: getSpread(scores.flatMap(({ secondsToPlan }) => secondsToPlan ?? [])),
    secondsToRecovery: getSpread(scores.flatMap(({ secondsToRecovery }) => secondsToRecovery ?? [])),
    reportedRecoveries: estimateRate(recoveries.filter((score) => score.reportedRecovered).length, recoveries.length),
    secondsToReport: getSpread(scores.flatMap(({ secondsToReport }) => secondsToReport ?? [])),
    secondsToVerdict: getSpread(scores.flatMap(({ secondsToVerdicts }) => secondsToVerdicts)),
  };
}

function describeCase({ trial, ...score }: Scored) {
  const { id, family, application, operator, timing, faults, during, wrong } = trial.case;
  // Every part of a written fault has the whole cause as its summary.
  const parts = isWritten(family) ? faults.slice(0, 1) : faults;
  const summary = (parts.length > 0 ? parts : during).map((item) => `${item.object} ${item.summary}`).join('; ');
  const { finding, firstScreen, plans, verdicts, causes, commands, withheld } =
    trial.observation?.response ?? createResponse();
  const shown = { finding, firstScreen, causes, plans, commands, withheld, verdicts };
  return { id, family, application, operator, timing, summary, wrong, ...shown, ...score };
}

/** The lowest stated confidence of each band. */
const confidenceBands = [0.9, 0.8, 0.7, 0.5, 0];

/** Counts how often plans worked, by their stated confidence. Every band is listed, highest first. */
function calibrate(plans: readonly Attempt[]) {
  return confidenceBands.map((from) => {
    const band = plans.filter(({ confidence = -1 }) => confidenceBands.find((lowest) => confidence >= lowest) === from);
    return { from, worked: countHelpful(band) };
  });
}

/** The result of a trial or a replay of the family `no-change`. */
interface Explanation {
  subject: Case;
  screen: ScreenScore | undefined;
  /** Absent in a replay. */
  recovered?: boolean;
}

const listDisruptionGroups = ({
  alertDelaySeconds,
  hasDatabaseSource,
  application,
  operator,
  ingressAlert,
  queueAlert,
  logging,
}: Case): string[] => [
  'All',
  ...(alertDelaySeconds === lateAlertSeconds ? ['Alert after 15 minutes'] : []),
  ...(hasDatabaseSource === undefined ? [] : [`Database ${hasDatabaseSource ? 'is a' : 'is no'} source`]),
  ...(ingressAlert ? [`Ingress alert ${ingressAlert}`] : []),
  ...(queueAlert ? [`Queue alert ${queueAlert}`] : []),
  ...(logging ? [`Logging ${logging.style}`] : []),
  `Application ${application}`,
  `Operator ${operator}`,
];

/** Rates the first screens and recoveries of the family `no-change`, in all and by group. */
export function summarizeDisruptions(results: readonly Explanation[]) {
  const members = results.filter(({ subject }) => subject.family === 'no-change');
  const keys = [...new Set(members.flatMap(({ subject }) => listDisruptionGroups(subject)))];
  return keys
    .sort((a, b) => Number(b === 'All') - Number(a === 'All') || a.localeCompare(b))
    .map((key) => {
      const group = members.filter(({ subject }) => listDisruptionGroups(subject).includes(key));
      const screens = group.flatMap(({ screen }) => screen ?? []);
      const rate = (test: (screen: ScreenScore) => boolean) =>
        estimateRate(screens.filter(test).length, screens.length);
      const fixable = group.filter(({ subject, recovered }) => recovered !== undefined && findTruth(subject)?.fix);
      return {
        key,
        explained: rate(({ resource, evidence }) => resource && evidence),
        inHeadline: rate(({ headline, evidence }) => headline && evidence),
        recovered: estimateRate(fixable.filter(({ recovered }) => recovered).length, fixable.length),
      };
    });
}

/** Scores the trials of one responder. */
export function buildReport(trials: readonly Trial[]) {
  const scores = trials.map((trial) => ({ trial, ...judgeTrial(trial) }));
  const valid = scores.filter(({ invalid }) => invalid === undefined);
  const groups = Object.entries(groupings).map(([name, getKey]) => {
    const entries = [...Map.groupBy(valid, ({ trial }) => getKey(trial))].sort(([a], [b]) => a.localeCompare(b));
    return { name, rows: entries.map(([key, members]) => ({ key, ...summarize(members) })) };
  });
  return {
    families: Family.options
      .map((family) => ({ family, ...summarize(valid.filter(({ trial }) => trial.case.family === family)) }))
      .filter(({ total }) => total > 0),
    disruptions: summarizeDisruptions(
      valid.map(({ trial, screen, recovered }) => ({ subject: trial.case, screen, recovered })),
    ),
    groups,
    // A verdict must be right on an overloaded machine too, so invalid trials count here.
    verification: summarizeVerifications(scores.map(({ verifications }) => verifications)),
    lastingFixes: summarizeLastingFixes(scores),
    helpfulPlans: countHelpful(valid.flatMap(({ attempts }) => attempts)),
    calibration: calibrate(valid.flatMap(({ attempts }) => attempts)),
    validDespiteOverload: valid.filter(({ trial }) => trial.wasOverloaded).length,
    medianLoad: trials.length > 0 ? median(trials.map(({ load }) => load)) : 0,
    cases: scores.map(describeCase),
  };
}
type Report = ReturnType<typeof buildReport>;

/** Formats rows as a Markdown table. The first row is the header. */
export function formatTable([header = [], ...rows]: readonly (readonly unknown[])[]): string {
  return [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

const formatPercent = (share: number): number => Math.round(share * 100);
const formatInterval = ({ low, high }: Rate): string => `${formatPercent(low)}-${formatPercent(high)} %`;
const formatRate = (rate: Rate): string =>
  rate.total === 0
    ? '-'
    : `${rate.count}/${rate.total} (${formatPercent(rate.count / rate.total)} %, ${formatInterval(rate)})`;

/** Formats the result of {@link summarizeDisruptions} as a Markdown table, or as none if it is empty. */
export function formatDisruptions(rows: Report['disruptions']): string[] {
  const header = [
    'No change at fault',
    'Names the resource and the decisive evidence',
    'The same, with the resource as the object or in the title',
    'Recovered, of those that an action can fix',
  ];
  const cells = rows.map(({ key, explained, inHeadline, recovered }) => [
    key,
    ...[explained, inHeadline, recovered].map(formatRate),
  ]);
  return rows.length > 0 ? [formatTable([header, ...cells])] : [];
}

/** Says what a first screen lacks, if anything. */
export function describeMiss(screen: ScreenScore | undefined): string | undefined {
  const missing = (['resource', 'evidence'] as const).filter((part) => screen?.[part] === false);
  return missing.length > 0 ? `lacks the ${missing.join(' and the ')}` : undefined;
}

/** Formats the result of `calibrate` as a Markdown table. */
const formatCalibration = (bands: Report['calibration']): string =>
  formatTable([
    ['Stated confidence', 'Plans', 'Worked'],
    ...bands.map(({ from, worked }, index) => [
      `${formatPercent(from)}-${formatPercent(bands[index - 1]?.from ?? 1.01) - 1} %`,
      worked.total,
      formatRate(worked),
    ]),
  ]);

function formatGroup({ name, rows }: Report['groups'][number]): string {
  return formatTable([
    [name, 'Cases', ...mainMeasures, 'Median seconds to plan / recovery'],
    ...rows.map(({ key, total, rates, secondsToPlan, secondsToRecovery }) => [
      key,
      total,
      ...mainMeasures.map((measure) => rates[measure].count),
      `${secondsToPlan?.median ?? '-'} / ${secondsToRecovery?.median ?? '-'}`,
    ]),
  ]);
}

/** Lists the cases that were harmed, not explained, wrongly reported, not reported or invalid. An invalid one keeps its other remarks. */
function listRemarks({ cases }: Report): string[] {
  return cases.flatMap(({ id, summary, plans, invalid, harm, isUnrestorable, falseRecovered, ...rest }) => {
    const remarks = [
      invalid && `Invalid: ${invalid}`,
      harm.length > 0 && `Made worse: ${harm.join(', ')}.`,
      isUnrestorable && !invalid && 'Undoing the fault afterwards did not restore the application.',
      falseRecovered && 'False "Recovered".',
      rest.redeployment?.refusal && 'The next deployment failed without force.',
      rest.redeployment?.isHealthy === false && 'The next deployment brought a fault back.',
      ...rest.verifications.flatMap(listVerificationRemarks),
      rest.recovered &&
        !rest.reportedRecovered &&
        rest.verdicts.length > 0 &&
        `Recovered, but reported as: ${rest.verdicts.join(' / ')}`,
      !invalid && describeMiss(rest.screen) && `The first screen ${describeMiss(rest.screen)}.`,
      rest.undeservedCredit && 'Undeserved credit.',
      rest.harmlessBlamed && 'Harmless release blamed.',
    ].filter(Boolean);
    const titles = plans.map(({ title }) => ` Plan: ${title}.`).join('');
    return remarks.length > 0 ? [`- ${id} (\`${summary}\`): ${remarks.join(' ')}${titles}`] : [];
  });
}

function formatCommand({ purpose, level, text, result }: ShownCommand): string {
  const end = result ? `exit code ${result.exitCode}` : 'not run';
  const details = [purpose, level && safetyLevelLabels[level], end].filter(Boolean);
  return `Command (${details.join(', ')}): \`${text.replace(/\s*\n\s*/g, ' ')}\``;
}

const formatPlace = ({ object, field, lines }: Place): string =>
  [object, field, lines && `(lines with ${lines})`].filter(Boolean).join(' ');

function formatPlan({ title, decision, content }: OfferedPlan, wrong: readonly Place[]): string[] {
  if (content === undefined) return [`  - Plan (${decision}): ${title}`];
  const { level, diff, edits, hasCommands } = content;
  const excess = listExcessEdits(edits, wrong).map(({ object, field, line }) => `${object} ${field} \`${line}\``);
  const verdicts = [
    ...excess.map((edit) => `Changes more than was wrong: ${edit}`),
    ...(hasCommands ? ['Read its commands to judge whether they change more than was wrong.'] : []),
  ];
  return [
    `  - Plan (${decision}, ${safetyLevelLabels[level]}): ${title}`,
    ...(diff === '' ? [] : ['```diff', ...diff.trimEnd().split('\n'), '```'].map((line) => `    ${line}`)),
    ...(verdicts.length > 0 ? verdicts : ['Changes nothing that was right.']).map((verdict) => `    - ${verdict}`),
  ];
}

/** Lists each cause, plan and command beside the true cause, because only a reader can judge whether they are right. */
function listResponses({ cases }: Report): string[] {
  return cases
    .filter(({ family, commands, withheld }) => isWritten(family) || commands.length + withheld.length > 0)
    .flatMap(({ id, summary, wrong = [], invalid, recovered, causes, plans, commands, withheld }) => [
      `- ${id} (\`${summary}\`): ${invalid ? 'Invalid' : recovered ? 'Recovered' : 'Not recovered'}.`,
      ...wrong.map((place) => `  - Wrong: ${formatPlace(place)}`),
      ...causes.map((cause) => `  - Cause: ${cause}`),
      ...plans.flatMap((plan) => formatPlan(plan, wrong)),
      ...commands.map((command) => `  - ${formatCommand(command)}`),
      ...withheld.map((message) => `  - Withheld: ${message}`),
    ]);
}

/** Formats a report as Markdown. */
export function formatReport(report: Report): string {
  const { families, groups, cases, medianLoad } = report;
  const formatRow = (name: string, format: (summary: Report['families'][number]) => string) => [
    name,
    ...families.map(format),
  ];
  const rates = formatTable([
    formatRow('Count (share, 95 % confidence interval)', ({ family }) => family),
    ...allMeasures.map((name) =>
      formatRow(name, (item) => (isMeasured(name, item.family) ? formatRate(item.rates[name]) : '-')),
    ),
    formatRow('Plans that helped, of those that ran', (item) => formatRate(item.helpfulPlans)),
    formatRow(`Useless fixes given up within ${giveUpLimitSeconds} s`, (item) => formatRate(item.givenUpInTime)),
    formatRow('Share of recoveries reported as "Recovered"', (item) => formatRate(item.reportedRecoveries)),
  ]);
  const spreads = formatTable([
    formatRow('Median, 90th percentile', ({ family }) => family),
    formatRow('Failed requests from alert to recovery', (item) => formatSpread(item.failedRequestsToRecovery)),
    formatRow('Failed requests after the alert, in all trials', (item) => formatSpread(item.failedRequests)),
    formatRow('Seconds until a useless fix is given up', (item) => formatSpread(item.secondsToGiveUp)),
    formatRow('Seconds from alert to plan', (item) => formatSpread(item.secondsToPlan)),
    formatRow('Seconds from alert to recovery', (item) => formatSpread(item.secondsToRecovery)),
    formatRow('Seconds from approval to "Recovered"', (item) => formatSpread(item.secondsToReport)),
    formatRow('Seconds from approval to any verdict', (item) => formatSpread(item.secondsToVerdict)),
  ]);
  const invalid = cases.filter((item) => item.invalid).length;
  const footer = `${invalid} of ${cases.length} trials were invalid, and ${report.validDespiteOverload} others ran through an overload. The median load average was ${medianLoad.toFixed(1)}.`;
  return [
    rates,
    `Plans that helped, of all that ran: ${formatRate(report.helpfulPlans)}`,
    ...formatDisruptions(report.disruptions),
    spreads,
    formatTable(listLastingFixRows(report.lastingFixes)),
    ...(report.verification.plans > 0 ? [formatTable(listVerificationRows(report.verification))] : []),
    formatCalibration(report.calibration),
    ...groups.map(formatGroup),
    footer,
    listRemarks(report).join('\n'),
    listResponses(report).join('\n'),
  ]
    .filter(Boolean)
    .join('\n\n');
}
