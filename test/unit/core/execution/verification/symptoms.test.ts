import { describe, expect, test } from 'vitest';
import type { Alert } from '../../../../../src/contracts/alerts/alert.ts';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { SymptomRecord } from '../../../../../src/contracts/remediation/symptom.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { captureSymptoms } from '../../../../../src/core/execution/verification/symptoms/capture.ts';
import type { SymptomReader } from '../../../../../src/core/execution/verification/symptoms/evidence.ts';
import { observeSymptoms } from '../../../../../src/core/execution/verification/symptoms/observe.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import type { RequestCounts } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { guardrails } from '../../../../support/builders/actions.ts';
import { at, buildTarget, record, type Shop, shop } from './fixtures.ts';

/** `latest` gives `cart` a success rate of 50 % over minutes, and these counts for its last requests. */
const readerOf = (state: Partial<Shop>, seconds: number, latest?: Omit<RequestCounts, 'workload'>): SymptomReader => ({
  async evaluate(_, check) {
    const { reads, ...rest } = record(shop(state), seconds);
    const items = [{ name: 'request_success_percent', labels: { namespace: 'shop', workload: 'cart' }, value: 50 }];
    const metrics: RecordedQuery = { query: { verb: 'signals', of: 'metrics' }, result: { is: 'metrics', items } };
    return check(createClusterState({ ...rest, reads: latest ? [...reads, metrics] : reads }));
  },
  readLogs: async () => ({ reason: 'forbidden' }),
  countRequests: async () => latest && { workload: 'cart', ...latest },
});

interface Before {
  state?: Partial<Shop>;
  /** When the alert on the Service `cart` started. The containers started at 2 s. */
  alertSeconds?: number;
  action?: [id: string, params: Record<string, Json>];
  longestGapSeconds?: number;
  latest?: Omit<RequestCounts, 'workload'>;
}

async function capture(before: Before): Promise<SymptomRecord> {
  const { state = {}, alertSeconds = 602, longestGapSeconds = 0 } = before;
  const [id, params] = before.action ?? ['workload.scale', { replicas: 3 }];
  const reader = readerOf(state, alertSeconds + 60, before.latest);
  const analysis = createEmptyAnalysis(buildTarget(), { id: 'any', title: 'Any' });
  const built = buildPlan({
    analysis: { ...analysis, failureStats: { restarts: 0, longestGapSeconds } },
    action: { id, params, source: 'human', risk: 'low' },
    cluster: await reader.evaluate('shop', (cluster) => cluster),
    guardrails,
    chosenBy: 'submitter',
  });
  if ('refused' in built) throw new Error(built.refused);
  const alerts = [{ resource: { kind: 'Service', namespace: 'shop', name: 'cart' } } as Alert];
  const times = { since: at(alertSeconds), now: at(alertSeconds + 60) };
  return captureSymptoms(reader, { plan: built.plan, alerts, gapFactor: 2, ...times });
}

const observe = (symptoms: SymptomRecord, state: Partial<Shop>, stableSeconds = 60) =>
  observeSymptoms(readerOf(state, 9000), symptoms, {
    timing: { stableSeconds, windowSeconds: 60, gapFactor: 2 },
    isMonitored: false,
  });

describe('a Service without endpoints', () => {
  test.each<[string, Partial<Shop>, object]>([
    ['has ended once it has one', { ready: 1 }, { is: 'ended' }],
    ['is unchanged while it has none', { ready: 0 }, { is: 'unchanged', message: expect.stringContaining('no ready') }],
    ['stays open if they cannot be read', { forbiddenKinds: ['EndpointSlice'] }, { is: 'open' }],
  ])('%s', async (_, after, status) => {
    expect(await observe(await capture({ state: { ready: 0 } }), after)).toMatchObject([status]);
  });

  test.each<[string, Partial<Shop>]>([
    ['it has some', { ready: 1 }],
    ['they cannot be read', { forbiddenKinds: ['EndpointSlice'] }],
  ])('is not recorded if %s', async (_, state) => {
    expect((await capture({ state })).symptoms).toEqual([]);
  });
});

describe('a failure that took a while to appear', () => {
  test('must stay away for two of its intervals if they exceed an hour, and that is no evidence for the fix', async () => {
    const symptoms = await capture({ longestGapSeconds: 4000 });
    expect(await observe(symptoms, {}, 7999)).toEqual([
      { is: 'open', hasStopped: true, message: expect.stringContaining('must stay healthy') },
    ]);
    expect(await observe(symptoms, {}, 8000)).toEqual([]);
  });

  test('does not delay the verdict on a restart of pods that never ended a run', async () => {
    expect((await capture({ action: ['workload.restart', {}] })).symptoms).toEqual([]);
  });
});

test.each([
  ['succeed', { requests: 30, failedRequests: 0 }, true],
  ['fail', { requests: 30, failedRequests: 15 }, undefined],
  ['are too few to tell', { requests: 8, failedRequests: 0 }, undefined],
])('a failure has ended before the fix only if the latest requests show that: they %s', async (_, latest, hadEnded) => {
  const recorded = await capture({ latest });
  expect([recorded.symptoms.map(({ type }) => type), recorded.hadEnded]).toEqual([['metric'], hadEnded]);
});
