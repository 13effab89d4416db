import * as z from 'zod';
import { parseInstant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { CronJob } from '../../../../contracts/kubernetes/workloads.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { readCronJob } from '../../../evidence/cluster/batch/runs.ts';
import { parseSchedule, wasDue } from '../../../evidence/cluster/batch/schedule.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { getObjectEvents, type NormalizedEvent } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askText } from '../fix.ts';
import { findSubject } from '../fixes/objects.ts';

/** The controller syncs every ten seconds, so a shorter starting deadline is usually missed. */
const syncIntervalSeconds = 10;
const minMissedRuns = 3;
const recentSeconds = 3600;

/** Excludes `UnsupportedSchedule`: the controller warns about a time zone in the schedule but still runs it. */
const invalidScheduleReason = /^(Unpars\w{1,12}Schedule|InvalidSchedule|UnknownTimeZone)$/;
const missedRunReason = /^(TooManyMissedTimes|MissSchedule|MissedSchedule|FailedNeedsStart|FailedCreate)$/;

interface MissedRunCause {
  reason: 'schedule' | 'deadline' | 'refused' | 'unknown';
  message: string;
  recommendation: string;
}

/** Detects a CronJob that is not suspended but does not create Jobs on schedule. */
export const cronMissed = defineCause({
  id: 'cron.runs-missed',
  title: 'CronJob is missing scheduled runs',
  summary: 'does not start its scheduled runs',
  kinds: ['CronJob'],
  requiredKinds: ['Event'],
  facts: {
    reason: z.enum(['unknown', 'schedule', 'deadline', 'refused']),
    schedule: z.string(),
    timeZone: z.string().nullable(),
  },
  recommendations: ['job.set-fields'],
  detect(cluster, candidate) {
    const cron = readCronJob(candidate);
    if (cron === undefined || cron.spec.suspend === true || candidate.metadata.deletionTimestamp)
      return { is: 'healthy' };
    const events = listRecentEvents(cluster, candidate);
    const cause = explainMissedRuns(cluster, cron, events);
    if (cause === undefined) return { is: 'healthy' };
    const event = events.findLast(({ reason }) => invalidScheduleReason.test(reason) || missedRunReason.test(reason));
    return createFinding({
      view: candidate,
      confidence: cause.reason === 'unknown' ? 'possible' : event === undefined ? 'likely' : 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: cause.message },
        ...(event === undefined
          ? []
          : [{ from: event.from, message: `${event.reason}: ${shortenAround(event.message, 300)}` }]),
      ],
      facts: { reason: cause.reason, schedule: cron.spec.schedule, timeZone: cron.spec.timeZone ?? null },
      recommendations: [{ id: 'job.set-fields', message: cause.recommendation }],
    });
  },
  fixes: [
    {
      action: 'job.set-fields',
      derive: (context) => {
        const { cluster, facts } = context;
        if (facts.reason === 'deadline')
          return {
            params: { startingDeadlineSeconds },
            source: 'default',
            reason: 'The controller then has time to start each run, and ignores older missed runs.',
          };
        if (facts.reason !== 'schedule') return undefined;
        const cron = findSubject(context);
        const input =
          cron && listRecentEvents(cluster, cron).some(({ reason }) => reason === 'UnknownTimeZone')
            ? askText('timeZone', 'An IANA time zone, such as Europe/Berlin')
            : askText('schedule', 'The schedule in cron syntax');
        return { params: {}, inputs: [input], reason: 'The controller rejects the current value.' };
      },
    },
  ],
});

function explainMissedRuns(
  cluster: ClusterState,
  cron: CronJob,
  events: readonly NormalizedEvent[],
): MissedRunCause | undefined {
  const { schedule: text, timeZone, startingDeadlineSeconds: deadline } = cron.spec;
  const scheduleText = `"${text}"${timeZone === undefined ? '' : ` in ${timeZone}`}`;
  const schedule = parseSchedule(text);
  const since = parseInstant(cron.status?.lastScheduleTime ?? cron.metadata.creationTimestamp);
  if (events.some(({ reason }) => invalidScheduleReason.test(reason)))
    return {
      reason: 'schedule',
      message: `invalid schedule ${scheduleText}`,
      recommendation: `Correct the schedule or time zone: ${scheduleText}`,
    };
  if (schedule === undefined || since === undefined) return undefined;
  // An active run may be blocking new ones, which is not a scheduling problem.
  if ((cron.status?.active ?? []).length > 0) return undefined;
  // One missed run is enough if the controller reported it.
  const minMissed = events.some(({ reason }) => /^Miss\w{0,4}Schedule$/.test(reason)) ? 1 : minMissedRuns;
  if (!wasDue(schedule, since, cluster.at, minMissed)) return undefined;
  const message = `schedule is ${scheduleText}, but no Job has started since ${since}`;
  if (deadline !== undefined && deadline < syncIntervalSeconds)
    return {
      reason: 'deadline',
      message: `${message}; startingDeadlineSeconds is ${deadline}`,
      recommendation: 'Set startingDeadlineSeconds to 60 or more',
    };
  if (events.some(({ reason }) => reason === 'TooManyMissedTimes'))
    return {
      reason: 'deadline',
      message,
      recommendation: 'Set startingDeadlineSeconds so that old missed runs are no longer counted',
    };
  if (events.some(({ reason }) => reason === 'FailedCreate'))
    return {
      reason: 'refused',
      message,
      recommendation: 'Job creation fails: check the event for a quota, policy or validation error',
    };
  // A CronJob that has never run may be idle for other reasons. One with a starting deadline does not catch up after a
  // suspension or cluster downtime; it waits for the next scheduled time.
  if (cron.status?.lastScheduleTime === undefined || deadline !== undefined) return undefined;
  return { reason: 'unknown', message, recommendation: 'Check kube-controller-manager, which creates the Jobs' };
}

function listRecentEvents(cluster: ClusterState, candidate: KubeObject): NormalizedEvent[] {
  const found = getObjectEvents(cluster, candidate);
  return found.is === 'unknown'
    ? []
    : found.events.filter((event) => (ageSeconds(event.last, cluster.at) ?? 0) <= recentSeconds);
}

/** Long enough for a slow controller, and shorter than the 100 missed starts at which it warns. */
const startingDeadlineSeconds = 300;
