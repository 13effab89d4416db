import type { IncomingMessage, ServerResponse } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createLlm } from '../../../src/adapters/llm/llm.ts';
import { fetchText } from '../../../src/adapters/shared/http.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { MendgateError, NoResponseError, NotSentError } from '../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { ConnectorResult } from '../../../src/contracts/connectors/request.ts';
import type { FindingRecord } from '../../../src/contracts/incidents/incident.ts';
import { loadBacklog } from '../../../src/core/incidents/backlog.ts';
import { fetchPlanningState } from '../../../src/core/planning/live-state.ts';
import { bindBulkheads } from '../../../src/core/platform/access/tenancy/scoped-ports.ts';
import { withRedactionKey } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient, SignalSource } from '../../../src/core/platform/ports/evidence-sources.ts';
import type { CompletionRequest } from '../../../src/core/platform/ports/llm.ts';
import type { EmailMessage } from '../../../src/core/platform/ports/notifications.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { withBulkheads } from '../../../src/runtime/bulkheads/ports.ts';
import { connectToCluster, startHangingServer } from '../../support/server/hanging.ts';

const pod = { kind: 'Pod', namespace: 'shop', name: 'cart' } as const;
const writeOptions = { dryRun: false, manager: 'test' };
const forbid = (_: IncomingMessage, response: ServerResponse) => void response.writeHead(403).end('{}');

/** Each `startProcess` has its own memory and shares the store, as Lambda instances do. */
function setUp<P extends Partial<Ports>>(ports: P, wrapStore = (store: Store) => store) {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  const store = wrapStore(createSqliteStore(database));
  let now = '2026-03-01T08:00:00.000Z';
  return {
    startProcess() {
      const guarded = withBulkheads({ ...ports, store, clock: { now: () => now } });
      return (step = 'collect-evidence', tenant = 'acme') => bindBulkheads(guarded, { tenant, step });
    },
    advance(seconds: number) {
      now = addSeconds(now, seconds);
    },
    listOpen: async () => (await loadBacklog(store, 'acme', now)).openCircuits.map(({ target }) => target),
  };
}

const serve = (getCluster: () => Cluster): Pick<Ports, 'clusters'> => ({
  clusters: { open: async () => getCluster() },
});
const open = ({ clusters }: Pick<Ports, 'clusters'>) => clusters.open('prod', 'reader');

async function setUpOutage(wrapStore?: (store: Store) => Store) {
  const [hanging, working] = await Promise.all([startHangingServer(), startHangingServer(forbid)]);
  const state = { cluster: connectToCluster(hanging.url, 1) };
  const world = setUp(
    serve(() => state.cluster),
    wrapStore,
  );
  const first = world.startProcess();
  const cluster = await open(first());
  await expect(cluster.list('Pod')).rejects.toThrow(NoResponseError);
  state.cluster = connectToCluster(working.url);
  return { ...world, first, cluster, working };
}

test('refuses the calls of every process to a target that did not respond, for that tenant only', async () => {
  const { startProcess, cluster, working, listOpen } = await setUpOutage();
  await expect(cluster.delete(pod, 'uid', writeOptions)).rejects.toThrow(NotSentError);
  await expect(open(startProcess()('verify-recovery'))).rejects.toThrow(NotSentError);
  await open(startProcess()('collect-evidence', 'other'));
  expect([working.requests, await listOpen()]).toEqual([[], ['cluster prod']]);
});

test.each([15, -3600])('lets one process test an open circuit with a read after %i s', async (seconds) => {
  const { startProcess, first, advance, working, listOpen } = await setUpOutage();
  advance(seconds);
  await Promise.any([open(startProcess()()), open(startProcess()())]);
  expect(working.requests).toEqual(seconds > 0 ? ['GET /api/v1/namespaces/default'] : []);
  expect(await listOpen()).toEqual([]);
  await open(first());
});

test('opens and closes a circuit without the store', async () => {
  const fail = () => Promise.reject(new MendgateError('Unavailable', 'the table is down', 'Wait.'));
  const { first, advance } = await setUpOutage((store) => ({ ...store, get: fail, write: fail }));
  await expect(open(first())).rejects.toThrow(NotSentError);
  advance(15);
  await open(first());
});

test.each<[string, Parameters<typeof startHangingServer>[0]]>([
  ['denies access', forbid],
  ['does not serve the kind', (_, response) => void response.writeHead(404).end('{}')],
  ['has a broken aggregated API', (_, response) => void response.writeHead(503).end('{}')],
  ['hangs for one kind', undefined],
])('keeps calling a cluster that %s', async (_, answer) => {
  const metrics = connectToCluster((await startHangingServer(answer)).url, answer ? undefined : 1);
  const others = connectToCluster((await startHangingServer(forbid)).url);
  const { startProcess, listOpen } = setUp(serve(() => ({ ...others, list: metrics.list })));
  const cluster = await open(startProcess()());
  for (let call = 0; call < 5; call++) await expect(cluster.list('PodMetrics')).rejects.not.toThrow(NotSentError);
  expect(await listOpen()).toEqual([]);
});

test('lets a verification and a rollback pass 200 evidence reads of the same cluster', async () => {
  const server = await startHangingServer((request, response) => {
    if (request.url?.includes('/cart')) forbid(request, response);
  });
  const cluster = connectToCluster(server.url);
  const getPorts = setUp(serve(() => cluster)).startProcess();
  const collector = await open(getPorts());
  for (let read = 0; read < 200; read++) collector.list('Event').catch(() => {});
  await vi.waitUntil(() => server.waiting.size === 16, { timeout: 3_600_000 });
  await expect((await open(getPorts('verify-recovery'))).get(pod)).rejects.toMatchObject({ code: 'Forbidden' });
  const rollback = (await open(getPorts('roll-back'))).delete(pod, 'uid', writeOptions);
  await expect(rollback).rejects.toMatchObject({ code: 'Forbidden' });
  expect(server.requests).toHaveLength(18);
});

