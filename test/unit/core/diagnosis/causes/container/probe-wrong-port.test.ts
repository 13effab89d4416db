import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { probeWrongPort as analyzer } from '../../../../../../src/core/diagnosis/causes/container/probe-wrong-port.ts';
import { isConnectFailure } from '../../../../../../src/core/evidence/cluster/probes/container-probes.ts';
import {
  ago,
  clusterRecord,
  container,
  deployment,
  event,
  neverAvailable,
  pod,
  replicaSetName,
  running,
  template,
  terminatedState,
} from '../../../../../support/builders/objects.ts';
import {
  analyzeFixture,
  cartWithNewRevision,
  verdictEvidence,
  verdictFacts,
} from '../../../../../support/builders/verdicts.ts';

type Fields = Record<string, unknown>;
const http = (port: number | string, overrides: Fields = {}) => ({
  httpGet: { path: '/healthz', port, scheme: 'HTTP' },
  periodSeconds: 5,
  failureThreshold: 3,
  ...overrides,
});
const wrong = container({ readinessProbe: http(9090) });
const unready = running('app', { ready: false });
const buildPod = (
  containers: Fields[] = [wrong],
  status: Fields = unready,
  overrides: Parameters<typeof pod>[1] = {},
) => pod('cart-b', { set: replicaSetName('cart', 2), containers, statuses: [status], ...overrides });
const refusedMessage = (port: number, probe = 'Readiness') =>
  `${probe} probe failed: Get "http://10.1.0.7:${port}/healthz": dial tcp 10.1.0.7:${port}: connect: connection refused`;
const failingPod = buildPod();
const probeEvent = (target: KubeObject, message = refusedMessage(9090), overrides: Fields = {}) =>
  event(target, 'Unhealthy', message, overrides);
const firstRevision = (containers: Fields[]) =>
  deployment('cart', [{ number: 2, template: template('cart', containers) }], neverAvailable);
const expectedFacts = { container: 'app', probe: 'readinessProbe', handler: 'httpGet', port: 9090, expectedPort: 8080 };

const withLiveness = container({ livenessProbe: http(9090) });
const killed = running('app', { restartCount: 3, lastState: terminatedState(137, 'Error', 40) });
const restartedPod = buildPod([withLiveness], killed, { ready: true });
const grpc = container({
  ports: [
    { name: 'grpc', containerPort: 50051 },
    { name: 'metrics', containerPort: 9100 },
  ],
  readinessProbe: { grpc: { port: 50052 } },
});
const twoPorts = container({
  ports: [
    { name: 'http', containerPort: 8080 },
    { name: 'admin', containerPort: 9000 },
  ],
  readinessProbe: http(9090),
});
const unnamed = container({ ports: [{ containerPort: 8080 }, { containerPort: 9000 }], readinessProbe: http(9090) });
const both = [
  { name: 'http', containerPort: 8080 },
  { name: 'admin', containerPort: 9000 },
];
const moved = container({ ports: both, readinessProbe: http(9000) });
const revisionWithPort = (number: number, port: number) => ({
  number,
  template: template('cart', [container({ ports: both, readinessProbe: http(port) })]),
  available: number === 1 ? 1 : 0,
});
const proxy = container({ name: 'proxy', ports: [{ containerPort: 9090 }], readinessProbe: undefined });

