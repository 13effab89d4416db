import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject, Pod } from '../../../src/contracts/kubernetes/core.ts';
import { getPodConstraints } from '../../../src/core/evidence/cluster/scheduling/constraints.ts';
import { type FilterFailure, filterNodes } from '../../../src/core/evidence/cluster/scheduling/filters.ts';
import { listNodeInfos } from '../../../src/core/evidence/cluster/scheduling/node-resources.ts';
import { parseSchedulerMessage } from '../../../src/core/evidence/cluster/scheduling/scheduler-messages.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { parsePods } from '../../../src/core/evidence/state/parse.ts';
import {
  type ControlPlane,
  createKubeClient,
  type KubeClient,
  patchTypes,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';

/**
 * Compares the scheduling model with the real kube-scheduler on random pods. They must agree on whether each pod is
 * schedulable and on the number of nodes rejected for each reason.
 */
const podCount = 120;
let controlPlane: ControlPlane;
let admin: KubeClient;

const nodes: readonly { labels?: object; spec?: object }[] = [
  { spec: { taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] } },
  { labels: { zone: 'a', disk: 'ssd', cores: '8' } },
  { labels: { zone: 'a', disk: 'hdd', cores: '32' }, spec: { unschedulable: true } },
  { labels: { zone: 'b', disk: 'ssd' }, spec: { taints: [{ key: 'gpu', value: 'true', effect: 'NoSchedule' }] } },
  { labels: { zone: 'b', cores: '16' } },
  { labels: { disk: 'hdd' } },
];

beforeAll(async () => {
  controlPlane = await startControlPlane({ nodes: nodes.length });
  admin = createKubeClient(controlPlane.kubeconfigs.admin);
  for (const [index, { labels = {}, spec = {} }] of nodes.entries()) {
    const { code, text } = await admin(
      'PATCH',
      `/api/v1/nodes/node-${index}`,
      { metadata: { labels }, spec },
      { type: patchTypes.merge },
    );
    if (code !== 200) throw new Error(text);
  }
});
afterAll(async () => {
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
});

/** A seeded pseudorandom generator. */
function createRandom(seed: number) {
  let state = seed;
  const nextInt = (sides: number): number => {
    state = (state * 1_103_515_245 + 12_345) % 2 ** 31;
    return Math.floor((state / 2 ** 31) * sides);
  };
  return { nextInt, pick: <T>(...all: T[]): T => all[nextInt(all.length)] as T };
}

const apps = ['red', 'blue', 'green'] as const;
function randomPod(index: number, { nextInt, pick }: ReturnType<typeof createRandom>, cores: number): object {
  const app = pick(...apps);
  const oneIn = (odds: number): boolean => nextInt(odds) === 0;
  const affinityTerm = () => ({
    topologyKey: pick('kubernetes.io/hostname', 'zone'),
    labelSelector: pick<object>(
      { matchLabels: { app: pick(...apps) } },
      { matchExpressions: [{ key: 'app', operator: 'NotIn', values: [pick(...apps)] }] },
    ),
  });
  const nodeRequirement = pick<object>(
    { key: 'cores', operator: 'Gt', values: ['10'] },
    { key: 'disk', operator: 'In', values: ['ssd', 'nvme'] },
    { key: 'disk', operator: 'NotIn', values: ['hdd'] },
    { key: 'zone', operator: 'Exists' },
  );
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `pod-${index}`, labels: { app } },
    spec: {
      containers: [
        {
          name: 'app',
          image: 'registry.example/app:1',
          resources: { requests: oneIn(3) ? { cpu: `${Math.round(cores * pick(100, 300, 700, 1400))}m` } : {} },
          ...(oneIn(8) ? { ports: [{ containerPort: 80, hostPort: pick(8080, 9090) }] } : {}),
        },
      ],
      ...(oneIn(4) ? { nodeSelector: pick<object>({ disk: 'ssd' }, { zone: 'b' }, { disk: 'nvme' }) } : {}),
      ...(oneIn(3)
        ? {
            tolerations: [
              pick<object>({ key: 'gpu', operator: 'Exists' }, { key: 'gpu', value: 'no' }, { operator: 'Exists' }),
            ],
          }
        : {}),
      affinity: {
        ...(oneIn(4)
          ? { nodeAffinity: { [required]: { nodeSelectorTerms: [{ matchExpressions: [nodeRequirement] }] } } }
          : {}),
        ...(oneIn(8) ? { podAffinity: { [required]: [affinityTerm()] } } : {}),
        ...(oneIn(8) ? { podAntiAffinity: { [required]: [affinityTerm()] } } : {}),
      },
      ...(oneIn(5)
        ? {
            topologySpreadConstraints: [
              {
                maxSkew: pick(1, 2),
                topologyKey: pick('kubernetes.io/hostname', 'zone'),
                whenUnsatisfiable: 'DoNotSchedule',
                labelSelector: { matchLabels: { app } },
                ...(oneIn(3) ? { nodeTaintsPolicy: 'Honor' } : {}),
              },
            ],
          }
        : {}),
    },
  };
}

