import { detectAll } from 'jschardet';

/** A file is not text, or its encoding is uncertain. The message says how to save the file. */
export class EncodingError extends Error {
  override name = 'EncodingError';
}

/** The detector's names that are not labels of the Encoding Standard. */
const labels: Readonly<Record<string, string>> = {
  'utf-8-sig': 'utf-8',
  'utf-16-le': 'utf-16le',
  'utf-16-be': 'utf-16be',
  cp874: 'windows-874',
  cp932: 'shift_jis',
  cp949: 'euc-kr',
};
const western = 'windows-1252';
const otherLatinPages = ['windows-1250', 'windows-1254', 'windows-1257'];
const otherScriptPages = /^(windows-(874|125[1356])|koi8-r)$/;
const multiBytePages = /^(shift_jis|euc-jp|euc-kr|gb18030|big5)$/;
/** The detector gives at least this score for a byte order mark, for UTF-16 and for a declared charset. */
const certainScore = 0.9;
/** The score that a code page needs. An accented letter and the next one can resemble a multi-byte character. */
const minScores = { otherScript: 0.08, multiByteInLatinWords: 0.25, otherLatin: 0.03 };
/** Latin code pages share most letters, so another one needs a lead over the Western one's score. */
const minLeads = { toDoubt: 1.25, toRead: 1.5 };
/** Another Latin code page must read this many letters differently. Fewer cannot show that it is right. */
const minLetters = 3;
/** What the wrong Latin code page makes of letters: rare signs, capitals or symbols in a word, and Mac Roman's é and ó. */
const misreadLetter = /[\p{Cc}ƒ†‡ˆŸ]|Ž[a-z]|—n\b|\p{Ll}(?:(?![A-Z])\p{Lu}|[‚„”™¡-¬¯-³¸-¿]+\p{Ll})/gu;
const sampleLength = 65_536;

interface DecodeOptions {
  /** The encoding, if the caller knows it or shows its guess to the user. By default, no code page is guessed. */
  encoding?: string | undefined;
  /** Turns an invalid byte into U+FFFD. */
  allowsDamage?: boolean | undefined;
}

/**
 * Turns the bytes of a file into text, without its byte order mark.
 *
 * @throws EncodingError if the bytes are not text, or if their encoding is unknown or uncertain.
 */
export function decodeText(bytes: Uint8Array, { encoding, allowsDamage }: DecodeOptions = {}): string {
  const text = tryDecode(bytes, encoding ?? findCertainEncoding(bytes), !allowsDamage);
  if (text !== undefined) return text;
  throw new EncodingError(
    'the file is binary, or its text encoding is uncertain. Save it as UTF-8 text ("CSV UTF-8" in Excel)',
  );
}

/** Like `decodeText`, for a part of a file or a log that is of use even with damage. It never throws. */
export const decodeLeniently = (bytes: Uint8Array): string =>
  tryDecode(bytes, detectEncoding(bytes), false) ?? new TextDecoder().decode(bytes);

/** Like `detectEncoding`, but accepts a code page only if all Latin ones agree on the text, as they do on é and ü. */
export function findCertainEncoding(bytes: Uint8Array): string | undefined {
  const encoding = detectEncoding(bytes);
  if (encoding === undefined || encoding.startsWith('utf-')) return encoding;
  const readings = new Set([encoding, western, ...otherLatinPages].map((label) => tryDecode(bytes, label, true)));
  return readings.size === 1 ? encoding : undefined;
}

