// Records a change to a text as hunks, and finds those hunks again after the text has been edited further.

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
/** A context that leads similar places by this many lines still does so after a line on each side was edited. */
const safeMargin = 3;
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
  const hunks = edits.map((edit) => toHunk(newer, edit));
  return hunks.every((hunk) => hunk !== undefined) ? hunks : undefined;
}

/** Returns the hunk of an edit that resulted in `lines`, or undefined if it could not be reverted on its own. */
function toHunk(lines: readonly string[], edit: Edit<string>): Hunk | undefined {
  const context = selectContext(lines, edit);
  if (context === undefined) return undefined;
  const hunk = { before: edit.removed.join(''), after: edit.added.join(''), context };
  // A setting that only moved cannot be put back without removing it from its new place.
  return isRemovedSettingBack(lines, edit.start, hunk) ? undefined : hunk;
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
  let current: Edit<T> | undefined;
  let position = 0;
  for (const { added, removed, value } of parts) {
    if (added || removed) {
      // A removal and an addition with nothing unchanged between them are one edit.
      if (current === undefined) {
        current = { start: position, removed: [], added: [] };
        edits.push(current);
      }
      current[added ? 'added' : 'removed'] = value;
    } else {
      current = undefined;
    }
    if (!removed) position += value.length;
  }
  return edits;
}

/** Splits an edit that only gives adjacent settings new values, so that each of them can be reverted alone. */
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

/**
 * Selects the lines around an edit by which it can be found again. If its added lines also occur elsewhere, the context
 * records how many of its lines the most similar place shares.
 *
 * @returns Undefined if even the largest context does not tell the edit from such a place.
 */
function selectContext(lines: readonly string[], { start, added }: Edit<string>): Context | undefined {
  const end = start + added.length;
  const similarPlaces = findPlaces(lines, added).filter((place) => place !== start);
  let selected: Context | undefined;
  for (const size of contextSizes) {
    const context = {
      above: lines.slice(Math.max(0, start - size), start).join(''),
      below: lines.slice(end, end + size).join(''),
    };
    if (similarPlaces.length === 0) return context;
    const countMatches = createContextCounter(lines, context);
    const sharedLines = findMax(similarPlaces.map((place) => countMatches(place, place + added.length)));
    const margin = countMatches(start, end) - sharedLines;
    if (margin > 0) selected = { ...context, sharedLines };
    if (margin >= safeMargin) break;
  }
  return selected;
}

/** Returns the highest count. A long text has more places than `Math.max` takes arguments. */
const findMax = (counts: readonly number[]): number => counts.reduce((max, count) => Math.max(max, count), 0);

/** Compares two lines. The last line of a text gains a line break when another is appended, which is no difference. */
const isSameLine = (line: string | undefined, expected: string): boolean =>
  line === expected || (!expected.endsWith('\n') && line === `${expected}\n`);

/** Lists the indexes at which `wanted` starts. If it is empty, these are all positions before, between and after lines. */
function findPlaces(lines: readonly string[], wanted: readonly string[]): number[] {
  const places: number[] = [];
  for (let start = 0; start + wanted.length <= lines.length; start++)
    if (wanted.every((line, index) => isSameLine(lines[start + index], line))) places.push(start);
  return places;
}

/** Counts the lines of a context that match the text above the index `start` and from the index `end`. */
type ContextCounter = (start: number, end: number) => number;

/** Returns the counter of a context. An empty side stands for the start or end of the text, and counts as one line. */
function createContextCounter(lines: readonly string[], context: Context): ContextCounter {
  const [above, below] = [splitLines(context.above), splitLines(context.below)];
  const countFrom = (first: number, side: readonly string[]) =>
    side.reduce((count, line, index) => count + Number(isSameLine(lines[first + index], line)), 0);
  const countAbove = (start: number) =>
    above.length === 0 ? Number(start === 0) : countFrom(start - above.length, above);
  const countBelow = (end: number) => (below.length === 0 ? Number(end === lines.length) : countFrom(end, below));
  return (start, end) => countAbove(start) + countBelow(end);
}

/** Returns the count of a place at which the whole context matches. */
const countContextLines = ({ above, below }: Context): number =>
  Math.max(1, splitLines(above).length) + Math.max(1, splitLines(below).length);

/** The place in a text that fits a hunk best. */
interface Match {
  start: number;
  /** How many lines have since been added at this place. */
  gap: number;
  /** How many lines of the context match. */
  score: number;
  /** Whether another place with the same gap matches as well. */
  isTied: boolean;
}

/**
 * Finds a hunk in a text that may have been edited since.
 *
 * @returns The index of its first line, or undefined if it was edited again or cannot be told from a similar place.
 */
export function findHunk(lines: readonly string[], hunk: Hunk): number | undefined {
  const match = findBestMatch(lines, hunk);
  if (match === undefined || match.isTied || !hasEnoughContext(match, hunk)) return undefined;
  if (isContextElsewhere(lines, match, hunk)) return undefined;
  if (isRemovedLineBack(lines, match, hunk) || isRemovedSettingBack(lines, match.start, hunk)) return undefined;
  return match.start;
}

