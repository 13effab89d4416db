import type { TraceEdge } from '../../../src/contracts/diagnosis/signals.ts';
import { runningPod, startingPod } from '../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

/** Logs of the healthy workloads, in each runtime's format and including harmless warnings. */
const baselineLogs: Readonly<Record<string, readonly string[]>> = {
  'Deployment meet/web': [
    '{"level":30,"time":1779266310114,"pid":1,"msg":"GET /r/kfw-29 200","ms":14}',
    '{"level":40,"time":1779266312871,"pid":1,"msg":"request aborted by client","url":"/r/kfw-29"}',
  ],
  'Deployment meet/signaling': [
    'ts=2026-05-20T08:38:30.114Z level=info msg="join" room=kfw-29 peers=4 took=11ms',
    'ts=2026-05-20T08:38:44.902Z level=warn msg="socket closed" code=1006 err="read: connection reset by peer" remote=198.51.100.7',
  ],
  'Deployment meet/rooms': [
    '08:38:30.110 request_id=GEx1 [info] POST /v6/rooms/kfw-29/join',
    '08:38:30.116 request_id=GEx1 [info] Sent 200 in 6ms',
  ],
  'Deployment meet/accounts': [
    'INFO:     10.244.1.9:41822 - "GET /v1/me HTTP/1.1" 200 OK',
    'INFO:     10.244.1.9:41830 - "POST /v1/login HTTP/1.1" 401 Unauthorized',
  ],
  'Deployment meet/presence': [
    '1:M 20 May 2026 08:36:02.114 * 10 changes in 300 seconds. Saving...',
    '1:M 20 May 2026 08:36:02.218 * Background saving terminated with success',
  ],
  'Deployment media/sfu': [
    '2026-05-20T08:38:31.004Z  INFO sfu::room: track published room=kfw-29 kind=video',
    '2026-05-20T08:38:39.551Z  WARN sfu::ice: consent expired, closing transport peer=p_81f',
  ],
  'StatefulSet media/recorder': ['I0520 08:38:12.114012       1 segment.cc:141] closed segment 4411 of kfw-29, 6.0 s'],
  'Deployment media/transcriber': [
    '{"event": "segment done", "room": "kfw-29", "seconds": 6.0, "level": "info", "timestamp": "2026-05-20T08:38:20Z"}',
  ],
  'Deployment records/reports': ['info: Reports.Http[3] GET /usage/2026-05-19 200 in 41 ms'],
  'StatefulSet records/room-db': [
    '2026-05-20 08:35:10.482 UTC [61] LOG:  checkpoint complete: wrote 412 buffers (2.5%); 0 WAL file(s) added, 0 removed, 1 recycled',
  ],
  'StatefulSet records/broker': [
    "2026-05-20 08:31:02.114000+00:00 [info] <0.9211.0> connection 10.244.3.5:50122 -> 10.244.2.8:5672: user 'recorder' authenticated and granted access to vhost '/'",
  ],
};

const tracedCall = (
  from: string,
  to: string,
  namespace: string,
  callsPerSecond: number,
  p90Milliseconds: number,
): TraceEdge => ({
  from,
  to,
  namespace,
  callsPerSecond,
  errorPercent: 0.1,
  p90Milliseconds,
});
/** Traced calls between the healthy workloads. */
const baselineCalls: readonly TraceEdge[] = [
  tracedCall('web', 'accounts', 'meet', 31, 18),
  tracedCall('web', 'rooms', 'meet', 44, 22),
  tracedCall('web', 'signaling', 'meet', 12, 35),
  tracedCall('signaling', 'rooms', 'meet', 26, 21),
  tracedCall('signaling', 'presence', 'meet', 190, 2),
  tracedCall('rooms', 'presence', 'meet', 160, 2),
  tracedCall('rooms', 'room-db', 'records', 82, 6),
  tracedCall('rooms', 'broker', 'records', 24, 4),
  tracedCall('accounts', 'room-db', 'records', 40, 7),
  tracedCall('recorder', 'broker', 'records', 9, 4),
];

const component = createComponentBuilder({
  labels: (name) => ({ app: name, 'part-of': 'huddle' }),
  selector: (name) => ({ app: name }),
});
const registry = 'registry.huddle.example';
const secret = (name: string, key: string) => ({ secretKeyRef: { name, key } });
const broker = { BROKER_HOST: 'broker.records.svc', BROKER_PORT: '5672' };
const onMediaNodes = { nodeSelector: { pool: 'media' } };
const ports = (...numbers: number[]) => numbers.map((port) => ({ port, protocol: 'TCP' }));
const namespacePeer = (name: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});
const dnsEgressRule = {
  to: [namespacePeer('kube-system')],
  ports: [
    { port: 53, protocol: 'UDP' },
    { port: 53, protocol: 'TCP' },
  ],
};
/** Allows egress within the namespace, to the broker and to external participants. */
const mediaEgressRules = [
  { to: [{ podSelector: {} }] },
  { to: [namespacePeer('records')], ports: ports(5672) },
  { to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] },
];
/** The egress rules of the media namespace, excluding DNS. */
export const egressRulesWithoutDns = mediaEgressRules;

