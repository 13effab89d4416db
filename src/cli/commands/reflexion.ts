import { setTimeout as wait } from 'node:timers/promises';
import { Option } from 'commander';
import type { RequestBody } from '../../contracts/api/client.ts';
import type { LoopStatus } from '../../contracts/api/reflexion.ts';
import type { Reflection } from '../../contracts/learning/episode.ts';
import { formatScope, type Strategy } from '../../contracts/learning/strategy.ts';
import { findIncident } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatTimestamp } from '../output/time.ts';

const exampleId = '3f9c1a7be2d04c58a611-90b7d2e4c1';

/** The `reflexion` commands. */
export const reflexionCommand = defineCommand({
  usage: 'reflexion',
  examples: ['reflexion status 01KJM6Q8'],
  commands: [
    defineCommand({
      usage: 'process <pod>',
      description: 'Submit a failing pod, and wait until it is fixed or needs a human',
      options: [
        new Option('--cluster <id>', 'The cluster ID').makeOptionMandatory(),
        new Option('--namespace <name>', "The pod's namespace").makeOptionMandatory(),
        new Option('--error-type <reason>', 'What you saw, such as ImagePullBackOff').makeOptionMandatory(),
        new Option('--thread <id>', 'Skip the fixes that have failed in this thread'),
        new Option('--no-wait', 'Return at once'),
      ],
      examples: ['reflexion process cart-7d9f8b6c5d-x2k4q --cluster prod --namespace shop --error-type OOMKilled'],
      async run(
        { client, format, args: { pod } },
        { wait: shouldWait, ...fields }: Omit<RequestBody<'process-error'>, 'pod'> & { wait: boolean },
      ) {
        let loop = await client.call('process-error', { body: { pod, ...fields } });
        if (shouldWait && format !== 'json')
          printLine(`Waiting for incident ${loop.id}. It continues if you press Ctrl+C.`);
        while (shouldWait && loop.status === 'running') {
          await wait(1000);
          loop = await client.call('get-loop-status', { params: { incident: loop.id } });
        }
        return loop;
      },
      print: printStatus,
    }),
    defineCommand({
      usage: 'status <incident>',
      description: "Show an incident's attempts and reflections",
      examples: ['reflexion status 01KJM6Q8'],
      async run({ client, args: { incident: prefix } }) {
        const { id } = await findIncident(client, prefix);
        return client.call('get-loop-status', { params: { incident: id } });
      },
      print: printStatus,
    }),
    defineCommand({
      usage: 'simulate <error-type>',
      description: 'Reflect on a hypothetical outcome without storing anything',
      options: [
        new Option('--failed', 'The fix did not work'),
        new Option('--seconds <n>', 'How long it took').default('60'),
      ],
      examples: ['reflexion simulate pod.memory-limit-exceeded --failed --seconds 45'],
      run({ client, args: { 'error-type': errorType } }, options: { failed?: boolean; seconds: string }) {
        const outcome = { errorType, success: !options.failed, resolutionSeconds: Number(options.seconds) };
        return client.call('simulate-reflection', { body: outcome });
      },
      print: printReflection,
    }),
  ],
});

/** The `autonomy` commands. */
export const autonomyCommand = defineCommand({
  usage: 'autonomy',
  examples: ['autonomy', `autonomy grant ${exampleId}`],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List suggested, granted and revoked autonomy',
      isDefault: true,
      examples: ['autonomy list'],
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
      examples: [`autonomy grant ${exampleId}`],
      run: ({ client, args }) => client.call('set-autonomy', { params: args, body: { granted: true } }),
      print: printAutonomy,
    }),
    defineCommand({
      usage: 'revoke <strategy>',
      description: 'Require approval until autonomy is earned and granted again',
      examples: [`autonomy revoke ${exampleId}`],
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
    examples: [`strategies versions ${exampleId}`],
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
    examples: [`strategies rollback ${exampleId} 11`],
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

function printAutonomy({ autonomy, name, cause, scope }: Strategy): void {
  printLine(`Autonomy ${autonomy?.status}: ${name} for ${cause}, ${formatScope(scope)}.`);
}
