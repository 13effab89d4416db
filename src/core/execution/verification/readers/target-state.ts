// The state of something that a plan changes or must make healthy, on any platform.
import { type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { UsageChange } from '../../../../contracts/learning/episode.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { hashJson } from '../../../platform/store/hash.ts';
import {
  type Definition,
  findIndicator,
  type Period,
  type Round,
  recordPeriods,
  recordSample,
  toElapsed,
} from './round.ts';

/** The result of reading a target. */
export type TargetState = (Passed | Waiting | Failed | { is: 'unknown'; message: string }) & {
  /** The share of the desired pods, or of the probes, that are not healthy. */
  unhealthyShare?: number | undefined;
  generation?: number | undefined;
  /** The time that the target may need between two signs of progress, if longer than the configured deadline. */
  progressDeadlineSeconds?: number | undefined;
  /** When pods of the service were starting, for a reason that says nothing about the fix. */
  restartPeriods?: readonly Period[] | undefined;
};

/** The target is healthy. Other `restarts` (by pod) or a later `steadySince` show a failure between two reads. */
interface Passed {
  is: 'passed';
  restarts?: Record<string, number>;
  steadySince?: Instant | undefined;
}

/** The target is not healthy, and may still become so. */
interface Waiting {
  is: 'waiting';
  message: string;
  /** Each new maximum, such as of updated pods, restarts the deadline. */
  progress?: number;
  /** Set for an error that may be transient, such as a failed image pull. */
  hasError?: boolean;
  /** Set if nothing is merely slow: when a pod was last seen to fail. */
  failedAt?: Instant | undefined;
  /** Set if some pods with the fix are ready. */
  isServing?: boolean;
  /** Set if the object only waits for pods, as a Service does. Their own state says whether they are slow or fail. */
  followsPods?: boolean;
}

/** The target keeps failing with the fix. */
interface Failed {
  is: 'failed';
  message: string;
  /** When a pod last crashed, if the lack of a dependency could explain that. */
  crashedAt?: Instant | undefined;
}

/** The targets on one platform. */
export interface TargetReading {
  state: TargetState;
  indicators: Indicator[];
  usage?: UsageChange | undefined;
}

/** Reads the targets on one platform. Returns undefined if the plan has none there. */
export type TargetReader = (round: Round) => Promise<TargetReading | undefined>;

/** Exceeds the progress of any unfinished object, so that one that finishes counts as progress. */
const passedProgress = 1_000_000;

/** Reports the most serious state, with the progress of all. */
export function combineStates(readings: readonly TargetState[]): TargetState {
  const states = readings.map((state) => excuseCrash(state, readings));
  const restartPeriods = states.flatMap((state) => state.restartPeriods ?? []);
  const blocker = states.find(({ is }) => is === 'failed') ?? states.find(({ is }) => is === 'unknown');
  if (blocker !== undefined) return { ...blocker, restartPeriods };
  const common = {
    restartPeriods,
    generation: states.reduce((sum, { generation = 0 }) => sum + generation, 0),
    progressDeadlineSeconds: Math.max(0, ...states.map((state) => state.progressDeadlineSeconds ?? 0)),
  };
  const passed = states.filter((state) => state.is === 'passed');
  const waiting = states.filter((state) => state.is === 'waiting');
  const first = waiting.find(({ hasError }) => hasError) ?? waiting[0];
  if (first === undefined) {
    const restarts = Object.fromEntries(passed.flatMap((state) => Object.entries(state.restarts ?? {})));
    const times = passed.flatMap(({ steadySince }) => steadySince ?? []);
    return { is: 'passed', restarts, steadySince: times.sort().at(-1), ...common };
  }
  const leading = waiting.filter(({ followsPods }) => !followsPods);
  // A workload may be failing only because another is still rolling out, so all must have failed.
  const failures = leading.filter(({ progress }) => progress !== undefined).map(({ failedAt }) => failedAt);
  return {
    ...first,
    ...common,
    failedAt: failures.includes(undefined) ? undefined : failures.sort()[0],
    isServing: leading.every(({ isServing }) => isServing),
    followsPods: leading.length === 0,
    progress: waiting.reduce((sum, { progress = 0 }) => sum + progress, passed.length * passedProgress),
  };
}

/** A pod can crash only because it needs another workload that the fix has restarted, so it gets one more start. */
function excuseCrash(state: TargetState, all: readonly TargetState[]): TargetState {
  if (state.is !== 'failed' || state.crashedAt === undefined) return state;
  const { crashedAt, ...rest } = state;
  const wasStarting = (other: TargetState) =>
    other.is === 'passed'
      ? other.steadySince !== undefined && other.steadySince >= crashedAt
      : other.is === 'waiting' && other.progress !== undefined && !other.hasError && !other.failedAt;
  return all.some(wasStarting) ? { ...rest, is: 'waiting', hasError: true } : state;
}

/** Records the state of a target as a measurement. After the fix, one that is only slow is not bad. */
export function recordState(round: Round, definition: Definition, state: TargetState): Indicator {
  if (state.is === 'passed') return recordHealth(round, definition, state);
  const { message, unhealthyShare: value } = state;
  if (state.is === 'unknown') return recordSample(round, definition, { is: 'unknown', message });
  const isSlow = state.is === 'waiting' && !state.hasError && !state.failedAt && !state.followsPods;
  return recordSample(round, definition, { is: isSlow && !round.isBeforeFix ? 'pending' : 'bad', value, message });
}

/** Returns the share of the pods that have restarted, if the present may be only a pause between their crashes. */
function getPausedShare(round: Round, { restarts = {}, steadySince }: Passed): number {
  const { longestGapSeconds = 0 } = round.subject.plan?.verification ?? {};
  if (steadySince === undefined || secondsBetween(steadySince, round.now) >= longestGapSeconds) return 0;
  const counts = Object.values(restarts);
  return counts.filter((count) => count > 0).length / Math.max(1, counts.length);
}

function recordHealth(round: Round, definition: Definition, state: TargetState & Passed): Indicator {
  const { restarts = {}, steadySince } = state;
  const value = state.unhealthyShare || getPausedShare(round, state);
  if (round.isBeforeFix && value)
    return recordSample(round, definition, { is: 'bad', value, message: 'pods are ready only between failures' });
  const current = { ...definition, state: hashJson(restarts).slice(-16) };
  const previous = findIndicator(round, definition.id);
  const last = previous?.measurements.at(-1);
  if (last?.is !== 'good' || last.from < 0) return recordSample(round, current, { is: 'good' });
  const hasFlapped = steadySince !== undefined && toElapsed(round, steadySince) > last.to;
  if (previous?.state === current.state && !hasFlapped) return recordSample(round, current, { is: 'good' });
  const now = round.elapsedSeconds;
  return recordPeriods(round, current, [
    { from: last.to, to: now, is: 'pending', omitsName: true, message: 'changed between two checks' },
    { from: now, to: now, is: 'good' },
  ]);
}
