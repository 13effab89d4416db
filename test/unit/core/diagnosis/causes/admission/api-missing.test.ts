import { expect, test } from 'vitest';
import { apiMissing } from '../../../../../../src/core/diagnosis/causes/admission/api-missing.ts';
import {
  clusterRecord,
  crashLoopStatus,
  deployment,
  log,
  neverAvailable,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const cart = deployment('cart', [{ number: 1, template: template('cart') }], neverAvailable);
const crash = pod('cart-a', { set: replicaSetName('cart', 1), statuses: [crashLoopStatus('app', 1, 'Error')] });
const healthyPod = pod('cart-a', {
  set: replicaSetName('cart', 1),
  ready: true,
  statuses: [running('app', { restartCount: 1 })],
});
const message = 'setup: unable to create controller: no matches for kind "Queue" in version "example.com/v1"';

test.each([
  ['detects: CRD not installed', crash, message, { kind: 'Queue', api: 'example.com/v1' }, 'reference.create'],
  [
    'detects: the version was removed',
    crash,
    'resource mapping not found: no matches for kind "Ingress" in version "extensions/v1beta1"',
    { kind: 'Ingress', api: 'extensions/v1beta1' },
    'workload.set-image',
  ],
  [
    'detects: the group was removed',
    crash,
    'failed to list *v1beta1.Ingress: the server could not find the requested resource (get ingresses.extensions)',
    { kind: 'ingresses', api: 'extensions' },
    'workload.set-image',
  ],
  ['ignores: one occurrence on a healthy pod', healthyPod, message, 'healthy', undefined],
  ['ignores: an unrelated error', crash, 'no matches for pattern "Queue"', 'healthy', undefined],
])('%s', (_, subject, line, expected, action) => {
  const verdict = analyzeFixture(
    apiMissing,
    clusterRecord([...cart, subject], { reads: [log(subject, `starting\n${line}\n`)] }),
  );
  expect(verdictFacts(verdict)).toEqual(expected);
  expect(verdict.is === 'finding' ? verdict.analysis.recommendations?.[0]?.id : undefined).toBe(action);
});
