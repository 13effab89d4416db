import { describe, expect, test } from 'vitest';
import { listenAddressMismatch as analyzer } from '../../../../../../src/core/diagnosis/causes/container/listen-address-mismatch.ts';
import { parseListenPorts } from '../../../../../../src/core/evidence/cluster/probes/listeners.ts';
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

const withOtherPort = container({ env: [{ name: 'PORT', value: '9000' }] });
const failingPod = pod('cart-b', {
  set: replicaSetName('cart', 2),
  containers: [withOtherPort],
  statuses: [running('app', { ready: false })],
});
const refused = (port = 8080) =>
  event(
    failingPod,
    'Unhealthy',
    `Readiness probe failed: Get "http://10.1.0.7:${port}/healthz": dial tcp 10.1.0.7:${port}: connect: connection refused`,
  );
const objects = [...cartWithNewRevision([withOtherPort]), failingPod, refused()];

describe('listen address mismatch', () => {
  test.each([
    [
      'detects: another port in the log',
      'Server listening on port 9000\n',
      { container: 'app', expectedPort: 8080, actualPort: 9000 },
    ],
    ['ignores: the expected port in the log', 'listening on :9000 (metrics)\nlistening on :8080\n', 'healthy'],
    ['ignores: no listen message yet', 'connecting to db:5432\n', 'healthy'],
  ])('%s', (_, text, expected) => {
    expect(
      verdictFacts(analyzeFixture(analyzer, clusterRecord(objects, { reads: [log(failingPod, text, false)] }))),
    ).toEqual(expected);
  });

  test('names the port variable, and returns unknown without events', () => {
    const reads = [log(failingPod, 'listening on 0.0.0.0:9000', false)];
    const verdict = analyzeFixture(analyzer, clusterRecord(objects, { reads }));
    expect(verdict.is === 'finding' && verdict.analysis.recommendations?.[0]?.message).toBe(
      'Set PORT of app to 8080, the port used by readinessProbe and other clients',
    );
    expect(analyzeFixture(analyzer, clusterRecord(objects, { reads, unreadable: { Event: 'forbidden' } })).is).toBe(
      'unknown',
    );
  });

  test.each([
    ['Tomcat started on port(s): 8081 (http) with context path', [8081]],
    ['Tomcat started on port 8081 (http)', [8081]],
    ['  INFO  listening addr=[::]:9000', [9000]],
    ['Now listening on: http://[::]:5000', [5000]],
    [' * Running on http://127.0.0.1:5000', [5000]],
    ['Uvicorn running on http://0.0.0.0:8000 (Press CTRL+C to quit)', [8000]],
    ['Listening at: http://0.0.0.0:8000 (1)', [8000]],
    ['Example app listening at http://localhost:3000', [3000]],
    ['* Listening on http://0.0.0.0:3000', [3000]],
    ['2024-05-01 10:00:12 worker started', []],
    ['server started in 1250 ms', []],
    ['connecting to db:5432', []],
  ])('%s', (line, ports) => {
    expect(parseListenPorts(line)).toEqual(ports);
  });
});
