// @module-tag slow
import { expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import { EvidencePage } from '../../../../src/contracts/incidents/evidence.ts';
import { storeState } from '../../../../src/core/incidents/collect/shared-read.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { formatEvidence } from '../../../../src/views/incidents/evidence.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';

async function setUp() {
  const server = await startTestServer();
  await administer(server, 'POST', '/projects', { id: 'FINANCE', scopes: [shop] });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...shop, namespace: 'payroll' }] });
  const { incident } = await server.openApprovalRequest();
  const path = `/incidents/${incident}/evidence`;
  return {
    server,
    path,
    viewer: await addClient(server, 'val', { roles: ['viewer'] }),
    read: async (client: Client, query = '') => EvidencePage.parse((await client('GET', `${path}?${query}`)).body),
    /** Stores a later collection, and returns its hash. */
    async collect(reads: RecordedQuery[]) {
      const [unit, at] = ['mendgate.cluster-state/1', addSeconds(server.now(), 1)] as const;
      const { sha256, bytes } = await storeState(server.ports.objects, { schema: unit, source: 'demo', at, reads });
      const record = { id: 'later', from: 'cluster demo', at, unit, sha256, bytes };
      await server.ports.store.write([createItem(schemas.evidence, keys.evidence(tenant, incident, 'later'), record)]);
      return sha256;
    },
  };
}

const readLog = (namespace: string, pod: string, text: string): RecordedQuery => ({
  query: { verb: 'logs', namespace, pod, container: 'app', previous: false },
  result: { is: 'text', text },
});

test("a viewer searches what was collected, starting with the incident's workload, until it expires", async () => {
  const { server, path, viewer, read, collect } = await setUp();
  const first = await read(viewer);
  expect(first.items[0]).toMatchObject({ type: 'logs', name: expect.stringContaining('pod/shop/cart-') });
  expect(formatEvidence((await read(viewer, 'type=events')).items)).toMatch(/Warning BackOff Pod\/cart-/);
  const { items } = await read(viewer, 'type=objects&q=MEMORY:+64mi');
  expect(formatEvidence(items, 'MEMORY: 64mi')).toMatch(/==> Deployment shop\/cart <==\n +memory: 64Mi\n/);

  const sha256 = await collect([]);
  expect((await read(viewer)).items).toEqual([]);
  expect(await read(viewer, `collection=${first.collection}`)).toEqual(first);
  await server.ports.objects.remove(sha256);
  const expired = await viewer('GET', path);
  expectProblem(expired, 404, 'NotFound');
  expect(expired.body.detail).toMatch(/has expired/);
});

test("members of a project do not see another project's part of a cluster-wide collection", async () => {
  const { server, viewer, read, collect } = await setUp();
  const objects = ['shop', 'payroll'].flatMap((namespace) =>
    ['ConfigMap', 'Event'].map((kind) => ({ apiVersion: 'v1', kind, metadata: { namespace, name: 'a' } })),
  );
  await collect([
    readLog('shop', 'cart', 'started'),
    readLog('payroll', 'salaries', 'started'),
    { query: { verb: 'list', kind: 'ConfigMap' }, result: { is: 'objects', objects } },
  ]);
  expect((await read(viewer)).counts).toEqual({ logs: 2, events: 2, objects: 2, signals: 0 });
  const page = await read(await addClient(server, 'fay', { projects: ['FINANCE'] }));
  expect(page.counts).toEqual({ logs: 1, events: 1, objects: 1, signals: 0 });
  expect(JSON.stringify(page)).not.toContain('payroll');
});

test('large evidence arrives once, in pages that fit in a Lambda response', async () => {
  const { viewer, read, collect } = await setUp();
  await collect(Array.from({ length: 12 }, (_, index) => readLog('shop', `cart-${index}`, '"'.repeat(260_000))));
  const names: string[] = [];
  for (let cursor: string | null = '0'; cursor !== null;) {
    const page: EvidencePage = await read(viewer, `cursor=${cursor}`);
    expect(JSON.stringify(JSON.stringify(page)).length).toBeLessThan(6_000_000);
    expect(page.items[0]?.omitted).toBe(10_000);
    names.push(...page.items.map(({ name }) => name));
    cursor = page.cursor;
  }
  expect([names.length, new Set(names).size]).toEqual([12, 12]);
});
