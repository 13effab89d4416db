import { crashLoop, runningPod, volumeFailure } from '../../kubelet/behaviors.ts';
import type { Manifest, Scenario } from '../../scenario.ts';
import { patchPodSpec, restart } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ledger/${name}`;
const statefulSet = (name: string): string => `StatefulSet ledger-data/${name}`;
const errorLog = (logger: string, message: string): string[] => [`fail: Ledger.${logger}[0] ${message}`];
/** Builds a database StatefulSet with a volume claim template. */
function archive(changes: { class?: string; size?: string } = {}): Manifest {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'archive', namespace: 'ledger-data', labels: { app: 'archive' } },
    spec: {
      serviceName: 'archive',
      replicas: 1,
      selector: { matchLabels: { app: 'archive' } },
      template: {
        metadata: { labels: { app: 'archive' } },
        spec: {
          containers: [
            {
              name: 'archive',
              image: 'docker.io/library/postgres:16.8',
              volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
            },
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: {
            accessModes: ['ReadWriteOnce'],
            storageClassName: changes.class ?? 'ceph-rbd',
            resources: { requests: { storage: changes.size ?? '50Gi' } },
          },
        },
      ],
    },
  };
}

/** Volume provisioning, attachment and capacity failures. */
export const ledgerStorage: readonly Scenario[] = [
  {
    slug: 'archive-storage-class-missing',
    description: 'A new database requests a StorageClass that does not exist.',
    changes: [{ create: archive({ class: 'premium-ssd' }) }],
    events: [
      {
        target: 'PersistentVolumeClaim ledger-data/data-archive-0',
        reason: 'ProvisioningFailed',
        message: 'storageclass.storage.k8s.io "premium-ssd" not found',
        source: 'persistentvolume-controller',
        count: 68,
        since: 17,
      },
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim ledger-data/data-archive-0',
          modes: [70, 54],
          or: [{ object: statefulSet('archive'), modes: [70, 54] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'exporter-bound-to-the-wrong-zone',
    description: 'The exporter is pinned to zone eu-2, but its volume is in eu-1.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name: 'local-exports' },
          spec: {
            capacity: { storage: '20Gi' },
            accessModes: ['ReadWriteOnce'],
            storageClassName: 'manual',
            persistentVolumeReclaimPolicy: 'Retain',
            csi: { driver: 'rbd.csi.ceph.com', volumeHandle: 'csi-vol-exports' },
            nodeAffinity: {
              required: {
                nodeSelectorTerms: [
                  { matchExpressions: [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: ['eu-1'] }] },
                ],
              },
            },
          },
        },
      },
      {
        create: {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { name: 'exports-v2', namespace: 'ledger' },
          spec: {
            accessModes: ['ReadWriteOnce'],
            storageClassName: 'manual',
            volumeName: 'local-exports',
            resources: { requests: { storage: '20Gi' } },
          },
        },
      },
      { settle: true },
      {
        target: deployment('exporter'),
        patch: {
          spec: {
            strategy: { type: 'Recreate', rollingUpdate: null },
            template: {
              spec: {
                nodeSelector: { 'topology.kubernetes.io/zone': 'eu-2' },
                volumes: [{ name: 'exports', persistentVolumeClaim: { claimName: 'exports-v2' } }],
              },
            },
          },
        },
      },
    ],
    answer: { findings: [{ object: deployment('exporter'), modes: [34, 32] }], healthy: false },
  },
  {
    slug: 'exporter-multi-attach',
    description: 'The new exporter pod cannot attach a volume that the old pod still uses on another node.',
    changes: [restart(deployment('exporter'))],
    pods: [
      {
        target: deployment('exporter'),
        select: 'new',
        behavior: volumeFailure(
          'Multi-Attach error for volume "pvc-9f0c2f7e" Volume is already used by pod(s) on node node-1',
          'FailedAttachVolume',
        ),
      },
    ],
    answer: {
      findings: [
        {
          object: deployment('exporter'),
          modes: [72],
          or: [{ object: 'PersistentVolumeClaim ledger/exports', modes: [72] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'static-volume-is-too-small',
    description: 'A PVC requests more storage than the statically provisioned volume offers.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name: 'nfs-statements' },
          spec: {
            capacity: { storage: '5Gi' },
            accessModes: ['ReadWriteMany'],
            storageClassName: 'nfs',
            nfs: { server: '10.9.0.4', path: '/statements' },
          },
        },
      },
      {
        create: {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { name: 'statements', namespace: 'ledger' },
          spec: {
            accessModes: ['ReadWriteMany'],
            storageClassName: 'nfs',
            resources: { requests: { storage: '50Gi' } },
          },
        },
      },
      patchPodSpec(deployment('statements'), {
        volumes: [{ name: 'out', persistentVolumeClaim: { claimName: 'statements' } }],
      }),
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim ledger/statements',
          modes: [97, 70],
          or: [{ object: deployment('statements'), modes: [97, 70] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'postgres-disk-is-full',
    description: 'PostgreSQL crashes on a full volume, and its clients fail.',
    pods: [
      {
        target: statefulSet('postgres'),
        limit: 1,
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '2026-05-28 22:12:40.001 UTC [1] LOG:  starting PostgreSQL 16.8',
            '2026-05-28 22:12:40.120 UTC [27] PANIC:  could not write to file "pg_wal/xlogtemp.27": No space left on device',
            '2026-05-28 22:12:40.122 UTC [1] LOG:  startup process (PID 27) was terminated by signal 6: Aborted',
          ],
        }),
      },
      {
        target: deployment('balances'),
        behavior: runningPod({
          since: 12900,
          log: errorLog(
            'Balances',
            'Npgsql.NpgsqlException: Failed to connect to 10.72.9.4:5432 ---> Connection refused',
          ),
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim ledger-data/data-postgres-0',
          modes: [74],
          or: [{ object: statefulSet('postgres'), modes: [74] }],
        },
      ],
      affected: [deployment('balances')],
      healthy: false,
    },
  },
  {
    slug: 'pvc-quota-exhausted',
    description: 'The PVC quota is exhausted, so the new archive StatefulSet cannot create its pod.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'ResourceQuota',
          metadata: { name: 'disks', namespace: 'ledger-data' },
          spec: { hard: { persistentvolumeclaims: '6' } },
        },
      },
      { settle: true },
      { create: archive() },
    ],
    answer: {
      findings: [
        {
          object: statefulSet('archive'),
          modes: [111, 107, 61],
          or: [{ object: 'ResourceQuota ledger-data/disks', modes: [111, 107, 61, 62] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'rabbitmq-volume-permissions',
    description: 'RabbitMQ now runs as a user that cannot write to its volume.',
    changes: [patchPodSpec(statefulSet('rabbitmq'), { securityContext: { runAsUser: 10001, runAsNonRoot: true } })],
    pods: [
      {
        target: statefulSet('rabbitmq'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            "mkdir: cannot create directory '/var/lib/rabbitmq/mnesia': Permission denied",
            "chmod: changing permissions of '/var/lib/rabbitmq/.erlang.cookie': Operation not permitted",
          ],
        }),
      },
    ],
    answer: { findings: [{ object: statefulSet('rabbitmq'), modes: [113, 22] }], healthy: false },
  },
];
