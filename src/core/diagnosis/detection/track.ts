import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { TrackedProblem } from '../../../contracts/changes/detection.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Observation, Problem } from './observe.ts';

/** The problems to remember after a read, and the alerts to send. */
export interface ProblemUpdate {
  problems: TrackedProblem[];
  alerts: Alert[];
}

/** A firing alert is repeated, as Alertmanager does, so that a lost one is not lost for good. */
const repeatSeconds = 3600;
/** A crash loop is not seen between a pod's replacement and its next crashes. */
const missingSeconds = 600;
/** Keeps the stored item within its size limit. Further problems are tracked once others have ended. */
const maxProblems = 500;

const titles = { CrashLoopBackOff: 'is in CrashLoopBackOff', RolloutStuck: 'has a stuck rollout', JobFailed: 'failed' };

/**
 * Decides which alerts fire and resolve. A problem fires in the second read at the earliest, so it is stored before its
 * alert is sent, and a crash in between cannot leave an alert that never resolves.
 *
 * @param wasRead - Whether the read covered an object. If so, and it has no observation, it no longer exists.
 */
export function trackProblems(
  previous: readonly TrackedProblem[],
  { cluster, now, observations }: { cluster: string; now: Instant; observations: readonly Observation[] },
  wasRead: (object: TrackedProblem['object']) => boolean,
): ProblemUpdate {
  const observed = new Map(observations.map((item) => [toTargetKey(item.object), item]));
  const update: ProblemUpdate = { problems: [], alerts: [] };
  for (const tracked of previous) {
    const observation = observed.get(toTargetKey(tracked.object));
    const problem = observation?.problems.find(({ type }) => type === tracked.type);
    if (!wasRead(tracked.object) || (!problem && observation?.recovery === 'unknown')) update.problems.push(tracked);
    else if (problem) {
      const next = continueProblem(tracked, problem, now);
      const isDue = next.sentAt ? secondsBetween(next.sentAt, now) >= repeatSeconds : next.dueAt <= now;
      update.problems.push(isDue ? { ...next, sentAt: now } : next);
      if (isDue) update.alerts.push(buildFiringAlert(cluster, next, problem));
    } else {
      const { missingSince = now } = tracked;
      const mayReturn = observation?.recovery === 'likely' && secondsBetween(missingSince, now) < missingSeconds;
      if (tracked.sentAt && mayReturn) update.problems.push({ ...tracked, missingSince });
      else if (tracked.sentAt || tracked.dueAt <= now) update.alerts.push(buildResolvedAlert(cluster, tracked));
    }
  }
  const known = new Set(previous.map(({ type, object }) => `${type} ${toTargetKey(object)}`));
  const added = observations.flatMap(({ object, problems }) =>
    problems
      .filter(({ type }) => !known.has(`${type} ${toTargetKey(object)}`))
      .map((problem) => startProblem(object, problem, now)),
  );
  return { ...update, problems: [...update.problems, ...added].slice(0, maxProblems) };
}

const startProblem = (object: TrackedProblem['object'], { type, seconds, progress }: Problem, now: Instant) => ({
  type,
  object,
  since: now,
  dueAt: addSeconds(now, seconds),
  ...(progress !== undefined && { progress }),
});

function continueProblem(
  { missingSince: _, ...tracked }: TrackedProblem,
  problem: Problem,
  now: Instant,
): TrackedProblem {
  if (tracked.sentAt !== undefined) return tracked;
  if (tracked.progress !== problem.progress) return startProblem(tracked.object, problem, now);
  return { ...tracked, dueAt: addSeconds(tracked.since, problem.seconds) };
}

const buildResolvedAlert = (cluster: string, { type, object, since }: TrackedProblem): Alert => ({
  source: 'detection',
  senderId: `${cluster}/${toTargetKey(object)}/${type}`,
  status: 'resolved',
  title: `${formatResource(object)} ${titles[type]}`,
  namespace: object.namespace,
  workload: object.name,
  resource: object,
  startedAt: since,
  labels: { alertname: type, namespace: object.namespace, workload: object.name },
});

const buildFiringAlert = (cluster: string, tracked: TrackedProblem, { message, isOutage }: Problem): Alert => ({
  ...buildResolvedAlert(cluster, tracked),
  status: 'firing',
  severity: isOutage ? 'high' : 'medium',
  description: shortenAround(redactText(message), 500),
});
