import { type Command, parse, type SyntaxNode, type Word } from 'unbash';
import { hasTooManySubstitutions } from '../../../policy/command-guard/substitutions.ts';
import { createRunbookError, fillTemplate, parseTemplate, type Resolver, resolveScalar } from '../template.ts';

/** Where in a command a value goes. */
interface Slot {
  /** The quote that is open there. */
  quote: '' | "'" | '"';
  /** The text of the same argument before it. */
  prefix: string;
  /** Whether some program may parse the argument again, so that quoting is not enough. */
  mayBeParsed: boolean;
  /** Whether the program selects its targets by pattern, so that one value could name all of them. */
  mayBePattern: boolean;
}

const toSet = (names: string) => new Set(names.split(/\s+/));

/** Programs and builtins that run an argument as code. Version suffixes are ignored. */
const interpreters = toSet(`sh bash dash ash zsh ksh csh tcsh fish pwsh powershell eval source ssh su runuser sg script
  watch parallel flock at tmux screen awk gawk mawk nawk sed ed ex vi vim perl python ruby node nodejs deno php lua
  tclsh expect psql mysql mariadb sqlite sqlcmd sqlplus mongo mongosh cqlsh clickhouse-client trap alias let
  declare typeset local export readonly read set unset mapfile`);
/** Programs that run a later argument as a program. */
const wrappers = toSet(`sudo doas env command builtin exec nice ionice nohup setsid stdbuf timeout time chroot nsenter
  xargs find busybox docker podman nerdctl crictl kubectl k oc systemd-run`);
/** Programs with a small language in some arguments, such as `env -S` or `printf -v`. */
const parsers =
  toSet(`xargs env jq yq scp rsync git tar make ansible aws az gcloud test [ nft nc ncat netcat socat telnet
  redis-cli valkey-cli crontab virsh rpm`);
/** Programs that expand wildcards or regular expressions themselves. */
const matchers = toSet('systemctl service supervisorctl pkill pgrep killall find gsutil apt apt-get yum dnf');
/** Programs that never interpret a message. */
const printers = toSet('echo logger');

const markerPrefix = 'MENDGATEVALUE';
const toMarker = (index: number): string => `${markerPrefix}${index}X`;
const plainWord = /^[\w./:@-]+$/;

/**
 * Fills in a shell command so that each value is literal text within one argument.
 *
 * @throws MendgateError if an expression is in a position that quoting cannot protect, or a value would be read as an
 * option or leave its directory.
 */
export function renderShell(template: string, resolve: Resolver): string {
  if (parseTemplate(template).expressions.length === 0) return template;
  // Bash joins continued lines before it reads a token such as `$(`, and the parser does not.
  if (/\S\\\n\S/.test(template)) throw createRunbookError('a word continues on the next line: write it on one line');
  if (hasTooManySubstitutions(template)) throw createRunbookError('the command has too many substitutions: split it');
  const script = parse(fillTemplate(template, (_, index) => toMarker(index)));
  if (script.errors?.length || template.includes(markerPrefix))
    throw createRunbookError(`the command cannot be parsed: ${script.errors?.[0]?.message ?? markerPrefix}`);
  const commands = listCommands(script);
  return fillTemplate(template, (expression, index, preceding) => {
    const slot = preceding.endsWith('\\') ? undefined : findSlot(commands, toMarker(index));
    if (slot === undefined)
      throw createRunbookError(
        `${expression} must be in a plain argument, not in a program name, assignment, redirection, expansion or comment`,
      );
    const value = String(resolveScalar(expression, resolve));
    const problem = findValueProblem(value, slot);
    if (problem !== undefined) throw createRunbookError(`the value of ${expression} ${problem}`);
    // Always quoted: a bare number before > would be a file descriptor.
    return `${slot.quote}'${value.replaceAll("'", String.raw`'\''`)}'${slot.quote}`;
  });
}

/** Lists the commands outside substitutions, whose output could become part of another command. */
function listCommands(node: SyntaxNode | undefined): Command[] {
  if (node === undefined) return [];
  if ('commands' in node) return node.commands.flatMap(listCommands);
  switch (node.type) {
    case 'Command':
      return [node];
    case 'Statement':
    case 'Redirected':
      return listCommands(node.command);
    case 'Subshell':
    case 'BraceGroup':
    case 'For':
      return listCommands(node.body);
    case 'Function':
      throw createRunbookError('a command with expressions cannot define a function');
    case 'While':
      return [node.clause, node.body].flatMap(listCommands);
    case 'If':
      return [node.clause, node.then, ...node.elif, node.else].flatMap(listCommands);
    case 'Elif':
      return [node.clause, node.then].flatMap(listCommands);
    default:
      return [];
  }
}

