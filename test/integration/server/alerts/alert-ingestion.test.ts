import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import type { DeadLetter } from '../../../../src/contracts/store/items.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import type { Write } from '../../../../src/core/platform/ports/storage.ts';
import {
  buildAlertmanagerPayload,
  expectProblem,
  startTestServer,
  type TestRequest,
  type TestResponse,
} from '../../../support/server/http.ts';
import { findEndedIncident, webhookSecret } from '../../../support/server/test-server.ts';

const oversized = Buffer.alloc(11 * 1024 * 1024, ' ');

describe('authenticated but unparsable payloads', () => {
  test('creates five dead letters and one incident for five invalid payloads', async () => {
    const server = await startTestServer();
    const bodies = ['not JSON', '{"alerts": [', '', '{"alerts": 5}', '{"alerts": [{"status": "on fire"}]}'];
    const details: string[] = [];
    for (const body of bodies) details.push(expectProblem(await server.deliver(body), 400, 'InvalidInput').detail);
    expect(details.slice(0, 3)).toEqual([
      expect.stringContaining('(whole body): not JSON'),
      expect.stringContaining('(whole body): not JSON'),
      '(whole body): empty',
    ]);
    expect(details[3]).toContain('alerts');
    expect(details[4]).toContain('alerts[0].status');

    await server.drain();
    const incident = await server.incident();
    expect(incident).toMatchObject({
      title: 'Unreadable alerts from webhook alertmanager',
      status: 'escalated',
      alerts: 5,
    });
    const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'vera' });
    const deadLetters = body.items as DeadLetter[];
    expect(deadLetters.map((deadLetter) => deadLetter.reason).sort()).toEqual([...details].sort());
    const texts = await Promise.all(
      deadLetters.map(
        async (deadLetter) => (await server.send('GET', `/api/v1/dead-letters/${deadLetter.id}`, { as: 'vera' })).body,
      ),
    );
    expect(texts.map((deadLetter) => deadLetter.text).sort()).toEqual([...bodies].sort());
    expect(server.errors).toEqual([]);
  });

  test('shows no secret of a dead letter', async () => {
    const server = await startTestServer();
    const json = JSON.stringify({ alerts: 5, password: 'Zx81kQp0vT7w', env: { name: 'DB_PASSWORD', value: 'Zx81kQ' } });
    for (const body of [json, json.slice(0, -1), [...json].join('\0')]) await server.deliver(body);
    await server.drain();
    const get = async (path: string) => (await server.send('GET', `/api/v1/dead-letters${path}`, { as: 'vera' })).body;
    const shown = await Promise.all(((await get('')).items as DeadLetter[]).map(({ id }) => get(`/${id}`)));
    expect(shown.map(({ text }) => text)).toEqual(Array(3).fill(expect.stringContaining('secret:redacted')));
    expect(JSON.stringify(shown)).not.toContain('Zx81');
  });

  test('replays a dead letter only after it is corrected', async () => {
    const server = await startTestServer();
    await server.deliver('{"alerts": [');
    await server.drain();
    const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'owner' });
    const [deadLetter] = body.items as DeadLetter[];
    const path = `/api/v1/dead-letters/${deadLetter?.id}/replay`;
    expectProblem(await server.send('POST', path, { as: 'ada' }), 403, 'Forbidden');
    const before = server.rowCounts();
    expectProblem(await server.send('POST', path, { as: 'owner' }), 400, 'InvalidInput');
    expect(server.rowCounts()).toEqual(before);
    const corrected = await server.send('POST', path, { as: 'owner', body: server.alertPayload() });
    expect(corrected.status).toBe(202);
    // The audit log records the user and the digest of the corrected payload.
    expect((await server.log(tenantLogId)).filter(({ event }) => event === 'dead_letter_replayed')).toMatchObject([
      {
        actor: { kind: 'user', id: 'owner' },
        subject: deadLetter?.id,
        detail: {
          webhook: 'alertmanager',
          delivery: corrected.body.delivery,
          corrected: true,
          sha256: createHash('sha256').update(JSON.stringify(server.alertPayload())).digest('hex'),
        },
      },
    ]);
    await server.drain();
    expect((await server.incidents()).map((incident) => incident.title).sort()).toEqual([
      'KubePodCrashLooping',
      'Unreadable alerts from webhook alertmanager',
    ]);
  });
});

