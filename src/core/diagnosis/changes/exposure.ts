// How much the failure of a Kubernetes object can be due to a changed object.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { getShortKind, isKnownKind, nameKindOf } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { serviceNameLabel } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { listReferences, readsKey } from '../../actions/consumers.ts';
import { listKnown } from '../../actions/edit.ts';
import { listAllContainers } from '../../actions/workloads/workload.ts';
import { revertFields } from '../../evidence/changes/revert.ts';
import { isPodAdmissionKind } from '../../evidence/cluster/admission/refused-writes.ts';
import { listWorkloadSummaries, matchesServiceSelector } from '../../evidence/cluster/network/services.ts';
import { listPvcReferences } from '../../evidence/cluster/storage/pvcs.ts';
import { matchesLabelSelector } from '../../evidence/cluster/workloads/label-selector.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { isOperatedBy } from '../../evidence/cluster/workloads/operated-workloads.ts';
import type { Stage, StagedWorkload } from '../../evidence/cluster/workloads/stages.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { asRecord, parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Difference } from './differences.ts';
import { hasWord, toWords } from './field-weight.ts';

const accessKinds = /^(?:Cluster)?Role(?:Binding)?$/;

/** An object of a cluster that changes can affect. */
export interface Dependent {
  resource: Target;
  /** Absent if it does not exist or was not read. */
  object: KubeObject | undefined;
  /** Set if it is a workload that should have pods. */
  workload: StagedWorkload | undefined;
  /** What its logs and events, and the rules, say about its failure, in lowercase. */
  errors: string;
}

/** Whether a change is one of the object itself. A finding names a custom resource without its API group. */
export function isChangeOf({ resource, object }: Dependent, { target }: Difference): boolean {
  if (toTargetKey(target) === toTargetKey(resource)) return true;
  const isSameKind = object ? nameKindOf(object) === target.kind : !isKnownKind(resource.kind);
  return isSameKind && toTargetKey({ ...target, kind: getShortKind(target.kind) }) === toTargetKey(resource);
}

const getServiceName = ({ metadata }: KubeObject) => metadata.labels?.[serviceNameLabel];

/** Returns a weight from 0 to 1 for how much an object can depend on a changed one. */
export function weighExposure(cluster: ClusterState, difference: Difference, dependent: Dependent): number {
  const { resource, object, workload, errors } = dependent;
  const { target, type } = difference;
  if (isChangeOf(dependent, difference) || (object && isOperatedBy(object, target))) return type === 'created' ? 0 : 1;
  if (target.namespace !== undefined && target.namespace !== resource.namespace) return 0;
  const versions = listVersions(difference);
  if (target.kind === 'EndpointSlice')
    return resource.kind === 'Service' && versions.some((slice) => getServiceName(slice) === resource.name) ? 1 : 0;
  if (object?.kind === 'Service') return isFormerBackend(object, difference, versions) ? 1 : 0;
  if (workload === undefined) return 0;
  const { view, stages } = workload;
  const { spec, metadata } = view.template;
  const isAt = (...wanted: Stage[]) => wanted.some((stage) => stages.has(stage));
  const specs = versions.map((version) => asRecord(version.spec));
  switch (target.kind) {
    case 'ConfigMap':
      if (type === 'created') return 0;
      if (listReferences(spec, target.name).length > 0) return 1;
      // With its own account, a workload may read a ConfigMap through the API.
      if (!spec.serviceAccountName || spec.serviceAccountName === 'default' || listReaders(cluster, target).length > 0)
        return 0;
      return toWords(spec.containers.map(({ command, args, env }) => [command, args, env])).includes(target.name) ||
        hasWord(errors, target.name)
        ? 1
        : 0;
    case 'ServiceAccount':
      return type !== 'created' && (spec.serviceAccountName ?? 'default') === target.name ? 1 : 0;
    case 'PersistentVolumeClaim':
      return type === 'deleted' && view.pods.flatMap(listPvcReferences).some(({ claim }) => claim === target.name)
        ? 1
        : 0;
    case 'HorizontalPodAutoscaler':
      return specs.some(({ scaleTargetRef }) => asRecord(scaleTargetRef).name === view.name) ? 0.2 : 0;
    case 'NetworkPolicy': {
      const selectors = specs.map(
        ({ podSelector }) => (podSelector ?? {}) as Parameters<typeof matchesLabelSelector>[0],
      );
      const isSelected = selectors.some((selector) => matchesLabelSelector(selector, metadata?.labels));
      // Pods that no policy selects accept everything, so a deletion blocks only what the remaining ones do not allow.
      const isBlocking =
        type !== 'deleted' ||
        (specs.some(({ ingress, egress }) => ingress ?? egress) &&
          listKnown(cluster, 'NetworkPolicy', view.namespace).length > 0);
      return isSelected && isBlocking && isAt('crash', 'not-ready', 'requests') ? 1 : 0;
    }
    case 'Node':
      if (isAt('scheduling')) return type === 'updated' ? 0.7 : 0;
      return type === 'updated' && view.problems.some(({ pod }) => pod.spec.nodeName === target.name) ? 0.1 : 0;
  }
  if (target.kind === 'Namespace' && type === 'created') return 0;
  // Without its limits, a quota rejects nothing.
  if (target.kind === 'ResourceQuota' && type !== 'created' && difference.fields.every(({ after }) => !after)) return 0;
  if (isPodAdmissionKind(target.kind) || target.kind.endsWith('WebhookConfiguration'))
    return isAt('creation') ? 1 : type !== 'deleted' && isAt('crash') ? 0.1 : 0;
  if (accessKinds.test(target.kind) && type !== 'created')
    return /forbidden|\b403\b/.test(errors) ? 1 : target.namespace && spec.serviceAccountName ? 0.3 : 0;
  // A custom resource that does not own the workload, which only the errors can link to the failure.
  return !target.kind.match(/^(?:Service|Ingress|HTTPRoute|PodDisruptionBudget|\w+Set|Deployment|\w*Job)$/) &&
    errors.includes(target.name.toLowerCase())
    ? 0.3
    : 0;
}