const cases: [string, KubeObject[], unknown][] = [
  [
    'detects: the previous revision probed another port',
    [...cartWithNewRevision([wrong]), failingPod, probeEvent(failingPod, refusedMessage(9090), { count: 1 })],
    expectedFacts,
  ],
  ['detects: a port change without events', [...cartWithNewRevision([wrong]), failingPod], expectedFacts],
  [
    'detects: first revision, one declared port',
    [...firstRevision([wrong]), failingPod, probeEvent(failingPod)],
    expectedFacts,
  ],
  [
    'detects: tcpSocket',
    [
      ...firstRevision([container({ readinessProbe: { tcpSocket: { port: 9090 } } })]),
      buildPod([container({ readinessProbe: { tcpSocket: { port: 9090 } } })]),
      probeEvent(failingPod, 'Readiness probe failed: dial tcp 10.1.0.7:9090: connect: connection refused'),
    ],
    { ...expectedFacts, handler: 'tcpSocket' },
  ],
  [
    'detects: several ports, one is called http',
    [...firstRevision([twoPorts]), buildPod([twoPorts]), probeEvent(failingPod)],
    expectedFacts,
  ],
  [
    'detects: an unknown port name',
    [
      ...firstRevision([container({ readinessProbe: http('htpp') })]),
      buildPod([container({ readinessProbe: http('htpp') })]),
      probeEvent(
        failingPod,
        'Readiness probe errored and resulted in unknown state: strconv.Atoi: parsing "htpp": invalid syntax',
      ),
    ],
    { ...expectedFacts, port: 'htpp', expectedPort: 'http' },
  ],
  [
    'detects: grpc',
    [
      ...firstRevision([grpc]),
      buildPod([grpc]),
      probeEvent(
        failingPod,
        'Readiness probe failed: timeout: failed to connect service "10.1.0.7:50052" within 1s: context deadline exceeded: connection error: desc = "transport: Error while dialing: dial tcp 10.1.0.7:50052: connect: connection refused"',
      ),
    ],
    { container: 'app', probe: 'readinessProbe', handler: 'grpc', port: 50052, expectedPort: 50051 },
  ],
  [
    'detects: liveness kills a ready container',
    [
      ...firstRevision([withLiveness]),
      restartedPod,
      probeEvent(restartedPod, refusedMessage(9090, 'Liveness')),
      event(restartedPod, 'Killing', 'Container app failed liveness probe, will be restarted', { type: 'Normal' }),
    ],
    { ...expectedFacts, probe: 'livenessProbe' },
  ],
  [
    'detects: a declared port that differs from the last working revision',
    [
      ...deployment('cart', [revisionWithPort(1, 8080), revisionWithPort(2, 9000)]),
      buildPod([moved]),
      probeEvent(failingPod, refusedMessage(9000)),
    ],
    { ...expectedFacts, port: 9000, expectedPort: 8080 },
  ],
  [
    'detects: a probe failure that is not the latest event',
    [
      ...cartWithNewRevision([wrong]),
      failingPod,
      probeEvent(failingPod, refusedMessage(9090), { last: 60 }),
      event(failingPod, 'Pulled', 'Container image already present', { type: 'Normal', last: 1 }),
    ],
    expectedFacts,
  ],
  [
    'ignores: ready',
    [...cartWithNewRevision([wrong]), buildPod([wrong], running('app'), { ready: true }), probeEvent(failingPod)],
    'healthy',
  ],
  [
    'ignores: connection refused on the declared port',
    [...firstRevision([container()]), buildPod([container()]), probeEvent(failingPod, refusedMessage(8080))],
    'healthy',
  ],
  [
    'ignores: the same port as the last working revision',
    [
      ...deployment('cart', [
        { number: 1, template: template('cart', [wrong]), available: 2 },
        { number: 2, template: template('cart', [wrong]) },
      ]),
      failingPod,
      probeEvent(failingPod),
    ],
    'healthy',
  ],
  [
    'ignores: HTTP 500',
    [
      ...cartWithNewRevision([wrong]),
      failingPod,
      probeEvent(failingPod, 'Readiness probe failed: HTTP probe failed with statuscode: 500'),
    ],
    'healthy',
  ],
  [
    'ignores: a timeout',
    [
      ...cartWithNewRevision([wrong]),
      failingPod,
      probeEvent(failingPod, 'Readiness probe failed: Get "http://10.1.0.7:9090/": context deadline exceeded'),
    ],
    'healthy',
  ],
  [
    'ignores: another container serves that port',
    [...cartWithNewRevision([wrong, proxy]), buildPod([wrong, proxy]), probeEvent(failingPod)],
    'healthy',
  ],
  [
    'ignores: a mesh rewrote the probe',
    [
      ...cartWithNewRevision([wrong]),
      buildPod([container({ readinessProbe: { httpGet: { path: '/app-health/app/readyz', port: 15020 } } })]),
      probeEvent(failingPod, refusedMessage(15020)),
    ],
    'healthy',
  ],
  [
    'ignores: several unnamed ports and no earlier revision',
    [...firstRevision([unnamed]), buildPod([unnamed]), probeEvent(failingPod)],
    'healthy',
  ],
  [
    'detects: a port change whose events are old while the pod is still unready',
    [
      ...cartWithNewRevision([wrong]),
      failingPod,
      probeEvent(failingPod, refusedMessage(9090), { first: 2000, last: 900 }),
    ],
    expectedFacts,
  ],
  [
    'ignores: a probe of another host',
    [
      ...firstRevision([container({ readinessProbe: { httpGet: { host: 'db', port: 9090 } } })]),
      buildPod([container({ readinessProbe: { httpGet: { host: 'db', port: 9090 } } })]),
      probeEvent(failingPod),
    ],
    'healthy',
  ],
  [
    'ignores: an exec probe',
    [
      ...firstRevision([container({ readinessProbe: { exec: { command: ['true'] } } })]),
      buildPod([container({ readinessProbe: { exec: { command: ['true'] } } })]),
      probeEvent(failingPod),
    ],
    'healthy',
  ],
  [
    'edge case: first revision, one failure ten seconds after startup',
    [
      ...firstRevision([wrong]),
      buildPod([wrong], running('app', { ready: false, state: { running: { startedAt: ago(10) } } })),
      probeEvent(failingPod, refusedMessage(9090), { count: 1, first: 2, last: 2 }),
    ],
    'healthy',
  ],
  [
    'edge case: first revision, still failing after 30 seconds',
    [
      ...firstRevision([wrong]),
      buildPod([wrong], running('app', { ready: false, state: { running: { startedAt: ago(31) } } })),
      probeEvent(failingPod, refusedMessage(9090), { count: 2, first: 20, last: 2 }),
    ],
    expectedFacts,
  ],
];

