import { buildJob, daten, praxis, registry } from '../../applications/clinic.ts';
import { evicted, failedPod, runningPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { restart, scale } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ${praxis}/${name}`;
const webhookLabels = { 'app.kubernetes.io/name': 'signaturen' };

/** Node, admission webhook and batch scenarios. */
export const clinicInfrastructure: readonly Scenario[] = [
  {
    slug: 'signature-webhook-scaled-to-zero',
    description: 'The signature webhook was scaled to zero during maintenance and blocks pod creation.',
    changes: [
      {
        create: buildManifest(`Deployment ${daten}/signaturen`, {
          spec: {
            replicas: 0,
            selector: { matchLabels: webhookLabels },
            template: {
              metadata: { labels: webhookLabels },
              spec: {
                containers: [
                  { name: 'webhook', image: `${registry}/signaturen:1.4`, ports: [{ containerPort: 8443 }] },
                ],
              },
            },
          },
        }),
      },
      {
        create: buildManifest(`Service ${daten}/signaturen`, {
          spec: { selector: webhookLabels, ports: [{ port: 443, targetPort: 8443 }] },
        }),
      },
      {
        create: buildManifest('ValidatingWebhookConfiguration signaturen', {
          webhooks: [
            {
              name: 'pods.signaturen.klinikum.example',
              admissionReviewVersions: ['v1'],
              sideEffects: 'None',
              failurePolicy: 'Fail',
              timeoutSeconds: 5,
              clientConfig: { service: { namespace: daten, name: 'signaturen', path: '/pods' } },
              namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': praxis } },
              rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
            },
          ],
        }),
      },
      restart(deployment('portal')),
    ],
    answer: {
      findings: [
        {
          object: `Deployment ${daten}/signaturen`,
          modes: [68, 95],
          or: [{ object: 'ValidatingWebhookConfiguration signaturen', modes: [68] }],
        },
      ],
      affected: [deployment('portal')],
      healthy: false,
    },
  },
  {
    slug: 'export-job-auth-failure',
    description: 'A manual export Job failed because the SFTP server no longer accepts its key.',
    changes: [{ create: buildJob('kassenexport-nachholen') }],
    pods: [
      {
        target: `Job ${praxis}/kassenexport-nachholen`,
        select: 'new',
        behavior: failedPod({
          exitCode: 1,
          log: [
            '2026-01-19 08:01:02,118 INFO  [main] d.k.n.Kassenexport - 18 Dateien, Ziel sftp://annahme.kassen.example',
            '2026-01-19 08:01:03,941 ERROR [main] d.k.n.Kassenexport - Abbruch',
            'com.jcraft.jsch.JSchException: Auth fail',
            '\tat com.jcraft.jsch.Session.connect(Session.java:519)',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: `Job ${praxis}/kassenexport-nachholen`, modes: [81, 104] }],
      healthy: false,
    },
  },
  {
    slug: 'node-image-gc-fails',
    description: 'A node disk is full and no images can be deleted, so the kubelet evicts pods.',
    exclusive: true,
    changes: [
      {
        target: 'Node kis-wrk-2',
        status: {
          conditions: [
            {
              type: 'DiskPressure',
              status: 'True',
              reason: 'KubeletHasDiskPressure',
              message: 'kubelet has disk pressure',
              lastTransitionTime: '2026-01-19T07:53:10Z',
            },
          ],
        },
      },
    ],
    pods: [
      {
        target: deployment('portal'),
        limit: 1,
        behavior: evicted(
          'The node was low on resource: ephemeral-storage. Threshold quantity: 10630351461, available: 8911Mi. Container portal was using 48Ki, request is 0, has larger consumption of ephemeral-storage. ',
        ),
      },
    ],
    events: [
      {
        target: 'Node kis-wrk-2',
        reason: 'FreeDiskSpaceFailed',
        message:
          'Failed to garbage collect required amount of images. Attempted to free 9126805504 bytes, but only found 0 bytes eligible to free.',
        count: 4,
        since: 17,
      },
      {
        target: 'Node kis-wrk-2',
        reason: 'EvictionThresholdMet',
        message: 'Attempting to reclaim ephemeral-storage',
        count: 22,
        since: 16,
      },
    ],
    answer: { findings: [{ object: 'Node kis-wrk-2', modes: [58] }], affected: [deployment('portal')], healthy: false },
  },
  {
    slug: 'clinic-healthy-traffic-peak',
    description: 'The cluster is healthy at peak traffic, although terminbuch logs many input validation errors.',
    minutes: 25,
    changes: [scale(deployment('terminbuch'), 3)],
    pods: [
      {
        target: deployment('terminbuch'),
        behavior: runningPod({
          since: 24,
          log: [
            '2026-01-19 08:08:02,114 ERROR [http-nio-8080-exec-7] d.k.k.Eingabe - Versichertennummer ungültig',
            'de.klinikum.kis.EingabeException: Prüfziffer falsch',
            '\tat de.klinikum.kis.Eingabe.pruefe(Eingabe.java:212)',
            '2026-01-19 08:09:55,310 INFO  [http-nio-8080-exec-1] d.k.k.Kalender - 388 Termine heute',
          ],
        }),
      },
    ],
    answer: { findings: [], healthy: true },
  },
];
