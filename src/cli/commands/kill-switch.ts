import { sanitizeLine } from '../../text/text.ts';
import { pendingSwitchNotes } from '../../views/config/switches.ts';
import { defineCommand } from '../define-command.ts';
import { colorize, printLine } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';

const describeOn = (commandPrefix: string): string =>
  `${colorize('red', 'The kill switch is on')}: nothing is changed or rolled back until \`${commandPrefix} kill-switch off\`.`;

/** The `kill-switch` commands. */
export const killSwitchCommand = defineCommand({
  usage: 'kill-switch',
  examples: ['kill-switch on', 'kill-switch status'],
  commands: [
    defineCommand({
      usage: 'on',
      description: 'Block all changes and rollbacks. The server keeps running and investigating',
      examples: ['kill-switch on'],
      run: ({ client }) => client.call('put-kill-switch', { body: { stopped: true } }),
      print({ pending }, { commandPrefix }) {
        printLine(`${describeOn(commandPrefix)} Running plans ask what to do, and approved plans need a new approval.`);
        if (pending) printLine(pendingSwitchNotes[pending]);
      },
    }),
    defineCommand({
      usage: 'off',
      description: 'Allow changes again',
      examples: ['kill-switch off'],
      run: ({ client }) => client.call('put-kill-switch', { body: { stopped: false } }),
      print: (_, { commandPrefix }) =>
        printLine(
          `${colorize('green', 'The kill switch is off')}: plans can be approved again. Stopped plans wait for a decision: ${commandPrefix} approvals list`,
        ),
    }),
    defineCommand({
      usage: 'status',
      description: 'Show whether the kill switch is on, and who changed it last',
      examples: ['kill-switch status'],
      run: ({ client }) => client.call('get-kill-switch'),
      print({ stopped, by, at, pending }, { commandPrefix }) {
        printLine(stopped ? describeOn(commandPrefix) : 'The kill switch is off: approved plans run.');
        if (pending) printLine(pendingSwitchNotes[pending]);
        if (by && at) printLine(`Last changed by ${sanitizeLine(by)} at ${formatMinute(at)}.`);
      },
    }),
  ],
});
