import { diffArrays } from 'diff';
import { isRecord, tryParseJson } from '../../src/contracts/common/json.ts';

/** The three versions of a value that two users have edited at the same time. */
export interface Versions<T> {
  base: T;
  mine: T;
  theirs: T;
}

/** Replaces the items of the base from `start` up to `end`. */
interface Hunk<T> {
  start: number;
  end: number;
  items: T[];
}

const isEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

function listHunks<T>(base: readonly T[], edited: readonly T[]): Hunk<T>[] {
  const hunks: Hunk<T>[] = [];
  let position = 0;
  for (const { added, removed, value } of diffArrays([...base], [...edited], { comparator: isEqual })) {
    const start = position;
    if (!added) position += value.length;
    if (!added && !removed) continue;
    if (hunks.at(-1)?.end !== start) hunks.push({ start, end: start, items: [] });
    const hunk = hunks.at(-1) as Hunk<T>;
    hunk.end = position;
    if (added) hunk.items.push(...value);
  }
  // Items that were removed, or replaced one for one, are separate changes, so that a conflict affects only one of them.
  return hunks.flatMap(({ start, end, items }) =>
    items.length === 0 || items.length === end - start
      ? base.slice(start, end).map((_, index) => ({
          start: start + index,
          end: start + index + 1,
          items: items.slice(index, index + 1),
        }))
      : { start, end, items },
  );
}

/** Applies both users' changes to a list. Where they overlap, mine are kept. */
function mergeLists<T>({ base, mine, theirs }: Versions<readonly T[]>, mergeItem: (item: Versions<T>) => T): T[] {
  const own = listHunks(base, mine);
  const isSingle = ({ start, end, items }: Hunk<T>) => end - start === 1 && items.length === 1;
  const others = listHunks(base, theirs).filter((other) => {
    const rival = own.find((hunk) => (hunk.start < other.end && other.start < hunk.end) || isEqual(hunk, other));
    if (rival && isSingle(rival) && isSingle(other))
      rival.items = [
        mergeItem({ base: base[rival.start], mine: rival.items[0], theirs: other.items[0] } as Versions<T>),
      ];
    return rival === undefined;
  });
  return [...own, ...others]
    .sort((a, b) => b.start - a.start || b.end - a.end)
    .reduce((list, { start, end, items }) => list.toSpliced(start, end - start, ...items), [...base]);
}

/** Merges text line by line. */
export function mergeLines({ base, mine, theirs }: Versions<string>): string {
  const lines = { base: base.split('\n'), mine: mine.split('\n'), theirs: theirs.split('\n') };
  return mergeLists(lines, (line) => line.mine).join('\n');
}

/** Merges lists of checked values, which are separated by commas. */
export function mergeChoices(versions: Versions<string>): string {
  const [base = [], mine = [], theirs = []] = [versions.base, versions.mine, versions.theirs].map((text) =>
    text.split(',').filter(Boolean),
  );
  const isKept = (value: string) => !base.includes(value) || (mine.includes(value) && theirs.includes(value));
  return [...new Set([...mine, ...theirs])].filter(isKept).join();
}

/** Merges JSON documents field by field, whatever their layout is. */
export function mergeJson({ base, mine, theirs }: Versions<string>): string {
  const edited = tryParseJson(mine);
  if (edited === undefined) return mergeLines({ base, mine, theirs });
  const merged = mergeValues({ base: JSON.parse(base), mine: edited, theirs: JSON.parse(theirs) });
  return JSON.stringify(merged, null, 2);
}

function mergeValues({ base, mine, theirs }: Versions<unknown>): unknown {
  if (isEqual(base, mine)) return theirs;
  if (Array.isArray(base) && Array.isArray(mine) && Array.isArray(theirs))
    return mergeLists<unknown>({ base, mine, theirs }, mergeValues);
  if (!isRecord(mine) || !isRecord(theirs)) return mine;
  const earlier = isRecord(base) ? base : {};
  return Object.fromEntries(
    Object.keys({ ...mine, ...theirs }).map((key) => [
      key,
      mergeValues({ base: earlier[key], mine: mine[key], theirs: theirs[key] }),
    ]),
  );
}
