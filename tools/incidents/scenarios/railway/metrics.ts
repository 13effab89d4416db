import type { ExternalCheck } from '../../../../src/contracts/diagnosis/signals.ts';
import { healthyHpaStatus } from '../../applications/railway/application.ts';
import { tracedCall, workloadMetrics } from '../../applications/railway/traffic.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, scale, setImage } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const hpa = (name: string): string => `HorizontalPodAutoscaler ${name}`;
const condition = (type: string, status: string, reason: string, message: string) => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: '2026-05-20T07:02:11Z',
});
const ableToScale = condition('AbleToScale', 'True', 'ReadyForNewScale', 'recommended size matches current size');
const scalingActive = condition(
  'ScalingActive',
  'True',
  'ValidMetricFound',
  'the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
);
const scalingLimited = condition(
  'ScalingLimited',
  'True',
  'TooManyReplicas',
  'the desired replica count is more than the maximum replica count',
);
const tcpCheck = (node: string, service: string, port: number, ok: boolean): ExternalCheck => ({
  type: 'tcp',
  from: { node },
  target: { kind: 'Service', namespace: service.split('/')[0], name: service.split('/')[1] ?? '', port },
  ok,
  message: ok ? 'connected' : 'i/o timeout after 3s',
});

/** Degradation that appears mainly in metrics, traces and connectivity checks. */
export const railwayMetrics: readonly Scenario[] = [
  {
    slug: 'booking-n-plus-one-queries',
    description:
      'Release 8.12.0 of booking runs one query per seat, raising latency twentyfold and doubling database load.',
    changes: [setImage(deployment('ticketing/booking'), 'registry.rail.example/ticketing/booking:8.12.0')],
    pods: [{ target: deployment('ticketing/booking'), select: 'new', behavior: runningPod() }],
    metrics: [
      ...workloadMetrics('ticketing/booking', { p90: 1920, cpu: 0.61, connectionsWaiting: 6 }),
      ...workloadMetrics('front/portal', { p90: 610 }),
      ...workloadMetrics('front/gateway', { p90: 390 }),
      ...workloadMetrics('stores/ticket-db', { cpu: 1.7 }),
      ...workloadMetrics('stores/pooler', { cpu: 0.4 }),
    ],
    calls: [
      tracedCall('booking', 'stores/pooler', { callsPerSecond: 4100 }),
      tracedCall('pooler', 'stores/ticket-db', { callsPerSecond: 4250 }),
      tracedCall('portal', 'ticketing/booking', { p90Milliseconds: 1920 }),
      tracedCall('gateway', 'ticketing/booking', { p90Milliseconds: 1930 }),
      tracedCall('gateway', 'front/portal', { p90Milliseconds: 610 }),
    ],
    answer: {
      findings: [{ object: deployment('ticketing/booking'), modes: [114] }],
      affected: [
        'StatefulSet stores/ticket-db',
        deployment('stores/pooler'),
        deployment('front/portal'),
        deployment('front/gateway'),
      ],
      healthy: false,
    },
  },
  {
    slug: 'fares-cpu-throttled',
    description: 'A 100m CPU limit throttles fares and slows its callers.',
    changes: [
      patchContainer(deployment('ticketing/fares'), {
        resources: { limits: { cpu: '100m' }, requests: { cpu: '100m' } },
      }),
    ],
    pods: [{ target: deployment('ticketing/fares'), select: 'new', behavior: runningPod() }],
    metrics: [
      ...workloadMetrics('ticketing/fares', { p90: 640, cpu: 0.1, throttled: 84 }),
      ...workloadMetrics('ticketing/booking', { p90: 760 }),
      ...workloadMetrics('front/portal', { p90: 820 }),
      ...workloadMetrics('front/gateway', { p90: 610 }),
    ],
    calls: [
      tracedCall('portal', 'ticketing/fares', { p90Milliseconds: 640 }),
      tracedCall('booking', 'ticketing/fares', { p90Milliseconds: 655 }),
      tracedCall('portal', 'ticketing/booking', { p90Milliseconds: 760 }),
      tracedCall('gateway', 'ticketing/booking', { p90Milliseconds: 770 }),
      tracedCall('gateway', 'front/portal', { p90Milliseconds: 820 }),
    ],
    answer: {
      findings: [{ object: deployment('ticketing/fares'), modes: [26, 114] }],
      affected: [deployment('ticketing/booking'), deployment('front/portal'), deployment('front/gateway')],
      healthy: false,
    },
  },
  {
    slug: 'database-packet-loss',
    description: 'Packet loss on the lightly loaded database pod slows all its clients.',
    metrics: [
      ...workloadMetrics('stores/ticket-db', { lostPackets: 38, cpu: 0.5 }),
      ...workloadMetrics('ticketing/booking', { p90: 1610 }),
      ...workloadMetrics('ticketing/seats', { p90: 830 }),
      ...workloadMetrics('front/portal', { p90: 540 }),
      ...workloadMetrics('front/gateway', { p90: 350 }),
    ],
    calls: [
      tracedCall('pooler', 'stores/ticket-db', { p90Milliseconds: 410 }),
      tracedCall('booking', 'stores/pooler', { p90Milliseconds: 420 }),
      tracedCall('seats', 'stores/pooler', { p90Milliseconds: 415 }),
      tracedCall('booking', 'ticketing/seats', { p90Milliseconds: 830 }),
      tracedCall('portal', 'ticketing/booking', { p90Milliseconds: 1610 }),
      tracedCall('gateway', 'ticketing/booking', { p90Milliseconds: 1620 }),
      tracedCall('gateway', 'front/portal', { p90Milliseconds: 540 }),
    ],
    answer: {
      findings: [
        {
          object: 'StatefulSet stores/ticket-db',
          modes: [91],
          or: [{ object: 'Pod stores/ticket-db-0', modes: [91] }],
        },
      ],
      affected: [
        deployment('stores/pooler'),
        deployment('ticketing/booking'),
        deployment('ticketing/seats'),
        deployment('front/portal'),
      ],
      healthy: false,
    },
  },
  {
    slug: 'booking-hpa-at-maximum',
    description: 'A ticket sale overloads booking while its HPA is at the maximum of six replicas.',
    minutes: 38,
    changes: [scale(deployment('ticketing/booking'), 6)],
    overrides: [
      {
        target: hpa('ticketing/booking'),
        patch: { status: { ...healthyHpaStatus(6, 171), conditions: [ableToScale, scalingActive, scalingLimited] } },
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/booking', { rps: 260, cpu: 0.93, p90: 2700, success: 97 }, 38),
      ...workloadMetrics('front/portal', { rps: 300, p90: 900 }, 38),
      ...workloadMetrics('ticketing/seats', { rps: 300, cpu: 0.4, p90: 17 }, 38),
    ],
    calls: [
      tracedCall('portal', 'ticketing/booking', { callsPerSecond: 120, p90Milliseconds: 2700 }),
      tracedCall('gateway', 'ticketing/booking', { callsPerSecond: 140, p90Milliseconds: 2710 }),
    ],
    answer: {
      findings: [{ object: hpa('ticketing/booking'), modes: [78] }],
      affected: [deployment('front/portal'), deployment('ticketing/seats')],
      healthy: false,
    },
  },
  {
    slug: 'portal-sidecar-without-cpu-request',
    description: 'A new portal sidecar has no CPU request, so the HPA cannot scale while traffic doubles.',
    minutes: 20,
    changes: [
      patchPodSpec(deployment('front/portal'), {
        containers: [
          {
            name: 'consent',
            image: 'registry.rail.example/front/consent:0.3.1',
            resources: { limits: { memory: '64Mi' }, requests: { memory: '64Mi' } },
          },
        ],
      }),
    ],
    pods: [{ target: deployment('front/portal'), select: 'new', behavior: runningPod({ container: 'portal' }) }],
    events: [
      {
        target: hpa('front/portal'),
        reason: 'FailedGetResourceMetric',
        message:
          'failed to get cpu utilization: missing request for cpu in container consent of Pod portal-t7nkhbwhgz-8n5z4',
        source: 'horizontal-pod-autoscaler',
        count: 70,
        since: 18,
      },
    ],
    overrides: [
      {
        target: hpa('front/portal'),
        patch: {
          status: {
            currentReplicas: 3,
            desiredReplicas: 3,
            conditions: [
              condition(
                'AbleToScale',
                'True',
                'SucceededGetScale',
                "the HPA controller was able to get the target's current scale",
              ),
              condition(
                'ScalingActive',
                'False',
                'FailedGetResourceMetric',
                'the HPA was unable to compute the replica count: failed to get cpu utilization: missing request for cpu in container consent of Pod portal-t7nkhbwhgz-8n5z4',
              ),
            ],
          },
        },
      },
    ],
    metrics: [
      ...workloadMetrics('front/portal', { rps: 390, cpu: 1.15, p90: 1740, success: 98.4 }),
      ...workloadMetrics('front/gateway', { rps: 700, p90: 1100 }),
    ],
    calls: [tracedCall('gateway', 'front/portal', { callsPerSecond: 390, p90Milliseconds: 1740 })],
    answer: {
      findings: [
        { object: deployment('front/portal'), modes: [77], or: [{ object: hpa('front/portal'), modes: [77] }] },
      ],
      affected: [deployment('front/gateway')],
      healthy: false,
    },
  },
  {
    slug: 'tickets-certificate-expired',
    description: 'The certificate for tickets.rail.example expired at 07:05 UTC, and traffic has nearly stopped.',
    minutes: 35,
    checks: [
      {
        type: 'http',
        target: { kind: 'Ingress', namespace: 'front', name: 'tickets', port: 443 },
        ok: false,
        message:
          'Get "https://tickets.rail.example/": tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time 2026-05-20T07:39:30Z is after 2026-05-20T07:05:00Z',
      },
      {
        type: 'http',
        target: { kind: 'Service', namespace: 'front', name: 'gateway', port: 80 },
        ok: true,
        message: '200 OK',
      },
    ],
    metrics: [
      ...workloadMetrics('front/gateway', { rps: 4, cpu: 0.01 }, 35),
      ...workloadMetrics('front/portal', { rps: 1.5, cpu: 0.02 }, 35),
      ...workloadMetrics('ticketing/booking', { rps: 0.6, cpu: 0.02 }, 35),
      ...workloadMetrics('ticketing/fares', { rps: 1.1, cpu: 0.01 }, 35),
      ...workloadMetrics('ticketing/seats', { rps: 0.7, cpu: 0.01 }, 35),
      ...workloadMetrics('fleet/timetable', { rps: 3, cpu: 0.02 }, 35),
    ],
    answer: {
      findings: [{ object: 'Ingress front/tickets', modes: [44] }],
      affected: [deployment('front/gateway'), deployment('front/portal'), deployment('ticketing/booking')],
      healthy: false,
    },
  },
  {
    slug: 'kube-proxy-sync-fails',
    description: 'kube-proxy cannot update iptables on wagon-b1, and Services are unreachable from that node.',
    pods: [
      {
        target: 'DaemonSet kube-system/kube-proxy',
        node: 'wagon-b1',
        behavior: runningPod({
          since: 9 * 1440,
          log: [
            'E0520 07:22:44.010233       1 proxier.go:1564] "Failed to execute iptables-restore" err=<',
            '\texit status 4: Another app is currently holding the xtables lock. Stopped waiting after 5s.',
            ' > ipFamily="IPv4"',
            'I0520 07:22:44.010301       1 proxier.go:858] "Sync failed" ipFamily="IPv4" retryingTime="30s"',
          ],
        }),
      },
    ],
    checks: [
      tcpCheck('wagon-a1', 'stores/pooler', 6432, true),
      tcpCheck('wagon-b2', 'stores/pooler', 6432, true),
      tcpCheck('wagon-b1', 'stores/pooler', 6432, false),
      tcpCheck('wagon-b1', 'fleet/timetable', 80, false),
      {
        type: 'node-service',
        target: { kind: 'Node', name: 'wagon-b1', service: 'kube-proxy' },
        ok: false,
        message: 'GET http://localhost:10256/healthz: 503 Service Unavailable',
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/seats', { success: 61 }),
      ...workloadMetrics('front/gateway', { success: 74 }),
      ...workloadMetrics('front/portal', { success: 81 }),
    ],
    answer: {
      findings: [
        {
          object: 'DaemonSet kube-system/kube-proxy',
          modes: [100],
          or: [
            { object: 'Pod kube-system/kube-proxy-csbbz', modes: [100] },
            { object: 'Node wagon-b1', modes: [100] },
          ],
        },
      ],
      affected: [deployment('ticketing/seats'), deployment('front/gateway'), deployment('stores/pooler')],
      healthy: false,
    },
  },
];
