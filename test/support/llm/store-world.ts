// A namespace with ready pods and no history: edge calls orders, which calls stock and orders-db.

import type { Change } from '../../../src/contracts/changes/change.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Observation } from '../../../src/contracts/llm/investigation.ts';
import { RunbookDefinition } from '../../../src/contracts/runbooks/definition.ts';
import type { InvestigationSubject } from '../../../src/core/llm/investigation/subject.ts';
import { loadCommandInspector } from '../../../src/core/policy/command-guard/inspector.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { type Fields, object, toRecord, workload } from '../../unit/core/actions/safety/world.ts';
import { unknownError } from './agent-script.ts';

export const { guardrails, guard } = loadConfig(undefined);
export const inspector = await loadCommandInspector(guard);
export const observations: Observation[] = [{ id: 'o1', type: 'cluster', from: 'log', text: unknownError }];

const variables = {
  NEW_PRICING: 'true',
  HTTP_TIMEOUT_MS: '50',
  DB_HOST: 'orders-db',
  BACKING: 'orders-db',
  STOCK_URL: 'http://stock:8080/v1',
  RULES: 'https://git.example/acme/rules',
  BACKUP_BUCKET: 'acme-backups',
  DB_USER: 'orders',
  TLS_VERIFY: 'true',
  TOKEN_TTL: '60s',
  LOG_LEVEL: 'debug',
  PROFILE: 'batch',
  DISCOUNT: '4',
  MAX_RETRIES: '3',
  JAVA_TOOL_OPTIONS: '-Xms64m -Xmx512m',
  TASK: 'cleanup --dry-run --workers 4',
};
const ordersContainer = {
  command: ['sh', '-c', '/app/strat.sh $TASK'],
  args: ['--threads=4'],
  ports: [{ name: 'http', containerPort: 8080 }],
  readinessProbe: { httpGet: { path: '/health', port: 8080 } },
  resources: { limits: { memory: '256Mi' } },
  securityContext: { runAsNonRoot: true },
  envFrom: [{ secretRef: { name: 'orders-secrets' } }],
  env: Object.entries(variables).map(([name, value]) => ({ name, value })),
  volumeMounts: [{ name: 'settings', mountPath: '/app', readOnly: true }],
};
const mount = (name: string) => ({ volumes: [{ name: 'settings', configMap: { name } }] });
export const ordersSettings = {
  'app.yaml': 'db:\n  password: hunter2Xq91kLm\n  timeout: 2\n  # host: evil.example\nroutes:\n  - /api/v1/**\n',
  'redis.conf': 'bind 127.0.0.1\nrequirepass yes\nmaxmemory-policy noeviction\nsave 60\n',
  'start.sh': '#!/bin/sh\nexec serve\n',
};
const nginx = `server {
  listen 80;
  location /admin {
    return 403;
  }
  location / {
    proxy_pass http://orders;
    proxy_read_timeout 1s;
  }
}
`;
const service = (name: string) =>
  object('Service', name, { spec: { selector: { app: name }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] } });
const backend = { service: { name: 'edge', port: { number: 80 } } };
const edgeContainer = { volumeMounts: [{ name: 'settings', mountPath: '/etc/nginx' }] };
const others = ['stock', 'orders-db', 'orders-db-staging'];

/** Builds the namespace. `earlier` has the differences of each earlier revision of orders. */
export const buildStore = ({
  container = {} as Fields,
  data = {} as Fields,
  earlier = [] as Fields[],
} = {}): KubeObject[] => [
  ...workload('orders', [
    ...earlier.map((fields) => ({ container: { ...ordersContainer, ...fields }, spec: mount('orders') })),
    { container: { ...ordersContainer, ...container }, spec: mount('orders'), pods: ['ready', 'ready'] },
  ]),
  ...workload('edge', [{ container: edgeContainer, spec: mount('edge'), pods: ['ready'] }]),
  ...workload('billing', [{ container: { envFrom: [{ secretRef: { name: 'order-secrets' } }] }, pods: ['ready'] }]),
  ...others.flatMap((name) => workload(name, [{ pods: ['ready'] }])),
  ...['edge', 'orders', ...others].map(service),
  object('ConfigMap', 'orders', { data: { ...ordersSettings, ...data } }),
  object('ConfigMap', 'edge', { data: { 'nginx.conf': nginx } }),
  object('Ingress', 'edge', { spec: { defaultBackend: backend, tls: [{ hosts: ['shop.example'] }] } }),
  object('NetworkPolicy', 'billing', {
    spec: { podSelector: { matchLabels: { app: 'billing' } }, ingress: [{ ports: [{ port: 8080 }] }] },
  }),
];

const runbook = RunbookDefinition.parse({
  name: 'flush',
  title: 'Flush a cache',
  parameters: {
    host: { type: 'string' },
    depth: { enum: ['shallow', 'deep'], default: 'shallow' },
    batch: { type: 'integer', maximum: 500, default: 10 },
  },
  steps: [{ name: 'Flush', manual: 'Flush it.' }],
});

/** Builds an incident about orders, for which the rules have no finding. */
export function toSubject(objects = buildStore(), changes: Change[] = []): InvestigationSubject {
  const record = toRecord({ objects });
  record.reads.push({ query: { verb: 'signals', of: 'changes' }, result: { is: 'changes', items: changes } });
  return {
    scope: { namespace: 'shop', workload: 'orders', isPermitted: (name) => name !== 'payroll' },
    clusterState: record,
    diagnosis: { schema: 'mendgate.diagnosis/1', source: 'test', healthy: false, findings: [], evidenceGaps: [] },
    guardrails,
    runbooks: [runbook],
    inspector,
  };
}
