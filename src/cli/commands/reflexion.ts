import { attemptLabels } from '../../contracts/incidents/lifecycle.ts';
import { listLessons } from '../../contracts/learning/format.ts';
import { formatScope, type Strategy } from '../../contracts/learning/strategy.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';

const exampleId = '3f9c1a7be2d04c58a611-90b7d2e4c1';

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

function printAutonomy({ autonomy, name, cause, scope }: Strategy): void {
  printLine(`Autonomy ${autonomy?.status}: ${name} for ${cause}, ${formatScope(scope)}.`);
}
