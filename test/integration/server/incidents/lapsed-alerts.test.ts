import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { toMillis } from '../../../../src/contracts/common/time.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';

/** The value of the alert's query, which alerts below 0.9, or what has happened to it. */
type Metric = number | 'down' | 'no data' | 'rule deleted';

/** Starts an incident of the demo's `cart` with a pending plan. */
async function start(initial: Metric) {
  const prometheus = { metric: initial, queries: 0 };
  const read = () => {
    if (prometheus.metric === 'down') throw new MendgateError('Unavailable', 'connection refused', 'Start it.');
    return prometheus.metric;
  };
  const source: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    async findAlertRule() {
      prometheus.queries += 1;
      const measures = [{ query: 'success', threshold: { operator: '<', value: 0.9 } as const }];
      return read() === 'rule deleted' ? undefined : { origin: 'source', measures, labels: {}, windowSeconds: 60 };
    },
    async queryMetrics({ range }) {
      const value = read();
      const end = Math.floor(toMillis(range.to) / 1000);
      const values = [end - 30, end - 15, end].map((time): [number, number] => [time, Number(value)]);
      return { series: typeof value === 'number' ? [{ labels: {}, values }] : [] };
    },
  };
  const server = await startLifecycleServer({
    wrapPorts: (ports) => ({ ...ports, evidence: { open: async () => [source] } }),
  });
  await server.fire(cart);
  await server.pass(30);
  const { id } = await server.reach('waiting');
  return {
    ...server,
    id,
    prometheus,
    async wait(times: number, seconds = 60) {
      for (let turn = 0; turn < times; turn++) await server.pass(seconds);
    },
    async show() {
      const { incident, proposals, overview } = IncidentDetails.parse(await server.get(`incidents/${id}`));
      return { status: incident.status, reason: incident.reason, plan: proposals[0]?.status, next: overview.next.text };
    },
  };
}

const staysOpen = (why: string) => ({
  status: 'waiting',
  plan: expect.not.stringMatching('withdrawn'),
  next: expect.stringContaining(`The alerts have resolved, but the incident stays open because ${why}`),
});
const closed = { status: 'closed', reason: 'all alerts have resolved', plan: 'withdrawn' };
const query = 'the query of "KubePodCrashLooping"';

test.each<[Metric, Metric, string]>([
  [0.42, 0.99, `${query} still returns 0.42 (alerts at < 0.9).`],
  [0.42, 'rule deleted', `${query} still returns 0.42`],
  ['down', 0.99, `${query} cannot be read from metrics (connection refused).`],
  ['no data', 0.99, `${query} returns no data from metrics.`],
])('resolved alerts close no incident while their query is %s, and do once it is %s', async (during, after, why) => {
  const server = await start(0.42);
  server.demo.seed('demo-healthy');
  server.prometheus.metric = during;
  await server.resolve(cart);
  await server.wait(3);
  expect(await server.show()).toMatchObject(staysOpen(why));
  server.prometheus.metric = after;
  await server.wait(2);
  expect(await server.show()).toMatchObject(closed);
});

test('a plan stays while its finding is still there, although the alert has no query', async () => {
  const server = await start('rule deleted');
  await server.resolve(cart);
  await server.wait(2);
  expect(await server.show()).toMatchObject(staysOpen('Mendgate still finds "cart: OOMKilled'));
  server.demo.seed('demo-healthy');
  await server.wait(2);
  expect(await server.show()).toMatchObject(closed);
});

test('an incident closes at once if the reading agrees with its alerts', async () => {
  const server = await start(0.42);
  server.demo.seed('demo-healthy');
  server.prometheus.metric = 0.99;
  await server.resolve(cart);
  expect(await server.show()).toMatchObject(closed);
});

test('a series that has gone for good keeps an incident open for ten minutes', async () => {
  const server = await start(0.42);
  server.demo.seed('demo-healthy');
  server.prometheus.metric = 'no data';
  await server.resolve(cart);
  await server.wait(2, 310);
  expect(await server.show()).toMatchObject(closed);
});

test('a source that stays down is asked less and less often, and the incident closes after six hours', async () => {
  const server = await start(0.42);
  server.prometheus.metric = 'down';
  await server.resolve(cart);
  await server.wait(1, 3000);
  server.prometheus.queries = 0;
  await server.wait(9);
  expect(server.prometheus.queries).toBe(0);
  await server.wait(3, 7200);
  expect(await server.show()).toMatchObject({
    status: 'closed',
    reason: expect.stringMatching(/resolved for 6 h\w*, although .* cannot be read/),
  });
});

test('an alert that fires again finds its plan still pending, and a rejection does not close a lapsed incident', async () => {
  const server = await start(0.42);
  const request = await server.approvalRequest();
  await server.resolve(cart);
  await server.fire(cart);
  expect(await server.show()).toMatchObject({ status: 'waiting', next: expect.stringMatching(/^Approve or reject/) });
  await server.resolve(cart);
  await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash, reason: 'no' } });
  await server.wait(3);
  expect((await server.log(server.id)).map(({ event }) => event)).not.toContain('incident_closed');
});
