// Identifiers and credentials that are known by a documented form or position, however random or plain they look.
// Input is untrusted, so every repetition that can fail has a bound.

import type { Span } from '../../../../text/spans.ts';
import { findMatches } from '../../../../text/text.ts';

/** The partition, service, Region and account of an ARN. Source: the IAM identifiers reference. */
const arnStart = /\barn:aws[a-z-]{0,10}:[a-z\d-]{1,40}:[a-z\d-]{0,30}:(?:\d{12}|aws)?:/;
/** The common resource types that a colon separates from the name. Source: the Service Authorization Reference. */
const arnType = /(?:(?:activity|alarm|cluster|db|execution|function|layer|log-group|secret|snapshot|stateMachine):)?/;
/** A name ends at a colon. What follows is judged like any other text, because it can be the password of `NAME:PASSWORD`. */
const arnName = /[\w./*-]{1,1000}(?![\w./*!@#$%^+-])/;
/** The name of a secret can have more symbols, as in `rds!db-…`. Secrets Manager appends six random characters to it. */
const secretName = /secret:[\w/+.@!-]{1,512}-[A-Za-z\d]{6}(?![\w/*!@#$%^+=-])/;

const publicForms = [
  new RegExp(arnStart.source + secretName.source),
  new RegExp(arnStart.source + arnType.source + arnName.source),
  // The IDs of a Cognito user pool and of a multi-Region KMS key.
  /(?<![\w+-])(?:[a-z]{2}(?:-[a-z]{3,9}){1,2}-\d_[A-Za-z\d]{9}|mrk-[\da-f]{32})(?![\w!@#$%^*+-])/,
  // The end of a name such as `Shop-OrdersTable315BB997-1QW8ZK3T0XJ5N`: the CDK's hash, and CloudFormation's suffix.
  /(?!\d{8}-[a-z\d]{12}\.\w)[\dA-F]{8}-[A-Za-z\d]{12,13}(?![\w!@#$%^&*+-])(?<=-[A-Za-z][A-Za-z\d]{8,120}-\w{12,13})/,
  // The same in lowercase, as the name of a bucket has it. Both forms leave a lowercase hostname to be judged as a whole.
  /[\da-f]{8}-[a-z\d]{12,13}(?![\w!@#$%^&*+-]|\.\w)(?<=[a-z\d]-[a-z]{3,50}\d?[\da-f]{8}-\w{12,13})/,
  // A revision of a task definition whose family the CDK has named, such as `ShopWebTaskDefA8AD1347:3`.
  /(?<![\w!@#$%^&*+-])[A-Za-z]{1,200}[A-Z][a-z]{2,20}[\dA-F]{8}:\d{1,6}(?![\w!@#$%^&*+-])/,
  // The ID of a Cognito identity pool.
  /(?<![\w+:-])[a-z]{2}(?:-[a-z]{3,9}){1,2}-\d:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}(?![\w!@#$%^*+-])/,
  // The URL of a queue.
  /https:\/\/sqs\.[a-z\d-]{1,30}\.amazonaws\.com(?:\.cn)?\/\d{12}\/[\w-]{1,80}(?![\w/!@#$%^*+-])/,
  // The separator between two parameters of a query, which is not a symbol in a password.
  /&(?<==[\w.,%+/:&-]{0,100}&)(?:amp;)?(?=[A-Za-z][\w.-]{0,60}=[^\s=])/,
];
const publicForm = new RegExp(publicForms.map(({ source }) => source).join('|'), 'g');
/** Each public form contains one of these. Most texts have none, and they are much faster to search for. */
const publicMarker = /arn:aws|mrk-|-\d[_:]|[-:](?<=[\dA-Fa-f]{8}.)|\/sqs\.|&/;

/** Overwrites the text whose form shows that it is public with U+E000, keeping all offsets, so that only the rest is judged. */
export const blankPublicForms = (text: string): string =>
  publicMarker.test(text) ? text.replace(publicForm, (match) => '\ue000'.repeat(match.length)) : text;

/** Removes the text whose form shows that it is public. */
export const removePublicForms = (text: string): string => text.replace(publicForm, '');

/** Whether a value has the form of RFC 9562. */
export const isUuid = (value: string): boolean => /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value);

/** Forms that a password can have too, each with the end of the names, in snake case, that tell them apart. */
const namedForms: readonly [name: RegExp, form: RegExp][] = [
  // CloudFormation names a table after its stack and its logical ID.
  [/(?:^|_)table(?:_name)?$/, /^(?:[A-Za-z]{1,100}\d{0,4}-){2,10}[A-Z\d]{12,13}$/],
  // CloudFront, Route 53, Bedrock and Cognito.
  [/(?:^|_)distribution_id$/, /^E[A-Z\d]{12,13}$/],
  [/(?:^|_)zone_id$/, /^Z[A-Z\d]{8,31}$/],
  [/(?:^|_)(?:agent|knowledge_base)_id$/, /^[A-Z\d]{10}$/],
  [/(?:^|_)client_id$/, /^[a-z\d]{25,26}$/],
];

/** Whether a name in snake case announces an identifier of AWS, and the value has exactly its form. */
export const isNamedIdentifier = (words: string, value: string): boolean =>
  namedForms.some(([name, form]) => name.test(words) && form.test(value));

/** Whether a value only identifies a key. The ID of a session or of a Vault secret is itself a credential. */
export const isKeyId = (name: string, value: string): boolean => /key[_.-]?id$/i.test(name) && isUuid(value);

/** The start of a call in a PHP stack trace. Source code has a variable before `->`, and a trace has a class. */
const frameStart =
  /(?:(?:\.php\(\d{1,6}\)|\[internal function\]): [\w\\:>{}-]{1,200}|->(?<=(?<![\w$>])[A-Z]\w{0,80}->)\w{1,80})\(/;
/** PHP does not escape the quotes in a string. */
const frameArgument = /(?:'([^\n]{0,200}?)'|Object\([\w\\]{1,200}\)|[\w.# -]{1,40})(?:, |(?=\)))/dy;

/**
 * Finds the strings that a PHP stack trace shows as arguments. They have no names, so any of them can be a password. The
 * first argument is left to the other rules, because it is usually the address, file or query that failed.
 */
export function* findTraceArguments(text: string): Generator<Span> {
  if (!text.includes("'")) return;
  const frames = new RegExp(frameStart, 'g');
  while (frames.test(text)) {
    for (let position = 0; ; position++) {
      frameArgument.lastIndex = frames.lastIndex;
      const argument = frameArgument.exec(text);
      if (argument === null) break;
      frames.lastIndex = frameArgument.lastIndex;
      const span = argument.indices?.[1];
      if (span !== undefined && position > 0) yield span;
    }
  }
}

/** A line that has only 128 bits in hexadecimal, after any timestamp. Commits and digests are longer. */
const loneToken = /^(?:\d{4}-[\d:.TZ+-]{10,35} )?[ \t]{0,40}([\da-f]{32})[ \t]{0,40}$/dgm;

/** Finds the tokens that a program prints on a line of their own to be copied, as Jenkins does. A logged ID has a label. */
export function* findLoneTokens(text: string): Generator<Span> {
  for (const { indices } of findMatches(text, loneToken)) if (indices?.[1]) yield indices[1];
}
