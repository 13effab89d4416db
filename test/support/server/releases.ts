// A server whose change recorder runs, with a cluster whose workloads a test releases and a source that counts their requests.
import { expect, onTestFinished } from 'vitest';
import { buildAppTemplate, type Scenario } from '../../../src/adapters/demo/index.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { addSeconds, toMillis } from '../../../src/contracts/common/time.ts';
import type { JudgedRelease } from '../../../src/contracts/releases/release.ts';
import { withRedactionKey } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { listJudgedReleases } from '../../../src/core/releases/records.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { createRequestCounter } from '../builders/request-counter.ts';
import { startTestServer } from './http.ts';
import { type TestServerOptions, tenant } from './test-server.ts';

/** The tag of an image says how it behaves. A version that starts with none of these works. */
const faults = { failing: '2.0.', slow: '3.0.', rejecting: '5.0.', hanging: '6.0.', renaming: '7.0.' };
/** A version for each behavior. */
export const versions = {
  harmless: '1.5.0',
  failing: '2.0.0',
  slow: '3.0.0',
  crashing: '4.0.0',
  rejecting: '5.0.0',
  hanging: '6.0.0',
  renaming: '7.0.0',
};

export const history = { tenant, cluster: 'demo' };
export const toWorkload = (name: string) => ({ kind: 'Deployment', namespace: 'shop', name }) as const;
const toImage = (name: string, version: string) => `registry.example/shop/${name}:${version}`;

export interface ReleaseServerOptions extends Pick<TestServerOptions, 'config' | 'wrapPorts'> {
  /** `web` calls `cart`, which calls `db` and reads the ConfigMap `cart-config`. `search` is unrelated. */
  moreWorkloads?: readonly string[];
  /** The requests per second of each workload (default 4), or null if nothing counts them. */
  rate?: number | null;
  /** The share of all requests that always fails. */
  steadyShare?: number;
  /** Set if the metric has no routes, so that it counts health checks with the other requests. */
  lacksRoutes?: boolean;
}

function buildScenario(moreWorkloads: readonly string[]): Scenario {
  const calls: Record<string, Record<string, string>> = {
    web: { CART_URL: 'http://cart' },
    cart: { DB_URL: 'http://db' },
  };
  const workloads = ['web', 'cart', 'db', 'search', ...moreWorkloads].map((name) => {
    const config = name === 'cart' ? { envFrom: [{ configMapRef: { name: 'cart-config' } }] } : {};
    return {
      name,
      replicas: 2,
      revisions: [{ secondsAgo: 9 * 86_400, template: buildAppTemplate(name, config, calls[name]) }],
      requirements: { listensOn: 8080, crashingImages: [toImage(name, versions.crashing)] },
    };
  });
  return { namespace: 'shop', workloads, configMaps: { 'cart-config': { MODE: 'capture' } } };
}

