import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { extractLogSignals } from '../../../../../src/core/evidence/logs/extract.ts';

const collectedAt = '2026-12-31T00:00:00.000Z';

const kinds = (log: string) => extractLogSignals(log, collectedAt).map(({ kind }) => kind);
const refused = 'dial tcp: connect to ledger:5432: connection refused';

test.each(['level', 'time', 'msg', 'status', 'path', 'method', 'error', 'log'])(
  'keeps parsing after a line whose %s cannot be converted to a string',
  (field) => {
    const malformed = { level: 'info', method: 'GET', path: '/', status: 200, [field]: { toString: 1, valueOf: 1 } };
    expect(kinds(`${JSON.stringify(malformed)}\nERROR ${refused}\n`)).toEqual(['connection-refused']);
  },
);

test('does not take a link to documentation for the address of a call', () => {
  const [signal] = extractLogSignals(
    'ERROR connection refused, check your setup: https://docs.example.com/a',
    collectedAt,
  );
  expect(signal).toMatchObject({ kind: 'connection-refused' });
  expect(signal?.host).toBeUndefined();
});

describe('ranking', () => {
  test('leaves out a resolved error', () => {
    expect(kinds(`ERROR ${refused}\nERROR ${refused}\nINFO connected to ledger\n`)).toEqual([]);
    expect(kinds(`ERROR ${refused}\nINFO connected to ledger\nERROR ${refused}\n`)).toEqual(['connection-refused']);
  });

  test('resolves only the errors of the host that reconnected', () => {
    const other = 'ERROR dial tcp: lookup mail on 10.96.0.10:53: no such host';
    expect(kinds(`ERROR ${refused}\n${other}\nINFO connected to ledger`)).toEqual(['name-not-found']);
  });

  test('resolves startup errors once the application is listening', () => {
    expect(kinds('open /etc/app/extra.yaml: no such file or directory\nlistening on :8080')).toEqual([]);
    expect(kinds(`ERROR ${refused}\nlistening on :8080`)).toEqual(['connection-refused']);
  });

  test('ranks errors before warnings regardless of log order', () => {
    const log = `WARN ${refused}\nINFO a\nFATAL open /data/x: permission denied`;
    expect(kinds(log)).toEqual(['permission-denied', 'connection-refused']);
  });

  test('leaves out info messages, except at the end of the log', () => {
    const work = 'INFO at work\n'.repeat(9);
    expect(kinds(`INFO ${refused}\n${work}`)).toEqual([]);
    expect(kinds(`${work}INFO ${refused}\n`)).toEqual(['connection-refused']);
  });
});

describe('sidecar access logs', () => {
  const accessLine = (cluster: string, status = 503) =>
    `[2026-03-03T10:00:00.000Z] "GET /api HTTP/1.1" ${status} UF - - "-" 0 91 10 - "-" "curl" "b3" "orders:80" "10.1.0.9:80" ${cluster} -`;
  const outbound = 'outbound|80||orders.shop.svc.cluster.local';
  test('attributes inbound errors to the workload and outbound errors to the upstream', () => {
    expect(extractLogSignals(accessLine('inbound|8080||'), collectedAt)).toMatchObject([
      { kind: 'requests-failed', path: '/api' },
    ]);
    expect(extractLogSignals(accessLine(outbound), collectedAt)).toMatchObject([
      { kind: 'upstream-error', host: 'orders.shop.svc.cluster.local', port: 80 },
    ]);
  });
});

test.each([
  'E0303 09:59:55.8 1 driver.go:108] "GRPC error" err="code = Internal desc = Could not detach volume \\"vol-1\\" from node \\"i-4f1d\\": timed out"',
  'ERROR failed to find subnets: unable to resolve at least one subnet',
])('does not parse node names or prose as hosts: %s', (line) => {
  expect(extractLogSignals(line, collectedAt).map(({ host }) => host)).toEqual([undefined]);
});

