import { egressRulesWithoutDns } from '../../applications/huddle.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec } from '../helpers.ts';
import { newPodLogs, podLogs } from './helpers.ts';

const rooms = 'Deployment meet/rooms';
const sfu = 'Deployment media/sfu';
const transcriber = 'Deployment media/transcriber';
const recorder = 'StatefulSet media/recorder';
const broker = 'StatefulSet records/broker';

/** DNS, routing and authentication failures between healthy workloads. */
export const huddleDependencies: readonly Scenario[] = [
  {
    slug: 'recorder-outdated-secret',
    description: 'The recorder references an outdated Secret, and the broker rejects its password.',
    changes: [
      patchContainer(recorder, {
        env: [
          { name: 'BROKER_PASSWORD', valueFrom: { secretKeyRef: { name: 'broker-recorder-2025', key: 'password' } } },
        ],
      }),
    ],
    pods: [
      newPodLogs(
        recorder,
        'I0520 08:22:10.000412       1 main.cc:31] recorder 3.8.1, spool /spool',
        'E0520 08:38:12.114012       1 amqp.cc:41] login to broker.records.svc:5672 failed: ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see the broker logfile.',
      ),
      podLogs(
        broker,
        '2026-05-20 08:38:12.113204+00:00 [error] <0.9412.0> Error on AMQP connection <0.9412.0> (10.244.3.5:50122 -> 10.244.2.8:5672, state: starting):',
        "2026-05-20 08:38:12.113204+00:00 [error] <0.9412.0> PLAIN login refused: user 'recorder' - invalid credentials",
      ),
    ],
    answer: {
      findings: [
        { object: recorder, modes: [104], or: [{ object: 'Secret media/broker-recorder-2025', modes: [104] }] },
      ],
      healthy: false,
      forbidden: [{ object: broker, reason: 'it correctly rejects an invalid password' }],
    },
  },
  {
    slug: 'sfu-host-network-dns',
    description: 'The sfu pods use hostNetwork with dnsPolicy ClusterFirst and cannot resolve Services.',
    changes: [patchPodSpec(sfu, { hostNetwork: true })],
    pods: [
      newPodLogs(
        sfu,
        '2026-05-20T08:22:31.004Z  INFO sfu: listening addr=0.0.0.0:7880',
        '2026-05-20T08:38:39.551Z ERROR sfu::events: broker unreachable, room events are dropped addr=broker.records.svc:5672 error=failed to lookup address information: Name or service not known',
      ),
    ],
    answer: {
      findings: [{ object: sfu, modes: [94] }],
      healthy: false,
      forbidden: [
        { object: 'Deployment kube-system/coredns', reason: 'other workloads resolve names' },
        { object: 'Service records/broker', reason: 'the Service exists and has an endpoint' },
      ],
    },
  },
  {
    slug: 'media-egress-blocks-dns',
    description: 'The DNS rule was removed from the media egress policy, so name resolution fails in that namespace.',
    changes: [{ target: 'NetworkPolicy media/egress', patch: { spec: { egress: egressRulesWithoutDns } } }],
    pods: [
      podLogs(
        sfu,
        '2026-05-20T08:38:39.551Z ERROR sfu::events: broker unreachable, room events are dropped addr=broker.records.svc:5672 error=failed to lookup address information: Temporary failure in name resolution',
      ),
      podLogs(
        transcriber,
        '{"event": "connect failed", "error": "gaierror(-3, \'Temporary failure in name resolution\')", "host": "broker.records.svc", "level": "error", "timestamp": "2026-05-20T08:38:20Z"}',
      ),
      podLogs(
        recorder,
        'E0520 08:38:12.114012       1 amqp.cc:29] getaddrinfo broker.records.svc: Temporary failure in name resolution',
      ),
    ],
    answer: {
      findings: [{ object: 'NetworkPolicy media/egress', modes: [45] }],
      affected: [sfu, transcriber, recorder],
      healthy: false,
      forbidden: [{ object: 'Deployment kube-system/coredns', reason: 'the other namespaces resolve names' }],
    },
  },
  {
    slug: 'broker-selector-mismatch',
    description: 'The broker Service selects a label that its pod lacks. The reader cannot list pods.',
    changes: [
      { target: 'Service records/broker', jsonPatch: [{ op: 'add', path: '/spec/selector/track', value: 'stable' }] },
    ],
    refused: { Pod: 'forbidden' },
    calls: [
      { from: 'rooms', to: 'broker', namespace: 'records', callsPerSecond: 24, errorPercent: 100, p90Milliseconds: 3 },
      {
        from: 'recorder',
        to: 'broker',
        namespace: 'records',
        callsPerSecond: 9,
        errorPercent: 100,
        p90Milliseconds: 3,
      },
    ],
    answer: {
      findings: [{ object: 'Service records/broker', modes: [37] }],
      affected: [rooms, recorder],
      healthy: false,
      evidenceGaps: ['Pod'],
      forbidden: [{ object: broker, reason: 'its pod is ready' }],
    },
  },
  {
    slug: 'kube-proxy-unresponsive',
    description:
      'kube-proxy hangs on app-1. Only connectivity checks show that Services are unreachable from that node.',
    checks: [
      {
        type: 'node-service',
        target: { kind: 'Node', name: 'app-1', service: 'kube-proxy' },
        ok: false,
        message: 'Get "http://127.0.0.1:10256/healthz": context deadline exceeded',
      },
      { type: 'node-service', target: { kind: 'Node', name: 'app-2', service: 'kube-proxy' }, ok: true },
      ...(['app-1', 'app-2'] as const).flatMap((node) =>
        (
          [
            ['meet', 'presence', 6379],
            ['meet', 'accounts', 80],
          ] as const
        ).map(([namespace, name, port]) => ({
          type: 'tcp' as const,
          from: { node },
          target: { kind: 'Service', namespace, name, port },
          ok: node !== 'app-1',
          ...(node === 'app-1' && { message: 'connect: i/o timeout' }),
        })),
      ),
    ],
    answer: {
      findings: [
        {
          object: 'Node app-1',
          modes: [100],
          or: [
            { object: 'DaemonSet kube-system/kube-proxy', modes: [100] },
            { object: 'Pod kube-system/kube-proxy-zsrgb', modes: [100] },
          ],
        },
      ],
      healthy: false,
      forbidden: [{ object: 'Service meet/presence', reason: 'it is reachable from the other node' }],
    },
  },
];