/** Lists the object as it is and as it was, as far as they are known. */
export const listVersions = memoizeByObject(({ object, manifest, fields }: Difference): KubeObject[] => {
  const reverted = object && revertFields(object, fields);
  return [object, manifest, reverted?.is === 'reverted' ? reverted.object : undefined].flatMap((item) => item ?? []);
});

/** Whether a Service selected a workload until that was deleted or got other labels. */
function isFormerBackend(service: KubeObject, { type }: Difference, versions: readonly KubeObject[]): boolean {
  const selected = versions.map((version) => {
    const parsed = normalizeWorkload(version);
    const labels = 'value' in parsed ? (parsed.value.spec.template.metadata?.labels ?? {}) : {};
    return parseServices([service]).valid.some((item) => matchesServiceSelector(item, { labels }));
  });
  return selected.at(-1) === true && (type === 'deleted' || selected[0] === false);
}

/** Lists the workloads whose pods refer to a ConfigMap. */
export const listReaders = (cluster: ClusterState, { namespace, name }: Target): KubeObject[] =>
  listWorkloadSummaries(cluster, namespace)
    .filter(({ template }) => listReferences(template.spec, name).length > 0)
    .map(({ object }) => object);

/** Lists the references of a workload's pods to a changed ConfigMap. Empty for other kinds. */
export const listUses = ({ target }: Difference, workload: StagedWorkload | undefined) =>
  target.kind === 'ConfigMap' ? listReferences(workload?.view.template.spec, target.name) : [];

/** Whether a changed field applies to a workload, which may refer to only some keys of a ConfigMap. */
export function usesField(difference: Difference, { path }: FieldDiff, workload: StagedWorkload | undefined): boolean {
  const uses = path[0] === 'data' ? listUses(difference, workload) : [];
  return uses.length === 0 || uses.some((reference) => readsKey(reference, [String(path[1])]));
}

/** Whether a field replaced a working address of a workload with that of a Service that does not exist. */
export function breaksAddress(
  cluster: ClusterState,
  { target }: Difference,
  field: FieldDiff,
  { view }: StagedWorkload,
) {
  const has = (value: unknown, host: string) => hasWord(JSON.stringify(value ?? '').toLowerCase(), host);
  return getDependencyEdges(cluster, view.object).some(
    ({ address: { host }, destination, definedIn }) =>
      destination.to === 'missing' &&
      toObjectKey(definedIn) === toTargetKey(target) &&
      Boolean(field.before) &&
      has(field.after, host) &&
      !has(field.before, host),
  );
}

/** Whether a field took away the name of a port that a Service of the workload targets. */
export function breaksTargetPort(
  cluster: ClusterState,
  { object }: Difference,
  field: FieldDiff,
  { view }: StagedWorkload,
) {
  if (object === undefined || toObjectKey(object) !== toTargetKey(view) || !field.path.includes('ports')) return false;
  const earlier = revertFields(object, [field]);
  const present = listPortNames(object);
  const lost = (earlier.is === 'reverted' ? listPortNames(earlier.object) : []).filter(
    (name) => !present.includes(name),
  );
  const labels = view.template.metadata?.labels ?? {};
  return parseServices(listKnown(cluster, 'Service', view.namespace))
    .valid.filter((service) => matchesServiceSelector(service, { labels }))
    .some(({ spec }) => spec.ports?.some(({ targetPort }) => lost.includes(String(targetPort))));
}

function listPortNames(workload: KubeObject): string[] {
  const parsed = normalizeWorkload(workload);
  const containers = 'value' in parsed ? listAllContainers(parsed.value.spec.template) : [];
  return containers.flatMap(({ ports }) => ports ?? []).flatMap(({ name }) => name ?? []);
}
