// Measures the requests to AWS resources and the backlogs of queues, by the roles of their CloudWatch metrics.

import * as z from 'zod';
import { findResourceType } from '../../../../../contracts/aws/resource-types/registry.ts';
import type { SignalRole } from '../../../../../contracts/aws/resource-types/resource-type.ts';
import { undoActionId } from '../../../../../contracts/changes/revert.ts';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import { addSeconds, type Instant, parseInstant } from '../../../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../../contracts/diagnosis/cluster-state.ts';
import type { Indicator, Measurement } from '../../../../../contracts/remediation/verification.ts';
import { formatCount } from '../../../../../text/text.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import { hasBacklog } from '../../../../evidence/aws/queues.ts';
import { type AwsView, findAwsView, isViewOf, listRelated } from '../../../../evidence/aws/view.ts';
import { getUpperMedian } from '../../../../platform/common/median.ts';
import { isOnAws, listPlanResources } from '../../context.ts';
import { getUsualShare, measureRequests, minFailures, type RequestCount } from '../../slots.ts';
import { addMeasurements, isBad, isConclusive, roundTime, selectBefore } from '../../timeline.ts';
import {
  assertClockAfterStart,
  type Definition,
  findIndicator,
  getEarlierPeriods,
  getIncidentStart,
  getUnreadPeriod,
  listOwnIndicators,
  type Round,
  recordPeriods,
  recordSample,
  toElapsed,
  toUnreadable,
} from '../round.ts';
import { findSlowness, measureTimedMinutes, readAwsRejections, Slowness } from './answers.ts';
import { findMetricsGap, restoresAwsState } from './targets.ts';

const periodSeconds = 60;
/** CloudWatch can publish a datapoint this late. */
const publishingSeconds = 180;
const baselineSeconds = 900;
/** Consumers must start, and CloudWatch must publish the age of the oldest message. */
const backlogLagSeconds = 600;
/** A pause is compared with those between this many earlier minutes with requests, so one in as many is chance. */
const minUsualMinutes = 50;
const maxResources = 12;

/** The usual share is recorded once, because the metrics that are read move on. */
const State = z.object({
  usualShare: z.number(),
  wasActive: z.boolean(),
  /** A function's timeout before the fix. */
  timeoutSeconds: z.number(),
  slowness: Slowness.exactOptional(),
});
type State = z.infer<typeof State>;

/** Measures the resources that a plan changes, those that must recover, and the target groups of their services. */
export async function readAwsSignals(round: Round): Promise<Indicator[]> {
  const { plan, release } = round.subject;
  if (!isOnAws(round.subject)) return [];
  assertClockAfterStart(round);
  const record = await round.readAwsState();
  const named = plan ? listPlanResources(plan) : [release.resource];
  const groups = named.flatMap((resource) => {
    const view = findAwsView(record, resource);
    return isViewOf(view, 'service')
      ? listRelated(view, 'targetGroup').map(({ ref }) => ({
          ...ref,
          account: resource.account,
          region: resource.region,
        }))
      : [];
  });
  const known = listOwnIndicators(round).flatMap(({ resource }) => resource ?? []);
  const resources = new Map([...named, ...known, ...groups].map((resource) => [formatAwsRef(resource), resource]));
  return [...resources.values()]
    .slice(0, maxResources)
    .flatMap((resource) => {
      const [requests, view] = [readRequests(round, record, resource), findAwsView(record, resource)];
      if (plan) return [requests, readBacklog(round, record, resource)];
      return requests && view ? [requests, ...readAwsRejections(round, view, requests)] : [requests];
    })
    .filter((indicator) => indicator !== undefined);
}

/** Measures a queue whose messages were waiting before the fix. */
function readBacklog(round: Round, record: ClusterStateRecord, resource: Resource): Indicator | undefined {
  const label = formatAwsRef(resource);
  const [id, name, view] = [`backlog ${label}`, `the backlog of ${label}`, findAwsView(record, resource)];
  const queue = isViewOf(view, 'queue') ? view : undefined;
  if (!(round.isBeforeFix ? queue && hasBacklog(queue) : findIndicator(round, id))) return undefined;
  const timing = { lagSeconds: backlogLagSeconds, stepSeconds: periodSeconds };
  const definition: Definition = { id, name, resource, kind: 'metric', isWork: true, ...timing };
  const gap = findMetricsGap(record, resource);
  if (!queue || gap) return recordSample(round, definition, toUnreadable(gap ?? 'it was not read'));
  const value = queue.state.visible + queue.state.inFlight;
  const message = `${label} has a backlog of ${formatCount(value, 'message')}`;
  return recordSample(round, definition, hasBacklog(queue) ? { is: 'bad', value, message } : { is: 'good' });
}

