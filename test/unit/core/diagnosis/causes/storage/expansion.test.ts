import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { expansionIncomplete as analyzer } from '../../../../../../src/core/diagnosis/causes/storage/expansion.ts';
import { ago, event, pod } from '../../../../../support/builders/objects.ts';
import { persistentVolumeClaim, storageCluster } from '../../../../../support/builders/storage.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const resizedPvc = (requested: string, conditions: object[] = []): KubeObject => {
  const pvc = persistentVolumeClaim(
    'cart',
    { resources: { requests: { storage: requested } }, volumeName: 'v1' },
    'Bound',
  );
  return { ...pvc, status: { phase: 'Bound', capacity: { storage: '10Gi' }, conditions } };
};
const pending = (since: number) => ({
  type: 'FileSystemResizePending',
  status: 'True',
  lastTransitionTime: ago(since),
});
const failed = (overrides = {}) =>
  event(resizedPvc('20Gi'), 'VolumeResizeFailed', 'resize volume v1 failed: rpc error', overrides);

const basePod = pod('cart-0');
const consumer = {
  ...basePod,
  spec: { ...(basePod.spec as object), volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'cart' } }] },
};

const cases: [string, KubeObject[], unknown][] = [
  [
    'unhealthy: the resize requires a remount',
    [resizedPvc('20Gi', [pending(4000)]), consumer],
    { requested: '20Gi', by: 'restart' },
  ],
  [
    'unhealthy: the driver reports an error event',
    [resizedPvc('20Gi'), failed()],
    { requested: '20Gi', by: 'storage' },
  ],
  [
    'unhealthy: the driver reports an error condition',
    [resizedPvc('20Gi', [{ type: 'ControllerResizeError', status: 'True', message: 'quota' }])],
    { requested: '20Gi', by: 'storage' },
  ],
  ['healthy: an unused volume is resized on its next mount', [resizedPvc('20Gi', [pending(40_000)])], 'healthy'],
  ['healthy: the capacity matches the request', [resizedPvc('10Gi'), failed()], 'healthy'],
  ['healthy: the resize is in progress', [resizedPvc('20Gi', [pending(30)])], 'healthy'],
  [
    'borderline: succeeded after an earlier failure',
    [
      resizedPvc('20Gi'),
      failed({ last: 60 }),
      event(resizedPvc('20Gi'), 'FileSystemResizeSuccessful', '', { last: 5 }),
    ],
    'healthy',
  ],
];

describe('volume expansion', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, storageCluster(objects), 'PersistentVolumeClaim'))).toEqual(expected);
  });
});
