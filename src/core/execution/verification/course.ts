// What one indicator showed before a fix, and what it has shown since. The terms are the same for every source.
import {
  type Indicator,
  type Measurement,
  ownRequestsId,
  type RecoveryEvidence,
  type Rollout,
  rejectionsPrefix,
} from '../../../contracts/remediation/verification.ts';
import { slotSeconds } from './slots.ts';
import { isBad, isConclusive, listRuns, selectBefore, selectLastRun, selectSince, sumSeconds } from './timeline.ts';

/** An indicator is failing once it has been bad for this long. */
const failingSeconds = 60;
/** It is also failing once it has relapsed this often. */
const maxRelapses = 4;
/** Neither a failure nor a recovery is shown by fewer slots than this. */
const minSlots = 2;
/** A rollout can lose requests for this long after its release. */
const rolloutSeconds = 60;

/** The course of an indicator around a fix. */
export interface Course {
  indicator: Indicator;
  /** Its slots before the fix. */
  before: Measurement[];
  /** Its measurements since the fix took effect. */
  after: Measurement[];
  /** Those of `after` that count against the fix, because they began after the indicator's lag. */
  counted: Measurement[];
  /** What it shows now. A failure within its lag is `bad` here too. */
  now: Measurement['is'];
  /** The bad slots with which `counted` ends. */
  spell: Measurement[];
  /** How often it has been good and then bad again. */
  relapses: number;
}

/** Selects the measurements that tell good from bad. A slot without a request tells nothing. */
export const selectSlots = (timeline: readonly Measurement[], { kind }: Indicator): Measurement[] =>
  timeline.filter((item) => isConclusive(item) && (kind !== 'requests' || item.total !== 0));

/**
 * Returns the course of each indicator that a verdict considers.
 *
 * @param since - Earlier failures are not counted, because something else explains them.
 */
export function listCourses(evidence: RecoveryEvidence, since = 0): Course[] {
  const courses = evidence.indicators.map((indicator) => getCourse(indicator, evidence, since));
  const isOutranked = ({ indicator: { outrankedBy } }: Course) =>
    courses.some(({ indicator, now }) => indicator.id === outrankedBy && (now === 'good' || now === 'bad'));
  // Mendgate's own requests take another path than those of users, so they cannot outweigh what those show.
  const isOverruled = (course: Course) =>
    isOwnRequests(course) &&
    (isFailing(course) || !isQuiet(course, evidence.settings.stabilityWindowSeconds)) &&
    courses.some((other) => other !== course && showsWorkingFix(other));
  return courses.filter((course) => !isOutranked(course) && !isOverruled(course));
}

/** Whether an indicator measures the requests that Mendgate itself sends. */
export const isOwnRequests = ({ indicator }: Course): boolean => indicator.id === ownRequestsId;

/** Whether an indicator measures rejected requests. They are no work, and a client alone can cause them. */
export const isOfRejections = ({ indicator }: Course): boolean => indicator.id.startsWith(rejectionsPrefix);

function showsWorkingFix(course: Course): boolean {
  const { indicator, after, now } = course;
  const succeeds = now === 'good' && selectSlots(after, indicator).at(-1)?.is === 'good';
  return indicator.relation === 'affected' && indicator.isWork === true && succeeds && mayHaveShownFault(course);
}

/** Makes the failures pending that a restart explains. They still interrupt a run of good slots. */
function excuseRestarts(indicator: Indicator, { restarts = [] }: Rollout): Indicator {
  const { relation, kind, stepSeconds = 0, lagSeconds = 0 } = indicator;
  if (relation !== 'affected') return indicator;
  const margin = Math.max(slotSeconds, stepSeconds);
  const lag = kind === 'metric' || kind === 'alert' ? lagSeconds : 0;
  const excuse = (item: Measurement): Measurement =>
    isBad(item) ? { from: item.from, to: item.to, is: 'pending', message: 'pods of the service are restarting' } : item;
  let { measurements } = indicator;
  for (const restart of restarts) {
    const [from, to] = [Math.max(0, restart.from - margin), restart.to + margin + lag];
    const during = selectBefore(selectSince(measurements, from), to).map(excuse);
    measurements = [...selectBefore(measurements, from), ...during, ...selectSince(measurements, to)];
  }
  return { ...indicator, measurements };
}

