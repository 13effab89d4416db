// Finds single values in a sentence that a reader does not need, and that could be a credential.

import type { Span } from '../../../../text/spans.ts';
import { blankIgnoredText } from '../secrets/find-secrets.ts';
import { findUnknownValues } from '../secrets/forms.ts';
import { classifyName } from '../secrets/names.ts';
import { blankPublicForms, isUuid } from '../secrets/standard-forms.ts';
import { isOptionName, isSentenceWord, withoutTerms } from '../secrets/words.ts';
import {
  isAboutCredential,
  isCredentialLabel,
  isDescriptiveLabel,
  isMessage,
  isNoun,
  isSelfEvident,
} from './vocabulary.ts';

const getTextBefore = (text: string, index: number): string => text.slice(Math.max(0, index - 100), index);

/** Returns the word in front of a value, with the word before it if that makes it a credential, as in `session id`. */
function getLabel(text: string, index: number): string {
  const [, qualifier = '', label = ''] =
    /(?:([\w-]+) )?([\w.-]+)\\?["']?[\s:=#([]{1,3}\\?["'`]?$/.exec(getTextBefore(text, index)) ?? [];
  return /^(?:id|code)$/i.test(label) ? `${qualifier}_${label}` : label;
}

/** Whether a noun introduces a value. After the name of a credential, as in `password attempt`, it is part of that name. */
function followsNoun(text: string, index: number): boolean {
  const [, qualifier = '', noun = ''] = /(?:(\S+) )?(?<![\w-])(\w+) \\?["'`]?$/.exec(getTextBefore(text, index)) ?? [];
  return isNoun(noun) && !isAboutCredential(qualifier);
}

/** A ULID, a memory address, a resource of a cloud provider, or the name of a file, a host or a member of a class. */
const publicIdentifier =
  /^(?:01[\dA-HJKMNP-TV-Z]{14,24}|0x[\da-f]+|(?:i|vol|sg|subnet|vpc|eni|ami|snap|pvc|fs)-[\da-f-]+|[\w$-]+(?:\.[\w$-]+)*\.[A-Za-z][A-Za-z_$]+)$/;
/** A generated key has at least this many characters, which are 64 bits in hexadecimal. */
const minKeyLength = 16;

/** Whether a value can be a generated key, or mixes characters as only a password does. Anything shorter or plainer is a name. */
function canBeKey(value: string): boolean {
  if (value.length <= 200 && (isOptionName(value) || publicIdentifier.test(value))) return false;
  const random = (value.match(/[A-Za-z\d]+/g) ?? []).filter((part) => /\d/.test(withoutTerms(part)) && /\D/.test(part));
  const isMixed = /[a-z]/.test(value) && /[A-Z]/.test(value);
  return isUuid(value) || isMixed || /[!#%^*]/.test(value) || random.join('').length >= minKeyLength;
}

/** An error that looks something up by its identifier. A parser or a shell can have been given anything. */
const failedLookup =
  /\bno such|(?<!: |command )\bnot (?:found|exist|present|an? )|n't (?:find|exist)|\b(?:cannot|not|unable to) (?:find|locate|resolve)|\b(?:unknown|unresolved|missing|duplicate|already|in use|locked|conflict)/i;
/** What grants access to whoever knows its identifier. */
const capability = /\b(?:keys?|sessions?|sid|licen[cs]e|invit\w+|nonce|ticket|code|link|acl)\b|hook|:\/\//i;
/** A server that refuses a request can repeat its credential, after any word. */
const refusal = /\b(?:40[13]|denied|rejected|refused|forbidden)\b/i;

/**
 * Finds the values that can be keys, unless the text says what they identify: by a label, or because its only such value
 * is what a lookup has failed on.
 */
export function findOpaqueValues(text: string): Span[] {
  const isSensitive = isAboutCredential(text);
  const spans = [...findUnknownValues(blankPublicForms(blankIgnoredText(text)), '')].flatMap(([start, end]): Span[] => {
    const value = text.slice(start, end).replace(/[.!?]+$/, '');
    const isNamed =
      isDescriptiveLabel(getLabel(text, start)) || (!isSensitive && !refusal.test(text) && followsNoun(text, start));
    return isNamed || !value.split(/(?:[/:]|%2f)+/i).some(canBeKey) ? [] : [[start, start + value.length]];
  });
  const [value = '', ...others] = new Set(spans.map((span) => text.slice(...span)));
  const isIdentifier = others.length === 0 && /^[a-z\d_./-]+$/.test(value);
  const clause = text.split(/[,;.] /).find((part) => part.includes(value)) ?? '';
  return isIdentifier && failedLookup.test(clause) && !capability.test(text) && !isSensitive ? [] : spans;
}

/** All that precedes the host of a URL, whatever its scheme, and the password in an address that has no scheme. */
const userInfo = [
  /:\/\/([^\s/"'?#]{1,400}|[\w.-]{0,64}:(?!\d+\b)[^/"'@]{1,100})@(?!sha256:)/dg,
  /\w(?<!secret|mailto):(?!secret:|\/\/)([^\s:/@]{1,200})@(?!sha256:)[\w(]/dg,
];

/** Finds the credentials in addresses. A user's name can be a token too. */
export const findUserInfo = (text: string): Span[] =>
  userInfo.flatMap((pattern) => [...text.matchAll(pattern)].map(({ indices }): Span => indices?.[1] ?? [0, 0]));

const quotations = [
  /(?<![\w"])"([^"]+)"(?!\w)/dg,
  /(?<![\w'])[bu]?'([^']+)'(?!\w)/dg,
  /`([^`]+)`/dg,
  /[«„「]([^»“」]+)/dg,
];
/** A word outside quotes. Chinese and Japanese have no space after a colon. */
const bareWord = /(?<=^|[\s([<=：]|[^ -~]:)(?:(?![^ -~]:)[^\s"'`=(){}[\]<>,;：])+(?![^\s)\]>,;'"])/g;
/** What ends the name of a credential and announces its value. */
const beforeCredential =
  /(?:(?:passw(?:or[dt]|d)|pass(?:phrase|code)?|pwd?|pin|psk|t?otp|community(?: string)?|mnemonic|phrase|seed(?=:)|kennwort|wachtwoord|contraseña|senha|mot de passe|пароль|パスワード|密码|密钥|비밀번호)(?<!\w{2}(?:pin|pass))|(?:with|using|tried|invalid|wrong|bad|incorrect|rejected|default)(?: \w+){0,2} (?:token|secret|credentials?|(?:api|access|master|shared|licen[cs]e|signing|encryption)[ _-]?key)|(?:recovery|unseal) key|(?:client|shared|signing|webhook|jwt) secret|[a-z]_(?:secret|token)|identified by|api[ _-]?key|(?:verification|recovery|backup|access|mfa|2fa) code)(?: (?:is|was|of|value|provided|given|used|supplied|has been|(?:set|reset|changed) to|for(?: \w+)? \S+(?=:| is | was )))*(?:[:：]? [([<]?|(?<![ -~])[:：])$/i;
/** What announces the value of a credential that the text has named before. */
const beforeValue = /\b(?:got|expected|received|tried|sent|using|value|supplied|provided|given|presented):? $/i;
/** What announces a place or a subject. */
const beforeName = /\b(?:to|at|on|in|from|for|by|of|as|against|via) \\?["'`]?$|@["']?$/i;
/** Kubernetes and secret stores name a Secret or one of its keys, and then say what is wrong with it. */
const missingEntry =
  /not found|(?:n't|not|failed to|unable to) (?:find|exist|get|read|fetch|sync)|missing|forbidden|no such|no key|required|not set|undefined|KeyError/i;

/** In a text about a credential, finds the values that nothing shows to be something else. */
export function* findPossibleCredentials(text: string): Generator<Span> {
  if (!isAboutCredential(text)) return;
  const isName = (value: string, start: number): boolean => {
    const label = getLabel(text, start);
    if (isSelfEvident(value) || /^(?:Secrets?|secrets)$/.test(label) || value.includes('secret:')) return true;
    if (missingEntry.test(text) && /^(?:secret|key|KeyError)$/i.test(label)) return true;
    if (isCredentialLabel(label)) return false;
    // Code joins words like this, as in `PasswordEncoder`.
    if (/^[A-Za-z][a-z]+(?:[A-Z][a-z]+)+$/.test(value)) return true;
    const isCompared =
      /^(?:expected|actual|got|received|want)$/i.test(label) && !/issuer|audience|scope|alg/i.test(text);
    return (isDescriptiveLabel(label) && !isCompared) || beforeName.test(getTextBefore(text, start));
  };
  for (const { 1: value = '', indices } of quotations.flatMap((pattern) => [...text.matchAll(pattern)])) {
    const [start, end] = indices?.[1] ?? [0, 0];
    const isKey = /^["'] ?(?::|=>) ?["'\d{[tfn]/.test(text.slice(end, end + 6));
    const isCredentialName = /^[A-Za-z_.-]+$/.test(value) && classifyName(value) !== 'other' && missingEntry.test(text);
    const isSentence =
      isMessage(value) &&
      !isCredentialLabel(getLabel(text, start)) &&
      !beforeCredential.test(getTextBefore(text, start - 1));
    const isNamed = followsNoun(text, start) && !hasCredentialForm(value, '');
    if (!isKey && !isCredentialName && !isSentence && !isNamed && !isName(value.replace(/\\$/, ''), start))
      yield [start, end];
  }
  for (const { 0: token, index } of text.matchAll(bareWord)) {
    const value = token.replace(/[.:?]+$/, '');
    const before = getTextBefore(text, index);
    const isVerb = /^[a-z]+s [a-z]/.test(text.slice(index, index + 40)) && before.endsWith(' value ');
    if (isVerb || (isSentenceWord(value) && !/^\d+$/.test(value))) continue;
    if (beforeCredential.test(before) && (!isSelfEvident(value) || /^\d{4,}$/.test(value)))
      yield [index, index + value.length + measurePhrase(text.slice(index + value.length))];
    else if (
      isLoginPair(value, before) ||
      (!isName(value, index) && (hasCredentialForm(value, before) || isEchoed(text, value, index)))
    )
      yield [index + (/^[\w.-]+[:/]/.exec(value)?.[0].length ?? 0), index + value.length];
  }
}

/** Whether a word stands where an error repeats what it has refused: alone after a colon, or as the subject. */
function isEchoed(text: string, value: string, index: number): boolean {
  if (value.length < 6 || /[:/]/.test(value) || isMessage(value) || missingEntry.test(text)) return false;
  const [before, after] = [getTextBefore(text, index), text.slice(index + value.length)];
  if (before.endsWith(': ')) return /^(?:\.?$|[,;)]| !=| \()/.test(after);
  return /\b(?:key|secret|token) $/.test(before) && /^ (?:is|was|has|does) /.test(after) && !value.includes('-');
}

/** Returns the length of the words that continue a passphrase. */
function measurePhrase(rest: string): number {
  const words = /^(?: [\p{L}\d]+(?![^\s,;.)])){1,24}/u.exec(rest)?.[0].split(' ') ?? [];
  const end = words.findIndex((word) => isSentenceWord(word));
  return words.slice(0, end < 0 ? undefined : end).join(' ').length;
}

/** Whether a value is a user and a password, as in `credentials admin/blueberry`. */
const isLoginPair = (value: string, before: string): boolean =>
  /^[\w.-]+[:/][^\s:/]{5,}$/.test(value) &&
  !isSelfEvident(value) &&
  !value.includes('secret:') &&
  /\b(?:credentials?|creds|auth|log ?in|with|using|as|(?:failed|rejected|refused|denied) for(?: user)?):? \(?$/i.test(
    before,
  );

/** Whether a word is compared as a value, or has a number or a symbol that no technical term explains. */
function hasCredentialForm(value: string, before: string): boolean {
  if (value.length < 6 || /[:/.]/.test(value)) return false;
  if (beforeValue.test(before)) return !/^[A-Z\d-]+$/.test(withoutTerms(value));
  const word = withoutTerms(value);
  // Many programs and libraries have a name that ends in one digit.
  const form = before.endsWith(': ') ? /[a-z]{2}[\d!#$%*]/ : /[a-z]{2}(?:\d\d|-\d{4}|\d?[!#$%*])|[a-z]\d[a-z]/;
  return form.test(word);
}
