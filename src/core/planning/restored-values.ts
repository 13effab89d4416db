// Whether a value is restored is a fact about that value, whichever action writes it and whoever proposed it.

import { listChangedValues } from '../../contracts/aws/changes.ts';
import type { FieldDiff, FieldPath } from '../../contracts/changes/change.ts';
import { likelySuspect, listParts, restOfRelease, type Suspect } from '../../contracts/changes/suspect.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { getOrigin, type SourcedCall } from '../../contracts/remediation/plan.ts';
import { isDerived, type ValueSource } from '../../contracts/remediation/value-source.ts';
import type { ActionDraft, Write } from '../actions/action.ts';
import { isReleaseMetadata } from '../actions/safety/effects/describe-edit.ts';
import {
  compareLines,
  type FieldEdit,
  listFieldEdits,
  type Replacement,
} from '../actions/safety/effects/field-edits.ts';
import { getWrittenObject, isEdit } from '../actions/sequence.ts';
import { findAwsView } from '../evidence/aws/view.ts';
import { isPosition, isWithin, listFields } from '../evidence/changes/fields.ts';
import { getField, isInEffect, revertFields } from '../evidence/changes/revert.ts';
import { toTarget } from '../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { hasPlaceholder } from '../platform/common/redaction.ts';

/** A call and its draft, in which each restored value has its true source. */
interface Recognized {
  call: SourcedCall;
  draft: ActionDraft;
  /** Set if the draft does nothing but undo this release, or a part of it. */
  release?: Suspect;
}

/** A model's own confidence blames nothing, because only the evidence gives a reason. */
const isBlamed = ({ confidence, reason }: Suspect): boolean => confidence >= likelySuspect && reason !== undefined;
const getSource = (release: Suspect): ValueSource => (isBlamed(release) ? 'history' : 'earlier');

/** Finds the values that a model, a submitter or a user chose, and that are those from just before a suspected release. */
export function recognizeRestore(
  call: SourcedCall,
  draft: ActionDraft,
  { analysis, cluster }: { analysis: AnalysisResult; cluster: ClusterState },
): Recognized {
  if (isDerived(call.source) && getOrigin(analysis) === 'rules') return { call, draft };
  const releases = (analysis.suspects ?? []).toSorted((a, b) => Number(isBlamed(b)) - Number(isBlamed(a)));
  const release = releases.find((item) => onlyRestores(draft, item, cluster));
  if (release === undefined)
    return { call, draft: { ...draft, writes: draft.writes.map((write) => attributeFields(write, releases)) } };
  const source = isDerived(call.source) ? call.source : getSource(release);
  return {
    call: { ...call, source },
    draft: { ...draft, writes: draft.writes.map(({ fieldSources: _, ...write }) => ({ ...write, source })) },
    release: leavesPart(draft, release) ? { ...release, isPartial: true, omitted: [restOfRelease] } : release,
  };
}

function attributeFields(write: Write, releases: readonly Suspect[]): Write {
  const sources = (releases.length > 0 ? listEdits(write) : []).flatMap((edit) => {
    const release = releases.find((item) => isRestoredEdit(write, edit, item));
    const known = write.fieldSources?.[edit.id];
    return release && !(known && isDerived(known)) ? [[edit.id, getSource(release)] as const] : [];
  });
  return sources.length > 0
    ? { ...write, fieldSources: { ...write.fieldSources, ...Object.fromEntries(sources) } }
    : write;
}

const listEdits = (write: Write): FieldEdit[] =>
  write.verb === 'patch' ? listFieldEdits(write.object, getWrittenObject(write)) : [];

function onlyRestores({ writes, steps = [] }: ActionDraft, release: Suspect, cluster: ClusterState): boolean {
  const isRestoringWrite = (write: Write) => {
    const edits = listEdits(write);
    // A restart that loads a restored ConfigMap belongs to its revert.
    if (edits.length === 0) return write.verb === 'patch' && write.rollBackLast === true;
    return edits.every((edit) => isRestoredEdit(write, edit, release));
  };
  const isRestoringStep = (step: (typeof steps)[number]) => {
    if (step.type !== 'aws.change') return false;
    const earlier = revert(findAwsView(cluster, step.ref)?.settings, step.ref, release);
    return listChangedValues(step.change).every(
      ({ path, after }) => earlier && isJsonEqual(getField(earlier, path), after),
    );
  };
  return writes.length + steps.length > 0 && writes.every(isRestoringWrite) && steps.every(isRestoringStep);
}

