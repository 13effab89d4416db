import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { quotaObjectCount } from '../../../../../../src/core/diagnosis/causes/admission/quota-object-count.ts';
import {
  clusterRecord,
  container,
  deployment,
  pod,
  replicaSetName,
  running,
  service,
  template,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const quota = (resource: string, used: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team', namespace: 'shop' },
  status: { hard: { [resource]: '2' }, used: { [resource]: used } },
});
const client = container({ env: [{ name: 'STOCK_URL', value: 'http://stock:80' }] });
const cart = (containers = [client], statuses = [running('app')]) => [
  ...deployment('cart', [{ number: 1, template: template('cart', containers) }]),
  pod('cart-a', { set: replicaSetName('cart', 1), containers, statuses }),
];
const missingConfigMap = cart(
  [container({ env: [] })],
  [waiting('app', 'CreateContainerConfigError', 'configmap "rates" not found')],
);

const cases: [string, KubeObject[], unknown][] = [
  [
    'detects: a missing Service that has a client',
    [...cart(), service('cart'), quota('services', '2')],
    { resource: 'services', missing: ['stock'] },
  ],
  [
    'detects: a missing ConfigMap',
    [...missingConfigMap, quota('count/configmaps', '2')],
    { resource: 'count/configmaps', missing: ['rates'] },
  ],
  ['ignores: a quota below its limit', [...cart(), service('cart'), quota('services', '1')], 'healthy'],
  ['ignores: a full quota with no missing objects', [...cart(), service('stock'), quota('services', '2')], 'healthy'],
  ['ignores: a missing object of another kind', [...missingConfigMap, quota('services', '2')], 'healthy'],
];
test.each(cases)('%s', (_, objects, expected) => {
  expect(verdictFacts(analyzeFixture(quotaObjectCount, clusterRecord(objects), 'ResourceQuota'))).toEqual(expected);
});
