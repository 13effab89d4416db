import { onTestFinished } from 'vitest';
import {
  type DemoCluster,
  type DemoClusterOptions,
  openDemoCluster,
  type Scenario,
  type ScenarioName,
} from '../../src/adapters/demo/index.ts';
import { type Instant, toInstant, toMillis } from '../../src/contracts/common/time.ts';
import { DiagnosisSettings } from '../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../src/contracts/diagnosis/cluster-state.ts';
import { collectClusterState } from '../../src/core/diagnosis/collect/collect.ts';
import type { Cluster } from '../../src/core/platform/ports/cluster.ts';

export interface VirtualClock {
  now(): Instant;
  advance(millis: number): void;
}

export function createVirtualClock(from: Instant = '2026-03-01T10:00:00.000Z'): VirtualClock {
  let now = toMillis(from);
  return {
    now: () => toInstant(now),
    advance: (millis) => {
      now += millis;
    },
  };
}

export function setUpDemo(
  scenario: ScenarioName | Scenario,
  options: Partial<DemoClusterOptions> = {},
): { demo: DemoCluster; clock: VirtualClock; reader: Cluster; dryRun: Cluster; executor: Cluster } {
  const clock = createVirtualClock();
  const demo = openDemoCluster({ path: ':memory:', clock, scenarios: [scenario], ...options });
  onTestFinished(() => demo.close());
  const [reader, dryRun, executor] = (['reader', 'dryRun', 'executor'] as const).map((identity) =>
    demo.cluster(identity),
  );
  if (!reader || !dryRun || !executor) throw new Error('unreachable');
  return { demo, clock, reader, dryRun, executor };
}

/** Reads all objects and logs. */
export async function dumpCluster(cluster: Cluster): Promise<unknown> {
  const kinds = ['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice', 'Event'] as const;
  const lists = await Promise.all(kinds.map((kind) => cluster.list(kind)));
  const pods = lists[2] ?? [];
  const logs = await Promise.all(
    pods.flatMap(({ metadata: { name, namespace = '' } }) =>
      [true, false].map((previous) => cluster.logs({ namespace, pod: name, container: 'app', previous, lines: 50 })),
    ),
  );
  return { lists, logs };
}

const settings = DiagnosisSettings.parse({
  ignoredAnnotations: [],
  logLines: 200,
  maxFollowUpQueries: 200,
});

export const collectState = (cluster: Cluster, clock: VirtualClock): Promise<ClusterStateRecord> =>
  collectClusterState({ cluster, source: 'demo', at: clock.now(), scope: { namespace: 'shop' }, settings });

export const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
export const limitPath = '/spec/template/spec/containers/0/resources/limits/memory';
export const applyOptions = { dryRun: false, manager: 'test' };