test('sends a read-only runbook command at once or never', async () => {
  const response = Promise.withResolvers<ConnectorResult>();
  const run = vi.fn(() => response.promise);
  const getPorts = setUp({ connectors: { run } as unknown as Ports['connectors'] }).startProcess();
  const { connectors } = getPorts('execute-plan');
  const options = { readOnly: true, timeoutSeconds: 90, maxOutputBytes: 1000 };
  const send = () =>
    connectors.run({ tenant: 'acme', projects: 'all' }, 'host', { type: 'shell', command: 'uptime' }, options);
  const running = Array.from({ length: 256 }, send);
  await expect.poll(() => run.mock.calls.length).toBe(256);
  await expect(send()).rejects.toThrow(NotSentError);
  response.resolve({ is: 'rejected', message: 'access denied' });
  await Promise.all(running);
  expect(run).toHaveBeenCalledTimes(256);
});

test('stops calling an evidence source that hangs, and keeps reading its cluster', async () => {
  const { url } = await startHangingServer();
  const signals: SignalSource = { read: () => fetchText(fetch, url, { maxBytes: 1, timeoutMs: 1 }).then(() => []) };
  const api = connectToCluster((await startHangingServer(forbid)).url);
  const cluster = await open(setUp(serve(() => ({ ...api, signals }))).startProcess()());
  const read = () => cluster.signals?.read('metrics', { at: '', budget: { calls: 1, bytes: 1, seconds: 1 } });
  for (let call = 0; call < 3; call++) await expect(read()).rejects.toThrow(NoResponseError);
  await expect(read()).rejects.toThrow(NotSentError);
  await expect(cluster.get(pod)).rejects.toMatchObject({ code: 'Forbidden' });
});

test('opens no circuit when a source is too slow for the checklist of the setup', async () => {
  const { url } = await startHangingServer();
  const hang = () => fetchText(fetch, url, { maxBytes: 1, timeoutMs: 1 }).then(() => []);
  const source: EvidenceClient = { name: 'thanos', type: 'prometheus', locateRequestMetrics: hang };
  const evidence: Ports['evidence'] = { open: async () => [source] };
  const { startProcess, listOpen } = setUp({ evidence });
  const [client] = await startProcess()().evidence.open({ tenant: 'acme' });
  const query = { at: '', budget: { calls: 1, bytes: 1, seconds: 1 } };
  for (let call = 0; call < 4; call++)
    await expect(client?.locateRequestMetrics?.(query)).rejects.toThrow(NoResponseError);
  expect(await listOpen()).toEqual([]);
});

test('fails the next calls to a model at once after it timed out, and does not charge for them', async () => {
  const baseUrl = (await startHangingServer()).url;
  const llm = createLlm({
    provider: 'openai',
    baseUrl,
    apiKey: 'none',
    models: { cheap: ['small'], strong: ['small'] },
  });
  const { startProcess, advance } = setUp({ llm });
  const request: CompletionRequest = {
    model: 'small',
    system: '',
    messages: [],
    schema: {},
    maxTokens: 1,
    timeoutSeconds: 0.001,
    deadlineSeconds: 3600,
    retry: { attempts: 1, initialDelaySeconds: 0 },
    beforeRetry: async () => true,
  };
  const complete = () => startProcess()().llm.complete(request);
  expect(await complete()).toMatchObject({ failure: { reason: 'timeout' } });
  expect(await complete()).toMatchObject({ failure: { reason: 'unavailable' }, mayBeBilled: false });
  advance(60);
  expect(await complete()).toMatchObject({ failure: { reason: 'timeout' } });
});

test('stops waiting for a recipient whose email timed out, and still sends to the others', async () => {
  const send = vi.fn(async ({ to }: EmailMessage) => {
    if (to === 'ada') throw new NoResponseError('no response from the mail server', 'Check it.');
    return 'sent' as const;
  });
  const { email } = setUp({ email: { send } }).startProcess()();
  const sendTo = (to: string) => email.send({ to, subject: '', text: '', html: '', id: to });
  await expect(sendTo('ada')).rejects.toThrow(NoResponseError);
  await expect(sendTo('ada')).rejects.toThrow(NotSentError);
  expect(await sendTo('bob')).toBe('sent');
});

test('plans that arrive during a slow list share the next read of every list, and never an earlier one', async () => {
  const listed: string[] = [];
  const slowList = Promise.withResolvers<void>();
  const list = async (kind: string) => {
    const metadata = { name: `read-${listed.filter((other) => other === kind).length}`, namespace: 'shop' };
    listed.push(kind);
    if (kind === 'Pod') await slowList.promise;
    return [{ apiVersion: 'v1', kind, metadata }];
  };
  const cluster = { list } as unknown as Cluster;
  const clusters = withRedactionKey(serve(() => cluster).clusters, { read: async () => ['key'] });
  const bind = setUp({ clusters }).startProcess();
  const finding = { analysis: { object: pod }, actions: [{ id: 'pod.evict' }] } as unknown as FindingRecord;
  async function readService() {
    const state = await fetchPlanningState(await open(bind('plan')), [finding], '2026-03-01T08:00:00.000Z');
    const services = state.list('Service', 'shop');
    return services.is === 'found' ? services.objects[0]?.metadata.name : undefined;
  }

  const plans = [];
  for (let count = 0; count < 4; count++) {
    plans.push(readService());
    await setImmediate();
  }
  slowList.resolve();
  expect([...(await Promise.all(plans)), await readService()]).toEqual([0, 1, 1, 1, 2].map((n) => `read-${n}`));
});
