import { Option } from 'commander';
import { formatResource } from '../../contracts/common/resource.ts';
import { Dataset } from '../../contracts/learning/episode.ts';
import { datasetNotices, formatCounts, formatRate } from '../../contracts/learning/format.ts';
import { formatScope } from '../../contracts/learning/strategy.ts';
import { fetchMatches, type ListOptions } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatTimestamp } from '../output/time.ts';

const listOptions = [
  new Option('--dataset <name>', 'History to read; by default live, or demo on a demo server').choices(Dataset.options),
  new Option('--cause <id>', 'Cause ID'),
  new Option('--cursor <cursor>', 'Continue from the cursor of an earlier JSON result'),
  new Option('--limit <n>', 'Maximum number of results').default('50'),
];

/** The `learning strategies` command. */
export const strategiesCommand = defineCommand({
  usage: 'strategies',
  options: [...listOptions, new Option('--level <level>', 'Scope: cause, namespace or resource').default('cause')],
  examples: ['learning strategies --cause pod.memory-limit-exceeded --level resource'],
  run: ({ client }, options: ListOptions<'list-strategies'>) => fetchMatches(client, 'list-strategies', options),
  print(page) {
    if (page.items[0] === undefined) return printLine('No strategies found.');
    printDatasetNotice(page.items[0].dataset);
    printTable(
      ['CAUSE', 'STRATEGY', 'SCOPE', 'CONFIDENCE', 'WORKED', 'VERSION', 'ID'],
      page.items.map(({ cause, name, scope, confidence, counts, version, id }) => [
        cause,
        name,
        formatScope(scope),
        formatRate(confidence),
        formatCounts(counts),
        String(version),
        id,
      ]),
    );
  },
});

/** The `learning episodes` command. */
export const episodesCommand = defineCommand({
  usage: 'episodes',
  options: [
    ...listOptions,
    new Option('-n, --namespace <name>', 'Namespace'),
    new Option('--strategy <name>', 'Strategy name, such as workload.roll-back'),
    new Option('--outcome <outcome>', 'success, mitigated, failure, recurred, unknown or not_run'),
  ],
  examples: ['learning episodes --namespace shop --outcome failure'],
  run: ({ client }, options: ListOptions<'list-episodes'>) => fetchMatches(client, 'list-episodes', options),
  print(page) {
    if (page.items[0] === undefined) return printLine('No episodes found.');
    printDatasetNotice(page.items[0].dataset);
    printTable(
      ['TIME', 'INCIDENT', 'RESOURCE', 'CAUSE', 'STRATEGY', 'DECISION', 'OUTCOME'],
      page.items.map(({ at, incident, resource, cause, strategy, decision, outcome }) => [
        formatTimestamp(at),
        incident,
        formatResource(resource),
        cause,
        strategy,
        decision,
        outcome,
      ]),
    );
  },
});

/** Labels output that does not come from real systems. */
function printDatasetNotice(dataset: Dataset): void {
  if (datasetNotices[dataset]) printLine(`${datasetNotices[dataset]}\n`);
}
