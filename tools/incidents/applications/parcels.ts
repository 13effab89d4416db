import type { MetricSeries, TraceEdge } from '../../../src/contracts/diagnosis/signals.ts';
import { runningPod } from '../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ app: name, team: 'parcels' }),
  selector: (name) => ({ app: name }),
});
const ns = 'parcels-prod';
const registry = 'registry.parcels.example/prod';

/** The dependencies of each service. The gateway calls every service that is a key. */
const callGraph: Readonly<Record<string, readonly string[]>> = {
  tracking: ['events', 'routes', 'carriers'],
  booking: ['pricing', 'customers', 'labels', 'slots'],
  pricing: ['tariffs', 'currency', 'zones'],
  customers: ['addresses', 'consents'],
  labels: ['barcodes', 'printers'],
  slots: ['depots'],
  routes: ['maps', 'depots'],
  carriers: ['carrier-dhx', 'carrier-upz', 'carrier-post'],
  returns: ['labels', 'refunds'],
  claims: ['photos', 'customers'],
  notifications: ['templates', 'sms'],
  login: ['accounts', 'tokens'],
  search: ['search-index'],
  admin: ['audit', 'flags'],
};
const names = [...new Set(Object.entries(callGraph).flatMap(([from, to]) => [from, ...to]))].sort();

/** Renders the gateway's nginx routes, with optional upstream overrides by service name. */
export const routesConfig = (paths: Readonly<Record<string, string>> = {}): string =>
  Object.keys(callGraph)
    .map((name) => `location /${name}/ { proxy_pass http://${paths[name] ?? `${name}:8080`}/; }`)
    .join('\n');

const edges: TraceEdge[] = Object.entries({ gateway: Object.keys(callGraph), ...callGraph }).flatMap(([from, to]) =>
  to.map((callee) => ({ from, to: callee, namespace: ns, callsPerSecond: 12, errorPercent: 0.1, p90Milliseconds: 24 })),
);

/** Builds the baseline and current samples of a metric. */
export const metricPair = (
  service: string,
  name: string,
  baseline: number,
  current: number,
  unit?: string,
): MetricSeries[] =>
  [baseline, current].map((value, index) => ({
    name,
    labels: { namespace: ns, service, window: index === 0 ? 'baseline' : 'current' },
    ...(unit && { unit }),
    value,
  }));
/** Healthy latencies, which differ by a few percent between windows. */
const baselineMetrics = ['gateway', ...names].flatMap((service, index) =>
  metricPair(service, 'request_latency_p90_milliseconds', 20 + index, 21 + index),
);

/** A parcel carrier: about forty Node.js and Python microservices behind a gateway, with metrics and traces. */
export const parcels: Application = {
  name: 'parcels',
  at: '2026-04-21T07:40:00Z',
  nodes: [
    {
      name: 'ip-10-1-4-10',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      unschedulable: true,
    },
    ...['ip-10-1-4-21', 'ip-10-1-4-22', 'ip-10-1-5-23'].map((name, index) => ({ name, zone: index < 2 ? 'a' : 'b' })),
  ],
  defaultLog: [
    '{"severity":"INFO","time":"2026-04-21T07:38:02Z","message":"listening on 8080"}',
    '{"severity":"WARNING","time":"2026-04-21T07:39:12Z","message":"slow query: 212 ms"}',
    '{"severity":"INFO","time":"2026-04-21T07:39:44Z","message":"200 GET /healthz 1 ms"}',
  ],
  objects: [
    ...systemComponents({ class: 'standard', driver: 'pd.csi.storage.gke.io' }),
    buildManifest(`Namespace ${ns}`),
    buildManifest(`ConfigMap ${ns}/gateway-routes`, { data: { 'routes.conf': routesConfig() } }),
    ...component({
      namespace: ns,
      name: 'gateway',
      image: 'docker.io/library/nginx:1.27.4',
      replicas: 2,
      port: 8080,
      container: { volumeMounts: [{ name: 'routes', mountPath: '/etc/nginx/conf.d' }] },
      pod: { volumes: [{ name: 'routes', configMap: { name: 'gateway-routes' } }] },
    }),
    ...names.flatMap((name, index) =>
      component({
        namespace: ns,
        name,
        image: `${registry}/${name}:${1 + (index % 4)}.${index % 7}.0`,
        memory: '96Mi',
        cpu: '20m',
        service: 8080,
        env: Object.fromEntries(
          (callGraph[name] ?? []).map((to) => [`${to.toUpperCase().replaceAll('-', '_')}_URL`, `http://${to}:8080`]),
        ),
      }),
    ),
    buildManifest(`Service ${ns}/metrics-bridge`, { spec: { ports: [{ port: 9100, targetPort: 9100 }] } }),
  ],
  noise: {
    metrics: baselineMetrics,
    calls: edges,
    pods: [
      {
        target: `Deployment ${ns}/maps`,
        behavior: runningPod({
          since: 9000,
          restarts: 3,
          lastTermination: { exitCode: 1, reason: 'Error', minutesAgo: 9001, ranMinutes: 20 },
          events: [
            {
              reason: 'Unhealthy',
              message: 'Readiness probe failed: HTTP probe failed with statuscode: 503',
              count: 2,
              since: 44,
              minutesAgo: 43,
            },
          ],
        }),
      },
    ],
    events: [
      {
        target: `ReplicaSet ${ns}/tariffs`,
        reason: 'FailedCreate',
        message:
          'Error creating: Internal error occurred: failed calling webhook "inject.example.com": failed to call webhook: Post "https://injector.tools.svc:443/mutate": context deadline exceeded',
        source: 'replicaset-controller',
        count: 4,
        since: 56,
        minutesAgo: 55,
      },
    ],
  },
};
