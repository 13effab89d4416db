// Runs Mendgate and Prometheus beside the test node, with the default settings for the change history.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { sum } from 'simple-statistics';
import { stringify } from 'yaml';
import { HistorySettings } from '../../../src/contracts/changes/history.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { pushImage } from '../../node/images.ts';
import { applyManifest, type Cluster, connectToNode } from '../faults/cluster.ts';
import { prometheusUrl } from '../faults/monitoring.ts';
import { startServer } from '../faults/processes.ts';
import { changeSetting, type MendgateServer, startMendgate } from '../faults/responders/mendgate-server.ts';
import type { Case } from './cases.ts';
import { ensureServiceLayer, type Service, servicePort, startService } from './service.ts';

/** The name of the service that is released, and of the unrelated one. */
export const releasedName = 'cart';
const otherName = 'search';

const defaultHistory = join(import.meta.dirname, '../../../layers/default-config/history.json');

/** Numbers of Mendgate's requests. */
export type Reads = Record<'kubernetes' | 'prometheus', number>;

/** The namespace of a case. Disposing it deletes it. */
export interface Installation extends AsyncDisposable {
  service: Service;
  other: Service | undefined;
}

export interface Testbed extends AsyncDisposable {
  server: MendgateServer;
  install(subject: Case): Promise<Installation>;
  /** Returns a function that counts Mendgate's requests from now on, less those of an idle change history. */
  startCountingReads(): Promise<() => Promise<Reads>>;
}

/** A usual alert on failed requests, with a short delay. It is sent nowhere, and only shows when a team would be paged. */
const errorAlert = {
  alert: 'HighErrorRate',
  expr: `sum by (namespace, app) (rate(http_server_request_duration_seconds_count{http_response_status_code="500"}[2m]))
    / sum by (namespace, app) (rate(http_server_request_duration_seconds_count[2m])) > 0.05`,
  for: '3m',
};

/** Starts a Prometheus that scrapes the pods of some namespaces. Debian's build cannot discover pods itself. */
async function startPrometheus(directory: string, cluster: Cluster, namespaces: ReadonlySet<string>) {
  await using cleanups = new AsyncDisposableStack();
  const discovery = createServer((_, response) => {
    const targets = cluster.list('Pod', [...namespaces]).flatMap(({ metadata, status }) => {
      const labels = { namespace: metadata?.namespace, pod: metadata?.name, app: metadata?.labels?.app };
      return status?.podIP ? { targets: [`${status.podIP}:${servicePort}`], labels } : [];
    });
    response.setHeader('content-type', 'application/json').end(JSON.stringify(targets));
  });
  await once(cleanups.use(discovery).listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(discovery.address() as AddressInfo).port}`;
  const path = join(directory, 'prometheus');
  const config = {
    global: { scrape_interval: '15s', evaluation_interval: '15s' },
    rule_files: ['rules.yaml'],
    scrape_configs: [{ job_name: 'pods', http_sd_configs: [{ url, refresh_interval: '2s' }] }],
  };
  writeFileSync(`${path}.yaml`, stringify(config));
  writeFileSync(join(directory, 'rules.yaml'), stringify({ groups: [{ name: 'services', rules: [errorAlert] }] }));
  const flags = [`--config.file=${path}.yaml`, `--storage.tsdb.path=${path}`];
  const address = `--web.listen-address=${new URL(prometheusUrl).host}`;
  cleanups.use(startServer(['prometheus', ...flags, address], `${path}.log`));
  const isReady = async () => (await fetch(`${prometheusUrl}/-/ready`)).ok;
  await pollUntil('Prometheus', isReady, { timeoutMs: 120_000, intervalMs: 250 });
  return cleanups.move();
}

/** Adds up the series of a page of metrics that begin with a pattern. */
const sumSeries = (page: string, series: RegExp): number =>
  sum(page.split('\n').flatMap((line) => (series.test(line) ? Number(line.split(' ').at(-1)) : [])));

async function countReads(cluster: Cluster): Promise<Reads> {
  // Mendgate has the only service accounts outside kube-system that send requests.
  const kubernetes = /^apiserver_flowcontrol_dispatched_requests_total\{flow_schema="service-accounts"/;
  const prometheus = /^prometheus_http_requests_total\{.*handler="\/api\/v1\//;
  return {
    kubernetes: sumSeries(await cluster.send('GET', '/metrics'), kubernetes),
    prometheus: sumSeries(await (await fetch(`${prometheusUrl}/metrics`)).text(), prometheus),
  };
}

/** Prepares the node of `kubeconfig`. The data and logs of the servers are in `directory`. */
export async function startTestbed(kubeconfig: string, directory: string): Promise<Testbed> {
  await using cleanups = new AsyncDisposableStack();
  const cluster = cleanups.use(await connectToNode(kubeconfig));
  const namespaces = new Set<string>();
  const image = await pushImage('shop/service:1', { Entrypoint: ['service'] }, [ensureServiceLayer()]);
  cleanups.use(await startPrometheus(directory, cluster, namespaces));
  const server = cleanups.use(await startMendgate(directory, kubeconfig, false));
  const history = HistorySettings.parse(JSON.parse(readFileSync(defaultHistory, 'utf8')));
  // Until the interval is set back, the server reads more often, which makes this count quick.
  await server.waitUntilRecorded();
  const first = await countReads(cluster);
  await server.waitUntilRecorded();
  const idleRead = (await countReads(cluster)).kubernetes - first.kubernetes;
  await changeSetting(server.api, 'history', history);
  const running = cleanups.move();
  return {
    server,
    async install(subject) {
      await using installed = new AsyncDisposableStack();
      await applyManifest(cluster, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: subject.id } });
      namespaces.add(subject.id);
      installed.defer(async () => {
        namespaces.delete(subject.id);
        await cluster.send('DELETE', `/api/v1/namespaces/${subject.id}`);
      });
      const start = async (name: string) => installed.use(await startService(cluster, image, subject, name));
      const other = subject.otherFailsAfterSeconds === undefined ? undefined : await start(otherName);
      const service = await start(releasedName);
      const kept = installed.move();
      return { service, other, [Symbol.asyncDispose]: () => kept.disposeAsync() };
    },
    async startCountingReads() {
      const [start, startedAt] = [await countReads(cluster), Date.now()];
      return async () => {
        const end = await countReads(cluster);
        const idle = idleRead * Math.floor((Date.now() - startedAt) / 1000 / history.intervalSeconds);
        return { kubernetes: end.kubernetes - start.kubernetes - idle, prometheus: end.prometheus - start.prometheus };
      };
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
