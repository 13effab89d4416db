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
const latinCodePages = /^windows-125[047]$/;
const otherCodePages = /^(windows-(874|125[1356])|koi8-r|shift_jis|euc-jp|euc-kr|gb18030|big5)$/;
/** The detector gives at least this score for a byte order mark, for UTF-16 and for a declared charset. */
const certainScore = 0.9;
/** The score that a code page of another script needs. Accented Latin letters can resemble such a script. */
const minScores = { otherWords: 0.08, latinWords: 0.25 };
/** Latin code pages share most letters, so another one needs several letters and a lead over the Western one's score. */
const minLead = 1.5;
const minLetters = 4;
const sampleLength = 65_536;

/**
 * Turns the bytes of a file into text, without its byte order mark.
 *
 * @param encoding - The charset that is declared outside the bytes, as in a MIME header.
 * @throws EncodingError if the bytes are not text, or if their encoding is unknown or uncertain.
 */
export function decodeText(bytes: Uint8Array, encoding = detectEncoding(bytes)): string {
  if (encoding !== undefined && isSupported(encoding)) return new TextDecoder(encoding).decode(bytes);
  throw new EncodingError(
    'the file is binary, or its text encoding is uncertain. Save it as UTF-8 text ("CSV UTF-8" in Excel)',
  );
}

/** Like `decodeText`, for a part of a file or a log that is of use even with damage. It never throws. */
export function decodeLeniently(bytes: Uint8Array): string {
  const encoding = detectEncoding(bytes);
  return decodeText(bytes, encoding !== undefined && isSupported(encoding) ? encoding : 'utf-8');
}

/** Returns the label of the encoding of a text, or undefined if it is uncertain or the bytes are not text. */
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
  const ranked = rankEncodings(sample);
  const western = ranked.find(({ label }) => label === 'windows-1252')?.score ?? 0;
  return ranked.find(({ label, score }) => {
    if (otherCodePages.test(label)) return score >= (isLatin ? minScores.latinWords : minScores.otherWords);
    const isLeading = latinCodePages.test(label) && letters >= minLetters && score >= western * minLead;
    return isLatin && (isLeading || label === 'windows-1252');
  })?.label;
}

function rankEncodings(sample: Uint8Array | string): { label: string; score: number }[] {
  return detectAll(sample, { minimumThreshold: 0 }).flatMap(({ encoding, confidence }) => {
    const name = encoding?.toLowerCase();
    return name === undefined ? [] : [{ label: labels[name] ?? name, score: confidence }];
  });
}

function isSupported(encoding: string): boolean {
  try {
    return new TextDecoder(encoding).encoding !== '';
  } catch {
    return false;
  }
}

function count(text: string, pattern: RegExp): number {
  let matches = 0;
  while (pattern.test(text)) matches++;
  return matches;
}
