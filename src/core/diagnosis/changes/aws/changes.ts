// The changes to a resource that are still in effect, and what undoing each would take.

import type { AwsResourceChange } from '../../../../contracts/aws/evidence.ts';
import { findSetting } from '../../../../contracts/aws/resource-types/registry.ts';
import type { Setting } from '../../../../contracts/aws/resource-types/resource-type.ts';
import { type FieldDiff, isOwnManager } from '../../../../contracts/changes/change.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import { addSeconds, compareByTime, toMillis } from '../../../../contracts/common/time.ts';
import { toVersionSuffix } from '../../../evidence/aws/metrics.ts';
import { findClosedEdits } from '../../../evidence/aws/undone-edits.ts';
import { type AwsView, getRecent, isViewOf } from '../../../evidence/aws/view.ts';
import { getField } from '../../../evidence/changes/revert.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { wasStillWorse } from '../release.ts';

/** Returns the definition of the setting that a field is in. It has `limits` only if that field is a limit. */
export function getSetting({ ref }: AwsView, { path }: FieldDiff): Setting {
  const setting = findSetting(ref.kind, path);
  const { limits: _, ...withoutLimits } = setting;
  return setting.limitFields?.includes(String(path.at(-1))) === false ? withoutLimits : setting;
}

/** A change that is in effect. The move of an alias has the edits that it `published`, and the `details` of its versions. */
export type StandingChange = AwsResourceChange & { published?: FieldDiff[]; details?: FieldDiff[] };

/** Whether a field reaches the callers of an alias only with the next version. */
export const isVersioned = (view: AwsView, field: FieldDiff): boolean => getSetting(view, field).isVersioned === true;

const isDetail = ({ path }: FieldDiff): boolean => path[0] === 'published';
const isCodeDetail = (field: FieldDiff): boolean => isDetail(field) && field.path[2] === 'code';
const movesAlias = ({ diff }: AwsResourceChange): boolean => diff?.some(({ path }) => path[0] === 'aliases') === true;

/**
 * Lists the changes that others made to a resource or to what it uses, without the fields that have been undone since.
 * Each field has its present value as `after`.
 */
export const listStandingChanges = memoizeByObject((view: AwsView): readonly StandingChange[] => {
  const closed = findClosedEdits(view.ref.kind, view.changes);
  const standing = joinFaultyEdits(
    view.changes.filter(({ by }) => !isOwnManager(by)),
    closed,
  ).flatMap((change) => {
    if (change.diff === undefined || change.object !== undefined) return change;
    const diff = change.diff.filter((field) => !closed.has(field)).flatMap((field) => updateField(view, field) ?? []);
    return diff.length === 0 ? [] : { ...change, diff };
  });
  const all = view.changes.some(movesAlias) ? standing : [...standing, ...listAliasMoves(view)];
  return foldIntoAliasMoves(view, [...Map.groupBy(all, getRelease).values()].flatMap(mergeUpdate));
});

/** An edit of a value that was still worse is part of the edit that set that value, and passes its verdicts on to it. */
function joinFaultyEdits(changes: readonly AwsResourceChange[], closed: ReadonlySet<FieldDiff>): AwsResourceChange[] {
  const joined = changes.map((change) => ({ ...change }));
  const newestFirst = joined.filter(({ object }) => object === undefined).sort((a, b) => compareByTime(b, a));
  for (const [index, change] of newestFirst.entries())
    for (const field of change.diff ?? []) {
      const isSameField = ({ path }: FieldDiff) => isJsonEqual(path, field.path);
      const earlier = newestFirst.slice(index + 1).find(({ diff }) => diff?.some(isSameField));
      const wasUndone = earlier?.diff?.some((other) => isSameField(other) && closed.has(other));
      if (earlier === undefined || wasUndone || !wasStillWorse(earlier, change.at)) continue;
      earlier.verdicts = [...new Set([...(earlier.verdicts ?? []), ...(change.verdicts ?? [])])];
      change.diff = change.diff?.filter((other) => other !== field);
    }
  return joined;
}

/** Identifies the release of a change: the update of a stack, or else the change itself. */
export const getRelease = (change: AwsResourceChange): string | AwsResourceChange =>
  change.stack === undefined || change.object !== undefined ? change : `${change.stack} ${change.revision}`;