describe('unauthenticated requests', () => {
  const unauthenticated: Record<string, { path?: string; headers?: Record<string, string> }> = {
    'wrong secret': { headers: { authorization: 'Bearer another-secret' } },
    'no secret': { headers: { authorization: '' } },
    'the secret under another scheme': { headers: { authorization: `Basic ${webhookSecret}` } },
    'unknown webhook': { path: '/webhooks/alertmanager/unknown' },
    'webhook of another source': { path: '/webhooks/cloudwatch/alertmanager' },
    'unknown source': { path: '/webhooks/carrier-pigeon/alertmanager' },
  };
  test('returns an identical 401 in every case and stores nothing', async () => {
    const server = await startTestServer();
    const before = server.rowCounts();
    const responses: TestResponse[] = [];
    for (const request of Object.values(unauthenticated))
      responses.push(await server.deliver(server.alertPayload(), request));
    for (const response of responses) {
      expectProblem(response, 401, 'Unauthorized');
      expect(response.body).toEqual(responses[0]?.body);
    }
    // Authentication happens before parsing.
    expectProblem(await server.deliver('not JSON', unauthenticated['wrong secret']), 401, 'Unauthorized');
    expect(server.rowCounts()).toEqual(before);
    await server.drain();
    expect(await server.incidents()).toEqual([]);
  });
});

describe('oversized or unsupported payloads', () => {
  const invalidRequests: Record<
    string,
    { body: unknown; request?: TestRequest; status: number; title: string; pattern: RegExp }
  > = {
    '11 MB with Content-Length': {
      body: oversized,
      status: 413,
      title: 'TooLarge',
      pattern: /larger than 10485760 bytes/,
    },
    '11 MB chunked': {
      body: oversized,
      request: { chunked: true },
      status: 413,
      title: 'TooLarge',
      pattern: /larger than 10485760 bytes/,
    },
    'deeply nested JSON': {
      body: '['.repeat(100_000) + ']'.repeat(100_000),
      status: 413,
      title: 'TooLarge',
      pattern: /depth|deep/,
    },
    'too many JSON values': { body: `[${'0,'.repeat(600_000)}0]`, status: 413, title: 'TooLarge', pattern: /60000/ },
    'gzip bomb': {
      body: Buffer.concat(Array(500).fill(gzipSync(oversized))),
      request: { headers: { 'content-encoding': 'gzip' } },
      status: 413,
      title: 'TooLarge',
      pattern: /decompressed/,
    },
    'corrupt gzip': {
      body: '{}',
      request: { headers: { 'content-encoding': 'gzip' } },
      status: 400,
      title: 'InvalidInput',
      pattern: /not valid gzip/,
    },
    'plain text': {
      body: '{}',
      request: { headers: { 'content-type': 'text/plain' } },
      status: 415,
      title: 'Unsupported',
      pattern: /text\/plain/,
    },
    'no content type': {
      body: '{}',
      request: { headers: { 'content-type': '' } },
      status: 415,
      title: 'Unsupported',
      pattern: /content-type/,
    },
    'unsupported charset': {
      body: '{}',
      request: { headers: { 'content-type': 'application/json; charset=utf-16' } },
      status: 415,
      title: 'Unsupported',
      pattern: /utf-16/,
    },
  };
  test.for(Object.entries(invalidRequests))('%s', async ([, { body, request, status, title, pattern }]) => {
    const server = await startTestServer();
    const before = server.rowCounts();
    await server.deliver(body, { ...request, headers: { ...request?.headers, authorization: 'Bearer wrong' } });
    expect(server.rowCounts()).toEqual(before);
    expect(expectProblem(await server.deliver(body, request), status, title).detail).toMatch(pattern);
    await server.drain();
    expect(await server.incident()).toMatchObject({ status: 'escalated', reason: expect.stringMatching(pattern) });
    // Later requests still succeed.
    expect((await server.deliver(server.alertPayload())).status).toBe(202);
  });
});

