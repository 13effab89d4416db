// Measures requests as a metrics source counts them. Counts of a short period do not lag as a rate over minutes does.
import pMap from 'p-map';
import { sum } from 'simple-statistics';
import * as z from 'zod';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { Indicator, Measurement, WatchedWorkload } from '../../../../contracts/remediation/verification.ts';
import { toGapReason } from '../../../diagnosis/collect/run-queries.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { getUsualShare, measureRequests, type RequestCount, slotSeconds } from '../slots.ts';
import { addMeasurements, selectBefore, selectSince } from '../timeline.ts';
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
/** A count covers at least this many steps. */
const minCoveredSteps = 1.5;
const concurrency = 4;

/** It is set once the time before the fix has been read. */
const State = z.object({ usualShare: z.number(), usualRate: z.number() });

/** It is set once a source has counted a request. */
const Timing = z.object({ stepSeconds: z.number(), delaySeconds: z.number() });
type Timing = z.infer<typeof Timing>;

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
  let measurements = previous?.measurements ?? [];
  let timing = Timing.safeParse(previous).data;
  let state = State.safeParse(previous?.state).data;
  const unread = getUnreadPeriod(round, measurements);

  async function measure(wanted: Period, { usualShare, usualRate }: z.infer<typeof State>): Promise<Measurement[]> {
    // A workload that was down has no count yet, and the delay of its first one must not look like a lost series.
    if (usualRate > 0) timing ??= findKnownTiming(round, object);
    if (timing === undefined && (await count(round, object, wanted, maxStepSeconds)).total > 0)
      timing = findKnownTiming(round, object) ?? (await findTiming(round, object));
    const period = selectCountable(round, wanted, timing);
    if (period === undefined) {
      // A source that has failed stays unknown until it has counted again.
      const last = previous?.measurements.at(-1);
      return last?.is === 'unknown' ? addMeasurements(measurements, [{ ...last, ...wanted }]) : measurements;
    }
    const norm = { usualShare, usualRate };
    const silence = relation === 'control' ? undefined : await describeSilence(round, object);
    const step = timing?.stepSeconds ?? maxStepSeconds;
    const whole = await count(round, object, period, step);
    // After the fix, a long period without failures may have a hole from the time that its source was down.
    const isUniform = whole.total === 0 || (whole.failed === 0 && period.from < 0);
    const parts = splitPeriod(period, Math.max(slotSeconds, step));
    const read = isUniform ? [whole] : await pMap(parts, (part) => count(round, object, part, step), { concurrency });
    // After the fix, the requests of a hole must not count as observed.
    const counts = period.from < 0 ? scaleToWhole(read, whole) : read;
    // The source answers again, so the time that it has yet to publish is no longer unknown.
    const others = [...selectBefore(measurements, period.from), ...selectSince(measurements, wanted.to)];
    return addMeasurements(others, measureRequests(measurements, counts, { ...norm, silence }));
  }

  try {
    assertClockAfterStart(round);
    if (state === undefined) {
      const earlier = await count(round, object, usual, 0);
      const norm = { usualShare: getUsualShare(earlier), usualRate: earlier.total / (usual.to - usual.from) };
      measurements = await measure(baseline, norm);
      state = norm;
    }
    if (unread) measurements = await measure(unread, state);
  } catch (error) {
    const failure = toUnreadable(name, toGapReason(error));
    const period = unread ?? (state ? undefined : baseline);
    if (period) measurements = addMeasurements(measurements, [{ ...period, ...failure }]);
  }
  return recordPeriods(
    round,
    { id, name, resource: object, kind: 'requests', isWork: true, relation, ...timing, state },
    measurements,
  );
}

/** Makes parts add up to their whole. Each count is an estimate that can be off by a request, which matters among few. */
function scaleToWhole(parts: readonly RequestCount[], whole: RequestCount): RequestCount[] {
  const [total, failed] = [sum(parts.map((part) => part.total)), sum(parts.map((part) => part.failed))];
  return parts.map((part) => {
    const scaledTotal = part.total && (part.total * whole.total) / total;
    const scaledFailed = part.failed && (part.failed * whole.failed) / failed;
    return { ...part, total: scaledTotal, failed: Math.min(scaledTotal, scaledFailed) };
  });
}

/** Selects the part of a period that has been published, unless there cannot be two samples since the fix took effect. */
function selectCountable({ rollout, elapsedSeconds }: Round, period: Period, timing?: Timing): Period | undefined {
  const { stepSeconds = 0, delaySeconds = 0 } = timing ?? {};
  const to = Math.min(period.to, elapsedSeconds - delaySeconds);
  const isEarly = period.from >= 0 && to - (rollout.effectAt ?? 0) < stepSeconds;
  return isEarly || to <= period.from ? undefined : { from: period.from, to };
}

/** A workload without ready pods has nothing to report. Its availability says whether that is bad. */
async function describeSilence(round: Round, object: Resource): Promise<Sample> {
  const isServing = await inspect(round, object, (_, view) => listReadyPods(view).length > 0);
  const message = `the requests to ${formatResource(object)} are no longer reported`;
  return { is: isServing ? 'unknown' : 'pending', message };
}

/** Returns the timing of another workload in the namespace. A new search could take a stale source for a late one. */
function findKnownTiming({ indicators }: Round, { namespace = '' }: Resource): Timing | undefined {
  return indicators
    .filter(({ id, resource }) => resource?.namespace === namespace && id === getCountsId(resource))
    .flatMap((indicator) => Timing.safeParse(indicator).data ?? [])[0];
}

/**
 * Finds the shortest period that a source can count. If it needs a longer one for the present than for the past, the
 * difference is its delay.
 */
async function findTiming({ cluster }: Round, { namespace = '' }: Resource): Promise<Timing> {
  async function findStep(ageSeconds: number, limit: number): Promise<number> {
    for (const seconds of steps.filter((step) => step < limit))
      if ((await cluster.countRequests(namespace, seconds, ageSeconds)).length > 0) return seconds;
    return limit;
  }
  const present = await findStep(0, maxStepSeconds);
  const stepSeconds = await findStep(maxStepSeconds, present);
  return { stepSeconds, delaySeconds: present - stepSeconds };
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
  const overlapping = Math.max(length + step / 2, minCoveredSteps * step);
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