const listArguments = ({ args }: Command): Word[] => args.filter((argument) => argument.type === 'Word');
const toProgram = (word: Word | undefined): string => (word?.value.split('/').at(-1) ?? '').replace(/[\d.]+$/, '');
const listNames = (command: Command): string[] => [command.name, ...listArguments(command)].map(toProgram);

function findSlot(commands: readonly Command[], marker: string): Slot | undefined {
  for (const command of commands) {
    const word = listArguments(command).find(({ text }) => text.includes(marker));
    const quote = word && findQuote(word, marker);
    if (word === undefined || quote === undefined) continue;
    assertNotCode(command, word);
    const isInLargerText = !printers.has(toProgram(command.name)) && /[^\w./:@=*+-]/.test(word.value);
    const hasParser = commands.flatMap(listNames).some((name) => interpreters.has(name) || parsers.has(name));
    const isFormat = toProgram(command.name) === 'printf' && listArguments(command)[0]?.value.includes('%') !== true;
    return {
      quote,
      prefix: word.value.split(marker)[0] ?? '',
      mayBeParsed: isInLargerText || hasParser || isFormat,
      mayBePattern: listNames(command).some((name) => matchers.has(name)),
    };
  }
  return undefined;
}

/** Returns undefined if the word has an expansion, because it is then unknown what precedes the value. */
function findQuote({ parts = [] }: Word, marker: string): Slot['quote'] | undefined {
  const isStatic = parts
    .flatMap((part) => (part.type === 'DoubleQuoted' ? [...part.parts] : [part]))
    .every(
      ({ type, text }) => type === 'Literal' || type === 'SingleQuoted' || (type === 'Glob' && !text.includes(marker)),
    );
  if (!isStatic) return undefined;
  const type = parts.find(({ text }) => text.includes(marker))?.type;
  if (type === 'SingleQuoted') return "'";
  return type === 'DoubleQuoted' ? '"' : '';
}

function assertNotCode(command: Command, word: Word): void {
  const [name = '', ...earlier] = listNames(command).slice(0, listArguments(command).indexOf(word) + 1);
  // An unknown program may be a wrapper too, which `-c` after an interpreter gives away.
  const programs = wrappers.has(name) || earlier.includes('-c') ? [name, ...earlier] : [name];
  // In `kubectl cordon node NAME`, `node` is not the interpreter.
  const isResourceType = (program: string) => program === 'node' && name !== program && !earlier.includes('exec');
  const interpreter = programs.find((program) => interpreters.has(program) && !isResourceType(program));
  if (interpreter !== undefined || !/^[\w[.-]+$/.test(name))
    throw createRunbookError(
      `${interpreter ?? command.name?.text} can run its arguments as code, so they cannot contain an expression: pass the value to a script by its path, or use an sql step`,
    );
}

function findValueProblem(value: string, { prefix, mayBeParsed, mayBePattern }: Slot): string | undefined {
  if (value === '') return 'is empty';
  if (/[\p{Cc}\p{Cf}]/u.test(value)) return 'contains a line break or control character';
  if (prefix === '' && /^[-+]/.test(value)) return 'would be read as an option';
  if (/^[-+][^=]*$/.test(prefix) && !/^\d+$/.test(value)) return 'would be read as part of an option name';
  if (/(^|=)$/.test(prefix) && value.startsWith('@')) return 'would be read as the name of a file to include';
  // A single dot can form `..` with the text next to it.
  if (/(^|\/)\.\.?(\/|$)/.test(value) || (prefix.endsWith('.') && value.startsWith('/')))
    return 'would leave its directory';
  if (prefix.endsWith('/') && /^\/+$/.test(value)) return 'would name the whole directory';
  if (mayBePattern && /[*?[|^$+({]|^\.+$/.test(value)) return 'would be read as a pattern that can match other targets';
  if (prefix.includes('://') && !/^[\w.:-]+$/.test(value))
    return 'would change the structure of the URL: use an http step';
  if (mayBeParsed && !plainWord.test(value))
    return 'may be parsed again by a program, so it can contain only letters, digits and _ . / : @ -';
  return undefined;
}
