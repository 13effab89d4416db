// Reads a page as its reader would: it tells commands from output and prose, and follows variables and opened shells.

import type { Assignment } from 'unbash';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';
import { secretName } from '../policy/command-guard/rules/credentials.ts';
import { type CodeBlock, listCodeBlocks } from './blocks.ts';
import { addNamespace, findSelectedNamespace } from './kubectl.ts';
import { opensSession, readsState, usesCluster } from './programs.ts';
import { type PreparedCommand, prepareCommand } from './runnable.ts';
import { applyEdits, getText, isSql, listFreeVariables, parseCode, splitStatements, unquote } from './syntax.ts';

/** One command of a page, with the passage that has it. */
export interface PageCommand {
  /** The command as it is on the page. */
  written: string;
  /** The command with the values that the page has assigned to its variables, and in the namespace that it has selected. */
  code: string;
  chunk: Chunk;
  /** The variable in which the page stores its output. */
  variable?: string | undefined;
  /** Why it cannot be a step, if its place on the page is the reason. */
  obstacle?: string | undefined;
}

const obstacles = {
  session: 'It may need the shell or tunnel that an earlier command opens.',
  environment: 'Steps do not share variables, so the environment of the connection must set it.',
};

/** These bound the work for a page, because each statement is parsed and checked several times. */
const maxStatements = 250;
const maxCharacters = 12_000;
/** Bounds how much longer a command gets with the values of its variables. */
const maxVariableUses = 30;

