// @module-tag slow
// The demo's `cart` is fixed by a larger memory limit. These tests vary what an alert's own query returns around that fix.
import { describe, expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import type { AlertRule } from '../../../../src/contracts/alerts/query.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { toMillis } from '../../../../src/contracts/common/time.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

const onset = '2026-03-01T07:50:00.000Z';
const [oldPod, newPod, otherPod] = ['cart-7d9c6b5f4-x2x8k', 'cart-5f6d8c9b7-q4w7z', 'search-6b7c8d9f5-m5n6p'];
const labels = { alertname: 'Slow', cluster: 'demo', namespace: 'shop', service: 'cart' };
const threshold = { operator: '>', value: 1 } as const;

interface Scenario {
  rule?: Partial<AlertRule>;
  /** The value of the replacement pod, by the seconds since the approval. Before, the old pod has 3 since the onset. */
  after(seconds: number): number | undefined;
  /** The value of another workload's pod. */
  other?: number;
  /** When the source fails. */
  fails?: 'always' | 'before' | 'after';
  isTruncated?: boolean;
  resolves?: boolean;
}

async function start({ rule, after, other = 9, fails, isTruncated, resolves = true }: Scenario) {
  let fixedAt = Number.POSITIVE_INFINITY;
  const pods: Record<string, (time: number) => number | undefined> = {
    [oldPod]: (time) => (time > fixedAt ? undefined : time * 1000 >= toMillis(onset) ? 3 : 0.1),
    [newPod]: (time) => (time > fixedAt ? after(time - fixedAt) : undefined),
    [otherPod]: () => other,
  };
  const assertAvailable = () => {
    if (fails === 'always' || fails === (Number.isFinite(fixedAt) ? 'after' : 'before'))
      throw new MendgateError('Throttled', 'too many requests', 'Raise the limit.');
  };
  const source: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    async findAlertRule({ alert }) {
      if (alert.title !== 'Slow') return undefined;
      assertAvailable();
      return {
        origin: 'source',
        measures: [{ query: 'latency', threshold }],
        ...(rule?.aggregate === undefined && { condition: 'latency > 1' }),
        labels: { namespace: 'shop', pod: oldPod, instance: `${oldPod}:80`, region: 'eu' },
        windowSeconds: 120,
        isWork: true,
        ...rule,
      };
    },
    async queryMetrics({ query, range, stepSeconds = 60 }) {
      assertAvailable();
      const [from, to] = [toMillis(range.from) / 1000, Math.floor(toMillis(range.to) / 1000)];
      const times = Array.from(
        { length: (to - from) / stepSeconds + 1 },
        (_, index) => to - index * stepSeconds,
      ).reverse();
      const series = Object.entries(pods).map(([pod, getValue]) => ({
        labels: { namespace: 'shop', pod, instance: `${pod}:80` },
        values: times.flatMap((time): [number, number][] => {
          // Whenever verification runs, this series has ended within the range that it reads.
          const value = query === 'lost' && time > Math.max(fixedAt, to - 30) ? undefined : getValue(time);
          return value === undefined || (query === 'latency > 1' && value <= 1) ? [] : [[time, value]];
        }),
      }));
      return {
        series: series.filter(({ values }) => values.length > 0),
        link: `https://metrics.example.com/?q=${btoa(query)}`,
        truncated: isTruncated ? 'A store is down.' : undefined,
      };
    },
  };
  const server = await startTestServer({
    config: (config) => ({
      ...config,
      recovery: { ...config.recovery, checkIntervalSeconds: 60, deadlineSeconds: 300, alertResolveSeconds: 300 },
    }),
    wrapPorts: (ports) => ({ ...ports, evidence: { open: async () => [source] } }),
  });
  const alert = buildAlertmanagerPayload(labels);
  await server.deliver(alert);
  const request = await server.until('a plan', () => findPendingApproval(server));
  const response = await server.send('GET', `/api/v1/incidents/${request.incident}`, { as: 'ada' });
  async function applyFix() {
    fixedAt = toMillis(server.now()) / 1000;
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.until('the change', async () => server.appliedCount() || undefined);
    if (resolves) await server.deliver(resolvePayload(alert, server.now()));
    const findVerdict = async () =>
      (await server.log(request.incident)).find(({ event }) => event === 'verification_completed')?.detail;
    return server.until('a verdict', findVerdict);
  }
  return { server, details: response.body as IncidentDetails, applyFix };
}

