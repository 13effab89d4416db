// Gives settings of an AWS resource new values. The table of its type says which values each setting accepts.

import { z } from 'zod';
import { awsSetActionId, fieldActions } from '../../../contracts/aws/changes.ts';
import { findAccepted, findResourceType, findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { labelFields } from '../../../views/changes/field-label.ts';
import { findAwsView } from '../../evidence/aws/view.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { Action, ActionRefusal } from '../action.ts';
import { countReplicas, describeLocation, refuseUnread } from './define.ts';
import { planPublication } from './republish.ts';
import {
  groupIntoChanges,
  type SettingsTarget,
  selectWritten,
  toSettingsStep,
  toValue,
  warnOfMaskedValues,
} from './settings.ts';

const Edit = z.strictObject({
  /** `SETTING`, `SETTING.FIELD` or `SETTING[NAME].FIELD`. */
  path: z.string().max(300),
  /** Absent to remove the setting. */
  value: z.union([z.string().max(4096), z.number(), z.boolean()]).optional(),
  /** The number that `value` was computed from. The edit is refused once the setting has another. */
  from: z.number().optional(),
});
type Edit = z.infer<typeof Edit>;

/** Sets any settings that accept a new value. Each is written by the same opt-in action that restores it. */
export const setSettings: Action<{ edits: Edit[] }> = {
  id: awsSetActionId,
  title: 'Change settings of an AWS resource',
  risk: 'medium',
  group: 'aws',
  rules: [],
  reads: [],
  params: z.strictObject({ edits: z.array(Edit).min(1).max(10) }),
  build({ edits }, { target: object, cluster, guardrails }) {
    const view = findAwsView(cluster, object);
    if (view === undefined) return refuseUnread(object, cluster);
    if (listSettablePaths(object.kind).length === 0)
      return { refused: `no setting of ${formatAwsRef(object)} can be set` };
    if (view.settings === undefined) return refuseUnread(object, cluster);
    const target = { ...object, state: view.state, settings: view.settings };
    const values: FieldDiff[] = [];
    for (const edit of edits) {
      const value = resolveEdit(target, edit, guardrails.aws.maxSize);
      if ('refused' in value) return { refused: `${edit.path} of ${formatAwsRef(object)} ${value.refused}` };
      if (values.some(({ path }) => isJsonEqual(path, value.path))) return { refused: `${edit.path} is edited twice` };
      values.push(value);
    }
    const publication = planPublication(object, view, values);
    if ('refused' in publication) return publication;
    const writes = groupIntoChanges(target, values).map((change) => {
      const written = selectWritten(object, change, values);
      return toSettingsStep(object, view, change, { title: formatTitle(target, written), values: written });
    });
    const steps = [...writes, ...publication.steps];
    return {
      title: formatTitle(target, values),
      solution: [...publication.notes, describeLocation(object, true), ...warnOfMaskedValues(steps)].join(' '),
      blastRadius: {
        workloads: 1,
        replicas: Math.max(...steps.map(({ change }) => countReplicas(change, view))),
        services: [object.name],
      },
      verification: { type: 'aws' },
      writes: [],
      steps,
    };
  },
};

/** Lists the paths of a type's settings that accept a new value. */
export const listSettablePaths = (kind: string): string[] =>
  Object.entries(findResourceType(kind)?.settings ?? {}).flatMap(([key, { accepts, fieldsAccept = {}, isList }]) =>
    accepts ? key : Object.keys(fieldsAccept).map((field) => `${key}${isList ? '[NAME]' : ''}.${field}`),
  );

function parsePath(text: string): FieldPath {
  const [, key = '', element, field] = /^(\w+)(?:\[([\w.-]+)\])?(?:\.(\w+))?$/.exec(text) ?? [];
  return [key, ...(element ? [{ key: 'name', value: element }] : []), ...(field ? [field] : [])];
}

/** Returns the value that an edit writes, or a clause that says why it cannot. */
function resolveEdit(target: SettingsTarget, edit: Edit, maxSize: number): FieldDiff | ActionRefusal {
  const { kind, settings } = target;
  const path = parsePath(edit.path);
  const accepted = findAccepted(kind, path);
  if (accepted === undefined) return { refused: explainUnsettable(kind, path) };
  const parsed = accepted.safeParse(edit.value);
  if (!parsed.success) return { refused: `cannot have this value: ${parsed.error.issues[0]?.message}` };
  const parent = getField(settings, path.slice(0, -1));
  // Of the elements of a list, only variables are created.
  if (parent === undefined && path[0] !== 'env') return { refused: 'does not exist' };
  const present = getField(settings, path);
  if (isJsonEqual(present, parsed.data)) return { refused: 'already has this value' };
  if (edit.from !== undefined && edit.from !== present) return { refused: `is no longer ${edit.from}: diagnose again` };
  // AWS replaces a setting that is an object as a whole.
  const [key = '', field] = path;
  const value =
    typeof field === 'string'
      ? toValue([key], parent, { ...asRecord(parent), [field]: parsed.data })
      : toValue(path, present, parsed.data);
  if (hasPlaceholder(value.after ?? null)) return { refused: 'has a masked part, which is never written' };
  const obstacle = findSetting(kind, path).findObstacle?.(value, { ...target, maxSize });
  return obstacle === undefined ? value : { refused: `cannot be set, because ${obstacle}` };
}

function explainUnsettable(kind: string, path: FieldPath): string {
  const { writtenBy } = findSetting(kind, path);
  if (writtenBy !== undefined && !fieldActions.some((id) => id === writtenBy)) return `is changed with ${writtenBy}`;
  return `cannot get a new value. Only these can: ${listSettablePaths(kind).join(', ')}`;
}

/** Only numbers and switches are quoted. The diff has any text, which the safety check judges first. */
function formatTitle(target: Resource, values: readonly FieldDiff[]): string {
  const [{ path = [], before, after } = {}, other] = values;
  const isShort = (value: unknown) => typeof value === 'number' || typeof value === 'boolean';
  if (other !== undefined || !isShort(after)) return `Change ${labelFields(values)} of ${formatAwsRef(target)}`;
  return `Set ${formatFieldPath(path)} of ${formatAwsRef(target)}${isShort(before) ? ` from ${before}` : ''} to ${after}`;
}
