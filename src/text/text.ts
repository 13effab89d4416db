const esc = String.fromCharCode(0x1b);
const bel = String.fromCharCode(0x07);
const csi = String.fromCharCode(0x9b);
/** ECMA-48 sequences: colors and cursor movement (7-bit and 8-bit CSI), titles and links (OSC), and single escapes. */
const escapeSequences = new RegExp(
  `(?:${esc}\\[|${csi})[0-?]*[ -/]*[@-~]|${esc}\\][^${bel}${esc}]{0,500}(?:${bel}|${esc}\\\\)|${esc}[@-Z\\\\-_]`,
  'g',
);
const bidi = '\\u061c\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069';
/** Matches C0 controls except tab and line feed, DEL, C1 controls, and bidirectional formatting characters. */
export const controlCharacters: RegExp = new RegExp(`[\\u0000-\\u0008\\u000b-\\u001f\\u007f-\\u009f${bidi}]`, 'g');
/** Used for the fast path: most text has no control characters. */
const anyControlCharacter = new RegExp(controlCharacters.source);

/**
 * Removes escape sequences and control characters from untrusted text, keeping tabs and line feeds. Cluster and alert
 * text is printed next to approval prompts and must not be able to alter the terminal.
 */
export function sanitizeText(text: string): string {
  if (!anyControlCharacter.test(text)) return text;
  return text.replace(escapeSequences, '').replaceAll('\r\n', '\n').replace(controlCharacters, '');
}

/** Like `sanitizeText`, but also joins lines, so that a value cannot imitate a line of Mendgate's output. */
export const sanitizeLine = (text: string): string => sanitizeText(text).replace(/\s*[\n\u2028\u2029]\s*/g, ' ');

/**
 * Words that follow `token:`, `password:` and similar keys in error messages, as in `API_KEY: undefined`. Treating one
 * as a secret would redact every other occurrence of that word.
 */
const errorWords = [
  'parameter|undefined|required|unbound|missing|null|none|nil|empty|unset|true|false|value|field|variable|must|not|no|is|was|has',
  'invalid|expected|unexpected|expired|unknown|illegal|malformed|incorrect|mismatch|revoked|rejected|denied|refused|forbidden|unauthorized',
  'error|failed|failure|cannot|could|unable|timeout|timed|context|deadline|operation|permission|authentication|authorization|access',
  'request|response|status|connection|connect|dial|lookup|read|open|get|post|head|put|rpc|signature|illegal|decoding|parsing|EOF',
].join('|');
const errorWordPattern = new RegExp(String.raw`^(?:${errorWords}|\d{3})[.,;:!]?$`, 'i');

/** Whether a possible secret is only a common word from an error message or an HTTP status code. */
export const isCommonErrorWord = (text: string): boolean => errorWordPattern.test(text);

const ellipsis = '…';

/**
 * Truncates text to `maxLength` UTF-16 code units, including an ellipsis. It never splits a surrogate pair, because RFC
 * 8785 rejects lone surrogates.
 */
export function truncateText(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text.toWellFormed();
  if (maxLength <= ellipsis.length) return ellipsis.slice(0, Math.max(0, maxLength));
  const length = maxLength - ellipsis.length;
  const splitsPair = /[\ud800-\udbff]/.test(text.charAt(length - 1));
  return `${text.slice(0, splitsPair ? length - 1 : length).toWellFormed()}${ellipsis}`;
}

// Control characters can manipulate terminals, and bidirectional overrides can disguise text.
const unsafeCharacters = /(?![\t\n])\p{Cc}|[\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** Used for the fast path: most alert text is printable ASCII. */
const printableAscii = /^[ -~]*$/;

/** Converts untrusted text to one trimmed line of limited length, replacing unsafe characters with spaces. */
export function normalizeLine(text: string, maxLength: number): string {
  if (text.length <= maxLength && printableAscii.test(text)) return text.trim();
  // Slice first to avoid scanning huge inputs. The extra character lets `truncateText` detect the overflow.
  const prefix = text.slice(0, maxLength + 1);
  return truncateText(prefix.replace(/[\t\n]/g, ' ').replace(unsafeCharacters, ' '), maxLength).trim();
}

/** Like `normalizeLine`, but keeps line feeds and tabs. */
export function normalizeText(text: string, maxLength: number): string {
  if (text.length <= maxLength && printableAscii.test(text)) return text.trim();
  const prefix = text.replaceAll('\r\n', '\n').slice(0, maxLength + 1);
  return truncateText(prefix.replace(unsafeCharacters, ' '), maxLength).trim();
}

/** Ends a clause with a period, unless it already ends a sentence. */
export const addPeriod = (text: string): string =>
  /[.!?…]$/.test(text.trimEnd()) ? text.trimEnd() : `${text.trimEnd()}.`;

/** Joins the sentences that are present into a paragraph. */
export const joinSentences = (...sentences: (string | false | undefined)[]): string =>
  sentences.filter(Boolean).join(' ');

/** Makes the first letter uppercase. */
export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Turns a clause into a sentence. A first word that looks like a name, such as `web-1` or `pod/cart`, keeps its case. */
export const toSentence = (text: string): string =>
  addPeriod(text.replace(/^[a-z](?=[a-z]*(?:[,:]? |$))/, (letter) => letter.toUpperCase()));

/** Matches the characters that a terminal or browser would hide, or that would break or reorder a line. */
export const hiddenCharacters: RegExp = /((?:(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}])+)/gu;

/** Quotes a value as one word for bash and zsh. The result is a single line in which every character is visible. */
export function quoteShellWord(word: string): string {
  // In zsh, a word that starts with `=` stands for the path of a program.
  if (/^(?!=)[\w@%+=:,./-]+$/.test(word)) return word;
  const parts = word.split(hiddenCharacters).map((part, index) => (index % 2 ? escapeBytes(part) : quoteVisible(part)));
  return parts.join('') || "''";
}

function quoteVisible(text: string): string {
  if (text === '') return '';
  return text.includes("'") && !/["$`\\!]/.test(text) ? `"${text}"` : `'${text.replaceAll("'", "'\\''")}'`;
}

function escapeBytes(text: string): string {
  const bytes = [...new TextEncoder().encode(text)];
  return `$'${bytes.map((byte) => (byte === 10 ? '\\n' : `\\x${byte.toString(16).padStart(2, '0')}`)).join('')}'`;
}

/** Compiles a regular expression that Mendgate's code or its operator wrote. Input in it must have been escaped. */
export const compileTrustedPattern = (source: string, flags?: string): RegExp => new RegExp(source, flags);

/** Formats a count with its noun, such as `1 session`. */
export const formatCount = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Reduces a title to lowercase letters and digits, so that `DiskFull`, `disk-full` and "Disk full" are equal. */
export const foldTitle = (text: string): string => text.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');

/** Sorts items by how many words of their names occur in a text, most first. */
export function sortByLikeness<T>(items: readonly T[], text: string, getName: (item: T) => string): T[] {
  const toWords = (value: string) => new Set(value.toLowerCase().match(/[a-z\d]+/g));
  const words = toWords(text);
  return items
    .map((item) => ({ item, shared: [...toWords(getName(item))].filter((word) => words.has(word)).length }))
    .sort((a, b) => b.shared - a.shared)
    .map(({ item }) => item);
}

/** Like `text.matchAll(pattern)`, but faster if there is no match, because `matchAll` first copies the pattern. */
export const findMatches = (text: string, pattern: RegExp): Iterable<RegExpExecArray> =>
  text.search(pattern) < 0 ? [] : text.matchAll(pattern);
