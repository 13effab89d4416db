import type { AwsEvidence } from '../../contracts/aws/evidence.ts';
import { leadsToCluster } from '../../contracts/aws/resources.ts';
import { isApplicationResource, isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { hasCluster } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { Kind, type KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { refersTo } from '../../views/diagnosis/provenance.ts';
import { generatedNameOwners, isGeneratedFor } from '../alerts/load-balancers.ts';
import { inferWorkloadName } from '../alerts/workload-names.ts';
import { findServerErrors, formatServerErrors } from '../evidence/aws/server-errors.ts';
import { findAwsView, listReached } from '../evidence/aws/view.ts';
import { getRouteBackends, getRouteHosts } from '../evidence/cluster/network/routes.ts';
import { listBackendWorkloads, listWorkloadSummaries } from '../evidence/cluster/network/services.ts';
import { isWorkloadKind } from '../evidence/cluster/workloads/kinds.ts';
import { matchesLabelSelector } from '../evidence/cluster/workloads/label-selector.ts';
import { getWorkloadView, type WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { asRecord, parseServices } from '../evidence/state/parse.ts';
import { type ClusterState, collectedNamespaces } from '../evidence/types.ts';
import { listEntries, listLinksTo } from './aws/links.ts';
import { isGroupFailing } from './aws/target-groups.ts';
import { listDifferences } from './changes/differences.ts';
import type { Graph } from './graph/graph.ts';
import { describeAlarms } from './sources/aws.ts';

type Explanation = Pick<AnalysisResult, 'object' | 'evidence'> & Pick<Finding, 'affected'>;
type Objects = Pick<Graph, 'cluster' | 'namespace' | 'workloads'>;

/** An alert's resource, located in the evidence. */
export interface Subject {
  isExplainedBy(finding: Explanation): boolean;
  /** The objects that the resource stands for. */
  objects?: readonly KubeObject[];
  /** For a namespace: its workloads. */
  members?: readonly KubeObject[];
  /** The deleted objects that it stood for. */
  deleted?: readonly Target[];
  /** Why the resource could not be examined. */
  notExamined?: string;
  /** Why these objects were chosen, as a sentence, if the alert does not identify them. */
  assumption?: string;
  /** For an alarm that leads to the objects: how it does, and what the target groups on the way show. */
  entry?: { evidence: AnalysisResult['evidence']; isFailing: boolean };
}

const applicationLabels = ['tags.datadoghq.com/service', 'app.kubernetes.io/name', 'app'];

/** Locates a resource among the probed services, the AWS resources or the objects that were read. */
export function locateSubject(graph: Graph, resource: Resource): Subject {
  const { probes, aws, source } = graph.record;
  if (probes)
    return {
      isExplainedBy: ({ object, affected }) => [object, ...affected].some(({ name }) => name === resource.name),
      ...(!probes.services.some(({ name }) => name === resource.name) && { notExamined: 'it is not in the manifest' }),
    };
  if (isAwsResource(resource)) return aws ? locateInAws(graph, aws, resource) : locateOutside('the Kubernetes cluster');
  if (resource.name === '*')
    return {
      isExplainedBy: ({ object, affected }) =>
        [object, ...affected].some(({ kind, namespace }) =>
          resource.kind === 'Node'
            ? kind === 'Node'
            : namespace !== undefined && namespace === (resource.namespace ?? namespace),
        ),
      assumption: `The alert is about the whole cluster, so its failing ${resource.kind.toLowerCase()}s are assumed to cause it.`,
    };
  if (resource.kind !== 'Namespace') return locateInCluster(graph, resource);
  // The API server lists nothing in a namespace that does not exist, which would look healthy.
  const members = graph.workloads.filter(({ metadata }) => metadata.namespace === resource.name);
  return {
    isExplainedBy: ({ object, affected }) =>
      [object, ...affected].some(
        ({ kind, namespace, name }) => (kind === 'Namespace' ? name : namespace) === resource.name,
      ),
    members,
    ...(members.length === 0 && {
      notExamined: `no workloads were found in it, so check that it exists in cluster ${source}`,
    }),
  };
}

const locateOutside = (read: string): Subject => ({ isExplainedBy: () => false, notExamined: `only ${read} was read` });

/**
 * AWS evidence covers one resource and its dependencies, and a merged incident can have alerts about others. An alarm on
 * a load balancer stands for the objects behind it.
 */
function locateInAws(graph: Graph, aws: AwsEvidence, resource: Resource): Subject {
  const read = [aws.named ?? aws.subject, aws.subject, ...aws.resources.map(({ ref }) => ref)].map(formatAwsRef);
  if (!read.includes(formatAwsRef(resource))) return locateOutside(formatAwsRef(aws.subject));
  if (!hasCluster(graph.record))
    return {
      isExplainedBy: ({ object }) => isAwsResource(object),
      entry: { evidence: describeAlarms(aws), isFailing: false },
    };
  const entries = leadsToCluster(resource) ? listEntries(aws) : [];
  if (entries.length === 0)
    return {
      isExplainedBy: ({ object, affected }) =>
        [object, ...affected].some((item) => listReached(aws, resource).has(formatAwsRef(item))),
    };
  const subjects = entries.map(({ object }) => locateInCluster(graph, object));
  const groups = entries.flatMap((entry) => findAwsView({ aws, at: graph.record.at }, entry.resource) ?? []);
  const errors = groups.flatMap((group) => {
    const found = findServerErrors(group);
    return found ? { from: formatAwsRef(group.ref), message: formatServerErrors(found) } : [];
  });
  const targetHealth = entries.flatMap((entry) =>
    graph.get(entry.resource).results.flatMap(({ analysis }) => analysis.evidence.slice(0, 1)),
  );
  return {
    isExplainedBy: (finding) =>
      subjects.some(({ isExplainedBy }) => isExplainedBy(finding)) ||
      (isAwsResource(finding.object) && listLinksTo(aws, finding.object).length === 0),
    objects: subjects.flatMap(({ objects = [] }) => objects),
    ...(subjects.every(({ notExamined }) => notExamined) && {
      notExamined: `it leads to ${toTargetKey(entries[0]?.object ?? resource)}, but ${subjects[0]?.notExamined}`,
    }),
    entry: {
      isFailing: groups.some(isGroupFailing),
      evidence: [...entries.map(({ proof }) => proof), ...errors, ...targetHealth, ...describeAlarms(aws)],
    },
  };
}

/**
 * A finding explains a resource if it is on, or affects, the resource or an object that the resource refers to. An equal
 * name is not enough: kind and namespace must match too.
 */
function locateInCluster(inventory: Graph, resource: Resource): Subject {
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
  const deleted = listDeleted(inventory, { ...resource, namespace: resource.namespace ?? namespaces[0] });
  const objectKeys = new Set([...[resource, ...deleted].map(toTargetKey), ...[...found, ...related].map(toObjectKey)]);
  // A Service that is missing or selects no pods refers to nothing, so only its name links it to the workload.
  if (isApplicationResource(resource))
    objectKeys.add(
      toTargetKey({ kind: 'Service', namespace: namespaces[0] ?? resource.namespace, name: resource.name }),
    );
  const isExplainedBy = (finding: Explanation) =>
    [finding.object, ...finding.affected].some((target) => objectKeys.has(toTargetKey(target))) ||
    found.some((object) => isEvidenceFor(object, finding));
  return {
    isExplainedBy,
    objects: found,
    deleted,
    ...(found.length === 0 && {
      notExamined: `it is not among the objects that were read from cluster ${inventory.record.source}`,
    }),
  };
}

/** An alert may name a workload or application without its kind. A name in several namespaces stands for none of them. */
function listDeleted({ cluster }: Objects, { kind, namespace, name }: Resource): Target[] {
  const deleted = listDifferences(cluster, namespace)
    .flatMap(({ type, target }) => (type === 'deleted' ? target : []))
    .filter((target) => target.name === name && listAlertKinds(target.kind).includes(kind))
    .filter((target) => namespace === undefined || target.namespace === namespace);
  return new Set(deleted.map((target) => target.namespace)).size === 1 ? deleted : [];
}

const listAlertKinds = (kind: string): string[] =>
  isWorkloadKind(kind) ? [kind, 'Workload', 'Application'] : kind === 'Service' ? [kind, 'Application'] : [kind];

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
      return [
        ...list(inventory, 'Node').filter((node) => listNodeNames(node).includes(name)),
        ...list(inventory, 'Ingress').filter((ingress) => kind === 'Host' && getRouteHosts(ingress).includes(name)),
      ];
    case 'Pod':
      return selectBy((view) => listPods(view).some((pod) => pod.metadata.name === name));
    case 'Workload':
      // The name may have been inferred from a pod whose owner is named differently, such as a static pod.
      return workloads.length > 0 ? workloads : selectBy((view) => listInferredNames(view).includes(name));
    case 'Application': {
      const named = [...workloads, ...selectNamed(list(inventory, 'Service'))];
      if (named.length > 0) return named;
      const routed = list(inventory, 'Service').filter((service) => isTraefikName(name, service));
      if (routed.length > 0) return routed;
      return selectBy(({ template }) => applicationLabels.some((label) => template.metadata?.labels?.[label] === name));
    }
    default:
      return [...workloads.filter((workload) => workload.kind === kind), ...selectNamed(list(inventory, kind))];
  }
}

/** Lists the workloads that a resource is, or that serve it if it is a Service, an Ingress or the host of one. */
export function listResourceWorkloads(cluster: ClusterState, resource: Resource): KubeObject[] {
  const { namespace } = resource;
  const workloads = listWorkloadSummaries(cluster, namespace ?? collectedNamespaces).map(({ object }) => object);
  const inventory = { cluster, namespace, workloads };
  const served = findObjects(inventory, resource)
    .flatMap((object) => (['Ingress', 'Service'].includes(object.kind) ? listRelated(inventory, object) : object))
    .filter(({ kind }) => isWorkloadKind(kind));
  return [...new Set(served)];
}

/** Whether a cluster has something that a resource stands for. */
export function isInCluster(cluster: ClusterState, resource: Resource): boolean {
  if (resource.name === '*') return true;
  const namespace = resource.kind === 'Namespace' ? resource.name : resource.namespace;
  const workloads = listWorkloadSummaries(cluster, namespace).map(({ object }) => object);
  return (
    (resource.kind === 'Namespace' ? workloads : findObjects({ cluster, namespace, workloads }, resource)).length > 0
  );
}

/** Traefik labels its metrics with `NAMESPACE-SERVICE-PORT@kubernetes`, where the port is a number or a name. */
function isTraefikName(label: string, service: KubeObject): boolean {
  const { namespace, name } = service.metadata;
  const ports = label.endsWith('@kubernetes') ? (parseServices([service]).valid[0]?.spec.ports ?? []) : [];
  return ports.some((port) => [port.port, port.name].some((id) => label === `${namespace}-${name}-${id}@kubernetes`));
}

const listPods = ({ pods, olderPods }: WorkloadView) => [...pods, ...olderPods];

const listInferredNames = (view: WorkloadView) =>
  listPods(view).flatMap(({ metadata: { name }, spec }) => [
    inferWorkloadName(name),
    inferWorkloadName(name, spec.nodeName),
  ]);

function listNodeNames(node: KubeObject): unknown[] {
  const { addresses } = asRecord(node.status);
  // Datadog names an EC2 host by its instance ID.
  const instance = String(asRecord(node.spec).providerID).match(/\/(i-\w+)$/)?.[1];
  return [
    node.metadata.name,
    instance,
    ...(Array.isArray(addresses) ? addresses : []).map((entry) => asRecord(entry).address),
  ];
}

/** Lists the objects whose failure shows on this one. */
function listRelated(inventory: Objects, object: KubeObject): readonly KubeObject[] {
  const { namespace } = object.metadata;
  switch (object.kind) {
    case 'Ingress':
    case 'HTTPRoute':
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
  return evidence.some(({ ref }) => refersTo(ref, { kind, metadata }));
}
