import { runningPod } from '../../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../../manifests.ts';
import type { Application } from '../../scenario.ts';
import { systemComponents } from '../system-components.ts';
import { fleet, stores, ticketing } from './components.ts';
import { baselineCalls, baselineMetrics, observedAt } from './traffic.ts';

/** Builds the status of a HorizontalPodAutoscaler that is within its limits. */
export function healthyHpaStatus(replicas: number, averageUtilization: number) {
  const condition = (type: string, status: string, reason: string, message: string) => ({
    type,
    status,
    reason,
    message,
    lastTransitionTime: '2026-05-11T07:40:00Z',
  });
  return {
    currentReplicas: replicas,
    desiredReplicas: replicas,
    currentMetrics: [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization } } }],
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

const frontComponent = createComponentBuilder({
  labels: (name) => ({ app: name, 'rail.example/team': 'front' }),
  selector: (name) => ({ app: name }),
});

const nginx = `worker_processes auto;
error_log /dev/stderr warn;
events { worker_connections 4096; }
http {
  upstream portal    { server portal.front.svc:80; }
  upstream booking   { server booking.ticketing.svc:80; }
  upstream timetable { server timetable.fleet.svc:80; }
  upstream boards    { server boards.fleet.svc:80; }
  server {
    listen 8080;
    location /api/booking/   { proxy_pass http://booking; }
    location /api/timetable/ { proxy_pass http://timetable; }
    location /boards/        { proxy_pass http://boards; }
    location /healthz        { return 200; }
    location /               { proxy_pass http://portal; }
  }
}
`;

/** A railway's ticketing and fleet systems, with one namespace per team and Prometheus metrics. */
export const railway: Application = {
  name: 'railway',
  at: observedAt,
  nodes: [
    {
      name: 'master-0',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      unschedulable: true,
    },
    { name: 'wagon-a1', zone: 'a' },
    { name: 'wagon-a2', zone: 'a' },
    { name: 'wagon-b1', zone: 'b' },
    { name: 'wagon-b2', zone: 'b' },
  ],
  defaultLog: [
    '{"time":"2026-05-20T07:31:02.114Z","level":"INFO","msg":"listening"}',
    '{"time":"2026-05-20T07:36:40.730Z","level":"INFO","msg":"served","method":"GET","path":"/healthz","status":200}',
  ],
  objects: [
    ...systemComponents({ class: 'fast', driver: 'rbd.csi.ceph.com' }),
    buildManifest('Namespace front'),
    buildManifest('Namespace ticketing'),
    buildManifest('Namespace fleet'),
    buildManifest('Namespace stores'),
    buildManifest('IngressClass traefik', { spec: { controller: 'traefik.io/ingress-controller' } }),
    buildManifest('ConfigMap front/gateway-conf', { data: { 'nginx.conf': nginx } }),
    ...frontComponent({
      namespace: 'front',
      name: 'gateway',
      image: 'docker.io/library/nginx:1.28.0',
      replicas: 2,
      container: { volumeMounts: [{ name: 'conf', mountPath: '/etc/nginx/nginx.conf', subPath: 'nginx.conf' }] },
      pod: { volumes: [{ name: 'conf', configMap: { name: 'gateway-conf' } }] },
    }),
    ...frontComponent({
      namespace: 'front',
      name: 'portal',
      image: 'registry.rail.example/front/portal:2026.19.2',
      port: 3000,
      replicas: 3,
      memory: '512Mi',
      cpu: '250m',
      env: {
        BOOKING_URL: 'http://booking.ticketing.svc',
        FARES_URL: 'http://fares.ticketing.svc',
        TIMETABLE_URL: 'http://timetable.fleet.svc',
      },
    }),
    buildManifest('Ingress front/tickets', {
      spec: {
        ingressClassName: 'traefik',
        tls: [{ hosts: ['tickets.rail.example'], secretName: 'tickets-tls' }],
        rules: [
          {
            host: 'tickets.rail.example',
            http: {
              paths: [
                { path: '/', pathType: 'Prefix', backend: { service: { name: 'gateway', port: { name: 'http' } } } },
              ],
            },
          },
        ],
      },
    }),
    buildManifest('HorizontalPodAutoscaler front/portal', hpaSpec('portal', 3, 10)),
    ...ticketing,
    buildManifest('HorizontalPodAutoscaler ticketing/booking', hpaSpec('booking', 3, 6)),
    ...fleet,
    ...stores,
  ],
  noise: {
    minutes: 1,
    metrics: baselineMetrics,
    calls: baselineCalls,
    pods: [
      {
        target: 'Deployment ticketing/documents',
        behavior: runningPod({
          restarts: 1,
          since: 8700,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 8701, ranMinutes: 4100 },
          log: [
            '[2026-05-20 07:12:40 +0000] [9] [INFO] Booting worker with pid: 9',
            "WARNING:fontTools.subset:meta NOT subset; don't know how to subset; dropped",
          ],
        }),
      },
    ],
    events: [
      {
        target: 'Pod ticketing/booking-6c9f8-gone2',
        reason: 'Unhealthy',
        message: 'Readiness probe failed: HTTP probe failed with statuscode: 503',
        count: 4,
        since: 57,
        minutesAgo: 55,
      },
    ],
    overrides: [
      { target: 'Ingress front/tickets', patch: { status: { loadBalancer: { ingress: [{ ip: '198.51.100.44' }] } } } },
      { target: 'HorizontalPodAutoscaler front/portal', patch: { status: healthyHpaStatus(3, 52) } },
      { target: 'HorizontalPodAutoscaler ticketing/booking', patch: { status: healthyHpaStatus(3, 58) } },
    ],
  },
};

function hpaSpec(name: string, minReplicas: number, maxReplicas: number) {
  const target = { type: 'Utilization', averageUtilization: 70 };
  return {
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
      minReplicas,
      maxReplicas,
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
    },
  };
}
