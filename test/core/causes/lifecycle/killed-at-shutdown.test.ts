import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { killedAtShutdown } from '../../../../src/core/causes/lifecycle/killed-at-shutdown.ts';
import { clusterRecord, deployment, event, pod, replicaSetName, template } from '../../diagnosis/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../diagnosis/builders/verdicts.ts';

const cart = deployment('cart', [{ number: 1, template: template('cart') }]);
const killEvent = (suffix: string, overrides: Record<string, unknown> = {}): KubeObject =>
  event(
    pod(`${replicaSetName('cart', 1)}-${suffix}`),
    'ExceededGracePeriod',
    'Container runtime did not kill the pod within specified grace period.',
    overrides,
  );

test.each([
  ['detects: two pods of a rollout', [killEvent('aaaaa'), killEvent('bbbbb')], { terminationGracePeriodSeconds: 30 }],
  ['edge case: a single kill', [killEvent('aaaaa', { count: 1 })], 'healthy'],
  [
    'ignores: kills from hours ago',
    [killEvent('aaaaa', { last: 9000 }), killEvent('bbbbb', { last: 9000 })],
    'healthy',
  ],
  ['ignores: no events', [], 'healthy'],
])('%s', (_, events, expected) => {
  expect(verdictFacts(analyzeFixture(killedAtShutdown, clusterRecord([...cart, ...events])))).toEqual(expected);
});

test('ignores: pods of another workload', () => {
  const others = ['x', 'y'].map((name) => event(pod(`cart-api-5c9-${name}`), 'ExceededGracePeriod', 'x'));
  expect(verdictFacts(analyzeFixture(killedAtShutdown, clusterRecord([...cart, ...others])))).toBe('healthy');
});
