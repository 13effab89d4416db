import { runningPod, startingPod } from '../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ app: name, 'part-of': 'ledger', env: 'prod' }),
  selector: (name) => ({ app: name, env: 'prod' }),
});
const [apps, data] = ['ledger', 'ledger-data'];
const image = (name: string, tag: string): string => `harbor.bank.example/ledger/${name}:${tag}`;
const password = (name: string) => ({ secretKeyRef: { name, key: 'password' } });
const database = {
  DB_HOST: `postgres.${data}.svc.cluster.local`,
  DB_PORT: '5432',
  DB_USER: 'ledger',
  DB_PASSWORD: password('ledger-db'),
};
const broker = { KAFKA_BROKERS: `kafka.${data}.svc.cluster.local:9092` };
const rabbit = { AMQP_URL: `amqp://rabbitmq.${data}.svc.cluster.local:5672` };

/**
 * A banking ledger (Go and .NET, Kustomize labels). Databases and queues run as StatefulSets in a separate namespace.
 */
export const ledger: Application = {
  name: 'ledger',
  at: '2026-05-28T22:15:00Z',
  nodes: [
    { name: 'master-0', taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] },
    ...['node-0', 'node-1', 'node-2', 'node-3'].map((name, index) => ({
      name,
      zone: index % 2 === 0 ? 'eu-1' : 'eu-2',
    })),
  ],
  defaultLog: [
    'info: Ledger.Host[0] Now listening on: http://[::]:8080',
    'warn: Ledger.Retry[3] attempt 1 failed, trying again: The operation has timed out.',
    'info: Ledger.Retry[4] attempt 2 succeeded',
  ],
  objects: [
    ...systemComponents({ class: 'ceph-rbd', driver: 'rbd.csi.ceph.com' }),
    buildManifest(`Namespace ${apps}`),
    buildManifest(`Namespace ${data}`),
    buildManifest(`PersistentVolume archive-2024`, {
      spec: {
        capacity: { storage: '500Gi' },
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        storageClassName: 'ceph-rbd',
        claimRef: { namespace: 'archive', name: 'year-2024', uid: '22222222-3333-4444-8555-666666666666' },
        csi: { driver: 'rbd.csi.ceph.com', volumeHandle: 'csi-vol-2024' },
      },
    }),
    buildManifest(`ConfigMap ${data}/postgres-config`, {
      data: { 'postgresql.conf': 'max_connections = 200\nshared_buffers = 1GB\n' },
    }),
    ...[
      {
        name: 'postgres',
        tag: 'docker.io/library/postgres:16.8',
        port: 5432,
        path: '/var/lib/postgresql/data',
        replicas: 2,
        size: '200Gi',
      },
      {
        name: 'kafka',
        tag: 'docker.io/apache/kafka:3.9.0',
        port: 9092,
        path: '/var/lib/kafka',
        replicas: 3,
        size: '100Gi',
      },
      {
        name: 'rabbitmq',
        tag: 'docker.io/library/rabbitmq:4.0',
        port: 5672,
        path: '/var/lib/rabbitmq',
        replicas: 1,
        size: '10Gi',
      },
    ].flatMap(({ name, tag, port, path, replicas, size }) =>
      component({
        kind: 'StatefulSet',
        namespace: data,
        name,
        image: tag,
        port,
        portName: 'client',
        replicas,
        readiness: 'tcp',
        memory: '1Gi',
        disk: { name: 'data', path, size, class: 'ceph-rbd' },
      }),
    ),
    ...component({
      namespace: data,
      name: 'redis',
      image: 'docker.io/library/redis:7.2',
      port: 6379,
      portName: 'client',
      readiness: 'tcp',
    }),
    ...[
      { name: 'accounts', replicas: 3, env: { ...database, ...broker } },
      { name: 'postings', replicas: 3, env: { ...database, ...broker } },
      { name: 'balances', replicas: 2, env: { ...database, REDIS_ADDR: `redis.${data}:6379` } },
      { name: 'statements', replicas: 1, env: { ...database, ...rabbit } },
      { name: 'payments-in', replicas: 2, env: { ...broker, POSTINGS_URL: 'http://postings' } },
      { name: 'teller', replicas: 2, env: { ACCOUNTS_URL: 'http://accounts', BALANCES_URL: 'http://balances' } },
    ].flatMap(({ name, replicas, env }, index) =>
      component({
        namespace: apps,
        name,
        image: image(name, `4.${index}.2`),
        replicas,
        env,
        memory: '256Mi',
        readiness: '/health/ready',
      }),
    ),
    buildManifest(`PersistentVolumeClaim ${apps}/exports`, {
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'ceph-rbd',
        resources: { requests: { storage: '20Gi' } },
      },
    }),
    ...component({
      namespace: apps,
      name: 'exporter',
      image: image('exporter', '2.0.1'),
      port: 0,
      container: { volumeMounts: [{ name: 'exports', mountPath: '/exports' }] },
      pod: { volumes: [{ name: 'exports', persistentVolumeClaim: { claimName: 'exports' } }] },
    }),
    buildManifest(`Service ${apps}/swift-gateway`, {
      spec: { type: 'ExternalName', externalName: 'swift.bank.example' },
    }),
  ],
  noise: {
    minutes: 1,
    changes: [
      {
        target: `Deployment ${apps}/teller`,
        patch: { spec: { template: { spec: { containers: [{ name: 'teller', image: image('teller', '4.6.0') }] } } } },
      },
    ],
    pods: [
      { target: `Deployment ${apps}/teller`, select: 'new', behavior: startingPod },
      {
        target: `StatefulSet ${data}/kafka`,
        limit: 1,
        behavior: runningPod({
          restarts: 1,
          since: 7000,
          lastTermination: { exitCode: 143, reason: 'Error', minutesAgo: 7001, ranMinutes: 3000 },
        }),
      },
    ],
    events: [
      {
        target: `PersistentVolumeClaim ${data}/data-postgres-0`,
        type: 'Normal',
        reason: 'WaitForFirstConsumer',
        message: 'waiting for first consumer to be created before binding',
        source: 'persistentvolume-controller',
        minutesAgo: 55,
      },
      {
        target: `Pod ${apps}/statements-6d9f7c-old22`,
        reason: 'Unhealthy',
        message: 'Readiness probe failed: HTTP probe failed with statuscode: 503',
        count: 9,
        since: 52,
        minutesAgo: 47,
      },
    ],
  },
};
