import * as z from 'zod';
import { FieldDiff } from '../changes/change.ts';
import { type AwsAction, type FieldActionId, isPublishing, valueChanges } from './resource-types/action.ts';
import { awsResourceTypes } from './resource-types/registry.ts';

const actions = new Map(awsResourceTypes.flatMap((type) => Object.entries(type.actions ?? {})));

/** The ID of the action that gives settings new values. It needs no grant of its own. */
export const awsSetActionId = 'aws.set';

/** The opt-in actions whose change is a list of settings. */
export const fieldActions = [...actions.keys()]
  .filter((id): id is FieldActionId => !valueChanges.some(({ shape }) => shape.action.value === id))
  .sort();

/** One write to an AWS resource. It is sent only if the resource still has the value in `before`. */
export const AwsChange = z.discriminatedUnion('action', [
  ...valueChanges,
  /** In `fields`, `before` is the present value of a setting and `after` the one to write. */
  z.strictObject({ action: z.enum(fieldActions), fields: z.array(FieldDiff).min(1).max(500) }),
]);
export type AwsChange = z.infer<typeof AwsChange>;

/** The ID of an action on an AWS resource. */
export const AwsActionId = z.enum(
  AwsChange.options.flatMap(({ shape: { action } }) => ('options' in action ? action.options : action.value)),
);
export type AwsActionId = z.infer<typeof AwsActionId>;

/** Returns the definition of an action. Each is in the type of the resources that it changes. */
export const getAwsAction = (id: AwsActionId) => actions.get(id) as AwsAction<AwsChange>;

/** Lists what a change of any action writes. `before` is the present value. */
export function listChangedValues(change: AwsChange): FieldDiff[] {
  if ('fields' in change) return change.fields;
  const name = getAwsAction(change.action).valueName ?? '';
  const path = 'alias' in change ? ['aliases', { key: 'name', value: change.alias }, name] : [name];
  return [{ path, before: change.before, after: 'after' in change && !isPublishing(change) ? change.after : '(new)' }];
}

/** Returns the change that writes the earlier values again, or undefined if a change has none. */
export function invertChange(change: AwsChange): AwsChange | undefined {
  if ('fields' in change) {
    const fields = change.fields.map(({ path, before, after }) => ({
      path,
      ...(after !== undefined && { before: after }),
      ...(before !== undefined && { after: before }),
    }));
    return { ...change, fields };
  }
  // `before` and `after` have the same type in every variant.
  return 'after' in change ? ({ ...change, before: change.after, after: change.before } as AwsChange) : undefined;
}
