// Edits what is written out in a file of a chart. Only rendering shows whether it is the right one.
import { diffArrays } from 'diff';
import type { Json } from '../../../../../contracts/common/json.ts';
import type { SourceChange, SourceEdit } from '../../../../../contracts/gitops/source.ts';
import { isJsonEqual } from '../../../../platform/common/json.ts';
import { isSourceOf, readField } from '../../../source-changes.ts';
import { parseYaml, setYamlValue } from '../yaml.ts';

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
  return edited !== undefined && keepsActions(file, edited) ? edited : undefined;
}

const action = /\{\{.*?(?:\}\}|$)/gs;
const actionMark = 'mendgateAction';

/** Helm would run new text in an action, which can do more in a cluster than a rendering shows. */
const keepsActions = (file: string, edited: string): boolean =>
  isJsonEqual([...(file.match(action) ?? [])], [...(edited.match(action) ?? [])]);

/** Sets, adds or removes any field in a template that is YAML apart from its actions, and defines the object once. */
export function setTemplateField(file: string, object: SourceEdit['object'], change: SourceChange): string | undefined {
  const { path, before, after } = change;
  if (JSON.stringify([file, change]).includes(actionMark)) return undefined;
  const actions: string[] = [];
  // An action that starts its line becomes a comment, and any other a word.
  const masked = file
    .replace(action, (text) => `${actionMark}${actions.push(text) - 1}_`)
    .replace(new RegExp(`^( *)(?=${actionMark})`, 'gm'), `$1#${actionMark}`);
  const element = path.slice(0, path.slice(0, -1).findLastIndex((part) => typeof part !== 'string') + 1);
  function isTarget(document: Json): boolean {
    const [name, value] = [String(readField(document, ['metadata', 'name'])), readField(document, path)];
    const isObject =
      readField(document, ['kind']) === object.kind && (name === object.name || name.includes(actionMark));
    const hasValue = value === undefined ? before === undefined : before !== undefined && isSourceOf(value, before);
    return isObject && hasValue && readField(document, element) !== undefined;
  }
  try {
    const [index, other] = parseYaml(masked, 'the template').flatMap((item, at) => (isTarget(item) ? at : []));
    if (index === undefined || other !== undefined) return undefined;
    const edited = setYamlValue(masked, index, path, after)
      .replace(new RegExp(`#${actionMark}(?=${actionMark})`, 'g'), '')
      .replace(new RegExp(String.raw`${actionMark}(\d+)_`, 'g'), (_, position) => actions[Number(position)] ?? '');
    return keepsActions(file, edited) ? edited : undefined;
  } catch {
    // Many templates are YAML only once they are rendered.
    return undefined;
  }
}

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
