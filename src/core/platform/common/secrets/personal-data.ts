// Finds personal data by its checksum or structure. What has neither is found only after its name.
import type { Span } from '../../../../text/spans.ts';
import { compileTrustedPattern, findMatches } from '../../../../text/text.ts';
import { findOwnPatterns } from './own-patterns.ts';

/** Checks the last digit of a card number. See ISO/IEC 7812-1, annex B. */
function passesLuhn(number: string): boolean {
  const digits = [...number.replace(gaps, '')].reverse().map(Number);
  const sum = digits.reduce((total, digit, index) => total + (index % 2 ? (2 * digit) % 9 || digit : digit), 0);
  return sum % 10 === 0;
}

/** Checks the two digits after the country of an IBAN. See ISO 13616-1 and MOD 97-10 in ISO/IEC 7064. */
function isIban(text: string): boolean {
  const iban = text.replace(gaps, '');
  // One hexadecimal ID in 97 would pass.
  if (iban.length < 15 || iban.length > 34 || /^[A-F]{2}\d+[A-F][\dA-F]*$/i.test(iban)) return false;
  const values = [...iban.slice(4), ...iban.slice(0, 4)].map((character) => Number.parseInt(character, 36));
  return values.reduce((rest, value) => (rest * (value < 10 ? 10 : 100) + value) % 97, 0) === 1;
}

/** Matches unless one of these characters precedes. The end of an escape such as `\n` or `%20` does not count. */
const notAfter = (characters: string) => String.raw`(?<![${characters}](?<!\\[nrt]|%[\dA-F]{2}))`;
/** Separates the groups of a number, also in formatted text and in a URL. */
const gap = String.raw`(?:[ \u00a0+-]|%20)`;
const gaps = compileTrustedPattern(gap, 'g');
/** In lower case, only digits may follow the country, because generated names have the same form otherwise. */
const ibanForm = compileTrustedPattern(
  String.raw`${notAfter('A-Za-z0-9')}(?:[A-Z]{2}\d\d(?:[A-Z\d]{11,30}|(?:${gap}[A-Z\d]{4}){2,7}(?:${gap}[A-Z\d]{1,3})?)|[a-z]{2}\d{16,28})(?![A-Za-z\d])`,
  'g',
);
/** The prefixes of the card networks exclude Unix timestamps, of which one in ten passes the check. */
const cardNumber = compileTrustedPattern(
  String.raw`${notAfter('A-Za-z0-9_-')}(?<!\d\.)(?:(?:[3-6]\d|2[2-7])\d\d(${gap}?)\d{4}\1\d{4}\1\d{4}(?:\d{3})?|3\d{3}(${gap}?)\d{6}\2\d{4,5})(?![\w-]|\.\d)`,
  'g',
);
/** The Social Security Administration issues no number with a group of zeros, or that starts with 666 or 9. */
const socialSecurityNumber = compileTrustedPattern(
  String.raw`${notAfter('A-Za-z0-9-')}(?!000|666|9)\d{3}-(?!00)\d\d-(?!0000)\d{4}(?![\w-])`,
  'g',
);
const namedNumber =
  /(?:cv[vc]2?|security[ _-]?code)[\\"' :=>]{1,8}(\d{3,4})(?![\w-]|\.\d)|(?:ssn|social[ _-]?security)(?:[ _-]?n\w{1,5})?[\\"' :=>]{1,8}(\d{3} ?\d\d ?\d{4})(?![\w-])/dgi;
/** E.164, also with separators. It excludes offsets from UTC, sums, and the monotonic times that Go prints. */
const phoneNumber = compileTrustedPattern(
  String.raw`${notAfter('A-Za-z0-9_+')}(?:\+|%2B)(?:[1-9]\d{9,14}|[1-9]\d{0,2}(?:[ .-]?\(\d{1,4}\) ?\d{0,10})?(?:[ .-]\d{1,10}){1,5})(?!\w|[.:-]\d)`,
  'g',
);
const emailAddress =
  /(?<![\wÀ-ž.%+\ue000-])[\wÀ-ž.%+-]{1,64}(?:@|%40)(?:[a-zÀ-ž\d-]{1,63}\.){1,8}[a-z]{2,20}(?![\w-]|\.\w|:[\w~/])/gi;
/** Logins, Erlang nodes, systemd units, service accounts and files such as `logo@2x.png` have the form of an email address. */
const machineDomain =
  /\.(?:svc|local|internal|service|slice|socket|timer|png|jpe?g|webp|svg|js|css|gserviceaccount\.com|amazonaws\.com|openssh\.com)$/;
/** Precedes the user in a URL or the session name in an ARN, which says who made a change. */
const beforeUser = /(?:\/\/(?:[^\s/]*:)?|assumed-role\/[^\s/]+\/)$/;

const lookBack = (text: string, index: number): string => text.slice(Math.max(0, index - 100), index);

/** Finds bank accounts, payment cards, US Social Security numbers and the matches of the tenant's own patterns. */
export function* findIdentifiers(text: string): Generator<Span> {
  yield* findOwnPatterns(text);
  if (!/\d{3}/.test(text)) return;
  for (const { indices } of findMatches(text, namedNumber)) yield indices?.findLast(Boolean) as Span;
  if (!/\d{4}/.test(text)) return;
  for (const { 0: match, index } of findMatches(text, ibanForm)) {
    // A word or number that follows can look like another group.
    const ends = [match.length, ...[...match.matchAll(gaps)].map((found) => found.index).reverse()];
    const end = ends.find((length) => isIban(match.slice(0, length)));
    if (end !== undefined) yield [index, index + end];
  }
  // Few cards have 19 digits, but most 64-bit IDs do.
  for (const { 0: number, index } of findMatches(text, cardNumber))
    if (passesLuhn(number) && (!/\d{19}/.test(number) || /card|\bpan\b|\bcc/i.test(lookBack(text, index))))
      yield [index, index + number.length];
  for (const { 0: number, index } of findMatches(text, socialSecurityNumber)) yield [index, index + number.length];
}

/** Finds email addresses and international phone numbers. */
export function* findContactDetails(text: string): Generator<Span> {
  if (!/[@+%]/.test(text)) return;
  for (const { 0: number, index } of text.matchAll(phoneNumber)) {
    const digits = number.replace(/%2B|\D/g, '');
    if (digits.length >= 10 && !/^\+\d+\.\d+$| \d{4}-\d\d-\d\d/.test(number)) yield [index, index + number.length];
  }
  if (!/@|%40/.test(text)) return;
  for (const { 0: address, index } of text.matchAll(emailAddress))
    if (!machineDomain.test(address) && !beforeUser.test(lookBack(text, index))) yield [index, index + address.length];
}
