import type * as z from 'zod';
import { ChannelCredential, channelCredentialPrefix, getCredentialType } from '../../contracts/channels/channel.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type DefaultConfig, SettingName, settingSchemas } from '../../contracts/config/settings.ts';
import { Configuration, isSecretKey, type Problem } from '../../contracts/configuration/document.ts';
import { normalizeLine } from '../../text/text.ts';
import { findKeyOffset, isLiteralBlock, parseYamlDocument } from '../common/parse-yaml.ts';
import { resolveSetting } from './settings.ts';

const maxShownProblems = 20;
/** An installation with hundreds of runbooks exports more than the usual limit. */
const yamlScale = 8;

/** A document that matches the schema. The secrets of its channels have become entries of `credentials`. */
export interface ConfigurationFile {
  document: Configuration;
  /** Formats a problem as `FILE:LINE: KEY: message`. */
  format(problem: Problem): string;
  /** Creates the `InvalidInput` error that lists problems. */
  reject(problems: readonly Problem[]): MendgateError;
}

/**
 * Parses a configuration document in YAML or JSON. It needs no server and no secret.
 *
 * @param defaults - If they are given, the fields of the settings are checked too.
 * @throws MendgateError `InvalidInput` with the line and key of each problem.
 */
export function parseConfiguration(text: string, file: string, defaults?: DefaultConfig): ConfigurationFile {
  const { document: yaml, lineCounter } = parseYamlDocument(text, { scale: yamlScale });
  const locate = (offset: number, extraLines = 0) => `${file}:${lineCounter.linePos(offset).line + extraLines}`;
  // An unknown tag is only a warning of the parser, but `!env NAME` must not be read as the text NAME.
  const errors = [...yaml.errors, ...yaml.warnings];
  if (errors.length > 0) throw createError(errors.map(({ pos, message }) => `${locate(pos[0])}: ${message}`));
  const value: unknown = yaml.toJS();
  // A failed export leaves an empty file, with which pruning would delete everything.
  if (value === null) throw createError([`${file}:1: the file is empty. Write {} to declare nothing`]);
  return readValue(value, defaults, ({ path, line }) =>
    locate(findKeyOffset(yaml, path), isLiteralBlock(yaml, path) ? line : 0),
  );
}

function readValue(value: unknown, defaults: DefaultConfig | undefined, locate: (problem: Problem) => string) {
  /** The channel that declares each credential, if the document does not list the credential itself. */
  const channels = new Map<unknown, string>();
  const format = (problem: Problem): string => {
    const [section, name, key] = problem.path;
    const channel = section === 'credentials' ? channels.get(name) : undefined;
    const keys = key === undefined ? [] : [key === 'valueEnv' ? 'tokenEnv' : key];
    const path = channel === undefined ? problem.path : ['channels', channel, ...keys];
    return `${locate({ ...problem, path })}: ${path.join('.') || 'the document'}: ${problem.message}`;
  };
  const reject = (problems: readonly Problem[]) => createError(problems.map(format));
  const { data, problems } = parseFields(Configuration, value);
  if (data === undefined) throw reject(problems);
  const { $schema: _, ...document } = data;
  problems.push(...moveChannelSecrets(document, channels), ...(defaults ? checkSettings(document, defaults) : []));
  if (problems.length > 0) throw reject(problems);
  return { document, format, reject };
}

function createError(lines: readonly string[]): MendgateError {
  const sorted = lines.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const shown = sorted.slice(0, maxShownProblems).map((line) => normalizeLine(line, 500));
  if (lines.length > shown.length) shown.push(`and ${lines.length - shown.length} more`);
  return new MendgateError('InvalidInput', shown.join('\n  '), 'Nothing was changed. Correct the configuration.');
}

/** Validates a value. Each unknown key is a problem of its own, which lists the known keys. */
export function parseFields<T>(schema: z.ZodType<T>, value: unknown): { data: T | undefined; problems: Problem[] } {
  const { data, error } = schema.safeParse(value, {
    error: ({ code, inst }) =>
      code === 'unrecognized_keys' && inst && 'shape' in inst
        ? `is not a known key. Use ${Object.keys(inst.shape as object).join(', ')}`
        : undefined,
  });
  const problems = (error?.issues ?? []).flatMap((issue): Problem[] => {
    const { message } = issue.code === 'invalid_key' ? (issue.issues[0] ?? issue) : issue;
    const paths = issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [...issue.path, key]) : [issue.path];
    return paths.map((path) => ({ path, message }));
  });
  return { data, problems };
}

function* checkSettings({ settings }: Configuration, defaults: DefaultConfig): Generator<Problem> {
  for (const name of SettingName.options) {
    const entry = settings[name];
    if (entry === undefined) continue;
    const { problems } = parseFields<unknown>(settingSchemas[name], resolveSetting(name, entry, defaults[name]));
    for (const { path, message } of problems) yield { path: ['settings', name, ...path], message };
  }
}

/** Turns the secrets that channels name into credentials, and records the channel of each in `origins`. */
function* moveChannelSecrets(document: Configuration, origins: Map<unknown, string>): Generator<Problem> {
  for (const [name, entry] of Object.entries(document.channels)) {
    const { credential = channelCredentialPrefix + name } = entry;
    for (const { message } of parseFields(ChannelCredential, credential).problems)
      yield { path: ['channels', name], message: `the name of its credential, ${credential}, ${message}` };
    const fields = Object.entries(entry);
    const spec = { ...Object.fromEntries(fields.filter(([key]) => !isSecretKey(key))), credential };
    document.channels[name] = spec as typeof entry;
    const secrets = fields.filter(([key]) => isSecretKey(key));
    if (secrets.length === 0) continue;
    if (Object.hasOwn(document.credentials, credential)) {
      yield { path: ['channels', name], message: `names a secret, but credential ${credential} is already declared` };
      continue;
    }
    origins.set(credential, name);
    document.credentials[credential] = {
      type: getCredentialType(entry.type),
      store: 'mendgate',
      ...Object.fromEntries(secrets.map(([key, variable]) => [key === 'tokenEnv' ? 'valueEnv' : key, variable])),
    };
  }
}
