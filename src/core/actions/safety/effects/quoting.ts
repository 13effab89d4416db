// Quotes an edit for its approver, without the secrets that the resource holds.
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listFields } from '../../../evidence/changes/fields.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { createPseudonymizer } from '../../../platform/common/evidence-redactor.ts';
import { createMasker } from '../../../platform/common/masking.ts';
import { dropPseudonyms } from '../../credentials.ts';
import { compareLines, type FieldEdit, type ObjectVersions } from './field-edits.ts';

/** Shows the characters that a terminal or browser would hide, or that would reorder the text. */
export const escapeHidden = (text: string): string =>
  text.replace(/(?! )[\p{C}\p{Z}]/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);

/** Masks whole objects, because a secret can span several lines or follow its flag in a list. */
const maskVersions = memoizeByObject(({ before, after }: ObjectVersions) => {
  const pseudonymize = createPseudonymizer();
  const pseudonyms = new Map<string, string>();
  const masker = createMasker((secret) => {
    pseudonyms.set(secret, pseudonymize(secret));
    return pseudonymize(secret);
  });
  const mask = (object: KubeObject | undefined) => listFields(object && (masker.json(object, '') as KubeObject));
  const old = mask(before);
  // Only the present version has been masked so far.
  const present = new Map(pseudonyms);
  return {
    before: old,
    after: mask(after),
    /** An author's text is masked only if it has a credential, personal data or one of the present secrets. */
    maskAuthored: (text: string) =>
      masker.text([...present].reduce((masked, [secret, pseudonym]) => masked.replaceAll(secret, pseudonym), text)),
    hidesNewValue: (text: string) =>
      [...pseudonyms].some(([secret, pseudonym]) => !present.has(secret) && text.includes(pseudonym)),
  };
});

/**
 * Quotes the changed lines of a field, as a clause such as `change "1s" to "3s"`.
 *
 * @param isRestore - Set if the new text is from the resource, and so is masked like its other configuration.
 * @returns Undefined if masking would hide a part of the new text that the resource does not have now, or
 *   the whole difference, or if the edit comes without the objects that masking needs.
 */
export function quoteEdit({ id, before, after, versions }: FieldEdit, isRestore: boolean): string | undefined {
  if (versions === undefined) return undefined;
  const masked = maskVersions(versions);
  const restored = isRestore ? masked.after.get(id)?.text : undefined;
  const shown = {
    before: before && (masked.before.get(id)?.text ?? masked.maskAuthored(before)),
    after: after && (restored ?? masked.maskAuthored(after)),
  };
  const replacements = compareLines(shown);
  if (replacements.some(({ added }) => added.some(masked.hidesNewValue))) return undefined;
  const quote = (lines: string[]) => lines.map((line) => escapeHidden(JSON.stringify(dropPseudonyms(line)))).join(', ');
  const clauses = replacements.map(({ removed, added }) => {
    if (added.length === 0) return `remove ${quote(removed)}`;
    return removed.length === 0 ? `add ${quote(added)}` : `change ${quote(removed)} to ${quote(added)}`;
  });
  return clauses.length > 0 ? clauses.join(' and ') : undefined;
}
