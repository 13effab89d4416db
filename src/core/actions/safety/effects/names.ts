// Finds what a text could connect to, run or act as. It reports too much and not too little: a part of a URL that it does
// not understand is a host that nobody knows.

import ipaddr from 'ipaddr.js';
import topLevelDomains from 'tlds' with { type: 'json' };
import { isSwitch, listAssignments, splitName } from './assignments.ts';
import { dropFileNames } from './file-names.ts';
import { listLabeledValues } from './labeled-values.ts';
import { findReservedSetting } from './reserved.ts';

/** A name in a text. */
export interface Name {
  /**
   * - `host`: its place or its form makes it one.
   * - `domain`: it ends like a host, but so do `backup.sh` and `orders.id`.
   * - `word`: it is a host only if the cluster has a Service of that name.
   * - `user`: the user of a URL.
   * - `global`: an image, an ARN, an AWS account, or a provider's name such as that of a bucket. One that differs by a letter can be anyone's.
   */
  type: 'host' | 'domain' | 'word' | 'user' | 'global';
  /** In lowercase. */
  text: string;
  /** What follows a host and its port. On a shared host, it names the owner of a bucket, a repository or a webhook. */
  path?: string;
  /** Set for a `host` that only its ending makes one. Nothing shows that the text connects to it. */
  isBare?: true;
}

/** Source: IANA's root zone and the special-use names of RFC 6761. */
const domains = new Set([...topLevelDomains, 'example', 'internal', 'invalid', 'local', 'svc', 'test']);

/** Whether a label can end the name of a host. */
export const isTopLevelDomain = (label: string): boolean => domains.has(label) || label.startsWith('xn--');

/** Lists the names in a text, and in what it spells with escapes, quotes or an encoding. `setting` is the name of the text. */
export function listNames(text: string, setting = ''): Name[] {
  const plain = decodeEscapes(text);
  const readings = new Set([plain, joinPieces(plain), ...decodeBlocks(plain)]);
  const own = /\s/.test(plain.trim()) || plain.length > maxWordLength ? [] : readValue(setting, plain.trim());
  return [
    ...own,
    ...listLabeledValues(text).flatMap(({ name, value }) => readValue(name, value)),
    ...[...readings].flatMap((reading) => [
      ...[...reading.matchAll(url)].flatMap(([, authority = '', path = '']) => readAuthority(authority, path)),
      ...listAssignments(reading).flatMap(({ name, value }) => readValue(name, value)),
      ...[...dropFileNames(reading.replace(url, ' '), setting).matchAll(word)].flatMap(([, found = '', isKey]) =>
        readWord(found, !!isKey),
      ),
    ]),
  ];
}

/** The numeric escapes of URLs, JSON, YAML, XML and shells. */
const numericEscape =
  /%([\da-f]{2})|\\x([\da-f]{2})|\\u([\da-f]{4})|&#x([\da-f]{1,4});|\\0?([0-3][0-7]{2}|[4-7][0-7])|&#(\d{1,5});/gi;

/** Only an escape that can be a part of a name is decoded. The others keep a text in one piece, as `%40` does in a password. */
const decodeEscapes = (text: string): string =>
  text.replace(numericEscape, (match, ...groups: (string | undefined)[]) => {
    const index = groups.findIndex(Boolean);
    const character = String.fromCharCode(Number.parseInt(groups[index] ?? '', [16, 16, 16, 16, 8, 10][index]));
    return /[\w.-]/.test(character) || (index > 0 && /[:/\P{ASCII}]/u.test(character)) ? character : match;
  });

/** Joins what shells and programs join: quoted pieces, continued lines, and the sides of a variable that may be empty. */
const joinPieces = (text: string): string =>
  text
    .replace(/\\\r?\n[ \t]*|\\(?=[./])/g, '')
    .replace(/(?<=[\w.-])(?:["'] ?(?:\+|\.\.) ?["']|["'\\]{1,9}|\$[@*]|\$\{\w{0,99}\}|\$\(\w{0,99}\))(?=[\w.-])/g, '');

/** Decodes the runs of base64 and of hexadecimal digits that stand for readable text. */
const decodeBlocks = (text: string): string[] =>
  (text.match(/[\w+/]{11,}/g) ?? [])
    .flatMap((block) => [Buffer.from(block, 'base64'), Buffer.from(block, 'hex')])
    .map((bytes) => bytes.toString('latin1'))
    .filter((decoded) => /^[\n -~]{8,}$/.test(decoded));