/** Returns an object as it was before a release, or undefined if the release did not change it. */
function revert<T>(object: T, resource: Resource, release: Suspect): T | undefined {
  const canBeRestored = (field: FieldDiff) => !hasPlaceholder(field.before ?? null) && isInEffect(object, field);
  const fields = listParts(release)
    .flatMap((part) => (toTargetKey(part.object) === toTargetKey(resource) && part.fields) || [])
    .filter(canBeRestored);
  const result = revertFields(object, fields);
  return fields.length > 0 && result.is === 'reverted' ? result.object : undefined;
}

function leavesPart({ writes, steps = [] }: ActionDraft, release: Suspect): boolean {
  return listParts(release).some(({ object, fields = [] }) => {
    const write = writes.find((item) => isEdit(item) && toObjectKey(item.object) === toTargetKey(object));
    if (write !== undefined) {
      const left = listFieldEdits(getWrittenObject(write), revert(write.object, object, release) ?? write.object);
      return left.some((edit) => !isReleaseMetadata(edit, new Set()));
    }
    const values = steps
      .filter((step) => step.type === 'aws.change')
      .filter(({ ref }) => toTargetKey(ref) === toTargetKey(object))
      .flatMap(({ change, details = [] }) => [...listChangedValues(change), ...details]);
    return values.length < Math.max(1, fields.length);
  });
}

function isRestoredEdit(write: Write, edit: FieldEdit, release: Suspect): boolean {
  const earlier = revert(write.object, toTarget(write.object), release);
  if (earlier === undefined) return false;
  const versions = { present: write.object, planned: getWrittenObject(write), earlier };
  const unit = findUnit(edit, versions);
  const [present = [], planned = [], old = []] = Object.values(versions).map((object) => listFieldsAt(object, unit));
  const toValues = (fields: typeof old) =>
    Object.fromEntries(fields.map(({ path, text }) => [JSON.stringify(path), text]));
  // Only the order of a list differs, which its fields do not show.
  if (isJsonEqual(toValues(present), toValues(planned))) return false;
  if (isJsonEqual(toValues(planned), toValues(old))) return true;
  // Only a text or a list of words can be restored in part.
  const isText = [...present, ...planned, ...old].every(({ schema }) => schema === edit.schema);
  // The mark tells the end of a word from a line break in it.
  const toText = (fields: typeof old) => fields.map(({ text }) => `${text}\0`).join('\n');
  return isText && planned.length > 0 && restoresLines(toText(present), toText(planned), toText(old));
}

const listFieldsAt = (object: KubeObject, prefix: FieldPath) =>
  [...listFields(object).values()].filter(({ path }) => isWithin(path, prefix));

/**
 * Returns the path of what must be restored as a whole: a list whose elements have only positions, or something that
 * the release added or removed. A container without its security context, for example, has never existed.
 */
function findUnit(
  { path, schema }: FieldEdit,
  { present, earlier }: Record<'present' | 'earlier', KubeObject>,
): FieldPath {
  const kinds = schema.split('.');
  for (const [index, key] of path.entries()) {
    if (isPosition(key)) return path.slice(0, index);
    const prefix = path.slice(0, index + 1);
    const isInBoth = [present, earlier].every((object) => listFieldsAt(object, prefix).length > 0);
    if (kinds[index] === '*' && !isInBoth) return prefix;
  }
  return path;
}

/** Whether a text takes back some of the changed lines, each in its place, and has no other edit. */
function restoresLines(present: string, planned: string, earlier: string): boolean {
  const compare = (before: string, after: string) => compareLines({ before, after });
  const count = (edits: readonly Replacement<string>[]) =>
    edits.flatMap(({ removed, added }) => [...removed, ...added]).length;
  const [made, left, all] = [compare(present, planned), compare(planned, earlier), compare(present, earlier)];
  return count(made) + count(left) === count(all) && made.every((edit) => all.some((whole) => isPartOf(edit, whole)));
}

/** A line that replaced another must not just be removed, because its setting would then have neither value. */
function isPartOf(edit: Replacement<string>, whole: Replacement<string>): boolean {
  if (isJsonEqual(edit, whole)) return true;
  if (whole.added.length === 0 || whole.removed.length === 0)
    return (
      edit.removed.every((line) => whole.removed.includes(line)) &&
      edit.added.every((line) => whole.added.includes(line))
    );
  return (
    edit.removed.length === edit.added.length &&
    edit.removed.every((line, index) => whole.added[whole.removed.indexOf(line)] === edit.added[index])
  );
}
