import { expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { migrateVerifications } from '../../../../src/core/migrations/format-6/verification.ts';
import type { ConversionContext } from '../../../../src/core/migrations/migration.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';

const now = '2026-03-01T08:00:00.000Z';
const recovered = { verdict: 'recovered', checkedAt: addSeconds(now, -60), elapsedSeconds: 90, settings: {} };
const longAgo = { checkedAt: addSeconds(now, -1800) };

async function convert(sk: string, body: object, others: Record<string, object> = {}) {
  const context = { now, read: async (key: { sk: string }) => others[key.sk] } as unknown as ConversionContext;
  const record = { pk: 'incident', sk, type: 'VERIFICATION', body: body as never };
  return (await migrateVerifications.VERIFICATION?.(record, context))?.map((item) => item.body);
}

test.for<[object, string]>([
  [{ verdict: 'pending' }, 'verifying'],
  [{ verdict: 'looks_healthy', reason: 'confirming' }, 'verifying'],
  [{ verdict: 'looks_healthy', reason: 'confirming', isRollback: true }, 'ended'],
  [{ verdict: 'recovered' }, 'watching'],
  [longAgo, 'ended'],
  [{ verdict: 'pending', recheckUntil: addSeconds(now, 1) }, 'watching'],
  [{ verdict: 'unverified', recheckUntil: now }, 'ended'],
  [{ verdict: 'worse' }, 'ended'],
])('a verification of format 6 with %j has the phase %s', async ([fields, phase]) => {
  expect(await convert('VERIFICATION#p', { ...recovered, ...fields })).toMatchObject([{ phase }]);
});

test('the measurements of a watch are kept only while it goes on', async () => {
  const watch = { ...recovered, elapsedSeconds: 150 };
  expect(await convert('RECOVERY_WATCH#p', watch, { 'VERIFICATION#p': recovered })).toMatchObject([
    { phase: 'watching', watchedFrom: 90 },
  ]);
  expect(await convert('RECOVERY_WATCH#p', watch, { 'VERIFICATION#p': { ...recovered, ...longAgo } })).toEqual([]);
});

test('a fix whose problem had returned loses its verdict, and its incident is indexed again', async () => {
  const remediation = {
    id: 'r',
    tenant: 'default',
    incident: 'i',
    outcome: 'recurred',
    recovery: 'fixed',
    reason: 'it returned',
  };
  const others = {
    [keys.proposal('default', 'i', 'p').sk]: { remediation: 'r' },
    [keys.remediation('default', 'i', 'r').sk]: remediation,
  };
  expect(await convert('VERIFICATION#p', recovered, others)).toMatchObject([
    { verdict: 'still_failing', reason: 'relapse', phase: 'ended' },
  ]);
  const record = { pk: 'incident', sk: 'r', type: 'REMEDIATION', body: remediation as never };
  expect(await migrateVerifications.REMEDIATION?.(record, { now } as ConversionContext)).toMatchObject([
    record,
    { type: 'OUTBOX', body: { kind: 'index', incident: 'i' } },
  ]);
});
