import { type ChildMapper, mapChildren, omitField } from '../../../contracts/common/json.ts';
import { type Instant, isClockSet, parseMillis, toInstant, toMillis } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../../evidence/state/parse.ts';

/** Allows for a small clock correction on the node. */
const earlyToleranceMs = 60_000;
/** Allows for a slow collection, which reads pods after the time that it records. */
const lateToleranceMs = 600_000;
const timeFields: ReadonlySet<string> = new Set(['startedAt', 'finishedAt', 'lastTransitionTime']);

/**
 * Corrects the times in a pod's status that cannot be true. They come from the container runtime and the node's clock:
 * containerd dates a container that never started to 1970, for example.
 *
 * A time before the pod existed, or in the future, is removed. There are two exceptions, because rules treat a missing
 * time as long ago: `startTime` becomes the creation time, and a run that ends in the future is moved to end at `at`.
 *
 * @returns The same object if it is not a pod or needs no correction.
 */
export function correctPodTimes(pod: KubeObject, at: Instant): KubeObject {
  if (pod.kind !== 'Pod') return pod;
  const now = toMillis(at);
  const createdAt = parseMillis(pod.metadata.creationTimestamp);
  const latest = Math.max(now, createdAt ?? now) + lateToleranceMs;
  const isPossible = (time: number | undefined): time is number => isClockSet(time) && time <= latest;
  const startTime = parseMillis(asRecord(pod.status).startTime);
  // `startTime` is the lower bound on a node whose clock is behind. A static pod runs before its API object exists.
  const earliest =
    createdAt === undefined || pod.metadata.ownerReferences?.some(({ kind }) => kind === 'Node')
      ? 0
      : Math.min(createdAt, isPossible(startTime) ? startTime : createdAt) - earlyToleranceMs;

  const correctRun = (run: unknown): unknown => {
    const [start, end] = [parseMillis(asRecord(run).startedAt), parseMillis(asRecord(run).finishedAt)];
    if (end === undefined || end < earliest || !isClockSet(end)) return run;
    const shift = end > latest ? end - now : 0;
    if (start !== undefined && start > end)
      return { ...asRecord(run), startedAt: null, finishedAt: toInstant(end - shift) };
    if (shift === 0) return run;
    return { ...asRecord(run), startedAt: start === undefined ? null : toInstant(start - shift), finishedAt: at };
  };
  const correct: ChildMapper = (value, key) => {
    if (key === 'startTime') return !value || isPossible(startTime) ? value : pod.metadata.creationTimestamp;
    if (!timeFields.has(key)) return mapChildren(key === 'terminated' ? correctRun(value) : value, correct);
    const time = parseMillis(value);
    return isPossible(time) && time >= earliest ? value : omitField;
  };
  const status = mapChildren(pod.status, correct);
  return status === pod.status ? pod : { ...pod, status };
}
