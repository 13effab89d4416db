import { describe, expect, test, vi } from 'vitest';
import { createTargetError } from '../../../src/adapters/probes/network.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { Service } from '../../../src/contracts/probes/manifest.ts';
import type { ServiceFailure } from '../../../src/contracts/probes/schedule.ts';
import { bindBulkheads } from '../../../src/core/platform/access/tenancy/scoped-ports.ts';
import { toServiceName } from '../../../src/core/platform/common/service-names.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { type ServiceTurn, sendInTurn } from '../../../src/core/platform/ports/probes.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { runProbes } from '../../../src/core/probes/run-probes.ts';
import { trackFailures } from '../../../src/core/probes/services/alerts.ts';
import { withBulkheads } from '../../../src/runtime/bulkheads/ports.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { createModelStore } from '../../support/port-contracts/store/model.ts';
import { startVirtualTime } from '../../support/virtual-time.ts';

const [tenant, start] = ['default', '2026-03-01T08:00:00.000Z'];
const config = loadConfig(undefined);

/** Services and a source that take `getSeconds` for each answer. Each `startProcess` shares only the store. */
function setUp(getSeconds: (url: string) => number) {
  const { clock, timer, run } = startVirtualTime(start);
  const store = createModelStore();
  const load = { sent: [] as string[], open: 0, most: 0 };
  async function answer(url: string, timeoutSeconds = Infinity): Promise<void> {
    load.sent.push(url);
    load.most = Math.max(load.most, ++load.open);
    await timer.sleep(Math.min(getSeconds(url), timeoutSeconds));
    load.open--;
    if (getSeconds(url) > timeoutSeconds) throw createTargetError('ETIMEDOUT', 'timed out');
  }
  const prober = {
    request: ({ url }: { url: string }, seconds: number) =>
      answer(url, seconds).then(() => ({ status: 200, body: '' })),
  };
  const queryMetrics = vi.fn(() => answer('query'));
  const evidence = { open: async () => [{ name: 'metrics', type: 'prometheus', queryMetrics }] };
  const settings = createSettingsReader(store, config);
  function startProcess(step = 'process-probe-job') {
    const ports = withBulkheads({ store, clock, timer, settings, prober, evidence } as unknown as Ports);
    return bindBulkheads(ports, { tenant, step });
  }
  const probe = async (services: Service[], ports = startProcess()) =>
    (await runProbes(ports, { tenant, id: 'r'.repeat(26), manifest: { name: 'shop', services } })).report;
  const hold = (turn: Partial<ServiceTurn<void>>, url = 'http://cart/') =>
    sendInTurn(
      startProcess().prober,
      { names: ['cart'], purpose: 'incident', maxWaitSeconds: 90, timeoutSeconds: 300, ...turn },
      () => answer(url),
    );
  return { clock, timer, run, load, queryMetrics, startProcess, probe, hold };
}

test.each([
  ['https://Shop.example.com./cart', 'http://shop.example.com:8080/', true],
  ['http://cart.shop/', 'http://cart.shop.svc.cluster.local:8080/', true],
  ['http://cart-0.cart.shop.svc/', 'http://cart.shop.svc/', true],
  ['http://localhost:8080/', 'http://[::1]:8080/', true],
  ['http://127.0.0.1:8080/', 'http://localhost:8080/', true],
  ['http://10.0.0.1/', 'https://10.0.0.1/', true],
  ['http://localhost:8080/', 'http://localhost:8081/', false],
  ['http://cart.shop.svc/', 'http://cart.staging.svc/', false],
])('%s and %s are one service: %s', (first, second, isSame) => {
  expect(toServiceName(first) === toServiceName(second)).toBe(isSame);
});

