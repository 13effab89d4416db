import type * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { normalizeLine } from '../../../text/text.ts';

/** Formats a path in a payload, such as `alerts[3].labels.pod`. */
export function formatFieldPath(path: readonly PropertyKey[]): string {
  let text = '';
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`;
    else text += `${text === '' ? '' : '.'}${normalizeLine(String(part), 80)}`;
  }
  return text === '' ? '(whole body)' : normalizeLine(text, 300);
}

/** Builds an `InvalidInput` error that lists the first five invalid fields. */
export function toValidationError(error: z.ZodError, hint: string): MendgateError {
  const messages = error.issues
    .slice(0, 5)
    .map((issue) => `${formatFieldPath(issue.path)}: ${normalizeLine(issue.message, 200)}`);
  const remaining = error.issues.length - messages.length;
  const fields = error.issues.slice(0, 5).map((issue) => formatFieldPath(issue.path));
  return new MendgateError(
    'InvalidInput',
    messages.join('; ') + (remaining > 0 ? `; and ${remaining} more` : ''),
    hint,
    { fields },
  );
}

const [quote, backslash, comma, colon] = [0x22, 0x5c, 0x2c, 0x3a];
const isSpace = (code: number): boolean => code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
const endsScalar = (code: number): boolean =>
  isSpace(code) || code === comma || code === colon || code === 0x7d || code === 0x5d || code === quote;

interface Frame {
  /** The keys seen so far in an object. Undefined for an array. */
  keys: Set<string> | undefined;
  segment: string | number;
}

/**
 * Checks JSON text before parsing for excessive depth, too many values and duplicate keys, which parsers interpret
 * differently. Syntax errors are left to `JSON.parse`.
 *
 * @returns Whether a `__proto__` key occurs.
 */
function scanJson(text: string, limits: { depth: number; nodes: number }): { hasProtoKey: boolean } {
  const frames: Frame[] = [];
  let nodes = 0;
  let hasProtoKey = false;
  const count = () => {
    nodes += 1;
    if (nodes > limits.nodes)
      throw new MendgateError(
        'TooLarge',
        `the body contains more than ${limits.nodes} values`,
        `Send at most ${limits.nodes} JSON values per request (Alertmanager: max_alerts).`,
        { limit: 'nodes', max: limits.nodes },
      );
  };
  for (let index = 0; index < text.length;) {
    const code = text.charCodeAt(index);
    const frame = frames.at(-1);
    if (code === quote) {
      const end = findStringEnd(text, index);
      if (end === undefined) return { hasProtoKey };
      if (frame?.keys !== undefined && text.charCodeAt(skipWhitespace(text, end + 1)) === colon) {
        const name = unescapeKey(text.slice(index + 1, end));
        if (name === undefined) return { hasProtoKey };
        frame.segment = name;
        if (frame.keys.has(name)) throw duplicateKeyError(frames);
        frame.keys.add(name);
        hasProtoKey ||= name === '__proto__';
      } else count();
      index = end + 1;
    } else if (code === 0x7b || code === 0x5b) {
      count();
      frames.push({ keys: code === 0x7b ? new Set() : undefined, segment: 0 });
      if (frames.length > limits.depth)
        throw new MendgateError(
          'TooLarge',
          `the body is nested deeper than ${limits.depth} levels`,
          `Send JSON of at most ${limits.depth} levels.`,
          { limit: 'depth', max: limits.depth },
        );
      index += 1;
    } else if (code === 0x7d || code === 0x5d) {
      frames.pop();
      index += 1;
    } else if (code === comma || code === colon || isSpace(code)) {
      if (code === comma && typeof frame?.segment === 'number' && frame.keys === undefined) frame.segment += 1;
      index += 1;
    } else {
      count();
      index += 1;
      while (index < text.length && !endsScalar(text.charCodeAt(index))) index += 1;
    }
  }
  return { hasProtoKey };
}

function duplicateKeyError(frames: readonly Frame[]): MendgateError {
  const field = formatFieldPath(frames.map((frame) => frame.segment));
  return new MendgateError('InvalidInput', `${field}: duplicate key`, `Send ${field} once.`, {
    fields: [field],
  });
}

/** Returns the index of the closing quote: the first one that is not preceded by an odd number of backslashes. */
function findStringEnd(text: string, from: number): number | undefined {
  for (let end = text.indexOf('"', from + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (before > from && text.charCodeAt(before) === backslash) before -= 1;
    if ((end - 1 - before) % 2 === 0) return end;
  }
  return undefined;
}

function skipWhitespace(text: string, from: number): number {
  let index = from;
  while (index < text.length && isSpace(text.charCodeAt(index))) index += 1;
  return index;
}

/** Decodes escapes, so that different spellings of a key count as duplicates. */
function unescapeKey(raw: string): string | undefined {
  if (!raw.includes('\\')) return raw;
  try {
    return JSON.parse(`"${raw}"`) as string;
  } catch {
    return undefined;
  }
}

/**
 * Parses JSON from an untrusted source. It skips a byte order mark, drops `__proto__` keys to prevent prototype
 * pollution, and replaces lone surrogates with U+FFFD so that the result can be hashed (RFC 8785).
 *
 * @throws MendgateError `TooLarge` if a limit is exceeded, or `InvalidInput` for invalid UTF-8, invalid JSON or
 * duplicate keys.
 */
export function parseUntrustedJson(
  bytes: Uint8Array,
  limits: { bytes: number; depth: number; nodes: number },
): unknown {
  if (bytes.length > limits.bytes)
    throw new MendgateError(
      'TooLarge',
      `the body is ${bytes.length} bytes, but the limit is ${limits.bytes}`,
      `Send at most ${limits.bytes} bytes per request (Alertmanager: max_alerts).`,
      { limit: 'bytes', max: limits.bytes, actual: bytes.length },
    );
  const text = decodeUtf8(bytes);
  const { hasProtoKey } = scanJson(text, limits);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw toSyntaxError(text, error);
  }
  return hasProtoKey || /\\u[dD][89a-fA-F]/.test(text) ? sanitizeJson(value) : value;
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new MendgateError('InvalidInput', '(whole body): not UTF-8', 'Send JSON in UTF-8.', {
      fields: ['(whole body)'],
    });
  }
}

function toSyntaxError(text: string, error: unknown): MendgateError {
  const position = /position (\d+)/.exec(error instanceof Error ? error.message : '')?.[1];
  // The native error message quotes the body. Report only the position, because this message is logged.
  const problem = text.trim() === '' ? 'empty' : `not JSON${position === undefined ? '' : ` (character ${position})`}`;
  return new MendgateError('InvalidInput', `(whole body): ${problem}`, 'Send one JSON document (RFC 8259).', {
    fields: ['(whole body)'],
  });
}

function sanitizeJson(value: unknown): unknown {
  if (typeof value === 'string') return value.toWellFormed();
  if (Array.isArray(value)) return value.map(sanitizeJson);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([name]) => name !== '__proto__');
  return Object.fromEntries(entries.map(([name, child]) => [name.toWellFormed(), sanitizeJson(child)]));
}
