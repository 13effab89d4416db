// Tells identifiers that are made of words from random strings. It judges mostly by spelling.

import { isCommonErrorWord } from '../../../../text/text.ts';

/** Technical terms that contain digits. */
const termPattern =
  /x(?:m[nsx]|ss)\d{1,10}[kmg]?|sha\d{1,3}|md5|argon2(?:id?|d)?|pbkdf2|(?:ed|x)25519|secp\d{3}[kr]1|(?:aes|rsa|[ehr]s)\d{3,4}|crc32|base\d\d|utf\d\d?(?:mb\d)?|(?:u?int|float)\d\d?|x509|x86|(?:amd|arm|aarch|win)\d\d|(?:ipv?|inet|tcp|udp)[46]|http\d\d?|(?:tls|ssl)v?\d\d?|oauth2|route53|ec2|s3|g1|h2|c3p0|k[38]s|4j2?|i18n|l10n|e2e|pkcs\d\d?|iso\d{4}|rfc\d{3,4}|v\d\d?(?:(?:alpha|beta)\d)?/gi;

/** Shorter terms also occur by chance, and where a digit replaces a letter, as `s3` does in `s3cret`. */
const minDistinctTerm = 4;

/** Replaces each technical term. The default removes its digits. A short term must end its word. */
export const withoutTerms = (text: string, replace = (term: string) => term.replace(/\d/g, '')): string =>
  text.replace(termPattern, (term, index: number) =>
    (term.length < minDistinctTerm ? /[a-z\d]/ : /\d/).test(text.charAt(index + term.length)) ? term : replace(term),
  );

/** The consonants that can start and end an English syllable. */
const onset = '(?:[bcfgp][lr]|[dtw]r|[cpstw]h|[ct]hr|s(?:[cpt]r?|ch|pl|[klmnw])|tw|s?q(?=u)|[^aeiouyqx])?';
const coda = '(?:[lmnr]?(?:[bcdfgklmnptx]|t?ch|[gpst]h)?|[cfpsx]t|ght|[cs]k|ff|ss|w[ln]?)s?';
const unspeakable = new RegExp(
  `^(?!${onset}[aeiouy])|[aeiouy](?![aeiouy]|${coda}(?:$|${onset}[aeiouy]))|[aeiou]{4}|[aiuy]{3}`,
);

/** Whether letters form English syllables. A compound such as `callbackhandler` does too. */
const isPronounceable = (word: string): boolean => word.length <= 30 && !unspeakable.test(word.toLowerCase());

/** Splits letters where the case changes, as in `HTTP`, `Cookie`. */
export const splitWords = (text: string): string[] => text.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? [];

/** Whether words make up at least half of the letters, and the rest is at most two abbreviations. */
function isMostlyWords(parts: readonly string[]): boolean {
  const isWord = (part: string) => /.[a-z]/.test(part) && isPronounceable(part);
  const abbreviations = parts.filter((part) => !isWord(part));
  // Random letters often form words of two letters.
  const words = parts.filter((part) => part.length > 2 && isWord(part));
  return (
    abbreviations.length <= 2 &&
    abbreviations.every((part) => part.length <= (/[a-z]/.test(part) ? 4 : 5)) &&
    2 * words.join('').length >= parts.join('').length
  );
}

/** Whether a value is the name of an option that has an abbreviation or a term, such as `ClientIP` or `HmacSHA256`. */
export function isOptionName(value: string): boolean {
  // A long term counts as a word. A short one counts as an abbreviation if it starts with a capital, as in `S3Bucket`.
  const rest = withoutTerms(value, (term) => (term.length < minDistinctTerm ? term.replace(/^[A-Z].*/, 'Xx') : 'Term'));
  if (!/^[A-Za-z]{1,60}\d?$/.test(rest)) return false;
  const parts = splitWords(rest);
  return parts.every((part) => part.length > 1) && isMostlyWords(parts);
}

/** Whether a segment has two or three small numbers, and long words make up half of it, like `getTop10ProductsV2`. */
function isNumberedName(segment: string): boolean {
  if (!/^(?:[A-Za-z_.-]{1,40}\d{1,3}){2,3}(?:[A-Za-z_.-]{1,40})?$/.test(segment)) return false;
  const parts = splitWords(segment);
  const words = parts.filter((part) => /.[a-z]{4}/.test(part) && isPronounceable(part));
  return (
    /[a-z][A-Z]/.test(segment) && 2 * words.join('').length >= segment.replace(/\d/g, '').length && isMostlyWords(parts)
  );
}

/**
 * Whether a segment of a path is very short, a version, or words with small numbers, like `text2speech`.
 * Passwords have the last form too, so it is accepted only in a path, where a secret is usually generated.
 */
export function isRouteSegment(segment: string): boolean {
  if (/^(?:[A-Za-z\d]{0,3}|v\d{1,8})$/.test(segment)) return true;
  const [, before, after = ''] = /^([A-Za-z_.-]{0,60})(?:\d{1,3}([A-Za-z_.-]{0,60}))?[*$]{0,2}$/.exec(segment) ?? [];
  if (/^[\da-f]+$/i.test(segment)) return false;
  if (before === undefined) return isNumberedName(segment);
  // The letter after the number can be part of an abbreviation, as in `b2bportal`.
  return [after, after.replace(/^[a-z](?=[a-z]{5})/, '')].some((rest) =>
    isMostlyWords(splitWords(`${before} ${rest}`)),
  );
}

/** Whether a name says that it is that of an HTTP client, as `MJ12bot` and `360Spider` do. */
export const isClientName = (name: string): boolean =>
  /^[A-Za-z]{0,12}\d{1,3}(?:[A-Z][a-z]{2,12})?(?:bot|spider|crawler|fetcher|scanner|scraper|indexer|agent)$/.test(
    name.replace(/[A-Z][a-z]+$/, (word) => word.toLowerCase()),
  );

/** Words of grammar, and those that messages use near the name of a credential. */
const sentenceWords = new Set(
  `a an the this that it its and or but if as at by for from in into of on to via with without after before since until
  while when because than then so too only also still yet again all any both either each one more less are be been were
  do does did don doesn didn isn wasn can may will would should have had you your we please try check see set use run
  found given sent got bad wrong weak short long old new stale blank absent present valid corrupt full busy down ok exist exists
  match matches contain contains need needs requires expires fails differs exceeds lacks seems looks appears
  reset change update refresh fetch load parse verify retry exit abort grant login auth hash length size limit format
  type name file path header policy rules check prompt input entry store cache vault manager provider server service
  client user account role scope issuer audience expiry lease lookup chain pair ring bucket endpoint backend volume
  mount data config env environment argument option flag property key keys token secret password credentials id ids
  version method mode plugin support count quota rate usage exchange renewal review helper source sync mismatch
  characters bytes seconds days ago command called nicht ist für fehlgeschlagen ungültig falsch de para es est pour
  invalide incorrecta incorrecto inválida inválido`.split(/\s+/),
);

/** Whether a word is more likely to continue a sentence than to be a password. */
export function isSentenceWord(text: string): boolean {
  const word = text.toLowerCase().replace(/(?:'t)?[.,;:!?]?$/, '');
  return (
    sentenceWords.has(word) ||
    isCommonErrorWord(word) ||
    /^[a-z]{2,}(?:[^e]ed|ing|[st]ions?|ity|[ai]ble|[^f]ly)$/.test(word)
  );
}
