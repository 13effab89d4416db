import { Option } from 'commander';
import type { LoopStatus } from '../../contracts/api/reflexion.ts';
import type { Reflection } from '../../contracts/learning/episode.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatTimestamp } from '../output/time.ts';

const exampleId = '3f9c1a7be2d04c58a611-90b7d2e4c1';

/** The `learning attempts` command. */
export const attemptsCommand = defineCommand({
  usage: 'attempts <incident>',
  examples: ['learning attempts 01KJM6Q8'],
  run: ({ client, args }) => client.call('get-loop-status', { params: args }),
  print: printStatus,
});

/** The `learning reflect` command. */
export const reflectCommand = defineCommand({
  usage: 'reflect <error-type>',
  options: [
    new Option('--failed', 'The fix did not work'),
    new Option('--seconds <n>', 'How long it took').default('60'),
  ],
  examples: ['learning reflect pod.memory-limit-exceeded --failed --seconds 45'],
  run({ client, args: { 'error-type': errorType } }, options: { failed?: boolean; seconds: string }) {
    const outcome = { errorType, success: !options.failed, resolutionSeconds: Number(options.seconds) };
    return client.call('simulate-reflection', { body: outcome });
  },
  print: printReflection,
});

/** The `strategies` subcommands `versions` and `rollback`. */
export const versionCommands = [
  defineCommand({
    usage: 'versions <strategy>',
    description: "List a strategy's latest versions",
    examples: [`learning strategies versions ${exampleId}`],
    run: ({ client, args: { strategy: id } }) => client.call('list-strategy-versions', { params: { strategy: id } }),
    print(page) {
      if (page.items.length === 0)
        return printLine('No versions found. They are kept on the strategy for all resources.');
      printTable(
        ['VERSION', 'TIME', 'CONFIDENCE', 'REASON'],
        page.items.map(({ version, at, confidence, reason }) => [
          String(version),
          formatTimestamp(at),
          confidence.toFixed(2),
          reason,
        ]),
      );
    },
  }),
  defineCommand({
    usage: 'rollback <strategy> <version>',
    description: 'Rank a strategy as if the outcomes after a version had not happened',
    examples: [`learning strategies rollback ${exampleId} 11`],
    run: ({ client, args: { strategy: id, version } }) =>
      client.call('roll-back-strategy', { params: { strategy: id }, body: { version: Number(version) } }),
    print: (result, { args: { version } }) =>
      printLine(`Restored version ${version} of ${result.name} as version ${result.version}.`),
  }),
];

function printStatus({ id, status, reason, strategy, stages, episodes }: LoopStatus): void {
  printLine(`Incident ${id} is ${status}: ${status === 'waiting' ? 'see `mendgate approvals`' : reason}`);
  if (strategy) printLine(`Strategy: ${strategy.name}, confidence ${strategy.confidence} (${strategy.basis})`);
  if (stages.length > 0)
    printLine(`Stages: ${stages.map(({ stage, seconds }) => `${stage} ${Math.round(seconds)}s`).join(', ')}`);
  for (const [index, { fix, outcome, decision, reflection }] of episodes.entries()) {
    printLine(`${index + 1}. ${fix.title}: ${outcome === 'not_run' ? decision : outcome}`);
    if (reflection) printReflection(reflection);
  }
}

function printReflection({ origin, quality, insights, suggestions }: Reflection): void {
  printLine(`Reflection by ${origin === 'llm' ? 'rules and an LLM' : 'rules'}, quality ${quality.toFixed(2)}:`);
  for (const insight of insights) printLine(`- ${insight}`);
  for (const { kind, strategy, reason } of suggestions) printLine(`- Next, ${kind} ${strategy}. ${reason}`);
}
