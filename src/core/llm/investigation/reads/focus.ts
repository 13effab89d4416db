// The part of the overview that an engineer would read next: the objects and logs around the symptom.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { isUnexplained, parseUnexplainedGap } from '../../../../contracts/diagnosis/gaps.ts';
import {
  EndpointSlice,
  formatObjectRef as formatRef,
  type KubeObject,
  serviceNameLabel,
} from '../../../../contracts/kubernetes/core.ts';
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
import { formatLabels, joinLines, renderObject, renderRevisions, toJson } from '../render.ts';
import type { InvestigationSubject } from '../subject.ts';
import { readLogs } from './logs.ts';
import { listNewcomers, type Newcomer } from './newcomers.ts';
import { listFocusNamespaces, type ScopedReader, type ToolResult } from './reader.ts';
import { describeSecretNames } from './secret-names.ts';

/** The objects that an incident is most likely about. */
export interface Focus {
  /** Most relevant first. A workload that is scaled to zero has no view. */
  workloads: { object: KubeObject; view: WorkloadView | undefined }[];
  /** How many of the first `workloads` the alert is about. */
  alertingCount: number;
  /** How many of the first `workloads` the alert or the diagnosis names, or are new clients. */
  suspectCount: number;
  /** The objects of the alert and the diagnosis that are not workloads. */
  others: KubeObject[];
  /** The ConfigMaps that `workloads` use. */
  configuration: KubeObject[];
  path: DependencyPath;
  newcomers: Newcomer[];
}

const maxFindings = 3;
const maxAlerting = 2;
const maxDetailedWorkloads = 3;
const maxWorkloadLogs = 6;
const maxConfigMaps = 3;
const maxNewcomers = 2;
/** How much is shown and read of a workload's logs. The diagnosis has already reported the errors of the whole period. */
const logLimits = { detailed: { maxLength: 2000, bytes: 1_000_000 }, brief: { maxLength: 700, bytes: 250_000 } };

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
  const toView = (object: KubeObject) => {
    const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
    return result?.is === 'found' ? result.view : undefined;
  };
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
  const unexplained = [...evidenceGaps.filter(isUnexplained).map(parseUnexplainedGap), ...starting];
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
  const suspects = listWorkloads([...starts, ...clients]);
  return {
    workloads: listWorkloads([...suspects, ...onPath]).map((object) => ({ object, view: toView(object) })),
    alertingCount: alerting.length,
    suspectCount: suspects.length,
    others: [...new Set(starts)].filter(({ kind }) => !isWorkloadKind(kind) && kind !== 'Service'),
    configuration: onPath.flatMap((object) => listConfigMaps(cluster, toView(object))),
    path,
    newcomers,
  };
}

const listWorkloads = (objects: readonly KubeObject[]): KubeObject[] =>
  [...new Map(objects.map((object) => [toObjectKey(object), object])).values()].filter(({ kind }) =>
    isWorkloadKind(kind),
  );

function listConfigMaps(cluster: ClusterState, view: WorkloadView | undefined): KubeObject[] {
  if (view === undefined) return [];
  const names = listConfigReferences(view.template).flatMap(({ kind, name }) => (kind === 'ConfigMap' ? name : []));
  return [...new Set(names)].flatMap((name) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace: view.namespace, name });
    return result.is === 'found' && name !== 'kube-root-ca.crt' ? result.object : [];
  });
}

/**
 * Describes the objects and logs in focus.
 *
 * @returns The logs and specs of the alerting workloads, and everything in order of importance, with repeats.
 */
export async function describeFocus(reader: ScopedReader, cluster: ClusterState, focus: Focus) {
  const { workloads, alertingCount, suspectCount, others, path } = focus;
  const detailed = workloads.slice(0, Math.min(Math.max(1, suspectCount), maxDetailedWorkloads));
  const logs = await Promise.all(
    workloads
      .slice(0, reader.context.sendLogs ? maxWorkloadLogs : 0)
      .map(({ object: { metadata } }, index) =>
        readLogs(
          reader,
          { name: metadata.name, namespace: metadata.namespace },
          logLimits[index < detailed.length ? 'detailed' : 'brief'],
        ),
      ),
  );
  const blocked = detailed.find(({ view }) => view?.unready.some(({ status }) => status?.phase === 'Pending'))?.view;
  const needsSecret = blocked && listConfigReferences(blocked.template).some(({ kind }) => kind === 'Secret');
  const describe = (object: KubeObject, maxLength: number) => toEvidence(object, '', renderObject(object, maxLength));
  const alerting = workloads.slice(0, alertingCount).map(({ object }) => describe(object, 3000));
  const ranked = [
    ...(path.size > 1 || [...path.values()][0]?.target.kind === 'Service' ? [describePath(cluster, path)] : []),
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
  return { required: [...logs.slice(0, alertingCount), ...alerting], ranked };
}

const toEvidence = (object: KubeObject, prefix: string, text: string): ToolResult => ({
  type: 'cluster',
  from: `${prefix}${formatObjectRef(object)}`,
  text,
});

function describePath(cluster: ClusterState, path: DependencyPath): ToolResult {
  const lines = [...path.values()].flatMap(({ target, object }) => {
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
  return { type: 'cluster', from: 'dependency path', text: joinLines(lines, 2000) };
}

function describeService(cluster: ClusterState, { metadata, spec }: KubeObject): string {
  const slices = cluster.list('EndpointSlice', metadata.namespace);
  const ready = (slices.is === 'found' ? slices.objects : [])
    .filter((slice) => slice.metadata.labels?.[serviceNameLabel] === metadata.name)
    .flatMap((slice) => EndpointSlice.safeParse(slice).data?.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  const { selector, ports, externalName } = asRecord(spec);
  if (externalName !== undefined) return `is an alias of ${externalName}`;
  return `selector ${formatLabels(asRecord(selector))}, ports ${toJson(ports)}, ${slices.is === 'found' ? ready.length : 'unknown'} ready endpoints`;
}
