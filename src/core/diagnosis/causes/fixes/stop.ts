import { Job } from '../../../../contracts/kubernetes/workloads.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { isRunningJob } from '../../../actions/objects/jobs.ts';
import { isBarePod } from '../../../evidence/cluster/workloads/ownership.ts';
import type { Fix, FixValues } from '../fix.ts';
import { findSubject } from './objects.ts';

const toValues = (params: FixValues['params'], restart: string): FixValues => ({
  params,
  source: 'state',
  reason: `This ends its connections. The problem may return when ${restart}.`,
});

/** Stops a workload that harms others. Each kind has its own action, so at most one of these applies. */
export const stopWorkload: Fix[] = [
  {
    action: 'job.suspend',
    derive({ cluster, analysis: { object } }) {
      const job = object.kind === 'Job' ? readObject(cluster, object, Job) : undefined;
      return job && isRunningJob(job) ? toValues({}, 'the Job is resumed') : undefined;
    },
  },
  {
    action: 'pod.evict',
    derive(context) {
      const pod = findSubject(context);
      return pod && isBarePod(pod) ? toValues({ pods: [pod.metadata.name] }, 'someone runs the pod again') : undefined;
    },
  },
  {
    action: 'workload.scale',
    derive: ({ analysis: { object } }) =>
      ['Deployment', 'StatefulSet'].includes(object.kind) ? toValues({ replicas: 0 }, 'it is scaled up') : undefined,
  },
];
