// Deploys service.go, releases new versions of it, and plays its users.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { sum } from 'simple-statistics';
import { runInstaller } from '../../conda.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { ensureCachedDirectory } from '../../node/install.ts';
import { applyManifest, type Cluster } from '../faults/cluster.ts';
import type { Manifest } from '../faults/manifests.ts';
import { durationBucketsMs, Traffic } from '../faults/traffic.ts';
import type { Behavior, Case } from './cases.ts';

export const servicePort = 8080;
/** Each is equally likely. The last one does not exist. */
const paths = Object.entries({ '/products': 11, '/cart': 6, '/checkout': 2, '/favicon.ico': 1 }).flatMap(
  ([path, weight]) => Array<string>(weight).fill(path),
);

/** Compiles the service into a layer in the user's cache, unless that was done before. */
export function ensureServiceLayer(): string {
  const source = join(import.meta.dirname, 'service.go');
  const build = (layer: string) =>
    runInstaller('env', ['CGO_ENABLED=0', 'go', 'build', '-trimpath', '-o', join(layer, 'usr/bin/service'), source]);
  return ensureCachedDirectory('release-service', readFileSync(source, 'utf8'), build);
}

/** A running service with users. Disposing it ends their requests. */
export interface Service extends Disposable {
  /** Applies a new version, without waiting for its rollout. */
  release(change: Behavior): Promise<void>;
  /** Makes every request fail, without a change in the cluster. */
  fail(): Promise<void>;
  /** Counts the requests that users have sent so far, and those that failed or took over a second. */
  countRequests(): { total: number; bad: number };
}

function buildManifests({ id: namespace, delivery }: Case, name: string, image: string, variables: object): Manifest[] {
  const [metadata, labels] = [{ name, namespace }, { app: name }];
  const data = Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, String(value)]));
  const isInline = delivery === 'template';
  const container = {
    name,
    image,
    env: isInline ? Object.entries(data).map(([key, value]) => ({ name: key, value })) : [],
    envFrom: isInline ? [] : [{ configMapRef: { name } }],
    readinessProbe: { httpGet: { path: '/ready', port: servicePort }, periodSeconds: 5, timeoutSeconds: 5 },
  };
  const template = {
    metadata: { labels, annotations: { 'checksum/config': isInline ? 'none' : `${data.VERSION}` } },
    spec: { containers: [container], automountServiceAccountToken: false },
  };
  const ports = [{ port: 80, targetPort: servicePort }];
  return [
    ...(isInline ? [] : [{ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }]),
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports } },
  ];
}

/** Sends requests at random times, as independent users do, until the signal aborts. */
async function sendRequests(traffic: Traffic, perSecond: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    // The traffic counts each failure.
    traffic.send(paths[Math.floor(Math.random() * paths.length)] ?? '').catch(() => undefined);
    await setTimeout((-1000 * Math.log(1 - Math.random())) / perSecond);
  }
}

/** Deploys a service in the namespace of a case, and starts its traffic once it answers. */
export async function startService(cluster: Cluster, image: string, subject: Case, name: string): Promise<Service> {
  let version = 0;
  async function release(change: Behavior): Promise<void> {
    const variables = { ...subject.before, ...change, VERSION: `1.${version++}.0` };
    for (const manifest of buildManifests(subject, name, image, variables)) await applyManifest(cluster, manifest);
  }
  await release({});
  const findEntrance = () => ({
    host: cluster.list('Service', [subject.id]).find(({ metadata }) => metadata?.name === name)?.spec?.clusterIP,
  });
  const control = new Traffic(findEntrance);
  const isReady = async () => (await control.send('/ready')) === '';
  await pollUntil(`${subject.id}/${name} to answer`, isReady, { timeoutMs: 180_000, intervalMs: 1000 });

  const [traffic, users] = [new Traffic(findEntrance), new AbortController()];
  void sendRequests(traffic, subject.requestsPerSecond, users.signal);
  return {
    release,
    fail: async () => void (await control.send('/break')),
    countRequests() {
      const total = sum([...traffic.histograms.values()].map((counts) => counts.at(-1) ?? 0));
      const withinSecond = (status: number) => traffic.histograms.get(status)?.[durationBucketsMs.indexOf(1000)] ?? 0;
      return { total, bad: total - withinSecond(200) - withinSecond(404) };
    },
    [Symbol.dispose]: () => users.abort(),
  };
}
