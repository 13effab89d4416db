// A cluster that two projects share. Everything outside `shop` and `data`, and every secret, contains `canary`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { manifestFile } from '../../../src/adapters/snapshot/manifest.ts';
import { loadSnapshot } from '../../../src/adapters/snapshot/reader.ts';
import type { Change } from '../../../src/contracts/changes/change.ts';
import type { SignalItem, SignalType } from '../../../src/contracts/diagnosis/signals.ts';
import { Kind, type KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Project } from '../../../src/contracts/tenancy/project.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';

export const at = '2026-03-01T08:00:00.000Z';
export const canary = 'canary';
const created = '2026-02-01T08:00:00Z';

/** `data` is called by `shop`, and `archive` is not. */
export const listShopProjects = (cluster: string): Project[] =>
  Object.entries({ SHOP: ['shop', 'data', 'archive'], HR: ['payroll'] }).map(([id, namespaces]) => ({
    id,
    description: '',
    connections: [],
    scopes: namespaces.map((namespace) => ({ cluster, namespace })),
  }));

/** Builds an object from `NAMESPACE/NAME`, or from `NAME` if it is cluster-scoped. */
export function buildObject(
  type: string,
  path: string,
  { metadata, ...rest }: Record<string, unknown> = {},
): KubeObject {
  const [kind = '', apiVersion = 'v1'] = type.split(' ');
  const [name = '', namespace] = path.split('/').reverse();
  const identity = { name, ...(namespace && { namespace }), uid: `${kind}-${path}`, creationTimestamp: created };
  return { apiVersion, kind, metadata: { ...identity, resourceVersion: '1', ...(metadata as object) }, ...rest };
}

interface AppOptions {
  replicas?: number;
  container?: object;
  pod?: object;
  annotations?: Record<string, string>;
}

