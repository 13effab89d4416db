import { type Change, type FieldDiff, type FieldPath, isOwnManager } from '../../contracts/changes/change.ts';
import {
  type ChangeReport,
  type ChangeView,
  isMetadata,
  type ShownField,
  Variable,
} from '../../contracts/changes/report.ts';
import type { Json } from '../../contracts/common/json.ts';
import { compareByTime, type Instant } from '../../contracts/common/time.ts';
import { normalizeLine, truncateText } from '../../text/text.ts';
import { listChangeVerdicts } from '../releases/verdict.ts';
import { formatFieldName } from './change.ts';
import { findContainer, labelField } from './field-label.ts';

const maxGaps = 10;
const maxTextLength = 500;
const cut = (text: string): string => truncateText(text, maxTextLength);

/** Converts a change for display. */
export function toChangeView(change: Change, { maxFields = 20 } = {}): ChangeView {
  const { at, notBefore, object, message, type, by, revision, wasHealthy, verdicts } = change;
  const fields = change.diff?.map(toShownField) ?? change.fields?.map(toNamedField) ?? [];
  // Every release updates labels and annotations, and a summary shows only the first field.
  fields.sort((a, b) => Number(isMetadata(a)) - Number(isMetadata(b)));
  const { kind, namespace, name } = object;
  return {
    at,
    ...(notBefore !== undefined && { notBefore }),
    object: { kind: cut(kind), ...(namespace !== undefined && { namespace: cut(namespace) }), name: cut(name) },
    message: cut(message),
    ...(type !== undefined && { type }),
    fields: fields.slice(0, maxFields),
    ...(fields.length > maxFields && { omittedFields: fields.length - maxFields }),
    ...(by !== undefined && { by: cut(by) }),
    ...(revision !== undefined && { revision: cut(revision) }),
    ...(wasHealthy !== undefined && { wasHealthy }),
    ...(verdicts !== undefined && { verdicts }),
  };
}

/** Describes a field of which a source reports only the path. */
function toNamedField(name: string): ShownField {
  const path = parseFieldPath(cut(name));
  if (path === undefined) return { name: cut(name) };
  const container = findContainer(path);
  return { name: cut(name), label: labelField(path), ...(container !== undefined && { container }) };
}

/** Reads a path such as `spec.containers[app].image`. Undefined if a dot could also be part of a key. */
function parseFieldPath(name: string): FieldPath | undefined {
  if (name.startsWith('data.')) return ['data', name.slice('data.'.length)];
  if (!/^spec(?:\.\w+|\[[^\]]+\])+$/.test(name)) return undefined;
  return [...name.matchAll(/\[([^\]]+)\]|\w+/g)].map(([key, value]) => (value ? { key: 'name', value } : key));
}

function toShownField({ path, before, after, context }: FieldDiff): ShownField {
  const format = (element: Json | undefined) => {
    const value = toVariableValue(element);
    // In a text, an empty side means that lines were only added or only removed.
    if (value === undefined || (context && value === '')) return undefined;
    if (typeof value !== 'string') return JSON.stringify(value);
    return (context ? value.replace(/\n$/, '') : value) || '""';
  };
  const [older, newer] = [format(before), format(after)];
  const start = findExcerptStart(older ?? '', newer ?? '');
  const excerpt = (text: string) => cut(start === 0 ? text : `…${text.slice(start)}`);
  const container = findContainer(path);
  return {
    name: cut(formatFieldName(path)),
    label: cut(labelField(path)),
    ...(container !== undefined && { container: cut(container) }),
    ...(context && { isExcerpt: true }),
    ...(older !== undefined && { before: excerpt(older) }),
    ...(newer !== undefined && { after: excerpt(newer) }),
  };
}

/** The path of a variable already has its name. */
const toVariableValue = (value: Json | undefined): Json | undefined => Variable.safeParse(value).data?.value ?? value;

/** Returns where to start two long values. If they were cut before their first difference, they would look the same. */
export function findExcerptStart(a: string, b: string, visibleLength = maxTextLength): number {
  if (Math.max(a.length, b.length) <= visibleLength) return 0;
  let common = 0;
  while (common < a.length && a[common] === b[common]) common += 1;
  return common < visibleLength / 2 ? 0 : common - Math.floor(visibleLength / 4);
}

/**
 * Builds a report with the changes that findings name first, and otherwise the newest first.
 *
 * @param limits - `length` is the number of characters of JSON that the changes may take.
 */
