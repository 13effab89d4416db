import { Job } from '../../../../contracts/kubernetes/workloads.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { isRunningJob } from '../../../actions/objects/jobs.ts';
import { listJobRuns } from '../../../evidence/cluster/batch/runs.ts';
import type { Fix, FixContext } from '../fix.ts';
import { findSubject } from './objects.ts';

/** Lists the runs of the Job or CronJob that a finding is about, newest first. */
export function listRuns(context: FixContext): readonly Job[] {
  const object = findSubject(context);
  const listed = object && listJobRuns(context.cluster, object);
  return listed?.is === 'found' ? listed.runs : [];
}

/** Suspends a running Job that harms other workloads. */
export const suspendJob: Fix = {
  action: 'job.suspend',
  derive({ cluster, analysis: { object } }) {
    const job = object.kind === 'Job' ? readObject(cluster, object, Job) : undefined;
    return job && isRunningJob(job)
      ? { params: {}, source: 'state', reason: 'This is a mitigation: the problem may return when the Job is resumed.' }
      : undefined;
  },
};
