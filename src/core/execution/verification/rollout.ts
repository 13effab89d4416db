// A fix is judged only once it has taken effect. This follows its targets until then.
import type { Rollout } from '../../../contracts/remediation/verification.ts';
import { type Period, type Round, toElapsed } from './readers/round.ts';
import type { TargetState } from './readers/target-state.ts';
import { roundTime } from './timeline.ts';

/** Pods that fail for this long without any progress are not merely waiting for each other. */
const stallSeconds = 75;
/** An autoscaler or a reloader reacts to a fix within this time, and its rollout is part of the fix. */
const reactionSeconds = 120;
/** Limits the size of the stored record. */
const maxRestarts = 20;

/** Updates a rollout with the present state of all of the plan's targets. */
export function advanceRollout(previous: Rollout, state: TargetState, round: Round): Rollout {
  const { elapsedSeconds: now, observedSeconds, settings } = round;
  const generation = state.generation ?? previous.generation;
  const restarts = mergePeriods([...(previous.restarts ?? []), ...(state.restartPeriods ?? [])]).slice(-maxRestarts);
  const waited = {
    ...previous,
    generation,
    waitedSeconds: roundTime(previous.waitedSeconds + observedSeconds),
    ...(restarts.length > 0 && { restarts }),
  };
  if (state.is === 'unknown') return { ...waited, generation: previous.generation };
  const deadlineSeconds = state.progressDeadlineSeconds;
  // The time in which new pods are only being created is part of any rollout, and says nothing about the fix.
  const errorAt = previous.errorAt ?? roundTime(now - observedSeconds);
  if (state.is === 'failed' && state.restartPeriods?.some(({ to }) => to >= now)) return waited;
  if (state.is === 'failed') return { ...waited, is: 'failed', effectAt: previous.effectAt ?? errorAt };

  const hasArrived = state.is === 'passed' || state.followsPods === true;
  if (previous.is === 'complete') {
    const isContinued = !hasArrived && generation !== previous.generation && previous.waitedSeconds < reactionSeconds;
    return isContinued ? { is: 'running', progressAt: now, waitedSeconds: 0, generation } : waited;
  }
  // Pods that are healthy between their crashes must not start the verification anew.
  if (hasArrived && previous.is === 'failed') return { ...waited, is: 'complete' };
  if (state.is === 'passed' || hasArrived) {
    const effectAt = findEffectTime(state, round);
    return {
      ...waited,
      is: 'complete',
      effectAt,
      progressAt: now,
      waitedSeconds: roundTime(now - effectAt),
      deadlineSeconds,
    };
  }

  const current = { ...waited, ...trackProgress(waited, state.progress, now), deadlineSeconds };
  const { progressAt = now, waitedSeconds } = current;
  const failingSince = state.hasError ? Math.max(progressAt, errorAt) : progressAt;
  const failedSeconds = state.failedAt ? Math.min(waitedSeconds, toElapsed(round, state.failedAt) - failingSince) : 0;
  if (state.hasError) {
    current.errorAt = errorAt;
    current.crashedSeconds = Math.max(previous.crashedSeconds ?? 0, failedSeconds);
  }
  const isOverdue = waitedSeconds >= Math.max(settings.deadlineSeconds, deadlineSeconds ?? 0);
  if (failedSeconds >= stallSeconds || (state.hasError && isOverdue))
    return { ...current, is: 'stalled', effectAt: failingSince };
  return { ...current, is: 'running', effectAt: state.isServing ? (previous.effectAt ?? now) : undefined };
}

/** A release is noticed late, so it counts from when its target says that it became ready. */
function findEffectTime(state: TargetState, round: Round): number {
  const { subject, elapsedSeconds: now } = round;
  const readyAt = subject.release && state.is === 'passed' ? state.steadySince : undefined;
  return readyAt === undefined ? now : Math.min(now, Math.max(0, toElapsed(round, readyAt)));
}

function mergePeriods(periods: readonly Period[]): Period[] {
  const merged: Period[] = [];
  for (const { from, to } of periods.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last.to) last.to = Math.max(last.to, to);
    else merged.push({ from, to });
  }
  return merged;
}

/** Only a new maximum counts, so that a flapping target cannot postpone the deadline forever. */
function trackProgress(rollout: Rollout, progress: number | undefined, now: number): Partial<Rollout> {
  const hasRisen = progress !== undefined && progress > (rollout.progress ?? -Infinity);
  return hasRisen || rollout.progressAt === undefined ? { progress, progressAt: now, waitedSeconds: 0 } : {};
}