/**
 * A video conferencing service with namespaces for meetings, media and storage. Each team uses a different language.
 */
export const huddle: Application = {
  name: 'huddle',
  at: '2026-05-20T08:40:00Z',
  nodes: [
    {
      name: 'cp-1',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      unschedulable: true,
    },
    { name: 'app-1', zone: 'a', labels: { pool: 'app' } },
    { name: 'app-2', zone: 'b', labels: { pool: 'app' } },
    { name: 'media-1', zone: 'a', labels: { pool: 'media' } },
    { name: 'media-2', zone: 'b', labels: { pool: 'media' } },
  ],
  defaultLog: ['ready'],
  objects: [
    ...systemComponents({ class: 'standard-rwo', driver: 'pd.csi.storage.gke.io' }),
    buildManifest('Namespace meet'),
    buildManifest('Namespace media'),
    buildManifest('Namespace records'),
    buildManifest('IngressClass nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    buildManifest('ResourceQuota meet/team', { spec: { hard: { pods: '16' } } }),
    ...component({
      namespace: 'meet',
      name: 'web',
      image: `${registry}/web:9.1.3`,
      port: 3000,
      replicas: 3,
      memory: '256Mi',
      env: { ROOMS_URL: 'http://rooms', ACCOUNTS_URL: 'http://accounts', SIGNALING_URL: 'http://signaling' },
    }),
    ...component({
      namespace: 'meet',
      name: 'signaling',
      image: `${registry}/signaling:4.7.2`,
      replicas: 3,
      env: { ROOMS_URL: 'http://rooms', PRESENCE_ADDR: 'presence:6379' },
    }),
    ...component({
      namespace: 'meet',
      name: 'rooms',
      image: `${registry}/rooms:2.14.0`,
      port: 4000,
      replicas: 2,
      memory: '512Mi',
      env: {
        ...broker,
        DATABASE_URL: 'ecto://rooms@room-db.records.svc:5432/rooms',
        DATABASE_PASSWORD: secret('rooms-db', 'password'),
        REDIS_URL: 'redis://presence:6379/0',
      },
    }),
    ...component({
      namespace: 'meet',
      name: 'accounts',
      image: `${registry}/accounts:1.52.0`,
      port: 8000,
      replicas: 2,
      memory: '384Mi',
      env: { PGHOST: 'room-db.records.svc', PGUSER: 'accounts', PGPASSWORD: secret('accounts-db', 'password') },
    }),
    ...component({
      namespace: 'meet',
      name: 'presence',
      image: `${registry}/base/redis:7.4.2`,
      port: 6379,
      portName: 'redis',
      readiness: 'tcp',
      container: { args: ['--dir', '/var/lib/redis', '--save', '300', '10'] },
    }),
    ...component({
      namespace: 'media',
      name: 'sfu',
      image: `${registry}/sfu:0.31.4`,
      port: 7880,
      replicas: 2,
      cpu: '1',
      memory: '1Gi',
      env: { ...broker, TURN_URI: 'turn:turn:3478?transport=tcp' },
      pod: onMediaNodes,
    }),
    ...component({
      namespace: 'media',
      name: 'turn',
      image: 'docker.io/coturn/coturn:4.6.3',
      port: 3478,
      portName: 'turn',
      replicas: 2,
      readiness: 'tcp',
      pod: onMediaNodes,
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: 'media',
      name: 'recorder',
      image: `${registry}/recorder:3.8.1`,
      port: 9100,
      replicas: 2,
      memory: '1Gi',
      env: { ...broker, BROKER_USER: 'recorder', BROKER_PASSWORD: secret('broker-recorder', 'password') },
      disk: { name: 'spool', path: '/spool', size: '100Gi', class: 'standard-rwo' },
      pod: onMediaNodes,
    }),
    ...component({
      namespace: 'media',
      name: 'transcriber',
      image: `${registry}/transcriber:0.9.6`,
      port: 0,
      cpu: '2',
      memory: '4Gi',
      env: broker,
      pod: onMediaNodes,
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: 'records',
      name: 'room-db',
      image: 'docker.io/library/postgres:16.8',
      port: 5432,
      portName: 'postgres',
      readiness: 'tcp',
      memory: '4Gi',
      disk: { name: 'data', path: '/var/lib/postgresql/data', size: '200Gi', class: 'standard-rwo' },
      container: {
        args: ['-c', 'ssl=on', '-c', 'ssl_cert_file=/tls/tls.crt', '-c', 'ssl_key_file=/tls/tls.key'],
        volumeMounts: [
          { name: 'data', mountPath: '/var/lib/postgresql/data' },
          { name: 'tls', mountPath: '/tls' },
        ],
      },
      pod: { volumes: [{ name: 'tls', secret: { secretName: 'room-db-tls' } }] },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: 'records',
      name: 'broker',
      image: 'docker.io/library/rabbitmq:4.0.7',
      port: 5672,
      portName: 'amqp',
      readiness: 'tcp',
      memory: '2Gi',
      disk: { name: 'data', path: '/var/lib/rabbitmq', size: '20Gi', class: 'standard-rwo' },
    }),
    ...component({
      namespace: 'records',
      name: 'reports',
      image: `${registry}/reports:6.0.2`,
      memory: '512Mi',
      env: { DB_HOST: 'room-db', DB_USER: 'reports', DB_PASSWORD: secret('reports-db', 'password') },
    }),
    buildManifest('CronJob records/usage-rollup', {
      spec: {
        schedule: '10 2 * * *',
        concurrencyPolicy: 'Forbid',
        jobTemplate: {
          spec: {
            template: {
              spec: {
                restartPolicy: 'Never',
                containers: [{ name: 'rollup', image: `${registry}/reports:6.0.2`, args: ['rollup', '--yesterday'] }],
              },
            },
          },
        },
      },
    }),
    buildManifest('NetworkPolicy records/clients', {
      spec: {
        podSelector: {},
        policyTypes: ['Ingress'],
        ingress: [
          {
            from: [namespacePeer('meet'), namespacePeer('media'), namespacePeer('records')],
            ports: ports(5432, 5672, 8080),
          },
        ],
      },
    }),
    buildManifest('NetworkPolicy media/egress', {
      spec: { podSelector: {}, policyTypes: ['Egress'], egress: [dnsEgressRule, ...mediaEgressRules] },
    }),
    buildManifest('PodDisruptionBudget meet/signaling', {
      spec: { minAvailable: 2, selector: { matchLabels: { app: 'signaling' } } },
    }),
    buildManifest('Ingress meet/meet', {
      spec: {
        ingressClassName: 'nginx',
        tls: [{ hosts: ['meet.example'], secretName: 'meet-tls' }],
        rules: [
          {
            host: 'meet.example',
            http: {
              paths: [
                {
                  path: '/ws',
                  pathType: 'Prefix',
                  backend: { service: { name: 'signaling', port: { name: 'http' } } },
                },
                { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { name: 'http' } } } },
              ],
            },
          },
        ],
      },
    }),
    buildManifest('HorizontalPodAutoscaler meet/signaling', {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'signaling' },
        minReplicas: 3,
        maxReplicas: 12,
        metrics: [
          {
            type: 'Pods',
            pods: { metric: { name: 'open_sockets' }, target: { type: 'AverageValue', averageValue: '2k' } },
          },
        ],
      },
    }),
  ],
  noise: {
    minutes: 1,
    changes: [
      {
        target: 'Deployment media/turn',
        patch: {
          spec: { template: { spec: { containers: [{ name: 'turn', image: 'docker.io/coturn/coturn:4.7.0' }] } } },
        },
      },
    ],
    pods: [
      { target: 'Deployment media/turn', select: 'new', behavior: startingPod },
      ...Object.entries(baselineLogs).map(([ref, log]) => ({
        target: ref,
        behavior: runningPod({ since: 12900, log }),
      })),
    ],
    calls: baselineCalls,
    overrides: [
      { target: 'Ingress meet/meet', patch: { status: { loadBalancer: { ingress: [{ ip: '203.0.113.41' }] } } } },
      { target: 'HorizontalPodAutoscaler meet/signaling', patch: { status: signalingHpaStatus(3, '1412') } },
      {
        target: 'CronJob records/usage-rollup',
        patch: { status: { lastScheduleTime: '2026-05-20T02:10:00Z', lastSuccessfulTime: '2026-05-20T02:16:41Z' } },
      },
    ],
  },
};

/** Builds a healthy HorizontalPodAutoscaler status for the signaling Deployment. */
export function signalingHpaStatus(replicas: number, socketsPerPod: string, desiredReplicas = replicas) {
  const condition = (type: string, status: string, reason: string, message: string) => ({
    type,
    status,
    reason,
    message,
    lastTransitionTime: '2026-05-14T09:00:00Z',
  });
  return {
    currentReplicas: replicas,
    desiredReplicas,
    currentMetrics: [
      { type: 'Pods', pods: { metric: { name: 'open_sockets' }, current: { averageValue: socketsPerPod } } },
    ],
    conditions: [
      condition('AbleToScale', 'True', 'ReadyForNewScale', 'recommended size matches current size'),
      condition(
        'ScalingActive',
        'True',
        'ValidMetricFound',
        'the HPA was able to successfully calculate a replica count from pods metric open_sockets',
      ),
      condition('ScalingLimited', 'False', 'DesiredWithinRange', 'the desired count is within the acceptable range'),
    ],
  };
}
