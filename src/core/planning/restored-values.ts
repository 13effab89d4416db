// Compares a draft with the state before each suspected release, and gives the values that it restores the source
// `history` or `earlier`, whichever action writes them and whoever proposed them.

import { listChangedValues } from '../../contracts/aws/changes.ts';
import type { FieldDiff, FieldPath } from '../../contracts/changes/change.ts';
import { type ReleasePart, toBlamedField } from '../../contracts/changes/revert.ts';
import { likelySuspect, listParts, restOfRelease, type Suspect } from '../../contracts/changes/suspect.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { getOrigin, type SourcedCall } from '../../contracts/remediation/plan.ts';
import { isTrusted, type ValueSource } from '../../contracts/remediation/value-source.ts';
import type { ActionDraft, Write } from '../actions/action.ts';
import { hasHiddenValue, matchLiveValues } from '../actions/changes/hidden-values.ts';
import { isReleaseMetadata } from '../actions/safety/effects/describe-edit.ts';
import { compareLines, type FieldEdit, listFieldEdits } from '../actions/safety/effects/field-edits.ts';
import { isCommandWord } from '../actions/safety/effects/quoting.ts';
import { isCode } from '../actions/safety/effects/text-edits.ts';
import { getWrittenObject, isEdit } from '../actions/sequence.ts';
import { findAwsView } from '../evidence/aws/view.ts';
import { isPosition, isWithin, listFields } from '../evidence/changes/fields.ts';
import { getField, isInEffect, revertFields } from '../evidence/changes/revert.ts';
import { toTarget } from '../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import { isJsonEqual } from '../platform/common/json.ts';

/** A call and its draft, in which each restored value has its true source. */
export interface DraftedCall {
  call: SourcedCall;
  draft: ActionDraft;
  /** Set if the draft does nothing but undo this release, or a part of it. */
  release?: Suspect;
}

/** A model's own confidence blames nothing, because only the evidence gives a reason. */
const isBlamed = ({ confidence, reason }: Suspect): boolean => confidence >= likelySuspect && reason !== undefined;

/** Finds the values that a model, a submitter or a user chose, and that are those from just before a suspected release. */
export function recognizeRestore(
  call: SourcedCall,
  draft: ActionDraft,
  { analysis, cluster }: { analysis: AnalysisResult; cluster: ClusterState },
): DraftedCall {
  if (isTrusted(call.source) && getOrigin(analysis) === 'rules') return { call, draft };
  const candidates = (analysis.suspects ?? [])
    .map((release) => ({ release, source: chooseSource(draft, release, cluster) }))
    .sort((a, b) => rank(b) - rank(a));
  const undone = candidates.find(({ release }) => onlyRestores(draft, listParts(release), cluster));
  if (undone === undefined)
    return {
      call,
      draft: { ...draft, writes: draft.writes.map((write) => attributeFields(write, candidates)) },
    };
  const { release } = undone;
  const source = isTrusted(call.source) ? call.source : undone.source;
  return {
    call: { ...call, source },
    draft: { ...draft, writes: draft.writes.map(({ fieldSources: _, ...write }) => ({ ...write, source })) },
    release: undoesAll(draft, listParts(release), cluster)
      ? release
      : { ...release, isPartial: true, omitted: [restOfRelease] },
  };
}

/** A suspected release, and the source of any value that the draft restores from before it. */
interface Candidate {
  release: Suspect;
  source: ValueSource;
}

const rank = ({ release, source }: Candidate): number => Number(isBlamed(release)) + Number(source === 'history');

/** Undoing a part of a release creates a new state, so it is trusted only if the evidence blames exactly that part. */
function chooseSource(draft: ActionDraft, release: Suspect, cluster: ClusterState): ValueSource {
  if (!isBlamed(release)) return 'earlier';
  const parts = listParts(release);
  if (undoesAll(draft, parts, cluster)) return 'history';
  const blamed = listBlamedParts(release);
  if (!onlyRestores(draft, blamed, cluster) || !undoesAll(draft, blamed, cluster)) return 'earlier';
  const composesCommand = draft.writes.some((write) =>
    listEdits(write).some((edit) => isCode(edit) && !isRestoredWhole(write, edit, parts)),
  );
  return composesCommand ? 'earlier' : 'history';
}

