import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ svc: name, realm: 'eu1' }),
  selector: (name) => ({ svc: name }),
});
export const [edge, game, data] = ['edge', 'arena', 'arena-data'];
export const registry = 'ghcr.io/ninth-gate';

/** Renders the Envoy cluster configuration. `changed` overrides upstream addresses by route name. */
export const envoyConfig = (changed: Record<string, string> = {}): string => {
  const routes: Record<string, string> = {
    lobby: 'lobby.arena:4000',
    match: 'matchmaker.arena:8080',
    shop: 'shop.arena:3000',
    chat: 'chat.arena:4000',
    ...changed,
  };
  const lines = Object.entries(routes).flatMap(([path, upstream]) => {
    const [address, port] = upstream.split(':');
    return [
      `  - name: ${path}`,
      '    type: STRICT_DNS',
      `    load_assignment: {cluster_name: ${path}, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: ${address}.svc.cluster.local, port_value: ${port}}}}}]}]}`,
    ];
  });
  return ['static_resources:', '  clusters:', ...lines, ''].join('\n');
};
const secret = (name: string, key: string) => ({ secretKeyRef: { name, key } });
const onMatchNodes = {
  nodeSelector: { pool: 'matches' },
  tolerations: [{ key: 'dedicated', value: 'matches', effect: 'NoSchedule' }],
};
const redis = 'redis-sessions.arena-data:6379';
const nats = 'nats://nats.arena-data:4222';

/**
 * An online game (Elixir, Go, Rust, Node.js and C++ behind Envoy) on GKE, where control plane nodes are not visible.
 */
