import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { confidences } from '../../../../../../src/core/diagnosis/causes/confidence.ts';
import { variableMissing as analyzer } from '../../../../../../src/core/diagnosis/causes/container/variable-missing.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  log,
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

const bare = container({ env: [] });
const buildPod = (status: Record<string, unknown> = crashLoopStatus('app', 1, 'Error'), containers = [bare]) =>
  pod('cart-b', { set: replicaSetName('cart', 2), containers, statuses: [status] });
const failingPod = buildPod();
const lastGood = { number: 1, replicaSet: replicaSetName('cart', 1) };
const expectedFacts = { container: 'app', variable: 'DATABASE_URL', lastGood };
const unnamedLog = 'starting\nconfig: required environment variable is not set\nfatal: exiting with status 1\n';
const namedLog = 'starting\npanic: environment variable DATABASE_URL not found\n';
const twoRemoved = [
  {
    number: 1,
    template: template('cart', [
      container({
        env: [
          { name: 'A_URL', value: 'x' },
          { name: 'B_URL', value: 'x' },
        ],
      }),
    ]),
    available: 1,
  },
  { number: 2, template: template('cart', [bare]) },
];

const cases: [string, KubeObject[], RecordedQuery[], unknown][] = [
  [
    'detects: named in the log and set in the previous revision',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, namedLog)],
    expectedFacts,
  ],
  [
    'detects: unnamed, with one variable removed',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, unnamedLog)],
    expectedFacts,
  ],
  [
    'detects: only the current log is available',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, namedLog, false)],
    expectedFacts,
  ],
  [
    'detects: first revision, the log names it',
    [...deployment('cart', [{ number: 2, template: template('cart', [bare]) }]), failingPod],
    [log(failingPod, namedLog)],
    { container: 'app', variable: 'DATABASE_URL' },
  ],
  [
    'detects: set to an empty value',
    [...cartWithNewRevision([container({ env: [{ name: 'DATABASE_URL', value: '' }] })]), failingPod],
    [log(failingPod, namedLog)],
    expectedFacts,
  ],
  [
    'detects: a pydantic settings field',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, '1 validation error for Settings\ndatabase_url\n  Field required [type=missing]')],
    expectedFacts,
  ],
  [
    'detects: a container with envFrom',
    [...cartWithNewRevision([container({ env: [], envFrom: [{ configMapRef: { name: 'x' } }] })]), failingPod],
    [log(failingPod, namedLog)],
    expectedFacts,
  ],
  [
    'detects: several named, one removed',
    [...cartWithNewRevision([bare]), failingPod],
    [
      log(
        failingPod,
        'Missing required environment variable: CACHE_DIR\nMissing required environment variable: DATABASE_URL',
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: named in the termination message',
    [
      ...cartWithNewRevision([bare]),
      buildPod(
        crashLoopStatus('app', 1, 'Error', 3, {
          lastState: terminatedState(1, 'Error', 9, { message: 'DATABASE_URL must be set' }),
        }),
      ),
    ],
    [log(failingPod, '')],
    expectedFacts,
  ],
  [
    'ignores: a variable that is set',
    [...cartWithNewRevision([container()]), failingPod],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'ignores: it comes from a Secret',
    [
      ...cartWithNewRevision([
        container({ env: [{ name: 'DATABASE_URL', valueFrom: { secretKeyRef: { name: 'db', key: 'url' } } }] }),
      ]),
      failingPod,
    ],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'ignores: unnamed, with none removed',
    [...cartWithNewRevision([container()]), failingPod],
    [log(failingPod, unnamedLog)],
    'healthy',
  ],
  [
    'ignores: unnamed, with two removed',
    [...deployment('cart', twoRemoved), failingPod],
    [log(failingPod, unnamedLog)],
    'healthy',
  ],
  [
    'ignores: unnamed, with no working revision',
    [...cartWithNewRevision([bare], { available: 0 }, neverAvailable), failingPod],
    [log(failingPod, unnamedLog)],
    'healthy',
  ],
  [
    'ignores: a dependency is down',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, 'dial tcp db:5432: connect: connection refused')],
    'healthy',
  ],
  [
    'ignores: only a warning with a default',
    [...cartWithNewRevision([bare]), failingPod],
    [log(failingPod, 'DATABASE_URL is not set, using default\npanic: nil pointer')],
    'healthy',
  ],
  [
    'ignores: killed, exit 137',
    [...cartWithNewRevision([bare]), buildPod(crashLoopStatus('app', 137, 'Error'))],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'ignores: command not found, exit 127',
    [...cartWithNewRevision([bare]), buildPod(crashLoopStatus('app', 127, 'Error'))],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'ignores: OOMKilled',
    [...cartWithNewRevision([bare]), buildPod(crashLoopStatus('app', 1, 'OOMKilled'))],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'edge case: one crash at start, ready since',
    [
      ...cartWithNewRevision([bare]),
      buildPod(running('app', { restartCount: 1, lastState: terminatedState(1, 'Error', 60) })),
    ],
    [log(failingPod, namedLog)],
    'healthy',
  ],
  [
    'edge case: between two crashes',
    [
      ...cartWithNewRevision([bare]),
      buildPod(running('app', { ready: false, restartCount: 3, lastState: terminatedState(1, 'Error', 8) })),
    ],
    [log(failingPod, namedLog)],
    expectedFacts,
  ],
];

