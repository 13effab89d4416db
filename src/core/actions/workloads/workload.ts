import { parseInstant } from '../../../contracts/common/time.ts';
import { isUncollected } from '../../../contracts/diagnosis/evidence.ts';
import type { Container, Deployment, Kind, KubeObject, Pod, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { findPodProblem } from '../../evidence/cluster/pods/health.ts';
import { findCondition, isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { getControllerRevisions } from '../../evidence/cluster/workloads/controller-revisions.ts';
import { inferWorkloads } from '../../evidence/cluster/workloads/inferred-workloads.ts';
import { findTrueCondition } from '../../evidence/cluster/workloads/jobs.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { isOwner } from '../../evidence/cluster/workloads/ownership.ts';
import { getDeploymentRevisions, type Revision } from '../../evidence/cluster/workloads/revisions.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { asRecord, parseReplicaSets } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { ActionContext, ActionRefusal } from '../action.ts';
import { findTarget, listKnown } from '../edit.ts';

/** The kinds whose pod template can be changed. */
export const templateKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Rollout'] as const satisfies Kind[];

/** A workload as the API server stores it, and in the shape of a Deployment. */
export interface Workload {
  object: KubeObject;
  normalized: Deployment;
  template: PodTemplate;
}

/** Finds the target workload. If a partial snapshot omits its kind, it is reconstructed from its pods. */
export function findWorkload(context: Pick<ActionContext, 'target' | 'cluster'>): Workload | ActionRefusal {
  const { target, cluster } = context;
  const kind = templateKinds.find((item) => item === target.kind);
  if (kind === undefined) return { refused: `the pod template of a ${target.kind} cannot be changed` };
  const listed = cluster.list(kind, target.namespace);
  const inferred =
    listed.is === 'unknown' && isUncollected(listed)
      ? inferWorkloads(cluster, kind, target.namespace).find(({ metadata }) => metadata.name === target.name)
      : undefined;
  const found = inferred === undefined ? findTarget(context) : { object: inferred };
  if ('refused' in found) return found;
  const parsed = normalizeWorkload(found.object);
  if ('reason' in parsed) return { refused: `${formatResource(target)} has no readable pod template` };
  return { object: found.object, normalized: parsed.value, template: parsed.value.spec.template };
}

/** Returns the path of the pod template in an object of this kind. */
export const getTemplatePath = (kind: string): string[] =>
  kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];

/** Lists the containers and init containers of a template or pod. */
export const listAllContainers = ({ spec }: Pick<PodTemplate, 'spec'>): Container[] => [
  ...spec.containers,
  ...(spec.initContainers ?? []),
];

/** Returns the elements of an untyped list, such as `volumes`. They are not copied. */
export const listItems = (value: unknown): Record<string, unknown>[] =>
  Array.isArray(value) ? value.map(asRecord) : [];

/** Lists the pods of every revision of a workload. */
export function listWorkloadPods(cluster: ClusterState, object: KubeObject): Pod[] {
  const result = getWorkloadView(cluster, object);
  return result.is === 'found' ? [...result.view.pods, ...result.view.olderPods] : [];
}

/** Returns a workload's current revision and its earlier ones, newest first. A CronJob's revisions are its Jobs. */
export function getRevisions(
  cluster: ClusterState,
  { object, normalized }: Workload,
): { current: Revision | undefined; earlier: readonly Revision[] } {
  const listOwned = (kind: Kind) =>
    listKnown(cluster, kind, object.metadata.namespace).filter(({ metadata }) =>
      isOwner(object, metadata.ownerReferences),
    );
  switch (object.kind) {
    case 'Deployment':
    case 'Rollout':
      return getDeploymentRevisions(normalized, parseReplicaSets(listOwned('ReplicaSet')).valid);
    case 'CronJob':
      return {
        current: undefined,
        earlier: listOwned('Job')
          .flatMap(toJobRevision)
          .sort((a, b) => b.number - a.number),
      };
    default:
      return getControllerRevisions(cluster, object, listWorkloadPods(cluster, object));
  }
}

/** Lists the templates and pods that a workload is known to have run with. What they refer to existed then. */
export function listWorkedTemplates(cluster: ClusterState, workload: Workload): Pick<PodTemplate, 'spec'>[] {
  const { current, earlier } = getRevisions(cluster, workload);
  const hasStarted = ({ status }: Pod) =>
    status?.containerStatuses?.every(
      ({ state, lastState }) => state?.running ?? state?.terminated ?? lastState?.terminated,
    );
  // A rollout completes only when its pods are available.
  const progress = findCondition(workload.normalized.status?.conditions, 'Progressing');
  return [
    ...(current && progress?.reason === 'NewReplicaSetAvailable' ? [current.template] : []),
    ...earlier.filter(({ availability }) => availability !== 'unknown').map(({ template }) => template),
    ...listWorkloadPods(cluster, workload.object).filter((pod) => isReady(pod) || hasStarted(pod)),
  ];
}

/** A scheduled Job's name ends with its start time in minutes, which serves as the revision number. */
function toJobRevision(job: KubeObject): Revision[] {
  const { name, creationTimestamp } = job.metadata;
  const parsed = normalizeWorkload(job);
  const number = /-(\d{8,10})$/.exec(name)?.[1];
  if ('reason' in parsed || number === undefined) return [];
  return [
    {
      number: Number(number),
      replicaSet: name,
      from: citeObject(job),
      template: parsed.value.spec.template,
      createdAt: parseInstant(creationTimestamp),
      available: 0,
      availability: findTrueCondition(job, 'Complete') === undefined ? 'unknown' : 'before',
    },
  ];
}

/** Whether a pod was created from this revision of a workload. */
export function isPodOf({ metadata }: Pod, { replicaSet }: Revision, workload: KubeObject): boolean {
  const hash = metadata.labels?.['controller-revision-hash'];
  return [metadata.ownerReferences?.[0]?.name, hash, `${workload.metadata.name}-${hash}`].includes(replicaSet);
}

/** Describes the problem of a revision whose remaining pods all fail. */
export function findRevisionFailure(
  cluster: ClusterState,
  { object }: Workload,
  revision: Revision,
): string | undefined {
  const problems = listWorkloadPods(cluster, object)
    .filter((pod) => isPodOf(pod, revision, object))
    .map((pod) => findPodProblem(pod, cluster.at));
  return problems.includes(undefined) ? undefined : problems[0]?.message;
}

/** Converts `maxUnavailable` to a pod count. Kubernetes rounds percentages down. */
export function resolveMaxUnavailable(maxUnavailable: unknown, replicas: number): number {
  const percent = /^(\d{1,3})%$/.exec(String(maxUnavailable))?.[1];
  return percent === undefined ? Number(maxUnavailable ?? 0) : Math.floor((Number(percent) * replicas) / 100);
}
