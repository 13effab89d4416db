import { expect, test } from 'vitest';
import { tokenNotMounted } from '../../../../../../src/core/diagnosis/causes/admission/service-account.ts';
import {
  clusterRecord,
  crashLoopStatus,
  deployment,
  log,
  neverAvailable,
  pod,
  replicaSetName,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const cart = deployment('cart', [{ number: 1, template: template('cart') }], neverAvailable);
const crash = pod('cart-a', { set: replicaSetName('cart', 1), statuses: [crashLoopStatus('app', 1, 'Error')] });

test.each([
  [
    'detects: Go',
    'open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory',
    { account: 'default' },
  ],
  [
    'detects: Node',
    "Error: ENOENT: no such file or directory, open '/var/run/secrets/kubernetes.io/serviceaccount/token'",
    { account: 'default' },
  ],
  [
    'ignores: a token that was read successfully',
    'using token of /var/run/secrets/kubernetes.io/serviceaccount/token',
    'healthy',
  ],
  ['ignores: another file', 'open /etc/app/token: no such file or directory', 'healthy'],
])('%s', (_, line, expected) => {
  expect(
    verdictFacts(analyzeFixture(tokenNotMounted, clusterRecord([...cart, crash], { reads: [log(crash, line)] }))),
  ).toEqual(expected);
});
