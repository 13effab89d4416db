// Recorded changes are redacted, and the objects that plans are built from are not.
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { anonymousPlaceholder } from '../../../contracts/common/placeholders.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { PlanInput } from '../../../contracts/remediation/plan.ts';
import { formatFieldName } from '../../../views/changes/change.ts';
import { splitLines } from '../../evidence/changes/lines.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import { dropPseudonyms, listPlaceholders, maskObject, replacePlaceholders } from '../masked-text.ts';
import { containsCredential } from '../objects/define.ts';

/**
 * Replaces the placeholders of some changes with the live values that they stand for, so that the changes can be found
 * and reverted. Two hidden values cannot be told apart here. The finding's precondition compares their keyed hashes.
 */
export function matchLiveValues(object: KubeObject, fields: readonly FieldDiff[]): readonly FieldDiff[] {
  if (!hasPlaceholder(fields)) return fields;
  const { masked, reveal } = maskObject(object);
  return fields.map((field) => {
    const { before, after, context, path } = field;
    const live = Map.groupBy(listMaskedLines(getField(masked, path)), dropPseudonyms);
    const recorded = Map.groupBy(listMaskedLines([context?.above, after, context?.below]), dropPseudonyms);
    const values = new Map<string, string>();
    for (const [form, lines] of recorded) {
      const own = live.get(form)?.length === lines.length ? listPlaceholders(live.get(form)).map(reveal) : [];
      for (const [index, placeholder] of listPlaceholders(lines).entries()) {
        const value = own[index];
        // An object from the evidence has pseudonyms itself, which must be the recorded ones.
        if (value !== undefined && dropPseudonyms(value) === value) values.set(placeholder, value);
      }
    }
    const fill = <T>(value: T): T => replacePlaceholders(value, (found) => values.get(found) ?? found);
    return {
      ...field,
      ...(before !== undefined && !hasHiddenValue(field) && { before: fill(before) }),
      ...(after !== undefined && { after: fill(after) }),
      ...(context && { context: fill(context) }),
    };
  });
}

/** Lists the lines of a value that have a placeholder. Their order does not depend on that of any keys. */
function listMaskedLines(value: unknown): string[] {
  if (typeof value === 'string') return value.split('\n').filter((line) => listPlaceholders(line).length > 0);
  if (Array.isArray(value)) return value.flatMap(listMaskedLines);
  const fields = asRecord(value);
  return Object.keys(fields)
    .sort()
    .flatMap((key) => listMaskedLines(fields[key]));
}

/** Whether a change has removed or replaced a masked value. One that both versions have is still in the object. */
export function hasHiddenValue({ before = null, after }: FieldDiff): boolean {
  const kept = listPlaceholders(after).filter((placeholder) => placeholder !== anonymousPlaceholder);
  return hasPlaceholder(before) && listPlaceholders(before).some((placeholder) => !kept.includes(placeholder));
}

/** Whether a field is a text with an earlier value that was redacted, and is gone. */
export const hasHiddenText = (field: FieldDiff): boolean => typeof field.before === 'string' && hasHiddenValue(field);

/** Asks for the one earlier value that was redacted only for its form. A credential is never asked for. */
export function askForHiddenValue(fields: readonly FieldDiff[]): PlanInput[] | undefined {
  const [field, ...others] = fields.filter(hasHiddenValue);
  if (field === undefined || others.length > 0 || !hasHiddenText(field)) return undefined;
  const before = dropPseudonyms(String(field.before));
  if (splitLines(before).length > 1) return undefined;
  const last = field.path.findLast((part) => part !== 'value') ?? '';
  const name = String(typeof last === 'string' ? last : last.value);
  // The name of a variable, or the text around a value, says whether any value there would be a credential.
  if (containsCredential({ name, value: before.replaceAll('secret:redacted', 'Sample1value') })) return undefined;
  const what = field.context === undefined ? 'value of' : `line "${before.trim()}" in`;
  return [{ name: 'value', type: 'string', description: `The earlier ${what} ${formatFieldName(field.path)}` }];
}

/** Puts the value that an approver entered in place of the redacted one. A line keeps its indentation and line break. */
export const withEnteredValue = (fields: readonly FieldDiff[], value: string): FieldDiff[] =>
  fields.map((field) => {
    if (!hasHiddenText(field)) return field;
    return { ...field, before: field.context ? String(field.before).replace(/\S.*/, () => value.trim()) : value };
  });
