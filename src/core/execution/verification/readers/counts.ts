// Measures requests as a metrics source counts them. Counts of a short period do not lag as a rate over minutes does.
import pMap from 'p-map';
import * as z from 'zod';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { Indicator, Measurement, WatchedWorkload } from '../../../../contracts/remediation/verification.ts';
import { toGapReason } from '../../../diagnosis/collect/run-queries.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { addMeasurements, getMeanValue, isBad, selectBefore } from '../timeline.ts';
import { getToleratedShare, getUsualShare, measureRequests, type RequestCount } from './requests.ts';
import {
  assertClockAfterStart,
  findIndicator,
  getEarlierPeriods,
  getUnreadPeriod,
  inspect,
  type Period,
  type Round,
  recordPeriods,
  type Sample,
  splitPeriod,
  toUnreadable,
} from './round.ts';
import { listReadyPods, listWatched } from './workloads.ts';

/** A count needs two samples, so the shortest period that has one depends on the scrape interval. */
const steps = [15, 30, 60];
const maxStepSeconds = 120;
/** A longer period is read in parts of this length, which show the pauses of a fault. */
const partSeconds = 30;
const minFailedShare = 0.03;
/** A burst has less than this share of a period that also holds a pause of one step. */
const maxBlurredShare = 1 / 3;
const concurrency = 4;

/** It is set once the time before the fix has been read. */
const State = z.object({ usualShare: z.number(), usualRate: z.number() });

/** Returns the ID of the indicator for a workload's counted requests. */
export const getCountsId = (workload: Resource): string => `counts ${toTargetKey(workload)}`;

/** Measures the counted requests of the workloads with one relation, if any source can count. */
export async function readCounts(round: Round, relation: WatchedWorkload['relation']): Promise<Indicator[]> {
  const workloads = listWatched(round, relation);
  if (workloads.length === 0 || !(await round.cluster.canCountRequests())) return [];
  return Promise.all(workloads.map((workload) => readWorkload(round, workload)));
}

async function readWorkload(round: Round, { object, relation }: WatchedWorkload): Promise<Indicator> {
  const [id, name] = [getCountsId(object), `the counted requests to ${formatResource(object)}`];
  const previous = findIndicator(round, id);
  const { baseline, usual } = getEarlierPeriods(round);
  let { measurements = [], stepSeconds } = previous ?? {};
  let state = State.safeParse(previous?.state).data;
  const unread = getUnreadPeriod(round, measurements);

  async function measure(period: Period, { usualShare, usualRate }: z.infer<typeof State>): Promise<Measurement[]> {
    const norm = { usualShare, usualRate, toleratedShare: getToleratedShare(usualShare, minFailedShare) };
    const silence = relation === 'control' ? undefined : { ...(await describeSilence(round, object)), minSeconds: 0 };
    const whole = await count(round, object, period, stepSeconds ?? maxStepSeconds);
    if (whole.total > 0) stepSeconds ??= await findStep(round, object);
    const step = stepSeconds ?? maxStepSeconds;
    // After the fix, a long period without failures may have a hole from the time that its source was down.
    const isUniform = whole.total === 0 || (whole.failed === 0 && period.from < 0);
    const parts = splitPeriod(period, Math.max(partSeconds, step));
    const counts = isUniform ? [whole] : await pMap(parts, (part) => count(round, object, part, step), { concurrency });
    return addMeasurements(measurements, measureRequests(measurements, counts, { ...norm, silence }));
  }

  try {
    assertClockAfterStart(round);
    if (state === undefined) {
      const earlier = await count(round, object, usual, 0);
      const norm = { usualShare: getUsualShare(earlier), usualRate: earlier.total / (usual.to - usual.from) };
      measurements = await measure(baseline, norm);
      state = norm;
    }
    const period = unread && getCountedPeriod(round, unread, stepSeconds);
    const last = previous?.measurements.at(-1);
    if (period) measurements = await measure(period, state);
    // A source that has failed stays unknown until it has counted the present again.
    else if (unread && last?.is === 'unknown') measurements = addMeasurements(measurements, [{ ...last, ...unread }]);
  } catch (error) {
    const failure = toUnreadable(name, toGapReason(error));
    const period = unread ?? (state ? undefined : baseline);
    if (period) measurements = addMeasurements(measurements, [{ ...period, ...failure }]);
  }
  const pauseSeconds = getHiddenPause(measurements, stepSeconds);
  return recordPeriods(
    round,
    { id, name, resource: object, kind: 'requests', relation, stepSeconds, pauseSeconds, state },
    measurements,
  );
}

