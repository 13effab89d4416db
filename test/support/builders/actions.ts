import * as z from 'zod';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { Guardrails } from '../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import type { Kind, KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { getCause } from '../../../src/core/diagnosis/causes/registry.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';

export const guardrails: Guardrails = {
  memoryFactor: 2,
  maxMemoryLimit: '8Gi',
  protectedNamespaces: ['kube-system'],
  maxOperations: 5,
  protectedNamespaceExceptions: [],
  disabledActions: [],
  maxEvictions: 50,
  maxReplicas: 100,
  maxVolumeSize: '2Ti',
  maxQuotaFactor: 4,
  aws: { maxGrowthFactor: 2, maxSize: 50, maxStorageGiB: 4096, maxConcurrency: 1000, maxCapacityUnits: 10_000 },
};
export const target = { kind: 'Deployment', namespace: 'shop', name: 'cart', container: 'app' };

type Fields = { [key: string]: Json };
export const app = (fields: Fields = {}): Fields => ({
  name: 'app',
  image: 'registry.example/cart:2',
  imagePullPolicy: 'IfNotPresent',
  terminationMessagePath: '/dev/termination-log',
  resources: { limits: { memory: '64Mi', cpu: '1' }, requests: { memory: '32Mi' } },
  readinessProbe: { httpGet: { path: '/ready', port: 8081, scheme: 'HTTP' }, periodSeconds: 10, failureThreshold: 3 },
  env: [{ name: 'LEVEL', value: 'info' }],
  ...fields,
});
export const podTemplate = (container: Fields, overrides: Fields = {}): Fields => ({
  metadata: { creationTimestamp: null, labels: { app: 'cart' } },
  spec: { containers: [container], restartPolicy: 'Always', dnsPolicy: 'ClusterFirst', ...overrides },
});
export function deployment(template: Fields = podTemplate(app()), metadata: Fields = {}): KubeObject {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'cart', namespace: 'shop', uid: 'u-cart', generation: 2, ...metadata },
    spec: { replicas: 3, selector: { matchLabels: { app: 'cart' } }, template },
  };
}
export function replicaSet(revision: number, template: Fields, metadata: Fields = {}): KubeObject {
  const hashed = structuredClone(template) as { metadata: { labels: Record<string, string> } };
  hashed.metadata.labels['pod-template-hash'] = `h${revision}`;
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `cart-h${revision}`,
      namespace: 'shop',
      uid: `u-rs-${revision}`,
      annotations: { 'deployment.kubernetes.io/revision': String(revision) },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart', uid: 'u-cart', controller: true }],
      ...metadata,
    },
    spec: { replicas: 0, template: hashed },
    status: { availableReplicas: 1 },
  };
}
export const service = (name: string, selector: Record<string, string> | null, namespace = 'shop'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { selector, ports: [{ port: 80 }] },
});
export const buildAnalysis = (cause: string, facts: Fields): AnalysisResult => ({
  analyzer: cause,
  version: 1,
  object: target,
  cause: { id: cause, title: 'Example cause' },
  confidence: 0.9,
  evidence: [
    { from: 'pod/cart-h2-a', message: 'first observation' },
    { from: 'event/cart-h2-a', message: 'second observation' },
  ],
  // Facts that do not match the cause would get no fix, and a test that expects none could not fail.
  facts: z.looseObject(getCause(cause)?.facts ?? {}).parse(facts) as Fields,
  failureStats: { restarts: 4, longestGapSeconds: 20 },
});
export const outOfMemory = (memoryLimit = '64Mi') =>
  buildAnalysis('pod.memory-limit-exceeded', { container: 'app', memoryLimit });
export const imageNotFound = (overrides: Fields = {}) =>
  buildAnalysis('pod.image-not-found', { container: 'app', image: 'registry.example/cart:2', ...overrides });
export const wrongPort = (rightPort: number | string = 8080, port: number | string = 8081) =>
  buildAnalysis('pod.probe-wrong-port', {
    container: 'app',
    probe: 'readinessProbe',
    handler: 'httpGet',
    port,
    expectedPort: rightPort,
  });
export const missingVariable = (overrides: Fields = { lastGood: { number: 1, replicaSet: 'cart-h1' } }) =>
  buildAnalysis('pod.variable-missing', { container: 'app', variable: 'LEVEL', ...overrides });
export const stuckRollout = () => buildAnalysis('rollout.stuck', { revision: 2 });

/** Records a list for each kind among the objects. Deployments and pods are always listed. */
export const toRecord = (...objects: KubeObject[]): ClusterStateRecord => ({
  schema: 'mendgate.cluster-state/1',
  source: 'test',
  at: '2026-03-06T12:00:00.000Z',
  reads: [...new Set(['Deployment', 'Pod', ...objects.map(({ kind }) => kind)])].map((kind) => ({
    query: { verb: 'list', kind: kind as Kind },
    result: { is: 'objects', objects: objects.filter((object) => object.kind === kind) },
  })),
});
export const toState = (...objects: KubeObject[]) => createClusterState(toRecord(...objects));
