import { expect, test } from 'vitest';
import { migrateItem } from '../../../../src/core/migrations/migrate.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';

test.for([4, 6])('an explained diagnosis of format %i opens with all else that it has', async (format) => {
  const now = '2027-01-01T00:00:00.000Z';
  const diagnosis = { schema: 'mendgate.diagnosis/1', source: 'prod', healthy: true, findings: [], evidenceGaps: [] };
  const report = { tenant: 't', id: 'r', at: now, by: 'ada', request: { cluster: 'prod' }, omittedFindings: 0 };
  const body = { ...report, diagnosis: { ...diagnosis, refuted: ['db is hung. That is refuted by its log.'] } };
  const source = { format, now, warn: () => {}, original: { get: async () => undefined } };
  const [migrated] = await migrateItem({ ...keys.report('t', 'r'), type: 'REPORT', v: format, rev: 1, body }, source);
  expect(migrated?.body).toEqual({ ...report, diagnosis });
});
