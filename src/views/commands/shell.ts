// Writes command lines that bash and zsh read alike, also when a user pastes them into an interactive shell.
// They have no comments, because an interactive zsh would run those.

import { anonymousPlaceholder, splitAtPlaceholders } from '../../contracts/common/placeholders.ts';
import { hiddenCharacters, quoteShellWord } from '../../text/text.ts';

/** Formats a program and its arguments as one line. A masked value becomes a variable that the user must set. */
export function formatWords(...words: string[]): string {
  let anonymous = 0;
  const formatPart = (part: string, index: number): string => {
    if (index % 2 === 0) return part && quoteShellWord(part);
    const id = part === anonymousPlaceholder ? ++anonymous : part.replace(/^<?secret[:-]|>$/g, '');
    return requireVariable(`SECRET_${id}`, 'set it to the value that Mendgate has masked');
  };
  return words.map((word) => splitAtPlaceholders(word).map(formatPart).join('') || "''").join(' ');
}

/** Expands a variable. If it is not set, the shell prints the hint and does not run the command. */
export const requireVariable = (name: string, hint: string): string =>
  `"\${${name}?${hint.replace(/[^\w ./:,[\]-]/g, '_')}}"`;

/** Formats JSON with escapes for the characters that a reader would not see. */
export const formatJson = (value: unknown): string =>
  JSON.stringify(value).replace(hiddenCharacters, (characters) =>
    // kubectl reads a patch as YAML, which has no surrogate pairs. The shell's quoting shows those characters.
    characters.replace(/[^\ud800-\udfff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );

/** Quotes lines of JSON or jq as one word. Before version 5, bash expands a `!` on any line of a quote but the first. */
export function quoteLines(lines: readonly string[]): string {
  const quoteLine = (line: string) =>
    line
      .replace(/!(?! )/g, '\\u0021')
      .replaceAll("'", "'\\''")
      .replace(hiddenCharacters, (characters) => `'${quoteShellWord(characters)}'`);
  return `'${lines.map(quoteLine).join('\n')}'`;
}

const indent = (text: string): string => text.replace(/^(?=.)/gm, '  ');

/** Joins commands, so that each runs only if the previous one has succeeded. */
export const chain = (...commands: string[]): string => commands.join(' &&\n');

/** Joins statements in a subshell, so that `exit` and their variables do not affect the user's shell. */
export const formatScript = (...statements: string[]): string => `(\n${indent(statements.join('\n'))}\n)`;

/** Formats a statement for {@link formatScript} that ends it with a message. */
export const formatFailure = (message: string): string => `{ ${formatWords('echo', message)} >&2; exit 1; }`;

/**
 * Formats a statement for {@link formatScript} that ends it with a message, unless a command prints the expected word.
 * The command is not in double quotes, within which an interactive shell could expand a `!` from its history.
 */
export const requireOutput = (command: string, expected: string, message: string): string =>
  `[[ $(${command}) = ${expected} ]] ||\n  ${formatFailure(message)}`;

/** Says that a command was not run because its target is no longer as the plan expects. */
export const describeStale = (target: string): string =>
  `${target} is not as the plan expects, so nothing was changed.`;
