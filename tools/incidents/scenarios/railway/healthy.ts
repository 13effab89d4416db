import { healthyHpaStatus } from '../../applications/railway/application.ts';
import { settlementPodSpec } from '../../applications/railway/components.ts';
import { workloadMetrics } from '../../applications/railway/traffic.ts';
import { runningPod, startingPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { scale, setImage } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const noFindings: Scenario['answer'] = { findings: [], healthy: true };

/** Healthy clusters with routine activity. */
export const railwayHealthy: readonly Scenario[] = [
  {
    slug: 'portal-healthy-rollout',
    description: 'A portal rollout has just started and is progressing normally.',
    minutes: 1,
    changes: [setImage(deployment('front/portal'), 'registry.rail.example/front/portal:2026.20.0')],
    pods: [{ target: deployment('front/portal'), select: 'new', behavior: startingPod }],
    answer: noFindings,
  },
  {
    slug: 'boards-old-oom-kills',
    description: 'The boards pods were OOMKilled last week and have been healthy since.',
    minutes: 9000,
    pods: [
      {
        target: deployment('fleet/boards'),
        behavior: runningPod({
          restarts: 5,
          since: 8100,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 8101, ranMinutes: 90 },
          log: [
            '{"level":40,"time":1779262610113,"pid":1,"hostname":"{pod}","platform":"8503000-7","msg":"client too slow, connection closed"}',
            '{"level":30,"time":1779262671902,"pid":1,"hostname":"{pod}","msg":"error budget of this week: 99.98 %"}',
          ],
        }),
      },
    ],
    answer: noFindings,
  },
  {
    slug: 'settlement-succeeded-on-retry',
    description: 'The settlement Job failed once during database maintenance and succeeded on retry.',
    minutes: 325,
    changes: [
      {
        create: buildManifest(
          'Job ticketing/settlement-29654535',
          { spec: { backoffLimit: 2, template: { spec: settlementPodSpec() } } },
          { annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-05-20T02:15:00Z' } },
        ),
      },
    ],
    overrides: [{ target: 'Job ticketing/settlement-29654535', patch: { status: { failed: 1 } } }],
    objects: [
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          name: 'settlement-29654535-8vx2m',
          namespace: 'ticketing',
          uid: '6b0d0c52-90a5-4b7e-a7c2-0f9a4d3f5e11',
          creationTimestamp: '2026-05-20T02:15:00Z',
          labels: { 'job-name': 'settlement-29654535', 'batch.kubernetes.io/job-name': 'settlement-29654535' },
          ownerReferences: [
            {
              apiVersion: 'batch/v1',
              kind: 'Job',
              name: 'settlement-29654535',
              uid: 'a7416c7d-3765-4362-aceb-5c3612b00b0f',
              controller: true,
            },
          ],
        },
        spec: { ...settlementPodSpec(), nodeName: 'wagon-a2' },
        status: {
          phase: 'Failed',
          startTime: '2026-05-20T02:15:00Z',
          containerStatuses: [
            {
              name: 'settlement',
              ready: false,
              restartCount: 0,
              image: 'registry.rail.example/ticketing/settlement:1.3.0',
              state: {
                terminated: {
                  exitCode: 1,
                  reason: 'Error',
                  startedAt: '2026-05-20T02:15:03Z',
                  finishedAt: '2026-05-20T02:15:09Z',
                },
              },
            },
          ],
        },
      },
    ],
    answer: noFindings,
  },
  {
    slug: 'announcer-intentionally-scaled-down',
    description: 'The announcer was scaled to zero for planned maintenance and has no callers.',
    minutes: 4400,
    changes: [
      {
        target: deployment('fleet/announcer'),
        patch: {
          metadata: { annotations: { 'kubernetes.io/change-cause': 'FLEET-2210 speakers are rebuilt until 14 June' } },
        },
      },
      scale(deployment('fleet/announcer'), 0),
    ],
    answer: noFindings,
  },
  {
    slug: 'railway-healthy-traffic-peak',
    description: 'Traffic doubled. The HPA scaled booking from three to five replicas, and latency is normal.',
    minutes: 30,
    changes: [scale(deployment('ticketing/booking'), 5)],
    events: [
      {
        target: 'HorizontalPodAutoscaler ticketing/booking',
        type: 'Normal',
        reason: 'SuccessfulRescale',
        message: 'New size: 5; reason: cpu resource utilization (percentage of request) above target',
        source: 'horizontal-pod-autoscaler',
        minutesAgo: 29,
      },
    ],
    overrides: [
      {
        target: 'HorizontalPodAutoscaler ticketing/booking',
        patch: { status: { ...healthyHpaStatus(5, 66), lastScaleTime: '2026-05-20T07:10:20Z' } },
      },
    ],
    metrics: [
      ...workloadMetrics('front/gateway', { rps: 760, cpu: 0.55, p90: 44 }, 30),
      ...workloadMetrics('front/portal', { rps: 330, cpu: 0.9, p90: 69 }, 30),
      ...workloadMetrics('ticketing/booking', { rps: 101, cpu: 0.49, p90: 92 }, 30),
      ...workloadMetrics('ticketing/fares', { rps: 255, cpu: 0.62, p90: 10 }, 30),
      ...workloadMetrics('ticketing/seats', { rps: 128, cpu: 0.21, p90: 15 }, 30),
      ...workloadMetrics('fleet/timetable', { rps: 290, cpu: 0.47, p90: 20 }, 30),
      ...workloadMetrics('stores/ticket-db', { cpu: 1.5 }, 30),
    ],
    answer: noFindings,
  },
];
