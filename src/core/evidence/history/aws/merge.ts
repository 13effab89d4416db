// One real change can be known from a baseline, a revision, CloudTrail and Mendgate's own writes. CloudTrail is late, so
// they are stored apart and joined when they are read.

import type { AwsResourceChange, AwsResourceEvidence, AwsSettings } from '../../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { type Change, type FieldDiff, formatOwnManager, isOwnManager } from '../../../../contracts/changes/change.ts';
import { addSeconds, compareByTime, type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import { summarizeDiff } from '../../../../views/changes/change.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { diffSettings } from '../../aws/settings.ts';
import { skewSeconds } from './compare.ts';

/** What is known about one resource. */
export interface ChangeSources extends Partial<Pick<AwsResourceEvidence, 'state' | 'settings' | 'revisions'>> {
  kind: string;
  /** Its differences, which have a `type`, and its CloudTrail events. */
  recorded: readonly Change[];
  /** What Mendgate wrote to it. */
  own: readonly Change[];
}

type Entry = AwsResourceChange;

/** A resource's own time of a change can be this long after the call that made it. */
const sameChangeSeconds = 60;

const getDistance = (a: Pick<Entry, 'at'>, b: Pick<Entry, 'at'>): number => Math.abs(secondsBetween(a.at, b.at));
const getKey = ({ path }: FieldDiff): string => String(path[0]);
const isWithin = (at: Instant, change: Entry, secondsBefore: number): boolean =>
  at >= addSeconds(change.notBefore ?? change.at, -secondsBefore) && at <= addSeconds(change.at, skewSeconds);
const withDiff = (change: Entry, diff: FieldDiff[]): Entry[] =>
  diff.length === 0 ? [] : [{ ...change, diff, message: summarizeDiff(diff) }];

/** Lists each change of a resource once, newest first, with the best time and author that are known. */
export function mergeChanges(sources: ChangeSources): Entry[] {
  const { kind, recorded, own, state } = sources;
  const definitions = findResourceType(kind)?.settings ?? {};
  const differences = addRevisions(sources).flatMap((change) => splitOwn(change, sources));
  const calls = new Set(recorded.filter(({ type }) => type === undefined));
  const take = (found: Change[]) => found.filter((call) => calls.delete(call));
  // An exact time identifies its call, so those changes choose first.
  const exactFirst = differences.toSorted((a, b) => Number('notBefore' in a) - Number('notBefore' in b));
  const attributed = exactFirst.flatMap((change) => {
    const matches = take(
      change.notBefore === undefined
        ? [...calls]
            .filter((call) => isWithin(call.at, change, sameChangeSeconds))
            .sort((a, b) => getDistance(a, change) - getDistance(b, change))
            .slice(0, 1)
        : [...calls].filter((call) => isWithin(call.at, change, skewSeconds)),
    );
    if (isOwnManager(change.by)) return change;
    const manual = matches.filter(({ isAutomatic }) => !isAutomatic);
    const hasAutoscaler = matches.length > 0 || (state && 'hasTargetTracking' in state && state.hasTargetTracking);
    if (manual.length > 0 || !hasAutoscaler || change.diff === undefined) return attribute(change, manual);
    // Autoscalers rarely stop a resource, and the event of a user who did may not have arrived.
    const rest = change.diff.filter((field) => !definitions[getKey(field)]?.limits || field.after === 0);
    return withDiff(change, rest);
  });
  const alone = [...calls].filter(({ isAutomatic }) => !isAutomatic);
  // The name of the executor's session is the ID of its proposal.
  const nameAuthor = (change: Entry): Entry => {
    const by = formatOwnManager(change.by ?? '');
    return own.some((write) => write.by === by) ? { ...change, by } : change;
  };
  const dated = attributed.map((change) => addEarlierEdits(change, alone));
  return [...dated, ...alone].map(nameAuthor).sort((a, b) => compareByTime(b, a));
}

/** Gives a change of several fields its period, unless CloudTrail shows that one call has made it. */
function addEarlierEdits({ editedSince, ...change }: Entry, otherCalls: readonly Change[]): Entry {
  if (editedSince === undefined) return change;
  const isOneCall = change.by !== undefined && !otherCalls.some(({ at }) => at >= editedSince && at <= change.at);
  return isOneCall || editedSince >= change.at ? change : { ...change, notBefore: editedSince };
}

/** Returns the recorded differences and the revisions. A revision knows better what ran before it than a baseline does. */
function addRevisions({ recorded, settings = {}, revisions = [] }: ChangeSources): Entry[] {
  let changes: Entry[] = recorded.filter(({ type }) => type !== undefined);
  let later = settings;
  for (const revision of revisions.toSorted((a, b) => compareByTime(b, a))) {
    const { at, keys, before } = revision;
    const pick = (values: AwsSettings, isRevised = true) =>
      Object.fromEntries(Object.entries(values).filter(([key]) => keys.includes(key) === isRevised));
    const isRevised = (field: FieldDiff) => keys.includes(getKey(field));
    const isSameTime = (change: Entry) => !change.isRevision && isWithin(at, change, skewSeconds);
    const diff = before ? diffSettings(pick(before), pick(later)) : [];
    if (before) later = { ...pick(later, false), ...pick(before) };
    if (diff.length > 0) {
      const others = changes.flatMap((change) =>
        change.diff && isSameTime(change)
          ? withDiff(
              change,
              change.diff.filter((field) => !isRevised(field)),
            )
          : change,
      );
      const verdicts = changes.find(
        (change) => change.verdicts && change.diff?.some(isRevised) && isSameTime(change),
      )?.verdicts;
      const revised = { at, type: 'updated', message: '', isRevision: true, ...(verdicts && { verdicts }) } as const;
      changes = [...others, ...withDiff(revised, diff)];
    } else if (!changes.some((change) => isWithin(at, change, skewSeconds) && (change.diff?.some(isRevised) ?? true)))
      changes.push({ at, type: 'updated', message: 'it was updated' });
  }
  return changes.map(({ isRevision, ...change }) => change);
}

/** Separates the fields that have the values which Mendgate wrote at that time. */
function splitOwn(change: Entry, { kind, own }: ChangeSources): Entry[] {
  const writes = own.filter(({ at }) => isWithin(at, change, sameChangeSeconds));
  const { diff, notBefore, ...dated } = change;
  if (diff === undefined) return [writes[0] && notBefore === undefined ? { ...change, by: writes[0].by } : change];
  const findWrite = (field: FieldDiff) => {
    const main = findResourceType(kind)?.settings?.[getKey(field)]?.detailOf;
    const decisive = diff.find((other) => getKey(other) === main) ?? field;
    const isSame = (written: FieldDiff) => {
      const side = 'before' in written ? 'before' : 'after';
      return getKey(written) === getKey(decisive) && isJsonEqual(written[side], decisive[side]);
    };
    return writes.find((write) => write.diff?.some(isSame));
  };
  return [...Map.groupBy(diff, findWrite)].flatMap(([write, fields]) =>
    withDiff(write ? { ...dated, at: notBefore ? write.at : change.at, by: write.by } : change, fields),
  );
}

/** Of several calls, it is not known which made the change. They still narrow its period. */
function attribute(change: Entry, calls: readonly Change[]): Entry {
  const [first, ...others] = calls.toSorted(compareByTime);
  if (first === undefined) return change;
  const { notBefore, ...rest } = change;
  const last = others.at(-1);
  return {
    ...rest,
    ...(notBefore !== undefined && (last ? { notBefore: first.at, at: last.at } : { at: first.at })),
    ...(first.by !== undefined && others.every(({ by }) => by === first.by) && { by: first.by }),
    ...(calls.every(({ isFromStack }) => isFromStack) && { isFromStack: true }),
    ...(!change.diff && !change.fields && { message: first.message }),
  };
}
