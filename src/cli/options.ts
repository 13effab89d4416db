import { homedir } from 'node:os';
import { join } from 'node:path';
import { InvalidArgumentError, Option } from 'commander';
import { MendgateError } from '../contracts/common/errors.ts';
import { readTextFile } from '../runtime/local/limited-reads.ts';

const maxInputBytes = 32_000_000;

/**
 * Reads a file argument, or stdin for `-`.
 *
 * @throws MendgateError `InvalidInput` if the file cannot be read, is too large or is not text.
 */
export function readInputText(file: string, maxBytes = maxInputBytes): string {
  try {
    return readTextFile(file === '-' ? 0 : file, maxBytes);
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `cannot read ${file}: ${error instanceof Error ? error.message : error}`,
      'Specify a readable file, or - for stdin.',
    );
  }
}

/** Like `readInputText`, for a request body, which is sent as UTF-8. */
export const readInputBytes = (file: string): Buffer => Buffer.from(readInputText(file));

/**
 * Reads a setting's document from a file that has the document itself, or the output of `config get`. Invalid JSON is
 * returned as it is, for the caller's validation to report.
 *
 * @param version - The stored version that the document would replace.
 * @throws MendgateError `InvalidInput` if the output is that of another setting, or `Conflict` if it is of another version.
 */
export function readSettingText(name: string, file: string, version?: number): string {
  const text = readInputText(file);
  let output: { name?: unknown; version?: unknown; document?: unknown } | null;
  try {
    output = JSON.parse(text);
  } catch {
    return text;
  }
  if (typeof output?.name !== 'string' || output.document === undefined) return text;
  if (output.name !== name)
    throw new MendgateError('InvalidInput', `${file} contains another setting than ${name}`, 'Check its `name` field.');
  if (version !== undefined && typeof output.version === 'number' && output.version !== version)
    throw new MendgateError(
      'Conflict',
      `${file} has version ${output.version} of ${name}, but the server has version ${version}`,
      'Get the setting again and repeat your edit. To discard the changes in between, remove `version` from the file.',
    );
  return JSON.stringify(output.document);
}

/** Commander option parser that collects the values of a repeatable option. */
export const collectValues = (value: string, previous: string[] | undefined): string[] => [...(previous ?? []), value];

/** Commander option parser for a number of seconds. */
export function parseWholeSeconds(value: string): number {
  if (!/^\d{1,7}$/.test(value)) throw new InvalidArgumentError('Use a whole number of seconds.');
  return Number(value);
}

/** Without these options, diagnosis uses only objects, events and logs. */
export const evidenceOptions = [
  new Option('--evidence <file>', "YAML list of the cluster's evidence sources"),
  new Option('--prometheus <url>', 'Prometheus base URL, without /api/v1'),
  new Option('--prometheus-token <file>', 'File containing a bearer token for Prometheus'),
];

/** Returns the first path in `KUBECONFIG`, or `~/.kube/config`. */
export const defaultKubeconfig = (): string =>
  process.env.KUBECONFIG?.split(':')[0] ?? join(homedir(), '.kube', 'config');
