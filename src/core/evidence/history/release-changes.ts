// Which changes are part of a release. Each is stored with a task, so that the recorder finds it whoever recorded it.

import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import { awsKinds } from '../../../contracts/aws/state.ts';
import type { Change, FieldDiff } from '../../../contracts/changes/change.ts';
import { Resource } from '../../../contracts/common/resource.ts';
import type { Write } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { isLongRunning } from '../cluster/workloads/kinds.ts';
import { createChangeItem, type HistoryRef } from './list-changes.ts';

type Edit = Pick<Change, 'object' | 'diff'>;

/** Whether a change makes a platform replace what serves requests: it is to a pod template, an alias or a task definition. */
export function startsRollout({ object: { kind }, diff = [] }: Edit): boolean {
  if (kind === awsKinds.function || kind === awsKinds.service)
    return diff.some(({ path }) => path[0] === 'aliases' || path[0] === 'taskDefinition');
  const isRolledOut = ({ path, before }: FieldDiff) =>
    path[0] === 'spec' && (path[1] === 'template' || (path[1] === 'paused' && before === true));
  return isLongRunning({ kind }) && diff.some(isRolledOut);
}

/** Whether a change is to what something runs. Its size and its labels are not. */
export function isPartOfRelease(change: Edit): boolean {
  const { object, diff } = change;
  if (object.kind === 'ConfigMap') return diff?.some(({ path }) => path[0] !== 'metadata') ?? true;
  const isVersioned = ({ path }: FieldDiff) => findSetting(object.kind, path).isVersioned;
  return startsRollout(change) || (object.kind === awsKinds.function && diff?.some(isVersioned) === true);
}

/** Builds the writes that add a difference which a read has found. */
export function createDifferenceItems(ref: HistoryRef, id: string, change: Change): Write[] {
  const item = createChangeItem(ref, id, change);
  if (change.type !== 'updated' || !isPartOfRelease(change)) return [item];
  const task = { type: 'change', change: { id, at: change.at, object: Resource.parse(change.object) } } as const;
  const key = keys.releaseTask(ref.tenant, ref.cluster, 'change', `${change.at}#${id}`);
  return [item, createItem(schemas.releaseTask, key, task)];
}
