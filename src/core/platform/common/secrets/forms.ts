// Judges a value by its form. Configuration is masked unless it has a harmless form. Free text cannot be treated that
// way, so only tokens with the form of a password are masked there.

import type { Span } from '../../../../text/spans.ts';
import { vaultUsername } from './find-secrets.ts';
import { toSnakeCase } from './names.ts';
import { isNamedIdentifier, isUuid } from './standard-forms.ts';
import { isClientName, isRouteSegment, splitWords, withoutTerms } from './words.ts';

const hasBothCases = (text: string): boolean => /[a-z]/.test(text) && /[A-Z]/.test(text);

/** Whether letters form words in some naming convention. Random letters change case often or lack vowels. */
function isWords(letters: string): boolean {
  const words = splitWords(letters);
  const isChoppy = words.length > 3 && letters.length < 3 * words.length;
  return !isChoppy && words.every((word) => word.length <= 30 && !/[^aeiouy]{8}/i.test(word));
}

/** Numbers, quantities, durations and timestamps, such as `512Mi`, `1h30m`, `0x1f` and `09T08`. */
const numberPattern =
  /^(?:\d{1,20}(?:[a-z]{0,7}|[A-Z][A-Za-z]{0,2})|(?:\d{1,8}(?:[dhms]|ms|e|[TZ])){1,4}\d{0,6}|P?T?(?:\d{1,6}[DHMS]T?){1,4}|0x[\da-fA-F]{1,16})$/;
/** The suffixes that Kubernetes and AWS generate for names. */
const generatedSuffix = /^(?:[\da-f]{5,17}|[b-df-hj-np-tv-z\d]{5,10})$/;

/** Whether a run of letters and digits is a word, a number or too short to be a password. */
function isHarmlessAtom(atom: string, isInName: boolean): boolean {
  const rest = withoutTerms(atom);
  if (!/\d/.test(rest)) return isWords(rest);
  if (numberPattern.test(atom) || isClientName(atom) || atom.length < (hasBothCases(atom) ? 6 : 8)) return true;
  return isInName
    ? /^[a-z]+\d{1,4}[a-z]?$/.test(rest) || generatedSuffix.test(atom)
    : /^(?:[a-z]+|[A-Z]+)\d$/.test(rest);
}