/** Long periods that overlap make bursts of failures look like a steady, low share. Returns the pause that they can hide. */
function getHiddenPause(measurements: readonly Measurement[], stepSeconds = 0): number | undefined {
  const share = getMeanValue(selectBefore(measurements).filter(isBad)) ?? 1;
  return stepSeconds > partSeconds && share < maxBlurredShare ? stepSeconds : undefined;
}

/**
 * Returns the period to count, or undefined if the source cannot have two samples since the fix took effect. A source
 * that needs a long step may be one that reports late, so its latest counts are read again.
 */
function getCountedPeriod({ rollout }: Round, { from, to }: Period, stepSeconds = 0): Period | undefined {
  const { effectAt = from } = rollout;
  if (to - effectAt < stepSeconds) return undefined;
  return { from: stepSeconds > Math.min(...steps) ? Math.max(effectAt, from - 2 * stepSeconds) : from, to };
}

/** A workload without ready pods has nothing to report. Its availability says whether that is bad. */
async function describeSilence(round: Round, object: Resource): Promise<Sample> {
  const isServing = await inspect(round, object, (_, view) => listReadyPods(view).length > 0);
  const message = `the requests to ${formatResource(object)} are no longer reported`;
  return { is: isServing ? 'unknown' : 'pending', message };
}

/** A step that is known for the namespace is used again, because a source that has gone stale seems to have a long one. */
async function findStep({ cluster, indicators }: Round, { namespace = '' }: Resource): Promise<number> {
  for (const { id, resource, stepSeconds } of indicators)
    if (stepSeconds && resource?.namespace === namespace && id === getCountsId(resource)) return stepSeconds;
  for (const seconds of steps) if ((await cluster.countRequests(namespace, seconds)).length > 0) return seconds;
  return maxStepSeconds;
}

/** @throws MendgateError if a source fails, or returns counts that are impossible. */
async function count(
  round: Round,
  { namespace = '', name }: Resource,
  period: Period,
  step: number,
): Promise<RequestCount> {
  const length = period.to - period.from;
  // Periods overlap, because a counter's rise between the last sample of one and the first of the next is in neither.
  const overlapping = Math.max(length + step / 2, 1.5 * step);
  // Requests from before the fix took effect must not count against it.
  const limit = period.from < 0 ? Infinity : period.to - (round.rollout.effectAt ?? 0);
  const seconds = Math.ceil(Math.min(overlapping, limit));
  const all = await round.cluster.countRequests(namespace, seconds, round.elapsedSeconds - period.to);
  const own = all.filter(({ workload }) => workload === name).sort((a, b) => b.failedRequests - a.failedRequests);
  const { requests = 0, failedRequests = 0 } = own[0] ?? {};
  // The counts are estimates, so they can be slightly out of range.
  const isPossible = Number.isFinite(requests) && requests >= 0 && failedRequests > -1 && failedRequests < requests + 1;
  if (!isPossible)
    throw new MendgateError(
      'Unavailable',
      `${failedRequests} of ${requests} requests cannot have failed`,
      'Check the source.',
    );
  const failed = Math.min(requests, Math.max(0, failedRequests));
  return { ...period, total: (requests * length) / seconds, failed: (failed * length) / seconds };
}
