import { buildJob } from '../../applications/weather.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, scale, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment forecast/${name}`;
const batch = ['batch-1', 'batch-2', 'batch-3'];
const cordon = (node: string, overrides = {}) => ({
  target: `Node ${node}`,
  patch: { spec: { unschedulable: true }, ...overrides },
});

/** Pods that cannot be scheduled. */
export const weatherScheduling: readonly Scenario[] = [
  {
    slug: 'every-batch-node-cordoned',
    description: 'An interrupted upgrade left all batch nodes cordoned, so new workers cannot be scheduled.',
    exclusive: true,
    changes: [...batch.map((node) => cordon(node)), scale(deployment('worker'), 8)],
    answer: {
      findings: [
        {
          object: 'Node batch-1',
          modes: [96],
          or: [
            ...batch.slice(1).map((node) => ({ object: `Node ${node}`, modes: [96] })),
            { object: deployment('worker'), modes: [96] },
          ],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'worker-request-exceeds-nodes',
    description: 'The worker CPU request exceeds the capacity of every node.',
    exclusive: true,
    changes: [
      patchContainer(deployment('worker'), {
        resources: { requests: { cpu: '24', memory: '4Gi' }, limits: { memory: '4Gi' } },
      }),
    ],
    answer: { findings: [{ object: deployment('worker'), modes: [29] }], healthy: false },
  },
  {
    slug: 'insufficient-cluster-cpu',
    description: 'The cluster has enough CPU for only three of five new workers.',
    exclusive: true,
    changes: [
      {
        create: {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          metadata: { name: 'reanalysis', namespace: 'forecast' },
          spec: {
            replicas: 5,
            selector: { matchLabels: { run: 'reanalysis' } },
            template: {
              metadata: { labels: { run: 'reanalysis' } },
              spec: {
                containers: [
                  { name: 'worker', image: 'eu.gcr.example/weather/worker:8.1', resources: { requests: { cpu: '9' } } },
                ],
              },
            },
          },
        },
      },
    ],
    answer: { findings: [{ object: deployment('reanalysis'), modes: [30] }], healthy: false },
  },
  {
    slug: 'batch-nodes-tainted',
    description: 'The batch nodes were tainted for a test, so new pods stay pending.',
    exclusive: true,
    changes: [
      ...batch.map((node) => ({
        target: `Node ${node}`,
        patch: { spec: { taints: [{ key: 'maintenance', value: 'true', effect: 'NoSchedule' }] } },
      })),
      setImage(deployment('tile-server'), 'eu.gcr.example/weather/tile-server:8.2'),
    ],
    answer: {
      findings: [
        {
          object: deployment('tile-server'),
          modes: [31],
          or: batch.map((node) => ({ object: `Node ${node}`, modes: [31] })),
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'tile-server-anti-affinity',
    description: 'Anti-affinity allows one tile-server pod per node, but there are more replicas than nodes.',
    exclusive: true,
    changes: [
      patchPodSpec(deployment('tile-server'), {
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              {
                topologyKey: 'kubernetes.io/hostname',
                labelSelector: { matchLabels: { 'weather.example/component': 'tile-server' } },
              },
            ],
          },
        },
      }),
      scale(deployment('tile-server'), 5),
    ],
    answer: { findings: [{ object: deployment('tile-server'), modes: [33] }], healthy: false },
  },
  {
    slug: 'job-scheduling-gated',
    description: 'A Job stays pending because the controller for its scheduling gate was removed.',
    changes: [
      {
        create: buildJob(
          'forecast/ensemble',
          'model:12',
          {},
          { schedulingGates: [{ name: 'queue.example/admission' }] },
        ),
      },
    ],
    answer: { findings: [{ object: 'Job forecast/ensemble', modes: [35] }], healthy: false },
  },
  {
    slug: 'gpu-job-scheduler-missing',
    description: 'A Job specifies a scheduler that is not running. Its pod is pending with no events.',
    changes: [{ create: buildJob('forecast/gpu-run', 'model:12', {}, { schedulerName: 'gpu-scheduler' }) }],
    answer: { findings: [{ object: 'Job forecast/gpu-run', modes: [98, 35] }], healthy: false },
  },
];
