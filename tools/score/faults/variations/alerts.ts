// What Prometheus scrapes from Traefik and the Redis exporter, and the alerts on those metrics.
import type { Case } from '../case.ts';
import type { Installation } from '../installation.ts';
import { ingressController } from './ingress.ts';
import { queueExporter } from './queue.ts';

/**
 * Returns the job that scrapes the targets that `url` lists.
 *
 * @see https://prometheus.io/docs/prometheus/latest/http_sd/
 */
export const buildExporterJob = (url: string) => ({
  job_name: 'exporters',
  scrape_interval: '5s',
  http_sd_configs: [{ url, refresh_interval: '3s' }],
  // All cases share Traefik, so each keeps only the series of its own namespace, with which `service` starts.
  metric_relabel_configs: [
    { source_labels: ['job', 'namespace'], regex: `${queueExporter.service};(.*)`, target_label: '__owner' },
    { source_labels: ['job', 'service'], regex: 'traefik;([a-z]+-[0-9]+)-.*', target_label: '__owner' },
    { action: 'keepequal', source_labels: ['__owner'], target_label: 'namespace' },
    { action: 'labeldrop', regex: '__owner' },
  ],
});

/**
 * Lists the exporters of a case. Those of the queue have the labels that a ServiceMonitor gives them.
 *
 * @param routing - The labels that turn on an alert rule.
 */
export function listExporters(installation: Installation, subject: Case, routing: Record<string, string>) {
  const [namespace] = installation.namespaces;
  const { service, port } = queueExporter;
  const traefik = {
    targets: [`${ingressController.address}:${ingressController.metricsPort}`],
    labels: { job: 'traefik', namespace, ...(subject.ingressAlert === 'traefik' && routing) },
  };
  const queues = installation
    .listPods()
    .filter(({ metadata, status }) => metadata?.name?.startsWith(`${service}-`) && status?.podIP)
    .map(({ metadata, status }) => ({
      targets: [`${status?.podIP}:${port}`],
      labels: { job: service, namespace, service, pod: metadata?.name, container: 'metrics', ...routing },
    }));
  return [...(subject.ingressAlert ? [traefik] : []), ...(subject.queueAlert ? queues : [])];
}

/** Builds the rules for the series with this label `tier`. */
export function buildExporterRules(tier: number, seconds: number) {
  // Unlike the series of a service, those of its router count the status 503 while it has no endpoints.
  const sumRequests = (filter: string) =>
    `sum by (namespace, service, severity) (rate(traefik_router_requests_total{tier="${tier}"${filter}}[1m]))`;
  const common = { for: `${seconds}s`, labels: { tier: String(tier) } };
  return [
    {
      alert: 'TraefikHighErrorRate',
      // The status 499 means that the client gave up waiting.
      expr: `${sumRequests(',code=~"5..|499"')} / ${sumRequests('')} > 0.05`,
      ...common,
      annotations: { summary: 'More than 5% of the requests to {{ $labels.service }} fail' },
    },
    {
      alert: 'RedisQueueTooLong',
      expr: `redis_key_size{tier="${tier}"} > 10`,
      ...common,
      annotations: { summary: 'The list {{ $labels.key }} on {{ $labels.pod }} has {{ $value }} items' },
    },
  ];
}
