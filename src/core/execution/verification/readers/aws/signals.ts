// Measures the requests to AWS resources by the roles of their CloudWatch metrics.

import * as z from 'zod';
import { findResourceType } from '../../../../../contracts/aws/resource-types/registry.ts';
import type { SignalRole } from '../../../../../contracts/aws/resource-types/resource-type.ts';
import { formatAwsRef } from '../../../../../contracts/aws/resources.ts';
import { undoActionId } from '../../../../../contracts/changes/revert.ts';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import { addSeconds, type Instant, parseInstant } from '../../../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../../contracts/diagnosis/cluster-state.ts';
import type { Indicator, Measurement } from '../../../../../contracts/remediation/verification.ts';
import { getMedian } from '../../../../diagnosis/alert-query/series.ts';
import { type AwsView, findAwsView, isViewOf, listRelated } from '../../../../evidence/aws/view.ts';
import { listPlanResources } from '../../context.ts';
import { getUsualShare, measureRequests, minFailures, type RequestCount } from '../../slots.ts';
import {
  addMeasurements,
  isBad,
  isConclusive,
  roundTime,
  selectBefore,
  selectLastRun,
  sumFailures,
} from '../../timeline.ts';
import {
  assertClockAfterStart,
  type Definition,
  findIndicator,
  getIncidentStart,
  getUnreadPeriod,
  listOwnIndicators,
  type Round,
  recordPeriods,
  recordSample,
  toElapsed,
  toUnreadable,
} from '../round.ts';
import { findMetricsGap, restoresAwsState } from './targets.ts';

const periodSeconds = 60;
/** CloudWatch can publish a datapoint this late. */
const publishingSeconds = 180;
const baselineSeconds = 900;
const maxResources = 12;

/** The usual share is recorded once, because the metrics that are read move on. */
const State = z.object({
  usualShare: z.number(),
  wasActive: z.boolean(),
  /** The requests per second in the quietest minute before the fault. */
  usualRate: z.number(),
  /** A function's timeout before the fix. */
  timeoutSeconds: z.number(),
});
type State = z.infer<typeof State>;

/** Measures the resources that a plan changes, those that must recover, and the target groups of their services. */
export async function readAwsSignals(round: Round): Promise<Indicator[]> {
  const { plan } = round.proposal;
  if (plan.verification.type !== 'aws') return [];
  assertClockAfterStart(round);
  const record = await round.readAwsState();
  const named = listPlanResources(plan);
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
    .flatMap((resource) => readResource(round, record, resource) ?? []);
}

function readResource(round: Round, record: ClusterStateRecord, resource: Resource): Indicator | undefined {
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
    isWork: true,
    lagSeconds: periodSeconds,
    stepSeconds: periodSeconds,
    state: previous?.state,
  };
  const view = findAwsView(record, resource);
  const counts = view ? countMinutes(round, view, role) : [];
  const isImpossible = counts.some(({ total, failed }) => !Number.isFinite(total) || failed < 0);
  const gap = isImpossible ? 'they have impossible values' : findMetricsGap(record, resource);
  if (gap !== undefined) return recordSample(round, definition, toUnreadable(`the metrics of ${label}`, gap));
  const { plan } = round.proposal;
  // The time of an undo is that of the fix, and what came just before that was the fault.
  const changedAt = plan.action.id === undoActionId ? undefined : parseInstant(plan.action.params.at);
  const brokenAt = toElapsed(round, changedAt ?? getIncidentStart(round));
  const timeoutSeconds = isViewOf(view, 'function') ? view.state.timeoutSeconds : 0;
  const state = State.safeParse(previous?.state).data ?? { ...findNorm(counts, brokenAt), timeoutSeconds };
  // Only a plan that restores a state says that its target must be in use. A dead-letter queue, for example, is idle.
  const mustWork = restoresAwsState(plan) && (label === formatAwsRef(plan.target) || state.wasActive);
  // A target group counts no requests while its service has no task, whichever plan repairs that.
  const hadNoTasks =
    isViewOf(view, 'targetGroup') &&
    round.indicators.some((item) => item.kind === 'availability' && selectBefore(item.measurements).some(isBad));
  const stopMessage = (mustWork || hadNoTasks) && state.wasActive ? `${label} had no ${role}` : undefined;

  const timeline = measureBefore(previous?.measurements ?? [], counts, { state, brokenAt, hadNoTasks, stopMessage });
  timeline.push(...selectLostRead(previous?.measurements ?? [], timeline));
  const after = counts.filter(({ from }) => from >= 0);
  timeline.push(...measureRequests(timeline, after, state));
  const message = `${label} has had no ${role} since the change`;
  timeline.push(...measureSilence(round, timeline, { message, mustWork: mustWork || timeline.some(isBad) }));
  return { ...recordPeriods(round, { ...definition, state }, []), measurements: timeline };
}

