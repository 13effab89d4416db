import { shortenAround } from '../../../text/excerpt.ts';
import { orderedSignatures } from './signatures/registry.ts';

/** Bounds the work for a huge line. */
const maxSearchedChars = 4000;
/** The part of an ARN before the name of its resource. */
const arnPrefix = /\barn:aws[\w-]{0,20}:[\w-]{1,40}:[\w-]{0,30}:\d{12}:/g;

/** Shortens an error for a reader to at most `maxLength` characters. ARNs lose their prefixes before any word is left out. */
export const shortenQuote = (text: string, maxLength: number): string =>
  shortenError(text.length > maxLength ? text.replace(arnPrefix, '') : text, maxLength);

/** Shortens an error to at most `maxLength` characters, and keeps the phrase by which diagnosis recognizes it. */
export function shortenError(text: string, maxLength: number): string {
  const short = shortenAround(text, maxLength);
  if (text.length <= maxLength) return short;
  const searched = text.slice(0, maxSearchedChars);
  const regex = orderedSignatures.find((signature) => signature.regex.test(searched))?.regex;
  const phrase = regex && !regex.test(short) && regex.exec(searched)?.[0];
  return phrase ? shortenAround(text, maxLength, phrase.split(' ')) : short;
}
