// @module-tag slow
import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import { pruneEndedIncidents } from '../../../../src/core/incidents/retention.ts';
import { verifyChain } from '../../../../src/core/platform/store/audit-chain.ts';
import { incidentPartition, indexes, keys, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { createItem, schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

const day = 86_400;
/** Starts a server with one incident that has just recovered. */
async function setupRecoveredIncident(): Promise<HttpTestServer> {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  server.advance(1);
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  return server;
}
const listReceipts = async (server: HttpTestServer) =>
  loadItems(
    server.ports.store,
    schemas.receipt,
    incidentPartition(tenant, (await server.incident()).id),
    prefixes.receipt,
  );
const listEvidenceDigests = (log: readonly AuditEntry[]): string[] =>
  log.flatMap(({ event, detail }) =>
    ['evidence_collected', 'incident_diagnosed', 'preconditions_revalidated'].includes(event)
      ? [String(detail.input ?? detail.sha256 ?? detail.evidence)]
      : [],
  );
async function sweepAfter(server: HttpTestServer, seconds: number): Promise<void> {
  server.advance(seconds + 60);
  await server.drain();
}
/** Row counts of the tables that retention must not change. */
const pickRetainedCounts = ({ objects, executions, records, ...rest }: Record<string, number>) => rest;

describe('after the retention period', () => {
  test('deletes idempotency records, cluster state and executions, and keeps everything else', async () => {
    const server = await setupRecoveredIncident();
    const { id } = await server.incident();
    const before = { kept: server.rowCounts(), log: await server.log(id), receipts: await listReceipts(server) };
    const digests = listEvidenceDigests(before.log);
    expect(before.receipts.length).toBeGreaterThan(10);
    expect(digests.length).toBeGreaterThan(1);
    const details = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });

    await sweepAfter(server, 89 * day);
    expect((await listReceipts(server)).length).toBe(before.receipts.length);
    await sweepAfter(server, 1 * day);
    expect(await listReceipts(server)).toEqual([]);
    for (const digest of digests) expect(await server.ports.objects.get(digest)).toBeUndefined();
    expect(server.rowCounts().executions).toBe(0);
    const alertPayloads = (before.kept.objects ?? 0) - new Set(digests).size;
    expect(alertPayloads).toBeGreaterThan(0);
    expect(server.rowCounts().objects).toBe(alertPayloads);

    expect(await server.log(id)).toEqual(before.log);
    expect(verifyChain(await server.log(id))).toMatchObject({ ok: true });
    // The values of changes are evidence too.
    const { changes: _, ...kept } = details.body;
    expect((await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' })).body).toEqual(kept);
    expect(pickRetainedCounts(server.rowCounts())).toEqual(pickRetainedCounts(before.kept));
    expect(server.errors).toEqual([]);
  });

  test('prunes a recently updated incident later', async () => {
    const server = await setupRecoveredIncident();
    const { id } = await server.incident();
    const receipts = (await listReceipts(server)).length;
    const [storedIncident] = await loadItems(
      server.ports.store,
      schemas.incident,
      incidentPartition(tenant, id),
      'META',
    );
    if (storedIncident === undefined) throw new Error('incident not found');
    server.advance(100 * day);
    await server.ports.store.write([
      updateItem(schemas.incident, storedIncident, { ...storedIncident.value, updatedAt: server.now() }),
    ]);
    await sweepAfter(server, 0);
    expect((await listReceipts(server)).length).toBe(receipts);
    await sweepAfter(server, 90 * day);
    expect(await listReceipts(server)).toEqual([]);
  });

  test('skips an active incident', async () => {
    const server = await setupRecoveredIncident();
    const { id, openedAt } = await server.incident();
    const receipts = (await listReceipts(server)).length;
    const marker = { tenant, incident: id, since: openedAt };
    await server.ports.store.write([createItem(schemas.active, keys.active(tenant, id), marker)]);
    await pruneEndedIncidents(server.ports, tenant, '2026-12-01T12:00:00.000Z');
    expect((await listReceipts(server)).length).toBe(receipts);
  });

  test('deletes nothing if no retention period is set', async () => {
    const server = await startTestServer({
      config: ({ workflow: { retentionDays: _, ...workflow }, ...rules }) => ({ ...rules, workflow }),
    });
    await server.openApprovalRequest();
    await server.until('the incident to end', () => findEndedIncident(server));
    const before = server.rowCounts();
    await sweepAfter(server, 3650 * day);
    // The alert still fires, so the sweep repeats the diagnosis.
    const { executions = 0, objects = 0 } = before;
    expect(server.rowCounts()).toEqual({
      ...before,
      records: server.rowCounts().records,
      executions: executions + 1,
      objects: objects + 1,
    });
    expect((await listReceipts(server)).length).toBeGreaterThan(0);
  });
});

describe('with many ended incidents', () => {
  const now = '2026-06-30T12:00:30.000Z';
  const setupEndedIncidents = async (count: number) => {
    const server = await setupRecoveredIncident();
    const [storedIncident] = await loadItems(
      server.ports.store,
      schemas.incident,
      incidentPartition(tenant, (await server.incident()).id),
      'META',
    );
    const [receipt] = await listReceipts(server);
    if (storedIncident === undefined || receipt === undefined) throw new Error('nothing to copy');
    for (let n = 0; n < count; n++) {
      const id = `00${String(n).padStart(24, '0')}`;
      await server.ports.store.write([
        {
          put: {
            ...buildItem(schemas.incident.type, id, 'META', { ...storedIncident.value, id }),
            list: `${tenant}#INCIDENTS`,
            order: id,
          },
          when: 'absent',
        },
        { put: buildItem(schemas.receipt.type, id, 'RECEIPT#x', { ...receipt.value, incident: id }), when: 'absent' },
      ]);
    }
    const countRemaining = async () => {
      let receipts = 0;
      for (let n = 0; n < count; n++) {
        const pk = incidentPartition(tenant, `00${String(n).padStart(24, '0')}`);
        receipts += (await loadItems(server.ports.store, schemas.receipt, pk, prefixes.receipt)).length;
      }
      return receipts;
    };
    return { server, countRemaining };
  };
  const buildItem = (type: string, id: string, sk: string, value: object) => ({
    pk: incidentPartition(tenant, id),
    sk,
    type,
    v: 1,
    rev: 1,
    body: JSON.parse(JSON.stringify(value)),
  });

  test('stops when its time is used up, and then clears the backlog in one run', async () => {
    const { server, countRemaining } = await setupEndedIncidents(150);
    let minutes = 0;
    const clock = { now: () => addSeconds(now, 60 * minutes++) };
    await pruneEndedIncidents({ ...server.ports, clock }, tenant, now);
    expect(await countRemaining()).toBe(130);
    await pruneEndedIncidents(server.ports, tenant, now);
    expect(await countRemaining()).toBe(0);
  });

  test('revisits incidents that were too recent', async () => {
    const { server, countRemaining } = await setupEndedIncidents(15);
    await pruneEndedIncidents(server.ports, tenant, '2026-03-20T12:00:00.000Z');
    expect(await countRemaining()).toBe(15);
    await pruneEndedIncidents(server.ports, tenant, now);
    expect(await countRemaining()).toBe(0);
  });
});

test('deletes expired idempotency keys', async () => {
  const server = await startTestServer();
  const count = async () => (await server.ports.store.queryIndex({ list: indexes.idempotency(tenant) })).items.length;
  await server.send('POST', '/api/v1/users/ada/sign-in-link', { as: 'owner', headers: { 'idempotency-key': 'one' } });
  await sweepAfter(server, day / 2);
  expect(await count()).toBe(1);
  await sweepAfter(server, day / 2);
  expect(await count()).toBe(0);
});
