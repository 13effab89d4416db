import { signalingHpaStatus } from '../../applications/huddle.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { scale } from '../helpers.ts';
import { podLogs, successRate, timeSeries } from './helpers.ts';

/** Healthy clusters with misleading signals. */
export const huddleHealthy: readonly Scenario[] = [
  {
    slug: 'broker-recovered-after-restart',
    description: 'The broker restarted an hour ago. Its clients logged errors briefly and reconnected.',
    pods: [
      {
        target: 'StatefulSet records/broker',
        behavior: runningPod({
          since: 62,
          restarts: 1,
          lastTermination: { exitCode: 0, reason: 'Completed', minutesAgo: 63, ranMinutes: 12000 },
          log: [
            '2026-05-20 07:38:02.114000+00:00 [info] <0.9.0> Server startup complete; 4 plugins started.',
            "2026-05-20 07:38:20.441000+00:00 [info] <0.712.0> connection 10.244.3.5:50122 -> 10.244.2.8:5672: user 'recorder' authenticated and granted access to vhost '/'",
          ],
        }),
      },
      podLogs(
        'StatefulSet media/recorder',
        'E0520 07:37:12.114012       1 amqp.cc:33] connect broker.records.svc:5672: Connection refused, next try in 8s',
        'I0520 07:38:20.440100       1 amqp.cc:60] connected to broker.records.svc:5672, 14 announcements caught up',
        'I0520 08:38:12.114012       1 segment.cc:141] closed segment 4411 of kfw-29, 6.0 s',
      ),
      podLogs(
        'Deployment meet/rooms',
        '07:37:30.110 [error] AMQP connection to broker.records.svc:5672 failed: :econnrefused, retrying',
        '07:38:21.004 [info] AMQP connection established',
        '08:38:30.116 request_id=GEx1 [info] Sent 200 in 6ms',
      ),
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'huddle-healthy-traffic-peak',
    description: 'Traffic doubled, the HPA scaled up, and latency is normal.',
    changes: [scale('Deployment meet/signaling', 6)],
    overrides: [{ target: 'HorizontalPodAutoscaler meet/signaling', patch: { status: signalingHpaStatus(6, '1730') } }],
    metrics: [
      ...['meet/web', 'meet/signaling', 'meet/rooms', 'media/sfu'].flatMap((workload) => [
        timeSeries('requests_per_second', workload, 90, 215),
        timeSeries('cpu_cores', workload, 0.3, 0.7),
        timeSeries('network_packets_per_second', workload, 4100, 9700),
        timeSeries('request_latency_p90_milliseconds', workload, 31, 36),
        successRate(workload),
      ]),
      timeSeries('cpu_percent', 'media-1', 31, 66),
      timeSeries('cpu_percent', 'media-2', 29, 63),
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'healthy-cordoned-node',
    description: 'Node app-2 is cordoned for a kernel upgrade. Its pods are running, and none are pending.',
    exclusive: true,
    changes: [{ target: 'Node app-2', patch: { spec: { unschedulable: true } } }],
    events: [
      {
        target: 'Node app-2',
        type: 'Normal',
        reason: 'NodeNotSchedulable',
        message: 'Node app-2 status is now: NodeNotSchedulable',
        minutesAgo: 17,
      },
    ],
    pods: [
      podLogs(
        'Deployment meet/accounts',
        'INFO:     10.244.1.9:41822 - "POST /v1/login HTTP/1.1" 401 Unauthorized',
        'WARNING:  accounts.login: wrong password for user 8812, 3 attempts',
        'INFO:     10.244.1.9:41830 - "GET /v1/me HTTP/1.1" 200 OK',
      ),
    ],
    answer: { findings: [], healthy: true },
  },
];
