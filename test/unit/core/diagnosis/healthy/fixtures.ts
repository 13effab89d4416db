import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, object } from '../../../../support/builders/network.ts';
import {
  ago,
  deployment,
  pod,
  replicaSetName,
  running,
  service,
  template,
} from '../../../../support/builders/objects.ts';

export type Fields = Record<string, unknown>;
export interface HealthyScenario {
  objects: KubeObject[];
  reads?: RecordedQuery[];
}

export const autoscaler = (spec: Fields, condition: Fields, metadata: Fields = {}): KubeObject =>
  object('HorizontalPodAutoscaler', 'cart', {
    metadata: { creationTimestamp: ago(864_000), ...metadata },
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' }, ...spec },
    status: { currentReplicas: 2, desiredReplicas: 2, conditions: [condition] },
  });
export const job = (name: string, cron: string | undefined, age: number, status: Fields): KubeObject =>
  object('Job', name, {
    metadata: {
      creationTimestamp: ago(age),
      ...(cron && { ownerReferences: [{ kind: 'CronJob', name: cron, uid: `${cron}-uid`, controller: true }] }),
    },
    spec: { template: template(name) },
    status: { startTime: ago(age), ...status },
  });
export const cron = (spec: Fields, status: Fields = {}): KubeObject =>
  object('CronJob', 'sync', {
    metadata: { creationTimestamp: ago(8_640_000), uid: 'sync-uid' },
    spec: { jobTemplate: { spec: { template: template('sync') } }, ...spec },
    status,
  });
export const repeatedLog = (line: string): string =>
  Array.from({ length: 40 }, (_, index) => `2026-03-03T09:${String(index + 20).padStart(2, '0')}:00Z ${line}\n`).join(
    '',
  );
export const deletedObject = (kind: string, name: string): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: 'shop', uid: `${name}-gone` } as KubeObject['metadata'],
});
export const dns = (pods: Fields = {}): KubeObject[] => [
  ...deployment(
    'coredns',
    [{ number: 1, template: template('coredns'), available: 1, age: 8_640_000 }],
    {},
    'kube-system',
  ),
  pod('coredns-a', {
    namespace: 'kube-system',
    set: replicaSetName('coredns', 1),
    ready: true,
    statuses: [running('app')],
    ...pods,
  }),
  service(
    'kube-dns',
    'coredns',
    { clusterIP: '10.96.0.10', ports: [{ port: 53, protocol: 'UDP', targetPort: 53 }] },
    'kube-system',
  ),
];
export const coredns = pod('coredns-a', { namespace: 'kube-system', set: replicaSetName('coredns', 1) });
export const policy = (name: string, spec: Fields, age: number): KubeObject =>
  object('NetworkPolicy', name, { metadata: { creationTimestamp: ago(age) }, spec });

/** Registers one test per scenario, which runs a full diagnosis and expects no findings. */
export const testHealthyScenarios = (scenarios: Record<string, HealthyScenario>): void =>
  test.each(Object.entries(scenarios))('reports no findings when %s', (_, { objects, reads = [] }) => {
    const { findings, evidenceGaps } = diagnose(cluster(objects, { reads }), {});
    // An object reported as unhealthy without a cause is also a false positive.
    const unexplained = evidenceGaps.filter(({ source }) => source.startsWith('cause of '));
    expect([
      ...findings.map(({ object: { kind, name }, cause, confidence }) => `${kind}/${name} ${cause.id} ${confidence}`),
      ...unexplained.map(({ source, reason }) => `${source}: ${reason}`),
    ]).toEqual([]);
  });
