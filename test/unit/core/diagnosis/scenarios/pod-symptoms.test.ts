import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  clusterRecord,
  collectedAt,
  container,
  crashLoopStatus,
  event,
  log,
  type PodOptions,
  pod,
  running,
  terminatedState,
} from '../../../../support/builders/objects.ts';

type Fields = Record<string, unknown>;
const listFindings = (objects: KubeObject[], reads: ReturnType<typeof log>[] = []) =>
  diagnose(clusterRecord(objects, { allNamespaces: true, reads }), {}).findings;
const cart = (options: PodOptions, age = 3000) =>
  pod('cart', { metadata: { ownerReferences: [], creationTimestamp: ago(age) }, ...options });

/** A ready pod whose last run took four seconds. */
const restarted = (exitCode: number, uptime: number) =>
  cart({
    ready: true,
    statuses: [
      running('app', {
        restartCount: 4,
        state: { running: { startedAt: ago(uptime) } },
        lastState: terminatedState(exitCode, 'Error', uptime + 40),
      }),
    ],
  });

function probed(fields: Fields, message: string, age = 15, eventAge = 2): KubeObject[] {
  const statuses = [running('app', { ready: false, state: { running: { startedAt: ago(age) } } })];
  const subject = cart({ containers: [container(fields)], readySince: age, statuses }, age);
  return [
    subject,
    event(subject, 'Unhealthy', `Readiness probe failed: ${message}`, { count: 3, first: age, last: eventAge }),
  ];
}

const killedAfter = (seconds: number) =>
  cart({
    containers: [container({ livenessProbe: { tcpSocket: { port: 8080 } } })],
    statuses: [
      crashLoopStatus('app', 143, 'Error', 5, {
        lastState: terminatedState(143, 'Error', 30, { startedAt: ago(30 + seconds) }),
      }),
    ],
  });

const message = "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.";
const unscheduled = {
  ...cart(
    {
      phase: 'Pending',
      statuses: [],
      conditions: [
        { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message, lastTransitionTime: ago(3) },
      ],
    },
    3,
  ),
  spec: { containers: [container({ resources: {} })], nodeSelector: { disk: 'ssd' } },
};
const autoscaled = node('node-1', [], { labels: { 'cloud.google.com/gke-nodepool': 'default' } });
const grpcLiveness = { livenessProbe: { grpc: { port: 8080 } } };

test.each<[string, KubeObject[], string?]>([
  ['a new pod that no node accepts', [unscheduled, node('node-1')], 'pod.node-selector-matches-nothing'],
  ['a new pod while a node joins', [unscheduled, node('node-1', [], { age: 30 })]],
  ['a new pod before the autoscaler has decided', [unscheduled, autoscaled]],
  [
    'a new pod that the autoscaler declined',
    [unscheduled, autoscaled, event(unscheduled, 'NotTriggerScaleUp', '', { type: 'Normal' })],
    'pod.node-selector-matches-nothing',
  ],
  ['crashes during startup that have ended', [restarted(1, 200)]],
  ['a pod that is ready between crashes', [restarted(1, 2)], 'workload.cause-unknown'],
  ['exit code 255 of a single pod', [restarted(255, 2)], 'workload.cause-unknown'],
  ['a pod that is ready between clean exits', [restarted(0, 2)], 'pod.process-exits'],
  ['a new pod with the wrong probe protocol', probed({}, 'malformed HTTP response "\\x00"'), 'pod.probe-mismatch'],
  ['an HTTP probe that a gRPC server closes', probed(grpcLiveness, 'Get "/": EOF'), 'pod.probe-mismatch'],
  ['a new pod that closes connections', probed({}, 'Get "/": EOF')],
  ['a new pod that answers 404', probed({}, 'statuscode: 404')],
  ['a probe failure whose event is throttled', probed({}, 'statuscode: 404', 2000, 900), 'pod.probe-mismatch'],
  [
    'a wrong probe port without declared ports',
    probed(
      { ...grpcLiveness, ports: [], readinessProbe: { grpc: { port: 80 } } },
      'failed to connect service "[fd00::7]:80" within 1s',
    ),
    'pod.probe-wrong-port',
  ],
  ['a kill at the liveness deadline, without events', [killedAfter(30)], 'pod.probe-never-passed'],
  ['a kill at another time, without events', [killedAfter(200)], 'workload.cause-unknown'],
])('%s', (_, objects, cause) => {
  expect(listFindings(objects).map((finding) => finding.cause.id)).toEqual(cause ? [cause] : []);
});

test('reads the previous log of a pod that is ready between crashes', () => {
  const subject = restarted(1, 2);
  const [finding] = listFindings([subject], [log(subject, 'FATAL open /etc/cart.yaml: no such file or directory\n')]);
  expect(finding?.facts).toEqual({ container: 'app', path: '/etc/cart.yaml' });
  for (const line of finding?.evidence ?? [])
    expect(line).toMatchObject({ pod: 'cart', container: 'app', collectedAt });
});

test('names the failing probe even if the cause is unknown', () => {
  expect(listFindings([cart({})])[0]?.facts).toMatchObject({ container: 'app', probe: 'readinessProbe' });
});
