import { describe, expect, test } from 'vitest';
import type { MetricSeries } from '../../../../../../src/contracts/diagnosis/signals.ts';
import { volumeUsageCauses } from '../../../../../../src/core/diagnosis/causes/storage/filling-up.ts';
import { defaultStorageClass, persistentVolumeClaim, storageCluster } from '../../../../../support/builders/storage.ts';
import { analyzeFixture } from '../../../../../support/builders/verdicts.ts';

const day = 86_400;
/** Builds one day of linearly increasing samples. */
const series = (from: number, to: number, name = 'volume_used_percent'): MetricSeries => ({
  name,
  labels: { namespace: 'shop', persistentvolumeclaim: 'cart' },
  values: Array.from({ length: 25 }, (_, hour) => [
    1_772_500_000 + (hour * day) / 24,
    from + ((to - from) * hour) / 24,
  ]),
});
const endWith = ({ values = [], ...rest }: MetricSeries, value: number): MetricSeries => ({
  ...rest,
  values: [...values, [(values.at(-1)?.[0] ?? 0) + 60, value]],
});
const listCauses = (items: MetricSeries[]) =>
  volumeUsageCauses.flatMap((analyzer) => {
    const reads = [{ query: { verb: 'signals', of: 'metrics' }, result: { is: 'metrics', items } }] as const;
    const verdict = analyzeFixture(
      analyzer,
      storageCluster([defaultStorageClass, persistentVolumeClaim('cart', {}, 'Bound')], { reads }),
      'PersistentVolumeClaim',
    );
    return verdict.is === 'healthy' ? [] : [verdict.is === 'finding' ? verdict.analysis.cause.id : 'unknown'];
  });

const cases: [string, MetricSeries[], string[]][] = [
  ['unhealthy: full', [series(98, 99)], ['pvc.filling-up']],
  ['unhealthy: full since the last sample', [endWith(series(44, 44), 99.7)], ['pvc.filling-up']],
  ['healthy: emptied since the last sample', [endWith(series(99, 99), 44)], []],
  ['unhealthy: full within days', [series(80, 90)], ['pvc.filling-up']],
  ['unhealthy: no inodes left', [series(99, 99, 'volume_inodes_used_percent')], ['pvc.inodes-exhausted']],
  ['healthy: high but stable', [series(91, 91)], []],
  ['healthy: growing with plenty of free space', [series(20, 40)], []],
  ['borderline: high with minor fluctuation', [series(89, 91)], []],
  ['healthy: no metrics', [], []],
];

describe('volume usage', () => {
  test.each(cases)('%s', (_, items, expected) => {
    expect(listCauses(items)).toEqual(expected);
  });
});
