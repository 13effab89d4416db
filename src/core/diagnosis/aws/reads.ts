// What all reads of AWS have in common: their periods, their masking, and that a failure is an evidence gap.

import type { AwsEvent, AwsEvidence, TimeRange } from '../../../contracts/aws/evidence.ts';
import { rethrowPostponed, toMendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, toMillis } from '../../../contracts/common/time.ts';
import { normalizeLine } from '../../../text/text.ts';
import { shortenError } from '../../evidence/logs/quote.ts';
import { maskText } from '../../platform/common/masking.ts';
import type { AwsReader } from '../../platform/ports/aws.ts';

/** The account that is read, the evidence that the reads add to, and their time. */
export interface Reading {
  account: AwsReader;
  evidence: AwsEvidence;
  at: Instant;
  /** Set to read the signals that only the verdict on a release needs. */
  isForRelease?: boolean;
}

const limits = { events: 40, otherPatterns: 30, messageLength: 600, traceLength: 20_000 };
const lookbackSeconds = { metrics: 3 * 3600, logs: 900 };

/** Returns the period for which one type of evidence is read. */
export const getRange = (type: keyof typeof lookbackSeconds, at: Instant): TimeRange => ({
  from: addSeconds(at, -lookbackSeconds[type]),
  to: at,
});

/**
 * Awaits a read. If it fails, records an evidence gap with its remedy and returns undefined.
 *
 * @throws PostponedError if the read has to wait for an API quota.
 */
export async function attempt<T>(
  { gaps }: Pick<AwsEvidence, 'gaps'>,
  source: string,
  read: Promise<T>,
): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    rethrowPostponed(error);
    const { message, hint } = toMendgateError(error);
    gaps.push({ source, reason: sanitize(`${message}. ${hint}`) });
    return undefined;
  }
}

/** Redacts and shortens a text. More is redacted than kept, because a cut could separate a secret from what identifies it. */
export const sanitize = (text: string): string =>
  normalizeLine(maskText(text.slice(0, 8 * limits.messageLength)), limits.messageLength);

const stackFrame = /[\r\n][ \t\u00a0]{1,20}at [^\r\n]*/g;
/** Python prints a heading before its first frame, and the source code below each frame. */
const pythonFrame =
  /(?:[\r\n]Traceback \(most recent call last\):\r?)?[\r\n][ \t\u00a0]{1,20}File "[^\r\n]*(?:[\r\n]{1,2}[ \u00a0]{4}[^\r\n]*){0,20}/g;

/** A long message loses its stack frames, and then the parts that are least likely to state its reason. */
function sanitizeMessage(message: string): string {
  const text =
    message.length > limits.messageLength ? message.replace(stackFrame, '').replace(pythonFrame, '') : message;
  // The end is kept only if the whole text can be redacted. The fields of a JSON record can still be read without its end.
  if (text.length > limits.traceLength || (text === message && text.includes('{"'))) return sanitize(text);
  return shortenError(normalizeLine(maskText(text), limits.traceLength), limits.messageLength);
}

/**
 * Returns the newest distinct events, redacted and shortened. The others are folded into the newest and the oldest of each
 * pattern, so that a flood hides neither a rare pattern nor its own start.
 */
export function sanitizeEvents(events: readonly AwsEvent[] = []): AwsEvent[] {
  const byTime = (a: AwsEvent, b: AwsEvent) => toMillis(b.at) - toMillis(a.at);
  const sorted = [...new Map(events.map((event) => [JSON.stringify(event), event])).values()].sort(byTime);
  const patterns = Map.groupBy(sorted.slice(limits.events), ({ message }) =>
    message.slice(0, limits.messageLength).replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '' : word)),
  );
  const folded = [...patterns.values()].slice(0, limits.otherPatterns).flatMap(([newest, ...older]) => {
    const oldest = older.at(-1);
    return [newest ?? [], oldest ? { ...oldest, ...(older.length > 1 && { count: older.length }) } : []].flat();
  });
  return [...sorted.slice(0, limits.events), ...folded.sort(byTime)].map(({ message, ...event }) => ({
    ...event,
    message: sanitizeMessage(message),
  }));
}

/** Records that some items were over a limit. */
export function reportOmitted({ gaps }: Pick<AwsEvidence, 'gaps'>, source: string, count: number): void {
  if (count > 0) gaps.push({ source, reason: `${count} more were not examined` });
}