function getCourse(measured: Indicator, { rollout, releases = [] }: RecoveryEvidence, since: number): Course {
  const indicator = excuseRestarts(measured, rollout);
  const { measurements, lagSeconds = 0 } = indicator;
  const { effectAt = Infinity } = rollout;
  const after = selectSince(measurements, effectAt);
  const counted = selectSince(after, Math.max(effectAt, since) + lagSeconds);
  const slots = selectSlots(counted, indicator);
  return {
    indicator,
    before: omitRollouts(selectSlots(selectBefore(measurements), indicator), releases),
    after,
    counted,
    now: selectSince(measurements, 0).at(-1)?.is ?? 'pending',
    spell: selectLastRun(slots, 'bad'),
    relapses: listRuns(slots, 'bad').filter(([first]) => first !== slots[0]).length,
  };
}

/**
 * Leaves out the failures of each release that failed only while it rolled out. Many releases lose a few requests, and
 * those are no spell of the fault. The recording `requests-lost-during-the-release.json` is an example.
 */
function omitRollouts(slots: Measurement[], releases: readonly number[]): Measurement[] {
  const lost = releases.flatMap((at, index) => {
    const nextAt = releases[index + 1] ?? 0;
    const failures = slots.filter((slot) => isBad(slot) && slot.to > at && slot.to <= nextAt);
    const last = failures.at(-1);
    const hasEnded = last !== undefined && slots[slots.indexOf(last) + 1]?.is === 'good';
    return hasEnded && last.to <= at + rolloutSeconds ? failures : [];
  });
  return slots.filter((slot) => !lost.includes(slot));
}

/** Whether an indicator showed the fault before the fix. */
export const wasBad = ({ before }: Course): boolean => before.some(isBad);

/** Whether an indicator was measured before the fix, and never showed the fault. */
export const wasGood = (course: Course): boolean => course.before.length > 0 && !wasBad(course);

/** Whether an indicator showed the fault, or could not be read before the fix either. */
export const mayHaveShownFault = (course: Course): boolean =>
  wasBad(course) || !selectBefore(course.indicator.measurements).some(isConclusive);

/** Whether the source of an indicator cannot be read. That of a silent route can. */
export const isUnreadable = ({ now, indicator }: Course): boolean => now === 'unknown' && indicator.kind !== 'traffic';

/** Whether an indicator has failed for a minute, or keeps relapsing. */
export const isFailing = (course: Course): boolean =>
  course.relapses >= maxRelapses || (sumSeconds(course.spell) >= getPatience(course) && !isDraining(course));

/** Lengthens a period to two slots of an indicator, because a single moment can decide one slot. */
export const extendToSlots = (seconds: number, { stepSeconds = 0 }: Indicator): number =>
  Math.max(seconds, minSlots * stepSeconds);

const getPatience = ({ indicator }: Course): number => extendToSlots(failingSeconds, indicator);

/** Whether a level, such as a backlog, is still too high but has reached a new low in the last minute. */
export function isDraining(course: Course): boolean {
  const { indicator, spell } = course;
  const start = (spell.at(-1)?.to ?? 0) - getPatience(course);
  const getLow = (timeline: Measurement[]) => Math.min(...timeline.map(({ value = Infinity }) => value));
  const earlier = [...spell.slice(0, 1), ...selectBefore(spell, start)];
  return indicator.kind === 'metric' && getLow(selectSince(spell, start)) < getLow(earlier);
}

/** Whether an indicator is good, and has been for the last `seconds` that count. */
export function isQuiet({ indicator, counted, now }: Course, seconds: number): boolean {
  // The reader of a trend has waited by itself.
  if (now !== 'good' || indicator.kind === 'trend') return now === 'good';
  const run = selectLastRun(counted, 'good');
  return run.length === counted.length || sumSeconds(run) >= seconds;
}

/** Whether an indicator has been good only between repeated interruptions, so that its next minute promises nothing. */
export function isUnsteady(course: Course, seconds: number): boolean {
  const unsettled = selectUnsettled(course, seconds);
  const [earlier, last] = unsettled.slice(-2);
  // If it changes between any two checks, its good moments are merged into one pending period.
  const keepsChanging = earlier?.is === 'pending' && earlier.to === last?.to && sumSeconds([earlier]) > seconds;
  return keepsChanging || listRuns(unsettled, 'good').length > 2;
}

/** Selects the measurements since an indicator was last good for `seconds`, or else since the fix took effect. */
export function selectUnsettled({ after }: Course, seconds: number): Measurement[] {
  const end = listRuns(after, 'good')
    .findLast((run) => sumSeconds(run) >= seconds)
    ?.at(-1);
  return after.slice(end ? after.indexOf(end) + 1 : 0);
}

/** Returns for how many observed seconds an indicator has been in its present state. */
export const getStateSeconds = ({ indicator, now }: Course): number =>
  sumSeconds(selectLastRun(selectSince(indicator.measurements, 0), now));
