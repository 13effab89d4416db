import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { mapChildren } from '../../contracts/common/json.ts';
import { isCommonErrorWord } from '../../contracts/common/text.ts';
import type { FieldChange, Operation } from '../../contracts/remediation/plan.ts';

/** Replaces a secret with a stable placeholder, so that values can still be compared. */
const pseudonymize = (secret: string): string => `secret:${bytesToHex(sha256(utf8ToBytes(secret))).slice(0, 8)}`;

/**
 * Private-use characters that mask placeholders during matching. A placeholder contains "secret:" and would otherwise
 * be redacted again.
 */
const [maskStart, maskEnd] = ['\uE000', '\uE001'];
const exactMaskPattern = new RegExp(`^${maskStart}[0-9a-f]{8}${maskEnd}$`);
const mask = (text: string): string =>
  text.replace(/\bsecret:([0-9a-f]{8})(?![0-9A-Za-z])/g, `${maskStart}$1${maskEnd}`);
const maskPattern = new RegExp(`${maskStart}([0-9a-f]{8})${maskEnd}`, 'g');
const unmask = (text: string): string => text.replace(maskPattern, 'secret:$1');

const secretKeywords =
  'password|passwd|pwd|passphrase|secret|token|api[_-]?key|access[_-]?key|private[_-]?key|credentials?';
const secretKeyPattern = String.raw`[\w.-]{0,40}(?:${secretKeywords})`;

