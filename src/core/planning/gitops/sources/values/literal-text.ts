// Edits a text or a list that is written out in a file of a chart. Only rendering shows whether it is the right one.
import { diffArrays } from 'diff';
import type { Json } from '../../../../../contracts/common/json.ts';
import type { SourceChange } from '../../../../../contracts/gitops/source.ts';
import { isJsonEqual } from '../../../../platform/common/json.ts';

/** `margin` is how many lines on each side can tell equal lines apart. */
const limits = { changedLines: 200, margin: 5 };

/** Lines or items that replace those of the old value from `start` to `end`. */
interface Hunk {
  start: number;
  end: number;
  added: string[];
}

/** How the parts of a value stand in a file, one on each line. */
interface Layout {
  /** Matches what can come before a part. */
  prefix: RegExp;
  /** Lists the ways to write a part. The first is right for any. */
  spell(part: string): [string, ...string[]];
}

const textLayout: Layout = { prefix: /^\s*$/, spell: (line) => [line] };
const listLayout: Layout = { prefix: /^ *- +$/, spell: (item) => [JSON.stringify(item), `'${item}'`, item] };

/** Makes a change in a file. Returns undefined unless each changed line or item stands there once. */
export function replaceText(file: string, change: SourceChange): string | undefined {
  const [before, after] = [listParts(change.before), listParts(change.after)];
  if (before === undefined || after === undefined) return undefined;
  const layout = Array.isArray(change.before) ? listLayout : textLayout;
  let edited: string | undefined;
  // From the end, so that the lines before a hunk are still the old ones.
  for (const hunk of listHunks(before, after).reverse()) {
    const text: string = edited ?? file;
    edited = replaceLines(text, before, hunk, layout) ?? replaceWithinLine(text, before, hunk);
    if (edited === undefined) return undefined;
    before.splice(hunk.start, hunk.end - hunk.start, ...hunk.added);
  }
  // Helm would run new text in an action, which can do more in a cluster than a rendering shows.
  return edited !== undefined && isJsonEqual(listActions(file), listActions(edited)) ? edited : undefined;
}

const listActions = (template: string): string[] => template.match(/\{\{.*?(?:\}\}|$)/gs) ?? [];

function listParts(value: Json | undefined): string[] | undefined {
  if (typeof value === 'string') return value.replace(/\n$/, '').split('\n');
  return Array.isArray(value) && value.every((item) => typeof item === 'string') ? [...value] : undefined;
}

function listHunks(before: string[], after: string[]): Hunk[] {
  const hunks: Hunk[] = [];
  let position = 0;
  for (const { added, removed, value } of diffArrays(before, after, { maxEditLength: limits.changedLines }) ?? []) {
    const start = position;
    if (!added) position += value.length;
    if (!added && !removed) continue;
    const previous = hunks.at(-1)?.end === start ? hunks.pop() : undefined;
    const lines = [...(previous?.added ?? []), ...(added ? value : [])];
    hunks.push({ start: previous?.start ?? start, end: position, added: lines });
  }
  return hunks;
}

/** Replaces whole lines, and indents the new ones like those around them. */
function replaceLines(file: string, parts: readonly string[], hunk: Hunk, layout: Layout): string | undefined {
  const lines = file.split('\n');
  for (let margin = 0; margin <= limits.margin; margin++) {
    const first = Math.max(0, hunk.start - margin);
    const wanted = parts.slice(first, hunk.end + margin);
    const anchor = wanted.findIndex((part) => part.trim() !== '');
    if (anchor === -1) continue;
    const readPrefixes = (from: number) => wanted.map((part, index) => readPrefix(lines[from + index], part, layout));
    const [found, other] = [...lines.keys()].filter((from) => !readPrefixes(from).includes(undefined));
    if (found === undefined) return undefined;
    if (other !== undefined) continue;
    const prefix = readPrefixes(found)[anchor];
    const added = hunk.added.map((part) => layout.spell(part)[0]).map((text) => text && prefix + text);
    return lines.toSpliced(found + hunk.start - first, hunk.end - hunk.start, ...added).join('\n');
  }
  return undefined;
}

/** Returns what stands before a part, if the line has nothing else. */
const readPrefix = (line: string | undefined, part: string, layout: Layout): string | undefined =>
  layout
    .spell(part)
    .flatMap((text) => (line?.endsWith(text) ? line.slice(0, line.length - text.length) : []))
    .find((prefix) => layout.prefix.test(prefix));

/** Replaces one part that shares its line, as in a quoted text or a list in brackets. */
function replaceWithinLine(file: string, parts: readonly string[], { start, end, added }: Hunk): string | undefined {
  const [old, updated] = [parts[start], added[0]];
  if (!old || updated === undefined || end - start !== 1 || added.length !== 1) return undefined;
  const pattern = new RegExp(String.raw`(?<=[:,[-] +["']?|["']|\\n)${RegExp.escape(old)}(?=["',\]]|\\n|$)`, 'gm');
  return file.match(pattern)?.length === 1 ? file.replace(pattern, () => updated) : undefined;
}
