// Links come only from specs and traces. A log line that names another service must not make it a target.

import type { Resource } from '../../../contracts/common/resource.ts';
import type { Kind, KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { listReferences } from '../../actions/consumers.ts';
import { findTarget, listKnown } from '../../actions/edit.ts';
import { listWorkloadPods } from '../../actions/workloads/workload.ts';
import { findPodFailure } from '../../diagnosis/llm-precondition.ts';
import { listIdentities } from '../../evidence/cluster/configuration/identities.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { getRouteBackends } from '../../evidence/cluster/network/routes.ts';
import {
  getServiceSelector,
  listSelectedWorkloads,
  listWorkloadSummaries,
  type WorkloadSummary,
} from '../../evidence/cluster/network/services.ts';
import { listPvcReferences } from '../../evidence/cluster/storage/pvcs.ts';
import { longRunningKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { matchesLabelSelector } from '../../evidence/cluster/workloads/label-selector.ts';
import { isOwner } from '../../evidence/cluster/workloads/ownership.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { listTracedCallees, listWorkers } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { asRecord, parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** Bounds the work in a namespace where everything calls everything. */
const maxObjects = 500;

/** Returns an object of the evidence, if it is there. */
export function findObject(cluster: ClusterState, target: Target): KubeObject | undefined {
  const found = findTarget({ cluster, target });
  return 'object' in found ? found.object : undefined;
}

/** Lists the Services of a namespace. */
export const listServices = (cluster: ClusterState, namespace: string | undefined): readonly Service[] =>
  parseServices(listKnown(cluster, 'Service', namespace)).valid;

/** Lists the workloads that a Service selects or, by their name or a shared label, is evidently meant to select. */
export function listBackends(cluster: ClusterState, { namespace, name }: Target): WorkloadSummary[] {
  const service = listServices(cluster, namespace).find(({ metadata }) => metadata.name === name);
  const selected = service ? listSelectedWorkloads(cluster, service) : [];
  const workloads = listWorkloadSummaries(cluster, namespace);
  const named = workloads.filter(({ object, labels }) => object.metadata.name === name || hasAppLabel(labels, name));
  if (selected.length + named.length > 0) return [...new Set([...selected, ...named])];
  const selector = service ? getServiceSelector(service) : [];
  const similar = workloads.filter(({ labels }) => selector.some(([key, value]) => labels[key] === value));
  // A label that many workloads have, such as their team, identifies none of them.
  return similar.length <= 2 ? similar : [];
}

const hasAppLabel = (labels: WorkloadSummary['labels'], name: string): boolean =>
  (labels['app.kubernetes.io/name'] ?? labels.app) === name;

/** Lists the workloads that an object is, serves or configures. */
export function listUsers(cluster: ClusterState, target: Target): WorkloadSummary[] {
  if (target.kind === 'Service') return listBackends(cluster, target);
  return listWorkloadSummaries(cluster, target.namespace).filter(({ object, template }) =>
    target.kind === 'ConfigMap'
      ? listReferences(template.spec, target.name).length > 0
      : object.kind === target.kind && object.metadata.name === target.name,
  );
}

/** Lists the Services of a workload. */
export const listOwnServices = (cluster: ClusterState, { object }: WorkloadSummary): Service[] =>
  listServices(cluster, object.metadata.namespace).filter((service) =>
    listBackends(cluster, toTarget(service)).some((backend) => backend.object === object),
  );

/** Lists the ConfigMaps that a workload refers to and that exist. */
export const listConfigMaps = (cluster: ClusterState, { object, template }: WorkloadSummary): KubeObject[] =>
  listKnown(cluster, 'ConfigMap', object.metadata.namespace).filter(
    ({ metadata }) => listReferences(template.spec, metadata.name).length > 0,
  );

/** Lists what an object sends requests or work to. A Service in the result may not exist. */
export function listCallees(cluster: ClusterState, target: Target): Target[] {
  if (target.kind === 'Service') return listBackends(cluster, target).map(({ object }) => toTarget(object));
  const object = findObject(cluster, target);
  if (object === undefined) return [];
  const toService = ({ namespace = target.namespace, name }: Omit<Target, 'kind'>) => ({
    kind: 'Service',
    namespace,
    name,
  });
  if (target.kind === 'Ingress' || target.kind === 'HTTPRoute')
    return getRouteBackends(object).map(({ namespace, service }) => toService({ namespace, name: service }));
  if (target.kind === 'ConfigMap' || listUsers(cluster, target).length === 0) return [];
  const configured = getDependencyEdges(cluster, object).flatMap(({ destination }) => {
    if (destination.to === 'unresolved') return [];
    return destination.to === 'service' ? destination.service.metadata : destination;
  });
  return [
    ...[...configured, ...listTracedCallees(cluster, object)].map(toService),
    ...listWorkers(cluster, object).map(toTarget),
  ];
}

/**
 * Finds the objects that a fix for some resources may change: those resources, everything that they call, and
 * what selects, belongs to or is referred to by any of these workloads. A caller suffers from a failure, and is left out.
 *
 * @returns Their keys.
 */
export function findLinkedObjects(cluster: ClusterState, starts: readonly Resource[]): Set<string> {
  const path = new Map<string, Target>();
  const add = (targets: readonly Target[]) => {
    for (const target of targets) if (path.size < maxObjects) path.set(toTargetKey(target), target);
  };
  add(starts);
  for (const target of path.values()) add(listCallees(cluster, target));
  add(listFailingSharers(cluster, [...path.values()]));
  const workloads = [...path.values()].flatMap((target) =>
    target.kind === 'ConfigMap' ? [] : listUsers(cluster, target),
  );
  const attached = [...new Set(workloads)].flatMap((workload) => listAttached(cluster, workload));
  // A deleted workload can only be recognized by the name of its Service.
  const deleted = [...path.values()].flatMap((target) =>
    target.kind === 'Service' ? longRunningKinds.map((kind) => ({ ...target, kind })) : [],
  );
  return new Set([...path.keys(), ...[...attached, ...deleted].map(toTargetKey)]);
}

/** A worker whose configuration cannot be read calls nothing, but still refers to the same Secret or ConfigMap. */
function listFailingSharers(cluster: ClusterState, path: readonly Target[]): Target[] {
  const listShared = ({ object, template }: WorkloadSummary) =>
    listConfigReferences(template).map(({ kind, name }) => toTargetKey({ ...object.metadata, kind, name }));
  const shared = new Set(path.flatMap((target) => listUsers(cluster, target)).flatMap(listShared));
  return [...new Set(path.flatMap(({ namespace }) => namespace ?? []))]
    .flatMap((namespace) => listWorkloadSummaries(cluster, namespace))
    .filter((workload) => listShared(workload).some((key) => shared.has(key)))
    .map(({ object }) => toTarget(object))
    .filter((target) => findPodFailure(cluster, target) !== undefined);
}

/** A node is shared by everything that runs on it, so it is not attached to a workload. */
function listAttached(cluster: ClusterState, workload: WorkloadSummary): Target[] {
  const { object, labels, template } = workload;
  const { namespace, name } = object.metadata;
  const list = (kind: Kind, applies: (spec: Record<string, unknown>, item: KubeObject) => boolean = () => true) =>
    listKnown(cluster, kind, namespace).filter((item) => applies(asRecord(item.spec), item));
  const selects = (selector: unknown) =>
    matchesLabelSelector(selector as Parameters<typeof matchesLabelSelector>[0], labels);
  const services = listOwnServices(cluster, workload);
  const isRouted = (_: unknown, route: KubeObject) =>
    getRouteBackends(route).some(({ service }) => services.some(({ metadata }) => metadata.name === service));
  const pods = listWorkloadPods(cluster, object);
  const claims = pods.flatMap(listPvcReferences).map(({ claim }) => ({ kind: 'PersistentVolumeClaim', name: claim }));
  const objects = [
    ...services,
    ...pods,
    ...listConfigMaps(cluster, workload),
    ...list('Ingress', isRouted),
    ...list('HTTPRoute', isRouted),
    ...list('Job', (_, job) => isOwner(object, job.metadata.ownerReferences)),
    ...list('HorizontalPodAutoscaler', (spec) => asRecord(spec.scaleTargetRef).name === name),
    ...list('PodDisruptionBudget', (spec) => selects(spec.selector)),
    ...list('NetworkPolicy', (spec) => selects(spec.podSelector)),
    ...list('ResourceQuota'),
    ...list('LimitRange'),
  ];
  return [
    ...objects.map(toTarget),
    ...[...listIdentities(template), ...claims].map(({ kind, name }) => ({ kind, namespace, name })),
  ];
}
