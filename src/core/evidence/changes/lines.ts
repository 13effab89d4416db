import { diffArrays } from 'diff';
import type { FieldDiff } from '../../../contracts/changes/change.ts';

type Context = NonNullable<FieldDiff['context']>;

/** Adjacent lines of a text that a change replaced, added or removed. */
export interface Hunk {
  readonly before: string;
  readonly after: string;
  readonly context: Context;
}

/** A text with more edited lines is compared as a whole, which bounds the time that it takes. */
const maxEditedLines = 200;
/** Each hunk is searched for in the whole text. */
const maxSearchedLines = 200_000;
/** Lines of context on each side. The first size that tells a hunk from similar places is used. */
const contextSizes = [3, 12];
/** How many lines may have been added where a change removed some. */
const maxGap = 8;

/** Splits a text into lines that keep their line breaks. */
export const splitLines = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

/** Returns the `name=` or `name:` that a line or argument starts with, including its indentation. */
export const getSettingName = (line: string): string | undefined => /^\s{0,80}[\w"'./-]{1,200} ?[=:]/.exec(line)?.[0];

/** Lists the hunks that turn one text into another, or undefined if the texts must be compared as a whole. */
export function diffLines(before: string, after: string): Hunk[] | undefined {
  const [older, newer] = [splitLines(before), splitLines(after)];
  if (older.length < 2 && newer.length < 2) return undefined;
  const edits = listEdits(older, newer, (a, b) => a === b)?.flatMap(splitBySetting);
  if (edits === undefined || edits.length * newer.length > maxSearchedLines) return undefined;
  const hunks = edits.map(({ start, removed, added }) => {
    const context = findContext(newer, start, added);
    const hunk = context && { before: removed.join(''), after: added.join(''), context };
    // A setting that only moved cannot be put back without removing it from its new place.
    return hunk && !isSetAgain(newer, start, [], hunk) ? hunk : undefined;
  });
  return hunks.every((hunk) => hunk !== undefined) ? hunks : undefined;
}

/** Adjacent items that differ between two lists. `start` is their position in the newer list. */
export interface Edit<T> {
  readonly start: number;
  removed: T[];
  added: T[];
}

/** Lists the edits that turn one list into another, or undefined if there are too many. */
export function listEdits<T>(older: T[], newer: T[], comparator: (a: T, b: T) => boolean): Edit<T>[] | undefined {
  const parts = diffArrays(older, newer, { comparator, maxEditLength: maxEditedLines });
  if (parts === undefined) return undefined;
  const edits: Edit<T>[] = [];
  let open: Edit<T> | undefined;
  let start = 0;
  for (const { added, removed, value } of parts) {
    if (!added && !removed) open = undefined;
    else {
      if (open === undefined) {
        open = { start, removed: [], added: [] };
        edits.push(open);
      }
      open[added ? 'added' : 'removed'] = value;
    }
    if (!removed) start += value.length;
  }
  return edits;
}

/** New values for adjacent settings are separate differences. */
function splitBySetting(edit: Edit<string>): Edit<string>[] {
  const { start, removed, added } = edit;
  const hasSameName = (line: string, index: number) =>
    getSettingName(line) !== undefined && getSettingName(line) === getSettingName(removed[index] ?? '');
  if (removed.length !== added.length || !added.every(hasSameName)) return [edit];
  return added.map((line, index) => ({
    start: start + index,
    removed: removed.slice(index, index + 1),
    added: [line],
  }));
}

function findContext(lines: readonly string[], start: number, added: readonly string[]): Context | undefined {
  const end = start + added.length;
  const others = findPlaces(lines, added).filter((place) => place !== start);
  let found: Context | undefined;
  for (const size of contextSizes) {
    const above = lines.slice(Math.max(0, start - size), start).join('');
    const context = { above, below: lines.slice(end, end + size).join('') };
    if (others.length === 0) return context;
    const count = createContextCounter(lines, context);
    const sharedLines = others.reduce((most, place) => Math.max(most, count(place, place + added.length)), 0);
    const margin = count(start, end) - sharedLines;
    if (margin > 0) found = { ...context, sharedLines };
    // With this margin, the hunk is still found after the lines on both sides were edited.
    if (margin > 2) break;
  }
  return found;
}

/** The last line of a text gains a line break when another is appended. */
const isSameLine = (line: string | undefined, expected: string): boolean =>
  line === expected || (!expected.endsWith('\n') && line === `${expected}\n`);

function findPlaces(lines: readonly string[], wanted: readonly string[]): number[] {
  const places: number[] = [];
  for (let start = 0; start + wanted.length <= lines.length; start++)
    if (wanted.every((line, index) => isSameLine(lines[start + index], line))) places.push(start);
  return places;
}

/** Returns a function that counts the lines of a context around a range. The start or end of the text counts as one. */
function createContextCounter(lines: readonly string[], context: Context) {
  const [above, below] = [splitLines(context.above), splitLines(context.below)];
  const countFrom = (first: number, side: readonly string[]) =>
    side.reduce((count, line, index) => count + Number(isSameLine(lines[first + index], line)), 0);
  return (start: number, end: number): number =>
    (above.length === 0 ? Number(start === 0) : countFrom(start - above.length, above)) +
    (below.length === 0 ? Number(end === lines.length) : countFrom(end, below));
}

/**
 * Finds a hunk in a text that may have been edited since.
 *
 * @returns The index of its first line, or undefined if it was edited again or cannot be told from a similar place.
 */
export function findHunk(lines: readonly string[], hunk: Hunk): number | undefined {
  const { context } = hunk;
  const after = splitLines(hunk.after);
  const count = createContextCounter(lines, context);
  const size = Math.max(1, splitLines(context.above).length) + Math.max(1, splitLines(context.below).length);
  const least = Math.max((context.sharedLines ?? -1) + 1, after.length === 0 ? size / 2 : 0);
  const places = findPlaces(lines, after);
  let best: { start: number; gap: number; score: number; isTied: boolean } | undefined;
  for (let gap = 0; gap <= (after.length === 0 ? maxGap : 0); gap++)
    for (const start of places) {
      const score = count(start, start + after.length + gap);
      if (score > (best?.score ?? -1)) best = { start, gap, score, isTied: false };
      else if (score === best?.score && gap === best.gap) best.isTied = true;
    }
  if (best === undefined || best.isTied || best.score < least) return undefined;
  // The context now surrounds other lines, so these only look like the hunk.
  if (best.score < size && lines.some((_, start) => count(start, start + after.length) === size)) return undefined;
  const inGap = lines.slice(best.start, best.start + best.gap);
  return isSetAgain(lines, best.start, inGap, hunk) ? undefined : best.start;
}

/** Whether a line that the change removed is back, or its setting has a new value in the same section. */
function isSetAgain(lines: readonly string[], start: number, inGap: readonly string[], hunk: Hunk): boolean {
  const before = splitLines(hunk.before);
  const kept = new Set(splitLines(hunk.after).map(getSettingName));
  if (before.some((line) => inGap.includes(line))) return true;
  const [first = ''] = before;
  const indent = first.search(/\S/);
  const opensSection = (line: string) => /^\s*(?:\[|- )/.test(line) || (/\S/.test(line) && line.search(/\S/) < indent);
  // Settings after the start of another section are not in this one.
  const own = before.slice(0, (before.findIndex(opensSection) + 1 || before.length + 1) - 1);
  const names = new Set(own.filter((line) => line.search(/\S/) === indent).map(getSettingName));
  const from = lines.findLastIndex((line, index) => index < start && opensSection(line)) + 1;
  const to = lines.findIndex((line, index) => index >= start && opensSection(line));
  const known = new Set(splitLines(hunk.context.above + hunk.context.below).map((line) => line.trimEnd()));
  const section = lines.slice(from, to < 0 ? undefined : to);
  // A setting that may be repeated, such as `Environment=`, already was next to the hunk.
  const repeated = new Set(section.filter((line) => known.has(line.trimEnd())).map(getSettingName));
  return section.some((line) => {
    const name = getSettingName(line);
    return name !== undefined && names.has(name) && !kept.has(name) && !repeated.has(name);
  });
}

/** Replaces the `after` lines of each hunk, found at `start`, with its `before` lines. */
export function revertHunks(lines: readonly string[], hunks: readonly (Hunk & { readonly start: number })[]): string {
  const result = [...lines];
  for (const { start, before, after } of hunks.toSorted((a, b) => b.start - a.start || b.after.length - a.after.length))
    result.splice(start, splitLines(after).length, ...splitLines(before));
  return result.map((line, index) => (index < result.length - 1 && !line.endsWith('\n') ? `${line}\n` : line)).join('');
}
