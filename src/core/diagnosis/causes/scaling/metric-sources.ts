import { APIService } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { listBackendWorkloads, listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { detectDataStoreProducts } from '../../../evidence/graph/data-stores.ts';
import { type DependencyEdge, getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { dependencyErrorKinds, findDependencyErrors } from '../../../evidence/graph/errors.ts';
import { createListParser } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';

const readApiServices = createListParser(APIService);

/** Covers a chain from a metrics adapter through an operator to a broker or database. */
const maxDependencyDepth = 3;

/** Lists the objects that supply an autoscaler's metrics: the APIService, its backends and their dependencies. */
export function listMetricSources(cluster: ClusterState, api: string, scaleTarget: Target, message: string): Target[] {
  const listed = cluster.list('APIService', undefined);
  const apiServices = listed.is === 'found' ? readApiServices(listed.objects).valid : [];
  const service = apiServices.find(({ metadata }) => metadata.name === api)?.spec?.service;
  const backingService = getServicesByName(cluster, service?.namespace)?.get(service?.name ?? '');
  const found = new Set<KubeObject>(backingService === undefined ? [] : listBackendWorkloads(cluster, backingService));
  let frontier = [...found];
  for (let hop = 0; hop < maxDependencyDepth; hop += 1) {
    frontier = frontier
      .flatMap((workload) => listDependencies(cluster, workload))
      .filter((workload) => !found.has(workload));
    for (const workload of frontier) found.add(workload);
  }
  return [
    { kind: 'APIService', name: api },
    ...[...found, ...findQueueBackends(cluster, scaleTarget, message)].map(toTarget),
  ];
}

const listDependencies = (cluster: ClusterState, workload: KubeObject): KubeObject[] => {
  const errors = findDependencyErrors(cluster, workload, dependencyErrorKinds);
  const failingDependencies =
    errors === undefined || 'is' in errors ? [] : errors.errors.flatMap(({ dependency }) => dependency.workloads);
  return [
    ...getDependencyEdges(cluster, workload).flatMap((edge) => listEdgeTargets(cluster, edge)),
    ...failingDependencies,
  ];
};

const listEdgeTargets = (cluster: ClusterState, { destination }: DependencyEdge): readonly KubeObject[] =>
  destination.to === 'service' ? listBackendWorkloads(cluster, destination.service) : [];

/** Finds the scale target's dependencies that match a product named in the message, such as its RabbitMQ broker. */
function findQueueBackends(cluster: ClusterState, { kind, namespace, name }: Target, message: string): KubeObject[] {
  const worker = listWorkloadSummaries(cluster, namespace).find(
    ({ object }) => object.kind === kind && object.metadata.name === name,
  )?.object;
  const products = detectDataStoreProducts(message);
  if (worker === undefined) return [];
  return getDependencyEdges(cluster, worker)
    .filter(({ address }) => products.some(({ port, words }) => address.port === port || words.test(address.text)))
    .flatMap((edge) => listEdgeTargets(cluster, edge));
}

/** The reason why an autoscaler cannot get metrics. */
export type MetricErrorType = 'request-missing' | 'no-pods' | 'source-unavailable';

const errorPatterns: readonly { is: MetricErrorType; pattern: RegExp }[] = [
  { is: 'request-missing', pattern: /missing request for/i },
  {
    is: 'no-pods',
    pattern: /did not receive metrics for (?:any|targeted) (?:ready )?pods|no pods returned by selector|no ready pods/i,
  },
  {
    is: 'source-unavailable',
    pattern:
      /metrics API|unable to (?:get|fetch) |no metrics returned|could not find the requested resource|unable to handle the request/i,
  },
];
/** Classifies the message of a `ScalingActive=False` condition. Returns undefined if it is not recognized. */
export const classifyMetricError = (message: string): MetricErrorType | undefined =>
  errorPatterns.find(({ pattern }) => pattern.test(message.slice(0, 4000)))?.is;

/** Infers the name of the metrics APIService (resource, custom or external) from a condition's reason and message. */
export function inferMetricsApi(text: string): string {
  if (/external/i.test(text)) return 'v1beta1.external.metrics.k8s.io';
  return /custom|FailedGetPodsMetric|FailedGetObjectMetric/i.test(text)
    ? 'v1beta1.custom.metrics.k8s.io'
    : 'v1beta1.metrics.k8s.io';
}
