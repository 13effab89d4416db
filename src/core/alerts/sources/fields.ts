import { MendgateError } from '../../../contracts/common/errors.ts';
import { isContainer } from '../../../contracts/common/json.ts';
import { type Instant, toInstant } from '../../../contracts/common/time.ts';
import { normalizeLine } from '../../../text/text.ts';
import { foldName } from '../labels.ts';
import { alertLimits, parseAlertTime } from '../normalize.ts';

const hint = 'Correct the listed fields and retry.';

/** A template variable that the sender did not replace: `$HOSTNAME`, `$TAGS[env]`, `{Tags}` or `{{ state }}`. */
const placeholder = /^(\$[A-Z_]+(\[[^\]]*\])?|\{[A-Z]\w+\}|\{\{[^{}]*\}\})$/;

/**
 * Reads a vendor's payload. Many are rendered from templates that users edit, so names match regardless of case and
 * punctuation, numbers and strings are interchangeable, and an optional field of the wrong type counts as missing.
 *
 * Methods take alternative dotted paths and use the first that has a value.
 */
export class Fields {
  readonly value: unknown;
  readonly #path: string;
  #children: Map<string, Fields> | undefined;

  constructor(value: unknown, path = '') {
    this.value = value;
    this.#path = path;
  }

  /** Returns a nested object or array. If there is none, the result has no fields. */
  at(...paths: string[]): Fields {
    const found = paths.map((path) => this.#get(path)).find((child) => isContainer(child?.value));
    return found ?? new Fields(undefined, `${this.#path}${paths[0]}.`);
  }

  /** Whether there is a nested object or array. */
  has(...paths: string[]): boolean {
    return this.at(...paths).value !== undefined;
  }

  /** Returns the elements of an array. */
  list(...paths: string[]): Fields[] {
    const parent = this.at(...paths);
    if (!Array.isArray(parent.value)) return [];
    return parent.value.map((item, index) => new Fields(item, `${parent.#path}${index}.`));
  }

  /** Returns a scalar as text. */
  text(...paths: string[]): string | undefined {
    return paths.map((path) => toText(this.#get(path)?.value)).find(Boolean);
  }

  /** @throws MendgateError `InvalidInput` if the field is missing. */
  required(...paths: string[]): string {
    return this.text(...paths) ?? this.reject(paths[0] ?? '', 'is required');
  }

  /**
   * Translates a required enumeration.
   *
   * @param choices - Keyed in lowercase, without punctuation.
   * @throws MendgateError `InvalidInput` if the field is missing or has another value.
   */
  choice<T>(choices: Readonly<Record<string, T>>, ...paths: string[]): T {
    const choice = lookUp(choices, this.required(...paths));
    const path = paths.find((candidate) => this.text(candidate)) ?? '';
    return choice ?? this.reject(path, `must be one of ${Object.keys(choices).join(', ')}`);
  }

  /** Reads an RFC 3339 time, or a Unix time in any unit from seconds to nanoseconds. */
  time(...paths: string[]): Instant | undefined {
    return paths.map((path) => parseTime(this.text(path))).find(Boolean);
  }

  /** Merges the tags at all of the paths, later ones winning. See `parseTags` for the formats. */
  tags(...paths: string[]): Record<string, string> {
    return Object.assign({}, ...paths.map((path) => parseTags(this.#get(path)?.value)));
  }

  /** @throws MendgateError `InvalidInput`, naming the field. */
  reject(path: string, problem: string): never {
    const field = normalizeLine(this.#path + path, 300);
    throw new MendgateError('InvalidInput', `${field}: ${problem}`, hint, { fields: [field] });
  }

  #get(path: string): Fields | undefined {
    if (!isContainer(this.value)) return undefined;
    this.#children ??= new Map(
      Object.entries(this.value).map(([key, child]) => [foldName(key), new Fields(child, `${this.#path}${key}.`)]),
    );
    const [name = '', ...rest] = path.split('.');
    const child = this.#children.get(foldName(name));
    return child && rest.length > 0 ? child.#get(rest.join('.')) : child;
  }
}

/** Looks up untrusted text in a table that is keyed in lowercase, without punctuation. */
export function lookUp<T>(table: Readonly<Record<string, T>>, text = ''): T | undefined {
  const key = foldName(text);
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

/** Returns a scalar as text, unless it is empty or a template variable. */
export function toText(value: unknown): string | undefined {
  if (value === undefined || typeof value === 'object') return undefined;
  const text = String(value).trim();
  return text === '' || text === 'null' || placeholder.test(text) ? undefined : text;
}

function parseTime(text = ''): Instant | undefined {
  // Unix times from 2001 to 2286 have ten digits of seconds.
  const [, seconds, fraction = ''] = /^([1-9]\d{9})(\.\d+|(?:\d{3}){0,3})$/.exec(text) ?? [];
  if (seconds === undefined) return parseAlertTime(text);
  return toInstant(Number(seconds + fraction.replace('.', '').padEnd(3, '0').slice(0, 3)));
}

/**
 * Reads tags from an object, comma-separated text, or a list of `key:value`, `[key, value]` or `{ key, value }`.
 * A key with several values identifies nothing, so they are stored under `<key>.values`. Tags without a value are
 * listed under `tags`.
 */
export function parseTags(tags: unknown): Record<string, string> {
  const valuesByKey = new Map<string, Set<string>>();
  for (const [key, raw] of listTags(tags)) {
    const values = valuesByKey.get(key) ?? new Set();
    for (const text of [raw].flat().map(toText)) if (text) values.add(text);
    if (values.size > 0) valuesByKey.set(key, values);
  }
  return Object.fromEntries(
    [...valuesByKey].map(([key, values]) => [
      values.size > 1 && key !== 'tags' ? `${key}.values` : key,
      [...values].sort().join(','),
    ]),
  );
}

function listTags(tags: unknown): [string, unknown][] {
  const items = typeof tags === 'string' ? tags.split(',', alertLimits.tags) : tags;
  if (Array.isArray(items)) return items.slice(0, alertLimits.tags).map(parseTag);
  return isContainer(items) ? Object.entries(items).slice(0, alertLimits.tags) : [];
}

function parseTag(tag: unknown): [string, unknown] {
  if (isContainer(tag)) {
    const fields = new Fields(tag);
    return [fields.text('key', 'name', '0') ?? 'tags', fields.text('value', '1')];
  }
  // Dynatrace prefixes imported tags with their origin, as in [Kubernetes]app:cart.
  const [, key, value] = /^(?:\[\w+\])?([^:=]+)[:=](.+)$/s.exec(toText(tag) ?? '') ?? [];
  return key === undefined ? ['tags', tag] : [key.trim(), value];
}