/** One update of a stack makes several calls to a resource. */
function mergeUpdate(changes: AwsResourceChange[]): AwsResourceChange[] {
  const edits = changes.filter(({ diff }) => diff !== undefined).sort(compareByTime);
  const last = edits.at(-1);
  if (last === undefined || edits.length === 1) return last ? [last] : changes.slice(0, 1);
  const [notBefore] = edits.map(({ at, notBefore = at }) => notBefore).sort();
  // Of two edits of a field, the first has the value from before the update.
  const fields = edits.flatMap(({ diff = [] }) => diff).toReversed();
  const diff = [...new Map(fields.map((field) => [JSON.stringify(field.path), field])).values()].toReversed();
  return [{ ...last, notBefore, diff }];
}

/** An edit takes effect with the next move of an alias, and only moving the alias back undoes that. */
function foldIntoAliasMoves(view: AwsView, changes: AwsResourceChange[]): StandingChange[] {
  const moves = changes.filter(movesAlias).sort((a, b) => toMillis(a.at) - toMillis(b.at));
  const findMove = ({ at, notBefore = at }: AwsResourceChange, field: FieldDiff) =>
    isVersioned(view, field) ? moves.find((move) => move.at >= notBefore) : undefined;
  return changes.flatMap((change) => {
    if (change.diff === undefined || change.object !== undefined) return change;
    const diff = change.diff.filter((field) => findMove(change, field) === undefined && !isDetail(field));
    const published = changes.flatMap((edit) => edit.diff?.filter((field) => findMove(edit, field) === change) ?? []);
    // The code of the earlier version is also lost if a later release has replaced it.
    const [code] = moves
      .filter(({ at }) => movesAlias(change) && at > change.at)
      .flatMap((move) => move.diff?.filter(isCodeDetail) ?? []);
    const own = change.diff.filter(isDetail);
    const details = code === undefined || own.some(isCodeDetail) ? own : [...own, code];
    return diff.length === 0 ? [] : { ...change, diff, published, details };
  });
}

/** A later edit may have replaced one wrong value with another, or have restored the field without being recorded yet. */
function updateField(view: AwsView, field: FieldDiff): FieldDiff | undefined {
  const { settings, state } = view;
  if (field.context !== undefined) return field;
  const original = getSetting(view, field).findOriginal?.(field, state);
  if (original !== undefined && original === field.before) return undefined;
  const after = getField(settings, field.path) as Json | undefined;
  if (settings === undefined || isJsonEqual(after, field.after)) return field;
  const { after: _, ...rest } = field;
  return isJsonEqual(after, field.before) ? undefined : { ...rest, ...(after !== undefined && { after }) };
}

/** Lambda keeps no earlier state of an alias, but its metrics show which version it served until when. */
function listAliasMoves(view: AwsView): AwsResourceChange[] {
  if (!isViewOf(view, 'function')) return [];
  return (view.state.aliases ?? []).flatMap(({ name, version, earlierVersions }) => {
    const listCalls = (served: string) =>
      (view.metrics[`Invocations${toVersionSuffix(name, served)}`] ?? []).filter(({ value }) => value > 0);
    const [start] = listCalls(version);
    const [previous] = earlierVersions
      .flatMap((before) =>
        listCalls(before)
          .slice(-1)
          .map(({ at }) => ({ before, at })),
      )
      .sort((a, b) => toMillis(b.at) - toMillis(a.at));
    if (start === undefined || previous === undefined) return [];
    const path = ['aliases', { key: 'name', value: name }, 'version'];
    const diff = [{ path, before: previous.before, after: version }];
    return { at: addSeconds(start.at, 60), notBefore: start.at, message: `alias ${name} moved`, diff };
  });
}

/** Whether a function's invocations go to published versions, which an edit of its configuration does not reach. */
export function isServedByAlias(view: AwsView): boolean {
  if (!isViewOf(view, 'function')) return false;
  const count = (suffix: string) =>
    getRecent(view, `Invocations${suffix}`).reduce((total, { value }) => total + value, 0);
  const published = (view.state.aliases ?? []).filter(({ version }) => version !== '$LATEST');
  const throughAliases = published.reduce(
    (total, { name, version }) => total + count(toVersionSuffix(name, version)),
    0,
  );
  return throughAliases > 0.9 * count('');
}
