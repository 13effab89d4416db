import type { Resource } from '../../contracts/common/resource.ts';
import type { Command } from '../../contracts/remediation/command.ts';
import { formatAws, requireAccount } from './aws.ts';
import { formatSql } from './connections.ts';
import type { CommandLocation } from './location.ts';
import { formatWords } from './shell.ts';

/** Renders a command that is given as arguments or as a statement. `ref` is the resource that it is about. */
export function renderProgram(command: Command, ref: Resource, location: CommandLocation): string | undefined {
  if (command.program === 'sql') return formatSql(command.connection, command.statement);
  const { program, args } = command;
  const { account = location.account, region = location.region } = ref;
  if (program === 'aws') return requireAccount({ account, region }, formatAws(region, ...args));
  const scope = [
    ...(location.context ? [program === 'helm' ? '--kube-context' : '--context', location.context] : []),
    ...(ref.namespace ? ['-n', ref.namespace] : []),
  ];
  // Otherwise, the command would read the lines that are pasted after it.
  const input = args.some((arg) => /^--stdin\b/.test(arg)) ? ' </dev/null' : '';
  return formatWords(program, ...addScope(args, scope)) + input;
}

const scopeFlag = /^(?:--(?:context|kube-context|namespace)(?:=|$)|-[A-Za-z]*n)/;

/**
 * Adds the flags that select the cluster and namespace. They come first, where no other flag can take them as its value,
 * and where kubectl looks for no plugin. The last occurrence of a flag counts, so they are repeated after any argument
 * that could be one of them.
 */
function addScope(args: readonly string[], scope: readonly string[]): string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const options = args.slice(0, end);
  // Such a flag can take the next word as its value, even if that is `--`.
  const endsInFlag = /^-[^=]*$/.test(options.at(-1) ?? '');
  if (!(endsInFlag ? args : options).some((arg) => scopeFlag.test(arg))) return [...scope, ...args];
  const spare = endsInFlag ? [scope.slice(0, 2).join('=')] : [];
  return [...scope, ...options, ...spare, ...scope, ...args.slice(end)];
}