export function buildChangeReport(
  { until, changes, gaps }: { until: Instant; changes: readonly ChangeView[]; gaps: readonly string[] },
  limits: { items: number; length: number },
): ChangeReport {
  const sorted = changes.toSorted(
    (a, b) => Number(b.isInFinding ?? false) - Number(a.isInFinding ?? false) || compareByTime(b, a),
  );
  const items: ChangeView[] = [];
  let length = 0;
  for (const change of sorted.slice(0, limits.items)) {
    length += JSON.stringify(change).length;
    if (length > limits.length && items.length > 0) break;
    items.push(change);
  }
  return {
    until,
    items,
    omitted: changes.length - items.length,
    gaps: [...new Set(gaps)].slice(0, maxGaps).map((gap) => cut(gap)),
  };
}

/** Formats the time of a change in UTC, as a range if it is known only that far. */
export function formatChangeTime({ at, notBefore }: ChangeView): string {
  const format = (instant: Instant) => `${instant.slice(0, 10)} ${instant.slice(11, 19)}`;
  if (notBefore === undefined) return `${format(at)} UTC`;
  const isSameDay = notBefore.slice(0, 10) === at.slice(0, 10);
  return `between ${format(notBefore)} and ${isSameDay ? at.slice(11, 19) : format(at)} UTC`;
}

/** Lists what is known about a change's circumstances: its author, its revision, the health before it and its verdicts. */
export const listChangeFacts = ({ by, revision, wasHealthy, verdicts }: ChangeView): string[] => [
  ...(by === undefined ? [] : [`by ${isOwnManager(by) ? 'Mendgate' : by}`]),
  ...(revision === undefined ? [] : [revision]),
  ...(wasHealthy === undefined ? [] : [wasHealthy ? 'healthy before' : 'already unhealthy before']),
  ...listChangeVerdicts(verdicts),
];

const maxDiffWidth = 100;
const maxDiffLines = 3;

const listWords = (text: string): Set<string> => new Set(text.toLowerCase().match(/[a-z\d_]{3,}/g));

/** Counts the words of a text that the errors have too. */
function countMentions(text: string, errors: string): number {
  const mentioned = listWords(errors);
  return [...listWords(text)].filter((word) => mentioned.has(word)).length;
}

/** Selects the fields that the errors say the most about. Without a mention, these are the first ones. */
export function selectFields(fields: readonly ShownField[], errors: string, count: number): ShownField[] {
  const weigh = ({ label, before, after }: ShownField) =>
    countMentions([label?.replace(/^the /, ''), before, after].join(' '), errors);
  const best = fields.toSorted((a, b) => Number(isMetadata(a)) - Number(isMetadata(b)) || weigh(b) - weigh(a));
  return fields.filter((field) => best.indexOf(field) < count);
}

/** Cuts some lines to a few that include the one that the errors say the most about. */
function selectLines(lines: readonly string[], errors: string): readonly string[] {
  if (lines.length <= maxDiffLines) return lines;
  const mentions = lines.map((line) => countMentions(line, errors));
  const end = Math.max(mentions.indexOf(Math.max(...mentions)) + 1, maxDiffLines);
  return [
    ...(end > maxDiffLines ? ['…'] : []),
    ...lines.slice(end - maxDiffLines, end),
    ...(end < lines.length ? ['…'] : []),
  ];
}

/**
 * Formats the fields of a change as the lines of a short unified diff.
 *
 * @param errors - What the failure has logged. A long text keeps the line that it mentions.
 */
export const listDiffLines = ({ fields }: Pick<ChangeView, 'fields'>, errors = ''): string[] =>
  fields.flatMap(({ name, before, after, isExcerpt }) => {
    const hasLines = isExcerpt && [before, after].some((text) => text?.includes('\n'));
    const start = hasLines ? 0 : findExcerptStart(before ?? '', after ?? '', maxDiffWidth);
    const mark = (sign: string, text: string | undefined) => {
      const lines = text === undefined ? [] : `${start === 0 ? '' : '…'}${text.slice(start)}`.split('\n');
      return selectLines(lines, errors).map((line) => `${sign} ${truncateText(line.trim(), maxDiffWidth)}`);
    };
    return [` ${normalizeLine(name, maxDiffWidth)}`, ...mark('-', before), ...mark('+', after)];
  });

/** Marks a change that a finding cites. */
export const inFindingLabel = 'named in a finding';

/** Precedes a gap in the history. */
export const gapLabel = 'Changes may be missing';
