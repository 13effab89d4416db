// Shortens an error message without losing its decisive part.

import { compileTrustedPattern } from '../../../text/text.ts';
import { orderedSignatures } from './signatures/registry.ts';

const gap = ' … ';
/** What a known error is about, such as a file, a user or an action, is named within this distance of its phrase. */
const operandChars = 40;
/** Bounds the work for a huge line. */
const maxSearchedChars = 4000;
/** The part of an ARN before the name of its resource. */
const arnPrefix = /\barn:aws[\w-]{0,20}:[\w-]{1,40}:[\w-]{0,30}:\d{12}:/g;

/** The part of a message that gets more room. A wrapped error ends with its cause, but a log line often ends with details. */
type Emphasis = 'start' | 'end';

/** Shortens a message for a reader to at most `maxLength` characters. ARNs lose their prefixes before any word is left out. */
export const shortenQuote = (text: string, maxLength: number, emphasis?: Emphasis): string =>
  cutAroundReason(text.length > maxLength ? text.replace(arnPrefix, '') : text, maxLength, emphasis);

/** A clause that only says which operation has failed. The next clause says why. */
const wrapper = /\b(?:failed|unable to|could not|cannot|error)\b/i;

/**
 * Shortens a wrapped error, such as `StartError: failed to create task: failed to start process: no such file`, to its
 * subject, the innermost operation and the reason. A small screen shows only the start of a text, so the layers in
 * between are left out even if some would fit. Any other message is shortened as by `shortenQuote`.
 */
export function shortenWrappedError(text: string, maxLength: number): string {
  const clauses = text.length > maxLength && text.length <= maxSearchedChars ? text.split(': ') : [];
  const innermost = clauses.slice(0, -1).findLastIndex((clause) => wrapper.test(clause));
  const short = `${clauses[0]}:${gap}${clauses.slice(innermost).join(': ')}`;
  const isComplete = innermost > 1 && findSignature(text)?.test(short) !== false;
  return shortenQuote(isComplete && short.length <= maxLength ? short : text, maxLength);
}

/** Cuts a message to at most `maxLength` characters. Its middle is left out, apart from a known error that is stated there. */
export function cutAroundReason(text: string, maxLength: number, emphasis: Emphasis = 'end'): string {
  if (text.length <= maxLength) return text.toWellFormed();
  const room = maxLength - 2 * gap.length;
  const join = (...parts: string[]) => parts.join(gap).toWellFormed();
  const head = (length: number) => dropLastWord(text.slice(0, length));
  const tail = (length: number) => dropFirstWord(text.slice(-length));
  const keepEnds = (headLength: number) => join(head(headLength), tail(room - headLength));
  const usual = Math.floor((emphasis === 'start' ? 2 * room : room) / 3);
  const reason = findReason(text, usual, text.length - (room - usual));
  if (reason === undefined) return keepEnds(usual);
  const quarter = Math.floor(room / 4);
  const start = reason - Math.min(operandChars, Math.floor(quarter / 2));
  if (start <= quarter) return keepEnds(3 * quarter);
  if (start >= text.length - 3 * quarter) return keepEnds(quarter);
  return join(head(quarter), dropFirstWord(dropLastWord(text.slice(start, start + 2 * quarter))), tail(quarter));
}

const dropFirstWord = (text: string): string => text.replace(/^\S{0,30}\s/, '');
const dropLastWord = (text: string): string => text.replace(/\s\S{0,30}$/, '');

const findSignature = (text: string) => orderedSignatures.find(({ regex }) => regex.test(text))?.regex;

/** Returns where the most specific known error of a text is stated, if a cut between two positions would damage it. */
function findReason(text: string, from: number, to: number): number | undefined {
  const searched = text.slice(0, maxSearchedChars);
  const regex = findSignature(searched);
  const matches = regex ? [...searched.matchAll(compileTrustedPattern(regex.source, `${regex.flags}g`))] : [];
  return matches.find(({ index, 0: phrase }) => index < to && index + phrase.length + operandChars > from)?.index;
}
