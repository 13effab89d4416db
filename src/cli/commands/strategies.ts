import { Option } from 'commander';
import { formatResource } from '../../contracts/common/resource.ts';
import { attemptLabels } from '../../contracts/incidents/lifecycle.ts';
import { formatCounts, formatRate, formatSeconds } from '../../contracts/learning/format.ts';
import { formatScope } from '../../contracts/learning/strategy.ts';
import { fetchMatches, type ListOptions } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatTimestamp } from '../output/time.ts';
import { datasetOption, printDatasetNotice } from './analytics.ts';
import { versionCommands } from './reflexion.ts';

const listOptions = [
  datasetOption,
  new Option('--cause <id>', 'Cause ID'),
  new Option('--cursor <cursor>', 'Continue from the cursor of an earlier JSON result'),
  new Option('--limit <n>', 'Maximum number of results').default('50'),
];

const outcomesByName = new Map(Object.entries(attemptLabels).map(([outcome, { name }]) => [name, outcome]));

/** The `strategies` commands. */
export const strategiesCommand = defineCommand({
  usage: 'strategies',
  examples: ['learning strategies', 'learning strategies list --level namespace'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List strategies with their confidence and record',
      isDefault: true,
      options: [...listOptions, new Option('--level <level>', 'Scope: cause, namespace or resource').default('cause')],
      examples: ['learning strategies list --cause pod.memory-limit-exceeded --level resource'],
      run: ({ client }, options: ListOptions<'list-strategies'>) => fetchMatches(client, 'list-strategies', options),
      print(page) {
        if (page.items[0] === undefined) return printLine('No strategies found.');
        printDatasetNotice(page.items[0].dataset);
        printTable(
          ['CAUSE', 'STRATEGY', 'SCOPE', 'CONFIDENCE', 'RECOVERED', 'VERSION', 'ID'],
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
    }),
    defineCommand({
      usage: 'show <id>',
      description: 'Show the full record of a strategy',
      examples: ['learning strategies show 3f9a1c0e7b2d4a6c8e10-5b7d9f1a3c'],
      run: ({ client, args: { id } }) => client.call('get-strategy', { params: { strategy: id } }),
      print(strategy) {
        const { name, cause, scope, version, autonomy, counts } = strategy;
        printDatasetNotice(strategy.dataset);
        printLine(`${name} for ${cause} on ${formatScope(scope)}, version ${version}`);
        printLine(
          `Confidence ${formatRate(strategy.confidence)}, median duration ${formatSeconds(strategy.medianSeconds)}`,
        );
        if (autonomy) printLine(`Auto-approval ${autonomy.status}: ${autonomy.reason}`);
        printTable(
          Object.keys(counts).map((key) => key.toUpperCase()),
          [Object.values(counts).map(String)],
        );
        for (const fix of strategy.fixes) printLine(`${fix.title}: recovered ${formatCounts(fix.counts)}`);
      },
    }),
    ...versionCommands,
  ],
});

/** The `episodes` commands. */
export const episodesCommand = defineCommand({
  usage: 'episodes',
  examples: ['learning episodes'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List episodes, newest first',
      isDefault: true,
      options: [
        ...listOptions,
        new Option('-n, --namespace <name>', 'Namespace'),
        new Option('--strategy <name>', 'Strategy name, such as workload.roll-back'),
        new Option('--outcome <outcome>', [...outcomesByName.keys()].join(', ')).argParser(
          (name) => outcomesByName.get(name) ?? name,
        ),
      ],
      examples: ['learning episodes list --namespace shop --outcome failed'],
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
            attemptLabels[outcome].name,
          ]),
        );
      },
    }),
  ],
});
