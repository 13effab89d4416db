import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { stringify } from 'yaml';
import * as z from 'zod';
import { pollUntil } from '../../k8s/poll.ts';
import { alertDelays, type Case, lateAlertSeconds } from './case.ts';
import { loadNodeConfig, nodeAddress } from './cluster.ts';
import type { Installation } from './installation.ts';
import { getId, getPodSpec } from './manifests.ts';
import { startServer } from './processes.ts';
import { durationBucketsMs } from './traffic.ts';
import { buildExporterJob, buildExporterRules, listExporters } from './variations/alerts.ts';

const prometheusAddress = '127.0.0.1:19090';
export const prometheusUrl = `http://${prometheusAddress}`;
const alertmanagerAddress = '127.0.0.1:19093';

const tiers = [...alertDelays, lateAlertSeconds];

/** How long a false alarm fires. */
export const falseAlarmMs = 90_000;

const Notification = z.object({
  alerts: z.array(z.object({ status: z.string(), labels: z.record(z.string(), z.string()) })),
});

/** An alert, as first sent by Alertmanager. */
export const FiredAlert = z.strictObject({
  at: z.number(),
  name: z.string(),
  /** `Kind/name`. */
  object: z.string(),
  severity: z.string(),
  /** Only in varied cases, whose alerts do not all name an object in a label of its own. */
  labels: z.record(z.string(), z.string()).optional(),
});
export type FiredAlert = z.infer<typeof FiredAlert>;

/** Whether an alert names a workload, and not a Service or an Ingress. */
export const isAboutWorkload = ({ object }: FiredAlert): boolean => !/^(Service|Ingress)\//.test(object);

/** An Alertmanager webhook receiver. */
export interface Webhook {
  url: string;
  token: string;
}

/** The alerts of one installation. */
export interface Watch extends Disposable {
  /** Grows as they fire. */
  alerts: readonly FiredAlert[];
  /** Fires the case's false alarm, if it has one. */
  startFalseAlarm(): void;
}

/** Prometheus and Alertmanager, with an exporter for the samples of installations. */
export interface Monitoring extends AsyncDisposable {
  /** Exports an installation's request metrics from now on. */
  measure(installation: Installation): void;
  /** Exports the metrics that an installation's alerts are based on, until the result is disposed. */
  watch(installation: Installation, subject: Case): Watch;
  /** Kills Prometheus, and starts it again with its data after this time. Nothing is scraped meanwhile. */
  interruptPrometheus(durationMs: number): Promise<void>;
}

interface Target {
  installation: Installation;
  subject: Case;
  /** When the false alarm began. */
  since: number;
  alerts: FiredAlert[];
}

/** Objects are named with the labels of kube-state-metrics, such as `deployment="api"`. */
function formatMetric({ installation, subject }: Target, name: string, object: string, value: boolean): string {
  const { kind, metadata } = installation.getManifest(object);
  const severity = name === 'probe_success' ? subject.severity : 'warning';
  const routing = `severity="${severity}",tier="${tiers.indexOf(subject.alertDelaySeconds)}"`;
  return `${name}{${routing},namespace="${metadata.namespace}",${kind.toLowerCase()}="${metadata.name}"} ${Number(value)}\n`;
}

/** The requests to the user-facing workload, in the format of a service mesh's proxy. */
function listRequestMetrics({ traffic, namespaces, application }: Installation): string[] {
  const name = 'istio_request_duration_milliseconds';
  const workload = `destination_workload_namespace="${namespaces[0]}",destination_workload="${application.service}"`;
  return [...traffic.histograms].flatMap(([code, counts]) => {
    const labels = `reporter="destination",${workload},response_code="${code}"`;
    const bounds = durationBucketsMs.map((bound) => (bound === Infinity ? '+Inf' : bound));
    const buckets = bounds.map((bound, index) => `${name}_bucket{${labels},le="${bound}"} ${counts[index]}\n`);
    return [...buckets, `${name}_count{${labels}} ${counts.at(-1)}\n`];
  });
}

