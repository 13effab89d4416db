import { signalingHpaStatus } from '../../applications/huddle.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { patchPodSpec, scale } from '../helpers.ts';
import { podLogs, timeSeries } from './helpers.ts';

const signaling = 'Deployment meet/signaling';
const autoscaler = 'HorizontalPodAutoscaler meet/signaling';
const inMeet = { matchLabels: { 'kubernetes.io/metadata.name': 'meet' } };

/** Existing pods are healthy, but new pods are not created or scheduled. */
export const huddleCapacity: readonly Scenario[] = [
  {
    slug: 'orphaned-policy-webhook',
    description: 'The policy-gate pods were removed, but their webhook remains and blocks pod creation in meet.',
    changes: [
      {
        create: buildManifest('Service records/policy-gate', {
          spec: { selector: { app: 'policy-gate' }, ports: [{ port: 443, targetPort: 8443 }] },
        }),
      },
      {
        create: {
          apiVersion: 'admissionregistration.k8s.io/v1',
          kind: 'ValidatingWebhookConfiguration',
          metadata: { name: 'policy-gate' },
          webhooks: [
            {
              name: 'pods.policy-gate.example',
              admissionReviewVersions: ['v1'],
              sideEffects: 'None',
              failurePolicy: 'Fail',
              namespaceSelector: inMeet,
              clientConfig: { service: { namespace: 'records', name: 'policy-gate', path: '/validate' } },
              rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
            },
          ],
        },
      },
      { settle: true },
      scale('Deployment meet/rooms', 5),
    ],
    answer: {
      findings: [
        {
          object: 'ValidatingWebhookConfiguration policy-gate',
          modes: [68],
          or: [{ object: 'Service records/policy-gate', modes: [68, 37] }],
        },
      ],
      affected: ['Deployment meet/rooms'],
      healthy: false,
    },
  },
  {
    slug: 'transcriber-scheduler-missing',
    description: 'The new transcriber specifies a scheduler that is not installed. The old pod is still running.',
    changes: [patchPodSpec('Deployment media/transcriber', { schedulerName: 'volcano' })],
    minutes: 35,
    answer: { findings: [{ object: 'Deployment media/transcriber', modes: [98, 49] }], healthy: false },
  },
  {
    slug: 'quota-blocks-signaling-scale-up',
    description: 'The pod quota prevents the HPA from scaling signaling to ten replicas.',
    changes: [scale(signaling, 10)],
    overrides: [{ target: autoscaler, patch: { status: signalingHpaStatus(8, '2460', 10) } }],
    metrics: [
      timeSeries('requests_per_second', 'meet/signaling', 88, 260),
      timeSeries('request_latency_p90_milliseconds', 'meet/signaling', 35, 410),
    ],
    answer: {
      findings: [{ object: 'ResourceQuota meet/team', modes: [61], or: [{ object: signaling, modes: [61] }] }],
      healthy: false,
    },
  },
  {
    slug: 'hpa-metric-typo',
    description: 'The signaling HPA cannot scale because it references open_socket instead of open_sockets.',
    changes: [
      {
        target: autoscaler,
        jsonPatch: [{ op: 'replace', path: '/spec/metrics/0/pods/metric/name', value: 'open_socket' }],
      },
    ],
    overrides: [
      {
        target: autoscaler,
        patch: {
          status: {
            currentReplicas: 3,
            desiredReplicas: 3,
            currentMetrics: null,
            conditions: [
              {
                type: 'AbleToScale',
                status: 'True',
                reason: 'SucceededGetScale',
                message: "the HPA controller was able to get the target's current scale",
                lastTransitionTime: '2026-05-14T09:00:00Z',
              },
              {
                type: 'ScalingActive',
                status: 'False',
                reason: 'FailedGetPodsMetric',
                message:
                  'the HPA was unable to compute the replica count: unable to get metric open_socket: unable to fetch metrics from custom metrics API: the server could not find the metric open_socket for pods',
                lastTransitionTime: '2026-05-20T08:22:10Z',
              },
            ],
          },
        },
      },
    ],
    events: [
      {
        target: autoscaler,
        reason: 'FailedGetPodsMetric',
        message:
          'unable to get metric open_socket: unable to fetch metrics from custom metrics API: the server could not find the metric open_socket for pods',
        source: 'horizontal-pod-autoscaler',
        count: 71,
        since: 18,
      },
    ],
    answer: { findings: [{ object: autoscaler, modes: [77] }], healthy: false },
  },
  {
    slug: 'usage-rollup-suspended',
    description: 'The rollup CronJob has been suspended for eleven days, so reports has no billing data.',
    minutes: 15800,
    changes: [{ target: 'CronJob records/usage-rollup', patch: { spec: { suspend: true } } }],
    overrides: [
      {
        target: 'CronJob records/usage-rollup',
        patch: { status: { lastScheduleTime: '2026-05-09T02:10:00Z', lastSuccessfulTime: '2026-05-09T02:16:12Z' } },
      },
    ],
    pods: [
      podLogs(
        'Deployment records/reports',
        'fail: Reports.Invoices[7]',
        '      No usage between 2026-05-09 and 2026-05-19: table usage_daily ends at 2026-05-08. Invoices are held back.',
      ),
    ],
    answer: {
      findings: [{ object: 'CronJob records/usage-rollup', modes: [83] }],
      affected: ['Deployment records/reports'],
      healthy: false,
    },
  },
];
