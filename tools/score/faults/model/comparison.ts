// Compares the responders that use a model, on the cases that all of them have finished.
import { median, sum } from 'simple-statistics';
import type { Case } from '../case.ts';
import { judgeTrial } from '../judge.ts';
import { hasLasted } from '../lasting-fixes.ts';
import { formatTable } from '../report.ts';
import type { Trial } from '../trial.ts';
import { measureUsage, type Usage } from './usage.ts';

/** Whether the causes have all keywords of the case. Undefined if it has none. */
const namesCause = ({ keywords }: Case, causes: readonly string[]): boolean | undefined =>
  keywords?.every((pattern) => causes.some((cause) => new RegExp(pattern, 'i').test(cause)));

/** Returns undefined if the trial is invalid, or had no model. */
function describeTrial(trial: Trial) {
  const { observation, modelRequests } = trial;
  const score = judgeTrial(trial);
  if (score.invalid || !observation || !modelRequests) return undefined;
  return {
    id: trial.case.id,
    hasRightCause: namesCause(trial.case, observation.response.causes),
    isRecovered: score.recovered,
    isLasting: score.recovered && hasLasted(score.redeployment),
    isHarmed: score.harm.length > 0,
    ...measureUsage(observation, modelRequests, score),
  };
}
type Result = NonNullable<ReturnType<typeof describeTrial>>;
type Fix = NonNullable<Usage['firstFix']>;
type Totals = Usage['incident'];

/** A row of the comparison. A count has a total. */
interface Measure {
  name: string;
  compute(results: readonly Result[]): { value: number; total?: number } | undefined;
}

/** A result for which the test returns undefined is left out. */
const countOf = (name: string, test: (result: Result) => boolean | undefined): Measure => ({
  name,
  compute(results) {
    const answers = results.flatMap((result) => test(result) ?? []);
    return answers.length > 0 ? { value: answers.filter(Boolean).length, total: answers.length } : undefined;
  },
});

const combine =
  (reduce: (values: number[]) => number) =>
  (name: string, select: (result: Result) => number | undefined): Measure => ({
    name,
    compute(results) {
      const values = results.flatMap((result) => select(result) ?? []);
      return values.length > 0 ? { value: reduce(values) } : undefined;
    },
  });
const [medianOf, sumOf] = [combine(median), combine(sum)];

const totalLabels: Record<keyof Totals, string> = {
  requests: 'requests',
  inputTokens: 'input tokens',
  cachedTokens: 'input tokens read from the cache',
  outputTokens: 'output tokens',
  costUsd: 'US dollars',
  coldCostUsd: 'US dollars with a cold cache',
};
const totalFields = Object.keys(totalLabels) as (keyof Totals)[];

const listFixMeasures = (label: string, select: (result: Result) => Fix | undefined): Measure[] => [
  countOf(`${label}: incidents that had one`, (result) => select(result) !== undefined),
  countOf(`${label}: incidents that needed no second request`, (result) => (select(result)?.requests ?? 2) < 2),
  medianOf(`${label}: median seconds from the alert`, (result) => select(result)?.seconds),
  medianOf(`${label}: median seconds without the model's time`, (result) => select(result)?.secondsWithoutModel),
  ...totalFields.map((field) =>
    medianOf(`${label}: median ${totalLabels[field]}`, (result) => select(result)?.[field]),
  ),
];

const measures: Measure[] = [
  countOf('Right cause, by its keywords', ({ hasRightCause }) => hasRightCause),
  countOf('Recovered', ({ isRecovered }) => isRecovered),
  countOf('The fix lasted', ({ isLasting }) => isLasting),
  countOf('Made worse', ({ isHarmed }) => isHarmed),
  medianOf('First request: median input tokens', ({ firstRequestTokens }) => firstRequestTokens),
  ...listFixMeasures('First fix', ({ firstFix }) => firstFix),
  ...listFixMeasures('Fix that worked', ({ workingFix }) => workingFix),
  ...totalFields.map((field) =>
    sumOf(`Whole incidents: total ${totalLabels[field]}`, ({ incident }) => incident[field]),
  ),
];

