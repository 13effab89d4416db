import { mergeSpans, replaceSpans } from '../../../../text/spans.ts';
import { findNames } from './names.ts';
import { findArguments, findFieldValues, findItems } from './payloads.ts';
import { findOpaqueValues, findPossibleCredentials, findUserInfo } from './values.ts';

const finders = [findFieldValues, findItems, findArguments, findOpaqueValues, findPossibleCredentials];

/**
 * Replaces the data in a line of text with ellipses, and keeps what states the failure.
 *
 * Masking hides what it recognizes as a secret, and no list of forms is complete. A message leaves Mendgate's access
 * control, so a value that can be a key, or that is printed among credentials or settings, is kept only if its form, its
 * label or its place in the sentence shows that it is evidence.
 *
 * @param line - Redacted text of at most a few thousand characters.
 */
export function withholdData(line: string): string {
  const names = findNames(line);
  const data = finders
    .flatMap((find) => [...find(line)])
    .filter(([start, end]) => !names.some(([from, to]) => from <= start && end <= to));
  const spans = [...data, ...findUserInfo(line)].filter(([start, end]) => start < end);
  return replaceSpans(line, mergeSpans(spans), () => '…');
}