/** A symbol that follows a letter or digit. Syntax puts symbols in front of words, as in `$host` and `#comment`. */
const innerSymbol = /[A-Za-z\d][!@#$%^&*]/;
/** A host name, a file name or a qualified class name. */
const dottedName = /^(?:[a-z\d_*-]{1,63}\.){1,20}[a-z]{2,20}\.?$|^(?:[a-z][a-z\d]{0,30}\.){2,20}[A-Za-z][\w$]{0,80}$/;
const lowerCaseName = /^[a-z\d][a-z\d._-]{0,62}$/;

/** Whether a value without `/` and `:` is made of words and numbers. */
function isHarmlessWord(word: string): boolean {
  if (dottedName.test(word)) return true;
  const text = word.replace(/%[\dA-F]{2}/g, ' ');
  if (text.length >= 8 && innerSymbol.test(text) && /[a-z]{3}/.test(text) && /\d/.test(withoutTerms(text)))
    return false;
  if (hasBothCases(text) && /^[A-Za-z]+[!@#%^&*]+[A-Za-z]+$/.test(text)) return false;
  const atoms = text.match(/[A-Za-z\d]+/g) ?? [];
  // License keys and UUIDs consist of groups that are each short.
  const groups = atoms.filter((atom) => atom.length >= 4 && /\d[A-Za-z]|[A-Za-z]\d/.test(withoutTerms(atom)));
  if (groups.filter((atom) => !/^\d+[TZ]\d*$/.test(atom)).length >= 3) return false;
  const isName = atoms.length > 1 && !/[A-Z]/.test(text);
  return atoms.every((atom) => isHarmlessAtom(atom, isName));
}

const versionKey =
  /(?:^|_)(?:sha\d*|commit|rev|revision|digest|checksum|hash|version|build|release|tag|image|uid)(?:_|$)/;
const nameKey =
  /(?:^|_)(?:hosts?|hostname|server|service|addr|address|names?|namespace|cluster|node|bucket|topic|queue|database|db|user|username)$/;

/** Whether a key says what a value is that would otherwise look random. */
function isExplainedByKey(key: string, value: string): boolean {
  const words = toSnakeCase(key.slice(-80));
  if (isNamedIdentifier(words, value)) return true;
  if (versionKey.test(words)) return /^[a-z\d][a-z\d._+/:@-]{0,300}$/.test(value);
  return nameKey.test(words) ? lowerCaseName.test(value) : /(?:^|_)id$/.test(words) && isUuid(value);
}

/** The text between the punctuation of YAML, JSON, INI, TOML, XML, nginx and shell syntax, or an escape sequence. */
const configurationToken = /\\(?:u[\da-f]{4}|[\s\S])|[^\s"'`,;(){}[\]<>=|\\\ue000]+/g;
/** A URL, path, ARN or image reference. Its segments are judged separately, so that the host and the layout remain. */
const location = /^(?:[a-z][\w+.:-]{0,40}:\/\/|[.~^]{0,2}\/|arn:|@|[a-z\d-]{1,63}[.:/][a-z\d.:-]{1,200}\/)/;
const afterKey = /["']?(?::(?:\s|["'[{])| ?= ?[^\s=,;"']| ?= ?["'][^\s,;}\]])/y;

/** Whether a segment of a token is a host or the tag of an image, judging by the punctuation around it. */
function isHostOrTag(token: string, start: number, segment: string): boolean {
  const [before, after] = [token.slice(Math.max(0, start - 7), start), token.slice(start + segment.length).slice(0, 7)];
  if (before === 'sha256:') return true;
  if (before.endsWith(':') && /^(?:$|@sha256)/.test(after) && /^[\da-f]{7,40}$/.test(segment))
    return location.test(token);
  return lowerCaseName.test(segment) && (/(?:\/\/|@)$/.test(before) || /^:\d{2,5}(?!\w)/.test(after));
}

/** Matches the text up to a segment of a path or of a URL's path, or up to the name in a label key. */
const beforePathSegment = /^(?:[a-z]{1,10}:\/\/[^/]+|[a-z\d.-]+\.[a-z]+|[.~^]{0,2})\/(?:[^/?#][^?#]*\/)?$/;

/** Whether a segment of a token is an ordinary part of a path. What precedes `@` may be a password. */
const isInRoute = (token: string, start: number, segment: string): boolean =>
  start <= 2000 &&
  isRouteSegment(segment) &&
  beforePathSegment.test(token.slice(0, start)) &&
  !token.includes('@', start);

/** Limits the part of a regular expression that is read on each side of a word. */
const maxPatternContext = 2000;
const patternSubject = /agent|bot|crawl|spider|refer|location|ur[il]|path|route|rewrite|host|\/\(/i;

/**
 * Whether a token is words with a small number, among the alternatives of a regular expression that are mostly plain words.
 * A password can have that form and that company too, so the line must say that it matches clients or paths. Only a group or
 * a `~` tells a pattern from a row of a table.
 */
function isNameInPattern(text: string, index: number, token: string): boolean {
  const end = index + token.length;
  if (text[index - 1] !== '|' && text[end] !== '|') return false;
  if (token.length > 60 || !isRouteSegment(token.replace(/^\W+/, ''))) return false;
  const before = text.slice(Math.max(0, index - maxPatternContext), end);
  const start = Math.max(before.lastIndexOf('('), before.lastIndexOf('~'));
  if (start <= Math.max(before.lastIndexOf('\n'), before.lastIndexOf(')'))) return false;
  if (!patternSubject.test(before.slice(before.lastIndexOf('\n') + 1))) return false;
  const [rest] = text.slice(end, end + maxPatternContext).split(/[\n)]/, 1);
  const items = `${before.slice(start)}${rest}`.split('|');
  return items.filter((item) => /^\D*[a-z]\D*$/i.test(item.slice(0, 60))).length >= Math.max(2, items.length / 2);
}

/**
 * Finds the values in configuration that do not have a harmless form. It needs no valid syntax, so it also works on
 * templates, scripts and files that were cut off.
 *
 * @param name - The variable, option, annotation or file that the text is the value of.
 */
export function* findUnknownValues(text: string, name: string): Generator<Span> {
  const isFile = text.trim().includes('\n');
  let previous = name;
  for (const { 0: token, index } of text.matchAll(configurationToken)) {
    const key = previous;
    if (token.startsWith('\\') || !/[A-Za-z\d]/.test(token)) continue;
    previous = token;
    if (/^[a-z]{1,7}:?$|^\d{1,20}$/.test(token)) continue;
    if (isExplainedByKey(key, token) || (!isFile && isExplainedByKey(name, token))) continue;
    if (isNameInPattern(text, index, token)) continue;
    afterKey.lastIndex = index + token.replace(/:$/, '').length;
    if (/^-{0,2}[a-z][\w.-]{0,40}:?$/.test(token) && !/\d[a-z]/.test(token) && afterKey.test(text)) continue;
    const isLocation = location.test(token);
    // In a location, @ introduces a host or digest, and the other symbols separate parameters.
    const segments = [...token.matchAll(isLocation ? /[^/:@?&#]+/g : /(?:[^/:@]|@(?![a-z][\w-]{0,62}[.:]|sha256))+/g)];
    const unknown = segments.filter(
      ({ 0: part, index: start }) =>
        !isHarmlessWord(part) && !isHostOrTag(token, start, part) && !isInRoute(token, start, part),
    );
    const last = unknown.at(-1);
    if (isLocation) for (const part of unknown) yield [index + part.index, index + part.index + part[0].length];
    else if (last) {
      // A password may contain the separators, so everything but a host after it is masked.
      const host = token.indexOf('@', last.index + last[0].length);
      yield [index, index + (host < 0 ? token.replace(/:$/, '').length : host)];
    }
  }
}

const className =
  /(?:Error|Exception|Client|Server|Service|Handler|Controller|Factory|Manager|Provider|Transport|Protocol|Processor)(?:\$|$)|[a-z]@[\da-f]{6,8}$/;
/** Precedes an ID or a member of a class, as in `request_id=`, `"traceId": "` and `org.example.`. */
const beforeIdentifier =
  /(?:(?:\b|_|-)(?:id|ID)|[a-z]I[dD]|[Rr]equest|[Tt]race|[Ee][Tt]ag)\\?["']?[ :=]{1,3}\\?["']?$|\w(?:\.|::)$/;

/** Precedes a segment of a path or of a URL's path. */
const pathInText = /(?::\/\/[^\s"'/]+|^|[\s"'=])\/(?:[\w.-]+\/)*$/;

/** Whether a token mixes both cases with digits in a way that names of classes, threads and versions do not. */
function hasPasswordForm(token: string): boolean {
  const text = withoutTerms(token.replace(/%[\dA-F]{2}/g, '-'));
  if (!hasBothCases(text) || !/\d/.test(text) || className.test(token) || vaultUsername.test(token)) return false;
  if (innerSymbol.test(text.replace(/[#$]\d{1,2}(?!\d)|\$(?=[A-Z$])/g, ''))) return true;
  return text
    .split(/[_#$-]/)
    .some(
      (part) =>
        part.length >= 8 &&
        hasBothCases(part) &&
        /\d/.test(part) &&
        !numberPattern.test(part) &&
        !isClientName(part) &&
        !/^[A-Za-z]+\d{1,2}$/.test(part),
    );
}

/** Finds the tokens in a log or message that have the form of a password, or of an API key in a URL. */
export function* findPasswordForms(text: string): Generator<Span> {
  for (const match of text.matchAll(/\\(?:u[\da-f]{4}|[a-z])|[\w!@#$%^&*+-]{8,}/g)) {
    if (!/\d/.test(match[0])) continue;
    const following = text.slice(match.index + match[0].length, match.index + match[0].length + 2);
    // What follows is a host or the next parameter.
    const token = /^[.:=]\w/.test(following) ? match[0].replace(/[@&][\w-]{0,63}$/, '') : match[0];
    const before = text.slice(Math.max(0, match.index - 100), match.index);
    const isCode = token === match[0] && /^(?:\(|\.[A-Za-z]|::|=\w)/.test(following);
    if (isRouteSegment(match[0]) && pathInText.test(before)) continue;
    const isKeyInUrl = /^(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{24,}$/i.test(token) && /:\/\/[^\s"']+\/$/.test(before);
    if (isKeyInUrl || (!isCode && hasPasswordForm(token) && !beforeIdentifier.test(before.slice(-24))))
      yield [match.index, match.index + token.length];
  }
}
