import { describe, expect, test } from 'vitest';
import { openDatabase } from '../../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../../../src/adapters/store/sqlite/store.ts';
import { type AuditEntry, tenantLogId } from '../../../../../../src/contracts/incidents/audit-log.ts';
import { anchorLogs } from '../../../../../../src/core/platform/store/audit/anchor-logs.ts';
import { verifyAnchors } from '../../../../../../src/core/platform/store/audit/verify-anchors.ts';
import { verifyChain } from '../../../../../../src/core/platform/store/audit-chain.ts';
import { commit } from '../../../../../../src/core/platform/store/commit.ts';
import { incidentPartition, prefixes } from '../../../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../../../src/core/platform/store/schemas.ts';

const tenant = 'acme';
function setup() {
  const store = createSqliteStore(openDatabase(':memory:'));
  const log = async (incident: string): Promise<AuditEntry[]> =>
    (await loadItems(store, schemas.log, incidentPartition(tenant, incident), prefixes.log)).map(({ value }) => value);
  return {
    store,
    log,
    append: (incident: string, at: string, times = 1) =>
      commit(store, { tenant, incident }, async () => ({
        output: null,
        log: Array.from({ length: times }, () => ({
          at,
          actor: { kind: 'system' as const, id: 'sweep' },
          event: 'incident_triaged' as const,
          subject: incident,
          detail: {},
        })),
      })),
    anchor: (at: string) => anchorLogs(store, tenant, at),
    /** Returns each day's anchored sequence numbers by incident. */
    async anchored(): Promise<[string, Record<string, number>][]> {
      return (await log(tenantLogId))
        .filter(({ event }) => event === 'logs_anchored')
        .map(({ subject, detail }) => {
          const heads = Object.entries(detail.heads as Record<string, { seq: number }>);
          return [subject, Object.fromEntries(heads.map(([incident, { seq }]) => [incident, seq]))];
        });
    },
  };
}

describe('anchorLogs', () => {
  test('records the start time on the first call, then anchors changed logs once a day', async () => {
    const { append, anchor, anchored } = setup();
    await append('A', '2026-03-01T07:00:00.000Z', 3);
    expect(await anchor('2026-03-01T08:00:00.000Z')).toBe(false);
    await append('B', '2026-03-01T09:00:00.000Z', 2);
    expect(await anchor('2026-03-01T23:59:59.000Z')).toBe(false);
    expect(await anchored()).toEqual([]);
    expect(await anchor('2026-03-02T00:00:30.000Z')).toBe(true);
    for (const time of ['2026-03-02T00:01:30.000Z', '2026-03-02T23:00:00.000Z', '2026-03-01T23:00:00.000Z'])
      expect(await anchor(time)).toBe(false);
    expect(await anchored()).toEqual([['2026-03-02', { A: 3, B: 2 }]]);
  });

  test('includes a one-day overlap for entries with earlier timestamps', async () => {
    const { append, anchor, anchored } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    await append('A', '2026-03-01T10:00:00.000Z');
    await anchor('2026-03-02T00:00:30.000Z');
    await append('B', '2026-03-01T12:00:00.000Z');
    await anchor('2026-03-03T00:00:30.000Z');
    await append('C', '2026-03-03T12:00:00.000Z');
    await anchor('2026-03-04T00:00:30.000Z');
    expect(await anchored()).toEqual([
      ['2026-03-02', { A: 1 }],
      ['2026-03-03', { A: 1, B: 1 }],
      ['2026-03-04', { C: 1 }],
    ]);
  });

  test('catches up after days without a sweep', async () => {
    const { append, anchor, anchored } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    for (const day of ['02', '03', '04', '05']) await append(`I${day}`, `2026-03-${day}T10:00:00.000Z`);
    await anchor('2026-03-06T00:00:30.000Z');
    expect(await anchored()).toEqual([['2026-03-06', { I05: 1, I04: 1, I03: 1, I02: 1 }]]);
  });

  test('writes no entry if no log changed', async () => {
    const { anchor, log } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    expect(await anchor('2026-03-02T00:00:30.000Z')).toBe(false);
    expect(await log(tenantLogId)).toEqual([]);
  });

  test('splits many heads across several chained entries', async () => {
    const { append, anchor, anchored, log } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    for (let n = 0; n < 2100; n++) await append(`I${n}`, '2026-03-01T10:00:00.000Z');
    await anchor('2026-03-02T00:00:30.000Z');
    const days = await anchored();
    expect(days.map(([, heads]) => Object.keys(heads).length)).toEqual([1000, 1000, 100]);
    expect(verifyChain(await log(tenantLogId))).toMatchObject({ ok: true, entries: 3 });
  });

  test('anchors once when called concurrently', async () => {
    const { append, anchor, anchored } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    await append('A', '2026-03-01T10:00:00.000Z');
    const results = await Promise.all(Array.from({ length: 4 }, () => anchor('2026-03-02T00:00:30.000Z')));
    expect(results.filter((result) => result)).toHaveLength(1);
    expect(await anchored()).toHaveLength(1);
  });

  test('allows appended entries but detects truncation and rewriting', async () => {
    const { append, anchor, log } = setup();
    await anchor('2026-03-01T00:00:30.000Z');
    await append('A', '2026-03-01T10:00:00.000Z', 2);
    await anchor('2026-03-02T00:00:30.000Z');
    await append('A', '2026-03-02T10:00:00.000Z', 2);
    const [a, tenantEntries] = [await log('A'), await log(tenantLogId)];
    expect(verifyAnchors(tenantEntries, () => a)).toEqual([]);
    expect(verifyAnchors(tenantEntries, () => a.slice(0, 2))).toEqual([]);
    expect(
      verifyAnchors(tenantEntries, () => undefined),
      'logs that are not provided are skipped',
    ).toEqual([]);
    expect(verifyAnchors(tenantEntries, () => a.slice(0, 1))).toEqual([
      { incident: 'A', message: 'the log was truncated: it had 2 entries on 2026-03-02' },
    ]);
    expect(verifyAnchors(tenantEntries, () => [a[0], a[2]])).toEqual([
      { incident: 'A', message: 'entry 2 does not match the anchor from 2026-03-02' },
    ]);
    expect(
      verifyAnchors(['nonsense', { ...tenantEntries[0], detail: { heads: 7 } }, ...tenantEntries], () => []),
    ).toHaveLength(1);
  });
});
