import { Option } from 'commander';
import type { LoopStatus } from '../../contracts/api/reflexion.ts';
import { attemptLabels } from '../../contracts/incidents/lifecycle.ts';
import type { Reflection } from '../../contracts/learning/episode.ts';
import { listLessons } from '../../contracts/learning/format.ts';
import { formatScope, type Strategy } from '../../contracts/learning/strategy.ts';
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

/** The `autonomy` commands. */
export const autonomyCommand = defineCommand({
  usage: 'autonomy',
  examples: ['learning autonomy', `learning autonomy grant ${exampleId}`],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List suggested, granted and revoked autonomy',
      isDefault: true,
      examples: ['learning autonomy list'],
      run: ({ client }) => client.call('list-autonomy'),
      print(page) {
        if (page.items.length === 0) return printLine('No strategy has earned autonomy yet.');
        printTable(
          ['ID', 'STATUS', 'STRATEGY', 'CAUSE', 'SCOPE', 'REASON'],
          page.items.map(({ id, name, cause, scope, autonomy }) => [
            id,
            autonomy?.status ?? '',
            name,
            cause,
            formatScope(scope),
            autonomy?.reason ?? '',
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'grant <strategy>',
      description: 'Accept a suggestion',
      examples: [`learning autonomy grant ${exampleId}`],
      run: ({ client, args }) => client.call('set-autonomy', { params: args, body: { granted: true } }),
      print: printAutonomy,
    }),
    defineCommand({
      usage: 'revoke <strategy>',
      description: 'Require approval until autonomy is earned and granted again',
      examples: [`learning autonomy revoke ${exampleId}`],
      run: ({ client, args }) => client.call('set-autonomy', { params: args, body: { granted: false } }),
      print: printAutonomy,
    }),
  ],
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
    printLine(`${index + 1}. ${fix.title}: ${outcome === 'not_run' ? decision : attemptLabels[outcome].name}`);
    if (reflection) printReflection(reflection);
  }
}

function printReflection(reflection: Reflection): void {
  const { origin, quality } = reflection;
  printLine(`Reflection by ${origin === 'llm' ? 'rules and an LLM' : 'rules'}, quality ${quality.toFixed(2)}:`);
  for (const lesson of listLessons(reflection)) printLine(`- ${lesson}`);
}

function printAutonomy({ autonomy, name, cause, scope }: Strategy): void {
  printLine(`Autonomy ${autonomy?.status}: ${name} for ${cause}, ${formatScope(scope)}.`);
}
