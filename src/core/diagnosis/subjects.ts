import { isApplicationResource, type Resource } from '../../contracts/common/resource.ts';
import type { AnalysisResult, Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { Kind, type KubeObject } from '../../contracts/kubernetes/core.ts';
import { generatedNameOwners, isGeneratedFor } from '../alerts/load-balancers.ts';
import { inferWorkloadName } from '../alerts/workload-names.ts';
import { asRecord, parseNodes, parsePods, parseServices } from '../model/cluster-state/parse.ts';
import { toObjectKey, toTargetKey } from '../model/format.ts';
import { getRouteBackends } from '../model/network/routes.ts';
import { listBackendWorkloads } from '../model/network/services.ts';
import { getPodOwner } from '../model/nodes/node-pods.ts';
import { findCondition } from '../model/pods/pod-state.ts';
import type { ClusterState } from '../model/types.ts';
import { matchesLabelSelector } from '../model/workloads/label-selector.ts';
import { getWorkloadView, type WorkloadView } from '../model/workloads/workload-view.ts';

type Explanation = Pick<Finding, 'object' | 'affected' | 'evidence'>;

/** Collected state with its top-level workloads. `namespace` is set if only that namespace was read. */
export interface Inventory {
  record: { source: string };
  cluster: ClusterState;
  namespace: string | undefined;
  workloads: readonly KubeObject[];
  diagnosis: { findings: readonly Finding[] };
}

type Objects = Pick<Inventory, 'cluster' | 'namespace' | 'workloads'>;

/** An alert's resource, located in the cluster. */
export interface Subject {
  isExplainedBy(finding: Explanation): boolean;
  /** The objects that the resource stands for. */
  objects?: readonly KubeObject[];
  /** Why the resource could not be examined. */
  notExamined?: string;
  /** For an alarm that leads to the objects: how it does, and what the target groups on the way show. */
  entry?: { evidence: AnalysisResult['evidence']; analyses: AnalysisResult[]; isFailing: boolean };
}

const applicationLabels = ['tags.datadoghq.com/service', 'app.kubernetes.io/name', 'app'];

/**
 * Locates a resource. A finding explains it if the finding is on, or affects, the resource or an object that the
 * resource refers to. An equal name is not enough: kind and namespace must match too.
 */
export function locateSubject(inventory: Inventory, resource: Resource): Subject {
  const found = findObjects(inventory, resource);
  const namespaces = [...new Set(found.map(({ metadata }) => metadata.namespace))];
  if (namespaces.length > 1)
    return {
      isExplainedBy: () => false,
      notExamined: `the name exists in several namespaces (${namespaces.slice(0, 5).join(', ')}); add the namespace to the alert`,
    };
  if (found.length > 1 && generatedNameOwners.has(resource.kind))
    return {
      isExplainedBy: () => false,
      notExamined: `its shortened name fits several objects (${found
        .slice(0, 5)
        .map(({ metadata }) => metadata.name)
        .join(', ')}); alert on the workload instead`,
    };
  const related = found.flatMap((object) => listRelated(inventory, object));
  const objectKeys = new Set([toTargetKey(resource), ...[...found, ...related].map(toObjectKey)]);
  // A Service that is missing or selects no pods refers to nothing, so only its name links it to the workload.
  if (isApplicationResource(resource))
    objectKeys.add(
      toTargetKey({ kind: 'Service', namespace: namespaces[0] ?? resource.namespace, name: resource.name }),
    );
  const isExplainedBy = (finding: Explanation) =>
    [finding.object, ...finding.affected].some((target) => objectKeys.has(toTargetKey(target))) ||
    found.some((object) => isEvidenceFor(object, finding));
  if (!inventory.diagnosis.findings.some(isExplainedBy))
    for (const node of listFailedNodes(inventory, objectKeys)) objectKeys.add(node);
  return {
    isExplainedBy,
    objects: found,
    ...(found.length === 0 && {
      notExamined: `it is not among the objects that were read from cluster ${inventory.record.source}`,
    }),
  };
}

/**
 * Lists the keys of the NotReady nodes that have pods of these workloads. Such pods keep firing alerts, even if they are
 * terminating and their workload has replaced them.
 */
function listFailedNodes(inventory: Inventory, workloadKeys: ReadonlySet<string>): string[] {
  const pods = parsePods(list(inventory, 'Pod')).valid.filter((pod) => workloadKeys.has(toTargetKey(getPodOwner(pod))));
  const hosts = new Set(pods.map(({ spec }) => spec.nodeName));
  const nodes = parseNodes(list(inventory, 'Node')).valid.filter(({ metadata }) => hosts.has(metadata.name));
  return nodes
    .filter(({ status }) => findCondition(status?.conditions, 'Ready')?.status !== 'True')
    .map(({ metadata }) => toTargetKey({ kind: 'Node', name: metadata.name }));
}

function list({ cluster, namespace }: Objects, kind: string): readonly KubeObject[] {
  const parsed = Kind.safeParse(kind);
  const listed = parsed.success ? cluster.list(parsed.data, namespace) : undefined;
  return listed?.is === 'found' ? listed.objects : [];
}

function selectWorkloads({ cluster, workloads }: Objects, matches: (view: WorkloadView) => boolean): KubeObject[] {
  return workloads.filter((workload) => {
    const result = getWorkloadView(cluster, workload);
    return result.is === 'found' && matches(result.view);
  });
}

/** Finds the objects that a resource stands for. */
export function findObjects(inventory: Objects, { kind, namespace, name }: Resource): KubeObject[] {
  const isInNamespace = ({ metadata }: KubeObject) =>
    namespace === undefined || metadata.namespace === undefined || metadata.namespace === namespace;
  const selectNamed = (objects: readonly KubeObject[]) =>
    objects.filter((object) => object.metadata.name === name && isInNamespace(object));
  const selectBy = (matches: (view: WorkloadView) => boolean) =>
    selectWorkloads(inventory, matches).filter(isInNamespace);
  const ownerKind = generatedNameOwners.get(kind);
  if (ownerKind !== undefined)
    return list(inventory, ownerKind).filter(({ metadata }) => isGeneratedFor(name, metadata));
  const workloads = selectNamed(inventory.workloads);
  switch (kind) {
    case 'Node':
    case 'Host':
      return list(inventory, 'Node').filter((node) => listNodeNames(node).includes(name));
    case 'Pod':
      return selectBy((view) => listPods(view).some((pod) => pod.metadata.name === name));
    case 'Workload':
      // The name may have been inferred from a pod whose owner is named differently, such as a static pod.
      return workloads.length > 0 ? workloads : selectBy((view) => listInferredNames(view).includes(name));
    case 'Application': {
      const named = [...workloads, ...selectNamed(list(inventory, 'Service'))];
      if (named.length > 0) return named;
      return selectBy(({ template }) => applicationLabels.some((label) => template.metadata?.labels?.[label] === name));
    }
    default:
      return [...workloads.filter((workload) => workload.kind === kind), ...selectNamed(list(inventory, kind))];
  }
}

const listPods = ({ pods, olderPods }: WorkloadView) => [...pods, ...olderPods];

const listInferredNames = (view: WorkloadView) =>
  listPods(view).flatMap(({ metadata: { name }, spec }) => [
    inferWorkloadName(name),
    inferWorkloadName(name, spec.nodeName),
  ]);

function listNodeNames(node: KubeObject): unknown[] {
  const { addresses } = asRecord(node.status);
  return [node.metadata.name, ...(Array.isArray(addresses) ? addresses : []).map((entry) => asRecord(entry).address)];
}

/** Lists the objects whose failure shows on this one. */
function listRelated(inventory: Inventory, object: KubeObject): readonly KubeObject[] {
  const { namespace } = object.metadata;
  switch (object.kind) {
    case 'Ingress':
      return getRouteBackends(object)
        .flatMap(({ service }) => findObjects(inventory, { kind: 'Service', namespace, name: service }))
        .flatMap((service) => [service, ...listRelated(inventory, service)]);
    case 'Service':
      return parseServices([object]).valid.flatMap((service) => listBackendWorkloads(inventory.cluster, service));
    case 'HorizontalPodAutoscaler':
      return inventory.workloads.filter((workload) => isScaledBy(workload, object));
    case 'PodDisruptionBudget': {
      const selector = asRecord(object.spec).selector as Parameters<typeof matchesLabelSelector>[0];
      return selectWorkloads(
        inventory,
        (view) => view.namespace === namespace && matchesLabelSelector(selector, view.template.metadata?.labels ?? {}),
      );
    }
    default:
      return list(inventory, 'HorizontalPodAutoscaler').filter((autoscaler) => isScaledBy(object, autoscaler));
  }
}

function isScaledBy({ kind, metadata }: KubeObject, autoscaler: KubeObject): boolean {
  const target = asRecord(asRecord(autoscaler.spec).scaleTargetRef);
  return autoscaler.metadata.namespace === metadata.namespace && target.kind === kind && target.name === metadata.name;
}

/** An exhausted quota or volume can be reported on the workload that it blocks, with the object as evidence. */
function isEvidenceFor({ kind, metadata }: KubeObject, { evidence }: Explanation): boolean {
  if (kind !== 'ResourceQuota' && kind !== 'PersistentVolumeClaim') return false;
  const source = `${kind.toLowerCase()}/${metadata.namespace}/${metadata.name}`;
  return evidence.some(({ from }) => from.split(' ').includes(source));
}
