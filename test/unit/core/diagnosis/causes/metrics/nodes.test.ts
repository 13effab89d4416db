import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { MetricSeries } from '../../../../../../src/contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { clusterRecord } from '../../../../../support/builders/objects.ts';
import { type AppOptions, buildApps, metricPair, tracedCalls } from '../../../evidence/metrics/fixtures.ts';

const node = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, creationTimestamp: '2026-01-01T00:00:00Z' },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
const nodes = ['node-1', 'node-2', 'node-3'].map(node);
const names = ['a', 'b', 'c', 'd', 'e'];
const shop = (placement: Record<string, string>) =>
  buildApps(...names.map((name): AppOptions => ({ name, node: placement[name] ?? 'node-1' })));
const workloads = shop({ d: 'node-2', e: 'node-3' });

/** Runs a cluster-wide diagnosis. */
const listFindings = (objects: readonly KubeObject[], metrics: readonly MetricSeries[]) => {
  const reads: RecordedQuery[] = [
    { query: { verb: 'signals', of: 'metrics' }, result: { is: 'metrics', items: [...metrics] } },
    { query: { verb: 'signals', of: 'calls' }, result: { is: 'calls', items: tracedCalls(['x', 'y']) } },
    { query: { verb: 'list', kind: 'Node' }, result: { is: 'objects', objects: nodes } },
  ];
  const { findings } = diagnose(clusterRecord(objects, { allNamespaces: true, reads }), {});
  return findings.map(
    (finding) => `${finding.object.name}: ${finding.cause.id} > ${finding.affected.map(({ name }) => name).join(' ')}`,
  );
};
const slow = (...services: string[]) =>
  services.flatMap((service) => metricPair('request_latency_p90_milliseconds', { service }, 20, 800));
const nodeMetricPair = (name: string, nodeName: string, before: number, now: number): MetricSeries[] =>
  metricPair(name, { node: nodeName }, before, now).map((series) => {
    const { namespace: _, ...labels } = series.labels;
    return { ...series, labels };
  });

describe('node network', () => {
  test('detects retransmissions on a node with slow workloads', () => {
    const metrics = [
      ...nodeMetricPair('network_retransmissions_per_second', 'node-1', 0.5, 40),
      ...slow('a', 'b', 'c'),
    ];
    expect(listFindings(workloads, metrics)).toEqual(['node-1: node.network-degraded > a b c']);
  });
  test('infers the node from colocated packet loss without node metrics', () => {
    const packetErrors = ['a', 'b', 'c'].flatMap((workload) =>
      metricPair('network_errors_per_second', { workload }, 0, 30),
    );
    expect(listFindings(workloads, [...packetErrors, ...slow('a', 'b')])).toEqual([
      'node-1: node.network-degraded > a b',
    ]);
  });
  test('ignores retransmissions that have no impact', () => {
    expect(listFindings(workloads, nodeMetricPair('network_retransmissions_per_second', 'node-1', 0.5, 40))).toEqual(
      [],
    );
  });
  test('does not attribute a single slow workload to its node', () => {
    expect(listFindings(workloads, slow('a'))).toEqual(['a: workload.network-degraded > ']);
  });
  test('does not attribute cluster-wide retransmissions to a node', () => {
    const retransmissions = nodes.flatMap(({ metadata }) =>
      nodeMetricPair('network_retransmissions_per_second', metadata.name, 0.5, 40),
    );
    expect(listFindings(workloads, [...retransmissions, ...slow('a')])).toEqual(['a: workload.network-degraded > ']);
  });
});

describe('node CPU', () => {
  const saturated = nodeMetricPair('cpu_percent', 'node-1', 35, 99);
  test('reports the node if no workload explains the usage', () => {
    expect(listFindings(workloads, [...saturated, ...slow('a', 'b')])).toEqual(['node-1: node.cpu-saturated > a b']);
  });
  test('reports the workload that uses the CPU', () => {
    const runawayCpu = metricPair('cpu_cores', { workload: 'a' }, 0.1, 3.8);
    expect(listFindings(workloads, [...saturated, ...runawayCpu, ...slow('a', 'b')])[0]).toBe(
      'a: workload.cpu-saturated > node-1 b',
    );
  });
  test('ignores saturation that has no impact', () => expect(listFindings(workloads, saturated)).toEqual([]));
});