function listBlamedParts(release: Suspect): ReleasePart[] {
  const isNamed = (field: FieldDiff) => release.blamedFields?.some((item) => isJsonEqual(item, toBlamedField(field)));
  return listParts(release)
    .map(({ object, fields = [] }) => ({ object, fields: fields.filter(isNamed) }))
    .filter(({ fields }) => fields.length > 0);
}

/** Records the source of each restored field of a write, in a draft that also does something else. */
function attributeFields(write: Write, candidates: readonly Candidate[]): Write {
  const sources = (candidates.length > 0 ? listEdits(write) : []).flatMap((edit) => {
    const match = candidates.find(({ release }) => isRestoredEdit(write, edit, listParts(release)));
    const known = write.fieldSources?.[edit.id] ?? write.source;
    return match && !(known && isTrusted(known)) ? [[edit.id, match.source] as const] : [];
  });
  return sources.length > 0
    ? { ...write, fieldSources: { ...write.fieldSources, ...Object.fromEntries(sources) } }
    : write;
}

const listEdits = (write: Write): FieldEdit[] =>
  write.verb === 'patch' ? listFieldEdits(write.object, getWrittenObject(write)) : [];

/** Whether a draft writes nothing but values from before these changes. */
function onlyRestores(
  { writes, steps = [] }: ActionDraft,
  parts: readonly ReleasePart[],
  cluster: ClusterState,
): boolean {
  const isRestoringWrite = (write: Write) => {
    const edits = listEdits(write);
    // A restart that loads a restored ConfigMap belongs to its revert.
    if (edits.length === 0) return write.verb === 'patch' && write.rollBackLast === true;
    return edits.every((edit) => isRestoredEdit(write, edit, parts));
  };
  const isRestoringStep = (step: (typeof steps)[number]) => {
    if (step.type !== 'aws.change') return false;
    const earlier = revert(findAwsView(cluster, step.ref)?.settings, listChanges(parts, step.ref));
    return listChangedValues(step.change).every(
      ({ path, after }) => earlier && isJsonEqual(getField(earlier, path), after),
    );
  };
  return writes.length + steps.length > 0 && writes.every(isRestoringWrite) && steps.every(isRestoringStep);
}

/** Whether a draft leaves nothing of these changes, apart from the metadata of a release. It may do more than that. */
function undoesAll({ writes, steps = [] }: ActionDraft, parts: readonly ReleasePart[], cluster: ClusterState): boolean {
  return parts.every(({ object, fields = [] }) => {
    const write = writes.find((item) => isEdit(item) && toObjectKey(item.object) === toTargetKey(object));
    if (write !== undefined) {
      const made = listEdits(write);
      const isMade = ({ id, after }: FieldEdit) => made.some((edit) => edit.id === id && edit.after === after);
      const needed = listFieldEdits(
        write.object,
        revert(write.object, listWrittenChanges(parts, write)) ?? write.object,
      );
      return needed.every((edit) => isMade(edit) || isReleaseMetadata(edit, cluster, object));
    }
    const values = steps
      .filter((step) => step.type === 'aws.change')
      .filter(({ ref }) => toTargetKey(ref) === toTargetKey(object))
      .flatMap(({ change, details = [] }) => [...listChangedValues(change), ...details]);
    return values.length >= Math.max(1, fields.length);
  });
}

/** Lists the changes of a resource that can be undone. */
const listChanges = (parts: readonly ReleasePart[], resource: Resource): FieldDiff[] =>
  parts
    .filter(({ object }) => toTargetKey(object) === toTargetKey(resource))
    .flatMap(({ fields = [] }) => fields.filter((field) => !hasHiddenValue(field)));

