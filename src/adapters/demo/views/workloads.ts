import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { countAvailablePods, getAvailableCondition } from '../controllers/deployment.ts';
import {
  type ControllerContext,
  countReadyPods,
  findCurrentReplicaSet,
  listReplicaSetPods,
} from '../controllers/replica-sets.ts';
import { getDesiredReplicas, getRolloutLimits, sumReplicas } from '../controllers/scaling.ts';
import { formatResourceVersion, formatTimestamp } from '../identifiers.ts';
import { getLastPodReadinessChange, getPodTimeline } from '../pods/timeline.ts';
import type { DeploymentRecord, Progress, ReplicaSetRecord } from '../state.ts';

const revisionAnnotation = 'deployment.kubernetes.io/revision';
const omitZeros = (counts: Record<string, number>) =>
  Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));

/** Builds the Deployment object, including its status, at a given time. */
export function renderDeployment(controller: ControllerContext, deployment: DeploymentRecord, at: number): KubeObject {
  const { object, observedGeneration } = deployment;
  const current = findCurrentReplicaSet(controller, deployment);
  const pods = controller.clusterState.listActivePods(deployment);
  const timelines = pods.map((pod) => getPodTimeline(pod, controller.timings));
  const ready = countAvailablePods(controller, deployment, at);
  const total = sumReplicas(controller.clusterState.listReplicaSets(deployment));
  const updated = current === undefined ? 0 : listReplicaSetPods(controller, current).length;
  const changedAt = Math.max(
    deployment.changedAt,
    ...timelines.map((timeline) => getLastPodReadinessChange(timeline, at)),
  );
  const { apiVersion, kind, metadata, spec } = structuredClone(object);
  return {
    apiVersion,
    kind,
    metadata: {
      ...metadata,
      resourceVersion: formatResourceVersion(changedAt, deployment.writes),
      ...(current && { annotations: { ...metadata.annotations, [revisionAnnotation]: String(current.revision) } }),
    },
    spec,
    status: {
      ...(observedGeneration > 0 && {
        observedGeneration,
        conditions: buildConditions(controller, deployment, at, current),
      }),
      ...omitZeros({
        replicas: pods.length,
        updatedReplicas: updated,
        readyReplicas: ready,
        availableReplicas: ready,
        unavailableReplicas: Math.max(total, getDesiredReplicas(deployment)) - ready,
      }),
    },
  };
}

function buildConditions(
  controller: ControllerContext,
  deployment: DeploymentRecord,
  at: number,
  current?: ReplicaSetRecord,
) {
  const { progress } = deployment;
  const available = getAvailableCondition(controller, deployment, at);
  return [
    {
      type: 'Available',
      status: available.status ? 'True' : 'False',
      lastUpdateTime: formatTimestamp(available.since),
      lastTransitionTime: formatTimestamp(available.since),
      reason: available.status ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
      message: `Deployment ${available.status ? 'has' : 'does not have'} minimum availability.`,
    },
    {
      type: 'Progressing',
      status: progress.ok ? 'True' : 'False',
      lastUpdateTime: formatTimestamp(progress.updatedAt),
      lastTransitionTime: formatTimestamp(progress.since),
      reason: progress.reason,
      message: formatProgressMessage(progress.reason, current?.name ?? ''),
    },
  ];
}

function formatProgressMessage(reason: Progress['reason'], set: string): string {
  switch (reason) {
    case 'NewReplicaSetCreated':
      return `Created new replica set "${set}"`;
    case 'FoundNewReplicaSet':
      return `Found new replica set "${set}"`;
    case 'ReplicaSetUpdated':
      return `ReplicaSet "${set}" is progressing.`;
    case 'NewReplicaSetAvailable':
      return `ReplicaSet "${set}" has successfully progressed.`;
    case 'ProgressDeadlineExceeded':
      return `ReplicaSet "${set}" has timed out progressing.`;
  }
}

/** Builds the ReplicaSet object, including its status, at a given time. */
export function renderReplicaSet(controller: ControllerContext, set: ReplicaSetRecord, at: number): KubeObject {
  const owner = controller.clusterState.deployments.get(`Deployment/${set.namespace}/${set.deployment}`);
  const desired = owner === undefined ? set.replicas : getDesiredReplicas(owner);
  const surge = owner === undefined ? 0 : getRolloutLimits(owner).surge;
  const pods = listReplicaSetPods(controller, set);
  const ready = countReadyPods(controller, set, at);
  const hash = { 'pod-template-hash': set.hash };
  const template = structuredClone(set.template);
  template.metadata = { ...template.metadata, labels: { ...template.metadata?.labels, ...hash } };
  const changedAt = Math.max(
    set.changedAt,
    ...pods
      .map((pod) => getPodTimeline(pod, controller.timings))
      .map((timeline) => getLastPodReadinessChange(timeline, at)),
  );
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: set.name,
      namespace: set.namespace,
      uid: set.uid,
      resourceVersion: formatResourceVersion(changedAt, set.writes),
      generation: 1 + set.writes,
      creationTimestamp: formatTimestamp(set.createdAt),
      labels: { ...set.labels, ...hash },
      annotations: {
        'deployment.kubernetes.io/desired-replicas': String(desired),
        'deployment.kubernetes.io/max-replicas': String(desired + surge),
        [revisionAnnotation]: String(set.revision),
        ...(set.history.length > 0 && { [`${revisionAnnotation}-history`]: set.history.join(',') }),
      },
      ownerReferences: [
        {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          name: set.deployment,
          uid: owner?.object.metadata.uid ?? '',
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec: {
      replicas: set.replicas,
      selector: { matchLabels: { ...owner?.object.spec.selector.matchLabels, ...hash } },
      template,
    },
    status: {
      observedGeneration: 1 + set.writes,
      replicas: pods.length,
      ...omitZeros({ fullyLabeledReplicas: pods.length, readyReplicas: ready, availableReplicas: ready }),
    },
  };
}
