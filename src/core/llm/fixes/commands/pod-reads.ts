// Decides whether a command in a container is shown as a read, which has no warning. There are too many ways to print or
// send a value to list them, so this lists what a read may do with a credential and with an address.

import { formatWords } from '../../../../views/commands/shell.ts';
import { type ScriptFacts, secretText } from '../../../policy/command-guard/inspector.ts';
import { type ProgramCall, splitWords } from '../../../policy/command-guard/patterns.ts';
import { passwordVariable } from '../../../policy/command-guard/rules/environment.ts';
import { networkRules } from '../../../policy/command-guard/rules/network.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import type { KnownNames } from '../known-names.ts';

/** Only the server knows what a request does, and the guard does not parse the scripts of MongoDB in full. */
const opaquePrograms = splitWords('curl wget nc ncat netcat ssh openssl mongo mongosh');

/** The programs that reach a host, and whose addresses the guard does not check. */
const networkPrograms = [...networkRules.flatMap(({ names }) => splitWords(names)), 'getent', 'pg_isready'];

/** The options from which a client takes its password. */
const passwordOptions = new Map([
  ['redis-cli', ['-a', '--pass']],
  ['valkey-cli', ['-a', '--pass']],
  ...splitWords('mysql mariadb mysqladmin mariadb-admin mysqlshow').map((name): [string, string[]] => [
    name,
    ['-p', '--password'],
  ]),
]);

/** The ways in which the first command of a script signs in. Only plain words come before them, so they are not in quotes. */
const signIns = {
  variable: /^(?:export )?(\w+)=("?)(?:\$\w+|\$\{\w+\}|\$\(cat (?:[\w./-]+|\$\w+|"\$\w+")\))\2(?:;| &&)? /,
  option: /^((?:(?:[\w.:/=-]|\$\w+|"\$\w+")+ )+?(?:-a |--pass |-p|--password=))("?)(?:\$\w+|\$\{\w+\})\2 /,
  url: /^psql ("?)\$\w+_UR[IL]\1 /,
};

/** Whether the words after `--` in `kubectl exec` are known to change nothing, and to disclose no variable with a credential. */
export function isPodRead(
  words: readonly string[],
  { guard, calls }: ScriptFacts,
  subject: InvestigationSubject,
  known: KnownNames,
): boolean {
  if (guard.verdict !== 'allow') return false;
  if (calls.some((call) => opaquePrograms.includes(call.name) || hasUnknownAddress(call, known))) return false;
  return subject.inspector.isPlainRead(formatWords(...removeSignIn(words, calls)));
}

/** An address can also be one number, or an IPv6 address. */
const hasUnknownAddress = ({ name, args }: ProgramCall, known: KnownNames): boolean =>
  networkPrograms.includes(name) &&
  args.some(
    (word) => /[.:]|\d{6}|0x/i.test(word) && !known.has({ type: 'host', text: word.replace(/^@/, '').toLowerCase() }),
  );

/** Returns a command without the credential that its client signs in with. */
function removeSignIn(words: readonly string[], calls: readonly ProgramCall[]): readonly string[] {
  const [shell = '', flag = '', script = ''] = words;
  // With other options, the shell can print each command that it runs.
  if (words.length !== 3 || !/^(?:\/bin\/)?(?:ba)?sh$/.test(shell) || flag !== '-c') return words;
  if (passwordVariable.test(signIns.variable.exec(script)?.[1] ?? ''))
    return [shell, flag, script.replace(signIns.variable, '')];
  if (signIns.url.test(script)) return [shell, flag, script.replace(signIns.url, 'psql ')];
  const hasPassword = calls.some(({ args }) => args.some((word) => word.includes(secretText)));
  const isSignIn = hasPassword && calls.every(takesOnlyPassword);
  return isSignIn ? [shell, flag, script.replace(signIns.option, '$1masked ')] : words;
}

/** A client repeats its other arguments, such as the name of a user, in its errors. */
function takesOnlyPassword({ name, args, options }: ProgramCall): boolean {
  const passwords = options.filter(
    (option) => option.value === secretText && passwordOptions.get(name)?.includes(option.name),
  );
  return args.filter((word) => word.includes(secretText)).length === passwords.length;
}
