import type { Command } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { formatExamples } from '../options.ts';
import { colorize, printJson, printLine } from '../output/terminal.ts';
import { createSession } from '../session.ts';

/** Registers `stop` and `resume`, which control the kill switch. */
export function registerKillSwitchCommands(program: Command): void {
  const register = (name: string, stopped: boolean, description: string) =>
    program
      .command(name)
      .description(description)
      .option('--all', 'Apply to all plans (the only supported scope)')
      .action(async (options: { all?: boolean }, command: Command) => {
        if (stopped && !options.all)
          throw new MendgateError(
            'InvalidInput',
            'stop requires --all',
            'Run `mendgate stop --all` to block all further operations.',
          );
        const session = createSession(command);
        const { body } = await session.client().send<{ stopped: boolean }>('PUT', '/api/v1/kill-switch', { stopped });
        if (session.format === 'json') return printJson(body);
        printLine(
          stopped
            ? `${colorize('red', 'Stopped')}: no operations will run until \`${session.commandPrefix} resume\`. Approved plans that become due in the meantime are replanned and need a new approval.`
            : `${colorize('green', 'Resumed')}: approved plans can run.`,
        );
      });
  register('stop', true, 'Stop all plan execution (kill switch)').addHelpText('after', formatExamples('stop --all'));
  register('resume', false, 'Resume plan execution').addHelpText('after', formatExamples('resume'));
}
