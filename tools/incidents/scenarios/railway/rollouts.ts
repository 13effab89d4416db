import { tracedCall, workloadMetrics } from '../../applications/railway/traffic.ts';
import {
  containerConfigError,
  crashLoop,
  imagePullError,
  readinessFailure,
  restartedByProbe,
  runningPod,
} from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, restart, setEnv, setImage } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const registry = 'registry.rail.example';
const spring = '2026-05-20T07:38:04.310Z  INFO 1 --- [booking] [           main]';

/** Incomplete rollouts, in most of which the old pods keep serving traffic. */
export const railwayRollouts: readonly Scenario[] = [
  {
    slug: 'booking-rollout-exceeds-quota',
    description: 'The booking rollout stalls because only one new 6Gi pod fits in the ResourceQuota.',
    minutes: 30,
    changes: [
      patchContainer(deployment('ticketing/booking'), {
        image: `${registry}/ticketing/booking:8.11.4`,
        resources: { limits: { memory: '6Gi' }, requests: { memory: '6Gi' } },
      }),
    ],
    pods: [{ target: deployment('ticketing/booking'), select: 'new', behavior: runningPod({ since: 29 }) }],
    answer: {
      findings: [
        {
          object: deployment('ticketing/booking'),
          modes: [61, 50],
          or: [{ object: 'ResourceQuota ticketing/team', modes: [61] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'orphaned-signature-webhook',
    description: 'The signature verifier was removed, but its webhook remains and blocks pod creation in ticketing.',
    minutes: 22,
    changes: [
      {
        create: buildManifest('Service front/signatures', {
          spec: { selector: { app: 'signatures' }, ports: [{ port: 443, targetPort: 8443 }] },
        }),
      },
      {
        create: buildManifest('ValidatingWebhookConfiguration image-signatures', {
          webhooks: [
            {
              name: 'pods.signatures.rail.example',
              admissionReviewVersions: ['v1'],
              sideEffects: 'None',
              failurePolicy: 'Fail',
              timeoutSeconds: 5,
              clientConfig: { service: { namespace: 'front', name: 'signatures', path: '/verify', port: 443 } },
              namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ticketing' } },
              rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
            },
          ],
        }),
      },
      { settle: true },
      restart(deployment('ticketing/seats')),
    ],
    answer: {
      findings: [
        {
          object: 'ValidatingWebhookConfiguration image-signatures',
          modes: [68],
          or: [{ object: 'Service front/signatures', modes: [68, 37] }],
        },
      ],
      affected: [deployment('ticketing/seats')],
      healthy: false,
    },
  },
  {
    slug: 'broker-deprecated-env-var',
    description: 'The RabbitMQ rollout stalls because the first updated pod rejects a deprecated environment variable.',
    minutes: 26,
    changes: [setEnv('StatefulSet stores/broker', { RABBITMQ_VM_MEMORY_HIGH_WATERMARK: '0.7' })],
    pods: [
      {
        target: 'StatefulSet stores/broker',
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'error: RABBITMQ_VM_MEMORY_HIGH_WATERMARK is set but deprecated',
            'error: deprecated environment variables detected',
            '',
            'Please use a configuration file instead; visit https://www.rabbitmq.com/configure.html to learn more',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: 'StatefulSet stores/broker', modes: [53, 3] }], healthy: false },
  },
  {
    slug: 'booking-liveness-during-startup',
    description:
      'Release 8.13 of booking needs two minutes to start, but its liveness probe kills it after 90 seconds.',
    changes: [setImage(deployment('ticketing/booking'), `${registry}/ticketing/booking:8.13.0`)],
    pods: [
      {
        target: deployment('ticketing/booking'),
        select: 'new',
        behavior: restartedByProbe(
          'Liveness',
          'Get "http://{ip}:8080/livez": dial tcp {ip}:8080: connect: connection refused',
          {
            log: [
              `${spring} ch.rail.booking.BookingApplication       : Starting BookingApplication v8.13.0 using Java 21.0.7 with PID 1`,
              `${spring} ch.rail.booking.tariff.TariffPreload     : read 41000 of 118000 tariffs`,
            ],
            previousLog: [`${spring} ch.rail.booking.tariff.TariffPreload     : read 84000 of 118000 tariffs`],
          },
        ),
      },
    ],
    answer: { findings: [{ object: deployment('ticketing/booking'), modes: [8, 10] }], healthy: false },
  },
  {
    slug: 'announcer-scheduler-missing',
    description: 'The announcer manifest specifies a scheduler that exists only in another cluster.',
    changes: [patchPodSpec(deployment('fleet/announcer'), { schedulerName: 'bin-packing-scheduler' })],
    answer: { findings: [{ object: deployment('fleet/announcer'), modes: [98] }], healthy: false },
  },
  {
    slug: 'missing-key-and-pull-denied',
    description:
      'Two independent faults: positions references a missing ConfigMap key, and the payment image pull is denied.',
    changes: [
      { create: buildManifest('ConfigMap fleet/lines', { data: { 'lines.json': '["IC1","IC5","IR36"]' } }) },
      patchContainer(deployment('fleet/positions'), {
        env: [{ name: 'LINES', valueFrom: { configMapKeyRef: { name: 'lines', key: 'lines' } } }],
      }),
      setImage(deployment('ticketing/payment'), `${registry}/finance/payment:5.3.0`),
    ],
    pods: [
      {
        target: deployment('fleet/positions'),
        select: 'new',
        behavior: containerConfigError("couldn't find key lines in ConfigMap fleet/lines"),
      },
      { target: deployment('ticketing/payment'), select: 'new', behavior: imagePullError('denied') },
    ],
    answer: {
      findings: [
        {
          object: deployment('fleet/positions'),
          modes: [19],
          or: [{ object: 'ConfigMap fleet/lines', modes: [19] }],
        },
        { object: deployment('ticketing/payment'), modes: [12, 11] },
      ],
      healthy: false,
    },
  },
  {
    slug: 'timetable-stalled-pods-forbidden',
    description: 'The new timetable pods never become ready. The reader cannot list pods or events.',
    minutes: 45,
    changes: [setImage(deployment('fleet/timetable'), `${registry}/fleet/timetable:26.6.0`)],
    pods: [
      {
        target: deployment('fleet/timetable'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 503'),
      },
    ],
    refused: { Pod: 'forbidden', Event: 'forbidden' },
    answer: {
      findings: [{ object: deployment('fleet/timetable'), modes: [49, 114] }],
      healthy: false,
      evidenceGaps: ['Pod', 'pod'],
    },
  },
  {
    slug: 'documents-multi-attach',
    description: 'The documents pod moved to another node, but its volume is still attached to the previous one.',
    changes: [restart(deployment('ticketing/documents'))],
    pods: [
      {
        target: deployment('ticketing/documents'),
        select: 'new',
        behavior: {
          phase: 'Pending',
          ready: false,
          neverStarted: true,
          state: { waiting: 'ContainerCreating' },
          events: [
            {
              reason: 'FailedAttachVolume',
              message:
                'Multi-Attach error for volume "pvc-836f9125-1f50-4c08-a088-d6874d7c0cd3" Volume is already exclusively attached to one node and can\'t be attached to another',
              source: 'attachdetach-controller',
            },
          ],
        },
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: 9 * 1440,
          log: [
            '2026-05-20T07:39:17.611Z  WARN 1 --- [booking] [   ticket-mail-2] ch.rail.booking.documents.PrintTicket   : 81Q4-77 not printed, trying again in PT2M: I/O error on POST request for "http://documents.ticketing.svc/v1/tickets/81Q4-77/pdf": Connect to http://documents.ticketing.svc:80 [documents.ticketing.svc/10.96.44.19] failed: Connection refused',
          ],
        }),
      },
    ],
    metrics: workloadMetrics('ticketing/documents', { rps: null, p90: null, success: null, cpu: null, memory: null }),
    calls: [tracedCall('booking', 'ticketing/documents', { errorPercent: 100, p90Milliseconds: 1 })],
    answer: {
      findings: [
        {
          object: deployment('ticketing/documents'),
          modes: [72],
          or: [{ object: 'PersistentVolumeClaim ticketing/documents-archive', modes: [72] }],
        },
      ],
      affected: [deployment('ticketing/booking')],
      healthy: false,
    },
  },
];
