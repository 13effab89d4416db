import { findFailedRun } from '../../model/batch/runs.ts';
import { parsePods } from '../../model/cluster-state/parse.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { listFailedPodsByOwner } from '../../model/workloads/ownership.ts';

/** Detects a Job that was terminated by `activeDeadlineSeconds`. */
export const jobDeadlineExceeded: Analyzer & { id: 'job.deadline-exceeded' } = {
  id: 'job.deadline-exceeded',
  title: 'DeadlineExceeded: Job ran past its deadline',
  version: 1,
  // The deadline also expires when pods never start.
  category: 'symptom',
  failureModes: [82],
  kinds: ['Job', 'CronJob'],
  requiredKinds: ['Job'],
  recommendations: ['job.set-fields', 'job.recreate'],
  analyze(cluster, candidate) {
    const run = findFailedRun(cluster, candidate);
    if (run.is === 'unknown') return run;
    if (run.is === 'healthy' || run.reason !== 'DeadlineExceeded') return { is: 'healthy' };
    const seconds = run.job.spec?.activeDeadlineSeconds;
    return createFinding(jobDeadlineExceeded, cluster, {
      view: candidate,
      confidence: 0.85,
      evidence: [
        {
          from: formatObjectRef(run.job),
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
};

/** Reports a failed Job as a symptom. Container analyzers determine why its pods failed. */
export const jobFailed: Analyzer & { id: 'job.failed' } = {
  id: 'job.failed',
  title: 'Job failed after its pods failed',
  version: 1,
  category: 'symptom',
  failureModes: [81],
  kinds: ['Job', 'CronJob'],
  requiredKinds: ['Job', 'Pod'],
  recommendations: ['job.recreate', 'cron.suspend'],
  analyze(cluster, candidate) {
    const run = findFailedRun(cluster, candidate);
    if (run.is === 'unknown') return run;
    if (run.is === 'healthy' || run.reason === 'DeadlineExceeded') return { is: 'healthy' };
    const pods = cluster.list('Pod', candidate.metadata.namespace);
    const failedPods =
      pods.is === 'unknown' ? [] : listFailedPodsByOwner(parsePods(pods.objects).valid, 'Job', run.job.metadata.name);
    return createFinding(jobFailed, cluster, {
      view: candidate,
      confidence: 0.75,
      evidence: [{ from: formatObjectRef(run.job), message: `Failed: ${run.reason} ${run.message.slice(0, 300)}` }],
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
};