describe('probe-wrong-port', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects)))).toEqual(expected);
  });

  test('returns unknown without events only if the port could be wrong', () => {
    expect(
      analyzeFixture(
        analyzer,
        clusterRecord([...firstRevision([wrong]), failingPod], { unreadable: { Event: 'forbidden' } }),
      ),
    ).toMatchObject({
      is: 'unknown',
      source: 'list Event in shop',
      cause: 'forbidden',
      reason: 'forbidden',
    });
    const healthyPod = buildPod([wrong], running('app'), { ready: true });
    expect(
      analyzeFixture(
        analyzer,
        clusterRecord([...cartWithNewRevision([wrong]), healthyPod], { unreadable: { Event: 'forbidden' } }),
      ).is,
    ).toBe('healthy');
    expect(
      analyzeFixture(
        analyzer,
        clusterRecord([...cartWithNewRevision([wrong]), failingPod], { unreadable: { Pod: 'forbidden' } }),
      ).is,
    ).toBe('unknown');
  });

  test('matches the exact port', () => {
    expect(isConnectFailure('dial tcp [fd00::7]:9090: connect: connection refused', 9090)).toBe(true);
    expect(isConnectFailure(refusedMessage(9090), 909)).toBe(false);
  });

  test('includes the error, declared ports and previous port in the evidence', () => {
    const text = verdictEvidence(
      analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([wrong]), failingPod, probeEvent(failingPod)])),
    );
    expect(text).toContain('10.1.0.7:9090: connect: connection refused');
    expect(text).toContain('readinessProbe httpGet targets port 9090; declared: http 8080');
    expect(text).toContain('revision 1 ran with readinessProbe on port http');
  });
});