/** Whether a hunk only removed lines, so that nothing but its context shows where it is. */
const isRemoval = ({ after }: Hunk): boolean => after === '';

/** Finds the place with the hunk's lines and most of its context. Of equal matches, the one with the smallest gap wins. */
function findBestMatch(lines: readonly string[], hunk: Hunk): Match | undefined {
  const after = splitLines(hunk.after);
  const places = findPlaces(lines, after);
  const countMatches = createContextCounter(lines, hunk.context);
  const largestGap = isRemoval(hunk) ? maxGap : 0;
  let best: Match | undefined;
  for (let gap = 0; gap <= largestGap; gap++) {
    for (const start of places) {
      const score = countMatches(start, start + after.length + gap);
      if (best === undefined || score > best.score) best = { start, gap, score, isTied: false };
      else if (score === best.score && gap === best.gap) best.isTied = true;
    }
  }
  return best;
}

/** Whether a match beats every similar place that was known, and, for a removal, has at least half of the context. */
function hasEnoughContext({ score }: Match, hunk: Hunk): boolean {
  const { sharedLines } = hunk.context;
  if (sharedLines !== undefined && score <= sharedLines) return false;
  return !isRemoval(hunk) || score >= countContextLines(hunk.context) / 2;
}

/** Whether the whole context now surrounds other lines. The hunk was then edited again, and the match only looks like it. */
function isContextElsewhere(lines: readonly string[], match: Match, hunk: Hunk): boolean {
  const fullScore = countContextLines(hunk.context);
  if (match.score >= fullScore) return false;
  const countMatches = createContextCounter(lines, hunk.context);
  const { length } = splitLines(hunk.after);
  return lines.some((_, start) => countMatches(start, start + length) === fullScore);
}

/** Whether a line that the hunk removed is among those that have since been added in its place. */
function isRemovedLineBack(lines: readonly string[], { start, gap }: Match, hunk: Hunk): boolean {
  const addedSince = lines.slice(start, start + gap);
  return splitLines(hunk.before).some((line) => addedSince.includes(line));
}

/** Whether a setting that the hunk removed is set elsewhere in the same section, so that a revert would set it twice. */
function isRemovedSettingBack(lines: readonly string[], start: number, hunk: Hunk): boolean {
  const indent = getIndent(splitLines(hunk.before)[0] ?? '');
  const section = getSection(lines, start, indent);
  const present = collectSettingNames(section);
  const repeatable = collectRepeatableNames(section, hunk.context);
  return listRemovedNames(hunk, indent).some((name) => present.has(name) && !repeatable.has(name));
}

/** Lists the settings that a hunk removed from its own section. Nested settings and those of later sections are not in it. */
function listRemovedNames(hunk: Hunk, indent: number): string[] {
  const inSection = getSection(splitLines(hunk.before), 0, indent);
  const earlier = collectSettingNames(inSection.filter((line) => getIndent(line) === indent));
  const kept = collectSettingNames(splitLines(hunk.after));
  return [...earlier.difference(kept)];
}

/** Returns the settings that were already set next to a hunk. They may occur more than once, as `Environment=` does. */
function collectRepeatableNames(section: readonly string[], { above, below }: Context): Set<string> {
  const contextLines = new Set(splitLines(above + below).map((line) => line.trimEnd()));
  return collectSettingNames(section.filter((line) => contextLines.has(line.trimEnd())));
}

const collectSettingNames = (lines: readonly string[]): Set<string> =>
  new Set(lines.flatMap((line) => getSettingName(line) ?? []));

/** Returns the column at which the text of a line starts, or -1 if the line is blank. */
const getIndent = (line: string): number => line.search(/\S/);

/** Returns the lines of the section around an index, given the indentation of the section's settings. */
function getSection(lines: readonly string[], position: number, indent: number): string[] {
  const from = lines.findLastIndex((line, index) => index < position && startsSection(line, indent)) + 1;
  const to = lines.findIndex((line, index) => index >= position && startsSection(line, indent));
  return lines.slice(from, to < 0 ? undefined : to);
}

/** Whether a line is an INI header or an item of a YAML list, or is indented less than the settings of a section. */
function startsSection(line: string, indent: number): boolean {
  const isBlank = getIndent(line) < 0;
  return /^\s*(?:\[|- )/.test(line) || (!isBlank && getIndent(line) < indent);
}

/** Replaces the `after` lines of each hunk, found at `start`, with its `before` lines. */
export function revertHunks(lines: readonly string[], hunks: readonly (Hunk & { readonly start: number })[]): string {
  const result = [...lines];
  // Working from the end keeps the other indexes valid. At one index, a removal comes last, so its lines end up first.
  const lastFirst = hunks.toSorted((a, b) => b.start - a.start || b.after.length - a.after.length);
  for (const { start, before, after } of lastFirst)
    result.splice(start, splitLines(after).length, ...splitLines(before));
  // A line that was the last one may now be followed by others.
  return result.map((line, index) => (index < result.length - 1 && !line.endsWith('\n') ? `${line}\n` : line)).join('');
}
