import type { Kind } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { diffTemplates } from '../../evidence/cluster/workloads/template-diff.ts';
import type { ClusterState, LogQuery } from '../../evidence/types.ts';
import { findWorkload, getRevisions, templateKinds } from '../workloads/workload.ts';
import { listMigrationLogs } from './migrations.ts';

/** What decides whether a new pod can start, and what it finds there. */
const podKinds: Kind[] = [
  'Node',
  'Namespace',
  'ConfigMap',
  'ServiceAccount',
  'PriorityClass',
  'PersistentVolumeClaim',
  'PersistentVolume',
  'PodDisruptionBudget',
  'StatefulSet',
];
const workloadKinds: Kind[] = [...podKinds, 'HorizontalPodAutoscaler', 'LimitRange', 'ResourceQuota', 'Job'];

/** What shows the dependencies of a workload and their pods, the room for its replicas, and whether they share a volume. */
export const dependencyKinds: Kind[] = [
  'Deployment',
  'ReplicaSet',
  'StatefulSet',
  'ControllerRevision',
  'ConfigMap',
  'PersistentVolumeClaim',
  'Node',
  'ResourceQuota',
];

/** Whether the parameters of a call, or the changes of a step, can set a replica count. */
export const mentionsReplicas = (values: unknown): boolean => /replicas"/i.test(JSON.stringify(values));

/** Whether they can set the resources of a container. */
export const mentionsResources = (values: unknown): boolean =>
  /resources|(?:memory|cpu)(?:Request|Limit)/.test(JSON.stringify(values));

/** The kind that links each kind of workload to its pods and earlier templates. */
const revisionKinds = new Map<string, Kind>([
  ['Deployment', 'ReplicaSet'],
  ['Rollout', 'ReplicaSet'],
  ['StatefulSet', 'ControllerRevision'],
  ['DaemonSet', 'ControllerRevision'],
  ['CronJob', 'Job'],
]);

/** Lists the kinds that show the revisions of this kind, and the pods and Services that a change to it reaches. */
export function listRelatedKinds(changed: string): Kind[] {
  const revisions = revisionKinds.get(changed);
  return [...(revisions === undefined ? [] : [revisions]), 'Service', 'Pod'];
}

/** Lists the kinds that the rules read for a change to this kind, besides itself and the related ones. */
export function listSafetyKinds(changed: string): Kind[] {
  if (changed === 'Pod') return podKinds;
  return templateKinds.some((kind) => kind === changed) ? workloadKinds : [];
}

/**
 * Lists the logs that the rules read for a change to this object. Only a workload that can go back to an earlier image
 * needs any. A revert can, even without an earlier revision.
 */
export function listSafetyLogs(cluster: ClusterState, target: Target, isRevert: boolean): LogQuery[] {
  const workload = findWorkload({ cluster, target });
  if ('refused' in workload) return [];
  const hasEarlierImage = getRevisions(cluster, workload).earlier.some(({ template }) =>
    diffTemplates(template, workload.template).some(({ path }) => path.at(-1) === 'image'),
  );
  return hasEarlierImage || isRevert ? listMigrationLogs(cluster, workload) : [];
}
