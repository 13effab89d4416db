import * as z from 'zod';
import { FieldChange } from '../../../contracts/remediation/step.ts';
import { formatResource } from '../../../views/common/resource.ts';
import type { Action } from '../action.ts';
import { findTarget } from '../edit.ts';
import { hasFieldValue } from '../patch.ts';
import { templateKinds } from './workload.ts';

/** Repeats a change that a human made to a workload. Only learning proposes it, so it is not in the catalog. */
export const repeatChange: Action<{ changes: FieldChange[] }> = {
  id: 'workload.repeat-change',
  title: "Repeat a user's fix",
  risk: 'medium',
  group: 'workloads',
  rules: templateKinds.map((kind) => ({ kind, verbs: ['patch'] })),
  reads: [],
  params: z.strictObject({ changes: z.array(FieldChange).min(1).max(20) }),
  build({ changes }, context) {
    const { target } = context;
    const found = findTarget(context);
    if ('refused' in found) return found;
    if (!changes.every(({ path, before }) => hasFieldValue(found.object, path, before)))
      return { refused: `${formatResource(target)} no longer has the values that the user's fix replaced` };
    return {
      title: `Repeat a user's fix of ${target.name}`,
      solution: 'Make the change that a user made the last time. It may include unrelated edits, so check the diff.',
      writes: [{ verb: 'patch', object: found.object, changes }],
    };
  },
};
