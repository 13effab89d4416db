import { addSeconds } from '../../../../../../src/contracts/common/time.ts';
import { getDesiredState } from '../../../../../../src/core/evidence/changes/desired-state.ts';
import { configMap } from '../../../../../support/builders/network.ts';
import { collectedAt } from '../../../../../support/builders/objects.ts';
import { cart, unready } from './cart.ts';
import { type Example, fromCluster } from './example.ts';

const settings = configMap('settings', { MODE: 'strikt' });
const readsSettings = { container: { envFrom: [{ configMapRef: { name: 'settings', optional: true } }] } };
const change = {
  at: addSeconds(collectedAt, -1210),
  object: { kind: 'ConfigMap', namespace: 'shop', name: 'settings' },
  message: 'changed',
};

export const changeExamples: Example[] = [
  {
    cause: 'change.preceded-failure',
    evidence: fromCluster({
      fixtures: [...cart(unready(''), readsSettings), settings],
      signals: {
        changes: [
          { ...change, type: 'updated', diff: [{ path: ['data', 'MODE'], before: 'strict', after: 'strikt' }] },
        ],
      },
    }),
    action: 'change.revert',
    target: 'ConfigMap settings',
  },
  {
    cause: 'change.preceded-failure',
    evidence: fromCluster({
      fixtures: cart(unready(''), readsSettings),
      signals: { changes: [{ ...change, type: 'deleted', manifest: getDesiredState(settings) }] },
    }),
    action: 'change.recreate',
    target: 'ConfigMap settings',
  },
];