/** Returns the label of the likely encoding of a text, or undefined if none stands out or the bytes are not text. */
export function detectEncoding(bytes: Uint8Array): string | undefined {
  const text = new TextDecoder().decode(bytes);
  // An escape character before a bracket starts a color in a log.
  const start = text.slice(0, sampleLength);
  const hasControls = count(start, /(?!\s)\p{Cc}(?!\[)/gu) > start.length / 50;
  const damaged = count(text, /\ufffd/g);
  // The detector rules out UTF-8 for one invalid byte, which logs often have.
  if (!hasControls && (damaged === 0 || damaged <= count(text, /[\u0080-\ufffc]/g))) return 'utf-8';
  return detectOtherEncoding(bytes) ?? (!hasControls && damaged < text.length / 1000 ? 'utf-8' : undefined);
}

function detectOtherEncoding(bytes: Uint8Array): string | undefined {
  const [marked] = rankEncodings(bytes.subarray(0, sampleLength));
  if (marked === undefined) return undefined;
  // Without a byte order mark, a few zero bytes make the detector take binary data for UTF-16.
  const isSparse = /^utf-16[lb]e$/.test(marked.label) && bytes.filter((byte) => byte === 0).length < bytes.length / 4;
  if (isSparse) return undefined;
  if (marked.score >= certainScore && marked.label !== 'ascii' && marked.label !== 'utf-8')
    return marked.label === 'utf-16' ? (bytes[0] === 0xfe ? 'utf-16be' : 'utf-16le') : marked.label;
  // ASCII says nothing about the encoding, and would outweigh a few words in another language.
  const words = new TextDecoder('utf-16le')
    .decode(new Uint16Array(bytes))
    .match(/[!-~]{0,12}[\x80-\xff][!-\xff]{0,80}/g);
  const sample = words?.join(' ').slice(0, sampleLength) ?? '';
  const letters = count(sample, /[\x80-\xff]/g);
  // Other scripts have whole words of bytes outside ASCII, while Latin ones have single accented letters.
  const isLatin = count(sample, /[\x81-\x90\xa1-\xff](?=[\x81-\x90\xa1-\xff]{2})/g) * 8 < letters;
  if (isLatin) return detectLatinEncoding(sample, letters);
  return rankEncodings(sample).find(
    ({ label, score }) =>
      (otherScriptPages.test(label) || multiBytePages.test(label)) && score >= minScores.otherScript,
  )?.label;
}

/** Text is Western, unless a code page that reads it differently fits better, or the result has misread letters. */
function detectLatinEncoding(sample: string, letters: number): string | undefined {
  const bytes = Uint8Array.from(sample, (byte) => byte.charCodeAt(0));
  const ranked = rankEncodings(bytes);
  const [first] = ranked;
  if (first && multiBytePages.test(first.label) && first.score >= minScores.multiByteInLatinWords) return first.label;
  const westernScore = ranked.find(({ label }) => label === western)?.score ?? 0;
  const westernText = new TextDecoder(western).decode(bytes);
  const countChanges = (label: string) =>
    [...new TextDecoder(label).decode(bytes)].filter((letter, index) => letter !== westernText[index]).length;
  const minScore = Math.max(westernScore * minLeads.toDoubt, minScores.otherLatin);
  const rival = ranked.find(
    ({ label, score }) => otherLatinPages.includes(label) && score >= minScore && countChanges(label) > 0,
  );
  if (rival && (countChanges(rival.label) < minLetters || rival.score < westernScore * minLeads.toRead))
    return undefined;
  const label = rival?.label ?? western;
  const text = new TextDecoder(label).decode(bytes);
  // Turkish and Baltic letters become Icelandic ones, but real Icelandic also has acute accents.
  if (/[ðþ]/i.test(text) && !/[áéíóú]/i.test(text)) return undefined;
  return count(text, misreadLetter) * 10 < letters ? label : undefined;
}

function rankEncodings(sample: Uint8Array | string): { label: string; score: number }[] {
  return detectAll(sample, { minimumThreshold: 0 }).flatMap(({ encoding, confidence }) => {
    const name = encoding?.toLowerCase();
    return name === undefined ? [] : [{ label: labels[name] ?? name, score: confidence }];
  });
}

function tryDecode(bytes: Uint8Array, encoding: string | undefined, fatal: boolean): string | undefined {
  try {
    return encoding === undefined ? undefined : new TextDecoder(encoding, { fatal }).decode(bytes);
  } catch {
    return undefined;
  }
}

function count(text: string, pattern: RegExp): number {
  let matches = 0;
  while (pattern.test(text)) matches++;
  return matches;
}
