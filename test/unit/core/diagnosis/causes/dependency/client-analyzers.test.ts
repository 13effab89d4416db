import { describe, expect, test } from 'vitest';
import { dependencyCauses } from '../../../../../../src/core/diagnosis/causes/dependency/registry.ts';
import { verdictEvidence, verdictFacts } from '../../../../../support/builders/verdicts.ts';
import { analyzeDeployment, buildDatabaseScenario } from './fixtures.ts';

const analyzer = (id: string) => {
  const result = dependencyCauses.find((candidate) => candidate.id === id);
  if (result === undefined) throw new Error(`Cause ${id} not found`);
  return result;
};
const analyze = (
  id: string,
  line: string,
  overrides: Partial<Parameters<typeof buildDatabaseScenario>[0][number]> = {},
) => analyzeDeployment(analyzer(id), buildDatabaseScenario([{ name: 'books', message: line, ...overrides }]), 'books');

/** Each cause with a log line that triggers it and the expected facts. */
const cases: [id: string, line: string, facts: Record<string, unknown>][] = [
  [
    'workload.authentication-failed',
    'FATAL:  password authentication failed for user "books"',
    { dependency: 'ledger-db', user: 'books' },
  ],
  ['workload.authentication-failed', 'redis: WRONGPASS invalid username-password pair or user is disabled.', {}],
  [
    'workload.dependency-access-denied',
    'ERROR: permission denied for table invoices',
    { permission: 'table invoices' },
  ],
  ['workload.database-missing', 'pq: database "bookz" does not exist', { missing: 'bookz', dependency: 'ledger-db' }],
  ['workload.migration-failed', 'ERROR: column invoices.vat does not exist', { name: 'invoices.vat' }],
  [
    'workload.certificate-verification-failed',
    'tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time 2026',
    { reason: 'expired' },
  ],
  [
    'workload.protocol-mismatch',
    'Get "https://ledger-db:5432/": http: server gave HTTP response to HTTPS client',
    { dependency: 'ledger-db' },
  ],
  ['workload.rate-limited', 'ERROR api.vendor.example answered with status 429', { dependency: 'api.vendor.example' }],
  [
    'workload.external-dependency-down',
    'dial tcp: connect to pay.vendor.example:443: connection refused',
    { dependency: 'pay.vendor.example' },
  ],
];

describe.each(cases)('%s', (id, line, expectedFacts) => {
  test(`unhealthy: ${line}`, () => {
    expect(verdictFacts(analyze(id, line))).toMatchObject({ container: 'app', ...expectedFacts });
  });
  test('healthy: the pod is ready', () => {
    expect(analyzeDeployment(analyzer(id), buildDatabaseScenario([{ name: 'books' }]), 'books')).toEqual({
      is: 'healthy',
    });
  });
  test('healthy: the error was resolved later', () => {
    expect(
      analyze(id, `WARN ${line}\nINFO connected to ledger-db, listening on :8080\nFATAL index out of range`).is,
    ).toBe('healthy');
  });
  test('healthy: unrelated error', () => {
    expect(analyze(id, 'panic: index out of range').is).toBe('healthy');
  });
});

test('reports the names of credential settings but never their values', () => {
  const env = [
    { name: 'DB_HOST', value: 'ledger-db' },
    { name: 'DB_USER', value: 'hidden-name' },
    { name: 'DB_PASSWORD', valueFrom: { secretKeyRef: { name: 'ledger-login', key: 'password' } } },
    { name: 'MAIL_PASSWORD', value: 'hidden-word' },
  ];
  const result = analyze('workload.authentication-failed', 'FATAL: password authentication failed for user "books"', {
    env,
  });
  expect(verdictEvidence(result)).toContain('env DB_PASSWORD (Secret ledger-login, key password)');
  expect(JSON.stringify(result)).not.toMatch(/hidden|MAIL_PASSWORD/);
});

test.each([
  ['within the cluster', 'connect to ledger-db:5432: connection refused'],
  ['on a private address', 'connect to 10.20.0.9:5432: connection refused'],
  ['on localhost', 'connect to 127.0.0.1:5432: connection refused'],
])('does not report a dependency %s as external', (_, line) => {
  expect(analyze('workload.external-dependency-down', line).is).toBe('healthy');
});

test('ignores Kubernetes RBAC errors', () => {
  const line = 'pods is forbidden: User "system:serviceaccount:shop:books" cannot list resource "pods" in API group ""';
  expect(analyze('workload.dependency-access-denied', line).is).toBe('healthy');
});

test('reports an unreadable log as an evidence gap', () => {
  const record = buildDatabaseScenario([{ name: 'books', message: 'x' }]);
  for (const read of record.reads)
    if (read.query.verb === 'logs') read.result = { is: 'unknown', cause: 'forbidden', reason: 'forbidden' };
  expect(analyzeDeployment(analyzer('workload.authentication-failed'), record, 'books')).toMatchObject({
    cause: 'forbidden',
    reason: 'forbidden',
  });
});

describe('harmless errors in healthy workloads', () => {
  test.each([
    ['callers with a wrong password', 'ERROR login failed: invalid password for alice'],
    [
      'callers without a certificate',
      'http: TLS handshake error from 10.1.1.1:3333: remote error: tls: bad certificate',
    ],
    [
      'plaintext probes on a TLS port',
      'http: TLS handshake error from 10.1.1.1:3333: tls: first record does not look like a TLS handshake',
    ],
    [
      'failed telemetry exports',
      'ERROR traces export: dial tcp: connect to otel.vendor.example:4317: connection refused',
    ],
    ['client disconnects', 'ERROR write tcp 10.1.1.2:8080->10.1.1.1:4444: write: broken pipe'],
    ['throttled callers', 'ERROR answered with status 429 Too Many Requests'],
  ])('%s produce no finding', (_, line) => {
    const record = buildDatabaseScenario([{ name: 'books', message: `${line}\n`.repeat(40), ready: true }]);
    for (const candidate of dependencyCauses)
      for (const name of ['books', 'ledger-db'])
        expect([candidate.id, analyzeDeployment(candidate, record, name).is]).toEqual([candidate.id, 'healthy']);
  });
});
