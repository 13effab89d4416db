// Edits that only change sizes, counts or times.
import { parseQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import { compareTokens, type FieldEdit } from './field-edits.ts';
import type { Token } from './tokens.ts';

/** A number that an edit replaces. `factor` is undefined if the units cannot be compared, or a side is not above zero. */
interface Resize {
  setting: string;
  factor: number | undefined;
}

const word = /[\w./%-]+/g;

/** Lists the numbers that an edit replaces. It is empty if the edit does anything else. */
export function listResizes(edit: FieldEdit): Resize[] {
  const { before, after } = edit;
  // Punctuation and indentation decide how a text is read.
  if (before === undefined || before.replace(word, 'w') !== after?.replace(word, 'w')) return [];
  const replacements = compareTokens(edit);
  const [removed, added] = [replacements.flatMap((item) => item.removed), replacements.flatMap((item) => item.added)];
  // A word that differs without being a token is in a comment, which can become a setting.
  const old = before.match(word) ?? [];
  const changedWords = (after.match(word) ?? []).filter((text, index) => text !== old[index]);
  const isNumber = ({ type }: Token) => type === 'number';
  if (changedWords.length > added.length || removed.length !== added.length) return [];
  if (!removed.every(isNumber) || !added.every(isNumber)) return [];
  return added.map(({ text, setting }, index) => ({ setting, factor: divide(text, removed[index]?.text ?? '', edit) }));
}

/** Applications write `512m` for mebibytes, where Kubernetes means thousandths. */
const byteUnit = /^(?:([kmgt])i?b?|b)$/i;

function divide(after: string, before: string, { settings, schema }: FieldEdit): number | undefined {
  const isQuantity = settings.length === 0 && !/\.(?:command|args)\./.test(schema);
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
  const resizes = listResizes(edit);
  return resizes.length > 0 && resizes.every(({ factor = 0 }) => factor > 1);
}