/** Lists the changes of the object of a write, with the values that this object has in place of their placeholders. */
const listWrittenChanges = (parts: readonly ReleasePart[], { object }: Write): readonly FieldDiff[] =>
  matchLiveValues(object, listChanges(parts, toTarget(object)));

/** Returns an object as it would be without some changes, or undefined if none of them can be undone. */
function revert<T>(object: T, changes: readonly FieldDiff[]): T | undefined {
  const fields = changes.filter((field) => isInEffect(object, field));
  const result = revertFields(object, fields);
  return fields.length > 0 && result.is === 'reverted' ? result.object : undefined;
}

const isRestoredEdit = (write: Write, edit: FieldEdit, parts: readonly ReleasePart[]): boolean =>
  isRestoredWhole(write, edit, parts) || undoesHunks(write, edit, parts);

/** Whether the whole value that an edit belongs to is as it was before these changes. */
function isRestoredWhole(write: Write, edit: FieldEdit, parts: readonly ReleasePart[]): boolean {
  const earlier = revert(write.object, listWrittenChanges(parts, write));
  if (earlier === undefined) return false;
  const paths = locateWholeValue(edit, write.object, earlier);
  const planned = readFields(getWrittenObject(write), paths);
  // If the fields are the same as now, only the order of a list differs.
  return isJsonEqual(planned, readFields(earlier, paths)) && !isJsonEqual(planned, readFields(write.object, paths));
}

/** Returns the text of each field within these paths, by its ID. */
function readFields(object: KubeObject, paths: readonly FieldPath[]): Record<string, string> {
  const fields = [...listFields(object)].filter(([, field]) => paths.some((path) => isWithin(field.path, path)));
  return Object.fromEntries(fields.map(([id, { text }]) => [id, text]));
}

/** Returns the paths of the fields that have a meaning only together with the edited one. */
function locateWholeValue(edit: FieldEdit, present: KubeObject, earlier: KubeObject): FieldPath[] {
  const { path, schema } = edit;
  for (const [index, key] of path.entries()) {
    if (isPosition(key)) {
      const list = path.slice(0, index);
      return isCommandWord(edit) ? [list, list.with(-1, 'command'), list.with(-1, 'args')] : [list];
    }
    // A container that the release added, for example, has never existed without its security context.
    const prefix = path.slice(0, index + 1);
    const isElement = schema.split('.')[index] === '*';
    const lacksElement = (object: KubeObject) => Object.keys(readFields(object, [prefix])).length === 0;
    if (isElement && [present, earlier].some(lacksElement)) return [prefix];
  }
  return [path];
}

/** Whether an edit of a text undoes some of the recorded hunks, or puts back some of their lines, and does nothing else. */
function undoesHunks(write: Write, edit: FieldEdit, parts: readonly ReleasePart[]): boolean {
  const hunks = listWrittenChanges(parts, write).filter(({ context }) => context !== undefined);
  const readWithout = (changes: FieldDiff[]) => listFields(revert(write.object, changes)).get(edit.id)?.text;
  const earlier = readWithout(hunks);
  if (edit.after === undefined || earlier === undefined) return false;
  const made = compareLines(edit);
  const whole = compareLines({ before: edit.before, after: earlier });
  // The history records adjacent assignments separately, but in a script they are one hunk.
  if (isCode(edit)) return made.every((item) => whole.some((hunk) => isJsonEqual(item, hunk)));
  if (readWithout(hunks.filter((hunk) => !isInEffect(getWrittenObject(write), hunk))) === edit.after) return true;
  // Each line is back in its own place if the edit is a part of the shortest way to the earlier text.
  const rest = compareLines({ before: edit.after, after: earlier });
  return made.every(({ added }) => added.length > 0) && countLines(made) + countLines(rest) === countLines(whole);
}

const countLines = (replacements: ReturnType<typeof compareLines>): number =>
  replacements.flatMap(({ removed, added }) => [...removed, ...added]).length;
