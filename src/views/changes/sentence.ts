// Words a change as an engineer would say it.

import { type Change, type FieldDiff, isOwnManager } from '../../contracts/changes/change.ts';
import { type ChangeReport, type ChangeView, isMetadata, type ShownField } from '../../contracts/changes/report.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { capitalize, formatCount, normalizeLine } from '../../text/text.ts';
import { formatKind, nameResource } from '../common/resource.ts';
import { isOpaqueId } from './field-label.ts';
import { findExcerptStart, listChangeFacts, toChangeView } from './report.ts';

/** What a sentence about a change may leave out, because its reader knows it or must not see it. */
export interface Wording {
  /**
   * `plain` states only values that read as one word, and is for a sentence that a diff follows. `none` is for readers
   * who need not be users, because values are configuration. By default, other values are quoted and cut.
   */
  values?: 'plain' | 'none' | undefined;
  /** Set if the sentence has already named the changed object. */
  omitsObject?: boolean;
  /** The date is left out if it is that of this time. */
  today?: Instant | undefined;
}

/** "A change changed" and "kubectl-edit edited" both stutter, so each subject has its own verb. */
type EditWording = Wording & { verb?: 'changed' };

const maxEdits = 2;
const maxValueLength = 60;
const plainValue = /^[\w.:/@=+*-]{1,48}$/;
const isPlain = (value: string): boolean => plainValue.test(value) && !isOpaqueId(value);

/** Returns the values of a field as a sentence has them, the new one first. Empty if they are masked or not wanted. */
function formatValues({ name, before, after }: ShownField, { values: wanted }: Wording): string[] {
  const values = [after, before].filter((value) => value !== undefined);
  // The code of a Lambda function is known only by the start of its hash.
  if (wanted === 'none' || name === 'code' || values.some((value) => value.startsWith('secret:'))) return [];
  const [repository = '', ...others] = values.map((value) => value.replace(/(?<=:)[^:/]*$/, ''));
  const isNewTag = name.endsWith('.image') && others.includes(repository);
  const shown = isNewTag ? values.map((value) => value.slice(repository.length)) : values;
  if (shown.every(isPlain)) return shown;
  const start = findExcerptStart(before ?? '', after ?? '', maxValueLength);
  const quote = (value: string) =>
    `“${start > 0 ? '…' : ''}${normalizeLine(value.slice(start).replace(/\s+/g, ' '), maxValueLength)}”`;
  return wanted === 'plain' ? [] : values.map(quote);
}

function describeEdit(field: ShownField, object: string | undefined, wording: EditWording): string {
  const { label = field.name, before, after, isExcerpt } = field;
  const withObject = (preposition: string) => (object === undefined ? label : `${label} ${preposition} ${object}`);
  const values = formatValues(field, wording);
  const [isAdded, isRemoved] = [
    before === undefined && after !== undefined,
    before !== undefined && after === undefined,
  ];
  if (isExcerpt && values.length > 0) {
    const edit = isAdded
      ? `added ${values[0]} to`
      : isRemoved
        ? `removed ${values[0]} from`
        : `put ${values.join(' instead of ')} in`;
    return `${edit} ${withObject('of')}`;
  }
  if (isRemoved && !isExcerpt) return `removed ${withObject('from')}`;
  if (values.length > 0) return `set ${withObject('of')} to ${values.join(' instead of ')}`;
  return isAdded && !isExcerpt ? `added ${withObject('to')}` : `${wording.verb ?? 'edited'} ${withObject('of')}`;
}

function describeEdits(change: ChangeView, wording: EditWording = {}): string {
  const { type } = change;
  // Every release updates labels and annotations.
  const fields = change.fields.every(isMetadata) ? change.fields : change.fields.filter((field) => !isMetadata(field));
  const object = wording.omitsObject ? undefined : nameResource(change.object);
  if (fields.length === 0)
    return `${type ?? 'updated'} ${object ? `${formatKind(change.object.kind)} ${change.object.name}` : 'it'}`;
  // Fields that would be named alike are only counted after the first.
  const toName = ({ name, label = name, container }: ShownField) => `${container} ${label}`;
  const shown = fields
    .filter((field, index) => fields.findIndex((other) => toName(other) === toName(field)) === index)
    .slice(0, maxEdits);
  const edits = shown.map((field, index) => {
    // A container with the name of its workload is the one that a reader assumes.
    const assumed = shown[index - 1]?.container ?? change.object.name;
    const container = field.container && field.container !== assumed && `container ${field.container}`;
    return describeEdit(field, [container, index === 0 && object].filter(Boolean).join(' of ') || undefined, wording);
  });
  // Labels and annotations are sorted last, so the fields that were omitted after one are of the same kind.
  const omitted = fields.length < change.fields.length ? 0 : (change.omittedFields ?? 0);
  const others = fields.length - shown.length + omitted;
  return others > 0 ? `${edits.join(', ')} and edited ${formatCount(others, 'other setting')}` : edits.join(' and ');
}

