import type { Command } from '../../contracts/remediation/command.ts';

/** Lists the texts that count as quoting a command: its statement, or what it runs in a container. One or two words do not. */
export function listCommandQuotes(command: Command): string[] {
  const words = command.program === 'sql' ? [command.statement] : command.args.slice(command.args.indexOf('--') + 1);
  return [words.join(' '), ...words].filter((part) => part.split(' ').length > 2);
}
