import { describe, expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { Probe } from '../../../../src/contracts/probes/manifest.ts';
import type { RequestAddress, RequestResult } from '../../../../src/contracts/probes/own-requests.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import { bindBulkheads } from '../../../../src/core/platform/access/tenancy/scoped-ports.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { findRequestAddress } from '../../../../src/core/probes/own-requests/address.ts';
import { sendDueRequests } from '../../../../src/core/probes/own-requests/send.ts';
import { withBulkheads } from '../../../../src/runtime/bulkheads/ports.ts';
import { buildTemplatePlan } from '../../../support/builders/measured-fix.ts';
import { createModelStore } from '../../../support/port-contracts/store/model.ts';

const [tenant, at] = ['default', '2026-03-01T08:00:00.000Z'];
const url = 'https://shop.example.com/cart';
const target = { kind: 'Deployment', namespace: 'shop', name: 'cart' };

describe('the address of a plan', () => {
  async function find(given: { probes?: Probe[]; listed?: Probe[]; alert?: Partial<Alert>; clusters?: number }) {
    const { probes = [], listed = [], clusters = 1 } = given;
    const store = createModelStore();
    const alert: Alert = {
      source: 'alertmanager',
      senderId: 'a',
      status: 'firing',
      title: 'A',
      labels: {},
      ...given.alert,
    };
    const record = { id: 'a', alert, fingerprint: 'a', receivedAt: at, raw: '', contentType: '' };
    const manifest = { name: 'shop', services: [{ name: 'cart.shop', probes: listed }] };
    const stored = { source: '', manifest, intervalMinutes: null, updatedAt: at, updatedBy: 'owner' };
    await store.write([
      createItem(schemas.alert, keys.alert(tenant, 'i', 'a'), record),
      createItem(schemas.manifest, keys.manifest(tenant, 'shop'), stored),
    ]);
    const settings = { read: async () => ({ value: { verify: [{ target, probes }] } }) };
    const ports = { store, settings, inventory: { clusters: Array(clusters).fill({}) } } as unknown as Ports;
    return findRequestAddress(ports, { tenant, incident: 'i', plan: buildTemplatePlan(target) } as Proposal);
  }

  test('a configured probe comes before a manifest, and a manifest before an alert', async () => {
    const alert = { labels: { instance: url } };
    const listed: Probe[] = [{ type: 'http', url }];
    const probes: Probe[] = [{ type: 'http', url, status: [401] }];
    expect(await find({ probes, listed, alert })).toEqual({
      url,
      service: 'cart.shop',
      source: 'probe',
      status: [401],
    });
    expect(await find({ listed, alert })).toEqual({ url, service: 'cart.shop', source: 'manifest' });
    expect(await find({ listed, alert, clusters: 2 })).toEqual({ url, service: 'cart.shop', source: 'alert' });
    expect(await find({ alert: { source: 'datadog', labels: { url } } })).toEqual({
      url,
      service: 'cart.shop',
      source: 'alert',
    });
  });

  test.each<Partial<Probe>>([
    { method: 'POST' },
    { headers: { authorization: 'Basic YTpi' } },
    { url: 'https://ada:pw@shop.example.com/' },
    { url: `${url}?key=\${secret:KEY}` },
    { url: `${url}?access_token=9f8b7c6d5e4f3a2b1c0d9f8b` },
  ])('a probe with %j is not used', async (fields) => {
    expect(await find({ probes: [{ type: 'http', url, ...fields } as Probe] })).toBeUndefined();
  });

  test.each<Partial<Alert>>([
    { labels: { instance: '10.0.0.1:9100' } },
    { labels: { instance: 'file:///etc/passwd' } },
    { labels: { instance: `${url}…` } },
    { labels: { url } },
    { labels: { target: url }, guess: {} },
  ])('an alert with %j names none', async (alert) => {
    expect(await find({ alert })).toBeUndefined();
  });
});

describe('the limit of a target', () => {
  function createSender(answer = async (_count: number): Promise<RequestResult[]> => [[200, 1]]) {
    const counts: number[] = [];
    const store = createModelStore();
    function send(seconds: number, address: RequestAddress = { url, source: 'probe' }) {
      let now = addSeconds(at, seconds);
      const prober = {
        async sendRequests(_address: RequestAddress, count: number) {
          const results = await answer(counts.push(count) && count);
          now = addSeconds(now, results.reduce((sum, [, ms]) => sum + ms, 0) / 1000);
          return results;
        },
      };
      const settings = { read: async () => ({ value: {} }) };
      const ports = withBulkheads({ store, settings, prober, clock: { now: () => now } } as unknown as Ports);
      return sendDueRequests(bindBulkheads(ports, { tenant, step: 'verify-recovery' }), tenant, address, now);
    }
    return { counts, send };
  }

  test('nothing is sent to any path of a host while a request to it is open, unless its process has ended', async () => {
    const [started, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<RequestResult[]>()];
    const { counts, send } = createSender(async () => {
      started.resolve();
      return counts.length === 1 ? answered.promise : [[200, 1]];
    });
    const first = send(0);
    await started.promise;
    await send(2);
    await send(3, { url: `${url}/other`, source: 'manifest' });
    await send(4, { url, source: 'alert' });
    expect(counts).toHaveLength(1);
    await send(5, { url: 'https://other.example.com/', source: 'probe' });
    await send(36);
    expect(counts).toHaveLength(3);
    answered.resolve([[200, 1]]);
    await first;
  });

  test.each<[string, RequestResult, number]>([
    ['answers in three seconds', [200, 3000], 20],
    ['never answers', [0, 5000], 6],
  ])('a service that %s gets few requests', async (_, result, inFiveMinutes) => {
    const { counts, send } = createSender(async () => [result]);
    for (let seconds = 0; seconds < 300; seconds++) await send(seconds);
    expect(counts).toHaveLength(inFiveMinutes);
  });

  test('callers share one request a second, and do not make up for a long pause', async () => {
    const { counts, send } = createSender();
    for (const seconds of [0, 0.5, 5, 3, 600]) await Promise.all([send(seconds), send(seconds)]);
    expect(counts).toEqual([15, 5, 15]);
  });

  test('the paths and ports that alerts name on one host share it', async () => {
    const { counts, send } = createSender();
    for (const end of ['/a', '/b', ':8443/', './'])
      await send(0, { url: `https://example.com${end}`, source: 'alert' });
    expect(counts).toEqual([15]);
  });

  test('requests go on after the clock is set back', async () => {
    const { counts, send } = createSender();
    for (const seconds of [0, -3600, -3595]) await send(seconds);
    expect(counts).toEqual([15, 1, 5]);
  });
});