const listObjects = async (path: string, kind: string): Promise<KubeObject[]> =>
  JSON.parse((await admin('GET', path)).text).items.map((entry: object) => ({ apiVersion: 'v1', kind, ...entry }));

/** The scheduler runs its filter plugins in this order and reports only the first failure per node. */
const pluginOrder = [
  'cordon',
  'taint',
  'node-affinity',
  'port',
  'resources',
  'topology-spread',
  'pod-affinity',
  'anti-affinity',
] as const;
function getFirstReasons(failures: readonly FilterFailure[]): string[] {
  const first = pluginOrder.flatMap((is) => failures.find((entry) => entry.is === is) ?? [])[0];
  return first?.is === 'resources'
    ? first.shortages.map((shortage) => `insufficient ${shortage.resource}`)
    : [first?.is ?? 'nothing'];
}
const countReasons = (reasons: readonly string[]): Record<string, number> => {
  const counts: Record<string, number> = {};
  for (const reason of [...reasons].sort()) counts[reason] = (counts[reason] ?? 0) + 1;
  return counts;
};

test('the scheduling model agrees with kube-scheduler', async () => {
  const random = createRandom(99);
  const [node] = (await listObjects('/api/v1/nodes', 'Node')) as unknown as {
    status: { allocatable: { cpu: string } };
  }[];
  const cores = Number(node === undefined ? 0 : node.status.allocatable.cpu.replace('k', '000'));
  const differences: unknown[] = [];
  let scheduled = 0;
  for (let index = 0; index < podCount; index += 1) {
    const [before, nodeObjects] = [
      await listObjects('/api/v1/pods', 'Pod'),
      await listObjects('/api/v1/nodes', 'Node'),
    ];
    const manifest = randomPod(index, random, cores);
    const { code, text } = await admin('POST', '/api/v1/namespaces/default/pods', manifest);
    if (code !== 201) throw new Error(text);
    const pod = await pollUntil(
      `the PodScheduled condition of pod-${index}`,
      async () => {
        const [current] = parsePods([
          JSON.parse((await admin('GET', `/api/v1/namespaces/default/pods/pod-${index}`)).text),
        ]).valid;
        return current?.status?.conditions?.some((entry) => entry.type === 'PodScheduled') ? current : undefined;
      },
      { timeoutMs: 120_000 },
    );
    const message = pod.status?.conditions?.find((entry) => entry.type === 'PodScheduled')?.message;
    const actual =
      message === undefined
        ? 'placed'
        : countReasons(
            parseSchedulerMessage(message).flatMap(({ is, nodes: count, subject }) =>
              Array(count).fill(is === 'resources' ? `insufficient ${subject}` : is),
            ),
          );
    const predicted = predictScheduling(pod, before, nodeObjects);
    if (actual === 'placed') scheduled += 1;
    if (JSON.stringify(predicted) !== JSON.stringify(actual))
      differences.push({ at: index, predicted, actual, message, spec: manifest });
    // Delete pending pods so that a scheduler retry cannot change the state mid-test.
    if (actual !== 'placed') await admin('DELETE', `/api/v1/namespaces/default/pods/pod-${index}?gracePeriodSeconds=0`);
  }
  expect(differences).toEqual([]);
  // Both outcomes must be well covered.
  expect(scheduled).toBeGreaterThan(podCount / 10);
  expect(podCount - scheduled).toBeGreaterThan(podCount / 10);
}, 300_000);

function predictScheduling(
  pod: Pod,
  pods: readonly KubeObject[],
  nodeObjects: readonly KubeObject[],
): 'placed' | Record<string, number> {
  const list = (kind: 'Pod' | 'Node', objects: readonly KubeObject[]): ClusterStateRecord['reads'][number] => ({
    query: { verb: 'list', kind },
    result: { is: 'objects', objects: [...objects] },
  });
  const reads = [list('Pod', pods), list('Node', nodeObjects)];
  const clusterState = createClusterState({
    schema: 'mendgate.cluster-state/1',
    source: 'test',
    at: '2026-01-01T00:00:00.000Z',
    reads,
  });
  const results = filterNodes(clusterState, pod, getPodConstraints(pod) ?? {}, listNodeInfos(clusterState) ?? []);
  if (results.some((entry) => entry.failures.length === 0)) return 'placed';
  return countReasons(results.flatMap((entry) => getFirstReasons(entry.failures)));
}
