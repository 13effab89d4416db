// Selects from the graph the workloads whose logs and metrics are measured.
import { isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import type { ObservationOf } from '../../../../contracts/diagnosis/observation.ts';
import type { Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import type { WatchedWorkload } from '../../../../contracts/remediation/verification.ts';
import { listReaders } from '../../../diagnosis/changes/exposure.ts';
import { getFailingSeconds } from '../../../diagnosis/graph/chronic.ts';
import { getRouteBackends } from '../../../evidence/cluster/network/routes.ts';
import { getServiceSelector, selectsWorkload } from '../../../evidence/cluster/network/services.ts';
import { findCondition, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { findView, isWorkloadPodName, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { findDependencyPath, listCalledWorkloads } from '../../../evidence/graph/dependency-path.ts';
import { isTelemetryError } from '../../../evidence/logs/pattern.ts';
import {
  getServingObject,
  listCallers,
  listServingWorkloads,
  listUpstreamCallers,
  toServingViews,
} from '../../../evidence/metrics/serving-workloads.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import type { MeasuredRelease, Subject } from '../context.ts';
import { isStopped, listAffected, listPlanObjects } from './kubernetes/subjects.ts';
import { isSince } from './kubernetes/workload.ts';
import { inspect, type Round } from './round.ts';

/** These limit the reads of each check, and the size of the stored record. */
const limits = { namespaces: 3, resources: 50, affected: 8, neighbor: 2, control: 2, dependencies: 4, callers: 3 };
/** A change to one of these can reach every workload in its namespace. */
const namespaceWideKinds: readonly string[] = ['NetworkPolicy', 'ResourceQuota', 'LimitRange'];
/** A problem that began this long before an incident is not part of the same outage. */
export const maxLeadSeconds = 3600;

/** Lists the watched workloads with some relations. */
export const listWatched = ({ workloads }: Round, ...relations: WatchedWorkload['relation'][]): WatchedWorkload[] =>
  workloads.filter(({ relation }) => relations.includes(relation));

/**
 * Adds to the watched workloads. Those of the plan and the alerts are affected, and so are their callers. Those in their
 * namespaces in which the diagnosis saw a new error are neighbors.
 */
export async function selectWorkloads(round: Round): Promise<WatchedWorkload[]> {
  const { plan, release } = round.subject;
  const named = listNamedResources(round);
  if (named.length === 0) return [];
  if (release) return selectForRelease(round, release);
  const reported = await expand(round, named, listInvolved);
  const others = await expand(round, selectResources(round, listAffected(plan)), resolveWorkloads);
  const callers = await expand(round, named, (cluster, resource) =>
    listInvolved(cluster, resource)
      .flatMap((view) => listUpstreamCallers(cluster, view))
      .filter((view) => listReadyPods(view).length > 0 || !isChronic(round, view)),
  );
  const affected = dedupe([...reported, ...others, ...callers].map(toTarget));
  const candidates = {
    affected,
    // A server of the whole cluster, such as that for DNS, logs the errors of all of its clients.
    neighbor: (round.isBeforeFix ? await listDiagnosedErrors(round) : [])
      .map(({ resource }) => resource)
      .filter(({ namespace }) => affected.some((item) => item.namespace === namespace)),
    control: round.isBeforeFix ? await listUnrelated(round) : [],
  };
  // A workload that turns out to be affected is no control.
  const isAffected = (object: Resource) => affected.some((item) => isSameObject(item, object));
  const watched = round.workloads.filter(({ object, relation }) => relation !== 'control' || !isAffected(object));
  for (const relation of ['affected', 'neighbor', 'control'] as const)
    for (const object of candidates[relation]) {
      const hasRoom = watched.filter((item) => item.relation === relation).length < limits[relation];
      const isNew = !watched.some((item) => isSameObject(item.object, object));
      if (hasRoom && isNew && !isStopped(plan, object)) watched.push({ object, relation });
    }
  return watched;
}

/**
 * Only the released workload is affected. Its callers are neighbors, because they can fail for reasons of their own, and
 * are read only once it could be healthy. What it calls is a control, and so is an unrelated workload. A caller or an
 * unrelated workload that has been released itself shows nothing.
 */
async function selectForRelease(round: Round, release: MeasuredRelease): Promise<WatchedWorkload[]> {
  const { resource, others, verdict } = release;
  const affected = { object: resource, relation: 'affected' } as const;
  if (round.isBeforeFix) return [affected];
  const [called, unrelated] = [await listCalled(round, resource), await listUnrelated(round)];
  const mayBeHealthy = verdict === 'pending' && round.rollout.waitedSeconds >= round.windowSeconds;
  return inspect(round, resource, (cluster, view) => {
    const isUnchanged = (workload: Resource) =>
      !others.some((other) => isSameObject(other, workload)) &&
      !findView(cluster, workload)?.pods.some(({ metadata }) => isSince(metadata.creationTimestamp, round.startedAt));
    const controls = [
      ...called.slice(0, limits.dependencies),
      ...unrelated.filter(isUnchanged).slice(0, limits.control),
    ];
    const callers = (view && mayBeHealthy ? listCallers(cluster, view).map(toTarget) : [])
      .filter((caller) => caller.namespace === resource.namespace && isUnchanged(caller))
      .filter((caller) => !controls.some((control) => isSameObject(control, caller)))
      .slice(0, limits.callers);
    return [
      affected,
      ...callers.map((object) => ({ object, relation: 'neighbor' }) as const),
      ...controls.map((object) => ({ object, relation: 'control' }) as const),
    ];
  });
}

/** Lists the workloads in its namespace that a workload depends on, nearest first. */
export const listCalled = (round: Round, workload: Resource): Promise<Resource[]> =>
  inspect(round, workload, (cluster, view) => {
    const found = new Set(view ? [getServingObject(cluster, view)] : []);
    for (const caller of found) for (const callee of listCalledWorkloads(cluster, caller)) found.add(callee);
    return dedupe([...found].map(toTarget)).filter(
      (callee) => callee.namespace === workload.namespace && !isSameObject(callee, workload),
    );
  });

/** Lists the objects that a plan names, or that which was released. */
export const listChangedObjects = ({ plan, release }: Subject): Resource[] =>
  plan ? listPlanObjects(plan) : [release.resource];

/** Whether the pods of a workload have failed since long before the incident. */
export const isChronic = ({ incident, startedAt, now }: Round, view: WorkloadView): boolean =>
  (getFailingSeconds(view, now) ?? 0) > maxLeadSeconds + secondsBetween(incident?.openedAt ?? startedAt, now);

/**
 * Lists the healthy workloads in the plan's namespace that can be controls. Neither the fault nor the fix may reach them:
 * they are not what the plan and the alerts are about, do not use it, and have no caller or dependency in common with it.
 */
export async function listUnrelated(round: Round): Promise<Resource[]> {
  const { plan } = round.subject;
  const objects = listChangedObjects(round.subject);
  if (objects.some(({ kind }) => namespaceWideKinds.includes(kind))) return [];
  const named = listNamedResources(round);
  return expand(round, named.slice(0, 1), (cluster, { namespace }) => {
    const withCallers = (view: WorkloadView) => [view, ...listUpstreamCallers(cluster, view)];
    const reached = [...objects, ...(plan ? listAffected(plan) : []), ...named]
      .filter((item) => item.namespace === namespace)
      .flatMap((item) => [...listInvolved(cluster, item), ...toServingViews(cluster, listReaders(cluster, item))])
      .flatMap(withCallers)
      .map((view) => getServingObject(cluster, view));
    const related = [...findDependencyPath(cluster, reached).values()]
      .flatMap(({ target }) => findView(cluster, target) ?? [])
      .flatMap(withCallers);
    return listServingWorkloads(cluster, namespace)
      .flatMap(({ view }) => (view && hasReadyPods(view) && view.problems.length === 0 ? toTarget(view) : []))
      .filter((workload) => !related.some((item) => isSameObject(item, workload)));
  });
}

/** Lists the new errors that the diagnosis saw in ready pods. They may be a second fault. */
export async function listDiagnosedErrors(round: Round): Promise<ObservationOf<'log'>[]> {
  const errors: ObservationOf<'log'>[] = [];
  for (const item of round.incident?.diagnosis?.observations ?? []) {
    if (item.type !== 'log') continue;
    const { resource, age, severity, isOngoing, example, lastAt } = item;
    if (age !== 'new' || severity !== 'error' || !isOngoing || !resource.namespace || isTelemetryError(example))
      continue;
    // A diagnosis takes every error of an unready pod for a new one, also those that the application always logs.
    const wasReady = ({ status }: Pod) =>
      !lastAt || !isSince(findCondition(status?.conditions, 'Ready')?.lastTransitionTime, lastAt);
    if (await inspect(round, resource, (_, view) => listReadyPods(view).some(wasReady))) errors.push(item);
  }
  return errors;
}

/** Lists the namespaced objects of a plan that keep running. */
export function listPlannedResources(round: Round): Resource[] {
  const { plan } = round.subject;
  return selectResources(
    round,
    listChangedObjects(round.subject).filter((object) => !(plan && isStopped(plan, object))),
  );
}

/** Lists those objects, and the ones that the alerts name. */
export const listNamedResources = (round: Round): Resource[] =>
  dedupe([
    ...listPlannedResources(round),
    ...selectResources(
      round,
      round.alerts.flatMap(({ alert }) => alert.resource ?? []),
    ),
  ]);

/** Selects the namespaced objects that are within the limits. */
function selectResources({ subject }: Round, resources: readonly Resource[]): Resource[] {
  if (subject.cluster === undefined) return [];
  const namespaced = resources.filter((item) => item.namespace !== undefined && !isAwsResource(item));
  const groups = [...Map.groupBy(namespaced, ({ namespace }) => namespace).values()];
  return dedupe(groups.slice(0, limits.namespaces).flat()).slice(0, limits.resources);
}

/** Removes repeated resources. */
export const dedupe = <T extends Resource>(items: readonly T[]): T[] => [
  ...new Map(items.map((item) => [toTargetKey(item), item])).values(),
];

/** Maps resources to lists, with the state of the namespace of each. */
export async function expand<T>(
  { cluster }: Round,
  resources: readonly Resource[],
  list: (state: ClusterState, resource: Resource) => T[],
): Promise<T[]> {
  const groups = [...Map.groupBy(resources, ({ namespace }) => namespace)].map(([namespace, items]) =>
    cluster.evaluate({ namespace, logsOf: [] }, (state) => items.flatMap((item) => list(state, item))),
  );
  return (await Promise.all(groups)).flat();
}

/** Lists the ready pods of all of a workload's revisions. */
export const listReadyPods = (view: WorkloadView | undefined): Pod[] =>
  view ? [...view.pods, ...view.olderPods].filter(isReady) : [];

/** Whether a workload has the pods that it should, and all of them are ready. */
export const hasReadyPods = ({ pods, unready, object }: WorkloadView): boolean =>
  pods.length > 0 && unready.length === 0 && (object.status?.replicas ?? pods.length) >= (object.spec.replicas ?? 1);

/** Lists the workloads that a resource stands for. For a volume, those are the ones that mount it. */
export function listInvolved(cluster: ClusterState, resource: Resource): WorkloadView[] {
  if (resource.kind !== 'PersistentVolumeClaim') return resolveWorkloads(cluster, resource);
  return listServingWorkloads(cluster, resource.namespace)
    .flatMap(({ view }) => view ?? [])
    .filter(({ pods }) => pods.flatMap(listPvcReferences).some(({ claim }) => claim === resource.name));
}

/** The kinds of an alert's resource that name an application without saying what object it is. */
const looseKinds: readonly string[] = ['Workload', 'Application', 'Service'];

/** Lists the Services with a selector that a resource is, or routes to. */
export function resolveServices(cluster: ClusterState, { kind, namespace, name }: Resource): Service[] {
  const route = kind === 'Ingress' || kind === 'HTTPRoute' ? cluster.get({ kind, namespace, name }) : undefined;
  const backends = route?.is === 'found' ? getRouteBackends(route.object).map(({ service }) => service) : [];
  const names = looseKinds.includes(kind) ? [name] : backends;
  const listed = cluster.list('Service', namespace);
  return (listed.is === 'found' ? parseServices(listed.objects).valid : []).filter(
    (service) => names.includes(service.metadata.name) && getServiceSelector(service).length > 0,
  );
}

/** Lists the names of the Services that select a workload. */
export function listServiceNames(cluster: ClusterState, view: WorkloadView): string[] {
  const listed = cluster.list('Service', view.namespace);
  return (listed.is === 'found' ? parseServices(listed.objects).valid : [])
    .filter((service) => selectsWorkload(service, view))
    .map(({ metadata }) => metadata.name);
}

/** Lists the long-running workloads that a resource is, belongs to or routes to. */
export function resolveWorkloads(cluster: ClusterState, resource: Resource): WorkloadView[] {
  const { kind, namespace, name } = resource;
  const services = resolveServices(cluster, resource);
  return listServingWorkloads(cluster, namespace)
    .flatMap(({ view }) => view ?? [])
    .filter((view) =>
      kind === 'Pod'
        ? isWorkloadPodName(view, name)
        : (view.name === name && (view.kind === kind || looseKinds.includes(kind))) ||
          services.some((service) => selectsWorkload(service, view)),
    );
}
