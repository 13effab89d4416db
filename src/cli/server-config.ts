import { dirname, resolve } from 'node:path';
import type { Command, Option } from 'commander';
import measureDistance from 'damerau-levenshtein';
import * as z from 'zod';
import { MendgateError } from '../contracts/common/errors.ts';
import { locateDocs } from '../runtime/local/docs.ts';
import { maxConfigBytes } from '../runtime/local/limited-reads.ts';
import { parseYaml } from '../shared/common/parse-yaml.ts';
import { collectValues, readInputText } from './options.ts';

/** An effective value, with secrets masked. */
export interface ConfigEntry {
  key: string;
  value: unknown;
  /** An option, a variable, the path of the configuration file, or `default`. */
  source: string;
}

/** Secrets have no option or key, because process listings and ConfigMaps are widely readable. */
const secretVariables = [
  'LLM_API_KEY',
  'MENDGATE_EMBEDDING_API_KEY',
  'MENDGATE_METRICS_TOKEN',
  'MENDGATE_OIDC_CLIENT_SECRET',
  'MENDGATE_SMTP_PASSWORD',
];
/** These request a one-time action, which must not be repeated at every restart. */
const commandLineOnly = ['check', 'demoReset'];
const mask = '***';
const keysHint = 'Run `mendgate start --help` for the options. Keys are their names in camelCase.';

const Text = z.string({ error: 'must be a single value' }).min(1, 'must not be empty').max(4096);
const List = z.union([Text.transform((text) => [text]), z.array(Text).max(200)], { error: 'must be a list of values' });
const Switch = z.stringbool({ error: 'must be true or false' });
const ConfigFile = z.record(z.string(), z.unknown());

const listOptions = (command: Command): Option[] =>
  command.options.filter((option) => !commandLineOnly.includes(option.attributeName()));
const toVariable = (key: string): string => `MENDGATE_${key.replace(/[A-Z]/g, '_$&').toUpperCase()}`;
const getVariable = (option: Option): string => option.envVar ?? toVariable(option.attributeName());
const isRepeatable = (option: Option): boolean => option.variadic || (option.parseArg as unknown) === collectValues;
const findSimilar = (name: string, known: readonly string[]): string | undefined =>
  known.find((candidate) => measureDistance(name.toLowerCase(), candidate.toLowerCase()).steps <= 2);

/**
 * Sets the options that are not on the command line from environment variables, and then from the `--config` file.
 *
 * @returns Every value and its source.
 * @throws MendgateError `InvalidInput`, naming the key or variable.
 */
export function applyServerConfig(command: Command, env: NodeJS.ProcessEnv): ConfigEntry[] {
  const options = listOptions(command);
  const file: string | undefined = command.getOptionValue('config') ?? (env.MENDGATE_CONFIG || undefined);
  const fromFile = file === undefined ? new Map<string, unknown>() : readConfigFile(file, options);
  const select = (option: Option, key: string): [unknown, string] => {
    if (command.getOptionValueSource(key) === 'cli') return [command.getOptionValue(key), `--${option.name()}`];
    const fromVariable = readVariable(option, env);
    if (fromVariable !== undefined) return [fromVariable, getVariable(option)];
    if (file !== undefined && fromFile.has(key)) return [fromFile.get(key), file];
    return [option.negate || option.defaultValue, 'default'];
  };
  const entries = options.map((option) => {
    const key = option.attributeName();
    const [value, source] = select(option, key);
    command.setOptionValue(key, value);
    return { key, value: maskValue(option, value) ?? null, source };
  });
  const secrets = secretVariables.filter((name) => env[name]).map((key) => ({ key, value: mask, source: key }));
  return [...entries, ...secrets];
}

function readVariable(option: Option, env: NodeJS.ProcessEnv): unknown {
  const name = getVariable(option);
  const text = env[name]?.trim();
  // Kubernetes sets MENDGATE_PORT=tcp://… in every pod next to a Service named mendgate.
  if (!text || (name.endsWith('_PORT') && text.startsWith('tcp://'))) return undefined;
  return parseValue(option, isRepeatable(option) ? text.split(',').map((item) => item.trim()) : text, name);
}

