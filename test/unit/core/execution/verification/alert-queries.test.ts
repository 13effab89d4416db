import { expect, test } from 'vitest';
import type { AlertRule } from '../../../../../src/contracts/alerts/query.ts';
import { secondsBetween, toMillis } from '../../../../../src/contracts/common/time.ts';
import type { EvidenceClient } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { countSeconds, createRequestCounter } from '../../../../support/builders/request-counter.ts';
import { at, ranAt, runToVerdict } from './fixtures.ts';

interface Query {
  /** The value at some seconds after the fix. It was 3 before, and the alert fires above 1. */
  value(seconds: number): number | undefined;
  windowSeconds?: number;
  /** Set if the rule is about something else than the service's work, such as its memory. */
  isResource?: true;
  isOtherwiseMet?: true;
  truncated?: string;
  /** The value over a shorter window. If it is set, counted requests that had failed succeed since the fix. */
  recent?: number | 'none';
  isObjectStatus?: true;
  /** The times and values that the diagnosis has read. */
  diagnosed?: [number, number][];
}

/** Verifies a fix of healthy pods by the query of an alert whose notification never arrives. */
function verify({
  value,
  windowSeconds = 300,
  isResource,
  isOtherwiseMet,
  truncated,
  diagnosed,
  recent,
  isObjectStatus,
}: Query) {
  const queryMetrics: EvidenceClient['queryMetrics'] = async ({ query, range, stepSeconds = 5, maxWindowSeconds }) => {
    const values: [number, number][] = [];
    for (let time = secondsBetween(ranAt, range.from); at(time) <= range.to; time += stepSeconds) {
      const shortened = recent === 'none' ? undefined : recent;
      const sample = time <= 0 ? 3 : maxWindowSeconds ? shortened : value(time);
      if (sample !== undefined && (query === 'latency' || sample > 1 || isOtherwiseMet))
        values.push([toMillis(at(time)) / 1000, sample]);
    }
    return { series: values.length > 0 ? [{ labels: {}, values }] : [], ...(truncated && { truncated }) };
  };
  const measures: AlertRule['measures'] = [{ query: 'latency', threshold: { operator: '>', value: 1 } }];
  const rule: AlertRule = { origin: 'source', measures, condition: 'latency > 1 or down', labels: {}, windowSeconds };
  if (!isResource) rule.isWork = true;
  if (isObjectStatus) rule.isObjectStatus = true;
  const values = diagnosed?.map(([time, sample]): [number, number] => [toMillis(at(time)) / 1000, sample]);
  const series = values ? [{ labels: {}, values }] : [];
  const query = { source: 'metrics', rule, series, violation: { from: at(-60), to: ranAt, value: 3 } };
  const countRequests = createRequestCounter((from, to) =>
    countSeconds(from, to, (second) => [5, Number(Math.abs(second + 150 - toMillis(ranAt) / 1000) < 150)]),
  );
  const state = { ready: 2, source: { queryMetrics, ...(recent && { countRequests }) } };
  return runToVerdict(() => state, { before: state, alert: { query } });
}

const truncated = 'Only the first series was read.';

test.each<[string, Query, verdict: string, notBeforeSeconds: number]>([
  ['is as bad as before after its whole window', { value: () => 3 }, 'still_failing', 360],
  ['stays lower, but above the threshold', { value: () => 1.5 }, 'still_failing', 360],
  ['is higher than before, but falls', { value: (seconds) => Math.max(0.1, 12 - seconds / 50) }, 'recovered', 600],
  ['covers an hour', { value: () => 3, windowSeconds: 3600 }, 'still_failing', 3600],
  ['is a backlog that stays', { value: () => 3, windowSeconds: 0 }, 'still_failing', 120],
  ['is a backlog that drains', { value: (seconds) => 3 - seconds / 1000, windowSeconds: 0 }, 'recovered', 2000],
  ['is good at once, although its window began before the fix', { value: () => 0.1 }, 'recovered', 360],
  ['is good, but is not about work', { value: () => 0.1, isResource: true }, 'looks_healthy', 300],
  ['is bad once more', { value: (seconds) => (seconds > 315 && seconds <= 325 ? 1.2 : 0.1) }, 'recovered', 380],
  ['has only just begun to return data', { value: (seconds) => (seconds > 305 ? 0.1 : undefined) }, 'recovered', 360],
  ['stops returning data', { value: (seconds) => (seconds < 290 ? 0.1 : undefined) }, 'unverified', 300],
  [
    'is good while another alternative of the rule is met',
    { value: () => 0.1, isOtherwiseMet: true },
    'still_failing',
    900,
  ],
  ['is bad in a truncated result', { value: () => 3, truncated }, 'still_failing', 360],
  ['is good in a truncated result', { value: () => 0.1, truncated }, 'unverified', 300],
])("an alert's query that %s", async (_, query, verdict, notBeforeSeconds) => {
  const result = await verify(query);
  expect(result.verdict, result.message).toBe(verdict);
  expect(result.seconds).toBeGreaterThanOrEqual(notBeforeSeconds);
});

const lagging = (seconds: number) => (seconds < 300 ? 3 : 0.1);

test.each<[string, Query, verdict: string, isPrompt: boolean]>([
  ['is good over the time since the fix', { value: lagging, recent: 0.1 }, 'recovered', true],
  ['is about a status that has ended', { value: lagging, recent: 'none', isObjectStatus: true }, 'recovered', true],
  ['has too few samples for a shorter window', { value: lagging, recent: 'none' }, 'recovered', false],
  ['stays bad', { value: () => 3, recent: 3 }, 'still_failing', false],
])("while requests succeed, an alert's query over five minutes that %s", async (_, query, verdict, isPrompt) => {
  const result = await verify(query);
  expect([result.verdict, result.seconds <= 100], result.message).toEqual([verdict, isPrompt]);
});

test('after a late approval, the pauses that the diagnosis saw still count', async () => {
  const value = (seconds: number) => ((seconds + 2490) % 240 < 90 ? 3 : 0.2);
  const times = Array.from({ length: 40 }, (_, index) => 15 * index - 1325);
  const result = await verify({ value, windowSeconds: 60, diagnosed: times.map((time) => [time, value(time)]) });
  expect(result).toMatchObject({ verdict: 'still_failing' });
});