/** Says what some differences do to an object, as in `removed the variable DATABASE_URL from orders`. */
export const describeDiff = (object: Change['object'], diff: readonly FieldDiff[], wording?: Wording): string =>
  describeEdits(toChangeView({ object, diff: [...diff], at: '', message: '' }), wording);

function describeTime({ at, notBefore = at }: ChangeView, today: Instant | undefined): string {
  const format = (instant: Instant, known?: Instant) =>
    instant.slice(known?.slice(0, 10) === instant.slice(0, 10) ? 11 : 0, 16).replace('T', ' ');
  return format(notBefore) === format(at)
    ? `at ${format(at, today)} UTC`
    : `between ${format(notBefore, today)} and ${format(at, notBefore)} UTC`;
}

/** Says when a change was made and what it did, as in `a change at 22:10 UTC removed the variable DATABASE_URL from orders`. */
export const describeChange = (change: ChangeView, wording: Wording = {}): string =>
  `a change ${describeTime(change, wording.today)} ${describeEdits(change, wording)}`;

/**
 * Says in a sentence who made a change, what it did and when, as in `kubectl-edit changed the key MODE of ConfigMap web at
 * 22:10 UTC.` An author whose name would not read as one word is left out.
 */
export function attributeChange(change: ChangeView, wording: Wording = {}): string {
  const author = isOwnManager(change.by) ? 'Mendgate' : change.by;
  if (author === undefined || !isPlain(author)) return `${capitalize(describeChange(change, wording))}.`;
  return `${author} ${describeEdits(change, { ...wording, verb: 'changed' })} ${describeTime(change, wording.today)}.`;
}

/** Describes a change in a sentence that stands by itself. */
export function summarizeChange(change: ChangeView, wording: Wording = {}): string {
  const details = [
    // A source that does not compare objects has its own words, such as the name of an API call.
    ...(change.fields.length === 0 && !change.type && wording.values !== 'none' ? [change.message] : []),
    // Most changes are made to a healthy workload.
    ...listChangeFacts({ ...change, wasHealthy: change.wasHealthy ? undefined : change.wasHealthy }),
  ].filter(Boolean);
  const sentence = capitalize(describeChange(change, wording));
  return details.length > 0 ? `${sentence} (${details.join(', ')}).` : `${sentence}.`;
}

/** Says that nothing was found. Use it only for a report without changes and gaps. */
export const noChangesMessage = 'No changes were recorded.';

const maxSummaryChanges = 3;

const accessKinds = ['Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding', 'ServiceAccount'];

/** A Helm release relabels all of its objects, and new access takes nothing away. Either would fill a summary. */
const isIncidental = ({ object, type, fields, isInFinding }: ChangeView): boolean =>
  !isInFinding &&
  (fields.length > 0 ? fields.every(isMetadata) : type !== 'deleted' && accessKinds.includes(object.kind));

/**
 * Summarizes a report in at most four lines. It leaves out Mendgate's own writes, which an incident lists as its attempts,
 * and the gaps, which matter only if no cause is known.
 *
 * @returns No line if there is nothing to name, and a change may still have been made.
 */
export function summarizeChanges({ items, omitted, gaps, until }: ChangeReport, wording: Wording = {}): string[] {
  if (items.length + omitted + gaps.length === 0) return [noChangesMessage];
  const changes = items.filter(({ by }) => !isOwnManager(by));
  const notable = changes.filter((change) => !isIncidental(change));
  const lines = (notable.length > 0 ? notable : changes)
    .slice(0, maxSummaryChanges)
    .map((change) => summarizeChange(change, { ...wording, today: until }));
  const others = changes.length - lines.length + omitted;
  return others > 0 ? [...lines, `${formatCount(others, 'more change')}.`] : lines;
}
