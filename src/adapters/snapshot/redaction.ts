import { type ChildMapper, mapChildren, omitField } from '../../contracts/common/json.ts';
import { isCommonErrorWord } from '../../contracts/common/text.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';

/** Redacts secrets before a snapshot is written. A secret has the same pseudonym throughout the snapshot. */
export interface SnapshotRedactor {
  /** Records the credentials in an object's environment, so that they are also redacted in logs and arguments. */
  learn(object: KubeObject): void;
  object(object: KubeObject): KubeObject;
  /** Redacts the free-text fields of a signal. */
  signal<T>(item: T): T;
  text(text: string): string;
}

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** Fields with arbitrary text. Names, labels and selectors link objects, so they are never changed. */
const freeTextFields = new Set(['annotations', 'args', 'command', 'message', 'path']);
const secretName =
  /(^|[_.-])(pass|pwd|dsn)($|[_.-])|passw(or)?d|passphrase|secret|token|credential|api[_.-]?key|(access|private|signing|encryption|auth)[_.-]?key|connection[_.-]?string/i;
const nonSecretSuffix = /(name|ref|file|path|dir|ttl|expiry|timeout)$/i;
// Never secret: empty values, booleans, small numbers, variable references and URLs without credentials.
const nonSecretValue = /^(|true|false|\d{1,4}|\$\([^)]*\)|https?:\/\/[^@?]*)$/i;
/** Secrets with a recognizable format. Only the `secret` group is replaced. */
const formatPatterns = [
  /(?<=:\/\/[^\s:/@]{0,256}:)(?<secret>[^\s/@]{1,512})(?=@)/g,
  /\b(?<secret>eyJ[\w-]{8,4096}\.[\w-]{8,8192}\.[\w-]{0,4096})/g,
  /\b(?<secret>(?:AKIA|ASIA)[0-9A-Z]{16})\b/g,
  /\b(?<secret>(?:gh[pousr]_|glpat-|xox[abprs]-|sk-)[\w-]{16,255})/g,
  /(?<secret>-----BEGIN [A-Z ]{0,40}PRIVATE KEY-----[\s\S]{0,16384}?-----END [A-Z ]{0,40}PRIVATE KEY-----)/g,
];
/**
 * Secrets identified by a preceding keyword. A plain word after a space ("token: expired") is treated as prose and
 * kept.
 */
const keywordPatterns = [
  /(?<=\b(?:bearer|basic) )(?<secret>[\w.+/=~-]{8,4096})/gi,
  /(?<=(?:passw(?:or)?d|passphrase|secret|token|api[_-]?key|access[_-]?key|credentials?)"?(?:=|: ?)"?)(?<secret>[^\s"'&,;<>{}]{3,512})/gi,
];

/** A cheap check that rules out most strings. */
const prefilter =
  /:\/\/|eyJ|A[KS]IA|gh[pousr]_|glpat-|xox|sk-|private key-|(?:bearer|basic) |pass|secret|token|key|credential/i;
/** Each attempt at a snapshot uses its own range of pseudonym numbers. */
const PSEUDONYMS_PER_RUN = 100_000;
const MAX_CACHE_SIZE = 50_000;

/**
 * Creates a redactor for one snapshot.
 *
 * @param run - Attempt number, which is greater than 1 for a resumed snapshot.
 */
export function createSnapshotRedactor(run = 1): SnapshotRedactor {
  const pseudonyms = new Map<string, string>();
  // Replicas repeat the same strings, so cache the clean ones until a new secret is found.
  let [clean, known] = [new Set<string>(), 0];
  const getPseudonym = (secret: string): string => {
    const known = pseudonyms.get(secret);
    if (known !== undefined) return known;
    // Use a counter, because the hash of a short password can be brute-forced.
    const pseudonym = `<secret-${(run - 1) * PSEUDONYMS_PER_RUN + pseudonyms.size + 1}>`;
    pseudonyms.set(secret, pseudonym);
    return pseudonym;
  };
  const redactText = (input: string): string => {
    if (known !== pseudonyms.size || clean.size > MAX_CACHE_SIZE) [clean, known] = [new Set(), pseudonyms.size];
    if (clean.has(input)) return input;
    let out = input;
    for (const [secret, name] of pseudonyms)
      if (secret.length >= 8 && out.includes(secret)) out = out.replaceAll(secret, name);
    if (prefilter.test(out)) {
      for (const pattern of formatPatterns)
        out = out.replace(pattern, (secret) => (isPseudonym(secret) ? secret : getPseudonym(secret)));
      for (const pattern of keywordPatterns)
        out = out.replace(pattern, (secret, _, offset: number, source: string) =>
          isPseudonym(secret) || (source[offset - 1] === ' ' && isCommonErrorWord(secret))
            ? secret
            : getPseudonym(secret),
        );
    }
    if (out === input && known === pseudonyms.size) clean.add(input);
    return out;
  };
  const redactValue = (name: string, input: string): string => {
    const redacted = redactText(input);
    // Prefer partial redaction: diagnosis needs the host of a URL that contained a password.
    return redacted === input && isSecret(name, input) ? getPseudonym(input) : redacted;
  };
  const walk = (node: unknown, visit: ChildMapper): unknown => {
    if (!isEnvVar(node)) return mapChildren(node, visit);
    const redacted = redactValue(node.name, node.value);
    return redacted === node.value ? node : { ...node, value: redacted };
  };
  const visitFreeText: ChildMapper = (node, key) => {
    if (key === LAST_APPLIED) return omitField;
    return typeof node === 'string' ? redactText(node) : walk(node, visitFreeText);
  };
  const visitStructured: ChildMapper = (node, key) =>
    freeTextFields.has(key) ? visitFreeText(node, key) : walk(node, visitStructured);
  // Treat ConfigMap data like environment variables. Binary data is not useful for diagnosis.
  const visitConfigMap: ChildMapper = (node, key) => {
    if (key === 'binaryData') return omitField;
    if (key !== 'data') return visitStructured(node, key);
    return mapChildren(node, (entry, name) => (typeof entry === 'string' ? redactValue(name, entry) : entry));
  };
  const redactObject = (input: KubeObject): KubeObject =>
    mapChildren(input, input.kind === 'ConfigMap' ? visitConfigMap : visitStructured) as KubeObject;
  return {
    learn: (input) => void redactObject(input),
    object: redactObject,
    signal: <T>(item: T) => visitStructured(item, '') as T,
    text: redactText,
  };
}

const isSecret = (name: string, value: string): boolean =>
  secretName.test(name) && !nonSecretSuffix.test(name) && !nonSecretValue.test(value);
const isPseudonym = (text: string): boolean => /^<secret-\d+>$/.test(text);
const isEnvVar = (node: unknown): node is { name: string; value: string } =>
  typeof node === 'object' &&
  node !== null &&
  typeof (node as { value?: unknown }).value === 'string' &&
  typeof (node as { name?: unknown }).name === 'string';
