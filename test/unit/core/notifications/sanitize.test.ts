import { expect, test } from 'vitest';
import { unwrapJsonRecord } from '../../../../src/core/evidence/logs/json-line.ts';
import { sanitize } from '../../../../src/core/notifications/sanitize.ts';
import { maskText } from '../../../../src/core/platform/common/masking.ts';
import { readLastLines } from '../../../support/last-lines.ts';

const lines = readLastLines(new URL('../../../fixtures/messages/last-lines.jsonl', import.meta.url)).map((item) => ({
  ...item,
  sent: sanitize(`checkout: ${unwrapJsonRecord(maskText(item.line))} (logged 2 times). It is unhealthy.`),
}));

test('withholds the secrets in log lines', () => {
  expect(lines.filter(({ secret, sent }) => secret !== undefined && sent.includes(secret))).toEqual([]);
});

test('keeps what ordinary log lines mean', () => {
  expect(lines.filter(({ meaning = [], sent }) => !meaning.every((word) => sent.includes(word)))).toEqual([]);
});

test.each([
  'Deployment checkout: 0 of 2 ready. Container app is in CrashLoopBackOff after 36 restarts, with exit code 1.',
  'Merged into incident 01KTEST0000000000000000012. kubectl-edit changed ConfigMap checkout-config at 05:17 UTC.',
  'Labels: app=web, team=shop, severity=critical.',
  'Restore the earlier value of DB_PASSWORD in Secret shop/orders-db, and restart auth-service.',
  'auth-service: CrashLoopBackOff',
  'token-broker: OOMKilled (prod-eu/login)',
])("keeps Mendgate's own text: %s", (text) => {
  expect(sanitize(text)).toBe(text);
});

test.each(['{a:', '("', "password '", 'a=b ', '-a ', 'A(', '[a ', 'a.', '1', 'a_', 'key: '])(
  'reads a repetition of %s',
  (unit) => {
    expect(sanitize(`auth ${unit.repeat(2000)}`).length).toBeLessThanOrEqual(400);
  },
);
