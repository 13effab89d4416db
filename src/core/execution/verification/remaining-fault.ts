// A second fault of an application need not have an alert or a plan.

import { formatResource } from '../../../contracts/common/resource.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { SymptomRecord } from '../../../contracts/remediation/symptom.ts';
import { getFailingSeconds } from '../../diagnosis/graph/chronic.ts';
import { findView, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import { getServingObject, listServingWorkloads } from '../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isSameObject } from '../executors/kubernetes/client.ts';
import { getPlanScope } from './kubernetes/plan-scope.ts';
import { listAffected, listPlanObjects } from './kubernetes/subjects.ts';
import { hasReadyPods } from './symptoms/observe.ts';
import type { CheckContext } from './verifier.ts';

/** A problem that began this long before an incident is not part of the same outage. */
export const maxLeadSeconds = 3600;
const applicationLabels = ['app.kubernetes.io/instance', 'app.kubernetes.io/part-of'];

/** Describes a workload of the incident's application that has begun to fail recently, and that the plan is not for. */
export async function findRemainingFault(
  context: CheckContext,
  { diagnosis, openedAt }: Incident,
  { watched }: SymptomRecord,
): Promise<string | undefined> {
  const { plan } = context.proposal;
  const own = [...listPlanObjects(plan), ...listAffected(plan)];
  const starts = [...watched, ...splitFindings(diagnosis?.findings)].map(({ object }) => object);
  const { mayFollow } = getPlanScope(context);
  const maxSeconds = maxLeadSeconds + secondsBetween(openedAt, context.now);
  for (const namespace of new Set(watched.map(({ object }) => object.namespace))) {
    const failing = await context.cluster.evaluate({ namespace, logsOf: [], mayFollow }, (cluster) =>
      listApplication(cluster, namespace, starts)
        .filter((view) => !hasReadyPods(view) && !own.some((object) => isSameObject(object, view)))
        .find((view) => (getFailingSeconds(view, cluster.at) ?? Infinity) <= maxSeconds),
    );
    if (failing) return `${formatResource(failing)} still fails`;
  }
  return undefined;
}

/** Lists some workloads, those that they depend on, and those that are labeled as parts of the same application. */
function listApplication(cluster: ClusterState, namespace: string | undefined, starts: readonly Target[]) {
  const known = starts.flatMap((object) => findView(cluster, object) ?? []);
  const objects = known.map((view) => getServingObject(cluster, view));
  const path = [...findDependencyPath(cluster, objects).values()];
  const listLabels = ({ object, template }: WorkloadView) =>
    applicationLabels.flatMap((key) => object.metadata.labels?.[key] ?? template.metadata?.labels?.[key] ?? []);
  const labels = new Set(known.flatMap(listLabels));
  const labeled = listServingWorkloads(cluster, namespace).flatMap(({ view }) =>
    view && listLabels(view).some((label) => labels.has(label)) ? view : [],
  );
  return [...path.flatMap(({ target }) => findView(cluster, target) ?? []), ...labeled];
}
