// Finds the objects around the symptom.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import {
  EndpointSlice,
  formatObjectRef as formatRef,
  type KubeObject,
  serviceNameLabel,
} from '../../../../contracts/kubernetes/core.ts';
import { getUnexplained, isUnexplained } from '../../../../views/diagnosis/gaps.ts';
import { findCandidates } from '../../../diagnosis/candidates.ts';
import { findObjects, listResourceWorkloads } from '../../../diagnosis/subjects.ts';
import { listConfigReferences } from '../../../evidence/cluster/configuration/references.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { formatObjectRef, toTarget } from '../../../evidence/finding.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import {
  type DependencyPath,
  findDependencyPath,
  listDependencies,
  listServices,
} from '../../../evidence/graph/dependency-path.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { formatLabels, toJson } from '../render.ts';
import type { InvestigationSubject } from '../subject.ts';
import { listNewcomers, type Newcomer } from './newcomers.ts';
import { listFocusNamespaces } from './reader.ts';

/** The objects that an incident is most likely about. */
export interface Focus {
  /** Most relevant first. A workload that is scaled to zero has no view. */
  workloads: { object: KubeObject; view: WorkloadView | undefined }[];
  /** The workloads of a strong finding, of the alert, with new errors or changes, and of the other findings, in that order. */
  suspects: KubeObject[];
  /** The workloads that have just started, and may add load to the path. */
  clients: KubeObject[];
  /** All workloads of the namespaces in focus. */
  candidates: KubeObject[];
  /** The objects of the alert and the diagnosis that are not workloads. */
  others: KubeObject[];
  /** The ConfigMaps that `workloads` use. */
  configuration: KubeObject[];
  path: DependencyPath;
  newcomers: Newcomer[];
}

const maxFindings = 3;
const strongConfidence = 0.7;
const maxAlerting = 2;
const maxNewcomers = 2;

/**
 * Looks up what the alert and the diagnosis name: the objects of the first findings, and those with observations. The
 * clients that have just started and the dependencies follow.
 *
 * @param cluster - Contains only what is in scope.
 * @param onset - When the first alert started. Without it, new clients are left out: a start time alone is no link.
 */
export function findFocus(cluster: ClusterState, subject: InvestigationSubject, onset?: Instant): Focus {
  const { scope, resource, diagnosis } = subject;
  const { namespace } = scope;
  const candidates = listFocusNamespaces(subject).flatMap(
    (name) => findCandidates(cluster, name === undefined ? {} : { namespace: name }, []).candidates,
  );
  const find = (item: Resource) =>
    findObjects({ cluster, workloads: candidates, namespace: item.namespace ?? namespace }, item);
  const named: Resource[] = [
    ...(resource && resource.kind !== 'Namespace' ? [resource] : []),
    ...(scope.workload ? [{ kind: 'Application', namespace, name: scope.workload }] : []),
  ];
  const alerted = named.map(find).find((objects) => objects.length > 0) ?? [];
  const served = named.flatMap((item) => listResourceWorkloads(cluster, item));
  const alerting = listWorkloads([...alerted, ...served]).slice(0, maxAlerting);
  const { findings, observations = [], evidenceGaps, starting = [] } = diagnosis;
  const unexplained = [...evidenceGaps.filter(isUnexplained).map(getUnexplained), ...starting];
  const reported = [...findings.slice(0, maxFindings), ...unexplained.slice(0, maxFindings)].map(
    ({ object }) => object,
  );
  const starts = [
    ...alerting,
    ...alerted,
    ...[...reported, ...observations.map(({ resource }) => resource)].flatMap(find),
  ];
  const services = listWorkloads(starts).flatMap((object) => listServices(cluster, object));
  const path = findDependencyPath(cluster, [...starts, ...services]);
  const onPath = [...path.values()].flatMap(({ object }) => object ?? []);

  const newcomers = onset === undefined ? [] : listNewcomers(cluster, candidates, path, onset);
  const clients = newcomers
    .flatMap(({ object, isSuspect }) => (isSuspect && !path.has(toObjectKey(object)) ? object : []))
    .slice(0, maxNewcomers);
  const [first = [], ...later] = reported.map(find);
  // A weak finding about a workload that runs is often an old error of a bystander.
  const isStrong = (object: KubeObject) =>
    alerting.length === 0 ||
    (findings[0]?.confidence ?? 0) >= strongConfidence ||
    findView(cluster, object)?.unready.length;
  const listUsers = (object: KubeObject) =>
    onPath.filter((user) => listConfigMaps(cluster, findView(cluster, user)).includes(object));
  const listOthers = (items: readonly { resource: Resource }[]) =>
    items
      .flatMap(({ resource }) => find(resource))
      .flatMap((object) => (object.kind === 'ConfigMap' ? listUsers(object) : object))
      .filter((object) => !alerting.includes(object) && !first.includes(object));
  const changed = listOthers(observations.filter(({ type }) => type === 'change'));
  const erring = listOthers(
    observations.filter((item) => item.type === 'log' && item.age !== 'usual' && item.isOngoing),
  );
  const disturbed = [...erring.slice(0, 1), ...changed.slice(0, 1), ...erring];
  const affected = findings.slice(0, 1).flatMap((finding) => finding.affected.flatMap(find));
  return {
    workloads: listWorkloads([...starts, ...clients, ...onPath]).map((object) => ({
      object,
      view: findView(cluster, object),
    })),
    suspects: listWorkloads([
      ...first.slice(0, 1).filter(isStrong),
      ...alerting,
      ...disturbed,
      ...first,
      ...later.flat(),
      ...affected,
      ...changed,
    ]),
    clients,
    candidates,
    others: [...new Set(starts)].filter(({ kind }) => !isWorkloadKind(kind) && kind !== 'Service'),
    configuration: onPath.flatMap((object) => listConfigMaps(cluster, findView(cluster, object))),
    path,
    newcomers,
  };
}

