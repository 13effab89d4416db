import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { defineCommand } from '../define-command.ts';
import { colorize, printLine } from '../output/terminal.ts';

const options = [new Option('--all', 'Apply to all plans (the only supported scope)')];

/** Turns the kill switch on. */
export const stopCommand = defineCommand({
  usage: 'stop',
  options,
  examples: ['stop --all'],
  run({ client }, { all }: { all?: boolean }) {
    if (all) return client.call('put-kill-switch', { body: { stopped: true } });
    throw new MendgateError(
      'InvalidInput',
      'stop requires --all',
      'Run `mendgate stop --all` to block all further operations.',
    );
  },
  print: (_, { commandPrefix }) =>
    printLine(
      `${colorize('red', 'Stopped')}: nothing is changed or rolled back until \`${commandPrefix} resume\`. Running plans ask what to do, and approved plans need a new approval.`,
    ),
});

/** Turns the kill switch off. */
export const resumeCommand = defineCommand({
  usage: 'resume',
  options,
  examples: ['resume'],
  run: ({ client }) => client.call('put-kill-switch', { body: { stopped: false } }),
  print: (_, { commandPrefix }) =>
    printLine(
      `${colorize('green', 'Resumed')}: plans can be approved again. Stopped plans wait for a decision: ${commandPrefix} approvals list`,
    ),
});
