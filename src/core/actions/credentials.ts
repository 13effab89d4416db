// Edits a ConfigMap that holds credentials without storing them. The plan has placeholders in their place, and the
// executor fills them in from the live object.
import type { Json } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { PatchStep } from '../../contracts/remediation/step.ts';
import { isDistinctive } from '../platform/common/evidence-redactor.ts';
import { getValueAt, isJsonEqual, parsePointer } from '../platform/common/json.ts';
import { createRedactor, hasPlaceholder, hide, redactJson } from '../platform/common/redaction.ts';
import { listPlaceholders, maskReversibly, replacePlaceholders } from './masked-text.ts';

/** Returns a ConfigMap as a plan may store it. Any other object is returned unchanged. */
export const redactConfigMap = (object: KubeObject): KubeObject =>
  object.kind === 'ConfigMap' ? redactJson(object) : object;

/**
 * Returns a function that replaces the placeholders in the value at a path with the credentials that `live` has there,
 * in order. A text with another number of placeholders is returned unchanged.
 */
export function createCredentialFiller(live: KubeObject): (value: unknown, keys: readonly string[]) => unknown {
  const { masked, reveal } = maskReversibly(live, createRedactor);
  return function fill(value, keys): unknown {
    if (typeof value === 'string') {
      const current = getValueAt(masked, keys);
      const own = current.found ? listPlaceholders(String(current.value)) : [];
      if (own.length !== listPlaceholders(value).length) return value;
      return replacePlaceholders(value, () => reveal(own.shift() ?? ''));
    }
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item, index) => fill(item, [...keys, String(index)]));
    return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, fill(child, [...keys, key])]));
  };
}

/** Whether the executor can get each version of a ConfigMap from the other, for a patch and for its rollback. */
export const canRestoreCredentials = (before: KubeObject, after: KubeObject): boolean =>
  isJsonEqual(createCredentialFiller(before)(redactConfigMap(after), []), after) &&
  isJsonEqual(createCredentialFiller(after)(redactConfigMap(before), []), before);

/** Lists the credentials that redaction finds in an object or a text. */
export function listCredentials(value: unknown): string[] {
  const secrets: string[] = [];
  createRedactor((secret) => {
    secrets.push(secret);
    return hide(secret);
  }).json(value, '');
  return secrets;
}

/** Whether a text has one of an object's credentials in a place where redaction does not recognize it. */
export const repeatsCredential = (object: KubeObject, text: string): boolean =>
  listCredentials(object).some((secret) => isDistinctive(secret) && text.includes(secret));

/**
 * Returns a step on a ConfigMap with the credentials of the live object. If anything else in a text has changed, the
 * step's tests fail as usual. The result must not be stored or logged.
 */
export function restoreCredentials(step: PatchStep, live: KubeObject): PatchStep {
  if (step.ref.kind !== 'ConfigMap' || !hasPlaceholder(step.patch.concat(step.inverse))) return step;
  const fill = createCredentialFiller(live);
  const fillFields = <T extends { path: string }>({ path, ...fields }: T) => {
    const entries = Object.entries(fields).map(([name, value]) => [
      name,
      fill(value, parsePointer(path) ?? []) as Json,
    ]);
    return { path, ...Object.fromEntries(entries) } as T;
  };
  const { changes, patch, inverse } = step;
  return { ...step, changes: changes.map(fillFields), patch: patch.map(fillFields), inverse: inverse.map(fillFields) };
}
