import { addSeconds, type Instant, parseInstant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { CronJob, Job } from '../../../../contracts/kubernetes/workloads.ts';
import { createListParser } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';
import { isStaleFailedJob, listCronJobRuns } from '../workloads/jobs.ts';
import { hasSuccessfulRerun } from './retries.ts';
import { parseSchedule, wasDue } from './schedule.ts';

const hourSeconds = 3600;
/** A CronJob that runs this often is assumed to rely on the next run as its retry. */
const minRunsPerHour = 4;
/** Number of consecutive runs without success at which a failure is reported. */
const failedRunThreshold = 3;

/** Whether a frequent CronJob succeeded recently enough to ignore a failed run. */
export function isTransientCronFailure(cron: KubeObject, at: Instant): boolean {
  const parsed = readCronJob(cron);
  const lastSuccess = parseInstant(parsed?.status?.lastSuccessfulTime);
  const schedule = parsed && parseSchedule(parsed.spec.schedule);
  if (lastSuccess === undefined || schedule === undefined) return false;
  return (
    wasDue(schedule, addSeconds(at, -hourSeconds), at, minRunsPerHour) &&
    !wasDue(schedule, lastSuccess, at, failedRunThreshold)
  );
}

const readJobs = createListParser(Job);
const readCronJobs = createListParser(CronJob);
/** Parses an object as a CronJob. Returns undefined if it does not match the schema. */
export const readCronJob = (object: KubeObject): CronJob | undefined => readCronJobs([object]).valid[0];

/** Lists a CronJob's Jobs, newest first. For a Job, returns that Job. */
export function listJobRuns(
  cluster: ClusterState,
  candidate: KubeObject,
): { is: 'found'; runs: readonly Job[] } | UnknownResult {
  if (candidate.kind === 'Job') return { is: 'found', runs: readJobs([candidate]).valid };
  const listed = cluster.list('Job', candidate.metadata.namespace);
  if (listed.is === 'unknown') return listed;
  return { is: 'found', runs: readJobs(listCronJobRuns(candidate, listed.objects)).valid };
}

interface FailedRun {
  is: 'failed';
  job: Job;
  reason: string;
  message: string;
}

/** Returns the latest run if it failed and no run has succeeded since. */
export function findFailedRun(
  cluster: ClusterState,
  candidate: KubeObject,
): FailedRun | { is: 'healthy' } | UnknownResult {
  const found = listJobRuns(cluster, candidate);
  if (found.is === 'unknown') return found;
  const [job] = found.runs;
  const failed = findCondition(job?.status?.conditions, 'Failed');
  if (job === undefined || failed?.status !== 'True') return { is: 'healthy' };
  const age = ageSeconds(failed.lastTransitionTime, cluster.at) ?? 0;
  // Only standalone Jobs become obsolete. A CronJob's latest run counts regardless of age.
  if (candidate.kind === 'Job' && (isStaleFailedJob(candidate, cluster.at) || hasSuccessfulRerun(cluster, candidate)))
    return { is: 'healthy' };
  const lastSuccessAge =
    candidate.kind === 'CronJob'
      ? ageSeconds(readCronJob(candidate)?.status?.lastSuccessfulTime, cluster.at)
      : undefined;
  // A successful Job may already be deleted, so use the CronJob's `lastSuccessfulTime`.
  if (lastSuccessAge !== undefined && (lastSuccessAge < age || isTransientCronFailure(candidate, cluster.at)))
    return { is: 'healthy' };
  return { is: 'failed', job, reason: failed.reason ?? '', message: failed.message ?? '' };
}
