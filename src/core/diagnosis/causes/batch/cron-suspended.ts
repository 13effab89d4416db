import * as z from 'zod';
import { parseInstant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { readCronJob } from '../../../evidence/cluster/batch/runs.ts';
import { parseSchedule, wasDue } from '../../../evidence/cluster/batch/schedule.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { isScaledDownOnSchedule } from '../../../evidence/cluster/workloads/scaling.ts';
import { createFinding } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

const minMissedRuns = 3;
/** A longer suspension is assumed to be intentional. */
const retiredSeconds = 30 * 86_400;

/** Detects a recently suspended CronJob. One that has never run is assumed to be a template for manual runs. */
export const cronSuspended = defineCause({
  id: 'cron.suspended',
  title: 'CronJob is suspended and missing runs',
  summary: 'misses its runs because it is suspended',
  kinds: ['CronJob'],
  requiredKinds: ['Deployment', 'StatefulSet'],
  facts: { schedule: z.string() },
  recommendations: ['cron.resume'],
  detect(cluster, candidate) {
    const cron = readCronJob(candidate);
    const last = parseInstant(cron?.status?.lastScheduleTime);
    if (cron?.spec.suspend !== true || last === undefined) return { is: 'healthy' };
    const schedule = parseSchedule(cron.spec.schedule);
    if (schedule === undefined || (ageSeconds(last, cluster.at) ?? 0) > retiredSeconds) return { is: 'healthy' };
    if (!wasDue(schedule, last, cluster.at, minMissedRuns) || isHibernated(cluster, candidate))
      return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'possible',
      evidence: [
        {
          from: citeObject(candidate),
          message: `is suspended; its schedule is "${cron.spec.schedule}", last started at ${last}`,
        },
      ],
      facts: { schedule: cron.spec.schedule },
      recommendations: [{ id: 'cron.resume', message: 'Resume the CronJob unless the suspension is still needed' }],
    });
  },
  fixes: [
    {
      action: 'cron.resume',
      derive: () => ({
        params: {},
        source: 'state',
        reason: 'The CronJob ran until recently and has missed several runs since.',
      }),
    },
  ],
});

/** Whether a downscaler manages the CronJob, or its whole namespace is scaled to zero. */
function isHibernated(cluster: ClusterState, candidate: KubeObject): boolean {
  const workloads = (['Deployment', 'StatefulSet'] as const).flatMap((kind) => {
    const listed = cluster.list(kind, candidate.metadata.namespace);
    return listed.is === 'found' ? listed.objects : [];
  });
  const isAtZero = ({ spec }: KubeObject): boolean => (spec as { replicas?: unknown } | undefined)?.replicas === 0;
  return isScaledDownOnSchedule(candidate) || (workloads.length > 0 && workloads.every(isAtZero));
}
