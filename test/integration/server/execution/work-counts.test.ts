import { expect, test } from 'vitest';
import { buildAppTemplate, scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

/** Starts a server with the default recovery settings that records each read of the cluster. */
async function startCountingServer() {
  const reads: { at: string; what: string }[] = [];
  const counts = { storeReads: 0 };
  function wrapPorts(ports: Ports): Ports {
    const track =
      <A extends unknown[], R>(read: (...args: A) => R, describe: (...args: A) => string | false) =>
      (...args: A) => {
        const what = describe(...args);
        if (what) reads.push({ at: ports.clock.now(), what });
        return read(...args);
      };
    const wrap = (cluster: Cluster): Cluster => ({
      ...cluster,
      list: track(cluster.list, (kind) => `list ${kind}`),
      get: track(cluster.get, ({ kind }) => `get ${kind}`),
      logs: track(cluster.logs, ({ pod }) => `logs ${pod.split('-')[0]}`),
      // Lists are shared only for clusters that can list every kind.
      isSimulated: false,
      listableKinds: undefined,
      // The scheduled recording of changes lists all namespaces.
      ...(cluster.listByType && {
        listByType: track(
          cluster.listByType,
          ({ kind }, { namespace, name }) => !!namespace && !name && `list ${kind}`,
        ),
      }),
    });
    const count =
      <A extends unknown[], R>(read: (...args: A) => R) =>
      (...args: A) => {
        counts.storeReads += 1;
        return read(...args);
      };
    return {
      ...ports,
      store: { ...ports.store, get: count(ports.store.get), query: count(ports.store.query) },
      clusters: withRedactionKey({ open: async (...args) => wrap(await ports.clusters.open(...args)) }, ports.secrets),
    };
  }
  const server = await startLifecycleServer({
    wrapPorts,
    config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900, watchSeconds: 1800 } }),
  });
  async function investigate() {
    await server.fire(cart);
    return server.until('a plan', () => findPendingApproval(server));
  }
  return {
    server,
    reads,
    counts,
    investigate,
    async approve() {
      const request = await investigate();
      reads.length = 0;
      await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    },
    async run(seconds: number) {
      const end = Date.parse(server.now()) + seconds * 1000;
      await server.until('time to pass', async () => Date.parse(server.now()) >= end || undefined);
    },
    /** Adds workloads that nothing calls to the namespace. Every second one is out of memory. */
    addUnrelated(count: number) {
      const scenario = scenarios['demo-memory'];
      const unrelated = Array.from({ length: count }, (_, index) => ({
        name: `other${index}`,
        replicas: 1,
        revisions: [{ secondsAgo: 600, template: buildAppTemplate(`other${index}`) }],
        requirements: { listensOn: 8080, ...(index % 2 === 0 && { memory: '1Gi' }) },
      }));
      server.demo.seed({ ...scenario, workloads: [...scenario.workloads, ...unrelated] });
    },
    listLogs: () => reads.map(({ what }) => what).filter((what) => what.startsWith('logs ')),
  };
}

test('a fix is executed, verified and watched with few reads, and only of related logs', async () => {
  const { server, reads, counts, approve, run, listLogs } = await startCountingServer();
  await approve();
  await run(30);
  await server.resolve(cart);
  await server.reach('recovered');
  expect(counts.storeReads).toBeLessThanOrEqual(740);
  await run(1900);
  expect(reads.length).toBeLessThanOrEqual(950);
  expect(new Set(listLogs())).toEqual(new Set(['logs cart', 'logs web']));
});

test('while an alert keeps firing, the cluster is checked once a minute, and at once when it resolves', async () => {
  const { server, reads, approve, run } = await startCountingServer();
  await approve();
  await run(70);
  reads.length = 0;
  await run(300);
  const checks = [...Map.groupBy(reads, ({ at }) => at).values()];
  expect(checks).toHaveLength(5);
  expect(Math.max(...checks.map(({ length }) => length))).toBeLessThanOrEqual(26);
  await server.resolve(cart);
  await run(10);
  expect(await server.incident()).toMatchObject({ status: 'recovered' });
});

test('the change history and the evidence share one list of each kind', async () => {
  const { server, reads, investigate } = await startCountingServer();
  await server.send('POST', '/api/v1/demo/outages', { as: 'ada', body: { scenario: 'config' } });
  await server.until('a plan', () => findPendingApproval(server));
  reads.length = 0;
  await investigate();
  await server.pass(30);
  const count = (kind: string) => reads.filter(({ what }) => what === `list ${kind}`).length;
  // Only the history reads Roles. Planning reads its kinds again, because stored evidence is redacted.
  expect(['Role', 'Ingress', 'Event', 'Deployment'].map(count)).toEqual([1, 1, 1, 2]);
  expect(reads.length).toBeLessThanOrEqual(67);
});

test('an alert among 100 unrelated workloads reads no more logs than among 10, and reports no gap', async () => {
  async function listLogsAmong(count: number) {
    const { server, addUnrelated, investigate, listLogs } = await startCountingServer();
    addUnrelated(count);
    await investigate();
    expect(await server.incident()).toMatchObject({ diagnosis: { evidenceGaps: [] }, unrelated: { count: count / 2 } });
    return listLogs();
  }
  expect(await listLogsAmong(100)).toEqual(await listLogsAmong(10));
});

test('the logs of unrelated workloads are read if nothing on the path explains the alert', async () => {
  const { server, addUnrelated, listLogs } = await startCountingServer();
  addUnrelated(10);
  await server.fire({ ...cart, deployment: 'search' });
  await server.pass(30);
  expect(listLogs()).toEqual(expect.arrayContaining(['logs search', 'logs other0', 'logs other1']));
});
