// The one rule for every drafted command: it becomes a step only if it could run as it is written.

import type { GuardResult } from '../../contracts/config/guard.ts';
import type { RunbookCommand } from '../../contracts/runbooks/definition.ts';
import { renderCommand } from '../planning/runbooks/commands/render.ts';
import { attempt, fillTemplate } from '../planning/runbooks/template.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';
import type { ProgramCall } from '../policy/command-guard/patterns.ts';
import { identifier as substitutedName } from '../policy/command-guard/words.ts';
import { bindObjects, exampleValue, isKubectl, lacksSubject, namesExample } from './kubectl.ts';
import { bindPlaceholders, type Template } from './placeholders.ts';
import { isTextFilter, lacksOperand, lacksPath, needsTerminal, opensSession } from './programs.ts';
import { anglePlaceholder, isSql, listBoundVariables, listFreeVariables, omitComments } from './syntax.ts';
import { isAltered } from './text.ts';

/** A command of a page, with expressions in place of its placeholders. */
export interface PreparedCommand {
  command: Pick<RunbookCommand, 'run' | 'sql'>;
  parameters: Template['parameters'];
  guard: GuardResult;
  /** The programs that it calls, in order. SQL has none. */
  calls: ProgramCall[];
  /** Why it cannot run as a step, as a sentence. */
  obstacle: string | undefined;
}

/** Stands for the value of each expression while a command is checked. */
const sample = 'mendgate';
const relativeFile = /^\.\.?\/|^[\w.-][\w./-]*\.(ya?ml|json|txt|log|sh|py|conf|crt|pem|gz)$/;
/** A private or made-up address, a UUID, or the ID of a container or a cloud resource. */
const identifier = /\b(10\.\d+|172\.(1[6-9]|2\d|3[01])|192\.168|1\.2)\.\d+\.\d+\b|\b(?=[a-f]*\d)[\da-f]{8,}\b/;

/**
 * Makes parameters of a command's placeholders, and checks whether it could run.
 *
 * @param outputs - The expressions for the variables that earlier steps compute, by name.
 */
export function prepareCommand(
  code: string,
  guard: CommandGuard,
  outputs: ReadonlyMap<string, string> = new Map(),
): PreparedCommand {
  const language = isSql(code) ? 'sql' : 'shell';
  if (isAltered(code)) {
    const literal = inspect({ text: code.replaceAll('${{', '{{'), parameters: {} }, language, guard);
    return { ...literal, obstacle: 'It is too long, or has a secret or an expression, so it cannot be copied.' };
  }
  const template = bindPlaceholders(code, language, outputs);
  const written = inspect(template, language, guard);
  const readsObjects = written.guard.verdict === 'allow' && written.calls.some(({ name }) => isKubectl(name));
  const prepared = readsObjects ? inspect(bindObjects(template), language, guard) : written;
  return { ...prepared, obstacle: findObstacle(prepared, guard) };
}

type Inspection = Omit<PreparedCommand, 'obstacle'>;

function inspect({ text, parameters }: Template, language: 'shell' | 'sql', guard: CommandGuard): Inspection {
  const calls: ProgramCall[] = [];
  const command = fillTemplate(text, () => (language === 'sql' ? `'${sample}'` : sample));
  return {
    command: language === 'sql' ? { sql: text } : { run: text },
    parameters: Object.fromEntries(Object.entries(parameters).filter(([name]) => text.includes(`params.${name} }}`))),
    guard: guard({ command, shell: language }, (call) => calls.push(call)),
    calls,
  };
}

function findObstacle({ command, calls, guard: result }: Inspection, guard: CommandGuard): string | undefined {
  if (result.verdict === 'refuse') return `The command guard refuses it. ${result.reason}`;
  const text = command.run ?? command.sql ?? '';
  if (hasUnboundName(text)) return 'It needs a credential or another value that cannot be a parameter.';
  if (text.includes('${{') && 'error' in attempt(() => renderCommand(command, 'odbc', () => sample, guard)))
    return 'It has a placeholder where a value cannot be inserted safely.';
  if (command.sql !== undefined) return /;\s*\S/.test(omitComments(text)) ? 'It has several statements.' : undefined;
  if (calls.some(opensSession) && result.verdict !== 'allow') return 'It opens a shell or a tunnel.';
  if (calls.some(needsTerminal)) return 'It needs a terminal, or does not end by itself.';
  if (calls.some(isIncomplete)) return 'It is incomplete, or its arguments do not fit together.';
  if (!calls.some(({ name }) => name === 'cd') && calls.some(readsLocalFile))
    return 'It needs a working directory, or a file from an earlier command.';
  return calls.some(hasExample) ? 'It has a value that seems to be an example.' : undefined;
}

/** Also finds what the shell would not expand, such as `'$POD'`, and variables with a default. */
function hasUnboundName(text: string): boolean {
  const rest = fillTemplate(text, () => sample);
  const names = [...rest.matchAll(/\$\{?([A-Z][A-Z_]{2,})/g)].map(([, name = '']) => name);
  const bound = listBoundVariables(rest);
  return (
    rest.search(anglePlaceholder) >= 0 ||
    listFreeVariables(rest).length > 0 ||
    names.some((name) => !bound.includes(name))
  );
}

const listValues = ({ operands, options }: ProgramCall): string[] => [
  ...operands.map(({ text }) => text),
  ...options.flatMap(({ value }) => value ?? []),
];

const isIncomplete = (call: ProgramCall): boolean =>
  isKubectl(call.name) ? lacksSubject(call.args) : lacksOperand(call);

function readsLocalFile(call: ProgramCall): boolean {
  if (lacksPath(call) || listValues(call).some((value) => /^\/tmp\/\w/.test(value))) return true;
  // These take patterns and object names that look like files.
  if (isTextFilter(call) || call.name === 'find') return false;
  return listValues(call).some((value) => relativeFile.test(value));
}

/** Whether a name comes from an expression or from a command substitution. */
const isComputed = (name: string): boolean => name.includes(sample) || name === substitutedName;

function hasExample(call: ProgramCall): boolean {
  if (isKubectl(call.name) && namesExample(call.args, isComputed)) return true;
  const values = listValues(call);
  // A selector, as in `--field-selector spec.nodeName=worker-1`, can name an object too.
  if (values.some((value) => /\.(name|nodeName)=/i.test(value) && /\d/.test(value))) return true;
  if (values.some((value) => exampleValue.test(value) || identifier.test(value))) return true;
  if (isTextFilter(call)) return false;
  // Capitals stand for the reader's value in `gs://BUCKET/` and `/dev/sdX`, and where the program has no keywords.
  const hasCapitals = (text: string) =>
    /\/[A-Z_]{2,}(\/|$)|[a-z.][XN]$/.test(text) || (!call.hasSubcommands && /^[A-Z]{2,}$/.test(text));
  return call.operands.some(({ text }) => hasCapitals(text));
}
