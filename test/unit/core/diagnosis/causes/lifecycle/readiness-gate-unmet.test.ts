import { expect, test } from 'vitest';
import { readinessGateUnmet } from '../../../../../../src/core/diagnosis/causes/lifecycle/readiness-gate-unmet.ts';
import {
  ago,
  clusterRecord,
  deployment,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const type = 'target-health.example.com/web';
const cart = deployment('cart', [{ number: 1, template: template('cart') }]);
const buildPod = (gate: string | undefined, ready: string, containers = 'True', since = 900) => {
  const subject = pod('cart-a', {
    set: replicaSetName('cart', 1),
    statuses: [running('app')],
    conditions: [
      { type: 'Ready', status: ready, lastTransitionTime: ago(since) },
      { type: 'ContainersReady', status: containers, lastTransitionTime: ago(since) },
      ...(gate === undefined ? [] : [{ type, status: gate, message: 'target is unhealthy' }]),
    ],
  });
  return { ...subject, spec: { ...(subject.spec as object), readinessGates: [{ conditionType: type }] } };
};

test.each([
  ['detects: a condition that was never set', buildPod(undefined, 'False'), { gates: [type] }],
  ['detects: a False condition', buildPod('False', 'False'), { gates: [type] }],
  ['ignores: a True condition', buildPod('True', 'True'), 'healthy'],
  ['ignores: an unready container', buildPod(undefined, 'False', 'False'), 'healthy'],
  ['edge case: unready for twenty seconds', buildPod(undefined, 'False', 'True', 20), 'healthy'],
])('%s', (_, subject, expected) => {
  expect(verdictFacts(analyzeFixture(readinessGateUnmet, clusterRecord([...cart, subject])))).toEqual(expected);
});
