// Writes command lines that bash and zsh read alike, also when a user pastes them into an interactive shell.

import type { Json } from '../common/json.ts';
import { hiddenCharacters, quoteShellWord } from '../common/text.ts';

/** Formats a program and its arguments as one line. */
export const formatWords = (...words: string[]): string => words.map(quoteShellWord).join(' ');

/** Formats JSON with escapes for the characters that a reader would not see. */
export const formatJson = (value: Json): string =>
  JSON.stringify(value).replace(hiddenCharacters, (characters) =>
    characters.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );

/** Passes JSON to a command on its standard input. */
export const pipeJson = (value: Json, command: string): string =>
  `${formatWords('printf', '%s', formatJson(value))} | ${command}`;

/** Joins commands, so that each runs only if the previous one has succeeded. */
export const chain = (...commands: string[]): string => commands.join(' &&\n');

/** Runs a command only if a condition holds, and otherwise fails with a message. */
export const requireCondition = (condition: string, message: string, command: string): string =>
  [`if ${condition}; then`, command.replace(/^/gm, '  '), `else ${formatWords('echo', message)} >&2; false; fi`].join(
    '\n',
  );
