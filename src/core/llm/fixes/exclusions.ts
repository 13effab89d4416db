// A denylist has the names of exactly those hosts and accounts that a target must not use, so it makes none of them known.

import { splitName } from '../../actions/safety/effects/assignments.ts';
import type { Field } from '../../evidence/changes/fields.ts';
import { parseLines } from '../../evidence/settings/syntax.ts';

/** Matches the words that negate a setting, after `splitName`. */
const negation =
  /\b(?:den(?:y|ied)|black ?(?:list|hole)|block(?:ed|list|ing)|reject|refuse|forbid|disallow|exclu[ds]|except|ignore|(?:block|ban|banned|drop|not)\b)/;
/** A host with its port and its path, or an AWS account. The key of an assignment is neither. */
const excludable =
  /(?<![\w.-])((?:[\w-]{1,63}\.){1,20}[\w-]{1,63}|\d{12})(?![\w.-]|\s?=)(?::\d+)?(\/[^\s"',;\]]{0,500})?/g;
/** Matches up to where the last option or assignment of a text starts. */
const earlierSettings = /^.*[\s,;{](?=--?[a-z]|["']?[\w.-]+["']?(?:=|:\s|(?<=["']):))/i;
const maxContext = 2000;

/** Returns the keys that lead to a field. The names of containers and other list elements are not among them. */
export const toPlace = ({ schema, name }: Pick<Field, 'schema' | 'name'>): string => `${schema} ${name}`;

/**
 * Replaces the names that a text excludes with one that reaches no other machine.
 *
 * @param place - See {@link toPlace}.
 * @param isSelected - Gets a key for each such name, which stays the same while the name stays in the same list.
 */
export function hideExclusions(text: string, place: string, isSelected = (_key: string) => true): string {
  const parsed = text.includes('\n') ? parseLines(text) : [];
  let next = 0;
  const lines = text.split('\n').map((line) => {
    const path = parsed[next]?.text === line ? (parsed[next++]?.name ?? '') : '';
    // The line's own key is among its words.
    const [, key = ''] = /^[\s"'-]*([\w.-]+)/.exec(line) ?? [];
    const parents = path.endsWith(key) ? path.slice(0, path.length - key.length) : path;
    if (!negation.test(splitName(`${place} ${parents} ${line}`))) return line;
    return line.replace(excludable, (match, host: string, rest = '', offset: number) => {
      const setting = line.slice(Math.max(0, offset - maxContext), offset).replace(earlierSettings, '');
      // The earlier items of a list can have any words in their names.
      const [, name = '', values = ''] = /^([\s"'-]*[\w.-]+["']?(?=\s*=|:\s|(?<=["']):))?(.*)$/s.exec(setting) ?? [];
      const isExcluded = negation.test(splitName(`${place} ${parents} ${name} ${values.replace(excludable, '')}`));
      const directive = parsed.length > 0 ? (/^\W*([\w-]+)\s/.exec(values)?.[1] ?? '') : '';
      const list = splitName(`${place} ${parents} ${name || directive}`);
      return isExcluded && isSelected(`${list} ${host}${rest}`) ? 'localhost' : match;
    });
  });
  return lines.join('\n');
}

/** Lists the keys of the names that a text excludes. */
export function listExclusions(text: string, place: string): string[] {
  const keys: string[] = [];
  hideExclusions(text, place, (key) => keys.push(key) > 0);
  return keys;
}