describe('the incident', () => {
  test("continues the alert's series to the recovery", async () => {
    const { server, details, applyFix } = await start({ after: () => 0.1 });
    await applyFix();
    const { body } = await server.send('GET', `/api/v1/incidents/${details.incident.id}`, { as: 'ada' });
    const { reading, overview } = body as IncidentDetails;
    expect(reading?.query?.result?.series.map(({ values }) => values.at(-1)?.[1])).toEqual([3, 0.1]);
    expect(overview.now?.text).toContain('The metric of Slow is 0.1 (alerts at > 1).');
  });

  test("has the alert's series, their threshold, the onset and a link", async () => {
    const { details } = await start({ after: () => 0.1 });
    const { result } = details.evidence[0]?.alertQueries?.[0] ?? {};
    expect(result).toMatchObject({ source: 'metrics', violation: { value: 3 }, link: expect.stringContaining('?q=') });
    expect(result?.series.map(({ values }) => [values[0]?.[1], values.at(-1)?.[1]])).toEqual([[0.1, 3]]);
    expect((toMillis(result?.violation?.from ?? '') - toMillis(onset)) / 1000).toSatisfy(
      (late) => late >= 0 && late < 20,
    );
  });

  test('has neither a secret in the query nor a link to it', async () => {
    const query = 'probe_success{url="https://app:Zq81xLw0pTv4@shop.example.com"}';
    const { details } = await start({ after: () => 0.1, rule: { measures: [{ query }] } });
    expect(JSON.stringify(details)).not.toContain('Zq81xLw0pTv4');
    expect(details.evidence[0]?.alertQueries?.[0]?.result).not.toHaveProperty('link');
  });

  test('has an evidence gap and still a plan if the source fails', async () => {
    const { details } = await start({ after: () => 0.1, fails: 'always' });
    expect(details.incident.diagnosis?.evidenceGaps).toContainEqual({
      source: 'query of the alert Slow',
      reason: 'metrics: too many requests. Raise the limit.',
    });
  });
});

describe('verification', () => {
  const proof = /before the fix/i;
  const isObjectStatus = true;
  test.each<[string, Scenario, string, RegExp]>([
    ['the new pod is fast, before the alert resolves', { after: () => 0.1, resolves: false }, 'recovered', proof],
    [
      'the value falls only with its window',
      { after: (s) => (s < 290 ? 3 : 0.1), rule: { windowSeconds: 300 } },
      'recovered',
      proof,
    ],
    [
      "a monitor's average falls",
      { after: () => 0.1, rule: { aggregate: 'avg' }, resolves: false },
      'recovered',
      proof,
    ],
    ['the source is back after the fix', { after: () => 0.1, fails: 'before' }, 'recovered', proof],
    ["an object's status series ends", { after: () => undefined, rule: { isObjectStatus } }, 'recovered', proof],
    ['the new pod is as slow', { after: () => 3 }, 'still_failing', /returns 3 \(alerts at > 1\)/],
    [
      "each sample is low, but not a monitor's sum",
      { after: () => 0.9, rule: { aggregate: 'sum' } },
      'still_failing',
      /returns [\d.]+ \(alerts at/,
    ],
    ['the series vanishes', { after: () => undefined }, 'unverified', /returns no data/],
    [
      'the series vanishes beside a healthy one',
      { after: () => undefined, other: 0.1, rule: { labels: { namespace: 'shop' } } },
      'unverified',
      /no data for .*pod=cart-7d9c6b5f4-x2x8k/,
    ],
    [
      'a healthy series remains beside the replacement',
      { after: () => 0.1, other: 0.1, rule: { labels: { namespace: 'shop' } } },
      'recovered',
      proof,
    ],
    [
      'the series of the other alternative vanishes',
      { after: () => 0.1, rule: { measures: ['latency', 'lost'].map((query) => ({ query, threshold })) } },
      'unverified',
      /no data for/,
    ],
    ['the series fades within its window', { after: (s) => (s < 110 ? 0.1 : undefined) }, 'unverified', /no data/],
    ['the source fails after the fix', { after: () => 0.1, fails: 'after' }, 'unverified', /too many requests/],
    ['the source never answers', { after: () => 0.1, fails: 'always' }, 'unverified', /too many requests/],
    ['the result is partial', { after: () => 0.1, isTruncated: true }, 'unverified', /A store is down/],
    [
      'only the alert states the query, and it still fires',
      { after: () => 0.1, rule: { origin: 'alert' }, resolves: false },
      'still_failing',
      /is still firing/,
    ],
  ])('if %s', async (_, scenario, verdict, message) => {
    const { applyFix } = await start(scenario);
    expect(await applyFix()).toMatchObject({ verdict, message: expect.stringMatching(message) });
  });
});