export const arena: Application = {
  name: 'arena',
  at: '2026-05-23T19:42:00Z',
  nodes: [
    ...['a1', 'b1', 'c1'].map((name) => ({
      name: `gke-eu1-core-${name}`,
      zone: `europe-west4-${name[0]}`,
      labels: { pool: 'core' },
    })),
    ...['a1', 'b1'].map((name) => ({
      name: `gke-eu1-matches-${name}`,
      zone: `europe-west4-${name[0]}`,
      labels: { pool: 'matches' },
      taints: [{ key: 'dedicated', value: 'matches', effect: 'NoSchedule' }],
      cpu: '16',
    })),
  ],
  defaultLog: [
    '19:38:11.402 [info] GET /internal/alive',
    '19:39:57.118 [warning] slow heartbeat from 3 clients, 812ms',
    '19:41:30.006 [info] 4211 sessions, 0 errors, 2 failed logins',
  ],
  objects: [
    ...systemComponents({ class: 'premium-rwo', driver: 'pd.csi.storage.gke.io' }),
    buildManifest('PersistentVolume pvc-0c1f7f2e-old-season', {
      spec: {
        capacity: { storage: '50Gi' },
        accessModes: ['ReadWriteOnce'],
        csi: { driver: 'pd.csi.storage.gke.io', volumeHandle: 'season-7' },
        persistentVolumeReclaimPolicy: 'Retain',
        storageClassName: 'premium-rwo',
        claimRef: { namespace: 'season-7', name: 'data-cockroach-0', uid: '0c1f7f2e-4d0a-4c55-9a5e-6f1f0b7a2d11' },
      },
    }),
    buildManifest(`Namespace ${edge}`),
    buildManifest(`Namespace ${game}`),
    buildManifest(`Namespace ${data}`),
    buildManifest(`ConfigMap ${edge}/front-door-envoy`, { data: { 'envoy.yaml': envoyConfig() } }),
    buildManifest(`ConfigMap ${data}/redis-sessions-conf`, {
      data: { 'redis.conf': 'maxmemory 400mb\nmaxmemory-policy allkeys-lru\nappendonly no\n' },
    }),
    buildManifest(`ConfigMap ${game}/region-map`, { data: { 'regions.json': '{"eu1":["ams","fra"]}' } }),
    buildManifest(`ServiceAccount ${game}/matchmaker`),
    buildManifest(`ResourceQuota ${game}/realm`, { spec: { hard: { pods: '60', 'requests.cpu': '40' } } }),
    buildManifest(`NetworkPolicy ${data}/from-the-game`, {
      spec: {
        podSelector: {},
        policyTypes: ['Ingress'],
        ingress: [
          { from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': game } } }] },
          { from: [{ podSelector: {} }] },
        ],
      },
    }),
    ...component({
      namespace: edge,
      name: 'front-door',
      image: 'docker.io/envoyproxy/envoy:v1.33.2',
      port: 10000,
      replicas: 2,
      readiness: '/ready',
      container: { volumeMounts: [{ name: 'config', mountPath: '/etc/envoy' }] },
      pod: { volumes: [{ name: 'config', configMap: { name: 'front-door-envoy' } }] },
    }),
    buildManifest(`Service ${edge}/front-door-public`, {
      spec: {
        type: 'LoadBalancer',
        selector: { svc: 'front-door' },
        ports: [{ name: 'https', port: 443, targetPort: 'http' }],
      },
    }),
    ...component({
      kind: 'DaemonSet',
      namespace: edge,
      name: 'logship',
      image: 'cr.fluentbit.io/fluent/fluent-bit:3.2.10',
      port: 0,
      pod: { tolerations: [{ operator: 'Exists' }] },
    }),
    ...component({
      namespace: game,
      name: 'lobby',
      image: `${registry}/lobby:26.5.1`,
      port: 4000,
      replicas: 3,
      service: 4000,
      memory: '384Mi',
      readiness: '/internal/alive',
      env: {
        DATABASE_HOST: 'cockroach.arena-data',
        REDIS_URL: `redis://${redis}`,
        MATCHMAKER: 'http://matchmaker:8080',
      },
    }),
    ...component({
      namespace: game,
      name: 'matchmaker',
      image: `${registry}/matchmaker:3.9.0`,
      replicas: 2,
      service: 8080,
      env: { REDIS_ADDR: redis, NATS_URL: nats },
      pod: { serviceAccountName: 'matchmaker' },
    }),
    ...component({
      namespace: game,
      name: 'match-server',
      image: `${registry}/match-server:1.44.2`,
      replicas: 3,
      cpu: '2',
      memory: '1Gi',
      service: false,
      env: { NATS_URL: nats, MAP_POOL: 'harbour,ruins' },
      container: {
        ports: [
          { name: 'game', containerPort: 7777, protocol: 'UDP' },
          { name: 'http', containerPort: 9000 },
        ],
      },
      pod: onMatchNodes,
    }),
    ...component({
      namespace: game,
      name: 'profiles',
      image: `${registry}/profiles:5.2.3`,
      replicas: 2,
      service: 8080,
      env: { DB_ADDR: 'cockroach.arena-data:26257', DB_PASSWORD: secret('cockroach-users', 'profiles') },
    }),
    ...component({
      namespace: game,
      name: 'inventory',
      image: `${registry}/inventory:4.11.6`,
      replicas: 2,
      port: 3000,
      service: 3000,
      env: { PROFILES_URL: 'http://profiles:8080' },
    }),
    ...component({
      namespace: game,
      name: 'shop',
      image: `${registry}/shop:4.11.6`,
      replicas: 2,
      port: 3000,
      service: 3000,
      env: {
        WALLET_URL: 'http://wallet:8080',
        INVENTORY_URL: 'http://inventory:3000',
        STRIPE_KEY: secret('shop-payments', 'stripe-key'),
      },
    }),
    ...component({
      namespace: game,
      name: 'wallet',
      image: `${registry}/wallet:2.7.4`,
      replicas: 2,
      service: 8080,
      env: { DB_ADDR: 'cockroach.arena-data:26257', DB_PASSWORD: secret('cockroach-users', 'wallet') },
    }),
    ...component({
      namespace: game,
      name: 'leaderboard',
      image: `${registry}/leaderboard:2.1.0`,
      service: 8080,
      env: { REDIS_ADDR: redis },
    }),
    ...component({
      namespace: game,
      name: 'chat',
      image: `${registry}/chat:26.4.0`,
      port: 4000,
      replicas: 2,
      service: 4000,
      env: { REDIS_URL: `redis://${redis}` },
    }),
    ...component({
      namespace: game,
      name: 'anticheat',
      image: `${registry}/anticheat:0.98`,
      port: 0,
      replicas: 2,
      env: { NATS_URL: nats },
      pod: { imagePullSecrets: [{ name: 'ghcr-robot' }] },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: data,
      name: 'redis-sessions',
      image: 'docker.io/library/redis:7.4.3',
      port: 6379,
      portName: 'redis',
      readiness: 'tcp',
      memory: '512Mi',
      container: {
        command: ['redis-server', '/conf/redis.conf'],
        volumeMounts: [{ name: 'conf', mountPath: '/conf' }],
      },
      pod: { volumes: [{ name: 'conf', configMap: { name: 'redis-sessions-conf' } }] },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: data,
      name: 'cockroach',
      image: 'docker.io/cockroachdb/cockroach:v24.3.11',
      port: 26257,
      portName: 'sql',
      readiness: 'tcp',
      replicas: 3,
      memory: '2Gi',
      disk: { name: 'data', path: '/cockroach/cockroach-data', size: '100Gi', class: 'premium-rwo' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: data,
      name: 'nats',
      image: 'docker.io/library/nats:2.11.3-alpine',
      port: 4222,
      portName: 'nats',
      readiness: 'tcp',
    }),
    buildManifest(`PodDisruptionBudget ${data}/cockroach`, {
      spec: { maxUnavailable: 1, selector: { matchLabels: { svc: 'cockroach' } } },
    }),
    buildManifest(`HorizontalPodAutoscaler ${game}/lobby`, {
      spec: {
        minReplicas: 3,
        maxReplicas: 12,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'lobby' },
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } } },
        ],
      },
    }),
    buildManifest(`CronJob ${game}/season-rollup`, {
      spec: {
        schedule: '15 4 * * *',
        jobTemplate: {
          spec: {
            template: {
              spec: {
                restartPolicy: 'OnFailure',
                containers: [
                  {
                    name: 'rollup',
                    image: `${registry}/leaderboard:2.1.0`,
                    args: ['rollup'],
                    resources: { requests: { cpu: '500m', memory: '256Mi' } },
                  },
                ],
              },
            },
          },
        },
      },
    }),
  ],
  noise: {
    pods: [
      {
        target: `Deployment ${game}/chat`,
        limit: 1,
        behavior: {
          ready: true,
          restarts: 3,
          state: { running: 7300 },
          lastState: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 7301, ranMinutes: 900 },
          log: [
            '19:40:02.771 [error] GenServer #PID<0.8812.0> terminating',
            '** (stop) {:shutdown, :client_gone}',
            '19:41:12.043 [info] JOINED room:guild:118 in 41µs',
          ],
        },
      },
      {
        target: `Deployment ${game}/profiles`,
        limit: 1,
        behavior: {
          ready: true,
          state: { running: 12900 },
          events: [
            {
              reason: 'Unhealthy',
              message:
                'Readiness probe failed: Get "http://{ip}:8080/healthz": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
              count: 2,
              since: 52,
              minutesAgo: 44,
            },
          ],
        },
      },
    ],
    overrides: [
      {
        target: `Service ${edge}/front-door-public`,
        patch: { status: { loadBalancer: { ingress: [{ ip: '198.51.100.40' }] } } },
      },
      {
        target: `CronJob ${game}/season-rollup`,
        patch: { status: { lastScheduleTime: '2026-05-23T04:15:00Z', lastSuccessfulTime: '2026-05-23T04:16:12Z' } },
      },
      { target: `HorizontalPodAutoscaler ${game}/lobby`, patch: { status: lobbyHpaStatus(3, 58) } },
    ],
    events: [
      {
        target: `Pod ${game}/match-server-6c9d-xk2vq`,
        reason: 'FailedScheduling',
        message:
          "0/5 nodes are available: 2 Insufficient cpu, 3 node(s) didn't match Pod's node affinity/selector. preemption: 0/5 nodes are available: 2 No preemption victims found for incoming pod, 3 Preemption is not helpful for scheduling.",
        source: 'default-scheduler',
        since: 55,
        minutesAgo: 54,
      },
      {
        target: `HorizontalPodAutoscaler ${game}/lobby`,
        reason: 'FailedGetResourceMetric',
        message: 'failed to get cpu utilization: did not receive metrics for targeted pods (pods might be unready)',
        source: 'horizontal-pod-autoscaler',
        since: 58,
        minutesAgo: 57,
      },
    ],
  },
};

/** Builds the lobby's HorizontalPodAutoscaler status for a replica count and CPU utilization in percent. */
export function lobbyHpaStatus(replicas: number, utilization: number, limited = false): Record<string, unknown> {
  const lastTransitionTime = '2026-05-23T16:02:00Z';
  return {
    currentReplicas: replicas,
    desiredReplicas: replicas,
    currentMetrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', current: { averageUtilization: utilization, averageValue: `${utilization / 2}m` } },
      },
    ],
    conditions: [
      {
        type: 'AbleToScale',
        status: 'True',
        reason: 'ReadyForNewScale',
        message: 'recommended size matches current size',
        lastTransitionTime,
      },
      {
        type: 'ScalingActive',
        status: 'True',
        reason: 'ValidMetricFound',
        message:
          'the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
        lastTransitionTime,
      },
      {
        type: 'ScalingLimited',
        status: limited ? 'True' : 'False',
        reason: limited ? 'TooManyReplicas' : 'DesiredWithinRange',
        message: limited
          ? 'the desired replica count is more than the maximum replica count'
          : 'the desired count is within the acceptable range',
        lastTransitionTime,
      },
    ],
  };
}
