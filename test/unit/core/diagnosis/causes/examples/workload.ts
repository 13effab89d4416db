import { object } from '../../../../../support/builders/network.ts';
import { condition } from '../../../../../support/builders/nodes.ts';
import { ago, event, owner, pod, replicaSetName, running, template } from '../../../../../support/builders/objects.ts';
import { daemonSetWithoutNodes } from '../../../../../support/builders/platform.ts';
import { workerNode } from '../../../../../support/builders/scheduling.ts';
import { type Fixture, isObject, type UnknownRecord, workloadFixtures } from '../../scenarios/fixtures.ts';
import { cart, rollBack } from './cart.ts';
import type { Example } from './example.ts';

/** Merges overrides into the sections, such as `spec`, of the objects of a kind. */
const patch = (fixtures: Fixture[], kind: string, sections: Record<string, UnknownRecord>): Fixture[] =>
  fixtures.map((item) => {
    if (!isObject(item) || item.kind !== kind) return item;
    const merged = Object.entries(sections).map(([key, fields]) => [key, { ...(item[key] as object), ...fields }]);
    return { ...item, ...Object.fromEntries(merged) };
  });
const hpa = (name: string, age: number) =>
  object('HorizontalPodAutoscaler', name, {
    metadata: { creationTimestamp: ago(age) },
    spec: {
      minReplicas: 1,
      maxReplicas: 5,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
    },
  });
/** The events of two pods that have been deleted. */
const eventsOfDeletedPods = (reason: string, message: string) =>
  ['c2v6h', 'd9s4j'].map((suffix) =>
    event(pod(`${replicaSetName('cart', 2)}-${suffix}`), reason, message, { count: 1 }),
  );
const gate = 'target-health.elbv2.k8s.aws/cart';
const agent = (pool: string) => template('agent', undefined, { nodeSelector: { pool } });
const agentRevision = (revision: number, pool: string) =>
  object('ControllerRevision', `agent-${revision}`, {
    metadata: { creationTimestamp: ago(revision === 1 ? 86_400 : 600), ownerReferences: [owner('DaemonSet', 'agent')] },
    revision,
    data: { spec: { template: agent(pool) } },
  });

export const workloadExamples: Example[] = [
  {
    cause: 'autoscaler.target-shared',
    evidence: [...workloadFixtures('shop/cart'), hpa('cart', 90_000), hpa('keda-hpa-cart', 900)],
  },
  {
    cause: 'daemonset.matches-no-node',
    evidence: [
      workerNode('node-1', { labels: { pool: 'general' } }),
      ...patch([daemonSetWithoutNodes('shop', 'agent', { pool: 'genral' })], 'DaemonSet', {
        metadata: { generation: 2, uid: owner('DaemonSet', 'agent').uid },
        status: { observedGeneration: 2 },
      }),
      agentRevision(1, 'general'),
      agentRevision(2, 'genral'),
    ],
    action: 'workload.set-scheduling',
    params: { nodeSelector: { pool: 'general' } },
  },
  {
    cause: 'workload.not-reconciled',
    evidence: patch(workloadFixtures('shop/cart'), 'Deployment', {
      metadata: { generation: 3 },
      spec: { replicas: 3 },
    }),
  },
  {
    cause: 'pod.readiness-gate-unmet',
    evidence: cart(
      {
        status: {
          containerStatuses: [running('app')],
          conditions: [
            condition('ContainersReady', 'True', '', '', 1180),
            condition(
              'Ready',
              'False',
              'ReadinessGatesNotReady',
              `corresponding condition of pod readiness gate "${gate}" does not exist.`,
              1190,
            ),
          ],
        },
      },
      { change: { spec: { readinessGates: [{ conditionType: gate }] } } },
    ),
    ...rollBack,
  },
  {
    cause: 'pod.pre-stop-hook-failed',
    evidence: [
      ...cart(
        { isReady: true },
        {
          change: { container: { lifecycle: { preStop: { exec: { command: ['/app/drain'] } } } } },
          isOldPodGone: true,
        },
      ),
      ...eventsOfDeletedPods('FailedPreStopHook', 'PreStopHook failed'),
    ],
    ...rollBack,
  },
];
