import type { HelpReport, MetricsReport, StrategyResult } from '../../contracts/api/analytics.ts';
import type { LlmUsageReport } from '../../contracts/api/llm.ts';
import type { Dataset } from '../../contracts/learning/episode.ts';
import type { StrategyCounts } from '../../contracts/learning/strategy.ts';
import { formatCount } from '../../text/text.ts';
import { formatDuration } from '../common/time.ts';
import { formatCost } from '../llm/cost.ts';

const missing = '–';
const trendSignificanceLevel = 0.05;

/** The label of data that does not come from real systems. */
export const datasetNotices: Readonly<Partial<Record<Dataset, string>>> = {
  demo: 'Demo history: these outcomes come from the demo cluster and never influence plans for real resources.',
};

/** Formats a fraction as a percentage. */
export const formatRate = (rate: number | null): string => (rate === null ? missing : `${Math.round(rate * 100)}%`);

/** Formats a duration that may be unknown. */
export const formatSeconds = (seconds: number | null): string => (seconds === null ? missing : formatDuration(seconds));

/** Says in words what a statistical test found about a difference. */
export const describeChance = (isSignificant: boolean): string =>
  isSignificant ? 'Unlikely to be chance' : 'Could be chance';

type Successes = Pick<StrategyResult, 'successes' | 'looksHealthy'>;

/** Says how often a fix has worked, such as `recovered 2 and looked healthy 1 of 4 times`. */
export function describeSuccesses({ successes, looksHealthy }: Successes, runs: number): string {
  const recovered = successes - looksHealthy;
  const parts = [
    (recovered > 0 || looksHealthy === 0) && `recovered ${recovered}`,
    looksHealthy > 0 && `looked healthy ${looksHealthy}`,
  ];
  return `${parts.filter(Boolean).join(' and ')} of ${formatCount(runs, 'time')}`;
}

/** Formats how often a fix has worked, such as `11 of 12 (92%), of which 3 looked healthy`. */
export function formatRecord({ successes, looksHealthy }: Successes, attempts: number): string {
  if (attempts === 0) return missing;
  const unconfirmed = looksHealthy > 0 ? `, of which ${looksHealthy} looked healthy` : '';
  return `${successes} of ${attempts} (${formatRate(successes / attempts)})${unconfirmed}`;
}

/**
 * Formats how often a strategy has helped, such as `3 of 4 (75%), of which 2 mitigated`. A mitigation counts, as it does
 * among the incidents that Mendgate helped with.
 */
export function formatCounts({ successes, looksHealthy, mitigations, failures }: StrategyCounts): string {
  const helped = successes + mitigations;
  if (helped + failures === 0) return missing;
  const partial = joinCounts([
    [looksHealthy, 'looked healthy'],
    [mitigations, 'mitigated'],
  ]);
  return `${helped} of ${helped + failures} (${formatRate(helped / (helped + failures))})${partial && `, of which ${partial}`}`;
}

const formatPoints = (change: number | null): string =>
  change === null ? missing : `${change > 0 ? '+' : ''}${(change * 100).toFixed(1)} points`;

function describeTrend(p: number | null): string {
  if (p === null) return 'Needs outcomes on two days';
  return `Per week. ${describeChance(p <= trendSignificanceLevel)}`;
}

/** A headline number of the analytics. */
export type KeyMetric = [label: string, value: string, note: string];

const joinCounts = (counts: readonly [number, string][]): string =>
  counts.flatMap(([count, text]) => (count > 0 ? `${count} ${text}` : [])).join(', ');

/** Lists how many incidents Mendgate helped with, and what became of the others. */
export function listHelpMetrics({ incidents, isTruncated, helped, runByUser, results }: HelpReport): KeyMetric[] {
  const verdicts = joinCounts([
    [results.recovered, 'recovered'],
    [results.looksHealthy, 'looked healthy'],
    [results.mitigated, 'mitigated'],
  ]);
  const others = joinCounts([
    [results.noPlan, 'got no plan'],
    [results.notFixed, 'not fixed by a plan'],
    [results.fixedAnotherWay, 'fixed another way'],
  ]);
  const total = `${isTruncated ? 'the latest ' : ''}${formatCount(incidents, 'incident')}`;
  return [
    [
      'Helped with',
      `${helped} of ${total}`,
      runByUser > 0 ? `${verdicts}. A user ran the plan in ${runByUser}` : verdicts,
    ],
    ['Not helped with', String(incidents - helped - results.inProgress), others],
    ['In progress', String(results.inProgress), ''],
  ];
}

/** Lists what the LLM has cost, if it was called. */
export function listCostMetrics({ usage: { total }, days }: LlmUsageReport): KeyMetric[] {
  const note = `${formatCount(total.calls, 'call')} in ${formatCount(days.length, 'day')}, estimated from prices`;
  return total.calls === 0 ? [] : [['LLM cost', formatCost(total), note]];
}

/** Lists whether fixes work, how fast, and whether they last. */
export const listOutcomeMetrics = (report: MetricsReport): KeyMetric[] => [
  [
    'Success rate of fixes',
    formatRate(report.successRate),
    `${report.successes - report.looksHealthy} recovered, ${report.looksHealthy} looked healthy, ${report.mitigations} mitigated, ${report.failures} failed, ${report.unknown} unknown`,
  ],
  [
    'Time to recovery',
    formatSeconds(report.mttrSeconds),
    'Mean time from the alert until a fix has ended the symptoms (MTTR)',
  ],
  ['Problems that returned', String(report.recurrences), 'Soon after a fix had worked'],
];

/** Lists how well Mendgate learns and estimates its own success. */
export const listLearningMetrics = (report: MetricsReport): KeyMetric[] => [
  [
    'Attempts',
    String(report.episodes),
    `${report.autoApproved} auto-approved, ${report.notRun} not run, ${report.fixedAnotherWay} fixed another way`,
  ],
  ['Success rate trend', formatPoints(report.learningVelocity), describeTrend(report.learningVelocityPValue)],
  ['Mean confidence', formatRate(report.meanConfidence), `Off by ${formatRate(report.calibrationError)} on average`],
  ['Review quality', formatRate(report.reflectionQuality), "How complete Mendgate's reviews of its attempts are"],
  ['New fixes', String(report.strategiesLearned), 'Worked for the first time'],
];
