// Turns new values of settings into steps, whether they are restored or chosen.

import { type AwsChange, getAwsAction, listChangedValues } from '../../../contracts/aws/changes.ts';
import type { ActionTarget } from '../../../contracts/aws/resource-types/action.ts';
import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import type { Json } from '../../../contracts/common/json.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { AwsView } from '../../evidence/aws/view.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { AwsStepDraft } from '../action.ts';
import { toAwsStep } from './define.ts';

/** A resource with its present state and settings. */
export type SettingsTarget = Resource & ActionTarget;

/** Builds a value to write. `before` is the present one. */
export const toValue = (path: FieldPath, before: unknown, after: unknown): FieldDiff => ({
  path,
  ...(before !== undefined && { before: before as Json }),
  ...(after !== undefined && { after: after as Json }),
});

/** Groups values into the changes of the actions that write them. */
export function groupIntoChanges(target: SettingsTarget, values: readonly FieldDiff[]): AwsChange[] {
  const byAction = Map.groupBy(values, ({ path }) => findSetting(target.kind, path).writtenBy);
  return [...byAction].flatMap(([action, fields]) => {
    if (action === undefined) return [];
    return getAwsAction(action).toChanges?.(fields, target) ?? ({ action, fields } as AwsChange);
  });
}

/** Selects the values that one of their changes writes. */
export const selectWritten = ({ kind }: Resource, change: AwsChange, values: readonly FieldDiff[]): FieldDiff[] =>
  'fields' in change ? change.fields : values.filter(({ path }) => findSetting(kind, path).writtenBy === change.action);

/** Builds the step for a change that writes some values. */
export function toSettingsStep(
  object: Resource,
  view: AwsView,
  change: AwsChange,
  { title, values }: { title: string; values: readonly FieldDiff[] },
): AwsStepDraft {
  // A rollback would have to write the present values, which it cannot do if one is masked.
  const isPresentValueMasked = hasPlaceholder(listChangedValues(change));
  return toAwsStep(object, view, change, {
    title,
    effect: isPresentValueMasked ? 'irreversible' : 'reversible',
    idempotent: true,
    ...(values.some(({ path }) => findSetting(object.kind, path).confirmRollback) && { confirmRollback: true }),
  });
}

/** Tells the approver if a rollback cannot bring a value back. */
export const warnOfMaskedValues = (steps: readonly AwsStepDraft[]): string[] =>
  steps.some(({ effect }) => effect === 'irreversible')
    ? ['A present value is masked, so Mendgate cannot write it again: save it before you approve.']
    : [];
