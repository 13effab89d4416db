// What every reader is given, and how it records a measurement. Readers measure, and decide nothing else.

import { MendgateError, toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { type Instant, secondsBetween, toMillis } from '../../../../contracts/common/time.ts';
import type { AlertRecord, Incident } from '../../../../contracts/incidents/incident.ts';
import type { Indicator, Measurement, Verification } from '../../../../contracts/remediation/verification.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { findView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { CheckContext, SubjectContext } from '../context.ts';
import { addMeasurements, isConclusive, roundTime } from '../timeline.ts';

type Recorded = 'settings' | 'baseline' | 'workloads' | 'indicators' | 'rollout' | 'startedAt' | 'elapsedSeconds';

/** One round of measuring. `elapsedSeconds` is the present time. */
export interface Round extends SubjectContext, Pick<Verification, Recorded> {
  /** A release has neither an incident nor alerts. */
  incident?: Incident;
  alerts: readonly AlertRecord[];
  /** The name of the reader that is running. */
  reader: string;
  isBeforeFix: boolean;
  isAfterRecovery?: true;
  /** Whether a window has passed since the fix took effect. Reads that only a recovery needs can wait until then. */
  mayRecover: boolean;
  windowSeconds: number;
  /** How much of the time since the last round counts as observed. */
  observedSeconds: number;
  /** False for an object that another plan is for. */
  isOwn(resource: Resource | undefined): boolean;
}

/** A round that measures a fix. */
export type FixRound = Omit<Round, 'ports'> & CheckContext & { incident: Incident };

/** Whether a round measures a fix. */
export const isFixRound = (round: Round): round is FixRound => round.proposal !== undefined;

/** Returns all of a reader's indicators with their new measurements. One that it leaves out is no longer an indicator. */
export type Reader = (round: Round) => Promise<Indicator[]>;

/** An indicator without its measurements. It is affected unless it says otherwise. */
export type Definition = Omit<Indicator, 'reader' | 'measurements' | 'relation'> & Partial<Pick<Indicator, 'relation'>>;

/** What an indicator shows at the present moment. */
export type Sample = Omit<Measurement, 'from' | 'to'>;

/** A part of the timeline. */
export type Period = Pick<Measurement, 'from' | 'to'>;

/** The time before the fix is measured from just before the first alert, within these bounds. */
export const baselinePeriod = { leadSeconds: 60, minSeconds: 300, maxSeconds: 600 };
/** A failure can precede its alert by 15 minutes or more, so what is usual is read from before that. */
const usualPeriod = { fromSeconds: 3600, toSeconds: 1800 };
/** After a longer interruption, only this much of the missed time is read again. */
const maxCatchUpSeconds = 600;

/** Returns an indicator as it was last recorded. */
export const findIndicator = ({ indicators }: Round, id: string): Indicator | undefined =>
  indicators.find((indicator) => indicator.id === id);

/** Lists the indicators that the running reader has recorded. */
export const listOwnIndicators = ({ indicators, reader }: Round): Indicator[] =>
  indicators.filter((indicator) => indicator.reader === reader && indicator.id !== reader);

/** Adds measurements from a source that has a history. */
export const recordPeriods = (round: Round, definition: Definition, added: readonly Measurement[]): Indicator => ({
  relation: 'affected',
  ...definition,
  reader: round.reader,
  measurements: addMeasurements(findIndicator(round, definition.id)?.measurements ?? [], added),
});

/** Adds a sample of the present. It stands for the time since the last one only if that had the same state. */
export function recordSample(round: Round, definition: Definition, sample: Sample): Indicator {
  if (round.isBeforeFix) return recordPeriods(round, definition, [{ ...sample, from: -1, to: 0 }]);
  const { elapsedSeconds: to, observedSeconds } = round;
  const last = findIndicator(round, definition.id)?.measurements.at(-1);
  const isContinued = last !== undefined && last.from >= 0 && last.is === sample.is;
  const from = isContinued ? Math.max(last.to, roundTime(to - observedSeconds)) : to;
  return recordPeriods(round, definition, [{ ...sample, from, to }]);
}

/** Records that a reader has failed. If it has no indicator yet, one stands in for those that it may find. */
export function markUnknown(round: Round, reason: string, relation: Indicator['relation'] = 'affected'): Indicator[] {
  const own = listOwnIndicators(round);
  const placeholder: Definition = { id: round.reader, name: `the ${round.reader}`, kind: 'metric', relation };
  return (own.length > 0 ? own : [placeholder]).map((definition) =>
    recordSample(round, definition, toUnreadable(reason)),
  );
}

/** Returns the sample for a read that has failed. `subject` is what was read, if that is not the indicator itself. */
export function toUnreadable(reason: string, subject?: string): Sample {
  const message = `cannot be read (${reason.replace(/\.$/, '')})`;
  return { is: 'unknown', ...(subject ? { message: `${subject} ${message}` } : { message, omitsName: true }) };
}

/** Returns the redacted message of an error. */
export const describeError = (error: unknown): string => shortenAround(redactText(toMendgateError(error).message), 300);

/** Converts an instant, or epoch seconds, to a time on the timeline. */
export function toElapsed({ now, elapsedSeconds }: Round, time: Instant | number): number {
  const age = typeof time === 'number' ? toMillis(now) / 1000 - time : secondsBetween(time, now);
  return roundTime(elapsedSeconds - age);
}

/**
 * Guards a source that is asked for a time, which would report the fault from before the fix as the present.
 *
 * @throws MendgateError `Unavailable` while the clock shows a time before the plan started.
 */
export function assertClockAfterStart({ now, startedAt }: Round): void {
  if (now < startedAt)
    throw new MendgateError('Unavailable', 'the clock was set back to before the fix', 'Check the clock of the host.');
}

/** Returns when the first alert started. */
export function getIncidentStart({ alerts, subject }: Round): Instant {
  const [first = subject.createdAt] = alerts.map(({ alert, receivedAt }) => alert.startedAt ?? receivedAt).sort();
  return first;
}

/** Returns the periods that show the state just before the fix, the start of the incident, and what is usual. */
export function getEarlierPeriods(round: Round): Record<'baseline' | 'opening' | 'usual', Period> {
  const { leadSeconds, minSeconds, maxSeconds } = baselinePeriod;
  const { release } = round.subject;
  const age = Math.max(0, Math.ceil(secondsBetween(release?.comparedWith ?? getIncidentStart(round), round.startedAt)));
  const usual = { from: -age - usualPeriod.fromSeconds, to: -age - usualPeriod.toSeconds };
  const beforeRelease = { from: -age - minSeconds, to: 0 - age };
  if (release) return { baseline: beforeRelease, opening: beforeRelease, usual };
  const length = Math.min(maxSeconds, Math.max(minSeconds, age + leadSeconds));
  const start = Math.min(-length, -age - leadSeconds);
  return { baseline: { from: -length, to: 0 }, opening: { from: start, to: start + length }, usual };
}

/** Returns the time since the fix took effect that has yet to be measured, including that of reads that failed. */
export function getUnreadPeriod(round: Round, measurements: readonly Measurement[]): Period | undefined {
  const { elapsedSeconds: to, rollout } = round;
  const from = Math.max(measurements.findLast(isConclusive)?.to ?? 0, rollout.effectAt ?? to, to - maxCatchUpSeconds);
  return from < to ? { from, to } : undefined;
}

/** Divides a period into equal parts of about `seconds`. */
export function splitPeriod({ from, to }: Period, seconds: number): Period[] {
  const length = Math.max(1, Math.round((to - from) / seconds));
  const getTime = (index: number) => roundTime(from + ((to - from) * index) / length);
  return Array.from({ length }, (_, index) => ({ from: getTime(index), to: getTime(index + 1) }));
}

/** Runs a pure function on the state of a resource's namespace, which has no logs, and on its workload if it is one. */
export const inspect = <T>(
  { cluster }: SubjectContext,
  resource: Resource,
  check: (state: ClusterState, view: WorkloadView | undefined) => T,
): Promise<T> =>
  cluster.evaluate({ namespace: resource.namespace, logsOf: [] }, (state) => check(state, findView(state, resource)));
