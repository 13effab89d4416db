// Removes the credentials that Mendgate sent from what a target returns. Both the core and the adapters use it.

import { mapChildren } from '../../contracts/common/json.ts';
import { mergeSpans, replaceSpans, type Span } from '../../text/spans.ts';

const placeholder = 'secret:redacted';
/** Masking shorter text would make the output unreadable. */
const minLength = 4;
/** A shorter part of an encoded value would match by chance. */
const minEncodedLength = 7;
const secretFields = /password|passphrase|token|secret|^private_?key$/i;
/** How often encodings may be nested, as in a URL in JSON in a JSON string. */
const maxDepth = 4;

const escapePattern = new RegExp(
  [
    // One character in percent-encoded UTF-8
    '%(?:[0-7][\\da-f]|[cd][\\da-f]%[89ab][\\da-f]|e[\\da-f](?:%[89ab][\\da-f]){2}|f[0-4](?:%[89ab][\\da-f]){3})',
    String.raw`\\(?:u[\da-f]{4}|x[\da-f]{2}|["'\\/bfnrt])`,
    '&(?:#\\d{1,7}|#x[\\da-f]{1,6}|amp|lt|gt|quot|apos|sol|plus|equals);',
    // Base64 and hex are often wrapped.
    '\\r?\\n(?=[\\w+/=-])',
  ].join('|'),
  'gi',
);
const incompleteEscape = /(?:%[89a-f][\da-f]){0,3}(?:%[\da-f]?)?$|\\{1,8}(?:[ux][\da-f]{0,3})?$|&#?\w{0,7}$/i;
const namedCharacters: Readonly<Record<string, string>> = {
  ...{ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", sol: '/', plus: '+', equals: '=' },
  ...{ b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' },
};

function decodeEscape(sequence: string): string {
  if (sequence.endsWith('\n')) return '';
  try {
    if (sequence.startsWith('%')) return decodeURIComponent(sequence);
    const [, hex, decimal, name = ''] = /^.(?:#?[ux]([\da-f]+)|#(\d+)|([^;]+))/i.exec(sequence) ?? [];
    if (hex === undefined && decimal === undefined) return namedCharacters[name.toLowerCase()] ?? name;
    return String.fromCodePoint(hex === undefined ? Number(decimal) : Number.parseInt(hex, 16));
  } catch {
    // The sequence is not a character.
    return sequence;
  }
}

/** A text after some rounds of decoding, and a function that maps its offsets to those of the original. */
interface Decoding {
  text: string;
  locate(index: number): number;
}

/** Returns a text and the result of each round of decoding. A `+` becomes a space, as in form encoding. */
function listDecodings(original: string): Decoding[] {
  const decodings: Decoding[] = [{ text: original, locate: (index) => index }];
  for (const { text, locate } of decodings) {
    if (decodings.length > maxDepth || text.search(escapePattern) < 0) break;
    const offsets = new Uint32Array(text.length + 1);
    let [length, read] = [0, 0];
    const decoded = text.replace(escapePattern, (sequence, index: number) => {
      const character = decodeEscape(sequence);
      while (read < index) offsets[length++] = read++;
      offsets.fill(index, length, length + character.length);
      length += character.length;
      read += sequence.length;
      return character;
    });
    while (read <= text.length) offsets[length++] = read++;
    decodings.push({ text: decoded, locate: (index) => locate(offsets[index] ?? text.length) });
  }
  return decodings.map(({ text, locate }) => ({ text: text.replaceAll('+', ' '), locate }));
}

/** Lists a value in hex, and in Base64 at each of the three offsets that it can have in a longer encoded text. */
function listBinaryEncodings(value: string): string[] {
  const bytes = [...new TextEncoder().encode(value)];
  const binary = bytes.map((byte) => String.fromCharCode(byte)).join('');
  const hex = bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
  // The first and last characters also depend on the neighboring bytes.
  const parts = [0, 1, 2].map((offset) =>
    btoa('\0'.repeat(offset) + binary).slice(
      Math.ceil((offset * 4) / 3),
      Math.floor(((offset + bytes.length) * 4) / 3),
    ),
  );
  const base64 = [btoa(binary), ...parts];
  const urlSafe = base64.map((text) => text.replaceAll('+', '-').replaceAll('/', '_'));
  return [hex, hex.toUpperCase(), ...base64, ...urlSafe].filter(({ length }) => length >= minEncodedLength);
}

/** Masks known credentials in any of these encodings: form, percent, JSON, HTML, Base64 and hex. */
export class CredentialMask {
  private readonly forms = new Set<string>();

  constructor(...values: (string | undefined)[]) {
    for (const value of values) if (value !== undefined) this.add(value);
  }

  /** Registers a value and, for a key file, each of its lines. */
  add(value: string): void {
    const trimmed = value.trim().toWellFormed();
    if (trimmed.length < minLength || this.forms.has(value)) return;
    const wholes = new Set([value, trimmed, encodeURIComponent(trimmed), JSON.stringify(trimmed).slice(1, -1)]);
    const lines = value.split(/\r?\n/).filter((line) => !line.startsWith('-----'));
    // A value may contain what looks like an escape, which decoding the output changes too.
    for (const form of [value, trimmed, ...lines, ...[...wholes].flatMap(listBinaryEncodings)])
      for (const { text } of listDecodings(form)) if (text.trim().length >= minLength) this.forms.add(text);
  }

  /** Registers the secret fields of a stored credential. */
  addSecret(secret: Readonly<Record<string, string | undefined>>): void {
    for (const [field, value] of Object.entries(secret)) if (value && secretFields.test(field)) this.add(value);
  }

  text(text: string): string {
    return this.forms.size === 0 ? text : replaceSpans(text, this.find(text), () => placeholder);
  }

  /** Masks every string value in a JSON document. */
  json<T>(value: T): T {
    return (typeof value === 'string' ? this.text(value) : mapChildren(value, (child) => this.json(child))) as T;
  }

  /** Masks a stream. Text that could be the start of a secret is held back until more arrives or the stream ends. */
  stream(emit: (text: string) => void): { write(chunk: string): void; end(): void } {
    let held = '';
    const release = (length: number) => {
      if (length > 0) emit(this.text(held.slice(0, length)));
      held = held.slice(length);
    };
    return {
      write: (chunk) => {
        held += chunk;
        release(this.findIncompleteSecret(held));
      },
      end: () => release(held.length),
    };
  }

  private find(original: string): Span[] {
    const spans: Span[] = [];
    for (const { text, locate } of listDecodings(original))
      for (const form of this.forms)
        for (let index = text.indexOf(form); index >= 0; index = text.indexOf(form, index + form.length))
          spans.push([locate(index), locate(index + form.length)]);
    return mergeSpans(spans);
  }

  /** Returns where a secret begins that the end of the text cuts off, or the length of the text. */
  private findIncompleteSecret(original: string): number {
    if (this.forms.size === 0) return original.length;
    let start = original.length;
    for (const { text, locate } of listDecodings(original)) {
      const end = text.length - (incompleteEscape.exec(text.slice(-20))?.[0].length ?? 0);
      start = Math.min(start, locate(end));
      for (const form of this.forms)
        for (let index = Math.max(0, end - form.length + 1); index < end; index++)
          if (text[index] === form[0] && form.startsWith(text.slice(index, end)))
            start = Math.min(start, locate(index));
    }
    return this.find(original).find(([from, to]) => from < start && start < to)?.[0] ?? start;
  }
}
