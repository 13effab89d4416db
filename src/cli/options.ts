import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { MendgateError } from '../contracts/common/errors.ts';

/**
 * Reads a file argument, or stdin for `-`.
 *
 * @throws MendgateError `InvalidInput` if the file cannot be read.
 */
export function readInputBytes(file: string): Buffer {
  try {
    return readFileSync(file === '-' ? 0 : file);
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `cannot read ${file}: ${error instanceof Error ? error.message : error}`,
      'Specify a readable file, or - for stdin.',
    );
  }
}

/** Reads a file argument, or stdin for `-`, as UTF-8. */
export const readInputText = (file: string): string => readInputBytes(file).toString('utf8');

/** Formats the "Examples" section of `--help`. Each example is given without the leading `mendgate`. */
export function formatExamples(...examples: readonly string[]): string {
  return ['', 'Examples:', ...examples.map((example) => `  $ mendgate ${example}`)].join('\n');
}

/** Returns a function that adds a subcommand. Its example omits the parent's name, and `list` is the default. */
export function createSubcommandAdder(parent: Command) {
  return (usage: string, description: string, example: string): Command =>
    parent
      .command(usage, { isDefault: usage === 'list' })
      .description(description)
      .addHelpText('after', formatExamples(`${parent.name()} ${example}`));
}

/** Commander option parser that collects the values of a repeatable option. */
export const collectValues = (value: string, previous: string[] | undefined): string[] => [...(previous ?? []), value];

/** Adds the options for evidence sources. Without them, diagnosis uses only objects, events and logs. */
export const addEvidenceOptions = (command: Command): Command =>
  command
    .option('--evidence <file>', "YAML list of the cluster's evidence sources")
    .option('--prometheus <url>', 'Prometheus base URL, without /api/v1')
    .option('--prometheus-token <file>', 'File containing a bearer token for Prometheus');
