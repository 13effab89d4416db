// Finds credentials by the name in front of them: in YAML, JSON, INI, XML, source code, flags, headers and URLs.

import { Kind } from '../../../../contracts/kubernetes/core.ts';
import type { Span } from '../../../../text/spans.ts';
import { findMatches, isCommonErrorWord } from '../../../../text/text.ts';
import { classifyName, isPasswordLike, isPlain, isSecretValue, type NameClass, nameKeywords } from './names.ts';
import { isSentenceWord } from './words.ts';

const maxPlainLength = 200;
const keywordPattern = new RegExp(String.raw`(?:${nameKeywords})[\w.-]*`, 'gi');
const quote = String.raw`(?:\\{0,3}["'\x60]|&quot;|%22)`;
/** What can stand between a name and its value. The first alternative that matches applies. */
const separatorPattern = new RegExp(
  [
    // name: X, value: Y in YAML, JSON and XML
    String.raw`(?<pair>${quote}?[,:]?\s{0,80}${quote}?value${quote}? ?[:=] ?)`,
    String.raw`(?<element>(?:</(?:name|key)>\s{0,80}<(?:value|string)|"|(?: [\w:]{1,40}="[^"]{0,200}"){0,4})>\s{0,80}(?:<!\[CDATA\[)?)`,
    String.raw`(?<block>:(?: [|>][+-]?)? ?\r?\n)`,
    // A declaration in Terraform, whose value is one of its attributes
    String.raw`(?<declaration>" \{(?:[^{}]|\{[^{}]{0,400}\}){0,600}?\b(?:default|value) {0,40}= ?(?=["[]))`,
    // A comparison with a regular expression, up to its first alternative
    String.raw`(?<comparison>\}?"? (?:[=!]?~\*?|matches) ["'/]?\^?\((?:\?:)?)`,
    String.raw`(?<assignment>${quote}?[\]*]{0,2}(?:=(?![> ])|%3D|[ \t]{0,40}(?:=>|:=|->|=|:(?!:|//))(?:\*{1,2} )?[ \t]{0,40}))`,
    String.raw`(?<list>${quote},\s{0,80}(?=${quote})|\((?=${quote})|${quote}?\n {0,40}- )`,
    String.raw`(?<prose>(?: (?:for|of|on|to)(?: \S{1,40}){1,4}?)?(?: (?:is|was|to|now|set|reset|changed|rotated)){1,3}:? | for(?: \S{1,40}){1,3}?: | {1,40}\| {1,40})`,
    String.raw`(?<space>[ \t]{1,40})`,
  ].join('|'),
  'iy',
);
const quotedValue =
  /[bur]?(?<quote>"""|&quot;|%22|\\{0,3}["'`])(?<value>(?:''|'(?!')|\\.|[^'\\\n]){0,4096}?)(?:\k<quote>(?!')|$)/dmy;
const authScheme = /(?:basic|bearer|token|digest|negotiate|ntlm|api-?key|splunk|ssws|bot|geniekey) +/iy;
/** Ends at white space or at the next parameter. Other punctuation may be part of a password. */
const bareValue = /(?:(?![&;,][\w. -]{1,40}=|\\?["'`](?:[\s,;:)}\]>]|$)|\\n|<\/)\S){1,4096}/y;
const elementValue = /[^<>\n]{1,4096}?(?=(?:\]\]>)?\s{0,80}<\/)/y;
const restOfLine = /(?:(?! #| [\w.-]{1,40}[=:])[^\r\n]){1,4096}/y;
const nextLine = /( *)(.*)\r?\n?/y;

/** What Kubernetes calls the subjects of its messages: the kinds, and the parts of a pod. */
const objectNoun = `(?:${[...Kind.options, 'secret', 'endpoint', 'pvc', 'volume', 'container', 'image'].join('|')})(?:e?s)?`;
/** The start of a failure up to a name, which is quoted or has a namespace. Objects that hold values are excluded. */
const failedObject = new RegExp(
  String.raw`(?:fail|error|cannot|unable).* (?!secret|configmap)${objectNoun} (?:\\?"|(?:\\?")?[\w.-]+/)$`,
  'i',
);
/** The start of an error from the API server, as in `secrets "db" not found`. */
const objectError = new RegExp(String.raw`${objectNoun}(?:\.[a-z\d.]{1,60})? \\?"[a-z\d.-]{1,253}\\?" [a-z]`, 'iy');
const sentenceStart = /[A-Za-z][a-z]{0,20}:? \S|[A-Z]{2,5} [a-z]/y;

function matchAt(pattern: RegExp, text: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index;
  return pattern.exec(text);
}

const spanAt = (pattern: RegExp, text: string, index: number): Span => [
  index,
  index + (matchAt(pattern, text, index)?.[0].length ?? 0),
];

/** Finds the values below a YAML key. Nested mappings are left to their own keys. */
function* findInBlock(text: string, start: number, indent: number, isScalar: boolean): Generator<Span> {
  for (let index = start; index < text.length;) {
    const [line = '', spaces = '', content = ''] = matchAt(nextLine, text, index) ?? [];
    const dash = content.startsWith('- ') ? 2 : 0;
    if (line === '' || spaces.length + dash <= indent || (!isScalar && /:$|\s/.test(content.slice(dash)))) return;
    yield [index + spaces.length + dash, index + spaces.length + content.length];
    index += line.length;
  }
}

function* findInArray(text: string, start: number): Generator<Span> {
  for (let index = start; ;) {
    const item = matchAt(quotedValue, text, spanAt(/[\s,]{0,80}/y, text, index)[1]);
    if (item?.indices?.groups?.value === undefined) return;
    yield item.indices.groups.value;
    index = item.index + item[0].length;
  }
}

interface Name {
  text: string;
  class: NameClass;
  /** The text before it on its line, up to a limit. */
  prefix: string;
  end: number;
}

/** Adds the words after an unquoted value, if they fill the rest of their field and do not read like a sentence. */
function extendToPassphrase(text: string, [start, end]: Span): Span {
  const rest = matchAt(/(?: [\p{L}\d!]{1,30}){1,24}?(?=$|[,;)}\]"']| [\w.-]{1,40}[=:]| \()/muy, text, end)?.[0] ?? '';
  const words = rest.split(' ').slice(1);
  const startsWithWord = /^[\p{L}\d]+$/u.test(text.slice(start, end));
  const isSentence = words.some((word) => isCommonErrorWord(word)) || words.every(isSentenceWord);
  return [start, startsWithWord && !isSentence ? end + rest.length : end];
}

function findValues(text: string, name: Name): Span[] {
  const separator = matchAt(separatorPattern, text, name.end);
  if (separator === null) return [];
  const { pair, element, block, declaration, comparison, assignment, list, space } = separator.groups ?? {};
  const next = name.end + separator[0].length;
  const start = name.text.startsWith('-') ? next : spanAt(authScheme, text, next)[1];
  const keep = (spans: Iterable<Span>) =>
    [...spans].filter((span) => isSecretValue(name.text, name.class, text.slice(...span)));
  // In a property list, <key> holds the name of the next element.
  if (element && matchAt(/[\w .-]{1,80}<\/key>\s{0,80}<(?:string|value)>/y, text, start)) return [];
  if (element) return keep([spanAt(elementValue, text, start)]);
  if (block) return keep(findInBlock(text, start, name.prefix.length, /[|>]/.test(block)));
  if (comparison) return name.class === 'secret' ? [spanAt(/[^\n)]{1,4096}/y, text, start)] : [];
  if (declaration && !/\b(?:variable|output) "$/.test(name.prefix)) return [];
  if ((assignment || declaration) && matchAt(/\[\s{0,80}\\?["']/y, text, start))
    return keep(findInArray(text, start + 1));
  // An opening bracket starts a structure whose fields have their own names.
  if (matchAt(/[[{](?:[\s"'\\[\]{}]|\w+: |$)/y, text, start)) return [];

  const quoted = matchAt(quotedValue, text, start)?.indices?.groups?.value;
  const bare: Span = quoted ?? spanAt(bareValue, text, start);
  // Accepting a very long value also keeps it from being scanned again for each name in it.
  if (!quoted && bare[1] - start > maxPlainLength) return [bare];
  const span: Span = quoted ?? [start, bare[1] - (/[,;)}\]]{1,4}$/.exec(text.slice(...bare))?.[0].length ?? 0)];
  const value = text.slice(...span);
  if (quoted === undefined && isCommonErrorWord(value)) return [];
  if (declaration) return keep([span]);
  const startsLine = /^\s*$/.test(name.prefix);
  if (assignment || pair) {
    // host:port, image:tag and ARNs
    if (assignment === ':' && /^(?:v?\d{1,5}(?![\w!#$%])|latest\b)/.test(value)) return [];
    // OpenSSL errors have the form "library routines:function:reason".
    if (assignment === ':' && name.prefix.endsWith(' routines:')) return [];
    // The name is that of an object and the rest is its error, as in `failed for volume "db-password" : no space left`.
    const isObjectError =
      matchAt(objectError, text, start) || (failedObject.test(name.prefix) && matchAt(sentenceStart, text, start));
    if (assignment?.endsWith(': ') && isObjectError) return [];
    // Go joins errors with colons, as in "failed to fetch token: serviceaccounts is forbidden".
    const isSentence =
      assignment === ': ' && /[a-z] $/.test(name.prefix) && /^(?:[A-Za-z/-]+:?|x509:)$/.test(value) && isPlain(value);
    if (isSentence && !/pass/i.test(name.text)) return [];
    // An error code and its message, as in "ExpiredToken: The security token is expired".
    if (assignment === ': ' && /^(?:Expired|Invalid|Missing)[A-Z]/.test(name.text) && isPlain(value)) return [];
    // A passphrase in a configuration file needs no quotes.
    const mayHaveSpaces =
      startsLine &&
      !quoted &&
      name.class === 'secret' &&
      text[span[1]] === ' ' &&
      (assignment !== '=' || name.text.includes('.'));
    if (mayHaveSpaces) return keep([span]).map(() => spanAt(restOfLine, text, start));
    return keep([span]).map((found) => (quoted || name.class !== 'secret' ? found : extendToPassphrase(text, found)));
  }
  if (space && /^\s*(?:ENV|setenv|SetEnv) +$/.test(name.prefix))
    return keep([quoted ?? spanAt(restOfLine, text, start)]);
  if (name.text.startsWith('-')) return value.startsWith('-') ? [] : keep([span]);
  if (list) return /\( ?["']$/.test(name.prefix) || list === '(' ? keep([span]) : [];
  // Without an operator, this is a directive (requirepass X), SQL (PASSWORD 'X') or a sentence.
  const isPassword = name.class === 'secret' && /pass|pw|auth$|community|[_-]/i.test(name.text);
  if (
    isPassword &&
    ((quoted && /^passw/i.test(name.text)) ||
      (space && startsLine && !/^[A-Z]/.test(name.text) && matchAt(/;? *$/my, text, span[1])))
  )
    return keep([span]);
  const word = value.replace(/[.:?!]$/, '');
  // Kubernetes messages name Secrets and their keys in this position.
  const isObjectName = /^[a-z\d]+[./-][a-z\d./-]+$|^[A-Z\d]+_\w+$/.test(word) && !/^[\da-f-]{36}$/.test(word);
  if (
    word.length < (isPassword ? 6 : 12) ||
    /^[\w.-]+=[^=]|^[([\\-]|^\d{4}-|["`]/.test(word) ||
    (isObjectName && !isPassword)
  )
    return [];
  return (isPassword ? /[\d!@#$%^&*]/.test(word) : /\d/.test(word)) &&
    (!isPlain(word) || (isPassword && /^[a-z]/i.test(word)))
    ? keep([span])
    : [];
}

/** Covers syntax that has no rule: the first password-like word that follows the name within a short distance. */
function findNearbyValue(text: string, name: Name): Span[] {
  if (name.class !== 'secret' && !/^(?:\w*auth|login)$/i.test(name.text)) return [];
  const rest = matchAt(/(?:[{(]\n|[^\n\ue000]){0,160}/y, text, name.end)?.[0] ?? '';
  // A word that follows "name=" or "name": belongs to that name.
  for (const word of rest.matchAll(/(?<=["'` [])(?<!\w=["']|["']: ?["'])[\w!@#$%^&*+-]{8,}(?=["'` ,;\]]|$)/g))
    if (word.index < 32 && isPasswordLike(word[0]))
      return [[name.end + word.index, name.end + word.index + word[0].length]];
  return [];
}

/** Finds the values of names such as `password`, `apiKey` or `--token`. */
export function* findAssignedSecrets(text: string): Generator<Span> {
  let covered = 0;
  for (const match of findMatches(text, keywordPattern)) {
    if (match.index < covered) continue;
    let start = match.index;
    while (start > 0 && /[\w.-]/.test(text.charAt(start - 1))) start--;
    const end = match.index + match[0].length;
    const name = text.slice(start, end);
    if (name.endsWith('.') || classifyName(name) === 'other') continue;
    // The end of a path in an access log, as in "POST /refresh-token HTTP/1.1".
    if (text.startsWith(' HTTP/', end)) continue;
    const before = text.slice(Math.max(0, start - 80), start);
    const prefix = before.slice(before.lastIndexOf('\n') + 1);
    // Part of a URL, path or ARN, as in "open /run/token: no such file".
    if (
      text[end] === ':' &&
      (text[end + 1] !== ' ' || !/\.\w+\/$/.test(prefix)) &&
      /(?:\/\/|@|arn:\S*|(?:^|\s)(?:[\w-]+\.[\w.:-]+)?\/(?:\S*\/)?)$/.test(prefix)
    )
      continue;
    // "API key" is one name.
    const nameClass = classifyName(/^key$/i.test(name) ? `${/\w+ $/.exec(prefix)?.[0] ?? ''}${name}` : name);
    // Alone, `Pass` can also be the result of a test. As the name of a field in a structure, it is a password.
    const isField = /^(?:pass|pw)$/i.test(name) && /[{([,]/.test(prefix) && /^"?[:=]/.test(text.slice(end, end + 2));
    const found: Name = { text: name, class: isField ? 'secret' : nameClass, prefix, end };
    const spans = findValues(text, found);
    // A plain value may be a type or a user name, with the credential after it.
    if (spans.every((span) => isPlain(text.slice(...span)))) spans.push(...findNearbyValue(text, found));
    for (const span of spans) {
      covered = Math.max(covered, span[1]);
      yield span;
    }
  }
}
