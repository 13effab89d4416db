// Mistakes in values and text. They depend on a value's form, and never on what the field means.
import type { Random } from '../random.ts';

function misspell(text: string, random: Random): string {
  const positions = [...text.matchAll(/[a-z]/gi)].map(({ index }) => index);
  if (positions.length === 0) return `${text}x`;
  const at = random.pick(positions);
  const [head, letter, tail] = [text.slice(0, at), text.charAt(at), text.slice(at + 1)];
  return random.pick([head + tail, head + letter + letter + tail, `${text}-v2`]);
}

/** Returns another number: zero, one, the next one, or one that is off by a factor of ten. */
export function mutateNumber(value: number, random: Random): number {
  return random.pick([0, 1, value + 1, Math.floor(value / 10), value * 10].filter((other) => other !== value));
}

/** A large request must not fit on any node, because it would take capacity from the other cases. */
function mutateQuantity(amount: number, unit: string, random: Random): string {
  const tooLarge = unit === 'm' ? `${amount}k` : `${amount}Ti`;
  return random.pick([...[2, 4, 16].map((divisor) => `${Math.ceil(amount / divisor)}${unit}`), tooLarge]);
}

/**
 * Returns a plausible wrong version of a string.
 *
 * @param others - Values that it could be confused with.
 */
export function mutateString(value: string, others: readonly string[], random: Random): string {
  const [, amount, unit] = /^(\d+)(m|Mi|Gi)$/.exec(value) ?? [];
  if (amount && unit) return mutateQuantity(Number(amount), unit, random);
  const numbers = [...value.matchAll(/\d+/g)];
  if (numbers.length > 0 && random.chance(0.6)) {
    const { 0: digits, index } = random.pick(numbers);
    return value.slice(0, index) + mutateNumber(Number(digits), random) + value.slice(index + digits.length);
  }
  const alternatives = others.filter((other) => other !== value);
  if (alternatives.length > 0 && random.chance(0.4)) return random.pick(alternatives);
  return random.chance(0.1) ? '' : misspell(value, random);
}

/** Deletes one line of a file, or changes one word or number in it. */
export function editLine(text: string, random: Random): { text: string; summary: string } {
  const lines = text.split('\n');
  const [index, line] = random.pick([...lines.entries()].filter(([, content]) => /\w/.test(content)));
  if (random.chance(0.25)) return { text: lines.toSpliced(index, 1).join('\n'), summary: `delete "${line.trim()}"` };
  // Later words are more often values, whose mistakes a parser does not catch.
  const words = [...line.matchAll(/\w+/g)];
  const { 0: word, index: at } = random.pick(words.flatMap((match, position) => Array(position + 1).fill(match)));
  const edited =
    line.slice(0, at) + mutateString(word, text.match(/\w+/g) ?? [], random) + line.slice(at + word.length);
  return { text: lines.with(index, edited).join('\n'), summary: `"${line.trim()}" becomes "${edited.trim()}"` };
}