/** Parsers of web addresses accept any number of slashes. `/dev/tcp` is the address form of Bash. */
const url =
  /(?:\b(?:https?|wss?|ftp):(?!\d{1,5}(?![\w.]))[/\\]*|(?<=\w)(?<!file|unix|sqlite):\/{2,3}|\/dev\/(?:tcp|udp)\/)((?:\$\(\w+\)|[^\s/?#"'`<>;|&()]){1,500})(\/[^\s?#"'`<>;|,]{0,500})?/gi;
/** The request's own path, in nginx. */
const requestPath = /\$(?:request_)?uri\b.*/;
const port = /:(?:\d*|\$[({]?\w+[)}]?)$/;

function readAuthority(authority: string, path: string): Name[] {
  const at = authority.lastIndexOf('@');
  const [user = ''] = authority.slice(0, Math.max(0, at)).split(':');
  const hosts = authority
    .slice(at + 1)
    .replace(requestPath, '')
    .split(',');
  return [
    ...(user ? [{ type: 'user', text: user.toLowerCase() } as const] : []),
    ...hosts.flatMap((host) => toHost(trimBrackets(host).replace(port, ''), trimBrackets(path))),
  ];
}

/** Removes the end of a list or a map that an address is in. */
const trimBrackets = (text: string): string => (/[[{(]/.test(text) ? text : text.replace(/[\]})]+$/, ''));

const toHost = (text: string, path = '', type: Name['type'] = 'host'): Name[] =>
  text ? [{ type, text: text.toLowerCase().replace(/^\[(.*)\]$/, '$1'), ...(path.length > 1 && { path }) }] : [];

// These match the name of a setting after `splitName`.
const addressSetting =
  /(?:host|host ?name|addr|address(?:es)?|url|endpoint|server|upstream|proxy|dsn|broker|external name|\bip)s?$|(?:proxy|cgi|grpc) pass$/;
const globalSetting =
  /(?:image|bucket|registry|repo|repository|organization|project|tenant|package|chart|requirement|dependenc(?:y|ies)|\b(?:deps|pkg|gem))(?: name| id)?s?$/;

/** The ID of an AWS account. */
const account = /^\d{12}$/;
/** An amount of that length, such as 100 GiB in bytes, is round. */
const isRound = (digits: string): boolean => Number(digits) % 1000 === 0 || Number(digits) % 1024 === 0;

/** Reads a value by the name of its setting. A URL and a path speak for themselves. */
function readValue(setting: string, value: string): Name[] {
  const words = splitName(setting);
  const items = value
    .split(',')
    .map(trimBrackets)
    .filter((item) => /^[^/.*|>{]/.test(item) && !/:\/|^\w+:\[/.test(item) && !isSwitch(item));
  if (globalSetting.test(words)) return items.map((item) => ({ type: 'global', text: item.toLowerCase() }));
  const accounts = findReservedSetting(setting) === 'identity' ? items.filter((item) => account.test(item)) : [];
  if (accounts.length > 0) return accounts.map((text) => ({ type: 'global', text }));
  if (!addressSetting.test(words)) return [];
  // A setting such as `connections per host` is an amount. An IP address can be one number too, but a longer one.
  return items
    .filter((item) => !/^-?[\d.]{1,6}[a-z%]{0,3}$/i.test(item))
    .flatMap((item) => readAuthority(...splitPath(item)));
}

function splitPath(text: string): [string, string] {
  const slash = text.indexOf('/');
  return slash < 0 ? [text, ''] : [text.slice(0, slash), text.slice(slash)];
}

/** The second group is set if the word is the name of a setting. */
const word = /([^\s"'`,;=(){}<>|&]+?)(?:(["']?(?:[ \t]?=|:(?!\S)|(?<=["']):))|(?![^\s"'`,;=(){}<>|&]))/g;
const image = /^\w[\w.-]*(?::\d+)?(?:\/[\w.-]+)*\/[\w-]+(?::[\w.-]+|(?::[\w.-]+)?@sha256:\w+)$/;
/** Without a scheme or a port, only these endings certainly make a host. */
const evidentDomain = /\.(?:com|net|org|io|example|internal|invalid|local|svc|test)\.?$/;

/** Reading a word takes quadratic time. A longer one must be known as a whole. */
const maxWordLength = 500;

function readWord(found: string, isKey: boolean): Name[] {
  const text = found.toLowerCase();
  if (text.length > maxWordLength || text.startsWith('arn:') || image.test(text)) return [{ type: 'global', text }];
  const [head, path] = splitPath(found.replace(/^\/\/+/, ''));
  const address = /\[(.*)\]/.exec(head)?.[1] ?? head;
  if (address.includes(':') && ipaddr.IPv6.isValid(address)) return toHost(address, path);
  const parts = head.toLowerCase().split(/[:@[\]]/);
  return parts.flatMap((part, index): Name[] => {
    if (account.test(part) && !isRound(part)) return [{ type: 'global', text: part }];
    // Lower numbers are usually the tags of images.
    const next = parts[index + 1] ?? '';
    const hasPort = /^\d{2,5}$/.test(next) && Number(next) >= 80;
    const type = classify(part.replace(/^[*+~-]?\.|^-+(?=.*\.)/, ''), hasPort);
    // The key of a label or of a Java property has the form of a host.
    const isProperty = isKey && (type !== 'host' || path !== '' || part.split('.').length > 3);
    const rest = hasPort || next === '' ? path : `/${next}${path}`;
    if (type === undefined || isProperty) return [];
    const isBare = type === 'host' && !hasPort && rest === '';
    return toHost(part.replace(/^\*?\./, ''), rest, type).map((name) => (isBare ? { ...name, isBare } : name));
  });
}

function classify(text: string, hasPort: boolean): Name['type'] | undefined {
  const labels = text.replace(/\.$/, '').split(/[.。．｡]/);
  const isNumeric = labels.every((label) => /^(?:\d+|0x[\da-f]+)$/.test(label));
  if (isNumeric) return labels.length === 4 || (hasPort && text.length > 6) ? 'host' : undefined;
  if (!/^[\p{L}\p{N}_]/u.test(text)) return undefined;
  if (hasPort || evidentDomain.test(text)) return 'host';
  if (labels.length === 1) return 'word';
  // A resolver maps many other characters to letters, and ignores some.
  if (/\P{ASCII}/u.test(text)) return 'host';
  return isTopLevelDomain(labels.at(-1) ?? '') ? 'domain' : 'word';
}
