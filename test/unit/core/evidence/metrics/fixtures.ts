import type { ClusterStateRecord, RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { ExternalCheck, MetricSeries, TraceEdge } from '../../../../../src/contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { failedRead } from '../../../../support/builders/failed-read.ts';
import {
  clusterRecord,
  collectedAt,
  container,
  deployment,
  pod,
  type RevisionOptions,
  replicaSetName,
  service,
  template,
} from '../../../../support/builders/objects.ts';

const nowSeconds = Date.parse(collectedAt) / 1000;

/** Builds a baseline and a current value without timestamps. */
export const metricPair = (
  name: string,
  labels: Record<string, string>,
  baseline: number,
  current: number,
): MetricSeries[] => [
  { name, labels: { namespace: 'shop', ...labels, window: 'baseline' }, value: baseline },
  { name, labels: { namespace: 'shop', ...labels, window: 'current' }, value: current },
];
/** Builds a series with one sample per minute, ending now. */
export const timeSeries = (name: string, labels: Record<string, string>, numbers: readonly number[]): MetricSeries => ({
  name,
  labels: { namespace: 'shop', ...labels },
  values: numbers.map((value, index) => [nowSeconds - 60 * (numbers.length - 1 - index), value]),
});
/** Builds a slightly noisy one-hour series whose last `minutes` have a different value. */
export const stepSeries = (name: string, labels: Record<string, string>, before: number, now: number, minutes = 20) =>
  timeSeries(
    name,
    labels,
    Array.from({ length: 60 }, (_, index) => (index < 60 - minutes ? before : now) * (1 + ((index * 7) % 5) / 50)),
  );

export interface AppOptions {
  name: string;
  calls?: readonly string[];
  node?: string;
  /** The age of the second revision, in seconds. */
  released?: number;
  limits?: Record<string, string>;
  /** Container statuses. If set, the pods are not ready. */
  statuses?: Record<string, unknown>[];
}
/** Builds Deployments with two revisions, two pods and a Service each. */
export const buildApps = (...specs: AppOptions[]): KubeObject[] =>
  specs.flatMap(({ name, calls = [], node = 'node-1', released = 86400, limits = { cpu: '500m' }, statuses }) => {
    const env = calls.map((callee) => ({ name: `${callee.toUpperCase()}_URL`, value: `http://${callee}:80` }));
    const containers = [container({ env, resources: { limits } })];
    const older = containers.map((item) => ({ ...item, image: 'registry.example/shop/cart:1.4.1' }));
    const revisions: RevisionOptions[] = [
      { number: 1, template: template(name, older), age: 200000, replicas: 0 },
      { number: 2, template: template(name, containers), age: released, available: 2 },
    ];
    const set = replicaSetName(name, 2);
    const pods = ['a', 'b'].map((suffix) => {
      const ready = statuses === undefined;
      const podOptions = {
        set,
        ready,
        containers,
        labels: { app: name },
        ...(statuses === undefined ? {} : { statuses }),
      };
      const basePod = pod(`${set}-${suffix}`, podOptions);
      return { ...basePod, spec: { ...(basePod.spec as object), nodeName: node } };
    });
    return [...deployment(name, revisions), ...pods, service(name)];
  });

export interface Telemetry {
  metrics?: readonly MetricSeries[];
  calls?: readonly TraceEdge[];
  checks?: readonly ExternalCheck[];
  /** Makes the metrics query fail with this reason. */
  metricsError?: string;
}
export function stateWithTelemetry(objects: readonly KubeObject[], telemetry: Telemetry): ClusterStateRecord {
  const reads: RecordedQuery[] = (['metrics', 'calls', 'checks'] as const).flatMap((of) => {
    const query = { verb: 'signals', of, namespace: 'shop' } as const;
    if (of === 'metrics' && telemetry.metricsError !== undefined)
      return [{ query, result: failedRead(telemetry.metricsError) }];
    const items = telemetry[of];
    return items === undefined ? [] : [{ query, result: { is: of, items: [...items] } as RecordedQuery['result'] }];
  });
  return clusterRecord(objects, { reads });
}
export const tracedCalls = (...edges: [string, string][]): TraceEdge[] =>
  edges.map(([from, to]) => ({ from, to, namespace: 'shop' }));
