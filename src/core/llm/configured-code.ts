// An explanation may repeat a command that a workload is configured with. It is recognized despite other quoting.
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { Configuration } from './unknown-names.ts';

/** Removes the quotes and the punctuation of JSON, so that a command line equals the list of its arguments. */
const toWords = (text: string): string => (text.toLowerCase().match(/[^\s"'`,;[\]{}()]+|[`;()]/g) ?? []).join(' ');

/** Lists the whole values in JSON. A container's `command` and `args` are one value. */
function listValues(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  if (Array.isArray(value)) return value.flatMap(listValues);
  const { command, args, ...others } = asRecord(value);
  const parts = listValues([command ?? [], args ?? []]);
  // The last argument can be a whole script.
  return [parts.join(' '), ...parts.slice(-1), ...listValues(Object.values(others))];
}

const getWholeValues = memoizeByObject(({ value }: Configuration) => new Set(listValues(value).map(toWords)));

/** Whether code is a whole configured value. A part of a command can do more harm, for example without `--dry-run`. */
export const isConfiguredCode = (code: string, configuration: Configuration): boolean =>
  getWholeValues(configuration).has(toWords(code));