function readRequests(round: Round, record: ClusterStateRecord, resource: Resource): Indicator | undefined {
  const roles = Object.values(findResourceType(resource.kind)?.signals ?? {}).map(({ role }) => role);
  // Messages arrive in a queue whether or not anything consumes them.
  const role = (['work', 'traffic'] as const).find((item) => roles.includes(item));
  if (role === undefined) return undefined;
  const label = formatAwsRef(resource);
  const id = `signals ${label}`;
  const previous = findIndicator(round, id);
  const definition: Definition = {
    id,
    name: `the requests to ${label}`,
    resource,
    kind: 'requests',
    // An instance's traffic is bytes, and cannot fail.
    ...(roles.some((item) => item === 'work' || item === 'errors' || item === 'throttles') && { isWork: true }),
    lagSeconds: periodSeconds,
    stepSeconds: periodSeconds,
    state: previous?.state,
  };
  const view = findAwsView(record, resource);
  const counts = view ? countMinutes(round, view, role) : [];
  const isImpossible = counts.some(({ total, failed }) => !Number.isFinite(total) || failed < 0);
  const gap = isImpossible ? 'they have impossible values' : findMetricsGap(record, resource);
  if (gap !== undefined) return recordSample(round, definition, toUnreadable(gap, `the metrics of ${label}`));
  const { plan, release } = round.subject;
  // The time of an undo is that of the fix, and what came just before that was the fault.
  const changedAt = plan?.action.id === undoActionId ? undefined : parseInstant(plan?.action.params.at);
  const brokenAt = toElapsed(round, release?.comparedWith ?? changedAt ?? getIncidentStart(round));
  const timeoutSeconds = isViewOf(view, 'function') ? view.state.timeoutSeconds : 0;
  const slowness = view && findSlowness(round, view, brokenAt);
  const norm: State = { ...findNorm(counts, brokenAt), timeoutSeconds, ...(slowness && { slowness }) };
  const state = State.safeParse(previous?.state).data ?? norm;
  // Only a plan that restores a state says that its target must be in use. A dead-letter queue, for example, is idle.
  const mustWork =
    plan !== undefined && restoresAwsState(plan) && (label === formatAwsRef(plan.target) || state.wasActive);
  // A target group counts no requests while its service has no task, whichever plan repairs that.
  const hadNoTasks =
    isViewOf(view, 'targetGroup') &&
    round.indicators.some((item) => item.kind === 'availability' && selectBefore(item.measurements).some(isBad));
  const stopMessage = `${label} had no ${role}`;
  const isSilenceBad = (mustWork || hadNoTasks) && state.wasActive;

  const { baseline } = getEarlierPeriods(round);
  const timeline = release
    ? measureTimedMinutes(
        round,
        view,
        counts.filter(({ from, to }) => from >= baseline.from - periodSeconds && to <= baseline.to),
        state,
      )
    : measureBefore(previous?.measurements ?? [], counts, { state, brokenAt, hadNoTasks, isSilenceBad, stopMessage });
  // An invocation is reported when it ends, so a raised timeout hides for that long those that still hang.
  const hiddenSeconds = timeoutSeconds > Math.max(periodSeconds, state.timeoutSeconds) ? timeoutSeconds : 0;
  const { elapsedSeconds, rollout } = round;
  const isSettled = ({ from, to }: Measurement) =>
    from >= (rollout.effectAt ?? 0) && to + hiddenSeconds <= elapsedSeconds;
  const after = counts.filter(({ from }) => from >= 0);
  timeline.push(...measureTimedMinutes(round, view, after, state).filter((item) => isBad(item) || isSettled(item)));
  const silence = {
    message: `${label} has had no ${role} since the change`,
    mustWork: mustWork || timeline.some(isBad),
    delaySeconds: publishingSeconds + hiddenSeconds,
  };
  timeline.push(...measureSilence(round, timeline, silence));
  return { ...recordPeriods(round, { ...definition, state }, []), measurements: timeline };
}

interface Fault {
  state: State;
  brokenAt: number;
  hadNoTasks: boolean;
  /** Set if any lack of requests is a symptom. Otherwise, only an unusual pause is one. */
  isSilenceBad: boolean;
  stopMessage: string;
}