describe('deduplication', () => {
  test('ignores a retried delivery', async () => {
    const server = await startTestServer();
    const payload = buildAlertmanagerPayload({ namespace: 'shop', pod: 'cart-5d8f6c7b9-x2k4q' });
    for (let attempt = 0; attempt < 3; attempt++) expect((await server.deliver(payload)).status).toBe(202);
    await server.drain();
    const { id, alerts } = await server.incident();
    expect(alerts).toBe(1);
    const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });
    expect(body.alerts).toMatchObject([{ count: 1 }]);
  });

  test('handles a repeat notification with one write and no stored payload', async () => {
    const spy = createWriteSpy();
    const server = await startTestServer({ wrapPorts: spy.around });
    const payload = buildAlertmanagerPayload({ namespace: 'shop', pod: 'cart-5d8f6c7b9-x2k4q' });
    await server.deliver(payload);
    await server.until('an approval request', async () =>
      (await server.incidents()).find((incident) => incident.status === 'waiting'),
    );
    // Identical payloads within five minutes count as retries.
    server.advance(301);
    await server.drain();
    await server.deliver(payload);
    spy.writes.length = 0;
    spy.puts = 0;
    await server.drain();
    expect(spy.writes.map((writes) => writes.map((write) => 'put' in write && write.put.type))).toEqual([
      ['FINGERPRINT'],
    ]);
    expect(spy.puts).toBe(0);
    const { body } = await server.send('GET', `/api/v1/incidents/${(await server.incident()).id}`, { as: 'vera' });
    expect(body.alerts).toMatchObject([{ count: 2 }]);
  });
});

test('escalates an alert whose webhook refers to an unknown cluster, and lists the configured ones', async () => {
  const server = await startTestServer();
  await server.send('PUT', '/api/v1/webhooks/alertmanager', { as: 'owner', body: { cluster: 'atlantis' } });
  await server.deliver(
    buildAlertmanagerPayload({ namespace: 'shop', cluster: 'atlantis', pod: 'cart-5d8f6c7b9-x2k4q' }),
  );
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident.status).toBe('escalated');
  expect(incident.reason).toContain('atlantis');
  expect(incident.reason).toMatch(/configured clusters: demo/);
});

test('returns the raw alert payload unchanged', async () => {
  const server = await startTestServer();
  const text = `  {"alerts":[{"status":"firing","labels":{"alertname":"Größe \\u00e9 \u{1f4a5}", "a":"\\/" }}],\n\t"x": 1.0}\r\n`;
  await server.deliver(text);
  await server.drain();
  const { id } = await server.incident();
  const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });
  const [alert] = body.alerts as { id: string }[];
  const raw = await server.send('GET', `/api/v1/incidents/${id}/alerts/${alert?.id}/raw`, { as: 'vera' });
  expect(raw.bytes.equals(Buffer.from(text))).toBe(true);
  // Browsers must never render untrusted payloads.
  expect(raw.headers).toMatchObject({
    'content-type': 'application/octet-stream',
    'content-disposition': 'attachment',
    'x-content-type-options': 'nosniff',
  });
});

test('processes fifty alerts that were queued while the worker was idle', async () => {
  const server = await startTestServer();
  const workloads = ['cart', 'web', 'checkout', 'search', 'ledger'];
  const posted = Array.from({ length: 50 }, (_, i) => ({
    namespace: 'shop',
    pod: `${workloads[i % 5]}-5d8f6c7b9-x2k${'bcdfghjkmnp'[Math.floor(i / 5)]}q`,
  }));
  const responses = await Promise.all(posted.map((labels) => server.deliver(buildAlertmanagerPayload(labels))));
  expect(responses.map((response) => response.status)).toEqual(posted.map(() => 202));
  expect(server.rowCounts()).toMatchObject({ messages: 50 });
  await server.drain();
  expect(server.rowCounts()).toMatchObject({ messages: 0, dead_letters: 0 });
  const incidents = await server.incidents();
  expect(incidents.length).toBe(5);
  const pods = await Promise.all(
    incidents.map(async ({ id }) => {
      const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });
      return (body.alerts as { alert: { labels: Record<string, string> } }[]).map(({ alert }) => alert.labels.pod);
    }),
  );
  expect(pods.flat().sort()).toEqual(posted.map(({ pod }) => pod).sort());
  expect(server.errors).toEqual([]);
});

/** Records writes to the store and the object store. */
function createWriteSpy(): { writes: (readonly Write[])[]; puts: number; around: (ports: Ports) => Ports } {
  const spy = {
    writes: [] as (readonly Write[])[],
    puts: 0,
    around: (ports: Ports): Ports => ({
      ...ports,
      store: {
        ...ports.store,
        write: async (writes) => {
          spy.writes.push(writes);
          return ports.store.write(writes);
        },
      },
      objects: {
        ...ports.objects,
        put: async (bytes) => {
          spy.puts += 1;
          return ports.objects.put(bytes);
        },
      },
    }),
  };
  return spy;
}