describe('a service', () => {
  const cart = { name: 'cart', url: 'http://cart/' };

  test('gets one probe at a time under all of its names, and none of them fails for having waited', async () => {
    const { run, probe, load, clock } = setUp(() => 3);
    const limited = (url: string) => ({ type: 'http' as const, url, maxLatencyMs: 3500, timeoutSeconds: 4 });
    const reports = await run(
      Promise.all([
        probe([{ name: 'cart.shop', probes: [limited('http://10.0.0.1/'), limited('https://shop.example.com/')] }]),
        probe([{ name: 'other', probes: [limited('http://cart.shop.svc:8080/')] }]),
        probe([{ name: 'Cart.shop', probes: [limited('http://cart.example.com/')] }]),
      ]),
    );
    expect(reports.map(({ summary }) => summary.healthy)).toEqual([1, 1, 1]);
    expect([load.sent.length, load.most]).toEqual([4, 1]);
    // Each answer is followed by a rest that is four times as long.
    expect(clock.now() >= addSeconds(start, 3 * 15 + 3)).toBe(true);
  });

  test('gets its probes without a pause while it is fast', async () => {
    const { run, probe, clock } = setUp(() => 0.1);
    const services = Array.from({ length: 20 }, (_, index) => ({ name: `s${index}`, url: `http://shop/${index}` }));
    expect((await run(probe(services))).summary.healthy).toBe(20);
    expect(clock.now()).toBe(addSeconds(start, 2));
  });

  test('that hangs gets one request in a run, fails, and delays no other service', async () => {
    const { run, probe, load, clock } = setUp((url) => (url.includes('cart') ? Infinity : 0));
    const services = [
      { ...cart, externalUrl: 'https://example.com/cart' },
      { name: 'web', url: 'https://example.com/' },
    ];
    expect((await run(probe(services))).services.map(({ status }) => status)).toEqual(['failed', 'healthy']);
    expect(load.sent.toSorted()).toEqual(['http://cart/', 'https://example.com/']);
    expect(clock.now()).toBe(addSeconds(start, 30));
  });

  test('that is never free is unknown, which neither counts as a failure nor resets the count', async () => {
    const { run, probe, hold } = setUp((url) => (url === 'long' ? 200 : Infinity));
    let failures: ServiceFailure[] = [];
    async function track() {
      const report = await probe([cart]);
      const update = trackFailures(failures, report, 2);
      failures = update.failures;
      return [report.services[0]?.status, update.alerts.length];
    }
    expect(await run(track())).toEqual(['failed', 0]);
    expect((await run(Promise.all([hold({}, 'long'), track()])))[1]).toEqual(['unknown', 0]);
    expect(await run(track())).toEqual(['failed', 1]);
  });

  test("serves an incident before routine probes, and a fix's step before both", async () => {
    const { run, hold, load } = setUp(() => 3);
    await run(hold({}, 'first'));
    const purposes = ['routine', 'incident', 'fix'] as const;
    await run(Promise.all(purposes.map((purpose) => hold({ purpose }, purpose))));
    expect([load.sent, load.most]).toEqual([['first', 'fix', 'incident', 'routine'], 1]);
  });

  test("gets a fix's step although another request hangs", async () => {
    const { run, hold, timer, clock } = setUp((url) => (url === 'fix' ? 0 : 200));
    const fix = timer.sleep(1).then(() => hold({ purpose: 'fix', maxWaitSeconds: 15 }, 'fix'));
    const [, sentAt] = await run(Promise.all([hold({}), fix.then(() => clock.now())]));
    expect(sentAt).toBe(addSeconds(start, 16));
  });
});

describe('an evidence source', () => {
  async function query({ evidence }: Ports) {
    const [client] = await evidence.open({ tenant });
    return client?.queryMetrics?.({} as Parameters<NonNullable<EvidenceClient['queryMetrics']>>[0]);
  }

  test('gets three reads at once from all diagnoses, and a verification does not wait for them', async () => {
    const { run, startProcess, load, timer, clock } = setUp(() => 2);
    const storm = Promise.all(Array.from({ length: 7 }, () => query(startProcess('collect-evidence'))));
    const verification = timer.sleep(1).then(() => query(startProcess('verify-recovery')));
    const [, verifiedAt] = await run(Promise.all([storm, verification.then(() => clock.now())]));
    expect([load.sent.length, load.most, verifiedAt]).toEqual([8, 4, addSeconds(start, 3)]);
  });

  test('gets half as many reads while it is slow, and the others are postponed', async () => {
    const { run, startProcess } = setUp(() => 12);
    const ports = startProcess('collect-evidence');
    const reads = await run(Promise.allSettled(Array.from({ length: 12 }, () => query(ports))));
    expect(reads.flatMap((read) => (read.status === 'rejected' ? read.reason.code : []))).toEqual(
      Array(3).fill('Throttled'),
    );
  });

  test('rests after it has said that it is overloaded', async () => {
    const { run, startProcess, queryMetrics, clock } = setUp(() => 0);
    queryMetrics.mockRejectedValue(new MendgateError('Unavailable', 'HTTP 503', 'Wait.', { httpStatus: 503 }));
    const ports = startProcess('collect-evidence');
    await run(Promise.allSettled(Array.from({ length: 9 }, () => query(ports))));
    expect([queryMetrics.mock.calls.length, clock.now()]).toEqual([9, addSeconds(start, 4)]);
  });
});
