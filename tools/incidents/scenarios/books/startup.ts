import { containerConfigError, crashLoop, runningPod, volumeFailure } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment books/${name}`;
const withTransitionTimes = (conditions: Record<string, string>[]) =>
  conditions.map((condition) => ({ lastTransitionTime: '2026-03-11T13:20:00Z', ...condition }));

/** Pod startup failures, stalled rollouts and autoscaler problems. */
export const booksStartup: readonly Scenario[] = [
  {
    slug: 'orders-init-migration-fails',
    description: 'The migration init container of orders fails because a table already exists.',
    changes: [
      setImage(deployment('orders'), 'ghcr.io/paperbound/orders:1.20.0'),
      patchPodSpec(deployment('orders'), {
        initContainers: [{ name: 'migrate', image: 'ghcr.io/paperbound/orders:1.20.0' }],
      }),
    ],
    pods: [
      {
        target: deployment('orders'),
        select: 'new',
        behavior: crashLoop({
          container: 'migrate',
          init: true,
          exitCode: 1,
          log: [
            'INFO o.f.core.internal.command.DbMigrate : Migrating schema "public" to version "41 - coupons"',
            'ERROR: Migration V41__coupons.sql failed',
            'SQL State  : 42P07',
            'Message    : ERROR: relation "coupons" already exists',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('orders'), modes: [23, 3], container: 'migrate' }], healthy: false },
  },
  {
    slug: 'payments-secret-missing',
    description: 'The payments pod template references a missing Secret.',
    changes: [patchContainer(deployment('payments'), { envFrom: [{ secretRef: { name: 'payments-tls' } }] })],
    pods: [
      {
        target: deployment('payments'),
        select: 'new',
        behavior: containerConfigError('secret "payments-tls" not found'),
      },
    ],
    answer: { findings: [{ object: deployment('payments'), modes: [18] }], healthy: false },
  },
  {
    slug: 'mailer-run-as-non-root',
    description: 'The mailer pod requires runAsNonRoot, but its image runs as root.',
    changes: [patchPodSpec(deployment('mailer'), { securityContext: { runAsNonRoot: true } })],
    pods: [
      {
        target: deployment('mailer'),
        select: 'new',
        behavior: containerConfigError(
          'container has runAsNonRoot and image will run as root (pod: "{pod}_{namespace}({uid})", container: {container})',
        ),
      },
    ],
    answer: { findings: [{ object: deployment('mailer'), modes: [21] }], healthy: false },
  },
  {
    slug: 'catalog-mounts-a-missing-config-map',
    description: 'The catalog pods mount a deleted ConfigMap.',
    changes: [
      { remove: 'ConfigMap books/catalog-config' },
      setImage(deployment('catalog'), 'ghcr.io/paperbound/catalog:2.31.2'),
    ],
    pods: [
      {
        target: deployment('catalog'),
        select: 'new',
        behavior: volumeFailure('MountVolume.SetUp failed for volume "config" : configmap "catalog-config" not found'),
      },
    ],
    answer: { findings: [{ object: deployment('catalog'), modes: [73, 17] }], healthy: false },
  },
  {
    slug: 'storefront-image-name-is-malformed',
    description: 'An empty pipeline variable left the storefront image with an empty tag.',
    changes: [setImage(deployment('storefront'), 'ghcr.io/paperbound/storefront:')],
    pods: [
      {
        target: deployment('storefront'),
        select: 'new',
        behavior: containerConfigError(
          'Failed to apply default image tag "ghcr.io/paperbound/storefront:": couldn\'t parse image name "ghcr.io/paperbound/storefront:": invalid reference format',
          { reason: 'InvalidImageName' },
        ),
      },
    ],
    answer: { findings: [{ object: deployment('storefront'), modes: [15] }], healthy: false },
  },
  {
    slug: 'orders-rollout-paused',
    description: 'The orders rollout was paused and never resumed.',
    minutes: 400,
    changes: [
      { target: deployment('orders'), patch: { spec: { paused: true } } },
      setImage(deployment('orders'), 'ghcr.io/paperbound/orders:1.19.9'),
    ],
    answer: { findings: [{ object: deployment('orders'), modes: [51] }], healthy: false },
  },
  {
    slug: 'storefront-hpa-at-maximum',
    description: 'Campaign traffic has kept the HPA at maxReplicas for half an hour.',
    minutes: 35,
    changes: [{ target: 'HorizontalPodAutoscaler books/storefront', patch: { spec: { maxReplicas: 4 } } }],
    overrides: [
      {
        target: 'HorizontalPodAutoscaler books/storefront',
        patch: {
          status: {
            currentReplicas: 4,
            desiredReplicas: 4,
            currentMetrics: [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 168 } } }],
            conditions: withTransitionTimes([
              {
                type: 'AbleToScale',
                status: 'True',
                reason: 'ReadyForNewScale',
                message: 'recommended size matches current size',
              },
              {
                type: 'ScalingActive',
                status: 'True',
                reason: 'ValidMetricFound',
                message:
                  'the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
              },
              {
                type: 'ScalingLimited',
                status: 'True',
                reason: 'TooManyReplicas',
                message: 'the desired replica count is more than the maximum replica count',
              },
            ]),
          },
        },
      },
    ],
    answer: { findings: [{ object: 'HorizontalPodAutoscaler books/storefront', modes: [78] }], healthy: false },
  },
  {
    slug: 'autoscaler-without-requests',
    description: 'The storefront CPU request was removed, so the HPA cannot compute utilization.',
    changes: [patchContainer(deployment('storefront'), { resources: { requests: { cpu: null } } })],
    overrides: [
      {
        target: 'HorizontalPodAutoscaler books/storefront',
        patch: {
          status: {
            currentReplicas: 4,
            desiredReplicas: 4,
            currentMetrics: null,
            conditions: withTransitionTimes([
              {
                type: 'AbleToScale',
                status: 'True',
                reason: 'SucceededGetScale',
                message: "the HPA controller was able to get the target's current scale",
              },
              {
                type: 'ScalingActive',
                status: 'False',
                reason: 'FailedGetResourceMetric',
                message:
                  'the HPA was unable to compute the replica count: failed to get cpu utilization: missing request for cpu in container storefront of Pod storefront-7d4b9c',
              },
            ]),
          },
        },
      },
    ],
    answer: {
      findings: [
        {
          object: deployment('storefront'),
          modes: [77],
          or: [{ object: 'HorizontalPodAutoscaler books/storefront', modes: [77] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'storefront-healthy-scale-up',
    description: 'The HPA just added two storefront replicas. One payments pod failed a single probe and recovered.',
    minutes: 2,
    changes: [{ target: deployment('storefront'), patch: { spec: { replicas: 6 } } }],
    pods: [
      {
        target: deployment('payments'),
        limit: 1,
        behavior: runningPod({
          since: 12900,
          events: [
            {
              reason: 'Unhealthy',
              message: 'Readiness probe failed: dial tcp {ip}:9090: i/o timeout',
              count: 1,
              minutesAgo: 9,
            },
          ],
        }),
      },
    ],
    answer: { findings: [], healthy: true },
  },
];
