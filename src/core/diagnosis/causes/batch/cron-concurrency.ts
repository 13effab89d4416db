import * as z from 'zod';
import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Job } from '../../../../contracts/kubernetes/workloads.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listJobRuns, readCronJob } from '../../../evidence/cluster/batch/runs.ts';
import { parseSchedule, wasDue } from '../../../evidence/cluster/batch/schedule.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import { listRuns } from '../fixes/jobs.ts';
import { findSubject } from '../fixes/objects.ts';

/** Detects a long-running Job that blocks a CronJob with `concurrencyPolicy: Forbid`. */
export const runHangs = defineCause({
  id: 'cron.run-hangs',
  title: 'Hung Job blocks subsequent CronJob runs',
  summary: 'cannot start new runs while an earlier one hangs',
  category: 'symptom',
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  facts: { schedule: z.string() },
  recommendations: ['job.recreate', 'job.set-fields'],
  detect(cluster, candidate) {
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
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [
        { from: citeObject(active), message: `running since ${since}` },
        {
          from: citeObject(candidate),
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
  fixes: [
    {
      action: 'job.delete',
      derive: (context) => {
        const runs = listRuns(context);
        const hung = pickOnly(runs.filter(({ status }) => status?.active));
        const hasSucceeded =
          runs.some(({ status }) => status?.completionTime) ||
          asRecord(findSubject(context)?.status).lastSuccessfulTime;
        // If no run has ever completed, the next one would hang too.
        if (hung === undefined || !hasSucceeded) return undefined;
        return {
          target: toTarget(hung),
          params: {},
          source: 'state',
          reason: 'Earlier runs completed, and this one blocks all later runs.',
        };
      },
    },
  ],
});

/** Some Jobs outlast their interval by design. Up to twice the duration of an earlier run counts as typical. */
const isTypicalDuration = (runs: readonly Job[], seconds: number): boolean =>
  runs.some(({ status }) => {
    const [startedAt, completedAt] = [parseInstant(status?.startTime), parseInstant(status?.completionTime)];
    return startedAt !== undefined && completedAt !== undefined && 2 * secondsBetween(startedAt, completedAt) > seconds;
  });

/** Some overlap is normal for slow Jobs. This many concurrent runs suggests a growing backlog. */
const minConcurrentRuns = 5;

/** Detects Jobs that accumulate under `concurrencyPolicy: Allow` without completing. */
export const runsPileUp = defineCause({
  id: 'cron.runs-pile-up',
  title: 'CronJob runs start faster than they complete',
  summary: 'starts new runs faster than they finish',
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  facts: { concurrencyPolicy: z.string() },
  recommendations: ['cron.suspend', 'job.set-fields'],
  detect(cluster, candidate) {
    const { concurrencyPolicy = 'Allow' } = (candidate.spec ?? {}) as { concurrencyPolicy?: unknown };
    if (concurrencyPolicy !== 'Allow') return { is: 'healthy' };
    const found = listJobRuns(cluster, candidate);
    if (found.is === 'unknown') return { is: 'healthy' };
    const active = found.runs.filter(({ status }) => (status?.active ?? 0) > 0);
    if (active.length < minConcurrentRuns) return { is: 'healthy' };
    const oldest = active.at(-1);
    const since = oldest?.status?.startTime ?? '';
    // Overlap is bounded as long as runs complete. Check the CronJob status too, since completed Jobs may be deleted.
    const lastSuccess = readCronJob(candidate)?.status?.lastSuccessfulTime ?? '';
    if (lastSuccess > since || found.runs.some(({ status }) => (status?.completionTime ?? '') > since))
      return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [
        {
          from: citeObject(candidate),
          message: `${active.length} runs are active at once, concurrencyPolicy is Allow`,
        },
        ...(oldest === undefined
          ? []
          : [{ from: citeObject(oldest), message: `running since ${oldest.status?.startTime}` }]),
      ],
      facts: { concurrencyPolicy },
      recommendations: [
        { id: 'cron.suspend', message: 'Suspend the CronJob and delete the Jobs that are no longer needed' },
        { id: 'job.set-fields', message: 'Set concurrencyPolicy Forbid and activeDeadlineSeconds' },
      ],
    });
  },
});

/** Enough consecutive replacements to rule out an occasional slow run. */
const minReplacedRuns = 5;

/** Detects a CronJob with `concurrencyPolicy: Replace` that always has an active Job but never completes one. */
export const runsReplaced = defineCause({
  id: 'cron.runs-replaced',
  title: 'CronJob runs are replaced before they complete',
  summary: 'replaces each run before it can finish',
  category: 'symptom',
  kinds: ['CronJob'],
  requiredKinds: ['Job'],
  facts: { schedule: z.string() },
  recommendations: ['job.set-fields'],
  detect(cluster, candidate) {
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
    if (active === undefined || hasFinishedRun || !wasDue(schedule, since, cluster.at, minReplacedRuns))
      return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [
        {
          from: citeObject(candidate),
          message: `schedule is "${cron.spec.schedule}", but no run has completed since ${since}`,
        },
        { from: citeObject(active), message: 'is running and will be replaced (concurrencyPolicy Replace)' },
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
  fixes: [
    {
      action: 'job.set-fields',
      derive: () => ({
        params: { concurrencyPolicy: 'Forbid' },
        source: 'state',
        reason: 'Runs take longer than the schedule interval. With Forbid, the next run waits for them to finish.',
      }),
    },
  ],
});