test('aggregates repeated lines into one signal with its last timestamp', () => {
  const log = [3, 4, 5].map((second) => `2026-03-03T10:00:0${second}.5Z ERROR ${refused}`).join('\n');
  expect(extractLogSignals(log, collectedAt)).toMatchObject([
    {
      count: 3,
      lastSeen: '2026-03-03T10:00:05.500Z',
      host: 'ledger',
      port: 5432,
    },
  ]);
});

describe('stack traces', () => {
  test('uses the root cause of a Java exception chain', () => {
    const log = [
      '2026-03-03 10:00:00.123 ERROR 1 --- [main] o.s.boot.SpringApplication : Application run failed',
      'java.sql.SQLTransientConnectionException: HikariPool-1 - Connection is not available, request timed out after 30000ms.',
      '\tat com.zaxxer.hikari.pool.HikariPool.createTimeoutException(HikariPool.java:696)',
      'Caused by: org.postgresql.util.PSQLException: FATAL: password authentication failed for user "books"',
      '\tat org.postgresql.core.v3.ConnectionFactoryImpl.doAuthentication(ConnectionFactoryImpl.java:693)',
      '\t... 48 more',
    ].join('\n');
    expect(extractLogSignals(log, collectedAt)).toContainEqual(
      expect.objectContaining({ kind: 'authentication-failed', user: 'books' }),
    );
    expect(kinds(log)).not.toContain('too-many-connections');
  });

  test('uses the root cause of a stack trace in a JSON field', () => {
    const error =
      'Error: cannot start\n    at boot (/app/index.js:3:9)\nCaused by: Error: connect ECONNREFUSED 10.0.0.9:6379';
    const log = JSON.stringify({
      level: 50,
      time: 1772532000123,
      msg: 'boom',
      err: { message: 'cannot start', stack: error },
    });
    expect(extractLogSignals(log, collectedAt)).toMatchObject([
      { kind: 'connection-refused', host: '10.0.0.9', port: 6379 },
    ]);
  });
});

describe('untrusted input', () => {
  test('ignores ANSI colors, NUL bytes and invalid encoding', () => {
    const log = `\u001b[31mERROR\u001b[0m \u0000${refused}\ufffd\ufffd\r\n`;
    expect(extractLogSignals(log, collectedAt)).toMatchObject([{ kind: 'connection-refused', host: 'ledger' }]);
  });

  test('accepts arbitrary text', async () => {
    const piece = fc.oneof(
      fc.string({ unit: 'binary', maxLength: 80 }),
      fc.constantFrom(
        '\n',
        '"',
        '{',
        '}',
        ': ',
        'ERROR ',
        'timed out',
        'host=',
        '://',
        '[',
        '(111)',
        'Caused by: ',
        '\t',
      ),
      fc.json({ maxDepth: 3 }),
    );
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 30 }), (pieces) => {
        for (const signal of extractLogSignals(pieces.join(''), collectedAt)) {
          expect(signal.line.length).toBeLessThanOrEqual(300);
          expect(signal.count).toBeGreaterThan(0);
          if (signal.port !== undefined) expect(signal.port).toBeLessThan(100_000);
        }
      }),
      { numRuns: 500 },
    );
  });

  test('avoids catastrophic backtracking', { tags: ['slow'] }, () => {
    const pieces = [
      '/',
      'a.',
      '1:',
      'permission denied ',
      'GET /',
      'host=',
      'server at "a',
      'cannot open ',
      'timed ',
      '://a@',
      "user '",
    ];
    // Catastrophic backtracking on these lines exceeds the test timeout.
    const last = 'error dial tcp 10.0.0.1:5432: connect: connection refused';
    for (const piece of pieces) {
      const line = `error ${piece.repeat(4000 / piece.length)}`;
      const log = [...Array.from({ length: 100 }, (_, value) => `${value}${line}`), last].join('\n');
      expect(JSON.stringify(extractLogSignals(log, collectedAt)), piece).toContain('10.0.0.1');
    }
  });

  test('reads the start and end of a very large log', () => {
    const log = `open /etc/a.conf: no such file or directory\n${'all is fine\n'.repeat(3_000_000)}ERROR ${refused}`;
    expect(kinds(log)).toEqual(['file-missing', 'connection-refused']);
  });
});
