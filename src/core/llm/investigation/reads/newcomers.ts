// A Job or client that has just started can cause a failure while it is healthy itself, and nothing calls it.

import type { Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import type { DependencyPath } from '../../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** A workload that started near the onset of a failure, or a Job that still runs. */
export interface Newcomer {
  object: KubeObject;
  /** Whether it may add load to the path. A Job's addresses are often in a Secret, so a running one always may. */
  isSuspect: boolean;
  description: string;
}

/** Many alerts wait for 15 minutes. */
export const maxLeadSeconds = 30 * 60;

/** Lists the newcomers among some workloads: those that call the path first, and then the nearest to the onset. */
export function listNewcomers(
  cluster: ClusterState,
  workloads: readonly KubeObject[],
  path: DependencyPath,
  onset: Instant,
): Newcomer[] {
  return workloads
    .flatMap((object) => {
      const result = getWorkloadView(cluster, object);
      const pods = result.is === 'found' ? result.view.pods : [];
      const isJob = object.kind === 'Job' || object.kind === 'CronJob';
      const running = pods.filter(({ status }) => status?.phase === 'Running').length;
      const isRunningJob = isJob && running > 0;
      const leads = (isJob && pods.length === 0 ? [object] : pods)
        .flatMap(({ metadata }) => ageSeconds(metadata.creationTimestamp, onset) ?? [])
        .filter((seconds) => isRunningJob || seconds <= maxLeadSeconds);
      if (leads.length === 0) return [];
      const lead = Math.max(...leads);
      const called = getDependencyEdges(cluster, object).flatMap(({ destination }) =>
        destination.to === 'service' ? { ...destination.service, kind: 'Service' } : [],
      );
      const onPath = new Set(called.filter((service) => path.has(toObjectKey(service))).map(formatObjectRef));
      const started = leads.length < pods.length ? `${leads.length} of ${pods.length} pods started` : 'started';
      const description = [
        `${formatObjectRef(object)}: ${started} ${formatDuration(Math.abs(lead))} ${lead < 0 ? 'after' : 'before'} the alert`,
        `running pods: ${running}`,
        ...[...onPath].map((service) => `calls ${service}`),
      ].join(', ');
      return { object, lead, isClient: onPath.size > 0, isRunningJob, description };
    })
    .sort(
      (a, b) =>
        Number(b.isClient) - Number(a.isClient) ||
        Number(b.isRunningJob) - Number(a.isRunningJob) ||
        Math.abs(a.lead) - Math.abs(b.lead),
    )
    .map(({ object, isClient, isRunningJob, description }) => ({
      object,
      isSuspect: isClient || isRunningJob,
      description,
    }));
}
