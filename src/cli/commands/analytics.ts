import { Option } from 'commander';
import { Phase } from '../../contracts/api/analytics.ts';
import type { RequestQuery } from '../../contracts/api/client.ts';
import { Dataset } from '../../contracts/learning/episode.ts';
import {
  datasetNotices,
  formatFix,
  formatPValue,
  formatRate,
  formatRecord,
  formatSeconds,
  listLearningMetrics,
  listOutcomeMetrics,
} from '../../contracts/learning/format.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The `--dataset` option. */
export const datasetOption = new Option(
  '--dataset <name>',
  'History to read; by default live, or demo on a demo server',
).choices(Dataset.options);

const reportOptions = [new Option('--days <n>', 'Number of UTC days, up to 365').default('30'), datasetOption];

/** Labels output that does not come from real systems. */
export function printDatasetNotice(dataset: Dataset): void {
  if (datasetNotices[dataset]) printLine(`${datasetNotices[dataset]}\n`);
}

/** The `analytics` commands. */
export const analyticsCommand = defineCommand({
  usage: 'analytics',
  examples: ['learning analytics', 'learning analytics patterns'],
  commands: [
    defineCommand({
      usage: 'metrics',
      description: 'Show the recovery rate, MTTR, calibration and learning trends',
      isDefault: true,
      options: reportOptions,
      examples: ['learning analytics metrics --days 90'],
      run: ({ client }, options: RequestQuery<'get-learning-metrics'>) =>
        client.call('get-learning-metrics', { query: options }),
      print(report) {
        if (report.episodes === 0) return printLine('No episodes in this period.');
        printDatasetNotice(report.dataset);
        printTable(['METRIC', 'VALUE', 'DETAILS'], [...listOutcomeMetrics(report), ...listLearningMetrics(report)]);
        printSection(
          ['PHASE', 'MEAN TIME'],
          Phase.options.map((phase) => [phase, formatSeconds(report.phaseSeconds[phase])]),
        );
        printSection(
          ['CAUSE', 'ATTEMPTS', 'RECURRENCES'],
          report.causes.map(({ cause, episodes, recurrences }) => [cause, String(episodes), String(recurrences)]),
        );
        printSection(
          ['STATED CONFIDENCE', 'SYMPTOM ENDED', 'ATTEMPTS'],
          report.calibration.map((bucket) => [
            formatRate(bucket.meanConfidence),
            formatRate(bucket.successRate),
            String(bucket.attempts),
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'patterns',
      description: 'Show significant patterns and compare strategies',
      options: reportOptions,
      examples: ['learning analytics patterns --days 90'],
      run: ({ client }, options: RequestQuery<'get-patterns'>) => client.call('get-patterns', { query: options }),
      print(report) {
        if (report.episodes === 0) return printLine('No episodes in this period.');
        printDatasetNotice(report.dataset);
        printLine(
          `Significant patterns: ${report.patterns.length} (latest ${report.episodes} episodes, corrected for ${report.tests} tests)`,
        );
        const sections = {
          PATTERN: report.patterns,
          'DIFFERENCE THAT COULD BE CHANCE': report.comparisons.filter(({ isSignificant }) => !isSignificant),
        };
        for (const [title, results] of Object.entries(sections))
          printSection(
            ['CAUSE', title, 'TEST'],
            results.map(({ cause, message, adjustedPValue }) => [cause, message, formatPValue(adjustedPValue)]),
          );
        printSection(
          ['CAUSE', 'INCIDENTS', 'BEST FIX'],
          report.library.map(({ cause, incidents, bestFix }) => [
            cause,
            String(incidents),
            bestFix ? `${formatFix(bestFix.name)}: ${formatRecord(bestFix)}` : 'none yet',
          ]),
        );
      },
    }),
  ],
});

function printSection(head: string[], rows: string[][]): void {
  if (rows.length === 0) return;
  printLine();
  printTable(head, rows);
}
