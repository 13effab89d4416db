import type { AnyKind, KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import { throwNotSimulated } from '../admission.ts';
import type { ControllerContext } from '../controllers/replica-sets.ts';
import { formatResourceVersion } from '../identifiers.ts';
import { listPodEvents } from '../pods/events.ts';
import { renderPod } from '../pods/status.ts';
import type { PodRecord } from '../state.ts';
import { renderEndpointSlice, renderService } from './services.ts';
import { renderDeployment, renderReplicaSet } from './workloads.ts';

/** The cluster at one point in time. */
export interface ClusterView {
  controller: ControllerContext;
  now: number;
  pod(record: PodRecord): KubeObject | undefined;
}

/** Creates a view of the cluster at `now`, in epoch milliseconds. */
export function createClusterView(controller: ControllerContext, now: number): ClusterView {
  const { clusterState, timings } = controller;
  return {
    controller,
    now,
    pod: (record) =>
      renderPod(
        record,
        clusterState.replicaSets.get(`ReplicaSet/${record.namespace}/${record.replicaSet}`),
        now,
        timings,
      ),
  };
}

/** Lists the objects of a kind, sorted by namespace and name. */
export function listObjects(view: ClusterView, kind: AnyKind, namespace?: string): KubeObject[] {
  return renderObjects(view, kind, namespace)
    .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
    .sort((a, b) => (toSortKey(a) < toSortKey(b) ? -1 : 1));
}

/** Returns an object, or undefined if it does not exist. */
export const getObject = (view: ClusterView, ref: ObjectRef): KubeObject | undefined =>
  renderObjects(view, ref.kind, ref.namespace).find(
    ({ metadata }) => metadata.name === ref.name && metadata.namespace === ref.namespace,
  );

const toSortKey = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ''}/${metadata.name}`;

function renderObjects({ controller, now, pod }: ClusterView, kind: AnyKind, namespace?: string): KubeObject[] {
  const { clusterState, timings } = controller;
  if (kind === 'ConfigMap' && clusterState.hasConfigMaps(namespace))
    return [...clusterState.configMaps.values()].map(({ object, changedAt, writes }) => ({
      ...structuredClone(object),
      metadata: { ...structuredClone(object.metadata), resourceVersion: formatResourceVersion(changedAt, writes) },
    }));
  switch (kind) {
    case 'Deployment':
      return [...clusterState.deployments.values()].map((record) => renderDeployment(controller, record, now));
    case 'ReplicaSet':
      return [...clusterState.replicaSets.values()].map((record) => renderReplicaSet(controller, record, now));
    case 'Pod':
      return [...clusterState.pods.values()].flatMap((record) => pod(record) ?? []);
    case 'Service':
      return [...clusterState.services.values()].map(renderService);
    case 'EndpointSlice':
      return [...clusterState.services.values()].flatMap(
        (record) => renderEndpointSlice(controller, record, now) ?? [],
      );
    case 'Event':
      return [...clusterState.pods.values()].flatMap((record) => listPodEvents(record, now, timings));
    default:
      return throwNotSimulated(kind, 'only Deployments, their pods and Services are supported');
  }
}
