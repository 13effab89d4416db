import { FieldIssues } from '../../src/contracts/common/errors.ts';
import { addPeriod, capitalize } from '../../src/text/text.ts';
import { ApiError, toApiError } from '../api/client.ts';
import type { Field } from './field.ts';

/** Turns a part of a path, such as `minSeverity` or an index, into words. */
const toWords = (key: string): string =>
  /^\d+$/.test(key) ? `entry ${Number(key) + 1}` : key.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Finds the field that a path leads to, and what the path selects within it. The most specific field is chosen. */
function findField(path: readonly string[], fields: readonly Field[]) {
  const matches = fields.flatMap((field) => {
    const keys = (field.path ?? field.name).split('.');
    const start = path.findIndex((_, index) => keys.every((key, offset) => path[index + offset] === key));
    return start < 0 ? [] : { field, start, length: keys.length, rest: path.slice(start + keys.length) };
  });
  return matches.sort((a, b) => b.length - a.length || a.start - b.start)[0];
}

/** Words the validation issues of an error with the labels of a form. `error` has those that belong to no field. */
export function placeIssues(error: Error | null, fields: readonly Field[]) {
  const messages = new Map<string, string>();
  const issues = error && FieldIssues.safeParse(toApiError(error).extra.issues).data;
  if (!issues) return { messages, error };
  const others: string[] = [];
  for (const { path, message } of issues) {
    const match = findField(path, fields);
    const place = (match?.rest ?? path).map(toWords).join(', ');
    if (match === undefined) others.push(`${capitalize(place || 'the input')}: ${message}`);
    else if (!messages.has(match.field.name))
      messages.set(match.field.name, addPeriod(`${match.field.label}${place && ` (${place})`}: ${message}`));
  }
  return { messages, error: others.length > 0 ? new ApiError(400, others.join('. '), 'Nothing was saved.') : null };
}