/** Builds a ready Deployment with its ReplicaSet, pods, Service and endpoints. */
export function buildApp(path: string, { replicas = 1, container, pod, annotations }: AppOptions = {}): KubeObject[] {
  const name = path.replace(/.*\//, '');
  const labels = { app: name };
  const app = {
    name: 'app',
    image: `registry.example/${path}:1.0`,
    ports: [{ name: 'http', containerPort: 8080 }],
    resources: { limits: { memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
    ...container,
  };
  const template = { metadata: { labels }, spec: { containers: [app], ...pod } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  const status = { replicas, readyReplicas: replicas, availableReplicas: replicas, updatedReplicas: replicas };
  const revision = { 'deployment.kubernetes.io/revision': '1' };
  const ownedBy = (kind: string, suffix: string) => [
    { kind, name: name + suffix, uid: `${kind}-${path}${suffix}`, controller: true },
  ];
  const state = { running: { startedAt: created } };
  const toStatus = ({ name }: { name: string }) => ({ name, ready: true, restartCount: 0, state });
  const pods = Array.from({ length: replicas }, (_, index) =>
    buildObject('Pod', `${path}-7d9f-p${index}`, {
      metadata: { labels, ownerReferences: ownedBy('ReplicaSet', '-7d9f') },
      spec: { ...template.spec, nodeName: 'node-1' },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [toStatus(app)] },
    }),
  );
  return [
    buildObject('Deployment apps/v1', path, {
      metadata: { annotations: { ...revision, ...annotations } },
      spec,
      status,
    }),
    buildObject('ReplicaSet apps/v1', `${path}-7d9f`, {
      metadata: { labels, annotations: revision, ownerReferences: ownedBy('Deployment', '') },
      spec,
      status,
    }),
    ...pods,
    buildObject('Service', path, { spec: { selector: labels, ports: [{ name: 'http', port: 80, targetPort: 8080 }] } }),
    buildObject('EndpointSlice discovery.k8s.io/v1', `${path}-1`, {
      metadata: { labels: { 'kubernetes.io/service-name': name } },
      endpoints: pods.map(({ metadata }) => ({ targetRef: { kind: 'Pod', name: metadata.name } })),
    }),
  ];
}

/** Builds a warning about a pod. */
export const buildEvent = (path: string, message: string): KubeObject =>
  buildObject('Event', `${path}.1`, {
    type: 'Warning',
    reason: 'Failed',
    message,
    lastTimestamp: at,
    involvedObject: { kind: 'Pod', namespace: path.split('/')[0], name: path.split('/')[1] },
  });

/** What a test adds to the cluster. */
export interface ShopOptions {
  objects?: KubeObject[];
  /** By the start of `NAMESPACE/POD`. */
  logs?: Record<string, string>;
  /** Added to the ConfigMap and the annotations of shop/web. */
  settings?: Record<string, string>;
  annotations?: Record<string, string>;
  signals?: { [S in SignalType]?: SignalItem<S>[] };
}

const secretValue = `${canary}-value`;
const foreignChange: Change = { at, object: { kind: 'ConfigMap', namespace: 'payroll', name: canary }, message: 'new' };

const buildObjects = ({ settings, annotations = {} }: ShopOptions): KubeObject[] => [
  ...['shop', 'data'].map((name) => buildObject('Namespace', name)),
  ...['payroll', 'archive'].map((name) => buildObject('Namespace', name, { metadata: { labels: { canary } } })),
  ...buildApp('shop/web', {
    replicas: 2,
    annotations,
    pod: { serviceAccountName: 'web' },
    container: {
      args: ['--workers=4'],
      envFrom: [{ configMapRef: { name: 'web' } }],
      env: [
        { name: 'API_URL', value: 'http://api:80' },
        { name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'web-token', key: 'token' } } },
      ],
    },
  }),
  buildObject('ConfigMap', 'shop/web', {
    data: {
      DB_URL: 'http://db.data.svc:80',
      PAYROLL_URL: 'http://ledger.payroll.svc:80',
      'app.conf': 'timeout = 5\nproxy_pass http://api:80/v1;\n',
      ...settings,
    },
  }),
  ...buildApp('shop/api'),
  ...buildApp('shop/billing', {
    pod: { serviceAccountName: 'billing' },
    container: { envFrom: [{ secretRef: { name: 'billing-keys' } }] },
  }),
  ...['web', 'billing'].map((name) => buildObject('ServiceAccount', `shop/${name}`)),
  ...buildApp('data/db'),
  ...['payroll/ledger', 'archive/store', 'kube-system/kube-dns'].flatMap((path) =>
    buildApp(path, { annotations: { canary }, container: { image: `${canary}:1` } }),
  ),
  buildEvent('payroll/ledger-7d9f-p0', canary),
  buildObject('Secret', 'shop/web-token', { stringData: { token: secretValue } }),
  buildObject('ClusterSecret example.com/v1', 'shop/shared', { spec: { value: secretValue } }),
  buildObject('Queue example.com/v1', 'payroll/salaries', { spec: { canary } }),
  buildObject('Tenant example.com/v1', canary),
  buildObject('Node', 'node-1', {
    status: { conditions: [{ type: 'Ready', status: 'True' }], images: [{ names: [canary] }] },
  }),
  buildObject('PersistentVolume', `${canary}-disk`, { spec: { claimRef: { namespace: 'payroll', name: canary } } }),
  buildObject('PersistentVolume', 'db-disk', { spec: { claimRef: { namespace: 'data', name: 'db' } } }),
  buildObject('ClusterRoleBinding rbac.authorization.k8s.io/v1', 'admins', {
    subjects: [{ kind: 'ServiceAccount', namespace: 'payroll', name: canary }],
  }),
];

/** Loads the cluster from a snapshot. Its signal source ignores the namespace of a query. */
export async function loadShopCluster(options: ShopOptions = {}): Promise<Cluster> {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-shop-'));
  const items = [...(options.objects ?? []), ...buildObjects(options)];
  writeFileSync(join(folder, 'objects.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const asked = Object.fromEntries(Kind.options.map((kind) => [kind, '*']));
  writeFileSync(
    join(folder, manifestFile),
    JSON.stringify({ schema: 'mendgate.snapshot/1', at, asked, unreadable: [], noLogs: [] }),
  );
  const { cluster } = await loadSnapshot(folder).finally(() => rmSync(folder, { recursive: true }));
  const { logs = {}, signals = {} } = options;
  const foreign = {
    changes: [foreignChange],
    metrics: [{ name: canary, labels: { namespace: 'payroll' }, value: 1 }],
    calls: [{ from: canary, to: 'ledger', namespace: 'payroll', errorPercent: 50 }],
    checks: [],
  };
  return {
    ...cluster,
    logs: async ({ namespace, pod }) =>
      Object.entries(logs).find(([prefix]) => `${namespace}/${pod}`.startsWith(prefix))?.[1] ??
      (['shop', 'data'].includes(namespace) ? `${pod} is listening on 8080` : canary),
    signals: { read: async (type) => [...(signals[type] ?? []), ...foreign[type]] as SignalItem<typeof type>[] },
  };
}