const listWorkloads = (objects: readonly KubeObject[]): KubeObject[] =>
  [...new Map(objects.map((object) => [toObjectKey(object), object])).values()].filter(({ kind }) =>
    isWorkloadKind(kind),
  );

/** Returns the pods and revisions of a workload, if the evidence has them. */
export function findView(cluster: ClusterState, object: KubeObject): WorkloadView | undefined {
  const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
  return result?.is === 'found' ? result.view : undefined;
}

/** Lists the ConfigMaps that a workload uses. */
export function listConfigMaps(cluster: ClusterState, view: WorkloadView | undefined): KubeObject[] {
  if (view === undefined) return [];
  const names = listConfigReferences(view.template).flatMap(({ kind, name }) => (kind === 'ConfigMap' ? name : []));
  return [...new Set(names)].flatMap((name) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace: view.namespace, name });
    return result.is === 'found' && name !== 'kube-root-ca.crt' ? result.object : [];
  });
}

/** Says what each workload on a path depends on, and what each Service selects. */
export function describePath(cluster: ClusterState, path: DependencyPath): string[] {
  return [...path.values()].flatMap(({ target, object }) => {
    const dependencies = object ? listDependencies(cluster, object) : [];
    const next = [...new Set(dependencies.map((item) => formatRef('metadata' in item ? toTarget(item) : item)))].join(
      ', ',
    );
    if (object?.kind === 'Service')
      return `${formatObjectRef(object)} ${describeService(cluster, object)}, selects ${next || 'no workload'}`;
    if (object === undefined)
      return cluster.get({ ...target, kind: 'Service' }).is === 'absent' ? `${formatRef(target)} does not exist` : [];
    return next === '' ? [] : `${formatObjectRef(object)} depends on ${next}`;
  });
}

function describeService(cluster: ClusterState, { metadata, spec }: KubeObject): string {
  const slices = cluster.list('EndpointSlice', metadata.namespace);
  const ready = (slices.is === 'found' ? slices.objects : [])
    .filter((slice) => slice.metadata.labels?.[serviceNameLabel] === metadata.name)
    .flatMap((slice) => EndpointSlice.safeParse(slice).data?.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  const { selector, ports, externalName, clusterIP = 'none' } = asRecord(spec);
  if (externalName !== undefined) return `is an alias of ${externalName}`;
  return `selector ${formatLabels(asRecord(selector))}, ports ${toJson(ports)}, IP ${clusterIP}, ${slices.is === 'found' ? ready.length : 'unknown'} ready endpoints`;
}
