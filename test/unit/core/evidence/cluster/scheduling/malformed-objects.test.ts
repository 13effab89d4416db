import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Diagnosis } from '../../../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../../../src/core/diagnosis/result.ts';
import {
  controlPlane,
  scheduledPod,
  unschedulableCart,
  workerNode,
} from '../../../../../support/builders/scheduling.ts';
import {
  defaultStorageClass,
  persistentVolumeClaim,
  storageClass,
  storageCluster,
  volume,
} from '../../../../../support/builders/storage.ts';

const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const replicaTerm = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'cart' } } };
const constraints = {
  nodeSelector: { disk: 'ssd' },
  tolerations: [{ key: 'gpu', operator: 'Exists' }],
  affinity: {
    nodeAffinity: {
      [required]: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'cores', operator: 'Gt', values: ['4'] }] }] },
    },
    podAffinity: { [required]: [{ ...replicaTerm, namespaceSelector: {} }] },
    podAntiAffinity: { [required]: [replicaTerm] },
  },
  topologySpreadConstraints: [{ maxSkew: 1, ...replicaTerm }],
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
};
const objects: KubeObject[] = [
  controlPlane,
  workerNode('a', { labels: { disk: 'ssd', cores: '8' }, taints: [{ key: 'gpu', effect: 'NoSchedule' }] }),
  workerNode('b', { cordoned: true }),
  scheduledPod('cart-a', 'a', { cpu: '1' }, constraints),
  ...unschedulableCart(
    '0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had untolerated taint(s).',
    constraints,
    { cpu: '9' },
  ),
  persistentVolumeClaim('data', { storageClassName: 'local', selector: { matchLabels: { tier: 'gold' } } }),
  volume('v1', { storageClassName: 'local', claimRef: { name: 'data', namespace: 'shop' } }),
  storageClass('local', { provisioner: 'kubernetes.io/no-provisioner' }),
  defaultStorageClass,
  {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'q', namespace: 'shop' },
    status: { hard: { 'requests.storage': '1Gi' }, used: { 'requests.storage': '1Gi' } },
  },
];

/** Lists the paths of all nested fields. */
function listPaths(value: unknown, path: readonly string[] = []): (readonly string[])[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [[...path, key], ...listPaths(inner, [...path, key])]);
}
const fields = objects.flatMap((object, at) =>
  listPaths(object)
    .filter(([first]) => first === 'spec' || first === 'status' || first === 'provisioner')
    .map((path) => ({ at, path })),
);

function withValue(at: number, path: readonly string[], value: unknown): KubeObject[] {
  const changed = structuredClone(objects);
  let inner = changed[at] as Record<string, unknown>;
  for (const key of path.slice(0, -1)) inner = inner[key] as Record<string, unknown>;
  inner[path.at(-1) as string] = value;
  return changed;
}

test('tolerates any single malformed field in a node, pod, PVC or volume', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...fields), fc.jsonValue({ maxDepth: 2 }), ({ at, path }, value) => {
      const diagnosis = diagnose(storageCluster(withValue(at, path, value)), {});
      expect(Diagnosis.safeParse(toDiagnosis(diagnosis)).success).toBe(true);
      expect(diagnosis.healthy).toBe(false);
    }),
    { numRuns: 150 },
  );
});
