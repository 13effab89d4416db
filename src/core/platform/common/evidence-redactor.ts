import { createHmac } from 'node:crypto';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type ChildMapper, mapChildren, omitField } from '../../../contracts/common/json.ts';
import { redactionSecretName } from '../../../contracts/deployment/clusters.ts';
import { compileTrustedPattern, sanitizeText } from '../../../text/text.ts';
import type { Cluster, Clusters } from '../ports/cluster.ts';
import type { Secrets } from '../ports/configuration.ts';
import type { EvidenceRedactor } from '../ports/evidence-sources.ts';
import { createMasker } from './masking.ts';
import { hideDeclaredSecrets, isIdentityField, isOtherObject } from './other-kinds.ts';
import type { Replacer } from './redaction.ts';

/** Copies of the object and binary data, which diagnosis does not use. */
const omittedFields = new Set(['kubectl.kubernetes.io/last-applied-configuration', 'binaryData']);
/** Fields that can repeat a secret. Names, labels and selectors link objects, so they are not searched. */
const freeTextFields = new Set([
  'annotations',
  'args',
  'command',
  'data',
  'message',
  'note',
  'path',
  'text',
  'value',
  'before',
  'after',
  'context',
]);
const nameFields = new Set(['name', 'namespace', 'secretName', 'key']);
const maxKnownSecrets = 5000;

/** A password such as `postgres` also occurs as an ordinary word, and replacing that would corrupt the evidence. */
export const isDistinctive = (secret: string): boolean =>
  /^\S{8,200}$/.test(secret) && !/^[A-Z]?[a-z]{1,14}$|^[\d.:]+$|secret:/.test(secret);

/**
 * Creates a replacer that gives equal secrets equal pseudonyms, so that a reader can tell whether a value changed.
 *
 * @param key - Makes pseudonyms an HMAC, comparable across collections. Without it, secrets are numbered in order of
 * appearance. In neither case can a reader confirm a guessed value.
 */
export function createPseudonymizer(key?: string): Replacer {
  const pseudonyms = new Map<string, string>();
  return (secret) => {
    const id =
      pseudonyms.get(secret) ??
      (key === undefined
        ? String(pseudonyms.size + 1).padStart(8, '0')
        : createHmac('sha256', key).update(secret).digest('hex').slice(0, 8));
    pseudonyms.set(secret, id);
    return `secret:${id}`;
  };
}

/** Creates the redactor for one collection or snapshot. See {@link createPseudonymizer} for `key`. */
export function createEvidenceRedactor(key?: string): EvidenceRedactor {
  const known = new Set<string>();
  const names = new Set<string>();
  let knownPattern: RegExp | undefined;

  const pseudonymize = createPseudonymizer(key);
  const texts = createMasker(pseudonymize);
  const objects = createMasker((secret) => {
    if (known.size < maxKnownSecrets && !known.has(secret.trim()) && isDistinctive(secret.trim())) {
      known.add(secret.trim());
      knownPattern = undefined;
    }
    return pseudonymize(secret);
  });

  // Control characters are removed first, because a color code could split a secret.
  const clean: ChildMapper = (value, field) => {
    if (omittedFields.has(field)) return omitField;
    if (typeof value !== 'string') return mapChildren(value, clean);
    if (nameFields.has(field)) names.add(value);
    return sanitizeText(value);
  };

  function replaceKnown(value: unknown): unknown {
    if (typeof value !== 'string') return mapChildren(value, replaceKnown);
    if (known.size === 0) return value;
    knownPattern ??= compileTrustedPattern(
      [...known]
        .sort((a, b) => b.length - a.length)
        .map(RegExp.escape)
        .join('|'),
      'g',
    );
    return value.replace(knownPattern, (secret, index: number) => {
      // The names of pods start with the name of their workload.
      const startsName = /^[a-z\d-]+-[a-z\d]$/.test(value.slice(index, index + secret.length + 2));
      return names.has(secret) || startsName ? secret : pseudonymize(secret);
    });
  }
  const visitFreeText: ChildMapper = (value, field) =>
    freeTextFields.has(field)
      ? replaceKnown(value)
      : mapChildren(value, isOtherObject(value) ? visitOtherField : visitFreeText);
  const visitOtherField: ChildMapper = (value, field) =>
    isIdentityField(field) ? visitFreeText(value, field) : replaceKnown(value);
  // Many of these values are harmless, such as a Region, so they are not searched for in other texts.
  const hideDeclared = (value: unknown) => (isOtherObject(value) ? hideDeclaredSecrets(value, pseudonymize) : value);

  return {
    json: <T>(value: T) => objects.json(hideDeclared(clean(value, '')), '') as T,
    text: (text) => texts.text(replaceKnown(sanitizeText(text)) as string),
    repeats: <T>(value: T) => (known.size === 0 ? value : (visitFreeText(value, '') as T)),
  };
}

/** Reads the deployment's pseudonym key. */
export async function readRedactionKey(secrets: Secrets): Promise<string> {
  const [key] = await secrets.read(redactionSecretName);
  if (key !== undefined) return key;
  throw new MendgateError(
    'Unavailable',
    `secret ${redactionSecretName} does not exist`,
    'Restart the local server, or restore the secret in Secrets Manager.',
  );
}

/** Gives clusters the deployment's pseudonym key, so that preconditions can be compared across collections. */
export function withRedactionKey(clusters: Clusters, secrets: Secrets): Clusters {
  const getRedactionKey = () => readRedactionKey(secrets);
  // Callers share concurrent reads per cluster object.
  const withKey = new WeakMap<Cluster, Cluster>();
  return {
    async open(...args) {
      const cluster = await clusters.open(...args);
      const extended = withKey.get(cluster) ?? { ...cluster, getRedactionKey };
      withKey.set(cluster, extended);
      return extended;
    },
  };
}
