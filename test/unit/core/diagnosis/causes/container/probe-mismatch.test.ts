import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { probeMismatch as analyzer } from '../../../../../../src/core/diagnosis/causes/container/probe-mismatch.ts';
import {
  clusterRecord,
  container,
  event,
  log,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const http = { readinessProbe: { httpGet: { path: '/ready', port: 'http', scheme: 'HTTP' }, failureThreshold: 3 } };
const grpc = { readinessProbe: { grpc: { port: 8080 } } };
const exec = { readinessProbe: { exec: { command: ['check', '--fast'] } } };
const withProbeFailure = (
  probe: object,
  message: string,
  overrides: { count?: number; last?: number; ready?: boolean; podProbe?: object } = {},
): KubeObject[] => {
  const { ready = false, podProbe = probe, ...rest } = overrides;
  const failingPod = pod('cart-b', {
    set: replicaSetName('cart', 2),
    ready,
    containers: [container(podProbe as never)],
    statuses: [running('app', { ready })],
  });
  return [
    ...cartWithNewRevision([container(probe as never)]),
    failingPod,
    event(failingPod, 'Unhealthy', `Readiness probe failed: ${message}`, rest),
  ];
};
const expectedFacts = (field: string, configured?: string) => ({
  container: 'app',
  probe: 'readinessProbe',
  field,
  ...(configured === undefined ? {} : { configured }),
});

const cases: [string, KubeObject[], unknown][] = [
  ['detects: path', withProbeFailure(http, 'HTTP probe failed with statuscode: 404'), expectedFacts('path', '/ready')],
  [
    'detects: path behind a login',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 401'),
    expectedFacts('path', '/ready'),
  ],
  [
    'detects: HTTPS for HTTP',
    withProbeFailure(http, 'Get "https://10.1.0.7:8080/ready": http: server gave HTTP response to HTTPS client'),
    expectedFacts('scheme', 'HTTP'),
  ],
  [
    'detects: HTTP for TLS',
    withProbeFailure(
      http,
      'Get "http://10.1.0.7:8080/ready": net/http: HTTP/1.x transport connection broken: malformed HTTP response "\\x15\\x03\\x01\\x00\\x02\\x02"',
    ),
    expectedFacts('scheme', 'HTTP'),
  ],
  [
    'detects: HTTP for gRPC',
    withProbeFailure(
      http,
      'Get "http://10.1.0.7:8080/ready": net/http: HTTP/1.x transport connection broken: malformed HTTP response "\\x00\\x00\\x06\\x04\\x00"',
    ),
    expectedFacts('protocol', 'HTTP'),
  ],
  [
    'detects: gRPC without a health service',
    withProbeFailure(
      grpc,
      'error: this server does not implement the grpc health protocol (grpc.health.v1.Health): unknown service',
    ),
    expectedFacts('service'),
  ],
  [
    'detects: gRPC for HTTP',
    withProbeFailure(
      grpc,
      'error: failed to connect service at "10.1.0.7:8080": error reading server preface: http2: failed reading the frame payload',
    ),
    expectedFacts('protocol'),
  ],
  [
    'detects: no such command',
    withProbeFailure(
      exec,
      'OCI runtime exec failed: exec failed: unable to start container process: exec: "check": executable file not found in $PATH: unknown',
    ),
    expectedFacts('command', 'check --fast'),
  ],
  [
    'detects: a missing file',
    withProbeFailure(exec, "cat: can't open '/run/ready': No such file or directory"),
    expectedFacts('command', 'check --fast'),
  ],
  [
    'ignores: a bad request on a port for plain HTTP',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 400'),
    'healthy',
  ],
  [
    'ignores: connection refused',
    withProbeFailure(http, 'dial tcp 10.1.0.7:8080: connect: connection refused'),
    'healthy',
  ],
  ['ignores: HTTP 503', withProbeFailure(http, 'HTTP probe failed with statuscode: 503'), 'healthy'],
  [
    'ignores: failures during startup',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 404', { ready: true }),
    'healthy',
  ],
  [
    'edge case: 404s below the failure threshold',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 404', { count: 2 }),
    'healthy',
  ],
  [
    'edge case: a stale event',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 404', { last: 3000 }),
    'healthy',
  ],
  [
    'edge case: a probe rewritten by a service mesh',
    withProbeFailure(http, 'HTTP probe failed with statuscode: 404', {
      podProbe: { readinessProbe: { httpGet: { path: '/app-health/app/readyz', port: 15020 } } },
    }),
    'healthy',
  ],
];

describe('probe-mismatch', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects)))).toEqual(expected);
  });

  test('includes the previous path in the recommendation', () => {
    const verdict = analyzeFixture(
      analyzer,
      clusterRecord(withProbeFailure(http, 'HTTP probe failed with statuscode: 404')),
    );
    expect(verdict.is === 'finding' && verdict.analysis.recommendations?.[0]?.message).toBe(
      'readinessProbe of app: use a path that the application serves; revision 1 used /healthz',
    );
  });

  test.each([
    ['statuscode: 400', 'http: TLS handshake error from 10.1.0.1:41: client sent an HTTP request to an HTTPS server'],
    ['Get "http://10.1.0.7:8080/": EOF', 'io.netty.handler.ssl.NotSslRecordException: not an SSL/TLS record: 4745'],
    ['read: connection reset by peer', 'https server listening on :8080'],
  ])('detects a TLS port from the log: %s', (response, line) => {
    const objects = withProbeFailure(http, response);
    const subject = objects.find(({ kind }) => kind === 'Pod') as KubeObject;
    const verdict = analyzeFixture(analyzer, clusterRecord(objects, { reads: [log(subject, line, false)] }));
    expect(verdictFacts(verdict)).toEqual(expectedFacts('scheme', 'HTTP'));
  });

  test.each([
    ['400', "Invalid HTTP_HOST header: '10.1.0.7:8080'. You may need to add '10.1.0.7' to ALLOWED_HOSTS."],
    ['403', '[ActionDispatch::HostAuthorization::DefaultResponseApp] Blocked hosts: 10.1.0.7:8080'],
    ['400', "The host '10.1.0.7:8080' does not match an allowed host."],
  ])('detects a rejected Host header from the log: %s, %s', (response, line) => {
    const objects = withProbeFailure(http, `HTTP probe failed with statuscode: ${response}`).map((item) =>
      item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), podIP: '10.1.0.7' } } : item,
    );
    const subject = objects.find(({ kind }) => kind === 'Pod') as KubeObject;
    const analyzeLog = (text: string) =>
      verdictFacts(analyzeFixture(analyzer, clusterRecord(objects, { reads: [log(subject, text, false)] })));
    expect(analyzeLog(line)).toEqual(expectedFacts('host'));
    expect(analyzeLog('10.1.0.7 says hello')).not.toEqual(expectedFacts('host'));
  });

  test('returns unknown without events', () => {
    const objects = withProbeFailure(http, 'HTTP probe failed with statuscode: 404');
    expect(analyzeFixture(analyzer, clusterRecord(objects, { unreadable: { Event: 'forbidden' } })).is).toBe('unknown');
  });
});
