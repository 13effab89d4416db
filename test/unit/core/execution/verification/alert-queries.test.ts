import { expect, test } from 'vitest';
import type { AlertRule } from '../../../../../src/contracts/alerts/query.ts';
import { secondsBetween, toMillis } from '../../../../../src/contracts/common/time.ts';
import type { EvidenceClient } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { at, ranAt, runToVerdict } from './fixtures.ts';

interface Query {
  /** The value at some seconds after the fix. It was 3 before, and the alert fires above 1. */
  value(seconds: number): number | undefined;
  windowSeconds?: number;
  isOtherwiseMet?: true;
  truncated?: string;
  /** The times and values that the diagnosis has read. */
  diagnosed?: [number, number][];
}

/** Verifies a fix of healthy pods by the query of an alert whose notification never arrives. */
function verify({ value, windowSeconds = 300, isOtherwiseMet, truncated, diagnosed }: Query) {
  const queryMetrics: EvidenceClient['queryMetrics'] = async ({ query, range, stepSeconds = 5 }) => {
    const values: [number, number][] = [];
    for (let time = secondsBetween(ranAt, range.from); at(time) <= range.to; time += stepSeconds) {
      const sample = time <= 0 ? 3 : value(time);
      if (sample !== undefined && (query === 'latency' || sample > 1 || isOtherwiseMet))
        values.push([toMillis(at(time)) / 1000, sample]);
    }
    return { series: values.length > 0 ? [{ labels: {}, values }] : [], ...(truncated && { truncated }) };
  };
  const measures: AlertRule['measures'] = [{ query: 'latency', threshold: { operator: '>', value: 1 } }];
  const rule: AlertRule = { origin: 'source', measures, condition: 'latency > 1 or down', labels: {}, windowSeconds };
  const values = diagnosed?.map(([time, sample]): [number, number] => [toMillis(at(time)) / 1000, sample]);
  const series = values ? [{ labels: {}, values }] : [];
  const query = { source: 'metrics', rule, series, violation: { from: at(-60), to: ranAt, value: 3 } };
  const state = { ready: 2, source: { queryMetrics } };
  return runToVerdict(() => state, { before: state, alert: { query } });
}

const truncated = 'Only the first series was read.';

test.each<[string, Query, verdict: string, notBeforeSeconds: number]>([
  ['is as bad as before after its whole window', { value: () => 3 }, 'no_effect', 360],
  ['stays lower, but above the threshold', { value: () => 1.5 }, 'better', 540],
  ['is higher than before, but falls', { value: (seconds) => Math.max(0.1, 12 - seconds / 50) }, 'recovered', 600],
  ['still covers the time before the fix', { value: () => 3, windowSeconds: 3600 }, 'inconclusive', 600],
  ['is a level, which may take hours to fall', { value: () => 3, windowSeconds: 0 }, 'inconclusive', 600],
  ['is good', { value: () => 0.1 }, 'recovered', 300],
  ['is bad once more', { value: (seconds) => (seconds > 295 && seconds <= 305 ? 1.2 : 0.1) }, 'recovered', 360],
  ['has only just begun to return data', { value: (seconds) => (seconds > 305 ? 0.1 : undefined) }, 'recovered', 360],
  ['stops returning data', { value: (seconds) => (seconds < 290 ? 0.1 : undefined) }, 'inconclusive', 300],
  [
    'is good while another alternative of the rule is met',
    { value: () => 0.1, isOtherwiseMet: true },
    'inconclusive',
    360,
  ],
  ['is bad in a truncated result', { value: () => 3, truncated }, 'no_effect', 360],
  ['is good in a truncated result', { value: () => 0.1, truncated }, 'inconclusive', 300],
])("an alert's query that %s", async (_, query, verdict, notBeforeSeconds) => {
  const result = await verify(query);
  expect(result.verdict, result.message).toBe(verdict);
  expect(result.seconds).toBeGreaterThanOrEqual(notBeforeSeconds);
});

test('after a late approval, the pauses that the diagnosis saw still count, but a rollback needs a human', async () => {
  const value = (seconds: number) => ((seconds + 2490) % 240 < 90 ? 3 : 0.2);
  const times = Array.from({ length: 40 }, (_, index) => 15 * index - 1325);
  const result = await verify({ value, windowSeconds: 60, diagnosed: times.map((time) => [time, value(time)]) });
  expect(result).toMatchObject({ verdict: 'no_effect', next: 'confirm' });
});
