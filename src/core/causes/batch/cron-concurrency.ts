import { parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Job } from '../../../contracts/kubernetes/workloads.ts';
import { listJobRuns, readCronJob } from '../../model/batch/runs.ts';
import { parseSchedule, wasDue } from '../../model/batch/schedule.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { ageSeconds, findCondition } from '../../model/pods/pod-state.ts';
import type { Analyzer } from '../../model/types.ts';

/** Detects a long-running Job that blocks a CronJob with `concurrencyPolicy: Forbid`. */
export const runHangs: Analyzer & { id: 'cron.run-hangs' } = {
  id: 'cron.run-hangs',
  title: 'Hung Job blocks subsequent CronJob runs',
  version: 1,
  category: 'symptom',
  failureModes: [84],
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  recommendations: ['job.recreate', 'job.set-fields'],
  analyze(cluster, candidate) {
    const cron = readCronJob(candidate);
    if (cron === undefined || cron.spec.suspend === true || cron.spec.concurrencyPolicy !== 'Forbid')
      return { is: 'healthy' };
    const schedule = parseSchedule(cron.spec.schedule);
    const found = listJobRuns(cluster, candidate);
    if (found.is === 'unknown') return (cron.status?.active ?? []).length > 0 ? found : { is: 'healthy' };
    const active = found.runs.find((job) => (job.status?.active ?? 0) > 0 && !job.status?.completionTime);
    const since = parseInstant(active?.status?.startTime ?? active?.metadata.creationTimestamp);
    if (schedule === undefined || active === undefined || since === undefined) return { is: 'healthy' };
    if (!wasDue(schedule, since, cluster.at, 3) || isTypicalDuration(found.runs, ageSeconds(since, cluster.at) ?? 0))
      return { is: 'healthy' };
    return createFinding(runHangs, cluster, {
      view: candidate,
      confidence: 0.8,
      evidence: [
        { from: formatObjectRef(active), message: `running since ${since}` },
        {
          from: formatObjectRef(candidate),
          message: `schedule is "${cron.spec.schedule}", but concurrencyPolicy Forbid prevents a second run`,
        },
      ],
      facts: { schedule: cron.spec.schedule },
      recommendations: [
        {
          id: 'job.recreate',
          message: `Inspect the pod of Job ${active.metadata.name}, then delete the Job so that the next run can start`,
        },
        { id: 'job.set-fields', message: 'Set activeDeadlineSeconds so that a run cannot hang indefinitely' },
      ],
    });
  },
};

/** Some Jobs outlast their interval by design. Up to twice the duration of an earlier run counts as typical. */
const isTypicalDuration = (runs: readonly Job[], seconds: number): boolean =>
  runs.some(({ status }) => {
    const [startedAt, completedAt] = [parseInstant(status?.startTime), parseInstant(status?.completionTime)];
    return startedAt !== undefined && completedAt !== undefined && 2 * secondsBetween(startedAt, completedAt) > seconds;
  });

/** Some overlap is normal for slow Jobs. This many concurrent runs suggests a growing backlog. */
const MIN_CONCURRENT_RUNS = 5;

/** Detects Jobs that accumulate under `concurrencyPolicy: Allow` without completing. */
export const runsPileUp: Analyzer & { id: 'cron.runs-pile-up' } = {
  id: 'cron.runs-pile-up',
  title: 'CronJob runs start faster than they complete',
  version: 1,
  failureModes: [82, 84],
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  recommendations: ['cron.suspend', 'job.set-fields'],
  analyze(cluster, candidate) {
    const { concurrencyPolicy = 'Allow' } = (candidate.spec ?? {}) as { concurrencyPolicy?: unknown };
    if (concurrencyPolicy !== 'Allow') return { is: 'healthy' };
    const found = listJobRuns(cluster, candidate);
    if (found.is === 'unknown') return { is: 'healthy' };
    const active = found.runs.filter(({ status }) => (status?.active ?? 0) > 0);
    if (active.length < MIN_CONCURRENT_RUNS) return { is: 'healthy' };
    const oldest = active.at(-1);
    const since = oldest?.status?.startTime ?? '';
    // Overlap is bounded as long as runs complete. Check the CronJob status too, since completed Jobs may be deleted.
    const lastSuccess = readCronJob(candidate)?.status?.lastSuccessfulTime ?? '';
    if (lastSuccess > since || found.runs.some(({ status }) => (status?.completionTime ?? '') > since))
      return { is: 'healthy' };
    return createFinding(runsPileUp, cluster, {
      view: candidate,
      confidence: 0.8,
      evidence: [
        {
          from: formatObjectRef(candidate),
          message: `${active.length} runs are active at once, concurrencyPolicy is Allow`,
        },
        ...(oldest === undefined
          ? []
          : [{ from: formatObjectRef(oldest), message: `running since ${oldest.status?.startTime}` }]),
      ],
      facts: { concurrencyPolicy },
      recommendations: [
        { id: 'cron.suspend', message: 'Suspend the CronJob and delete the Jobs that are no longer needed' },
        { id: 'job.set-fields', message: 'Set concurrencyPolicy Forbid and activeDeadlineSeconds' },
      ],
    });
  },
};

/** Enough consecutive replacements to rule out an occasional slow run. */
const MIN_REPLACED_RUNS = 5;

/** Detects a CronJob with `concurrencyPolicy: Replace` that always has an active Job but never completes one. */
export const runsReplaced: Analyzer & { id: 'cron.runs-replaced' } = {
  id: 'cron.runs-replaced',
  title: 'CronJob runs are replaced before they complete',
  version: 1,
  category: 'symptom',
  failureModes: [82, 84],
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  recommendations: ['job.set-fields'],
  analyze(cluster, candidate) {
    const cron = readCronJob(candidate);
    if (cron === undefined || cron.spec.suspend === true || cron.spec.concurrencyPolicy !== 'Replace')
      return { is: 'healthy' };
    const schedule = parseSchedule(cron.spec.schedule);
    const since = parseInstant(cron.status?.lastSuccessfulTime ?? cron.metadata.creationTimestamp);
    const found = listJobRuns(cluster, candidate);
    if (schedule === undefined || since === undefined || found.is === 'unknown') return { is: 'healthy' };
    const active = found.runs.find(({ status }) => (status?.active ?? 0) > 0);
    const hasFinishedRun = found.runs.some(({ status }) =>
      ['Complete', 'Failed'].some((type) => {
        const { status: conditionStatus, lastTransitionTime } = findCondition(status?.conditions, type) ?? {};
        return conditionStatus === 'True' && (parseInstant(lastTransitionTime) ?? '') > since;
      }),
    );
    if (active === undefined || hasFinishedRun || !wasDue(schedule, since, cluster.at, MIN_REPLACED_RUNS))
      return { is: 'healthy' };
    return createFinding(runsReplaced, cluster, {
      view: candidate,
      confidence: 0.8,
      evidence: [
        {
          from: formatObjectRef(candidate),
          message: `schedule is "${cron.spec.schedule}", but no run has completed since ${since}`,
        },
        { from: formatObjectRef(active), message: 'is running and will be replaced (concurrencyPolicy Replace)' },
      ],
      facts: { schedule: cron.spec.schedule },
      recommendations: [
        {
          id: 'job.set-fields',
          message: `Schedule ${candidate.metadata.name} at an interval longer than one run, or set concurrencyPolicy to Forbid`,
        },
      ],
    });
  },
};