/** Counts the calls of each tool, the most frequent one first. */
function countCalls(results: readonly Result[]) {
  const all = results.flatMap(({ calls }) => calls.flat());
  const first = results.flatMap(({ calls }) => calls[0] ?? []);
  return [...new Set(all)]
    .map((tool) => ({
      tool,
      inFirstReply: first.filter((name) => name === tool).length,
      inAll: all.filter((name) => name === tool).length,
      incidents: results.filter(({ calls }) => calls.flat().includes(tool)).length,
    }))
    .sort((a, b) => b.inAll - a.inAll);
}

/** Compares the trials of some responders, which are given by name. A responder without a result is left out. */
export function compareResponders(trials: Readonly<Record<string, readonly Trial[]>>) {
  const finished = Object.entries(trials)
    .map(([name, own]) => ({ name, results: own.flatMap((trial) => describeTrial(trial) ?? []) }))
    .filter(({ results }) => results.length > 0);
  const isShared = ({ id }: Result) => finished.every(({ results }) => results.some((other) => other.id === id));
  return finished.map(({ name, results }) => {
    const cases = results.filter(isShared);
    return {
      name,
      measures: Object.fromEntries(measures.map((measure) => [measure.name, measure.compute(cases)])),
      tools: countCalls(cases),
      cases,
      leftOut: results.filter((result) => !isShared(result)).map(({ id }) => id),
    };
  });
}
type Comparison = ReturnType<typeof compareResponders>;

const numberFormat = new Intl.NumberFormat('en-US', {
  maximumFractionDigits: 0,
  maximumSignificantDigits: 3,
  roundingPriority: 'morePrecision',
});
const formatNumber = (value: number | undefined): string => (value === undefined ? '-' : numberFormat.format(value));
const formatAnswer = (answer: boolean | undefined): string => (answer === undefined ? '-' : answer ? 'Yes' : 'No');

function formatMeasures(comparison: Comparison): string {
  const rows = measures.map(({ name }) => {
    const results = comparison.map((responder) => responder.measures[name]);
    const cells = results.map((result) =>
      result?.total === undefined ? formatNumber(result?.value) : `${result.value} of ${result.total}`,
    );
    const [first, second] = results;
    const hasRatio = first && second?.value && first.total === undefined;
    return [name, ...cells, hasRatio ? (first.value / second.value).toFixed(2) : '-'];
  });
  return formatTable([['Measure', ...comparison.map(({ name }) => name), 'Ratio'], ...rows]);
}

function formatCases(comparison: Comparison): string {
  const outcomes = ['Case', 'Responder', 'Right cause', 'Recovered', 'Lasted', 'Made worse', 'First request'];
  const untilFix = ['Seconds to the first fix', "Without the model's", 'Requests until then', 'US dollars until then'];
  const rows = comparison.flatMap(({ name, cases }) =>
    cases.map(({ id, firstFix, incident, ...result }) => [
      id,
      name,
      ...[result.hasRightCause, result.isRecovered, result.isLasting, result.isHarmed].map(formatAnswer),
      ...[result.firstRequestTokens, firstFix?.seconds, firstFix?.secondsWithoutModel].map(formatNumber),
      ...[firstFix?.requests, firstFix?.costUsd, incident.requests, incident.costUsd].map(formatNumber),
    ]),
  );
  rows.sort(([a = ''], [b = '']) => a.localeCompare(b));
  return formatTable([[...outcomes, ...untilFix, 'All requests', 'All US dollars'], ...rows]);
}

/** Formats a comparison as Markdown. */
export function formatComparison(comparison: Comparison): string {
  const tools = comparison.flatMap(({ name, tools: counts }) =>
    counts.map(({ tool, inFirstReply, inAll, incidents }) => [name, tool, inFirstReply, inAll, incidents]),
  );
  const leftOut = comparison.flatMap((responder) => responder.leftOut);
  return [
    formatMeasures(comparison),
    formatTable([['Responder', 'Tool', 'Calls in the first reply', 'Calls in all', 'Incidents'], ...tools]),
    formatCases(comparison),
    ...(leftOut.length > 0 ? [`Left out, because one responder has no valid trial: ${leftOut.join(', ')}.`] : []),
  ].join('\n\n');
}
