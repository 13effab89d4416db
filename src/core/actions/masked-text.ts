// The author of an edit has seen an object with placeholders for its masked values. So the edit is made in the masked
// text, where it can neither match nor change a part of such a value, and the values are then put back.

import { type Json, mapChildren, parseTrustedJson } from '../../contracts/common/json.ts';
import { hasPlaceholder } from '../../contracts/common/placeholders.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { createMasker } from '../platform/common/masking.ts';
import { hide, type Redactor, type Replacer } from '../platform/common/redaction.ts';
import type { ActionRefusal } from './action.ts';

/** Matches every placeholder of a masked text, also one that is a part of a word. */
export const anyPlaceholder = /secret:(?:[\da-f]{8}|redacted)|<secret-\d+>/g;

/** Lists the placeholders in a value, in order. */
export const listPlaceholders = (value: unknown): string[] => JSON.stringify(value ?? '').match(anyPlaceholder) ?? [];

/** Makes all placeholders equal, so that values can be compared whichever key their pseudonyms have. */
export const dropPseudonyms = <T>(value: T): T =>
  parseTrustedJson(JSON.stringify(value).replace(anyPlaceholder, hide('')));

/** Replaces each placeholder in the texts of a value. */
export function replacePlaceholders<T>(value: T, replace: Replacer): T {
  const visit = (item: unknown): unknown =>
    typeof item === 'string' ? item.replace(anyPlaceholder, (found) => replace(found)) : mapChildren(item, visit);
  return visit(value) as T;
}

/** An object in which each masked value has a placeholder of its own. */
export interface MaskedObject {
  masked: KubeObject;
  /** Returns what a placeholder stands for. One that the object already had stands for itself. Do not log the result. */
  reveal: Replacer;
}

/** Masks an object so that its values can be put back. */
export function maskReversibly(object: KubeObject, create: (replace: Replacer) => Redactor): MaskedObject {
  const secrets = new Map<string, string>();
  const reveal = (placeholder: string) => secrets.get(placeholder) ?? placeholder;
  const masked = create((secret) => {
    const placeholder = `secret:${String(secrets.size).padStart(8, 'f')}`;
    // A later pass can find a secret around an earlier placeholder.
    secrets.set(placeholder, replacePlaceholders(secret, reveal));
    return placeholder;
  }).json(object, '') as KubeObject;
  return { masked, reveal };
}

/** Masks an object as evidence is masked, so that its values can be put back. */
export const maskObject = memoizeByObject((object: KubeObject) => maskReversibly(object, createMasker));

/** A new value, or a new part of a text. Without `value`, the field or the part is removed. */
interface ValueEdit {
  replace: string | undefined;
  value: Json | undefined;
}

/**
 * Returns the value of a field after an edit. The edit may have the placeholders of that field, which keep their values.
 *
 * @param field - The real value, and that of {@link maskObject}.
 */
export function editValue(
  { real, masked, reveal }: { real: unknown; masked: unknown; reveal: Replacer },
  { replace, value }: ValueEdit,
): { value: unknown } | ActionRefusal {
  if (replace === undefined && !hasPlaceholder(value ?? null)) return { value };
  const isMasked = !isJsonEqual(real, masked) || hasPlaceholder([real, replace, value]);
  if (!isMasked) return replacePart(real, replace ?? '', String(value ?? ''));
  const [own, kept] = [listPlaceholders(masked), listPlaceholders(value)];
  // The pseudonyms of the evidence tell two values apart. A live object has none.
  const expected = replace === undefined && !isJsonEqual(real, masked) ? kept : listPlaceholders(replace ?? real);
  if (!isJsonEqual(kept, expected)) return changesMaskedValue;
  const result = replace === undefined ? { value } : replaceInMasked(masked, replace, String(value ?? ''));
  if ('refused' in result) return result;
  const restore = (edited: unknown) => {
    const rest = [...own];
    return replacePlaceholders(edited, () => reveal(rest.shift() ?? ''));
  };
  const isExact = listPlaceholders(result.value).length === own.length && isJsonEqual(restore(masked), real);
  return isExact ? { value: restore(result.value) } : changesMaskedValue;
}

const changesMaskedValue: ActionRefusal = {
  refused:
    'would gain, lose or move a masked value: keep each placeholder as the field has it, or replace only the text beside it',
};

/** Stands for a placeholder while a text is searched, so that no match starts or ends inside one. */
const mark = '\ue002';

function replaceInMasked(masked: unknown, replace: string, value: string): { value: string } | ActionRefusal {
  const toMarks = (text: string) => text.replace(anyPlaceholder, mark);
  const result = replacePart(typeof masked === 'string' && toMarks(masked), toMarks(replace), toMarks(value));
  return 'refused' in result ? result : { value: result.value.replaceAll(mark, hide('')) };
}

function replacePart(text: unknown, replace: string, value: string): { value: string } | ActionRefusal {
  const parts = typeof text === 'string' ? text.split(replace) : [''];
  if (parts.length === 2) return { value: parts.join(value) };
  if (parts.length === 1) return { refused: 'does not have the text to replace: copy it exactly, or a shorter part' };
  return { refused: `has the text to replace ${parts.length - 1} times: include more of its line` };
}
