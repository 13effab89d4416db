import type { Job } from '../../../../contracts/kubernetes/workloads.ts';
import { listJobRuns } from '../../../evidence/cluster/batch/runs.ts';
import type { FixContext } from '../fix.ts';
import { findSubject } from './objects.ts';

/** Lists the runs of the Job or CronJob that a finding is about, newest first. */
export function listRuns(context: FixContext): readonly Job[] {
  const object = findSubject(context);
  const listed = object && listJobRuns(context.cluster, object);
  return listed?.is === 'found' ? listed.runs : [];
}
