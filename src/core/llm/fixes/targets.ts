// Which objects a model's fix may change, and which must recover.
import { isApplicationResource, isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import { Kind, kinds } from '../../../contracts/kubernetes/core.ts';
import type { ProposedFinding } from '../../../contracts/llm/investigation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { describeTarget } from '../../actions/edit.ts';
import { listLinksTo, toAwsResource } from '../../diagnosis/aws/links.ts';
import { describeFailure } from '../../diagnosis/changes/failures.ts';
import { isFromLastApplied } from '../../diagnosis/collect/last-applied.ts';
import { findPodFailure } from '../../diagnosis/llm-precondition.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isInReadScope, ownsCluster } from '../investigation/reads/scope.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { findLinkedObjects, listServices, listUsers } from './links.ts';

/** The evidence of an investigation, and the objects in it that the incident concerns. */
interface Surroundings {
  cluster: ClusterState;
  /** The objects that the alerts name. Empty if they name only a namespace. */
  alerting: Target[];
  linked: Set<string>;
}

/** Computes the surroundings of an incident. Cached, because a model may try many fixes. */
export const getSurroundings = memoizeByObject((subject: InvestigationSubject): Surroundings => {
  const { scope, resource, clusterState, diagnosis } = subject;
  // An annotation is no source of values for a model, even if `kubectl apply` usually writes it.
  const reads = clusterState.reads.map(({ query, result }) => ({
    query,
    result:
      result.is === 'changes' ? { ...result, items: result.items.filter((item) => !isFromLastApplied(item)) } : result,
  }));
  const cluster = createClusterState({ ...clusterState, reads });
  const workloads = listWorkloadSummaries(cluster, scope.namespace).map(({ object }) => object);
  const all = [...workloads, ...listServices(cluster, scope.namespace)].map(toTarget);
  const isNamed = resource !== undefined && resource.kind !== 'Namespace';
  const name = scope.workload ?? (isNamed && isApplicationResource(resource) ? resource.name : undefined);
  const alerting = [...all.filter((item) => item.name === name), ...(isNamed ? [resource] : [])];
  const isAbout = ({ object, affected }: (typeof diagnosis.findings)[number]) =>
    name === undefined || [object, ...affected].some((item) => item.name === name);
  const found = diagnosis.findings.filter((item) => item.origin !== 'llm' && isAbout(item)).map(({ object }) => object);
  const failing = [...found, ...all.filter((item) => findPodFailure(cluster, item) !== undefined)];
  // An incident about a whole namespace is about what fails in it or, if nothing visibly does, about all of it.
  const suspected = failing.length > 0 ? failing : all;
  const starts = name === undefined && !isNamed ? suspected : [...alerting, ...found];
  return { cluster, alerting, linked: findLinkedObjects(cluster, starts) };
});

/** Completes an object that a model names. The account and Region of an AWS resource come only from the evidence. */
export function resolveObject(
  { kind, namespace: given, name }: ProposedFinding['object'],
  { scope, clusterState: { aws } }: InvestigationSubject,
): Resource {
  if (isAwsResource({ kind })) {
    const found = aws?.resources.find(({ ref }) => ref.kind === kind && ref.name === name);
    return aws && found ? toAwsResource(aws, found.ref) : { kind, name };
  }
  const known = Kind.safeParse(kind).data;
  const namespace = known && !kinds[known].namespaced ? undefined : (given ?? scope.namespace);
  return { kind, name, ...(namespace !== undefined && { namespace }) };
}

/** Says why a fix must not change an object, if that is so. */
export function checkTarget(target: Target, subject: InvestigationSubject): string | undefined {
  const { scope, resource, clusterState } = subject;
  const label = describeTarget(target);
  // Only the alarm's resource and those related to it are collected.
  if (isAwsResource(target)) {
    if (target.account === undefined) return `${label} is not in the evidence`;
    const links = clusterState.aws ? listLinksTo(clusterState.aws, target) : [];
    // A log is free text, which must not choose what a model changes.
    const isChosenByLog = links.length > 0 && links.every(({ isFromLog }) => isFromLog);
    return isChosenByLog ? `only a log links ${label} to the incident` : undefined;
  }
  if (!(target.namespace === undefined ? ownsCluster(scope) : isInReadScope(scope, target.namespace)))
    return `${label} is outside the scope of the incident`;
  if (getSurroundings(subject).linked.has(toTargetKey(target))) return undefined;
  const about = scope.workload ?? resource?.name ?? 'other objects';
  return `the incident is about ${about}, and ${label} is not linked to that by selector, reference, ownership or call`;
}

/** Lists the workloads that must be healthy after a fix: those of the alerts, and those of the given objects. */
export function listAffected(objects: readonly Target[], subject: InvestigationSubject): Target[] {
  const { cluster, alerting } = getSurroundings(subject);
  const own = objects.filter((object) => checkTarget(object, subject) === undefined);
  const workloads = [...alerting, ...own]
    .flatMap((target) => listUsers(cluster, target))
    // A workload that should have no pods cannot become healthy.
    .filter(({ object }) => describeFailure(cluster, object) !== undefined);
  return [...new Map(workloads.map(({ object }) => [toTargetKey(toTarget(object)), toTarget(object)])).values()];
}
