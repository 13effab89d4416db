// Spends the room of a first request by relevance.
import { formatCount } from '../../../text/text.ts';
import type { ToolResult } from './reads/reader.ts';
import { joinLines } from './render.ts';

/** A part of the first request. Its lines are in order of importance. */
export interface Section extends ToolResult {
  /** How many characters it gets before any later section gets one. */
  share: number;
}

/** What the mark or ID, the space and the line break add to a line. */
const lineOverhead = 5;
/** A heading's overhead, and the line that says how much is left out. */
const sectionOverhead = 25;
/** Less of a section is not worth its heading. */
const minLength = 300;

/** Makes a section of some lines, if there are any. What exceeds `maxLength` is never shown. */
export const toSection = (
  type: Section['type'],
  from: string,
  lines: readonly string[],
  { share, maxLength = 2 * share, width }: { share: number; maxLength?: number; width?: number },
): Section[] => (lines.length === 0 ? [] : [{ type, from, text: joinLines(lines, maxLength, width), share }]);

/** Gives each result the same share. */
export const withShare = (results: readonly ToolResult[], share: number): Section[] =>
  results.map((result) => ({ ...result, share }));

/**
 * Cuts sections to about `budget` characters, as a model is shown them. Each gets its share in order, as long as there is
 * room. What is left then goes to those that were cut, in the same order.
 */
export function fitSections(sections: readonly Section[], budget: number): ToolResult[] {
  let room = budget;
  const parts = sections.map(({ share, text, ...result }) => ({ result, share, lines: text.split('\n'), count: 0 }));
  function extend(part: (typeof parts)[number], limit: number): void {
    let cost = part.count === 0 ? part.result.from.length + sectionOverhead : 0;
    let { count } = part;
    for (const { length } of part.lines.slice(count)) {
      const next = cost + length + lineOverhead;
      if (next > room || (count > 0 && next > limit)) break;
      [cost, count] = [next, count + 1];
    }
    const isStub = part.count === 0 && count < part.lines.length && cost < Math.min(minLength, part.share / 2);
    if (count === 0 || (isStub && room <= limit)) return;
    room -= cost;
    part.count = count;
  }
  for (const part of parts) extend(part, part.share + part.result.from.length + sectionOverhead);
  for (const part of parts) extend(part, room);
  return parts.flatMap(({ result, lines, count }) => {
    const omitted = count < lines.length ? [`(${formatCount(lines.length - count, 'more line')})`] : [];
    return count === 0 ? [] : { ...result, text: [...lines.slice(0, count), ...omitted].join('\n') };
  });
}
