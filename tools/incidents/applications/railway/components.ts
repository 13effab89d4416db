import { buildManifest, createComponentBuilder } from '../../manifests.ts';
import type { Manifest } from '../../scenario.ts';

const team = (name: string) =>
  createComponentBuilder({
    labels: (component) => ({ app: component, 'rail.example/team': name }),
    selector: (component) => ({ app: component }),
  });
const registry = 'registry.rail.example';
const secret = (name: string, key: string) => ({ secretKeyRef: { name, key } });
const [ticketingComponent, fleetComponent, dataComponent] = [team('ticketing'), team('fleet'), team('stores')];

/** Manifests of the ticketing namespace (Java, Rust, Go, .NET and Python). */
export const ticketing: readonly Manifest[] = [
  buildManifest('ResourceQuota ticketing/team', { spec: { hard: { 'limits.memory': '16Gi', pods: '40' } } }),
  buildManifest('ConfigMap ticketing/fares-table', {
    data: { 'fares.toml': 'currency = "CHF"\nhalf_fare = 0.5\nnight = 5.0\n' },
  }),
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'booking',
    image: `${registry}/ticketing/booking:8.11.3`,
    replicas: 3,
    memory: '1Gi',
    cpu: '500m',
    env: {
      SPRING_DATASOURCE_URL: 'jdbc:postgresql://pooler.stores.svc:6432/tickets',
      SPRING_DATASOURCE_PASSWORD: secret('booking-db', 'password'),
      SPRING_RABBITMQ_HOST: 'broker.stores.svc',
      SEATS_URL: 'http://seats.ticketing.svc',
      FARES_URL: 'http://fares.ticketing.svc',
      PAYMENT_URL: 'http://payment.ticketing.svc',
      DOCUMENTS_URL: 'http://documents.ticketing.svc',
    },
    container: { livenessProbe: { httpGet: { path: '/livez', port: 'http' }, initialDelaySeconds: 60 } },
  }),
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'fares',
    image: `${registry}/ticketing/fares:3.4.0`,
    replicas: 2,
    memory: '256Mi',
    cpu: '200m',
    env: { CACHE_URL: 'redis://cache.stores.svc:6379/0', FARES_TABLE: '/etc/fares/fares.toml' },
    container: { volumeMounts: [{ name: 'table', mountPath: '/etc/fares' }] },
    pod: { volumes: [{ name: 'table', configMap: { name: 'fares-table' } }] },
  }),
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'seats',
    image: `${registry}/ticketing/seats:1.27.0`,
    replicas: 2,
    env: { DATABASE_HOST: 'pooler.stores.svc', DATABASE_PORT: '6432', PGPASSWORD: secret('seats-db', 'password') },
  }),
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'payment',
    image: `${registry}/ticketing/payment:5.2.1`,
    replicas: 2,
    memory: '384Mi',
    env: { Provider__BaseUrl: 'https://gateway.acquirer.example', Provider__ApiKey: secret('acquirer', 'key') },
  }),
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'documents',
    image: `${registry}/ticketing/documents:2.9.0`,
    port: 8000,
    memory: '512Mi',
    env: { TICKET_TEMPLATE: 'a4-2026', ARCHIVE: '/archive' },
    container: { volumeMounts: [{ name: 'archive', mountPath: '/archive' }] },
    pod: { volumes: [{ name: 'archive', persistentVolumeClaim: { claimName: 'documents-archive' } }] },
    spec: { strategy: { type: 'Recreate' } },
  }),
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'documents-archive', namespace: 'ticketing' },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'fast', resources: { requests: { storage: '200Gi' } } },
  },
  ...ticketingComponent({
    namespace: 'ticketing',
    name: 'refunds',
    image: `${registry}/ticketing/refunds:1.8.0`,
    port: 0,
    memory: '256Mi',
    env: {
      CELERY_BROKER_URL: 'amqp://refunds@broker.stores.svc:5672//',
      DATABASE_HOST: 'pooler.stores.svc',
      DATABASE_PORT: '6432',
      DATABASE_PASSWORD: secret('refunds-db', 'password'),
    },
  }),
  buildManifest('CronJob ticketing/settlement', {
    spec: {
      schedule: '15 2 * * *',
      concurrencyPolicy: 'Forbid',
      jobTemplate: { spec: { backoffLimit: 2, template: { spec: settlementPodSpec() } } },
    },
  }),
  buildManifest('PodDisruptionBudget ticketing/booking', {
    spec: { minAvailable: 2, selector: { matchLabels: { app: 'booking' } } },
  }),
  buildManifest('NetworkPolicy ticketing/payment', {
    spec: {
      podSelector: { matchLabels: { app: 'payment' } },
      policyTypes: ['Ingress'],
      ingress: [{ from: ['booking', 'refunds'].map((app) => ({ podSelector: { matchLabels: { app } } })) }],
    },
  }),
];