/** Each pattern captures a prefix, the secret and a suffix. Input is untrusted, so patterns must run in linear time. */
const secretPatterns: readonly RegExp[] = [
  /()(-----BEGIN [A-Z ]{0,40}PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]{0,40}PRIVATE KEY-----|$))()/g,
  // scheme://user:password@host
  /(\b[a-z][a-z0-9+.-]{0,30}:\/\/[^\s:/@"']{0,200}:)([^\s/@"']{1,400})(@)/gi,
  // user:password@tcp(host:port), the Go driver DSN format
  /((?<![\w.-])[\w.-]{1,200}:)([^\s@"']{1,400})(@(?:tcp|unix|udp)\()/gi,
  /(\b(?:authorization|proxy-authorization)["']?\s{0,3}[:=]\s{0,3}["']?(?:basic|bearer|token)\s{1,3})([^\s"',;]{4,4000})()/gi,
  /(\bbearer\s{1,3})([A-Za-z0-9._~+/=-]{8,4000})()/gi,
  /()(\beyJ[A-Za-z0-9_-]{5,4000}\.[A-Za-z0-9_-]{5,4000}\.[A-Za-z0-9_-]{0,4000})()/g,
  /()(\b(?:AKIA|ASIA)[0-9A-Z]{16}\b)()/g,
  /()(\b(?:gh[pousr]_[A-Za-z0-9]{20,255}|github_pat_[A-Za-z0-9_]{20,255}|glpat-[A-Za-z0-9_-]{16,64}|xox[abprs]-[A-Za-z0-9-]{10,200}|sk-[A-Za-z0-9_-]{20,200}|[rs]k_(?:live|test)_[A-Za-z0-9]{8,200}|whsec_[A-Za-z0-9+/=]{8,200}|AIza[0-9A-Za-z_-]{35})\b)()/g,
  new RegExp(String.raw`(\b${secretKeyPattern}["']?\s{0,3}[:=]\s{0,3}")([^"\n]{1,400})(")`, 'gi'),
  new RegExp(String.raw`(\b${secretKeyPattern}["']?\s{0,3}[:=]\s{0,3}')([^'\n]{1,400})(')`, 'gi'),
  new RegExp(String.raw`(\b${secretKeyPattern}["']?\s{0,3}=\s{0,3})([^\s"'&;,)}\]]{1,400})()`, 'gi'),
  new RegExp(String.raw`(\b${secretKeyPattern}["']?: {0,3})([^\s"'&;,)}\]]{6,400})()`, 'gi'),
  new RegExp(String.raw`(--${secretKeyPattern} {1,3})([^\s"'-][^\s"']{0,400})()`, 'gi'),
];

/**
 * A fast check that skips most strings. It must match everything that `secretPatterns` does, but not `/var/run/secrets`
 * or plain URLs, which appear in every pod.
 */
const prefilter = new RegExp(
  [
    'private key-',
    String.raw`:\/\/[^\s/@"']{0,700}@`,
    String.raw`@(?:tcp|unix|udp)\(`,
    String.raw`authorization["']?\s{0,3}[:=]`,
    String.raw`bearer\s`,
    'eyJ|A[KS]IA|gh[pousr]_|github_pat|glpat|xox|sk-|[rs]k_live_|[rs]k_test_|whsec_|AIza',
    String.raw`(?:${secretKeywords})["']?[\s:=]`,
  ].join('|'),
  'i',
);

/** Replaces recognizable credentials in text with placeholders. Idempotent. */
export function redactText(text: string): string {
  if (!prefilter.test(text)) return text;
  let redacted = mask(text);
  for (const pattern of secretPatterns) {
    redacted = redacted.replace(pattern, (match, before: string, secret: string, after: string) =>
      exactMaskPattern.test(secret) || (after === '' && isCommonErrorWord(secret))
        ? match
        : `${before}${mask(pseudonymize(unmask(secret)))}${after}`,
    );
  }
  return unmask(redacted);
}

const secretName =
  /pass(word|wd|phrase)|(^|_)pass($|_)|secret|token|api[_-]?key|access_?key|private_?key|signing_?key|encryption_?key|credential|(^|_)auth(orization)?$|salt$/i;
/** Names of addresses and options. Diagnosis needs these values to find dependencies. */
const nonSecretName =
  /_(url|uri|host|hostname|addr|address|endpoint|port|name|path|file|dir|ttl|timeout|seconds|enabled|type)$/i;
/** Driver-specific connection strings are redacted entirely. Those in URL form keep their host. */
const connectionName = /dsn$|conn(ection)?_?str(ing)?$/i;
/** URL credentials that the text patterns miss, such as a password containing a slash. Does not match ports. */
const urlCredentials = /:\/\/[^\s:/@]{0,200}:(?!secret:[0-9a-f]{8}@|\d{1,5}(?:[/?#,;]|$))\S{0,400}@/;
/** Whether a value looks like a generated key: long, mixed-case and with digits. */
const looksRandom = (value: string): boolean =>
  value.length >= 24 &&
  /^[A-Za-z0-9+/=_-]+$/.test(value) &&
  /[a-z]/.test(value) &&
  /[A-Z]/.test(value) &&
  /\d/.test(value);
const placeholderPattern = /^secret:[0-9a-f]{8}$/;

/**
 * Redacts a variable's value based on its name and content. Evidence, diffs and API responses all use this function, so
 * that they hide the same values.
 */
export function redactVariable(name: string, value: string): string {
  const text = redactText(value);
  if (text === '' || placeholderPattern.test(text)) return text;
  if (urlCredentials.test(text)) return pseudonymize(value);
  if (nonSecretName.test(name)) return text;
  const secret = secretName.test(name) || looksRandom(text) || (connectionName.test(name) && !text.includes('://'));
  return secret ? pseudonymize(text) : text;
}

/** Redacts every string and every name/value pair in a JSON value. */
export function redactJson<T>(value: T): T {
  return redactNested(value) as T;
}

function redactNested(value: unknown): unknown {
  if (typeof value === 'string') return redactText(value);
  const result = mapChildren(value, redactNested);
  return isVariable(value) ? withVariableValue(result, redactVariable(value.name, value.value)) : result;
}

/** Returns the variable with a new value, or the same object if the value is unchanged. */
export const withVariableValue = (variable: unknown, value: string): unknown =>
  isVariable(variable) && variable.value === value ? variable : { ...(variable as object), value };

/** Whether a value is a name/value pair, such as an environment variable or a probe header. */
export const isVariable = (value: unknown): value is { name: string; value: string } =>
  typeof value === 'object' &&
  value !== null &&
  typeof (value as { value?: unknown }).value === 'string' &&
  typeof (value as { name?: unknown }).name === 'string';

/** Matches the path of an environment variable's value. Its name is not available, so the value is always hidden. */
const envValuePath = /\/env\/\d+\/value$/;

/** Returns a redacted copy of an operation for display. Execution and the plan hash use the original. */
export function redactOperation(operation: Operation): Operation {
  return {
    ...operation,
    changes: operation.changes.map((change): FieldChange => {
      if (!envValuePath.test(change.path)) return redactJson(change);
      const { path, before, after } = change;
      return {
        path,
        ...(before !== undefined && { before: hideString(before) }),
        ...(after !== undefined && { after: hideString(after) }),
      };
    }),
    patch: operation.patch.map(redactPatchOp),
    inverse: operation.inverse.map(redactPatchOp),
  };
}

const redactPatchOp = (op: Operation['patch'][number]): Operation['patch'][number] =>
  envValuePath.test(op.path) && 'value' in op && op.value !== undefined
    ? { ...op, value: hideString(op.value) }
    : redactJson(op);

const hideString = <T>(value: T): T | string => (typeof value === 'string' ? pseudonymize(value) : value);
