// Checks that the `mendgate` commands in documents, hints and scripts exist, with their options.
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import { listFiles, readText } from '../support/source-files.ts';

const program = await buildProgram();
/** A command line starts after a quote, a prompt, a colon or `npx`. Other uses of the name, such as a namespace, do not. */
const commandLine =
  /(?:(?:^|[`'"(]|[$:|] |npx |<code>)mendgate|[cC]ommandPrefix\}|\$cli \}\}) ((?:(?!\$\{)[^`'"|;#<()\n])+)/gm;

function isValid(line: string): boolean {
  const words = line.trim().split(/\s+/);
  const findOption = (flag: string, command: Command) => command.options.find(({ long }) => long === flag);
  let command = program;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const name = word.replace(/[.,:\\]+$/, '');
    const child = command.commands.find((candidate) => [candidate.name(), candidate.alias()].includes(name));
    if (child) command = child;
    else if (/^--[a-z-]+$/.test(name) && name !== '--help') {
      const option = [program, command, ...command.commands].map((owner) => findOption(name, owner)).find(Boolean);
      if (option === undefined) return false;
      if (option.required) words.shift();
    } else if (/^[a-z][a-z-]*$/.test(name) && command.commands.length > 0 && command.registeredArguments.length === 0)
      return false;
    if (name !== word) break;
  }
  return true;
}

const findUnknownCommands = (text: string): string[] =>
  [...text.matchAll(commandLine)].map(([, line = '']) => line).filter((line) => !isValid(line));

test('every command that is mentioned exists', () => {
  const files = listFiles(
    '{README,CONTRIBUTING,SECURITY}.md',
    'docs/{.,guides,concepts,contributing,reference}/*.md',
    '{src,console,bin,lib,tools,deploy,examples}/**/*.{ts,tsx,md,yaml,txt}',
    // The one exclusion has the label of a signature.
  ).filter((file) => file !== 'src/core/approvals/link.ts');
  expect(files).toContain('docs/quick-start.md');
  expect(files.flatMap((file) => findUnknownCommands(readText(file)).map((line) => `${file}: ${line}`))).toEqual([]);
});

test.each(['`mendgate users list`', 'npx mendgate --data x access user', '$ mendgate kill-switch on --all'])(
  'reports %s',
  (text) => {
    expect(findUnknownCommands(text)).toHaveLength(1);
  },
);
