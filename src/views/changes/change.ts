import type { FieldDiff, FieldPath } from '../../contracts/changes/change.ts';
import type { Json } from '../../contracts/common/json.ts';

const maxValueLength = 120;
/** Shown before the first difference between two long values. */
const leadLength = 20;

const toLine = (value: Json): string =>
  (typeof value === 'string' ? value : JSON.stringify(value)).replace(/\s+/g, ' ').trim();

/** A long value is cut to the part where it begins to differ from `other`. */
function formatValue(value: Json, other: Json = ''): string {
  const [line, otherLine] = [toLine(value), toLine(other)];
  let shared = 0;
  while (shared < line.length && line[shared] === otherLine[shared]) shared++;
  const start = shared > maxValueLength / 2 ? shared - leadLength : 0;
  const end = start + maxValueLength;
  const short = `${start > 0 ? '…' : ''}${line.slice(start, end)}${line.length > end ? '…' : ''}`;
  return typeof value === 'string' ? `"${short}"` : short;
}

/** A list of up to this many items is shown in full. */
const maxListItems = 3;

/** Shortens a long list, such as `args`, to the items that differ from `other`, after the item that leads to them. */
function trimList(list: Json, other: Json): Json {
  if (!Array.isArray(list) || !Array.isArray(other) || Math.max(list.length, other.length) <= maxListItems) return list;
  const isShared = (index: number) => JSON.stringify(list.at(index)) === JSON.stringify(other.at(index));
  const shortest = Math.min(list.length, other.length);
  let [head, tail] = [0, 0];
  while (head < shortest && isShared(head)) head++;
  while (head + tail < shortest && isShared(-1 - tail)) tail++;
  const kept = list.slice(Math.max(head - 1, 0), list.length - tail);
  return [...(head > 1 ? ['…'] : []), ...kept, ...(tail > 0 ? ['…'] : [])];
}

const isMasked = (value: Json): boolean => typeof value === 'string' && /^secret:\w{8}$/.test(value);

/** Names a field briefly, without the way to the pod's spec: `containers[app].image`. */
export const formatFieldName = (path: FieldPath): string =>
  formatFieldPath(path).replace(/^spec\.(?:jobTemplate\.spec\.)?template\.spec\./, '');

/** Describes a difference in one line, such as `spec.replicas changed from 3 to 0`. Long values are cut. */
export function describeFieldDiff({ path, before, after, context }: FieldDiff): string {
  const name = formatFieldName(path);
  if (context && !after) return `${formatValue(before ?? '')} was removed from ${name}`;
  if (context && !before) return `${formatValue(after ?? '')} was added to ${name}`;
  if (after === undefined) return `${name} was removed (it was ${formatValue(before ?? null)})`;
  if (before === undefined) return `${name} was added as ${formatValue(after)}`;
  if ([before, after].every(isMasked)) return `${name} changed (the values are masked)`;
  const [older, newer] = [trimList(before, after), trimList(after, before)];
  return `${name} changed from ${formatValue(older, newer)} to ${formatValue(newer, older)}`;
}

/** Describes the first difference, and counts the others. */
export function summarizeDiff(diff: readonly FieldDiff[]): string {
  const [first = ''] = diff.slice(0, 1).map(describeFieldDiff);
  return diff.length <= 1 ? first : `${first}, and ${diff.length - 1} more`;
}

/** Formats a path for users, such as `spec.template.spec.containers[app].image`. */
export const formatFieldPath = (path: FieldPath): string =>
  path
    .map((part, index) => (typeof part === 'string' ? `${index === 0 ? '' : '.'}${part}` : `[${part.value}]`))
    .join('');