function readConfigFile(file: string, options: readonly Option[]): Map<string, unknown> {
  const known = new Map(options.map((option) => [option.attributeName(), option]));
  known.delete('config');
  const values = new Map<string, unknown>();
  for (const [key, input] of Object.entries(readEntries(file))) {
    const option = known.get(key);
    if (option === undefined)
      throw new MendgateError('InvalidInput', `${file}: unknown key ${key}`, suggestKey(key, [...known.keys()]));
    const value = parseValue(option, input, `${file}: ${key}`);
    const isPath = typeof value === 'string' && /<(file|dir)>/.test(option.flags);
    values.set(key, isPath ? resolve(dirname(file), value) : value);
  }
  return values;
}

function readEntries(file: string): Record<string, unknown> {
  const text = readInputText(file, maxConfigBytes);
  try {
    // Scalars stay text, as on the command line, so that a numeric client ID keeps all its digits.
    return ConfigFile.parse(parseYaml(text, { schema: 'failsafe', customTags: ['null'] }) ?? {});
  } catch (error) {
    const reason = error instanceof z.ZodError ? 'expected keys and values' : (error as Error).message;
    throw new MendgateError(
      'InvalidInput',
      `${file}: ${reason}`,
      `See ${locateDocs('docs/guides/self-host.md')} for the format.`,
    );
  }
}

function suggestKey(key: string, keys: readonly string[]): string {
  const variable = ['MENDGATE_DATA', ...secretVariables].find((name) => toVariable(key).endsWith(name));
  if (variable !== undefined) return `Set the environment variable ${variable} instead.`;
  const similar = findSimilar(key, keys);
  return similar === undefined ? keysHint : `Did you mean ${similar}?`;
}

function parseValue(option: Option, input: unknown, name: string): unknown {
  try {
    if (isRepeatable(option)) {
      const items = List.parse(input);
      return items.length > 0 ? items : undefined;
    }
    if (option.optional) return Switch.safeParse(input).data ?? Text.parse(input);
    if (!option.required) return Switch.parse(input);
    const text = Text.parse(input);
    return option.parseArg ? option.parseArg(text, option.defaultValue) : text;
  } catch (error) {
    const reason = error instanceof z.ZodError ? error.issues[0]?.message : (error as Error).message;
    throw new MendgateError('InvalidInput', `${name}: ${reason}`, keysHint);
  }
}

function maskValue(option: Option, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  if (/<(token|secret)>/.test(option.flags)) return mask;
  return maskUrls(value);
}

/** Hides the credentials and query of each URL in a text. */
function maskUrls(text: string): string {
  return text.replaceAll(/:\/\/\S*@/g, `://${mask}@`).replaceAll(/(:\/\/[^\s?]*)\?\S*/g, `$1?${mask}`);
}

/** Adds the key or variable to an error about an option, if the value did not come from that option. */
export function explainSource(error: unknown, command: Command, entries: readonly ConfigEntry[]): unknown {
  if (!(error instanceof MendgateError)) return error;
  const words = new Set(error.message.split(/[^\w-]+/));
  const mentioned = listOptions(command)
    .filter((option) => words.has(`--${option.name()}`) || words.has(getVariable(option)))
    .map((option) => option.attributeName());
  const origins = entries
    .filter(({ key, source }) => mentioned.includes(key) && source !== 'default' && !words.has(source))
    .map(({ key, source }) => `${key} is set by ${source}`);
  if (origins.length === 0) return error;
  return new MendgateError(error.code, `${maskUrls(error.message)} (${origins.join(', ')})`, error.hint);
}

/** Describes variables that look misspelled. They are not errors, because other software can use the same prefix. */
export function findMisspelledVariables(command: Command, env: NodeJS.ProcessEnv): string[] {
  const known = [...listOptions(command).map(getVariable), ...secretVariables, 'MENDGATE_DATA', 'MENDGATE_ROOT'];
  return Object.keys(env)
    .filter((name) => /^(MENDGATE|LLM)_/.test(name) && !known.includes(name))
    .flatMap((name) => {
      const similar = findSimilar(name.replace('MENDGATE_LLM_', 'LLM_'), known);
      return similar === undefined ? [] : [`${name} is ignored. Did you mean ${similar}?`];
    });
}
