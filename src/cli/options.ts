import { readFileSync, readSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { Option } from 'commander';
import { MendgateError } from '../contracts/common/errors.ts';

/**
 * Reads a file argument, or stdin for `-`.
 *
 * @throws MendgateError `InvalidInput` if the file cannot be read.
 */
export function readInputBytes(file: string): Buffer {
  try {
    return file === '-' ? readStdin() : readFileSync(file);
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `cannot read ${file}: ${error instanceof Error ? error.message : error}`,
      'Specify a readable file, or - for stdin.',
    );
  }
}

const stdinRetryMs = 10;

/** Importing `node:process` makes a pipe non-blocking, and `readFileSync` then fails if the writer is the slower one. */
function readStdin(): Buffer {
  const chunks: Buffer[] = [];
  const buffer = Buffer.alloc(65_536);
  for (;;) {
    try {
      const length = readSync(0, buffer);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(buffer.subarray(0, length)));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // Windows reports the end of a pipe as an error.
      if (code === 'EOF') return Buffer.concat(chunks);
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stdinRetryMs);
    }
  }
}

/** Reads a file argument, or stdin for `-`, as UTF-8. */
export const readInputText = (file: string): string => readInputBytes(file).toString('utf8');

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

const unitSeconds: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86_400 };

/** Parses a duration such as `30m` or `1.5h` to seconds. Returns undefined unless it is positive. */
export function parseDuration(text: string): number | undefined {
  const [, amount, unit = ''] = /^(\d{1,7}(?:\.\d+)?)([smhd])$/.exec(text) ?? [];
  return Math.round(Number(amount) * (unitSeconds[unit] ?? 0)) || undefined;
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
