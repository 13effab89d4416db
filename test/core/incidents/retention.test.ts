import { describe, expect, test } from 'vitest';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { pruneEndedIncidents } from '../../../src/core/incidents/retention.ts';
import { verifyChain } from '../../../src/core/store/audit-chain.ts';
import { incidentPartition, keys, prefixes } from '../../../src/core/store/keys.ts';
import { loadItems } from '../../../src/core/store/read.ts';
import { createItem, schemas, updateItem } from '../../../src/core/store/schemas.ts';
import { type HttpTestServer, startTestServer } from '../../server/support/http.ts';
import { findEndedIncident, tenant } from '../../server/support/test-server.ts';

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
    event === 'evidence_collected' || event === 'preconditions_revalidated'
      ? [String(detail.sha256 ?? detail.evidence)]
      : [],
  );
/** Advances the clock by `seconds`, then runs an hour of sweeps. */
async function advancePastHourlySweep(server: HttpTestServer, seconds: number): Promise<void> {
  server.advance(seconds);
  for (let minute = 0; minute <= 60; minute++) {
    server.advance(60);
    await server.drain();
  }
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

    await advancePastHourlySweep(server, 89 * day);
    expect((await listReceipts(server)).length).toBe(before.receipts.length);
    await advancePastHourlySweep(server, 1 * day);
    expect(await listReceipts(server)).toEqual([]);
    for (const digest of digests) expect(await server.ports.objects.get(digest)).toBeUndefined();
    expect(server.rowCounts().executions).toBe(0);
    const alertPayloads = (before.kept.objects ?? 0) - new Set(digests).size;
    expect(alertPayloads).toBeGreaterThan(0);
    expect(server.rowCounts().objects).toBe(alertPayloads);

    expect(await server.log(id)).toEqual(before.log);
    expect(verifyChain(await server.log(id))).toMatchObject({ ok: true });
    expect((await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' })).body).toEqual(details.body);
    expect(pickRetainedCounts(server.rowCounts())).toEqual(pickRetainedCounts(before.kept));
    expect(server.errors).toEqual([]);
  });

  test('skips a recently updated incident', async () => {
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
    await advancePastHourlySweep(server, 0);
    expect((await listReceipts(server)).length).toBe(receipts);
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
    await advancePastHourlySweep(server, 3650 * day);
    expect(server.rowCounts()).toEqual({ ...before, records: server.rowCounts().records });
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

  test('prunes one page per run and resumes from the checkpoint', async () => {
    const { server, countRemaining } = await setupEndedIncidents(25);
    const counts: number[] = [];
    for (let hour = 0; hour < 4; hour++) {
      await pruneEndedIncidents(server.ports, tenant, now);
      counts.push(await countRemaining());
    }
    expect(counts).toEqual([15, 5, 0, 0]);
  });

  test('revisits incidents that were too recent', async () => {
    const { server, countRemaining } = await setupEndedIncidents(15);
    for (let hour = 0; hour < 3; hour++) await pruneEndedIncidents(server.ports, tenant, '2026-03-20T12:00:00.000Z');
    expect(await countRemaining()).toBe(15);
    for (let hour = 0; hour < 3; hour++) await pruneEndedIncidents(server.ports, tenant, now);
    expect(await countRemaining()).toBe(0);
  });

  test('runs only in the first minute of an hour', async () => {
    const { server, countRemaining } = await setupEndedIncidents(3);
    for (const minute of ['01', '30', '59']) {
      expect(await pruneEndedIncidents(server.ports, tenant, now.replace(':00:', `:${minute}:`))).toBeUndefined();
      expect(await countRemaining()).toBe(3);
    }
  });

  test('restarts if the cursor is invalid', async () => {
    const { server, countRemaining } = await setupEndedIncidents(12);
    await pruneEndedIncidents(server.ports, tenant, now);
    const [checkpoint] = await loadItems(
      server.ports.store,
      schemas.retentionCursor,
      `${tenant}#RETENTION`,
      'RETENTION',
    );
    if (checkpoint === undefined) throw new Error('checkpoint not found');
    await server.ports.store.write([
      updateItem(schemas.retentionCursor, checkpoint, { tenant, cursor: 'invalid cursor' }),
    ]);
    for (let hour = 0; hour < 2; hour++) await pruneEndedIncidents(server.ports, tenant, now);
    expect(await countRemaining()).toBe(0);
  });
});