function listMetrics(target: Target): string[] {
  const { installation, subject, since } = target;
  if (subject.queueAlert === 'alone') return [];
  const { service, manifests } = installation.application;
  const probed =
    subject.ingressAlert === 'traefik' ? [] : [`${subject.ingressAlert ? 'Ingress' : 'Service'}/${service}`];
  const { failed = [], stuck = [] } = installation.samples.at(-1) ?? {};
  const workloads = subject.alerts === 'all' ? manifests.filter(getPodSpec).map(getId) : [];
  const falseAlarms = subject.falseAlarm && Date.now() - since < falseAlarmMs ? [subject.falseAlarm] : [];
  return [
    ...probed.map((id) => formatMetric(target, 'probe_success', id, failed.length === 0)),
    ...workloads.map((id) => formatMetric(target, 'workload_unhealthy', id, stuck.includes(id))),
    ...falseAlarms.map((id) => formatMetric(target, 'false_alarm', id, true)),
  ];
}

const listTargetExporters = ({ installation, subject }: Target) =>
  listExporters(installation, subject, {
    severity: subject.severity,
    tier: String(tiers.indexOf(subject.alertDelaySeconds)),
  });

function recordAlert({ installation, subject, alerts }: Target, labels: Record<string, string>): void {
  if (!installation.namespaces.includes(labels.namespace ?? '')) return;
  const kind =
    ['Service', 'Ingress', 'Deployment', 'StatefulSet', 'CronJob'].find((name) => labels[name.toLowerCase()]) ?? '';
  const alert = {
    at: Date.now(),
    name: labels.alertname ?? '',
    object: `${kind}/${labels[kind.toLowerCase()]}`,
    severity: labels.severity ?? '',
    ...(subject.setup && { labels }),
  };
  if (!alerts.some(({ name, object }) => name === alert.name && object === alert.object)) alerts.push(alert);
}

/** Like most alerts, these name a symptom and no cause. The label `tier` of a series selects the delay. */
function buildRules() {
  const rules = tiers.flatMap((seconds, tier) => [
    {
      alert: 'RequestsFailing',
      // In a short window, a partial outage has good moments that would restart a long delay.
      expr: `avg_over_time(probe_success{tier="${tier}"}[${Math.min(120, Math.max(30, seconds / 2))}s]) < 0.8`,
      for: `${seconds}s`,
      labels: { tier: String(tier) },
      annotations: { summary: 'End-to-end checks of {{ or $labels.service $labels.ingress }} are failing' },
    },
    {
      alert: 'WorkloadUnhealthy',
      expr: `avg_over_time(workload_unhealthy{tier="${tier}"}[30s]) > 0.2`,
      // An ordinary rollout must not fire it.
      for: `${Math.max(seconds, 30) + 15}s`,
      labels: { tier: String(tier) },
      annotations: { summary: 'The workload is not in its desired state' },
    },
    ...buildExporterRules(tier, seconds),
  ]);
  const annotations = { summary: 'Latency is above its usual range' };
  return {
    groups: [
      { name: 'applications', rules: [...rules, { alert: 'LatencyHigh', expr: 'false_alarm == 1', annotations }] },
    ],
  };
}

/** The kubelet's certificate is self-signed. Most of its series are dropped, to save time. */
const containerJob = {
  job_name: 'containers',
  scheme: 'https',
  metrics_path: '/metrics/cadvisor',
  scrape_interval: '30s',
  tls_config: { cert_file: 'client.pem', key_file: 'client.pem', insecure_skip_verify: true },
  static_configs: [{ targets: [`${nodeAddress}:10250`] }],
  metric_relabel_configs: [
    {
      action: 'keep',
      source_labels: ['__name__'],
      regex: 'container_(cpu_usage|cpu_cfs|memory_working_set|network).*',
    },
  ],
};

