// Users report a misdiagnosis with an exported incident, so the exports of earlier versions must still replay. This is
// the only module that knows their fields.
import * as z from 'zod';
import { Instant, secondsBetween } from '../../contracts/common/time.ts';
import { parseLogEntries, splitLogRecords } from '../../core/evidence/logs/entries.ts';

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
  const { servedReleases = [], measuredFixes = [], guardrails, evidence, ...fields } = data;
  // A replay ignores the causes that users could once write themselves.
  const { rules: _, ...record } = evidence;
  return {
    healthyReleases: servedReleases,
    exhaustedFixes: [],
    ...fields,
    guardrails: translateGuardrails(guardrails),
    measuredFixes: Array.isArray(measuredFixes) ? measuredFixes.map(translateMeasuredFix) : measuredFixes,
    evidence: { ...record, reads: evidence.reads.map((read) => translateRead(read, evidence.at)) },
  };
}

const AwsGuardrails = z.looseObject({ aws: z.looseObject({}) });

/** Adds the defaults of the limits that earlier versions did not have. */
function translateGuardrails(guardrails: unknown): unknown {
  const { data } = AwsGuardrails.safeParse(guardrails);
  return data ? { ...data, aws: { maxConcurrency: 1000, maxCapacityUnits: 10_000, ...data.aws } } : guardrails;
}

/** A fix that was judged when any indicator could show a recovery. */
const GradedFix = z.looseObject({
  verdict: z.string(),
  reason: z.string().optional(),
  settings: z.looseObject({ gapFactor: z.number() }),
  indicators: z.array(z.looseObject({ kind: z.string() })),
});

/** The default of a setting that these exports do not have. */
const minRequests = 45;

/** Converts one of an export's `measuredFixes` to the current fields. The caller must still validate the result. */
function translateMeasuredFix(fix: unknown): unknown {
  const { data } = GradedFix.safeParse(fix);
  if (data === undefined) return fix;
  const indicators = data.indicators.map((indicator) => ({
    ...omit(indicator, ['evidence', 'pauseSeconds']),
    // The export does not say what a metric or an alert is about.
    ...(['requests', 'check'].includes(indicator.kind) && { isWork: true }),
  }));
  return {
    ...omit(data, ['reason', 'followsMitigation', 'isRollbackSafe']),
    ...translateVerdict(data),
    settings: { minRequests, ...omit(data.settings, ['gapFactor']) },
    indicators,
  };
}

const omit = (fields: object, names: readonly string[]) =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));

function translateVerdict({ verdict, reason }: z.infer<typeof GradedFix>): { verdict: string; reason?: string } {
  if (reason === 'other_fault') return { verdict: 'looks_healthy', reason };
  if (verdict === 'better' || verdict === 'no_effect') return { verdict: 'still_failing' };
  if (verdict !== 'inconclusive') return { verdict, ...(reason && { reason }) };
  if (reason === 'unreadable' || reason === 'disturbed') return { verdict: 'unverified', reason };
  return { verdict: 'unverified', reason: reason === 'no_symptom' ? 'unmeasured' : 'overdue' };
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
