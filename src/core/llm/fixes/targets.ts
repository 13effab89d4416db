// Which objects a model's fix may change, and which must recover.

import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import type { AwsRef } from '../../../contracts/aws/resources.ts';
import { isApplicationResource, isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { ClusterStateRecord, RecordedQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import { getShortKind, isKnownKind, selectNamespace } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { serviceNameLabel } from '../../../contracts/kubernetes/core.ts';
import type { Observation, ProposedFinding } from '../../../contracts/llm/investigation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatAwsLocation, formatResource } from '../../../views/common/resource.ts';
import { listReferences } from '../../actions/consumers.ts';
import { findTarget, listKnown } from '../../actions/edit.ts';
import { toAwsResource } from '../../diagnosis/aws/links.ts';
import { isFromLastApplied } from '../../diagnosis/collect/last-applied.ts';
import { listRelatedWorkloads } from '../../diagnosis/collect/related-workloads.ts';
import { findAwsView, isKnownOnlyFromLog } from '../../evidence/aws/view.ts';
import { listSelectedWorkloads, listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { listPvcReferences } from '../../evidence/cluster/storage/pvcs.ts';
import { listOperatedWorkloads } from '../../evidence/cluster/workloads/operated-workloads.ts';
import { findStages } from '../../evidence/cluster/workloads/stages.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { parseRef } from '../investigation/reads/aws/resources.ts';
import { findFocus } from '../investigation/reads/focus.ts';
import { isInReadScope, ownsCluster } from '../investigation/reads/scope.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { isExactNameOf } from '../kind-names.ts';

/** An annotation is no source of values for a model, even if `kubectl apply` usually writes it. */
function toEvidence(record: ClusterStateRecord, added: readonly RecordedQuery[] = []): ClusterState {
  const reads = [...record.reads, ...added].map(({ query, result }) => ({
    query,
    result:
      result.is === 'changes' ? { ...result, items: result.items.filter((item) => !isFromLastApplied(item)) } : result,
  }));
  return createClusterState({ ...record, reads });
}

const getRuleEvidence = memoizeByObject((record: ClusterStateRecord) => toEvidence(record));

/** Evidence is about one account and Region. That of the rules is in another if a log has led them there. */
function addAwsTargets(collected: AwsEvidence | undefined, targets: AwsEvidence): AwsEvidence {
  if (collected === undefined || formatAwsLocation(collected.subject) !== formatAwsLocation(targets.subject))
    return targets;
  return { ...collected, resources: [...targets.resources, ...collected.resources] };
}

/** The evidence with a plan's targets, and the objects in it that the alerts name. Cached, because a model may try many fixes. */
export const getSurroundings = memoizeByObject(
  ({ scope, resource, clusterState, targetReads, awsTargets }: InvestigationSubject) => {
    const record = awsTargets ? { ...clusterState, aws: addAwsTargets(clusterState.aws, awsTargets) } : clusterState;
    const cluster = targetReads ? toEvidence(record, targetReads) : getRuleEvidence(record);
    const workloads = listWorkloadSummaries(cluster, scope.namespace).map(({ object }) => object);
    const all = [...workloads, ...listKnown(cluster, 'Service', scope.namespace)].map(toTarget);
    const isNamed = resource !== undefined && resource.kind !== 'Namespace';
    const name = scope.workload ?? (isNamed && isApplicationResource(resource) ? resource.name : undefined);
    return { cluster, alerting: [...all.filter((item) => item.name === name), ...(isNamed ? [resource] : [])] };
  },
);

/** Returns an object of the evidence, if it is there. */
export function findObject(cluster: ClusterState, target: Target): KubeObject | undefined {
  const found = findTarget({ cluster, target });
  return 'object' in found ? found.object : undefined;
}

/** Reads the name of an AWS resource. A model gives its parent either as the namespace or, as the tools do, in the name. */
export const toAwsRef = ({ kind, namespace, name }: ProposedFinding['object']): AwsRef =>
  namespace ? { kind, namespace, name } : parseRef({ kind, name });

/** Whether the rules reached an AWS resource from the alert. A log does not count, because it is free text. */
export const isReachedInAws = (target: Target, { clusterState }: InvestigationSubject): boolean => {
  const view = findAwsView(clusterState, target);
  return view !== undefined && !isKnownOnlyFromLog(view.evidence, target);
};

/** Completes an object that a model names. The account and Region of an AWS resource come from the evidence, or from a read. */
export function resolveObject(
  { kind, namespace: given, name }: ProposedFinding['object'],
  { scope, clusterState: { aws }, targetReads = [], awsTargets }: InvestigationSubject,
  observations: readonly Observation[] = [],
): Resource {
  if (isAwsResource({ kind })) {
    const collected = [awsTargets, aws].flatMap(
      (item) => item?.resources.map(({ ref }) => toAwsResource(item, ref)) ?? [],
    );
    const read = [...collected, ...observations.flatMap(({ resources = [] }) => resources)];
    const label = formatAwsRef(toAwsRef({ kind, name, namespace: given }));
    return (
      read.find((item) => formatAwsRef(item) === label) ??
      // Only a parent tells services of the same name apart.
      read.find((item) => item.kind === kind && item.name === name && !(given && item.namespace)) ??
      // A resource of a type that is not listed, such as a NAT gateway, is known by a dimension of its metrics.
      read.find((item) => item.kind === metricSource.kind && item.name.split(/[=,]/).includes(name)) ?? { kind, name }
    );
  }
  const wanted = given ?? scope.namespace;
  const found = isKnownKind(kind)
    ? { kind, namespace: selectNamespace(kind, wanted) }
    : (findListWithObject({ kind, namespace: wanted, name }, targetReads) ?? { kind, namespace: wanted });
  return { kind: found.kind, name, ...(found.namespace !== undefined && { namespace: found.namespace }) };
}

/** Finds the list that was read for an object, which has its full kind. Of several such lists, only one may have the object. */
function findListWithObject({ kind, namespace, name }: Resource, reads: readonly RecordedQuery[]) {
  const lists = reads.flatMap(({ query, result }) =>
    query.verb === 'list' && (query.namespace ?? namespace) === namespace && isExactNameOf(kind, query.kind)
      ? { ...query, hasObject: result.is === 'objects' && result.objects.some((item) => item.metadata.name === name) }
      : [],
  );
  const [only, other] = lists.length === 1 ? lists : lists.filter(({ hasObject }) => hasObject);
  return other === undefined ? only : undefined;
}

/** Says why a fix must not change an object, if that is so. */
export function checkTarget(target: Target, subject: InvestigationSubject): string | undefined {
  const { scope, clusterState } = subject;
  const label = formatResource(target);
  if (isAwsResource(target)) {
    const wasRead = findAwsView({ aws: subject.awsTargets, at: clusterState.at }, target) !== undefined;
    return wasRead || isReachedInAws(target, subject)
      ? undefined
      : `${label} could not be read in the incident's account and Region, so it cannot be the target of a step: check its kind and name`;
  }
  const isInScope = target.namespace === undefined ? ownsCluster(scope) : isInReadScope(scope, target.namespace);
  return isInScope
    ? undefined
    : `${label} is outside the scope of the incident: say in your advice what its owner should change`;
}

/** Lists the workloads that an object is, owns, serves or configures. */
function listUsers(cluster: ClusterState, target: Target): KubeObject[] {
  const object = findObject(cluster, target);
  const routed = target.kind === 'EndpointSlice' && object?.metadata.labels?.[serviceNameLabel];
  if (routed) return listUsers(cluster, { ...target, kind: 'Service', name: routed });
  const [service] = parseServices(target.kind === 'Service' && object ? [object] : []).valid;
  const selected = service ? listSelectedWorkloads(cluster, service) : [];
  const users = listWorkloadSummaries(cluster, target.namespace).filter(({ object, template }) =>
    target.kind === 'ConfigMap'
      ? listReferences(template.spec, target.name).length > 0
      : object.metadata.name === target.name && (object.kind === target.kind || (service && selected.length === 0)),
  );
  return [...[...selected, ...users].map((user) => user.object), ...listOperatedWorkloads(cluster, target)];
}

/**
 * Whether the evidence of the rules shows that an object owns, serves or configures the failing workloads or what they
 * call, calls those too, names one of them, or is named by one.
 */
export function isLinked(target: Target, subject: InvestigationSubject): boolean {
  if (isAwsResource(target)) return isReachedInAws(target, subject);
  const { alerting } = getSurroundings(subject);
  const cluster = getRuleEvidence(subject.clusterState);
  const { workloads, others, path } = findFocus(cluster, subject);
  const objects = [...workloads.map(({ object }) => object), ...others];
  // The template of a StatefulSet does not have the names of its PVCs.
  const claims = workloads
    .flatMap(({ view }) => view?.pods ?? [])
    .flatMap((pod) =>
      listPvcReferences(pod).map(({ claim }) => ({
        kind: 'PersistentVolumeClaim',
        namespace: pod.metadata.namespace,
        name: claim,
      })),
    );
  if (claims.some((claim) => toTargetKey(claim) === toTargetKey(target))) return true;
  if (objects.some((object) => isOwnedBy(object, target))) return true;
  const known = [...alerting, ...[...path.values()].map(({ target }) => target), ...objects.map(toTarget)];
  const keys = new Set([...known.map(toTargetKey), ...listRelatedWorkloads(cluster, objects).map(toObjectKey)]);
  const users = listUsers(cluster, target);
  if (keys.has(toTargetKey(target)) || users.some((user) => keys.has(toObjectKey(user)))) return true;
  // A name means another object in another namespace.
  if (target.namespace !== undefined && !known.some(({ namespace }) => namespace === target.namespace)) return false;
  const listWords = (item: KubeObject | undefined) => JSON.stringify([item?.spec, item?.data]).split(/[^\w-]+/);
  const words = new Set([findObject(cluster, target), ...users].flatMap(listWords));
  return known.some(({ name }) => words.has(name)) || objects.some((item) => listWords(item).includes(target.name));
}

const isOwnedBy = ({ metadata }: KubeObject, owner: Target): boolean =>
  (owner.namespace ?? metadata.namespace) === metadata.namespace &&
  (metadata.ownerReferences ?? []).some(({ kind, name }) => kind === getShortKind(owner.kind) && name === owner.name);

/** Lists the workloads that must be healthy after a fix: those of the alerts, and those of the given objects. */
export function listAffected(objects: readonly Target[], subject: InvestigationSubject): Target[] {
  const { cluster, alerting } = getSurroundings(subject);
  const own = objects.filter((object) => checkTarget(object, subject) === undefined);
  const workloads = [...alerting, ...own]
    .flatMap((target) => listUsers(cluster, target))
    // A workload that should have no pods cannot become healthy.
    .filter((object) => findStages(cluster, object) !== undefined);
  return [...new Map(workloads.map((object) => [toObjectKey(object), toTarget(object)])).values()];
}