describe('variable-missing', () => {
  test.each(cases)('%s', (_, objects, reads, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects, { reads })))).toEqual(expected);
  });

  test('requests logs from at most two pods, and none from healthy pods', () => {
    const pods = ['a', 'b', 'c'].map((name) =>
      pod(`cart-${name}`, {
        set: replicaSetName('cart', 2),
        containers: [bare],
        statuses: [crashLoopStatus('app', 1, 'Error')],
      }),
    );
    const [candidate] = cartWithNewRevision([bare]);
    const getFollowUps = (objects: KubeObject[]) =>
      analyzer.followUpQueries?.(createClusterState(clusterRecord(objects)), candidate as KubeObject);
    expect(getFollowUps([...cartWithNewRevision([bare]), ...pods])).toHaveLength(4);
    expect(
      getFollowUps([...cartWithNewRevision([bare]), pod('cart-a', { set: replicaSetName('cart', 2), ready: true })]),
    ).toEqual([]);
  });

  test('requires either the current or the previous log', () => {
    const objects = [...cartWithNewRevision([bare]), failingPod];
    expect(analyzeFixture(analyzer, clusterRecord(objects))).toMatchObject({
      is: 'unknown',
      source: 'previous logs of pod/shop/cart-b app',
      cause: 'not_requested',
      reason: 'not collected',
    });
    const refused: RecordedQuery = {
      ...log(failingPod, ''),
      result: { is: 'unknown', cause: 'forbidden', reason: 'forbidden' },
    };
    expect(analyzeFixture(analyzer, clusterRecord(objects, { reads: [refused] }))).toMatchObject({
      is: 'unknown',
      cause: 'forbidden',
      reason: 'forbidden',
    });
    expect(
      analyzeFixture(analyzer, clusterRecord(objects, { reads: [refused, log(failingPod, namedLog, false)] })).is,
    ).toBe('finding');
  });

  test('requires a named variable if ReplicaSets are unavailable', () => {
    const objects = [...cartWithNewRevision([bare]), failingPod];
    const restricted = { unreadable: { ReplicaSet: 'not in the snapshot' } };
    const read = (text: string) =>
      analyzeFixture(analyzer, clusterRecord(objects, { ...restricted, reads: [log(failingPod, text)] }));
    expect(verdictFacts(read(namedLog))).toEqual({ container: 'app', variable: 'DATABASE_URL' });
    expect(read(unnamedLog)).toMatchObject({
      is: 'unknown',
      source: 'list ReplicaSet in shop',
      cause: 'uncollected',
      reason: 'not in the snapshot',
    });
  });

  test('is only likely if envFrom may supply the variable', () => {
    const getConfidence = (containers: Record<string, unknown>[], text: string) => {
      const verdict = analyzeFixture(
        analyzer,
        clusterRecord([...cartWithNewRevision(containers), failingPod], { reads: [log(failingPod, text)] }),
      );
      return verdict.is === 'finding' ? verdict.analysis.confidence : 0;
    };
    const withEnvFrom = container({ env: [], envFrom: [{ configMapRef: { name: 'x' } }] });
    expect(getConfidence([bare], namedLog)).toBe(confidences.confirmed);
    expect(getConfidence([withEnvFrom], unnamedLog)).toBe(confidences.likely);
  });

  test('evidence quotes the line and names the revision', () => {
    const text = verdictEvidence(
      analyzeFixture(
        analyzer,
        clusterRecord([...cartWithNewRevision([bare]), failingPod], { reads: [log(failingPod, unnamedLog)] }),
      ),
    );
    expect(text).toContain('config: required environment variable is not set');
    expect(text).toContain('revision 1 ran with DATABASE_URL set, 2 of its pods are available');
    expect(text).toContain('exit 1');
  });
});
