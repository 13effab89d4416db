import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The `dead-letters` commands. */
export const deadLettersCommand = defineCommand({
  usage: 'dead-letters',
  examples: ['alerts dead-letters list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List dead letters',
      examples: ['alerts dead-letters list'],
      run: async ({ client }) => ({ items: await client.listAll('list-dead-letters'), cursor: null }),
      print({ items }) {
        if (items.length === 0) return printLine('No dead letters found.');
        printTable(
          ['ID', 'WEBHOOK', 'RECEIVED', 'REPLAYED', 'REASON'],
          items.map((item) => [item.id, item.webhook, item.at, item.replayedAt ?? '-', item.reason]),
        );
      },
    }),
    defineCommand({
      usage: 'show <id>',
      description: 'Show a dead letter and its redacted payload',
      examples: ['alerts dead-letters show 01KJM7B2X9R5C4D8E6F1G3H0JK'],
      run: ({ client, args: { id } }) => client.call('get-dead-letter', { params: { deadLetter: id } }),
    }),
    defineCommand({
      usage: 'replay <id> [file]',
      description: 'Reprocess a dead letter, optionally with a corrected payload',
      examples: ['alerts dead-letters replay 01KJM7B2X9R5C4D8E6F1G3H0JK corrected.json'],
      run: ({ client, args: { id, file } }) =>
        client.call('replay-dead-letter', {
          params: { deadLetter: id },
          body: file === undefined ? undefined : new Blob([readInputText(file)]),
        }),
    }),
  ],
});
