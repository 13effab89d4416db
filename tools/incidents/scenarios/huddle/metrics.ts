import type { Scenario } from '../../scenario.ts';
import { patchContainer, setImage } from '../helpers.ts';
import { newPodLogs, podLogs, successRate, timeSeries } from './helpers.ts';

const web = 'Deployment meet/web';
const signaling = 'Deployment meet/signaling';
const rooms = 'Deployment meet/rooms';
const latency = 'request_latency_p90_milliseconds';

/** Degradation that appears in metrics or traces while all pods are ready. */
export const huddleMetrics: readonly Scenario[] = [
  {
    slug: 'signaling-release-errors',
    description: 'Release 4.8.0 of signaling is ready but panics on join requests without a display name.',
    changes: [setImage(signaling, 'registry.huddle.example/signaling:4.8.0')],
    metrics: [
      successRate('meet/signaling', 64.2),
      successRate('meet/web', 83.1),
      successRate('meet/rooms'),
      timeSeries('requests_per_second', 'meet/signaling', 88),
      timeSeries('requests_per_second', 'meet/web', 120),
      timeSeries(latency, 'meet/signaling', 35),
      timeSeries(latency, 'meet/web', 48),
      timeSeries(latency, 'meet/rooms', 21),
    ],
    pods: [
      newPodLogs(
        signaling,
        'ts=2026-05-20T08:22:20.114Z level=info msg="signaling started" version=4.8.0 addr=:8080',
        'ts=2026-05-20T08:38:30.114Z level=error msg="panic recovered" err="runtime error: invalid memory address or nil pointer dereference" handler=join room=kfw-29',
        'ts=2026-05-20T08:38:30.115Z level=info msg="request" method=POST path=/join status=500 took=1ms',
      ),
      podLogs(
        web,
        '{"level":50,"time":1779266310114,"pid":1,"msg":"join failed","err":{"type":"HTTPError","message":"Response code 500 (Internal Server Error)","url":"http://signaling/join"}}',
      ),
    ],
    answer: {
      findings: [{ object: signaling, modes: [114, 3] }],
      affected: [web],
      healthy: false,
      forbidden: [{ object: rooms, reason: 'its latency and success rate are normal' }],
    },
  },
  {
    slug: 'rooms-cpu-throttled',
    description: 'The rooms pods need 400m CPU but are limited to 100m, which slows their callers.',
    changes: [patchContainer(rooms, { resources: { requests: { cpu: '50m' }, limits: { cpu: '100m' } } })],
    metrics: [
      timeSeries('cpu_throttled_percent', 'meet/rooms', 0.4, 93),
      timeSeries('cpu_throttled_percent', 'meet/accounts', 0.6),
      timeSeries('cpu_cores', 'meet/rooms', 0.41, 0.1),
      timeSeries('cpu_cores', 'meet/web', 0.2),
      timeSeries('cpu_cores', 'meet/signaling', 0.3),
      timeSeries(latency, 'meet/rooms', 22, 2100),
      timeSeries(latency, 'meet/signaling', 35, 2230),
      timeSeries(latency, 'meet/web', 48, 2310),
      timeSeries(latency, 'meet/accounts', 18),
      timeSeries('requests_per_second', 'meet/rooms', 70),
      timeSeries('requests_per_second', 'meet/web', 120),
    ],
    answer: {
      findings: [{ object: rooms, modes: [26, 114] }],
      affected: [web, signaling],
      healthy: false,
    },
  },
  {
    slug: 'media-node-packet-loss',
    description: 'The network interface of media-2 drops packets, which is visible only in metrics.',
    metrics: [
      timeSeries('network_retransmissions_per_second', 'media-1', 2.1),
      timeSeries('network_retransmissions_per_second', 'media-2', 2.4, 310),
      timeSeries('network_retransmissions_per_second', 'app-1', 1.6),
      timeSeries('network_retransmissions_per_second', 'app-2', 1.9),
      timeSeries('cpu_percent', 'media-1', 46),
      timeSeries('cpu_percent', 'media-2', 44),
      timeSeries(latency, 'media/sfu', 40, 1350),
      timeSeries(latency, 'media/recorder', 25, 980),
      successRate('media/sfu', 91.5),
      timeSeries('requests_per_second', 'media/sfu', 210),
      timeSeries('cpu_cores', 'media/sfu', 1.4),
    ],
    answer: {
      findings: [{ object: 'Node media-2', modes: [103] }],
      affected: ['Deployment media/sfu', 'StatefulSet media/recorder'],
      healthy: false,
    },
  },
  {
    slug: 'presence-latency-in-traces',
    description: 'Repeated KEYS commands slow presence and its callers, which is visible only in traces.',
    calls: [
      { from: 'web', to: 'rooms', namespace: 'meet', callsPerSecond: 44, errorPercent: 3, p90Milliseconds: 2410 },
      { from: 'web', to: 'signaling', namespace: 'meet', callsPerSecond: 12, errorPercent: 4, p90Milliseconds: 2450 },
      { from: 'signaling', to: 'rooms', namespace: 'meet', callsPerSecond: 26, errorPercent: 3, p90Milliseconds: 2390 },
      {
        from: 'signaling',
        to: 'presence',
        namespace: 'meet',
        callsPerSecond: 150,
        errorPercent: 2,
        p90Milliseconds: 2280,
      },
      { from: 'rooms', to: 'presence', namespace: 'meet', callsPerSecond: 130, errorPercent: 2, p90Milliseconds: 2260 },
    ],
    answer: {
      findings: [{ object: 'Deployment meet/presence', modes: [91, 26, 114] }],
      affected: [web, signaling, rooms],
      healthy: false,
      forbidden: [{ object: 'StatefulSet records/room-db', reason: 'it responds within milliseconds' }],
    },
  },
];
