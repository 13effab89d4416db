import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Instant } from '../../../../../src/contracts/common/time.ts';
import { parseLogTimestamp } from '../../../../../src/core/evidence/logs/timestamps.ts';

const collectedAt = '2026-01-02T09:00:00.000Z';

test.each([
  ['E0102 08:38:12.114013       1 amqp.cc:41] login failed', '2026-01-02T08:38:12.114Z'],
  ['E1231 23:59:58.000000       1 main.go:1] of last year', '2025-12-31T23:59:58.000Z'],
  ['08:38:31.870 request_id=GEx7 [error] of today', '2026-01-02T08:38:31.870Z'],
  ['23:10:00.001 [main] WARN of yesterday', '2026-01-01T23:10:00.001Z'],
  ['21:C 02 Jan 2026 08:27:41.006 # Failed opening the temp RDB file', '2026-01-02T08:27:41.006Z'],
  ['Jan  2 08:38:12 node-1 kernel: out of memory', '2026-01-02T08:38:12.000Z'],
  ['[Fri Jan 02 08:38:12.123456 2026] [core:error] [pid 7]', '2026-01-02T08:38:12.123Z'],
  ['10.0.0.7 - - [02/Jan/2026:10:38:12 +0200] "GET / HTTP/1.1" 502 0', '2026-01-02T08:38:12.000Z'],
  ['took 08:38:31 to finish', undefined],
  ['E9999 88:88:88.000000 no time at all', undefined],
])('%s', (line, timestamp) => {
  expect(parseLogTimestamp(line, collectedAt)).toBe(timestamp);
});

test('returns a valid instant or undefined for any input', async () => {
  const digits = fc.stringMatching(/^[EIW\d: .,/[\]A-Za-z+-]{0,60}$/);
  await fc.assert(
    fc.property(fc.oneof(fc.string(), digits), (line) => {
      const timestamp = parseLogTimestamp(line, collectedAt);
      expect(timestamp === undefined || Instant.safeParse(timestamp).success).toBe(true);
    }),
  );
});
