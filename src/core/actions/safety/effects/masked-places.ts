// A masked value can be a credential. Under another key, or beside another host, it would reach someone else.

import { type Field, isPosition } from '../../../evidence/changes/fields.ts';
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

/** Whether a word is the name of a Service. */
export type ServiceTest = (word: string) => boolean;

/** Whether an edit leaves a masked value in a place where it was not before. Both versions must be masked alike. */
export function movesMaskedValue(
  before: ReadonlyMap<string, Field>,
  after: ReadonlyMap<string, Field>,
  isService: ServiceTest,
): boolean {
  const [old = [], updated = []] = [before, after].map((fields) =>
    [...fields.values()].flatMap((field) => listPlaces(field, isService)),
  );
  const known = Map.groupBy(old, ({ placeholder }) => placeholder);
  return updated.some(({ placeholder, place }) => known.get(placeholder)?.every((item) => item.place !== place));
}

function listPlaces({ path, name, text }: Field, isService: ServiceTest): MaskedPlace[] {
  if (text.search(anyPlaceholder) < 0) return [];
  // An element of a list can move, unless only its position says what it is.
  const hasKey = name.startsWith('-') || text.search(anyPlaceholder) > 0;
  const field = hasKey ? path.filter((part) => !isPosition(part)) : path;
  const parsed = text.includes('\n') ? parseLines(text) : [];
  // The flag before an argument is not its key if the argument is a flag itself.
  const owner = text.startsWith('-') ? '' : name;
  let next = 0;
  return text.split('\n').flatMap((line) => {
    const section = parsed[next]?.text === line ? parsed[next++]?.name : '';
    const matches = [...line.matchAll(anyPlaceholder)];
    const hosts = matches.length === 0 ? [] : listHosts(line, isService);
    return matches.map(({ 0: placeholder, index }) => {
      const start = line.slice(Math.max(0, index - maxContext), index);
      const sides = [[...start].reverse().join(''), line.slice(index + placeholder.length)];
      const parts = [
        field,
        owner,
        section,
        listParents(start),
        findKey(start),
        hosts,
        sides.map((side) => attached.exec(side)?.[0]),
      ];
      return { placeholder, place: JSON.stringify(parts) };
    });
  });
}

/** Matches a word that is neither a key nor a segment of a path. */
const valueWord = /(?<![\w./-])[a-z][\w.-]*(?![\w.=-])/gi;

/** Any syntax can have the name of a Service, as `-h db` and `Data Source=db` do. */
function listHosts(line: string, isService: ServiceTest): string[] {
  const rest = line.replace(anyPlaceholder, '');
  const hosts = listNames(rest).filter(({ type }) => type === 'host' || type === 'domain');
  return [...hosts.map(({ text }) => text), ...(rest.toLowerCase().match(valueWord) ?? []).filter(isService)];
}

/** Lists the keys of the braces that are open at the end of a text, such as `store` in `{"store":{"gate":`. */
function listParents(start: string): string[] {
  const parents: string[] = [];
  for (const [token, key = ''] of start.matchAll(/(?:(?<![\w.-])([\w.-]+)["']?[ :=[]*)?\{|\}/g)) {
    if (token === '}') parents.pop();
    else parents.push(key);
  }
  return parents;
}

/** Returns the word before a value. The earlier items of a list, as in `bots=a|b|` or `["a", "`, are not its key. */
function findKey(start: string): string | undefined {
  const bracket = /\[[^[\]]*$/.exec(start)?.index;
  const list = /[|,] ?$/.test(start) ? /[\s=:"'(](?:[^\s=:"'(]|, )*$/.exec(start)?.index : undefined;
  return start
    .slice(0, bracket ?? list)
    .match(/[\w.-]+/g)
    ?.at(-1);
}
