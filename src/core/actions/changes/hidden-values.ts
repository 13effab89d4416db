// Recorded changes are redacted, and the objects that plans are built from are not.
import { type FieldDiff, formatFieldName } from '../../../contracts/changes/change.ts';
import type { Json } from '../../../contracts/common/json.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { PlanInput } from '../../../contracts/remediation/plan.ts';
import { splitLines } from '../../evidence/changes/lines.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { maskJson } from '../../platform/common/masking.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import { dropPseudonyms } from '../credentials.ts';
import { containsCredential } from '../objects/define.ts';

/**
 * Replaces the redacted parts of `after` and its context with the live values that they stand for, so that they can be
 * found. Two hidden values cannot be told apart here. The finding's precondition compares their keyed hashes.
 */
export function matchLiveValues(object: KubeObject, fields: readonly FieldDiff[]): readonly FieldDiff[] {
  if (!hasPlaceholder(fields)) return fields;
  const masked = maskJson(object);
  return fields.map((field) => {
    const [live, hidden] = [getField(object, field.path), getField(masked, field.path)];
    // An object from the evidence has pseudonyms itself.
    if (live === undefined || hidden === undefined || hasPlaceholder(live)) return field;
    const { before, after, context } = field;
    // A hidden part that both versions of a list or map have is unchanged, so the revert leaves it alone.
    if (typeof before === 'object' && hasPlaceholder(before)) return field;
    if (context === undefined)
      return after !== undefined && isJsonEqual(dropPseudonyms(after), hidden)
        ? { ...field, after: live as Json }
        : field;
    const [lines, hiddenLines] = [splitLines(String(live)), splitLines(String(hidden))];
    if (lines.length !== hiddenLines.length) return field;
    const positions = Map.groupBy(hiddenLines.keys(), (index) => hiddenLines[index]);
    const toLive = (text: Json | undefined) =>
      splitLines(String(text ?? ''))
        .map((line) => {
          const [position = -1, ...others] = (hasPlaceholder(line) && positions.get(dropPseudonyms(line))) || [];
          return (others.length === 0 && lines[position]) || line;
        })
        .join('');
    return {
      ...field,
      after: toLive(after),
      context: { ...context, above: toLive(context.above), below: toLive(context.below) },
    };
  });
}

/** Whether a field is a text whose earlier value was redacted. */
export const hasHiddenText = ({ before }: FieldDiff): boolean => typeof before === 'string' && hasPlaceholder(before);

/** Asks for the one earlier value that was redacted only for its form. A credential is never asked for. */
export function askForHiddenValue(fields: readonly FieldDiff[]): PlanInput[] | undefined {
  const [field, ...others] = fields.filter(({ before = null }) => hasPlaceholder(before));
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
