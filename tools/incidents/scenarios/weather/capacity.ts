import { crashLoop } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer } from '../helpers.ts';

/** Preemption and memory overcommitment. */
export const weatherCapacity: readonly Scenario[] = [
  {
    slug: 'workers-preempted',
    description: 'A high-priority workload preempted the workers, which are now pending.',
    exclusive: true,
    changes: [
      {
        create: {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          metadata: { name: 'storm-warning', namespace: 'forecast' },
          spec: {
            replicas: 3,
            selector: { matchLabels: { run: 'storm' } },
            template: {
              metadata: { labels: { run: 'storm' } },
              spec: {
                priorityClassName: 'urgent',
                containers: [
                  { name: 'model', image: 'eu.gcr.example/weather/model:12', resources: { requests: { cpu: '14' } } },
                ],
              },
            },
          },
        },
      },
    ],
    answer: {
      findings: [
        {
          object: 'Deployment forecast/worker',
          modes: [36, 30],
          or: [{ object: 'Deployment forecast/storm-warning', modes: [36] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'system-oom-without-limit',
    description: 'With its memory limit removed, tile-server exhausts node memory and is killed by the kernel.',
    changes: [
      patchContainer('Deployment forecast/tile-server', { resources: { limits: null, requests: { memory: '256Mi' } } }),
    ],
    exclusive: true,
    pods: [
      {
        target: 'Deployment forecast/tile-server',
        node: 'batch-1',
        behavior: crashLoop({ exitCode: 137, restarts: 4, log: ['2026-02-17 05:18:21,553 INFO serving 604 tiles'] }),
      },
    ],
    events: [
      {
        target: 'Node batch-1',
        reason: 'SystemOOM',
        message: 'System OOM encountered, victim process: tile-server, pid: 421187',
        count: 6,
        since: 16,
      },
    ],
    answer: {
      findings: [
        { object: 'Deployment forecast/tile-server', modes: [2, 57], or: [{ object: 'Node batch-1', modes: [2, 57] }] },
      ],
      healthy: false,
    },
  },
];