/** What prose and output rarely have: an option, the path of a script, or an early path, host or placeholder. */
const withOption = /^\S+( [^\s:=]+)* --?[a-z]/i;
const scriptCall = /^(\.\/|\/\S+\.sh\b|\/\S+\/\S+ )/;
const withAddress = /^\S+( [^\s:]+)? (\/$|\S{0,200}(\/\w|\w\.\w|\$\{\{))/;

/** Lists the commands in consecutive chunks of a page, in order. `isComplete` is false if a part was not read. */
export function listCommands(
  chunks: readonly Chunk[],
  guard: CommandGuard,
): { commands: PageCommand[]; isComplete: boolean } {
  const { blocks, isComplete } = listCodeBlocks(chunks);
  const commands: PageCommand[] = [];
  const values = new Map<string, string>();
  let hasSession = false;
  let namespace: string | undefined;
  const read = { statements: 0, characters: 0 };
  for (const block of blocks) {
    let isInOutput = false;
    for (const written of isSql(block.code) ? [block.code] : splitStatements(block.code)) {
      read.statements += 1;
      read.characters += written.length;
      if (read.statements > maxStatements || read.characters > maxCharacters) return { commands, isComplete: false };
      const { code: statement, variable, value } = readStatement(written, values);
      if (variable !== undefined) assign(values, variable, value);
      if (variable !== undefined && isForPrograms(written, variable, chunks))
        commands.push({ written, code: written, chunk: findPassage(block, written), obstacle: obstacles.environment });
      if (statement === undefined) continue;
      namespace = findSelectedNamespace(statement) ?? namespace;
      const code = namespace === undefined ? statement : addNamespace(statement, namespace);
      const prepared = prepareCommand(code, guard);
      isInOutput = !isCommand(prepared, block.marking, isInOutput);
      if (isInOutput) continue;
      const { calls, command, guard: result } = prepared;
      const isInSession = hasSession && command.run !== undefined && !calls.some(usesCluster);
      const obstacle = isInSession ? obstacles.session : undefined;
      hasSession ||= result.verdict !== 'allow' && calls.some(opensSession);
      if (isWorthListing(prepared, block.marking))
        commands.push({ written, code, chunk: findPassage(block, written), variable, obstacle });
    }
  }
  return { commands, isComplete };
}

/** Whether a value has a placeholder, such as `<name>` or `{{name}}`, which the page's reader must fill in. */
const asksForValue = (value = ''): boolean => /<|\{\{/.test(value);

/** Records the value of a variable, or that it is unknown. A fixed value that follows a placeholder is only an example. */
function assign(values: Map<string, string>, variable: string, value: string | undefined): void {
  if (value === undefined) values.delete(variable);
  else if (asksForValue(value) || !asksForValue(values.get(variable))) values.set(variable, value);
}

/** A variable that a page exports and never reads is meant for a program, as `AWS_PROFILE` is. */
const isForPrograms = (statement: string, variable: string, page: readonly Chunk[]): boolean =>
  statement.startsWith('export ') &&
  !page.some(({ text }) => text.includes(`$${variable}`) || text.includes(`\${${variable}`));

/** A builtin such as `exit` does nothing in a step, and inline code such as `kubectl exec` only names a subcommand. */
function isWorthListing({ command, calls, guard, obstacle }: PreparedCommand, marking: CodeBlock['marking']): boolean {
  if (command.run === undefined || guard.verdict === 'refuse') return true;
  if (marking === 'inline' && obstacle !== undefined && /^[a-z]+ [a-z-]+$/i.test(command.run)) return false;
  return guard.verdict === 'review' || calls.some(readsState);
}

function findPassage({ chunks }: CodeBlock, statement: string): Chunk {
  const start = statement.split('\n')[0]?.slice(0, 60) ?? '';
  return chunks.find(({ text }) => text.includes(start)) ?? (chunks[0] as Chunk);
}

/** Returns the command of a statement. An assignment has a `variable`, and a fixed `value` or the command that prints it. */
function readStatement(
  written: string,
  values: ReadonlyMap<string, string>,
): { code?: string; variable?: string; value?: string } {
  if (isSql(written)) return { code: written };
  const uses = listFreeVariables(written).slice(0, maxVariableUses);
  const code = applyEdits(
    written,
    uses.map((use) => ({ ...use, text: values.get(use.name) ?? getText(written, use) })),
  );
  const assignment = findAssignment(code);
  if (assignment === undefined) return { code };
  const variable = assignment.name;
  const value = unquote(getText(code, assignment.value));
  const [, command] = /^\$\((.*)\)$/s.exec(value) ?? /^`(.*)`$/s.exec(value) ?? [];
  if (command !== undefined) return { code: command.trim(), variable };
  // Any other value could change how the shell splits the commands that use it.
  const isOneWord = value.length <= 200 && /^(<[^<>]+>|\{\{[^{}]+\}\}|[\w./:=@,-])+$/.test(value);
  return isOneWord && !secretName.test(variable) ? { variable, value } : { variable };
}

/** Finds the assignment of `NAME=value` or `export NAME=value`. */
function findAssignment(code: string): Assignment | undefined {
  const command = parseCode(code).commands[0]?.command;
  if (command?.type !== 'Command') return undefined;
  const parts = command.name === undefined ? command.prefix : command.name.value === 'export' ? command.args : [];
  const [part] = parts;
  return parts.length === 1 && part?.type === 'Assignment' && /^[A-Za-z]\w{0,62}$/.test(part.name) ? part : undefined;
}

/**
 * Output and prose are often valid shell syntax, and can start with the name of a program, as "host unreachable" does.
 * The less the page marks a text as a command, the more the text itself must show that it is one.
 */
function isCommand(prepared: PreparedCommand, marking: CodeBlock['marking'], followsOutput: boolean): boolean {
  const { command, calls, guard } = prepared;
  if (command.sql !== undefined) return marking === 'sql' || marking === 'block' || guard.rule !== 'syntax';
  if (marking === 'prompt') return true;
  const [call] = calls;
  if (call === undefined || marking === 'sql' || !/^[a-z][\w.-]*$/.test(call.name)) return false;
  const text = command.run ?? '';
  const isInScript = marking === 'shell' && !followsOutput;
  if (!call.isKnown)
    return isInScript ? withOption.test(text) || scriptCall.test(text) : !followsOutput && withOption.test(text);
  if (isInScript || (marking === 'block' && text === call.name)) return true;
  if (call.hasSubcommands && call.operands.length > 0) return true;
  const isCombined = calls.length > 1 && calls.every(({ isKnown }) => isKnown);
  return isCombined || withOption.test(text) || withAddress.test(text);
}
