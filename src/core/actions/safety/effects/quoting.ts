// Quotes an edit for its approver, without the secrets that the resource holds.
import { join } from 'shlex';
import type { FieldPath } from '../../../../contracts/changes/change.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { type Field, isPosition, listFields } from '../../../evidence/changes/fields.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { createPseudonymizer } from '../../../platform/common/evidence-redactor.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { createMasker } from '../../../platform/common/masking.ts';
import { dropPseudonyms, listPlaceholders } from '../../masked-text.ts';
import { compareLines, type FieldEdit, type ObjectVersions } from './field-edits.ts';
import { movesMaskedValue, type ServiceTest } from './masked-places.ts';

/** Shows the characters that a terminal or browser would hide, or that would reorder the text. */
export const escapeHidden = (text: string): string =>
  text.replace(
    /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu,
    (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`,
  );

/** Like `escapeHidden`, but keeps the tabs and line breaks of a text such as a diff. */
export const escapeHiddenInLines = (text: string): string =>
  text.replace(/\r?\n|([^\t\r\n]+|\r)/g, (match, part?: string) => (part ? escapeHidden(part) : match));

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
  const updated = mask(after);
  const countShown = (fields: ReadonlyMap<string, Field>, secret: string) =>
    [...fields.values()].reduce((sum, { text }) => sum + text.split(secret).length - 1, 0);
  return {
    before: old,
    after: updated,
    hasSecret: pseudonyms.size > 0,
    revealsSecret: [...present.keys()].some((secret) => countShown(updated, secret) > countShown(old, secret)),
    /** An author's text is masked only if it has a credential, personal data or one of the present secrets. */
    maskAuthored: (text: string) =>
      masker.text([...present].reduce((masked, [secret, pseudonym]) => masked.replaceAll(secret, pseudonym), text)),
    hidesNewValue: (text: string) =>
      [...pseudonyms].some(([secret, pseudonym]) => !present.has(secret) && text.includes(pseudonym)),
  };
});

/**
 * Whether a step takes a secret out of the context by which it is masked, or repeats it elsewhere. The diff would then
 * disclose it, and a quotation would hide a new value behind its mask.
 */
export const revealsSecret = ({ versions }: FieldEdit): boolean =>
  versions !== undefined && maskVersions(versions).revealsSecret;

/** Whether a step overwrites a masked value in a field that stays, or gives one another key or destination. */
export function changesSecret({ id, path, versions }: FieldEdit, isService: ServiceTest): boolean {
  if (versions === undefined) return false;
  const { before, after } = maskVersions(versions);
  // The elements of a list move when one is added or removed, so the same position does not mean the same field.
  const canMove = path.some(isPosition);
  const isRemoved = canMove ? after.size < before.size : !after.has(id);
  const kept = listPlaceholders(canMove ? [...after.values()].map(({ text }) => text) : after.get(id)?.text);
  const isOverwritten = !isRemoved && listPlaceholders(before.get(id)?.text).some((item) => !kept.includes(item));
  return isOverwritten || movesMaskedValue(before, after, isService);
}

/** A new text in the form of a pseudonym would be shown as `secret:redacted`. */
const imitatesMask = ({ before = '', after = '' }: Pick<FieldEdit, 'before' | 'after'>): boolean =>
  dropPseudonyms(after) !== after && dropPseudonyms(before) === before;

/**
 * Quotes the changed lines of a field, as a clause such as `change "1s" to "3s"`.
 *
 * @param isTyped - Set if the plan's author typed the new text. Any other is masked like the rest of its resource.
 * @returns Undefined if masking would hide a part of the new text that the resource does not have now, or
 *   the whole difference, or if the edit comes without the objects that masking needs.
 */
export function quoteEdit({ id, before, after, versions }: FieldEdit, isTyped: boolean): string | undefined {
  if (versions === undefined || imitatesMask({ before, after })) return undefined;
  const masked = maskVersions(versions);
  const inContext = isTyped ? undefined : masked.after.get(id)?.text;
  const shown = {
    before: before
      ? (masked.before.get(id)?.text ?? masked.maskAuthored(before))
      : spellEmpty(before, masked.before.get(id)),
    after: after ? (inContext ?? masked.maskAuthored(after)) : spellEmpty(after, masked.after.get(id)),
  };
  return quoteLines(shown, masked.hidesNewValue);
}

/** An empty map or list has no text, but as a rule or a selector it often matches everything. */
const spellEmpty = (text: string | undefined, field: Field | undefined): string | undefined =>
  typeof field?.value === 'object' ? JSON.stringify(field.value) : text;

/**
 * Quotes the whole command line that an edited word belongs to, because the meaning of a word depends on the others.
 *
 * @param objects - The whole object before and after the plan. A patch has only the list that it changes.
 * @returns Undefined in the same cases as {@link quoteEdit}.
 */
export function quoteCommand(edit: FieldEdit, objects: ObjectVersions, isTyped: boolean): string | undefined {
  const [old, updated] = [listFields(objects.before), listFields(objects.after)];
  const owner = edit.path.slice(0, -2);
  const [before, after] = [listCommandWords(old, owner), listCommandWords(updated, owner)];
  if (imitatesMask({ before: before.words.join(' '), after: after.words.join(' ') })) return undefined;
  // One list is masked, because a secret in `args` can follow its flag in `command`.
  const toObject = (args: string[]): KubeObject => ({ apiVersion: '', kind: '', metadata: { name: '' }, args });
  const masked = maskVersions({ before: toObject(before.words), after: toObject(after.words) });
  const listTexts = (fields: ReadonlyMap<string, Field>) => [...fields.values()].map(({ text }) => text);
  const shown = {
    before: formatCommand(before, listTexts(masked.before)),
    after: formatCommand(after, isTyped ? after.words.map(masked.maskAuthored) : listTexts(masked.after)),
  };
  const showsEdit = old.get(edit.id)?.text === edit.before && updated.get(edit.id)?.text === edit.after;
  if (showsEdit) return quoteLines(shown, masked.hidesNewValue);
  // Another step changes the same word. Without its line, the word can be shown only if that line has no secret.
  return masked.hasSecret ? undefined : quoteEdit(edit, isTyped);
}

/** Whether a field is an element of the `command` or `args` of a container, a probe or a lifecycle hook. */
export const isCommandWord = ({ schema }: Pick<Field, 'schema'>): boolean =>
  /ontainers\.\*\.(?:args|(?:[\w.]+\.exec\.)?command)\.\*$/.test(schema);

interface CommandLine {
  words: string[];
  /** Without a `command`, a container passes its `args` to the entrypoint of its image. */
  usesEntrypoint: boolean;
}

/** Lists the words of the command line of a container, a probe or a lifecycle hook. */
export function listCommandWords(fields: ReadonlyMap<string, Field>, owner: FieldPath): CommandLine {
  const own = [...fields.values()].filter(
    (field) => isCommandWord(field) && isJsonEqual(field.path.slice(0, -2), owner),
  );
  const listWords = (key: string) => own.filter(({ path }) => path.at(-2) === key).map(({ text }) => text);
  return { words: [...listWords('command'), ...listWords('args')], usesEntrypoint: listWords('command').length === 0 };
}

function formatCommand({ words, usesEntrypoint }: CommandLine, maskedWords: string[]): string | undefined {
  if (words.length === 0) return undefined;
  return `${usesEntrypoint ? '<entrypoint> ' : ''}${join(maskedWords)}`;
}

function quoteLines(
  shown: Pick<FieldEdit, 'before' | 'after'>,
  hidesNewValue: (text: string) => boolean,
): string | undefined {
  const replacements = compareLines(shown);
  if (replacements.some(({ added }) => added.some(hidesNewValue))) return undefined;
  const quote = (lines: string[]) => lines.map((line) => escapeHidden(JSON.stringify(dropPseudonyms(line)))).join(', ');
  const clauses = replacements.map(({ removed, added }) => {
    if (added.length === 0) return `remove ${quote(removed)}`;
    return removed.length === 0 ? `add ${quote(added)}` : `change ${quote(removed)} to ${quote(added)}`;
  });
  return clauses.length > 0 ? clauses.join(' and ') : undefined;
}
