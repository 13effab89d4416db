import { runningPod, startingPod } from '../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({
    'app.kubernetes.io/name': name,
    'app.kubernetes.io/instance': 'books',
    'app.kubernetes.io/managed-by': 'Helm',
  }),
  selector: (name) => ({ 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': 'books' }),
});
const books = 'books';
const registry = 'ghcr.io/paperbound';
const secret = (name: string, key: string) => ({ secretKeyRef: { name, key } });

/** An online bookstore: a few large Java, Node.js and Go services in one namespace, installed with Helm. */
export const bookstore: Application = {
  name: 'books',
  at: '2026-03-11T14:05:00Z',
  nodes: [
    {
      name: 'cp-1',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      unschedulable: true,
    },
    { name: 'worker-a1', zone: 'a' },
    { name: 'worker-a2', zone: 'a' },
    { name: 'worker-b1', zone: 'b' },
  ],
  defaultLog: [
    '2026-03-11T14:02:11.402Z  INFO 1 --- [main] c.p.Application : Started Application in 6.113 seconds',
    '2026-03-11T14:03:40.019Z  WARN 1 --- [nio-8080-exec-4] c.p.web.Errors : client closed the connection before the answer was written',
    '2026-03-11T14:04:12.551Z  INFO 1 --- [nio-8080-exec-7] c.p.web.Access : GET /healthz 200 1ms',
  ],
  objects: [
    ...systemComponents({ class: 'gp3', driver: 'ebs.csi.aws.com' }),
    buildManifest(`Namespace ${books}`),
    buildManifest('IngressClass nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    buildManifest('PersistentVolume restored-2025', {
      spec: {
        capacity: { storage: '20Gi' },
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        storageClassName: 'gp3',
        claimRef: { namespace: 'staging', name: 'old-orders', uid: '11111111-2222-4333-8444-555555555555' },
        csi: { driver: 'ebs.csi.aws.com', volumeHandle: 'vol-0a1b2c3d' },
      },
    }),
    buildManifest(`ServiceAccount ${books}/orders`),
    buildManifest(`ConfigMap ${books}/catalog-config`, {
      data: {
        'application.yaml': 'search:\n  url: http://search:9200\ncache:\n  host: sessions\n  port: 6379\n',
        LOG_LEVEL: 'info',
      },
    }),
    buildManifest(`ConfigMap ${books}/storefront-config`, {
      data: { CATALOG_URL: 'http://catalog', ORDERS_URL: 'http://orders', THEME: 'spring' },
    }),
    ...component({
      namespace: books,
      name: 'storefront',
      image: `${registry}/storefront:5.2.0`,
      port: 3000,
      replicas: 4,
      memory: '384Mi',
      container: { envFrom: [{ configMapRef: { name: 'storefront-config' } }] },
    }),
    ...component({
      namespace: books,
      name: 'catalog',
      image: `${registry}/catalog:2.31.1`,
      replicas: 3,
      memory: '1Gi',
      cpu: '500m',
      env: { JAVA_TOOL_OPTIONS: '-XX:MaxRAMPercentage=70', SPRING_CONFIG_LOCATION: '/config/application.yaml' },
      container: {
        volumeMounts: [{ name: 'config', mountPath: '/config' }],
        livenessProbe: { httpGet: { path: '/livez', port: 'http' }, initialDelaySeconds: 30 },
      },
      pod: { volumes: [{ name: 'config', configMap: { name: 'catalog-config' } }] },
    }),
    ...component({
      namespace: books,
      name: 'orders',
      image: `${registry}/orders:1.19.4`,
      replicas: 2,
      memory: '768Mi',
      env: {
        DATABASE_URL: 'jdbc:postgresql://orders-db:5432/orders',
        DATABASE_USER: 'orders',
        DATABASE_PASSWORD: secret('orders-db', 'password'),
        PAYMENTS_ADDR: 'payments:9090',
      },
      pod: {
        serviceAccountName: 'orders',
        initContainers: [{ name: 'migrate', image: `${registry}/orders:1.19.4`, args: ['migrate'] }],
      },
    }),
    ...component({
      namespace: books,
      name: 'payments',
      image: `${registry}/payments:0.44.0`,
      port: 9090,
      portName: 'grpc',
      replicas: 2,
      env: { PROVIDER_URL: 'https://api.payments.example', PROVIDER_KEY: secret('payments-provider', 'key') },
      readiness: 'tcp',
    }),
    ...component({
      namespace: books,
      name: 'mailer',
      image: `${registry}/mailer:3.3.0`,
      port: 0,
      env: { QUEUE_URL: 'redis://sessions:6379/2', SMTP_HOST: 'smtp' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: books,
      name: 'orders-db',
      image: 'docker.io/library/postgres:17.4',
      port: 5432,
      portName: 'postgres',
      readiness: 'tcp',
      memory: '2Gi',
      env: { POSTGRES_DB: 'orders', POSTGRES_PASSWORD: secret('orders-db', 'password') },
      disk: { name: 'data', path: '/var/lib/postgresql/data', size: '50Gi', class: 'gp3' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: books,
      name: 'search',
      image: 'docker.io/opensearchproject/opensearch:2.19.1',
      port: 9200,
      replicas: 2,
      service: 9200,
      memory: '2Gi',
      readiness: 'tcp',
      disk: { name: 'index', path: '/usr/share/opensearch/data', size: '30Gi', class: 'gp3' },
    }),
    ...component({
      namespace: books,
      name: 'sessions',
      image: 'docker.io/library/redis:7.4',
      port: 6379,
      portName: 'redis',
      readiness: 'tcp',
    }),
    buildManifest(`Service ${books}/smtp`, { spec: { type: 'ExternalName', externalName: 'smtp.mail.example' } }),
    buildManifest(`Service ${books}/legacy-erp`, { spec: { ports: [{ port: 8443, targetPort: 8443 }] } }),
    buildManifest(`Ingress ${books}/shop`, {
      spec: {
        ingressClassName: 'nginx',
        tls: [{ hosts: ['books.example'], secretName: 'books-tls' }],
        rules: [
          {
            host: 'books.example',
            http: {
              paths: [
                {
                  path: '/api/orders',
                  pathType: 'Prefix',
                  backend: { service: { name: 'orders', port: { name: 'http' } } },
                },
                { path: '/', pathType: 'Prefix', backend: { service: { name: 'storefront', port: { name: 'http' } } } },
              ],
            },
          },
        ],
      },
    }),
    buildManifest(`PodDisruptionBudget ${books}/catalog`, {
      spec: { minAvailable: 1, selector: { matchLabels: { 'app.kubernetes.io/name': 'catalog' } } },
    }),
    buildManifest(`HorizontalPodAutoscaler ${books}/storefront`, {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'storefront' },
        minReplicas: 2,
        maxReplicas: 12,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } } },
        ],
      },
    }),
  ],
  noise: {
    minutes: 1,
    changes: [
      {
        target: `Deployment ${books}/mailer`,
        patch: {
          spec: { template: { spec: { containers: [{ name: 'mailer', image: `${registry}/mailer:3.3.1` }] } } },
        },
      },
    ],
    pods: [
      { target: `Deployment ${books}/mailer`, select: 'new', behavior: startingPod },
      {
        target: `Deployment ${books}/catalog`,
        limit: 1,
        behavior: runningPod({
          restarts: 2,
          since: 5900,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 5901, ranMinutes: 4000 },
          events: [
            {
              reason: 'Unhealthy',
              message:
                'Readiness probe failed: Get "http://{ip}:8080/healthz": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
              count: 3,
              since: 50,
              minutesAgo: 34,
            },
          ],
        }),
      },
    ],
    events: [
      {
        target: `ReplicaSet ${books}/orders`,
        reason: 'FailedCreate',
        message:
          'Error creating: pods "orders-7c9d-x2x4z" is forbidden: exceeded quota: team, requested: limits.memory=768Mi, used: limits.memory=15900Mi, limited: limits.memory=16Gi',
        source: 'replicaset-controller',
        count: 12,
        since: 55,
        minutesAgo: 48,
      },
      {
        target: `Pod ${books}/storefront-5f7c9-gone1`,
        reason: 'BackOff',
        message:
          'Back-off restarting failed container storefront in pod storefront-5f7c9-gone1_books(0d9f6b1e-7c53-4f0e-9d0a-4a1f2f7c9b11)',
        count: 31,
        since: 58,
        minutesAgo: 41,
      },
    ],
    overrides: [
      { target: `Ingress ${books}/shop`, patch: { status: { loadBalancer: { ingress: [{ ip: '198.51.100.20' }] } } } },
      {
        target: `HorizontalPodAutoscaler ${books}/storefront`,
        patch: { status: healthyHpaStatus(4, 41) },
      },
    ],
  },
};

function healthyHpaStatus(replicas: number, percent: number) {
  const condition = (type: string, status: string, reason: string, message: string) => ({
    type,
    status,
    reason,
    message,
    lastTransitionTime: '2026-03-05T09:00:00Z',
  });
  return {
    currentReplicas: replicas,
    desiredReplicas: replicas,
    currentMetrics: [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: percent } } }],
    conditions: [
      condition('AbleToScale', 'True', 'ReadyForNewScale', 'recommended size matches current size'),
      condition(
        'ScalingActive',
        'True',
        'ValidMetricFound',
        'the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
      ),
      condition('ScalingLimited', 'False', 'DesiredWithinRange', 'the desired count is within the acceptable range'),
    ],
  };
}
