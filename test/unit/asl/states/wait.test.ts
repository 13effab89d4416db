import { describe, expect, test } from 'vitest';
import { atSecond, createHarness, run } from '../harness.ts';

const wait = (fields: Record<string, unknown>) => ({ W: { Type: 'Wait', End: true, ...fields } });
const input = {
  s: 7,
  at: '2026-01-01T00:00:09Z',
  offset: '2026-01-01T01:00:09+01:00',
  past: '2020-01-01T00:00:00Z',
  bad: 'soon',
};

describe('Wait', () => {
  test.each<[Record<string, unknown>, number]>([
    [{ Seconds: 5 }, 5],
    [{ Seconds: 0 }, 0],
    [{ SecondsPath: '$.s' }, 7],
    [{ SecondsPath: '$$.Execution.Input.s' }, 7],
    [{ Timestamp: '2026-01-01T00:00:03.5Z' }, 3.5],
    [{ TimestampPath: '$.at' }, 9],
    [{ TimestampPath: '$.offset' }, 9],
  ])('%j sleeps until second %d, not before', async (fields, second) => {
    const harness = createHarness(wait(fields));
    harness.engine.start('m', 'e', input);
    await harness.engine.advance('m:e');
    expect(harness.row()).toMatchObject({ phase: 'sleeping', wakeAt: atSecond(second), state: 'W' });
    if (second > 0) {
      harness.clock.ms += second * 1000 - 1;
      expect(harness.engine.due()).toEqual([]);
      await harness.engine.advance('m:e');
      expect(harness.row().phase).toBe('sleeping');
      harness.clock.ms += 1;
    }
    expect(harness.engine.due()).toEqual(['m:e']);
    await harness.engine.advance('m:e');
    expect(harness.row()).toMatchObject({ status: 'succeeded', endedAt: atSecond(second) });
    expect(JSON.parse(harness.row().output ?? '')).toEqual(input);
  });

  test('does not wait for a timestamp in the past', async () => {
    expect((await run(wait({ TimestampPath: '$.past' }), input, { until: 0 })).status).toBe('succeeded');
  });

  test('InputPath and OutputPath', async () => {
    const result = await run(wait({ InputPath: '$.a', SecondsPath: '$.s', OutputPath: '$.b' }), {
      a: { s: 1, b: 'x' },
    });
    expect(result.output).toBe('x');
  });

  test.each([
    [{ SecondsPath: '$.nope' }],
    [{ SecondsPath: '$.bad' }],
    [{ TimestampPath: '$.bad' }],
    [{ TimestampPath: '$.s' }],
  ])('%j fails with States.Runtime', async (fields) => {
    expect(await run(wait(fields), input)).toMatchObject({ status: 'failed', error: 'States.Runtime' });
  });

  test.each([-1, 1.5, 100_000_000, '5', null])('a delay of %j fails with States.Runtime', async (s) => {
    expect(await run(wait({ SecondsPath: '$.s' }), { s })).toMatchObject({ status: 'failed', error: 'States.Runtime' });
  });
});
