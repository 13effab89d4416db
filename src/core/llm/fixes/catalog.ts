// The part of the action registry that a model may call, and how it is described to the model.

import * as z from 'zod';
import { revertActionIds } from '../../../contracts/changes/revert.ts';
import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { patchActionId } from '../../../contracts/remediation/sequence.ts';
import type { Action } from '../../actions/action.ts';
import { FieldPatch } from '../../actions/patch-object.ts';
import { actions } from '../../actions/registry.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';

/** A model names the earlier state that these restore. Their real parameters come from the history. */
export const historyParams = {
  'workload.roll-back': z.strictObject({ revision: z.int().min(0) }),
  [revertActionIds.revert]: z.strictObject({
    change: z.string().max(100).optional(),
    fields: z.array(z.string().min(1).max(300)).min(1).max(20).optional(),
  }),
  [revertActionIds.recreate]: z.strictObject({}),
};

/** With `ask`, an approver chooses a value that is missing or refused. Mendgate names the parameter for it. */
export const ProposedPatch = z.strictObject({
  edits: z
    .array(FieldPatch.omit({ input: true }).extend({ ask: z.boolean().optional() }))
    .min(1)
    .max(10),
});

/** The Kubernetes actions that do more than a patch can say. */
const operations =
  /^(?:object|change|pod|rollout)\.|^workload\.(?:set-resources|roll-back|restart|scale)$|^(?:pvc\.expand|job\.(?:recreate|delete|suspend)|node\.(?:un)?cordon)$/;

/** Lists the actions that a model may call for an incident. A user runs those that Mendgate may not. */
export const listOfferedActions = ({ clusterState, awsTargets, guardrails }: InvestigationSubject): Action[] =>
  actions
    .filter(({ id, group }) => {
      const hasAws = Boolean(clusterState.aws?.resources.length || awsTargets?.resources.length);
      if (id === revertActionIds.revert && hasAws) return true;
      return group === 'aws' ? hasAws : hasCluster(clusterState) && operations.test(id);
    })
    .filter(({ id }) => !guardrails.disabledActions.includes(id));

/** Returns the schema of the parameters that a model gives to an action. */
export const getParamsSchema = ({ id, params }: Action): z.ZodType =>
  Object.entries({ ...historyParams, [patchActionId]: ProposedPatch }).find(([name]) => name === id)?.[1] ?? params;

type Schema = z.core.JSONSchema.JSONSchema;

/** Converts the parameters of an action to JSON Schema. */
export function toParamsJsonSchema(action: Action): Schema {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(getParamsSchema(action), {
    io: 'input',
    unrepresentable: 'any',
  });
  return schema;
}

/** Formats an action with its parameters, such as `workload.scale {replicas:int}`. Strings have no type. */
export const formatCall = (action: Action): string => `${action.id} ${formatType(toParamsJsonSchema(action), 0)}`;

/** Like {@link formatCall}, followed by what the action does. */
export const formatSignature = (action: Action): string => `${formatCall(action)}: ${action.title}`;

function formatType(schema: Schema | boolean | undefined, depth: number): string {
  if (typeof schema !== 'object' || schema.$ref !== undefined) return 'json';
  const { type, anyOf, properties, required = [], items } = schema;
  if (schema.enum) return schema.enum.join('|');
  if (anyOf) return anyOf.map((item) => formatType(item, depth)).join('|');
  if (type === 'array') return `[${formatType([items].flat()[0], depth)}]`;
  if (type !== 'object') return type === 'integer' ? 'int' : String(type ?? 'json');
  if (properties === undefined || (depth > 0 && Object.keys(properties).length > 5)) return '{…}';
  const fields = Object.entries(properties).map(([name, inner]) => {
    const text = formatType(inner, depth + 1);
    return `${name}${required.includes(name) ? '' : '?'}${text === 'string' ? '' : `:${text}`}`;
  });
  return `{${fields.join(',')}}`;
}
