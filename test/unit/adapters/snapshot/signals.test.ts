import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseSignalRows } from '../../../../src/adapters/snapshot/signals.ts';
import { SignalType, signalSchemas } from '../../../../src/contracts/diagnosis/signals.ts';

const latency = { name: 'request_latency_p90_milliseconds', labels: { namespace: 'shop', service: 'cart' } };

describe('parseSignalRows', () => {
  test.each([
    ['a bare array', [{ ...latency, value: 12 }], [{ ...latency, value: 12 }]],
    ['a wrapper object', { metrics: [{ ...latency, value: 12 }] }, [{ ...latency, value: 12 }]],
    ['a numeric string', [{ ...latency, value: '12.5' }], [{ ...latency, value: 12.5 }]],
    ['a boolean', [{ ...latency, value: true }], [{ ...latency, value: 1 }]],
    ['a quantity', [{ ...latency, value: '1500m' }], [{ ...latency, value: '1500m' }]],
    ['null optional fields', [{ ...latency, unit: null, value: 12 }], [{ ...latency, value: 12 }]],
    [
      'numeric labels',
      [{ name: 'x', labels: { shard: 3 }, value: 1 }],
      [{ name: 'x', labels: { shard: '3' }, value: 1 }],
    ],
    [
      'an unordered Prometheus series with gaps',
      [
        {
          ...latency,
          values: [
            [20, '2'],
            [10, '1'],
            [30, 'NaN'],
            [40, null],
          ],
        },
      ],
      [
        {
          ...latency,
          values: [
            [10, 1],
            [20, 2],
          ],
        },
      ],
    ],
  ])('reads %s', (_, document, items) => {
    expect(parseSignalRows('metrics', document)).toEqual({ items, problems: [] });
  });

  test('reports invalid rows and keeps valid ones', () => {
    const result = parseSignalRows('metrics', [{ ...latency, value: 1 }, { value: 2 }, 'x', null, 1, 2, 3, 4]);
    expect(result?.items).toHaveLength(1);
    expect(result?.problems).toEqual([
      expect.stringMatching(/^row 1: name: /),
      ...[2, 3, 4, 5].map((row) => `row ${row}: not an object`),
      '2 more invalid rows',
    ]);
  });

  test('reads edges, probes and changes', () => {
    const edge = { from: 'web', to: 'cart', p90Milliseconds: 4 };
    expect(parseSignalRows('calls', { edges: [{ ...edge, errorPercent: null }] })?.items).toEqual([edge]);
    const probe = { type: 'tcp', target: { kind: 'Service', name: 'cart', port: 80 }, ok: false };
    expect(parseSignalRows('checks', { probes: [probe] })?.items).toEqual([probe]);
    const change = { at: '2026-03-03T09:00:00Z', object: { kind: 'Deployment', name: 'cart' }, message: 'changed' };
    expect(parseSignalRows('changes', [change])?.items).toEqual([{ ...change, at: '2026-03-03T09:00:00.000Z' }]);
  });

  test('returns valid, serializable items for any input', async () => {
    const row = fc.record(
      {
        name: fc.oneof(fc.string(), fc.jsonValue()),
        labels: fc.oneof(fc.dictionary(fc.string(), fc.jsonValue()), fc.jsonValue()),
        value: fc.oneof(fc.double(), fc.string(), fc.jsonValue()),
        values: fc.oneof(fc.array(fc.tuple(fc.double(), fc.double())), fc.jsonValue()),
        at: fc.jsonValue(),
        target: fc.jsonValue(),
      },
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(
        fc.constantFrom(...SignalType.options),
        fc.oneof(fc.jsonValue(), fc.array(row)),
        (signal, document) => {
          const items: readonly unknown[] = parseSignalRows(signal, document)?.items ?? [];
          for (const item of items)
            expect(signalSchemas[signal].safeParse(JSON.parse(JSON.stringify(item))).success).toBe(true);
        },
      ),
    );
  });
});
