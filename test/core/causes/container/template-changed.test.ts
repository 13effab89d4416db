import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { templateChangeCauses } from '../../../../src/core/causes/container/template-changed.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  neverAvailable,
  pod,
  replicaSetName,
} from '../../diagnosis/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision } from '../../diagnosis/builders/verdicts.ts';

const buildPod = (spec: Record<string, unknown>, ready = false): KubeObject =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    ready,
    containers: [spec],
    ...(ready ? {} : { statuses: [crashLoopStatus('app', 1, 'Error')] }),
  });
const env = container({ env: [{ name: 'DATABASE_URL', value: 'postgres://elsewhere/cart' }] });
const command = container({ args: ['--fast'] });
const both = container({ args: ['--fast'], image: 'registry.example/shop/cart:2' });
const secure = container({ securityContext: { runAsUser: 7 } });

const cases: [string, KubeObject[], string[]][] = [
  ['detects: variables', [...cartWithNewRevision([env]), buildPod(env)], ['pod.variables-changed']],
  ['detects: arguments', [...cartWithNewRevision([command]), buildPod(command)], ['pod.command-changed']],
  ['detects: security context', [...cartWithNewRevision([secure]), buildPod(secure)], ['pod.security-changed']],
  ['ignores: the image changed as well', [...cartWithNewRevision([both]), buildPod(both)], []],
  ['ignores: healthy pods', [...cartWithNewRevision([env]), buildPod(env, true)], []],
  [
    'ignores: no working previous revision',
    [...cartWithNewRevision([env], { available: 0 }, neverAvailable), buildPod(env)],
    [],
  ],
];

test.each(cases)('%s', (_, objects, expected) => {
  expect(
    templateChangeCauses.flatMap((analyzer) =>
      analyzeFixture(analyzer, clusterRecord(objects)).is === 'finding' ? [analyzer.id] : [],
    ),
  ).toEqual(expected);
});

test('returns unknown without pods', () => {
  const record = clusterRecord(cartWithNewRevision([env]), { unreadable: { Pod: 'forbidden' } });
  expect(templateChangeCauses.map((analyzer) => analyzeFixture(analyzer, record).is)).toEqual(
    templateChangeCauses.map(() => 'unknown'),
  );
});
