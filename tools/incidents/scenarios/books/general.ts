import {
  containerConfigError,
  crashLoop,
  imagePullError,
  runningPod,
  startError,
  startingPod,
} from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, setEnv, setImage, setMemory } from '../helpers.ts';

const deployment = (name: string): string => `Deployment books/${name}`;

/** Configuration errors and healthy cases for the bookstore. */
export const booksScenarios: readonly Scenario[] = [
  {
    slug: 'orders-env-var-missing',
    description: 'A chart cleanup removed DATABASE_URL from orders.',
    changes: [setEnv(deployment('orders'), { DATABASE_URL: null })],
    pods: [
      {
        target: deployment('orders'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'INFO 1 --- [main] c.p.orders.Application : Starting Application v1.19.4',
            'ERROR 1 --- [main] o.s.boot.SpringApplication : Application run failed',
            'java.lang.IllegalArgumentException: Could not resolve placeholder \'DATABASE_URL\' in value "${DATABASE_URL}"',
            '\tat org.springframework.util.PropertyPlaceholderHelper.parseStringValue(PropertyPlaceholderHelper.java:180)',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('orders'), modes: [3], container: 'orders' }], healthy: false },
  },
  {
    slug: 'storefront-config-map-renamed',
    description: 'The storefront pod template references a missing ConfigMap.',
    changes: [
      patchContainer(deployment('storefront'), { envFrom: [{ configMapRef: { name: 'storefront-settings' } }] }),
    ],
    pods: [
      {
        target: deployment('storefront'),
        select: 'new',
        behavior: containerConfigError('configmap "storefront-settings" not found'),
      },
    ],
    answer: { findings: [{ object: deployment('storefront'), modes: [17] }], healthy: false },
  },
  {
    slug: 'payments-secret-key-renamed',
    description: 'The payments pod template references a missing Secret key.',
    changes: [
      patchContainer(deployment('payments'), {
        env: [{ name: 'PROVIDER_KEY', valueFrom: { secretKeyRef: { name: 'payments-provider', key: 'api-key' } } }],
      }),
    ],
    pods: [
      {
        target: deployment('payments'),
        select: 'new',
        behavior: containerConfigError("couldn't find key api-key in Secret {namespace}/payments-provider"),
      },
    ],
    answer: { findings: [{ object: deployment('payments'), modes: [19] }], healthy: false },
  },
  {
    slug: 'wrong-command-and-missing-image',
    description: 'Two independent faults: search has an invalid command, and the mailer image does not exist.',
    changes: [
      patchContainer('StatefulSet books/search', { command: ['/usr/share/opensearch/bin/start.sh'] }),
      setImage(deployment('mailer'), 'ghcr.io/paperbound/mailer:3.33.0'),
    ],
    pods: [
      {
        target: 'StatefulSet books/search',
        select: 'new',
        behavior: startError(
          'exec: "/usr/share/opensearch/bin/start.sh": stat /usr/share/opensearch/bin/start.sh: no such file or directory',
        ),
      },
      { target: deployment('mailer'), select: 'new', behavior: imagePullError('absent') },
    ],
    answer: {
      findings: [
        { object: 'StatefulSet books/search', modes: [5] },
        { object: deployment('mailer'), modes: [11] },
      ],
      healthy: false,
    },
  },
  {
    slug: 'ingress-wrong-port-with-old-crashes',
    description: 'The Ingress backend port is wrong. Earlier mailer crashes are unrelated.',
    changes: [
      {
        target: 'Ingress books/shop',
        jsonPatch: [
          { op: 'replace', path: '/spec/rules/0/http/paths/1/backend/service/port', value: { number: 3000 } },
        ],
      },
    ],
    pods: [
      {
        target: deployment('mailer'),
        behavior: runningPod({
          restarts: 5,
          since: 310,
          lastTermination: { exitCode: 1, reason: 'Error', minutesAgo: 312, ranMinutes: 1 },
          previousLog: ['Errno::ECONNREFUSED: Connection refused - connect(2) for sessions:6379'],
        }),
      },
    ],
    answer: {
      findings: [{ object: 'Ingress books/shop', modes: [42] }],
      healthy: false,
      forbidden: [{ object: deployment('mailer'), reason: 'it recovered five hours ago' }],
    },
  },
  {
    slug: 'quota-blocks-rollout',
    description: 'The new storefront pods exceed a new ResourceQuota.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'ResourceQuota',
          metadata: { name: 'team', namespace: 'books' },
          spec: { hard: { 'limits.memory': '14Gi' } },
        },
      },
      setMemory(deployment('storefront'), '2Gi'),
    ],
    answer: {
      findings: [
        {
          object: deployment('storefront'),
          modes: [61, 50],
          or: [{ object: 'ResourceQuota books/team', modes: [61, 62] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'hpa-target-missing',
    description: 'The HPA references its Deployment by an old name and cannot scale it.',
    changes: [
      {
        target: 'HorizontalPodAutoscaler books/storefront',
        jsonPatch: [{ op: 'replace', path: '/spec/scaleTargetRef/name', value: 'web' }],
      },
    ],
    overrides: [
      {
        target: 'HorizontalPodAutoscaler books/storefront',
        patch: {
          status: {
            currentReplicas: 0,
            desiredReplicas: 0,
            conditions: [
              {
                type: 'AbleToScale',
                status: 'False',
                reason: 'FailedGetScale',
                message:
                  'the HPA controller was unable to get the target\'s current scale: deployments.apps "web" not found',
                lastTransitionTime: '2026-03-11T13:47:10Z',
              },
            ],
          },
        },
      },
    ],
    events: [
      {
        target: 'HorizontalPodAutoscaler books/storefront',
        reason: 'FailedGetScale',
        message: 'deployments.apps "web" not found',
        source: 'horizontal-pod-autoscaler',
        count: 70,
        since: 17,
      },
    ],
    answer: { findings: [{ object: 'HorizontalPodAutoscaler books/storefront', modes: [79] }], healthy: false },
  },
  {
    slug: 'books-healthy',
    description: 'The cluster is healthy.',
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'catalog-healthy-rollout',
    description: 'A catalog rollout is progressing normally, and its first pod is starting.',
    minutes: 1,
    changes: [setImage(deployment('catalog'), 'ghcr.io/paperbound/catalog:2.32.0')],
    pods: [{ target: deployment('catalog'), select: 'new', behavior: startingPod }],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'stalled-rollout-pods-forbidden',
    description: 'Pods cannot be read, so the failed rollout is visible only in the Deployment status.',
    changes: [setImage(deployment('storefront'), 'ghcr.io/paperbound/storefront:5.3.0')],
    pods: [{ target: deployment('storefront'), select: 'new', behavior: imagePullError('absent') }],
    refused: { Pod: 'forbidden', Event: 'forbidden' },
    answer: {
      findings: [{ object: deployment('storefront'), modes: [49, 11] }],
      healthy: false,
      evidenceGaps: ['Pod'],
    },
  },
  {
    slug: 'orders-service-account-missing',
    description: 'The orders ServiceAccount was deleted, so new pods cannot be created.',
    changes: [
      { remove: 'ServiceAccount books/orders' },
      setImage(deployment('orders'), 'ghcr.io/paperbound/orders:1.19.5'),
    ],
    answer: {
      findings: [
        { object: deployment('orders'), modes: [65], or: [{ object: 'ServiceAccount books/orders', modes: [65] }] },
      ],
      healthy: false,
    },
  },
];
