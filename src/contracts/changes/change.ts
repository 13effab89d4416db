import * as z from 'zod';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { KubeObject } from '../kubernetes/core.ts';

const text = z.string();

/** Selects the list element whose field `key` has `value`. Unlike an index, it survives edits of other elements. */
const ElementKey = z.strictObject({ key: text, value: z.union([text, z.number()]) });

/** The way from the root of an object to a field. */
export const FieldPath = z
  .array(z.union([text, ElementKey]))
  .min(1)
  .max(32);
export type FieldPath = z.infer<typeof FieldPath>;

/** One difference between two versions of an object. An omitted value means that the field does not exist. */
export const FieldDiff = z.strictObject({
  path: FieldPath,
  before: Json.optional(),
  after: Json.optional(),
  /** The position that a removed list element had. */
  index: z.int().min(0).optional(),
  /**
   * Set if the field is a text of several lines. `before` and `after` are then only the lines that differ, with their
   * line breaks, and these are the lines around `after`. They are empty at the start and end of the text.
   */
  context: z
    .strictObject({
      above: text,
      below: text,
      /** Set if `after` also fits elsewhere in the text: the most lines of this context that such a place has. */
      sharedLines: z.int().min(0).optional(),
    })
    .optional(),
});
export type FieldDiff = z.infer<typeof FieldDiff>;
nameSchema({ FieldDiff }, 'A field, or some lines of a text, before and after a change. Secret values are redacted.');

/** The code that a pipeline says it has deployed. `repository` is a name, or a host and path, and grants no access. */
export const DeployedCode = z.strictObject({ repository: text.optional(), revision: text });

/** A change to a resource's desired state. Only `diff` and `manifest` can supply a value for a plan. */
export const Change = z.looseObject({
  /** When it was made or, if `notBefore` is set, when it was noticed. */
  at: Instant,
  /** Set if the exact time is unknown: the last time that the resource was seen without the change. */
  notBefore: Instant.optional(),
  /** The field manager, user or pipeline. */
  by: text.optional(),
  object: z.looseObject({ kind: text, namespace: text.optional(), name: text }),
  message: text,
  /** The changed paths, if the source reports them without values. */
  fields: z.array(text).optional(),
  /** Absent if the source does not compare objects. */
  type: z.enum(['created', 'updated', 'deleted']).optional(),
  /** What an update changed. */
  diff: z.array(FieldDiff).optional(),
  /** The last desired state of a deleted object, unless it was too large to keep. */
  manifest: KubeObject.optional(),
  /** The Helm, Argo CD or Flux revision that made the change, such as `Helm release shop, revision 12`. */
  revision: text.optional(),
  /** The Git commit that Argo CD or Flux applied. */
  commit: text.optional(),
  /** Set if a deployment report names a repository or a commit. */
  deployed: DeployedCode.optional(),
  /** Whether the workload, or the workloads that use the object, were healthy before. Absent if that is unknown. */
  wasHealthy: z.boolean().optional(),
});
export type Change = z.infer<typeof Change>;
nameSchema({ Change }, "A change to a resource's desired state.");

/** Formats a path for users, such as `spec.template.spec.containers[app].image`. */
export const formatFieldPath = (path: FieldPath): string =>
  path
    .map((part, index) => (typeof part === 'string' ? `${index === 0 ? '' : '.'}${part}` : `[${part.value}]`))
    .join('');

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

/** Returns the field manager with which Mendgate runs a proposal and its rollback. */
export const formatOwnManager = (proposal: string): string => `mendgate-${proposal}`;

/** Tells an object that a plan created from one of the same name that someone else did. Its value is the proposal's ID. */
export const proposalAnnotation = 'mendgate.io/proposal';

/** Whether a name is from `formatOwnManager`. Other tools can have the same prefix, such as `mendgate-ci`. */
export const isOwnManager = (name = ''): boolean => /^mendgate-[\da-f]{20}$/.test(name);
