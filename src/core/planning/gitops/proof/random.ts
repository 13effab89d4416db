// Tells the changes of an edit from those of every rendering, such as generated passwords, certificates and times.
import { isRecord } from '../../../../contracts/common/json.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';

/** Two generated keys can share lines by chance, and can have different numbers of lines. */
const pemBody = /(?<=-----BEGIN [A-Z ]{1,40}-----)[\sA-Za-z0-9+/=\\]+/g;

const splitLines = (text: string): string[] =>
  text.replace(pemBody, (body) => ` ${body.replace(/[\s=]/g, '')} `).split('\n');
const splitWords = (line: string): string[] => line.match(/[^\s"',;=&@]+/g) ?? [];

/**
 * Whether an edited value differs from the original only in the parts that also differ without the edit.
 *
 * @param again - The value in a second rendering without the edit.
 */
export function isRandomChange(before: unknown, after: unknown, again: unknown): boolean {
  if (isJsonEqual(before, after)) return true;
  if (isJsonEqual(before, again)) return false;
  if (Array.isArray(before) && Array.isArray(after) && Array.isArray(again))
    return isRandomList(before, after, again, isRandomChange);
  if (isRecord(before) && isRecord(after) && isRecord(again))
    return Object.keys({ ...before, ...after }).every((key) => isRandomChange(before[key], after[key], again[key]));
  if (typeof before === 'string' && typeof after === 'string' && typeof again === 'string') {
    const isEncoded = [before, after, again].every(isEncodedText);
    const read = (text: string) => splitLines(isEncoded ? decodeBase64(text) : text);
    return isRandomList(read(before), read(after), read(again), isRandomLine);
  }
  // A random string without quotes can be read as a number.
  return [before, after, again].every((value) => value !== undefined && typeof value !== 'object');
}

function isRandomList<T>(
  before: T[],
  after: T[],
  again: T[],
  isRandom: (before: T, after: T, again: T) => boolean,
): boolean {
  if (before.length !== after.length || before.length !== again.length) return false;
  // Helm's `keys` and `values` return their results in a random order.
  const sort = (list: T[]) => list.map((item) => JSON.stringify(item)).sort();
  if (isJsonEqual(sort(before), sort(again))) return isJsonEqual(sort(before), sort(after));
  return before.every((item, index) => isRandom(item, after[index] as T, again[index] as T));
}

/** A random value can contain separators, so only the order of the constant words is known, and not their positions. */
function isRandomLine(before: string, after: string, again: string): boolean {
  if (before === again) return before === after;
  const repeated = new Set(splitWords(again));
  const constant = new Set(splitWords(before).filter((word) => repeated.has(word)));
  const listConstantWords = (line: string) => splitWords(line).filter((word) => constant.has(word));
  return isJsonEqual(listConstantWords(before), listConstantWords(after));
}

const decodeBase64 = (text: string): string => Buffer.from(text, 'base64').toString();

/** Whether a value is base64 of UTF-8 text, as the files in a Secret are. */
const isEncodedText = (text: string): boolean =>
  /^[A-Za-z0-9+/]{8,}={0,2}$/.test(text) && !decodeBase64(text).includes('\uFFFD');