function buildConfigs(exporter: string, webhook: Webhook | undefined) {
  const receivers = [
    { url: `http://${exporter}/alerts` },
    ...(webhook ? [{ url: webhook.url, http_config: { authorization: { credentials: webhook.token } } }] : []),
  ];
  return {
    prometheus: {
      global: { scrape_interval: '3s', evaluation_interval: '5s' },
      rule_files: ['rules.yaml'],
      scrape_configs: [
        { job_name: 'checks', static_configs: [{ targets: [exporter] }] },
        containerJob,
        buildExporterJob(`http://${exporter}/targets`),
      ],
      alerting: {
        // In the job `checks`, these labels describe this process.
        alert_relabel_configs: ['instance', 'job'].map((label) => ({
          source_labels: ['job'],
          regex: 'checks',
          target_label: label,
          replacement: '',
        })),
        alertmanagers: [{ static_configs: [{ targets: [alertmanagerAddress] }] }],
      },
    },
    alertmanager: {
      route: { receiver: 'all', group_by: ['namespace'], group_wait: '2s', group_interval: '5s' },
      receivers: [{ name: 'all', webhook_configs: receivers }],
    },
  };
}

/** Starts the servers, with their files in `directory`. Alerts also go to `webhook`. */
export async function startMonitoring(
  directory: string,
  kubeconfig: string,
  webhook: Webhook | undefined,
): Promise<Monitoring> {
  await using cleanups = new AsyncDisposableStack();
  const { certData = '', keyData = '' } = loadNodeConfig(kubeconfig).getCurrentUser() ?? {};
  writeFileSync(join(directory, 'client.pem'), atob(certData) + atob(keyData), { mode: 0o600 });
  writeFileSync(join(directory, 'rules.yaml'), stringify(buildRules()));
  const targets = new Set<Target>();
  const measured = new Set<Installation>();
  const exporter = createServer(async (request, response) => {
    if (request.url === '/targets')
      return void response
        .setHeader('content-type', 'application/json')
        .end(JSON.stringify([...targets].flatMap(listTargetExporters)));
    if (request.method === 'GET')
      return void response.end(
        [...[...targets].flatMap(listMetrics), ...[...measured].flatMap(listRequestMetrics)].join(''),
      );
    for (const { status, labels } of Notification.parse(await json(request)).alerts)
      if (status === 'firing') for (const target of targets) recordAlert(target, labels);
    response.end();
  });
  await once(cleanups.use(exporter).listen(0, '127.0.0.1'), 'listening');
  const configs = buildConfigs(`127.0.0.1:${(exporter.address() as AddressInfo).port}`, webhook);

  const servers = cleanups.use(new AsyncDisposableStack());
  async function start(name: keyof typeof configs, program: string, address: string, ...flags: string[]) {
    const path = join(directory, name);
    writeFileSync(`${path}.yaml`, stringify(configs[name]));
    const command = [program, `--config.file=${path}.yaml`, `--web.listen-address=${address}`, ...flags];
    const server = servers.use(startServer(command, `${path}.log`));
    const isReady = async () => (await fetch(`http://${address}/-/ready`)).ok;
    await pollUntil(name, isReady, { timeoutMs: 120_000, intervalMs: 250 });
    return server;
  }
  const storage = `--storage.path=${directory}/alertmanager`;
  await start('alertmanager', 'prometheus-alertmanager', alertmanagerAddress, storage, '--cluster.listen-address=');
  const startPrometheus = () =>
    start('prometheus', 'prometheus', prometheusAddress, `--storage.tsdb.path=${directory}/prometheus`);
  let prometheus = await startPrometheus();

  const running = cleanups.move();
  return {
    measure(installation) {
      measured.add(installation);
      installation.cleanups.defer(() => void measured.delete(installation));
    },
    watch(installation, subject) {
      const target: Target = { installation, subject, since: 0, alerts: [] };
      targets.add(target);
      return {
        alerts: target.alerts,
        startFalseAlarm() {
          target.since = Date.now();
        },
        [Symbol.dispose]: () => void targets.delete(target),
      };
    },
    async interruptPrometheus(durationMs) {
      await prometheus[Symbol.asyncDispose]();
      await setTimeout(durationMs);
      prometheus = await startPrometheus();
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
