import * as z from 'zod';
import { FieldDiff } from '../changes/change.ts';

const GroupSize = z.strictObject({ desired: z.int().min(0), max: z.int().min(0) });

/** The opt-in actions that only give settings their earlier values. */
export const restoreActions = [
  'dynamodb.restore-capacity',
  'ecs.roll-back',
  'lambda.restore-concurrency',
  'lambda.restore-configuration',
  'lambda.restore-event-source',
  'sqs.restore-settings',
] as const;

/** One write to an AWS resource. It is sent only if the resource still has the value in `before`. */
export const AwsChange = z.discriminatedUnion('action', [
  /** `before` is the ID of the primary deployment. */
  z.strictObject({ action: z.literal('ecs.redeploy'), before: z.string() }),
  z.strictObject({ action: z.literal('ecs.scale'), before: z.int(), after: z.int() }),
  z.strictObject({ action: z.literal('autoscaling.set-size'), before: GroupSize, after: GroupSize }),
  z.strictObject({ action: z.literal('eks.set-node-group-size'), before: GroupSize, after: GroupSize }),
  z.strictObject({
    action: z.literal('lambda.roll-back-alias'),
    alias: z.string(),
    before: z.string(),
    after: z.string(),
  }),
  /** `before` is the start time of the latest redrive, or `none`. */
  z.strictObject({ action: z.literal('sqs.redrive'), before: z.string(), messagesPerSecond: z.int() }),
  /** Sizes are in GiB. */
  z.strictObject({ action: z.literal('rds.grow-storage'), before: z.int(), after: z.int() }),
  /** In `fields`, `before` is the present value of a setting and `after` the one to write. */
  z.strictObject({ action: z.enum(restoreActions), fields: z.array(FieldDiff).min(1).max(500) }),
]);
export type AwsChange = z.infer<typeof AwsChange>;

/** The ID of an action on an AWS resource. */
export const AwsActionId = z.enum(
  AwsChange.options.flatMap(({ shape: { action } }) => ('options' in action ? action.options : action.value)),
);
export type AwsActionId = z.infer<typeof AwsActionId>;

const valueNames = {
  'ecs.redeploy': 'deployment',
  'ecs.scale': 'desiredCount',
  'autoscaling.set-size': 'size',
  'eks.set-node-group-size': 'size',
  'sqs.redrive': 'latestRedrive',
  'rds.grow-storage': 'allocatedStorageGiB',
};

/** Lists what a change of any action writes. `before` is the present value. */
export function listChangedValues(change: AwsChange): FieldDiff[] {
  if ('fields' in change) return change.fields;
  const path =
    'alias' in change ? ['aliases', { key: 'name', value: change.alias }, 'version'] : [valueNames[change.action]];
  return [{ path, before: change.before, after: 'after' in change ? change.after : '(new)' }];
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
