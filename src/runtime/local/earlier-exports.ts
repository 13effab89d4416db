// Users report a misdiagnosis with an exported incident, so the exports of earlier versions must still replay.

import * as z from 'zod';
import { Instant, secondsBetween } from '../../contracts/common/time.ts';
import { parseLogEntries, splitLogRecords } from '../../core/evidence/logs/entries.ts';
import { convertVerification } from '../../core/migrations/format-4/verification.ts';

const AnyExport = z.looseObject({ evidence: z.looseObject({ at: Instant, reads: z.array(z.unknown()) }) });

/** A read of a log whose earlier part has a few minutes of lines, instead of samples. */
const UnsampledRead = z.looseObject({
  result: z.looseObject({
    text: z.string(),
    ages: z.array(z.number()).optional(),
    earlier: z.object({ text: z.string(), ages: z.array(z.number()) }),
  }),
});

/** Converts the JSON of an exported incident to the current fields. The caller must still validate the result. */
export function translateExport(json: unknown): unknown {
  const { data } = AnyExport.safeParse(json);
  if (data === undefined) return json;
  const { servedReleases = [], measuredFixes = [], evidence, ...fields } = data;
  // A replay ignores the causes that users could once write themselves.
  const { rules: _, ...record } = evidence;
  return {
    healthyReleases: servedReleases,
    exhaustedFixes: [],
    ...fields,
    measuredFixes: Array.isArray(measuredFixes) ? measuredFixes.map(translateMeasuredFix) : measuredFixes,
    evidence: { ...record, reads: evidence.reads.map((read) => translateRead(read, evidence.at)) },
  };
}

/** A fix that was judged when any indicator could show a recovery. */
const GradedFix = z.looseObject({
  verdict: z.string(),
  reason: z.string().optional(),
  settings: z.looseObject({ gapFactor: z.number() }),
  indicators: z.array(z.looseObject({ kind: z.string() })),
});

/** Converts one of an export's `measuredFixes` to the current fields. The caller must still validate the result. */
function translateMeasuredFix(fix: unknown): unknown {
  const { data } = GradedFix.safeParse(fix);
  return data ? convertVerification(data) : fix;
}

/** Makes a sample of each earlier record, and marks the time between them and the end of the log as unread. */
function translateRead(read: unknown, collectedAt: Instant): unknown {
  const { data } = UnsampledRead.safeParse(read);
  if (data === undefined) return read;
  const { earlier, ...end } = data.result;
  const endFrom = parseLogEntries(end.text, collectedAt, end.ages).find(({ at }) => at !== undefined)?.at;
  const samples = splitLogRecords(earlier.text.trimEnd().split('\n'), collectedAt, earlier.ages).flatMap(
    ({ entry: { at }, lines }) =>
      at && endFrom && at < endFrom ? { text: lines.join('\n'), count: 1, age: secondsBetween(at, collectedAt) } : [],
  );
  if (endFrom === undefined || samples.length === 0) return { ...data, result: end };
  const unread = { fromAge: samples.at(-1)?.age, toAge: secondsBetween(endFrom, collectedAt) };
  return { ...data, result: { ...end, earlier: { samples, sinceSeconds: samples[0]?.age }, unread } };
}
