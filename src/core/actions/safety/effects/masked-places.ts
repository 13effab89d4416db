// A masked value can be a credential. Under another key, or beside another host, it would reach someone else.

import type { Field } from '../../../evidence/changes/fields.ts';
import { parseLines } from '../../../evidence/settings/syntax.ts';
import { anyPlaceholder } from '../../masked-text.ts';
import { listNames } from './names.ts';

/** Where a masked value is. `place` stays the same under any edit that keeps its bytes, its key and its destination. */
interface MaskedPlace {
  placeholder: string;
  place: string;
}

/** Limits the work for a very long line. */
const maxContext = 1000;
/** Matches the characters beside a masked value that a program would read as a part of it. */
const attached = /^[^\s"'`,;:|(){}[\]<>=&@/?\\]*/;

/** Whether an edit leaves a masked value in a place where it was not before. Both versions must be masked alike. */
export function movesMaskedValue(before: ReadonlyMap<string, Field>, after: ReadonlyMap<string, Field>): boolean {
  const [old = [], updated = []] = [before, after].map((fields) => [...fields.values()].flatMap(listPlaces));
  const known = Map.groupBy(old, ({ placeholder }) => placeholder);
  return updated.some(({ placeholder, place }) => known.get(placeholder)?.every((item) => item.place !== place));
}

function listPlaces({ schema, name, text }: Field): MaskedPlace[] {
  if (text.search(anyPlaceholder) < 0) return [];
  const parsed = text.includes('\n') ? parseLines(text) : [];
  let next = 0;
  return text.split('\n').flatMap((line) => {
    const path = parsed[next]?.text === line ? parsed[next++]?.name : '';
    const matches = [...line.matchAll(anyPlaceholder)];
    const hosts = matches.length === 0 ? [] : listHosts(line);
    return matches.map(({ 0: placeholder, index }) => {
      const start = line.slice(Math.max(0, index - maxContext), index);
      const sides = [[...start].reverse().join(''), line.slice(index + placeholder.length)];
      const parts = [schema, name, path, findKey(start), hosts, sides.map((side) => attached.exec(side)?.[0])];
      return { placeholder, place: JSON.stringify(parts) };
    });
  });
}

const listHosts = (line: string): string[] =>
  listNames(line.replace(anyPlaceholder, ''))
    .filter(({ type }) => type === 'host' || type === 'domain')
    .map(({ text }) => text);

/** Returns the word before a value. The earlier items of a list, as in `bots=a|b|` or `["a", "`, are not its key. */
function findKey(start: string): string | undefined {
  const bracket = /\[[^[\]]*$/.exec(start)?.index;
  const list = /[|,] ?$/.test(start) ? /[\s=:"'(](?:[^\s=:"'(]|, )*$/.exec(start)?.index : undefined;
  return start
    .slice(0, bracket ?? list)
    .match(/[\w.-]+/g)
    ?.at(-1);
}
