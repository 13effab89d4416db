// Finds the faults that go on and that a plan is not for. Such a fault need not have an alert or a plan.

import type { Resource } from '../../../../contracts/common/resource.ts';
import { splitFindings } from '../../../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import type { Indicator, Verification } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { getFailingSeconds } from '../../../diagnosis/graph/chronic.ts';
import { findView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { findDependencyPath } from '../../../evidence/graph/dependency-path.ts';
import { getServingObject, listServingWorkloads } from '../../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { incidentPartition, keys, prefixes } from '../../../platform/store/keys.ts';
import { loadItem, loadItems } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import type { CheckContext } from '../context.ts';
import { getPlanScope } from './kubernetes/plan-scope.ts';
import { listReplacements } from './kubernetes/restarts.ts';
import { listAffected, listPlanObjects } from './kubernetes/subjects.ts';
import { type Definition, type FixRound, findIndicator, inspect, recordSample } from './round.ts';
import { hasReadyPods, isChronic, listWatched } from './workloads.ts';

const applicationLabels = ['app.kubernetes.io/instance', 'app.kubernetes.io/part-of'];

/** Describes another incident that is part of the same outage, if there is one. */
export type OtherOutageFinder = () => Promise<string | undefined>;

/** Measures whether another fault remains. `known` describes one that has a plan in this incident. */
export async function readOtherFaults(
  round: FixRound,
  known: string | undefined,
  findOtherOutage: OtherOutageFinder | undefined,
): Promise<Indicator[]> {
  const definition: Definition = {
    id: 'other fault',
    name: 'other faults of the application',
    kind: 'availability',
    relation: 'other_fault',
  };
  // Another fault keeps an incident from recovering, but does not explain why the plan's own pods crash.
  if (round.rollout.is !== 'complete') return [];
  const resource = await findRemainingFault(round);
  const message = known ?? (resource && `${formatResource(resource)} still fails`) ?? (await findOtherOutage?.());
  if (message !== undefined) return [recordSample(round, { ...definition, resource }, { is: 'bad', message })];
  return findIndicator(round, definition.id) ? [recordSample(round, definition, { is: 'good' })] : [];
}

/**
 * Finds the incident's other unfinished fixes, and the workloads that fail while they wait for one of those.
 *
 * @returns `isOwn` is false for such a workload and its pods. Their alerts and symptoms say nothing about this plan.
 */
export async function findOtherFixes(
  context: CheckContext,
): Promise<Pick<Verification, 'otherFix'> & Pick<FixRound, 'isOwn'> & { otherFault: string | undefined }> {
  const { store } = context.ports;
  const { tenant, incident, remediation, plan, cluster } = context.proposal;
  const others = (
    await loadItems(store, schemas.remediation, incidentPartition(tenant, incident), prefixes.remediation)
  )
    .map(({ value }) => value)
    .filter(({ id, outcome }) => id !== remediation && outcome === 'pending');
  const proposals = await Promise.all(
    others.map(({ proposal }) => loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal))),
  );
  const own = [...listPlanObjects(plan), ...listAffected(plan)];
  const failing: Resource[] = [];
  for (const object of proposals.flatMap((item) => (item && cluster ? listPlanObjects(item.value.plan) : []))) {
    if (object.namespace === undefined || own.some((item) => isSameObject(item, object))) continue;
    // If the cluster cannot be read, the readers report that.
    const view = await inspect(context, object, (_, found) => found).catch(() => undefined);
    if (view !== undefined && !hasReadyPods(view)) failing.push(object);
  }
  const isBlocked = others.some(({ blockedSince }) => blockedSince !== undefined);
  return {
    otherFix: others.length === 0 ? undefined : isBlocked ? 'blocked' : 'pending',
    otherFault: failing[0] && `${formatResource(failing[0])} still fails, and has a plan of its own`,
    isOwn: (resource) =>
      resource === undefined ||
      own.some((object) => isPartOf(resource, object)) ||
      !failing.some((object) => isPartOf(resource, object)),
  };
}

/** An alert rarely states the kind of its workload, and may name one of its pods. */
const isPartOf = ({ kind, namespace, name }: Resource, workload: Resource): boolean =>
  namespace === workload.namespace &&
  (name === workload.name || (kind === 'Pod' && name.startsWith(`${workload.name}-`)));

/** Finds a workload of the incident's application that has begun to fail recently, and that the plan is not for. */
async function findRemainingFault(round: FixRound): Promise<Target | undefined> {
  const { diagnosis } = round.incident;
  const watched = listWatched(round, 'affected');
  if (watched.length === 0) return undefined;
  const { plan } = round.proposal;
  const own = [...listPlanObjects(plan), ...listAffected(plan)];
  const starts = [...watched, ...splitFindings(diagnosis?.findings)].map(({ object }) => object);
  const { mayFollow } = getPlanScope(round);
  const isBeingReplaced = (view: WorkloadView) =>
    listReplacements(round, view).some(({ to }) => to >= round.elapsedSeconds);
  for (const namespace of new Set(watched.map(({ object }) => object.namespace))) {
    const failing = await round.cluster.evaluate({ namespace, logsOf: [], mayFollow }, (cluster) =>
      listApplication(cluster, namespace, starts)
        .filter((view) => !hasReadyPods(view) && !own.some((object) => isSameObject(object, view)))
        .filter((view) => getFailingSeconds(view, cluster.at) !== undefined)
        .find((view) => !isChronic(round, view) && !isBeingReplaced(view)),
    );
    if (failing) return toTarget(failing);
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
