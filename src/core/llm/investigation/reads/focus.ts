// The part of the overview that an engineer would read next: the objects and logs around the symptom.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { refersTo } from '../../../../contracts/diagnosis/provenance.ts';
import {
  EndpointSlice,
  formatObjectRef as formatRef,
  Kind,
  type KubeObject,
} from '../../../../contracts/kubernetes/core.ts';
import { findCandidates } from '../../../diagnosis/candidates.ts';
import { listConfigReferences } from '../../../evidence/cluster/configuration/references.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { selectsWorkload } from '../../../evidence/cluster/network/services.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { findDependencyPath, type Hop } from '../../../evidence/graph/dependency-path.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { formatLabels, joinLines, renderObject, renderRevisions, toJson } from '../render.ts';
import type { InvestigationSubject } from '../subject.ts';
import { readLogs } from './logs.ts';
import { listNewcomers, type Newcomer } from './newcomers.ts';
import type { ScopedReader, ToolResult } from './reader.ts';
import { describeSecretNames } from './secret-names.ts';

/** The objects that an incident is most likely about. */
export interface Focus {
  /** Most relevant first. A workload that is scaled to zero has no view. */
  workloads: { object: KubeObject; view: WorkloadView | undefined }[];
  /** How many of `workloads` are named by the alert or a finding, unhealthy, recently changed, or new clients. */
  suspectCount: number;
  /** The objects of the alert and findings that are not workloads. */
  others: KubeObject[];
  /** The ConfigMaps that `workloads` use. */
  configuration: KubeObject[];
  path: Hop[];
  newcomers: Newcomer[];
}

const maxFindings = 3;
const maxDetailedWorkloads = 3;
const maxWorkloadLogs = 6;
const maxConfigMaps = 3;
const maxNewcomers = 2;

/**
 * Selects the alert's workload, those of the first findings and those that rules cannot explain, followed by the
 * clients that have just started and by their dependencies.
 *
 * @param cluster - Contains only what is in scope.
 * @param onset - When the first alert started. Without it, new clients are left out: a start time alone is no link.
 */
export function findFocus(
  cluster: ClusterState,
  { scope, resource, diagnosis }: InvestigationSubject,
  onset?: Instant,
): Focus {
  const { namespace } = scope;
  const { candidates } = findCandidates(cluster, namespace === undefined ? {} : { namespace }, []);
  const toView = (object: KubeObject) => {
    const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
    return result?.is === 'found' ? result.view : undefined;
  };
  const isUnhealthy = (object: KubeObject) => {
    const view = toView(object);
    return view !== undefined && (view.problems.length > 0 || view.shortfall !== undefined);
  };
  const find = ({ kind: type, namespace, name }: Resource) => {
    const kind = Kind.safeParse(type).data;
    const result = kind && cluster.get({ kind, namespace, name });
    return result?.is === 'found' ? [result.object] : [];
  };
  const reported = diagnosis.findings.slice(0, maxFindings).flatMap(({ object }) => find(object));
  const alerting = candidates.filter(({ metadata }) => metadata.name === scope.workload);
  // An alert can also be about a Service, a route or a volume.
  if (alerting.length === 0 && resource?.kind !== 'Namespace')
    alerting.push(...find(resource ?? { kind: 'Service', namespace, name: scope.workload ?? '' }));
  const unexplained = candidates.filter(
    (object) =>
      diagnosis.evidenceGaps.some(({ ref }) => refersTo(ref, object)) ||
      diagnosis.starting?.some((item) => toTargetKey(item.object) === toObjectKey(object)),
  );
  const named = [...alerting, ...reported, ...unexplained.slice(0, maxFindings)];
  const starts = named.length > 0 ? named : candidates.filter(isUnhealthy).slice(0, maxFindings);
  const services = starts.flatMap((object) => {
    const view = toView(object);
    const all = getServicesByName(cluster, object.metadata.namespace)?.values() ?? [];
    return view === undefined ? [] : [...all].filter((service) => selectsWorkload(service, view));
  });
  const hops = findDependencyPath(cluster, [...starts, ...services]);
  const path = [...hops.values()];
  const onPath = path.flatMap(({ object }) => object ?? []);

  const changes = cluster.signals('changes', namespace);
  // Only the history sets `type`. Changes that are inferred from metadata include the first deployment.
  const recorded = changes.is === 'found' ? changes.items.filter(({ type }) => type !== undefined) : [];
  const changed = new Set([...recorded, ...diagnosis.findings].map(({ object }) => toTargetKey(object)));
  const isChanged = (object: KubeObject) =>
    [object, ...listConfigMaps(cluster, toView(object))].some((item) => changed.has(toObjectKey(item)));
  const listWorkloads = (objects: KubeObject[]) =>
    [...new Map(objects.map((object) => [toObjectKey(object), object])).values()].filter(({ kind }) =>
      isWorkloadKind(kind),
    );
  const newcomers = onset === undefined ? [] : listNewcomers(cluster, candidates, hops, onset);
  const clients = newcomers
    .flatMap(({ object, isSuspect }) => (isSuspect && !hops.has(toObjectKey(object)) ? object : []))
    .slice(0, maxNewcomers);
  const suspects = listWorkloads([...starts, ...onPath.filter(isUnhealthy), ...onPath.filter(isChanged), ...clients]);
  return {
    workloads: listWorkloads([...suspects, ...onPath]).map((object) => ({ object, view: toView(object) })),
    suspectCount: suspects.length,
    others: named.filter(({ kind }) => !isWorkloadKind(kind) && kind !== 'Service'),
    configuration: onPath.flatMap((object) => listConfigMaps(cluster, toView(object))),
    path,
    newcomers,
  };
}