/** Measures the time before the fix. Its last datapoints may arrive only after the fix. */
function measureBefore(
  recorded: readonly Measurement[],
  counts: readonly RequestCount[],
  { state, brokenAt, hadNoTasks, isSilenceBad, stopMessage }: Fault,
): Measurement[] {
  const start = Math.max(-baselineSeconds, brokenAt - publishingSeconds);
  const before = counts.filter(({ from, to }) => to <= 0 && from >= start);
  const timeline = addMeasurements(selectBefore(recorded).filter(isConclusive), measureRequests([], before, state));
  if (timeline.some(isBad)) return timeline;
  const stoppedAt = Math.max(brokenAt, timeline.findLast(({ total }) => total)?.to ?? brokenAt);
  if (
    (isSilenceBad && -stoppedAt > publishingSeconds + periodSeconds) ||
    (stoppedAt < 0 && hasUnusualPause(counts, brokenAt))
  )
    return [...timeline, { from: stoppedAt, to: 0, is: 'bad', message: stopMessage }];
  if (timeline.length === 0) return [{ from: start, to: 0, is: 'good', total: 0 }];
  // What was served before the tasks stopped is not the state that the fix has replaced.
  return hadNoTasks ? timeline.filter(({ from }) => from >= brokenAt) : timeline;
}

/**
 * Whether the requests paused between a fault and its fix for longer than they ever did before. A datapoint after the
 * pause shows that CloudWatch is not just late. A minute without requests counts if most of it was before the fix.
 */
function hasUnusualPause(counts: readonly RequestCount[], brokenAt: number): boolean {
  const pauses = counts.flatMap(({ to }, index) => {
    const next = counts[index + 1];
    return next && to < 0 ? { endsAt: next.from, seconds: Math.round(Math.min(0, next.from) - to) } : [];
  });
  const usual = pauses.filter(({ endsAt }) => endsAt <= brokenAt).map(({ seconds }) => seconds);
  return usual.length >= minUsualMinutes && (pauses.at(-1)?.seconds ?? 0) >= Math.max(...usual) + periodSeconds / 2;
}

/** Says what the time after the last datapoint shows. CloudWatch has no datapoint for a minute without requests. */
function measureSilence(
  round: Round,
  timeline: readonly Measurement[],
  { message, mustWork, delaySeconds }: { message: string; mustWork: boolean; delaySeconds: number },
): Measurement[] {
  const end = timeline.at(-1)?.to ?? 0;
  const period = getUnreadPeriod(round, timeline);
  if (period === undefined) return [];
  const unread = { ...period, from: Math.max(period.from, end) };
  // The minute in which the fix took effect does not count.
  const since = Math.max(end, (round.rollout.effectAt ?? 0) + periodSeconds);
  const isOverdue = unread.to - since > delaySeconds + periodSeconds;
  if (mustWork) return isOverdue ? [{ ...unread, is: 'unknown', message }] : [];
  return isOverdue || timeline.every(({ total }) => total === 0) ? [{ ...unread, is: 'good', total: 0 }] : [];
}

function findNorm(counts: readonly RequestCount[], brokenAt: number): Omit<State, 'timeoutSeconds'> {
  // The fault can precede its alert by some minutes, which a median ignores.
  const usual = getUpperMedian(counts.filter(({ to }) => to <= brokenAt).map(({ failed, total }) => failed / total));
  return { usualShare: getUsualShare({ failed: usual ?? 0, total: 1 }), wasActive: usual !== undefined };
}

/** Lists the minutes with requests. One that is incomplete can only show a failure. */
function countMinutes(round: Round, view: AwsView, role: SignalRole): RequestCount[] {
  const [activity, failures] = [sumRoles(view, role), sumRoles(view, 'errors', 'throttles')];
  const throttles = sumRoles(view, 'throttles');
  const minutes = [...new Set([...activity.keys(), ...failures.keys()])].sort();
  return minutes.flatMap((at) => {
    const failed = failures.get(at) ?? 0;
    // Throttled requests are not counted as traffic.
    const total = Math.max((activity.get(at) ?? 0) + (throttles.get(at) ?? 0), failed);
    const from = toElapsed(round, at);
    const to = Math.min(roundTime(from + periodSeconds), round.elapsedSeconds);
    // The latest minute may still be arriving if it has fewer requests than the one before it.
    const isArriving = at === minutes.at(-1) && total < (activity.get(addSeconds(at, -periodSeconds)) ?? 0);
    const isComplete = from + periodSeconds + (isArriving ? publishingSeconds : 0) <= round.elapsedSeconds;
    return total !== 0 && from < to && (isComplete || failed >= minFailures) ? { from, to, total, failed } : [];
  });
}

/** Adds up the signals with these roles, for each minute. */
function sumRoles({ ref, metrics }: AwsView, ...roles: SignalRole[]): Map<Instant, number> {
  const totals = new Map<Instant, number>();
  for (const [name, { role }] of Object.entries(findResourceType(ref.kind)?.signals ?? {}))
    for (const { at, value } of (roles.includes(role) && metrics[name]) || [])
      totals.set(at, (totals.get(at) ?? 0) + value);
  return totals;
}