/**
 * Selects a read that failed just before the fix, unless its time has been measured since. CloudWatch adds the rest of
 * the minute to those last seconds, so they stay unknown, and may have been worse than what a rollback would replace.
 */
function selectLostRead(recorded: readonly Measurement[], before: readonly Measurement[]): Measurement[] {
  const measuredUntil = before.at(-1)?.to ?? 0;
  return selectLastRun(selectBefore(recorded), 'unknown').filter(({ from }) => from >= measuredUntil);
}

interface Fault {
  state: State;
  brokenAt: number;
  hadNoTasks: boolean;
  /** Set if a lack of requests is a symptom. */
  stopMessage: string | undefined;
}

/** Measures the time before the fix. Its last datapoints may arrive only after the fix. */
function measureBefore(
  recorded: readonly Measurement[],
  counts: readonly RequestCount[],
  { state, brokenAt, hadNoTasks, stopMessage }: Fault,
): Measurement[] {
  const start = Math.max(-baselineSeconds, brokenAt - publishingSeconds);
  const before = counts.filter(({ from, to }) => to <= 0 && from >= start);
  const all = addMeasurements(selectBefore(recorded).filter(isConclusive), measureRequests([], before, state));
  // A stray failure from before the fault must not hide that the requests have stopped.
  const early = all.filter((item) => isBad(item) && item.to <= brokenAt);
  const timeline = Math.round(sumFailures(all)) < minFailures ? all.filter((item) => !early.includes(item)) : all;
  if (timeline.some(isBad)) return timeline;
  const stoppedAt = Math.max(brokenAt, timeline.findLast(({ total }) => total)?.to ?? brokenAt);
  if (stopMessage !== undefined && -stoppedAt > publishingSeconds + periodSeconds)
    return [...timeline, { from: stoppedAt, to: 0, is: 'bad', message: stopMessage }];
  // What was served before the tasks stopped is not the state that the fix has replaced.
  return hadNoTasks ? timeline.filter(({ from }) => from >= brokenAt) : timeline;
}

/** Says what the time after the last datapoint shows. CloudWatch has no datapoint for a minute without requests. */
function measureSilence(
  round: Round,
  timeline: readonly Measurement[],
  { message, mustWork }: { message: string; mustWork: boolean },
): Measurement[] {
  const unread = getUnreadPeriod(round, timeline);
  if (unread === undefined) return [];
  const isOverdue = unread.to - unread.from > publishingSeconds + periodSeconds;
  if (mustWork) return isOverdue ? [{ ...unread, is: 'unknown', message }] : [];
  return isOverdue || timeline.length === 0 ? [{ ...unread, is: 'good', total: 0 }] : [];
}

function findNorm(counts: readonly RequestCount[], brokenAt: number): Omit<State, 'timeoutSeconds'> {
  const getShare = (minutes: readonly RequestCount[]) => getMedian(minutes.map(({ failed, total }) => failed / total));
  const earlier = counts.filter(({ to }) => to <= brokenAt);
  const usual = getShare(earlier);
  const usualRate = usual === undefined ? 0 : Math.min(...earlier.map(({ total }) => total)) / periodSeconds;
  return { usualShare: getUsualShare({ failed: usual ?? 0, total: 1 }), usualRate, wasActive: usual !== undefined };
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
