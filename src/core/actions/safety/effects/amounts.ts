// Edits that only change sizes, counts or times.
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { type FieldEdit, isApplicationSetting } from './field-edits.ts';

/** A number that an edit replaces. `factor` is undefined if the units cannot be compared, or a side is not above zero. */
interface Resize {
  factor: number | undefined;
  hasUnit: boolean;
}

/** A number with its unit, unless it is a part of a name, a path or an IP address. The JVM joins a heap size to its option. */
const number = /(?:(?<![\w./-])-?|(?<=-Xm[sx]))\d{1,20}(?:\.\d{1,20})?[a-z%]{0,3}(?![\w.-])/gi;

/** Replaces each number in a text with the same mark. */
export const hideNumbers = (text: string): string => text.replace(number, '\0');

/** What precedes a port, or the tag of an image. */
const beforePort = /(?:\w:|(?:ports?|listen|number)\W{1,4})$/i;

/**
 * Lists the amounts that an edit replaces. It is empty if the edit does anything else.
 *
 * @param isQuantity - Set if Kubernetes reads the value, and not an application.
 */
export function listResizes({ before, after }: Pick<FieldEdit, 'before' | 'after'>, isQuantity = false): Resize[] {
  if (before === undefined || after === undefined || hideNumbers(before) !== hideNumbers(after)) return [];
  const old = before.match(number) ?? [];
  const changed = [...after.matchAll(number)]
    .map(({ 0: text, index }, position) => ({ text, index, earlier: old[position] ?? '' }))
    .filter(({ text, earlier }) => text !== earlier);
  if (changed.some(({ index }) => beforePort.test(after.slice(Math.max(0, index - 12), index)))) return [];
  return changed.map(({ text, earlier }) => ({
    factor: divide(text, earlier, isQuantity),
    hasUnit: /[a-z]$/i.test(text),
  }));
}

/** Lists the amounts that the edit of a field replaces. */
export const listFieldResizes = (edit: FieldEdit): Resize[] =>
  beforePort.test(`${edit.name}=`) ? [] : listResizes(edit, !isApplicationSetting(edit));

/** Applications write `512m` for mebibytes, where Kubernetes means thousandths. */
const byteUnit = /^(?:([kmgt])i?b?|b)$/i;

function divide(after: string, before: string, isQuantity: boolean): number | undefined {
  const [next, old] = [after, before].map((text) => {
    const unit = text.replace(/^[\d.-]+/, '');
    if (isQuantity) return { amount: Number(parseQuantity(text)), unit: '' };
    const bytes = byteUnit.exec(unit);
    const scale = bytes ? 1024 ** ' kmgt'.indexOf(bytes[1]?.toLowerCase() ?? ' ') : 1;
    return { amount: Number.parseFloat(text) * scale, unit: bytes ? 'bytes' : unit };
  });
  // Zero often means off or unlimited.
  return next && old && next.unit === old.unit && old.amount > 0 && next.amount > 0
    ? next.amount / old.amount
    : undefined;
}

/** Whether an edit only raises numbers that were above zero. */
export function isIncrease(edit: FieldEdit): boolean {
  const resizes = listFieldResizes(edit);
  return resizes.length > 0 && resizes.every(({ factor = 0 }) => factor > 1);
}