/** Builds the pod spec of the nightly settlement Job. */
export function settlementPodSpec() {
  const resources = { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '256Mi' } };
  const env = [{ name: 'DATABASE_HOST', value: 'pooler.stores.svc' }];
  const image = `${registry}/ticketing/settlement:1.3.0`;
  return { restartPolicy: 'Never', containers: [{ name: 'settlement', image, env, resources }] };
}

/** Manifests of the fleet namespace. */
export const fleet: readonly Manifest[] = [
  ...fleetComponent({
    namespace: 'fleet',
    name: 'timetable',
    image: `${registry}/fleet/timetable:26.5.1`,
    replicas: 2,
    memory: '768Mi',
    env: { CACHE_HOST: 'cache.stores.svc', CACHE_PORT: '6379' },
  }),
  ...fleetComponent({
    namespace: 'fleet',
    name: 'positions',
    image: `${registry}/fleet/positions:0.31.0`,
    replicas: 2,
    env: { AMQP_URL: 'amqp://positions@broker.stores.svc:5672/trains' },
  }),
  ...fleetComponent({
    namespace: 'fleet',
    name: 'boards',
    image: `${registry}/fleet/boards:4.0.7`,
    port: 3000,
    replicas: 2,
    memory: '256Mi',
    env: { POSITIONS_URL: 'http://positions', TIMETABLE_URL: 'http://timetable' },
  }),
  ...fleetComponent({
    namespace: 'fleet',
    name: 'announcer',
    image: `${registry}/fleet/announcer:1.2.2`,
    port: 0,
    env: { TIMETABLE_URL: 'http://timetable', VOICE: 'de-CH' },
  }),
];

const pgbouncer = `[databases]
tickets = host=ticket-db.stores.svc port=5432 dbname=tickets

[pgbouncer]
listen_addr = 0.0.0.0
listen_port = 6432
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
pool_mode = transaction
max_client_conn = 2000
default_pool_size = 40
`;

/** Manifests of the database, connection pooler, broker and cache. */
export const stores: readonly Manifest[] = [
  buildManifest('ConfigMap stores/pooler-ini', { data: { 'pgbouncer.ini': pgbouncer } }),
  ...dataComponent({
    namespace: 'stores',
    name: 'pooler',
    image: 'docker.io/edoburu/pgbouncer:v1.24.1-p1',
    port: 6432,
    portName: 'pgbouncer',
    replicas: 2,
    readiness: 'tcp',
    container: {
      volumeMounts: [{ name: 'ini', mountPath: '/etc/pgbouncer/pgbouncer.ini', subPath: 'pgbouncer.ini' }],
    },
    pod: { volumes: [{ name: 'ini', configMap: { name: 'pooler-ini' } }] },
  }),
  ...dataComponent({
    kind: 'StatefulSet',
    namespace: 'stores',
    name: 'ticket-db',
    image: 'docker.io/library/postgres:17.5',
    port: 5432,
    portName: 'postgres',
    readiness: 'tcp',
    memory: '8Gi',
    cpu: '2',
    env: { POSTGRES_DB: 'tickets', POSTGRES_PASSWORD: secret('ticket-db', 'password') },
    disk: { name: 'data', path: '/var/lib/postgresql/data', size: '400Gi', class: 'fast' },
  }),
  ...dataComponent({
    kind: 'StatefulSet',
    namespace: 'stores',
    name: 'broker',
    image: 'docker.io/library/rabbitmq:4.1.0-management',
    port: 5672,
    portName: 'amqp',
    replicas: 3,
    readiness: 'tcp',
    memory: '1Gi',
    disk: { name: 'data', path: '/var/lib/rabbitmq', size: '20Gi', class: 'fast' },
  }),
  ...dataComponent({
    namespace: 'stores',
    name: 'cache',
    image: 'docker.io/valkey/valkey:8.1.1',
    port: 6379,
    portName: 'valkey',
    readiness: 'tcp',
    memory: '1Gi',
    container: { args: ['--maxmemory', '900mb', '--maxmemory-policy', 'allkeys-lru'] },
  }),
  buildManifest('PodDisruptionBudget stores/broker', {
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'broker' } } },
  }),
  buildManifest('PodDisruptionBudget stores/ticket-db', {
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'ticket-db' } } },
  }),
  buildManifest('NetworkPolicy stores/ticket-db', {
    spec: {
      podSelector: { matchLabels: { app: 'ticket-db' } },
      policyTypes: ['Ingress'],
      ingress: [
        { from: [{ podSelector: { matchLabels: { app: 'pooler' } } }], ports: [{ protocol: 'TCP', port: 5432 }] },
      ],
    },
  }),
];
