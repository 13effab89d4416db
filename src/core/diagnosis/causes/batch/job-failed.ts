import * as z from 'zod';
import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Job } from '../../../../contracts/kubernetes/workloads.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { findFailedRun } from '../../../evidence/cluster/batch/runs.ts';
import { findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { listFailedPodsByOwner } from '../../../evidence/cluster/workloads/ownership.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { askInteger, type FixContext, type FixValues } from '../fix.ts';
import { listRuns } from '../fixes/jobs.ts';
import { named } from '../wording.ts';

/** Detects a Job that was terminated by `activeDeadlineSeconds`. */
export const jobDeadlineExceeded = defineCause({
  id: 'job.deadline-exceeded',
  title: 'DeadlineExceeded: Job ran past its deadline',
  summary: 'was stopped because it ran past its deadline',
  describe: ({ activeDeadlineSeconds }) => ({
    summary: named`was stopped because it ran past its deadline of ${activeDeadlineSeconds} seconds`,
  }),
  // The deadline also expires when pods never start.
  category: 'symptom',
  kinds: ['Job', 'CronJob'],
  requiredKinds: ['Job'],
  facts: { activeDeadlineSeconds: z.number().nullable() },
  recommendations: ['job.set-fields', 'job.recreate'],
  detect(cluster, candidate) {
    const run = findFailedRun(cluster, candidate);
    if (run.is === 'unknown') return run;
    if (run.is === 'healthy' || run.reason !== 'DeadlineExceeded') return { is: 'healthy' };
    const seconds = run.job.spec?.activeDeadlineSeconds;
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(run.job),
          message: `Failed: DeadlineExceeded, activeDeadlineSeconds is ${seconds ?? 'set on its pods'}`,
        },
      ],
      facts: { activeDeadlineSeconds: seconds ?? null },
      recommendations: [
        {
          id: 'job.set-fields',
          message: 'Set the deadline to 1.5 times the duration of a successful run, or investigate the slowdown',
        },
        { id: 'job.recreate', message: 'Then recreate the Job' },
      ],
    });
  },
  fixes: [
    {
      action: 'job.set-fields',
      derive: (context) => (context.analysis.object.kind === 'CronJob' ? extendDeadline(context) : undefined),
    },
    {
      action: 'job.recreate',
      derive: (context) => (context.analysis.object.kind === 'CronJob' ? undefined : extendDeadline(context)),
    },
  ],
});

/** Reports a failed Job as a symptom. Container analyzers determine why its pods failed. */
export const jobFailed = defineCause({
  id: 'job.failed',
  title: 'Job failed after its pods failed',
  summary: 'has failed because its pods failed',
  category: 'symptom',
  kinds: ['Job', 'CronJob'],
  requiredKinds: ['Job', 'Pod'],
  facts: { reason: z.string() },
  recommendations: ['job.recreate', 'cron.suspend'],
  detect(cluster, candidate) {
    const run = findFailedRun(cluster, candidate);
    if (run.is === 'unknown') return run;
    if (run.is === 'healthy' || run.reason === 'DeadlineExceeded') return { is: 'healthy' };
    const pods = cluster.list('Pod', candidate.metadata.namespace);
    const failedPods =
      pods.is === 'unknown' ? [] : listFailedPodsByOwner(parsePods(pods.objects).valid, 'Job', run.job.metadata.name);
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [{ from: citeObject(run.job), message: `Failed: ${run.reason} ${shortenAround(run.message, 300)}` }],
      facts: { reason: run.reason },
      recommendations: [
        {
          id: 'job.recreate',
          message: `Fix the error in the last pod's log, then recreate the Job (its template is immutable)`,
        },
      ],
      pods: failedPods,
    });
  },
  fixes: [
    {
      action: 'job.recreate',
      derive: (context) => {
        const [job] = listRuns(context);
        if (job === undefined) return undefined;
        const pods = parsePods(listKnown(context.cluster, 'Pod', job.metadata.namespace)).valid;
        const failed = listFailedPodsByOwner(pods, 'Job', job.metadata.name);
        if (failed.length === 0 || !failed.every(wasInterrupted)) return undefined;
        return {
          target: toTarget(job),
          params: {},
          source: 'state',
          reason: 'Every attempt was interrupted by the cluster. None failed on its own.',
        };
      },
    },
  ],
});

function getDurationSeconds({ status }: Job): number {
  const [start, end] = [parseInstant(status?.startTime), parseInstant(status?.completionTime)];
  return start === undefined || end === undefined ? 0 : secondsBetween(start, end);
}

function extendDeadline(context: FixContext<{ activeDeadlineSeconds: number | null }>): FixValues | undefined {
  const deadline = context.facts.activeDeadlineSeconds;
  if (deadline === null) return undefined;
  const longest = Math.max(0, ...listRuns(context).map(getDurationSeconds));
  // A run that takes far longer than earlier ones may hang, in which case no deadline is enough.
  if (longest < deadline / 2)
    return {
      params: {},
      inputs: [askInteger('activeDeadlineSeconds', `The time that a run needs, above ${deadline} seconds`)],
      reason: 'No earlier run shows how much time is needed.',
    };
  return {
    params: { activeDeadlineSeconds: Math.ceil(2 * Math.max(longest, deadline)) },
    source: 'calculation',
    reason: `A successful run took ${longest} s, and the deadline is ${deadline} s.`,
  };
}

/** Excludes kubelet evictions, which the pod's own resource use can cause. */
function wasInterrupted({ status }: Pod): boolean {
  const disruption = findCondition(status?.conditions, 'DisruptionTarget');
  return (
    status?.reason !== 'Evicted' &&
    (disruption?.status === 'True' ||
      /^(?:NodeShutdown|Shutdown|Terminated|NodeLost|Preempting)$/.test(status?.reason ?? ''))
  );
}