function listConfigMaps(cluster: ClusterState, view: WorkloadView | undefined): KubeObject[] {
  if (view === undefined) return [];
  const names = listConfigReferences(view.template).flatMap(({ kind, name }) => (kind === 'ConfigMap' ? name : []));
  return [...new Set(names)].flatMap((name) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace: view.namespace, name });
    return result.is === 'found' && name !== 'kube-root-ca.crt' ? result.object : [];
  });
}

/** Describes the objects and logs in focus, most important first. An object can occur more than once. */
export async function describeFocus(reader: ScopedReader, cluster: ClusterState, focus: Focus): Promise<ToolResult[]> {
  const { workloads, suspectCount, others, path } = focus;
  const detailed = workloads.slice(0, Math.min(Math.max(1, suspectCount), maxDetailedWorkloads));
  const logs = await Promise.all(
    workloads
      .slice(0, reader.context.sendLogs ? maxWorkloadLogs : 0)
      .map(({ object: { metadata } }, index) =>
        readLogs(reader, { name: metadata.name, namespace: metadata.namespace }, index < detailed.length ? 2000 : 700),
      ),
  );
  const blocked = detailed.find(({ view }) => view?.unready.some(({ status }) => status?.phase === 'Pending'))?.view;
  const needsSecret = blocked && listConfigReferences(blocked.template).some(({ kind }) => kind === 'Secret');
  const describe = (object: KubeObject, maxLength: number) => toEvidence(object, '', renderObject(object, maxLength));
  return [
    ...(path.length > 1 || path[0]?.target.kind === 'Service' ? [describePath(cluster, path)] : []),
    ...logs.slice(0, detailed.length),
    ...others.map((object) => describe(object, 2000)),
    ...detailed.flatMap(({ object, view }) => [
      describe(object, 3000),
      ...(view?.earlier.length ? [toEvidence(object, 'revisions of ', renderRevisions(view, 1200))] : []),
    ]),
    ...(needsSecret ? [await describeSecretNames(reader, blocked.namespace, { maxLength: 1000 })] : []),
    ...logs.slice(detailed.length).filter(({ type }) => type === 'cluster'),
    ...detailed.flatMap(({ view }) =>
      listConfigMaps(cluster, view)
        .slice(0, maxConfigMaps)
        .map((object) => describe(object, 1500)),
    ),
  ];
}

const toEvidence = (object: KubeObject, prefix: string, text: string): ToolResult => ({
  type: 'cluster',
  from: `${prefix}${formatObjectRef(object)}`,
  text,
});

function describePath(cluster: ClusterState, path: readonly Hop[]): ToolResult {
  const lines = path.flatMap(({ target, object, dependencies }) => {
    const next = dependencies.map((hop) => formatRef(hop.target)).join(', ');
    if (object?.kind === 'Service')
      return `${formatObjectRef(object)} ${describeService(cluster, object)}, selects ${next || 'no workload'}`;
    if (object === undefined)
      return cluster.get({ ...target, kind: 'Service' }).is === 'absent' ? `${formatRef(target)} does not exist` : [];
    return next === '' ? [] : `${formatObjectRef(object)} depends on ${next}`;
  });
  return { type: 'cluster', from: 'dependency path', text: joinLines(lines, 2000) };
}

function describeService(cluster: ClusterState, { metadata, spec }: KubeObject): string {
  const slices = cluster.list('EndpointSlice', metadata.namespace);
  const ready = (slices.is === 'found' ? slices.objects : [])
    .filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === metadata.name)
    .flatMap((slice) => EndpointSlice.safeParse(slice).data?.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  const { selector, ports, externalName } = asRecord(spec);
  if (externalName !== undefined) return `is an alias of ${externalName}`;
  return `selector ${formatLabels(asRecord(selector))}, ports ${toJson(ports)}, ${slices.is === 'found' ? ready.length : 'unknown'} ready endpoints`;
}