/** Starts the server, and lets it record the cluster for the first time. */
export async function startReleaseServer({
  moreWorkloads = [],
  rate = 4,
  steadyShare = 0,
  ...options
}: ReleaseServerOptions = {}) {
  const scenario = buildScenario(moreWorkloads);
  const served: { name: string; from: number; version: string }[] = [];
  const outages: { name: string; from: number; share: number }[] = [];
  const scans: { name: string; from: number; rate: number }[] = [];
  const idleSince = new Map<string, number>();
  let isSourceDown = false;
  let syncedCommit: string | undefined;
  /** The requests to the cluster and the source, apart from those of the scheduled read of the history. */
  const reads: string[] = [];
  const findVersion = (name: string, second: number) =>
    served.findLast((item) => item.name === name && item.from <= second)?.version ?? '1.4.2';

  const countRequests = createRequestCounter((from, to, name) => {
    if (isSourceDown) throw new MendgateError('Unavailable', 'the source does not answer', 'Check the source.');
    const counts = { total: 0, failed: 0, slow: 0, rejected: 0 };
    for (let second = Math.round(from); second < Math.round(to); second++) {
      const version = findVersion(name, second);
      if (version.startsWith(faults.hanging) || second >= (idleSince.get(name) ?? Infinity)) continue;
      const outage = outages.findLast((item) => item.name === name && item.from <= second)?.share ?? 0;
      const refused = version.startsWith(faults.rejecting) ? 0.4 * (rate ?? 0) : 0;
      counts.rejected += refused + (scans.findLast((item) => item.name === name && item.from <= second)?.rate ?? 0);
      counts.total += (rate ?? 0) - refused;
      counts.failed += (rate ?? 0) * Math.min(1, steadyShare + outage + (version.startsWith(faults.failing) ? 0.2 : 0));
      counts.slow += version.startsWith(faults.slow) ? (rate ?? 0) : 0;
    }
    const { total, failed, slow, rejected } = counts;
    const slowerThan = [0.1, 1, 2.5].map((bound): [number, number] => [bound, slow]);
    const route = findVersion(name, from).startsWith(faults.renaming) ? '/v2/items' : '/items';
    return { ...(!options.lacksRoutes && { route }), total, failed, rejected, slowerThan };
  });
  const track =
    <A extends unknown[], R>(read: (...args: A) => R, describe: (...args: A) => string) =>
    (...args: A) => {
      reads.push(describe(...args));
      return read(...args);
    };
  const source: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    countRequests: track(countRequests, ({ workload }) => `count ${workload}`),
  };
  const wrap = (cluster: Cluster): Cluster => ({
    ...cluster,
    isSimulated: false,
    list: track(cluster.list, (kind) => `list ${kind}`),
    logs: track(cluster.logs, () => 'logs'),
    findGitOpsObjects: async (kind, name) => {
      const status = { operationState: { syncResult: { revision: syncedCommit } } };
      return syncedCommit ? [{ apiVersion: 'argoproj.io/v1alpha1', kind, metadata: { name }, status }] : [];
    },
  });
  const wrapPorts = (ports: Ports): Ports => ({
    ...(options.wrapPorts?.(ports) ?? ports),
    clusters: withRedactionKey({ open: async (...args) => wrap(await ports.clusters.open(...args)) }, ports.secrets),
    evidence: { ...ports.evidence, open: async () => (rate === null ? [] : [source]) },
  });
  const server = await startTestServer({
    scenario,
    wrapPorts,
    usersWithEmail: ['ada'],
    config(defaults) {
      const config = { ...defaults, recovery: { ...defaults.recovery, alertResolveSeconds: 900 } };
      return options.config?.(config) ?? config;
    },
  });
  onTestFinished(() => expect(server.errors).toEqual([]));
  const getSecond = () => toMillis(server.now()) / 1000;

  /** A revert changes what is served too. */
  async function noteVersions() {
    for (const { metadata, spec } of await server.demo.cluster('reader').list('Deployment', 'shop')) {
      const version = /"image":"[^"]*:([^"]+)"/.exec(JSON.stringify(spec))?.[1] ?? '';
      if (version !== findVersion(metadata.name, Infinity))
        served.push({ name: metadata.name, from: getSecond() + 2, version });
    }
  }
  let applied = 0;
  async function tick(seconds = 5) {
    server.advance(seconds);
    const result = await recordChanges.run(server.ports, { tenant, periodSeconds: seconds });
    await server.drain();
    if (applied < server.appliedCount()) await noteVersions();
    applied = server.appliedCount();
    return result;
  }
  const listReleases = () =>
    listJudgedReleases(server.ports.store, { ...history, from: '2000-01-01T00:00:00.000Z', to: server.now() });
  const edit = (kind: 'Deployment' | 'ConfigMap', name: string, path: string, value: unknown, by = 'deploy-pipeline') =>
    server.demo.edit({ ...scenario, edits: [{ by, kind, name, path, value }] });
  /** Runs the recorder and the worker until `probe` returns a value. */
  async function runUntil<T>(description: string, probe: () => Promise<T | undefined>, maxSeconds = 900): Promise<T> {
    for (const end = addSeconds(server.now(), maxSeconds); server.now() < end; await tick()) {
      const value = await probe();
      if (value !== undefined) return value;
    }
    throw new Error(`timed out waiting for ${description}: ${JSON.stringify(await listReleases())}`);
  }
  await tick();
  server.advance(30);

  return {
    ...server,
    reads,
    tick,
    edit,
    runUntil,
    listReleases,
    async run(seconds: number) {
      for (const end = addSeconds(server.now(), seconds); server.now() < end;) await tick();
    },
    /** With a `commit`, Argo CD applies the release. */
    release(name: string, version: string, commit?: string) {
      syncedCommit = commit;
      const by = commit && 'argocd-controller';
      edit('Deployment', name, '/spec/template/spec/containers/0/image', toImage(name, version), by);
      served.push({ name, from: getSecond() + 2, version });
    },
    /** From now on, this share of the requests to a workload fails, whatever it runs. */
    fail: (name: string, share: number) => void outages.push({ name, from: getSecond(), share }),
    /** From now on, a workload also gets this many requests a second that it rejects. */
    scan: (name: string, rate: number) => void scans.push({ name, from: getSecond(), rate }),
    /** From now on, a workload gets no requests. */
    stopTraffic: (name: string) => void idleSince.set(name, getSecond()),
    stopSource() {
      isSourceDown = true;
    },
    /** Waits for the verdict on the latest release of a workload, which must have been made after `since`. */
    waitForVerdict: (name: string, since = ''): Promise<JudgedRelease> =>
      runUntil(`the verdict on ${name}`, async () => {
        const latest = (await listReleases()).find(({ resource, at }) => resource.name === name && at > since);
        return latest?.verdict === 'pending' ? undefined : latest;
      }),
  };
}
