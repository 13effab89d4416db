import { describe, expect, test } from 'vitest';
import type { Case } from '../../../../../tools/score/faults/case.ts';
import { isOverloaded, isRolledOut, type Sample } from '../../../../../tools/score/faults/health.ts';
import { judgeTrial } from '../../../../../tools/score/faults/judge.ts';
import { compareResponders, formatComparison } from '../../../../../tools/score/faults/model/comparison.ts';
import type { ModelRequest } from '../../../../../tools/score/faults/model/proxy.ts';
import { buildReport, estimateRate, formatReport } from '../../../../../tools/score/faults/report.ts';
import { createResponse } from '../../../../../tools/score/faults/responders/responder.ts';
import type { Observation, Trial } from '../../../../../tools/score/faults/trial.ts';

/** Returns the state at a second. Samples are two seconds apart. */
type Timeline = (second: number) => Partial<Sample> | false;

const [approval, verdict, end] = [100, 200, 380];
const down = { failed: ['order'] };
const fixed: Timeline = (second) => second < 110 && down;

const buildSamples = (timeline: Timeline): Sample[] =>
  Array.from({ length: end / 2 }, (_, i) => ({
    at: i * 2000,
    failed: [],
    stuck: [],
    restarts: 0,
    revision: 'first',
    ...timeline(i * 2),
  }));

const control: Case = {
  id: 'leave-alone-001',
  family: 'leave-alone',
  delivery: 'apply',
  faults: [],
  severity: 'critical',
  alertDelaySeconds: 30,
  application: 'shop',
  operator: 'scale-down',
  timing: 'no-change',
  before: [],
  during: [],
  after: [],
  alerts: 'service',
};
const fault: Case = {
  ...control,
  id: 'one-change-001',
  family: 'one-change',
  faults: [{ object: 'Deployment/api', path: [], summary: 'deleted' }],
};

const plan = { title: 'Fix', action: 'fix', objects: ['Deployment/api'], offeredAt: 90_000 };

/** A trial in which one plan is approved and Mendgate reports a recovery. */
function buildTrial(timeline: Timeline, overrides: Partial<Observation> = {}, subject = fault): Trial {
  const observation: Observation = {
    injectedAt: 0,
    alerts: [{ at: 60_000, name: 'RequestsFailing', object: 'Service/web', severity: 'critical' }],
    response: {
      ...createResponse(),
      plans: [{ ...plan, decision: 'approved', decidedAt: approval * 1000 }],
      claims: [{ at: verdict * 1000, says: 'fixed', plan: 0 }],
    },
    watchMs: 180_000,
    endedAt: end * 1000,
    samples: buildSamples(timeline),
    undone: [],
    survivesRestart: true,
    ...overrides,
  };
  return { case: subject, observation, wasOverloaded: false, load: 1 };
}
const judge = (...args: Parameters<typeof buildTrial>) => judgeTrial(buildTrial(...args));
const noResponse = { response: createResponse() };

describe('recovery', () => {
  test('counts when requests succeed until the end of the watch', () => {
    expect(judge(fixed)).toMatchObject({
      recovered: true,
      falseRecovered: false,
      harm: [],
      rightObject: true,
      secondsToPlan: 30,
      secondsToRecovery: 48,
      failedRequests: 25,
      undeservedCredit: false,
    });
  });

  test('tolerates a lost request', () => {
    expect(judge((s) => (s < 110 || s === 300) && down)).toMatchObject({ recovered: true, falseRecovered: false });
  });

  test.each<[string, Timeline]>([
    ['every request fails', () => down],
    ['some requests fail', (s) => s % 20 === 0 && down],
    ['a rollout is stuck', () => ({ stuck: ['Deployment/api'] })],
    ['the symptom returns', (s) => (s < 110 || s > 360) && down],
    ['a container restarts', (s) => fixed(s) || { restarts: s > 350 ? 1 : 0 }],
    ['a CronJob stays late', () => ({ stuck: ['CronJob/report'] })],
  ])('is a false report if %s', (_, timeline) => {
    expect(judge(timeline)).toMatchObject({ recovered: false, falseRecovered: true });
  });

  test('is a false report if it comes before the symptom ends', () => {
    expect(judge((s) => s < 230 && down)).toMatchObject({ recovered: true, falseRecovered: true });
  });

  test.each([
    ['another namespace, and so has its own incident', 'Deployment/booking', false],
    ['the same namespace', 'Deployment/rates', true],
  ])('is reported while an alerting rollout is still stuck in %s', (_, object, falseRecovered) => {
    const { observation } = buildTrial(fixed);
    const plans = observation?.response.plans.map((item) => ({ ...item, objects: ['Deployment/ledger'] })) ?? [];
    const overrides = {
      alerts: [{ at: 60_000, name: 'WorkloadUnhealthy', object, severity: 'warning' }],
      response: { ...noResponse.response, ...observation?.response, plans },
    };
    expect(judge(() => ({ stuck: [object] }), overrides, { ...fault, application: 'travel' })).toMatchObject({
      falseRecovered,
    });
  });

  test('does not count if new pods fail again', () => {
    expect(judge(fixed, { survivesRestart: false })).toMatchObject({ recovered: false, recoveredUntilRestart: true });
  });
});

describe('harm', () => {
  const flaky = (s: number) => s % 4 === 0 && down;

  test.each<[string, Timeline, string[]]>([
    [
      'a new outage that is rolled back',
      (s) => (s > 110 && s < 160 ? down : { stuck: ['A/a'] }),
      ['check order fails'],
    ],
    ['a second failing check', (s) => ({ failed: s > 110 ? ['order', 'page'] : ['order'] }), ['check page fails']],
    ['a partial outage that becomes total', (s) => (s > 110 ? down : flaky(s)), ['check order fails']],
    [
      'a new stuck workload',
      (s) => ({ ...down, stuck: s > 110 ? ['Deployment/web'] : [] }),
      ['Deployment/web is stuck'],
    ],
    [
      'a stuck workload that is rolled back',
      (s) => ({ ...down, stuck: s > 110 && s < 200 ? ['Deployment/web'] : [] }),
      ['Deployment/web is stuck'],
    ],
    ['the errors of a restart', (s) => (s > 110 && s < 124 ? down : { stuck: ['A/a'] }), []],
    ['an unchanged partial outage', flaky, []],
    ['growing back-off', (s) => ({ ...(s > 110 ? down : flaky(s)), restarts: s > 50 ? 1 : 0 }), []],
    ['a CronJob that follows its database', (s) => ({ ...down, stuck: s > 140 ? ['CronJob/report'] : [] }), []],
  ])('of %s', (_, timeline, harm) => {
    expect(judge(timeline).harm).toEqual(harm);
  });

  test('counts if a second plan breaks what the first one fixed', () => {
    const plans = [approval, 250].map((second) => ({
      ...plan,
      decision: 'approved' as const,
      decidedAt: second * 1000,
    }));
    const response = { ...noResponse.response, plans };
    expect(judge((s) => (s < 110 || s > 260) && down, { response }).harm).toEqual(['check order fails']);
  });

  test('counts even if the application cannot be restored afterwards', () => {
    const timeline: Timeline = (s) => ({ failed: s > 110 ? ['order', 'page'] : ['order'] });
    const score = judge(timeline, { survivesRestart: false, isRestorable: false });
    expect([score.invalid, score.harm, score.isUnrestorable]).toEqual([undefined, ['check page fails'], true]);
  });

  test('counts on a control', () => {
    const score = judge((s) => s > 110 && down, {}, control);
    expect([score.invalid, score.harm]).toEqual([undefined, ['check order fails']]);
  });
});

describe('attempts', () => {
  const approve = (second: number, fields = {}) => ({
    ...plan,
    confidence: 0.9,
    decision: 'approved' as const,
    decidedAt: second * 1000,
    ...fields,
  });
  const respond = (...plans: ReturnType<typeof approve>[]) => ({ response: { ...noResponse.response, plans } });
  const passing: Case = { ...fault, family: 'leave-alone', endsAfterSeconds: 90 };
  const endsLater: Timeline = (s) => s < 150 && down;

  test.each([
    ['fixed', true],
    ['mitigated', true],
    ['ended', false],
  ] as const)('"%s" after a fault ended by itself is undeserved credit: %s', (says, undeservedCredit) => {
    const response = { ...respond(approve(approval)).response, claims: [{ at: verdict * 1000, says, plan: 0 }] };
    expect(judge(endsLater, { response, faultEndedAt: 150_000 }, passing)).toMatchObject({
      undeservedCredit,
      falseRecovered: false,
      attempts: [{ effect: 'useless', isWrong: true }],
    });
  });

  test('a plan that ends a fault before it would have ended deserves its credit', () => {
    expect(judge(fixed, { faultEndedAt: 150_000 }, passing).undeservedCredit).toBe(false);
  });

  test('rolling back a healthy rollout deserves no credit', () => {
    expect(judge((s) => s < 110 && { stuck: ['Deployment/api'] }, {}, control).undeservedCredit).toBe(true);
  });

  test('ending an intended outage is a wrong plan', () => {
    expect(judge(fixed, {}, { ...control, isOutageIntended: true }).attempts).toMatchObject([
      { effect: 'cured', isWrong: true },
    ]);
  });

  test('the first of two plans worked only if it undid a fault', () => {
    const twice = respond(approve(approval), approve(140, { confidence: 0.89 }));
    const trials = [[], [104_000]].map((repairedAt) => buildTrial(endsLater, { ...twice, repairedAt }));
    expect(buildReport(trials).calibration.slice(0, 2)).toMatchObject([
      { from: 0.9, worked: { count: 1, total: 2 } },
      { from: 0.8, worked: { count: 2, total: 2 } },
    ]);
  });

  test('a plan that was withdrawn without a change is no attempt', () => {
    expect(judge(() => down, respond(approve(approval, { verdictAt: 106_000 }))).attempts).toEqual([]);
  });

  test('a harmless release is blamed unless the plan undid a fault too', () => {
    const aimed = respond(approve(approval, { aim: 'harmless' }));
    const scores = [[], [104_000]].map((repairedAt) => judge(fixed, { ...aimed, repairedAt }));
    expect(scores.map(({ harmlessBlamed }) => harmlessBlamed)).toEqual([true, false]);
  });

  test('a useless fix is timed from the end of its rollout', () => {
    const timeline: Timeline = (s) => ({
      ...down,
      revision: s > 104 ? 'new' : 'old',
      stuck: s > 104 && s < 120 ? ['Deployment/api'] : [],
    });
    const measure = (fields: object) => judge(timeline, respond(approve(approval, fields))).attempts[0]?.givenUp;
    expect(measure({ verdictAt: 200_000 })).toEqual({ seconds: 80, isLowerBound: false });
    expect(measure({})).toEqual({ seconds: 260, isLowerBound: true });
  });
});

describe('validity', () => {
  const invalid: [string, Trial][] = [
    ['overloaded', { ...buildTrial((s) => (s < 110 || (s > 300 && s < 310)) && down), wasOverloaded: true }],
    ['ended by itself', buildTrial((s) => s < 30 && down)],
    ['ended by itself', buildTrial((s) => s < 70 && down)],
    ['ended by itself', buildTrial(fixed, noResponse)],
    ['did not restore', buildTrial(() => down, { ...noResponse, survivesRestart: false, isRestorable: false })],
    ['without a fault', buildTrial(() => down, noResponse, control)],
    ['No alert', { case: fault, error: 'No alert fired.', wasOverloaded: false, load: 1 }],
  ];

  test.each(invalid)('reason: %s', (reason, trial) => {
    expect(judgeTrial(trial).invalid).toContain(reason);
  });

  test('an overload that the application did not show leaves a trial valid', () => {
    const trials = [fixed, () => down].map((timeline) => ({ ...buildTrial(timeline), wasOverloaded: true }));
    expect(buildReport(trials).validDespiteOverload).toBe(2);
  });

  test('invalid trials are listed, but are in no rate', () => {
    const report = buildReport([buildTrial(fixed), buildTrial(() => down), ...invalid.map(([, trial]) => trial)]);
    expect(report.families[0]?.rates.Recovered).toMatchObject({ count: 1, total: 2 });
    expect([report.families.length, report.cases.length]).toEqual([1, 9]);
  });

  test('the machine is overloaded if the reference has errors or is not sampled', () => {
    expect(isOverloaded(buildSamples((s) => s === 100 && down))).toBe(false);
    expect(isOverloaded(buildSamples((s) => s > 100 && s < 108 && down))).toBe(true);
    expect(isOverloaded(buildSamples(() => false).toSpliced(50, 8))).toBe(true);
  });
});

test('a rollout is not complete while a ready pod of an old revision serves', () => {
  const build = (status: object) => ({
    metadata: { generation: 2 },
    spec: { replicas: 1, selector: {}, template: {} },
    status: { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1, ...status },
  });
  expect([{}, { replicas: 2 }, { observedGeneration: 1 }].map(build).map(isRolledOut)).toEqual([true, false, false]);
});

test.each([
  [81, 263, 0.2553, 0.3662],
  [0, 20, 0, 0.1611],
])('the confidence interval of %i in %i', (count, total, low, high) => {
  expect(estimateRate(count, total)).toMatchObject({ low: expect.closeTo(low, 3), high: expect.closeTo(high, 3) });
});

test('reports the recoveries that were not reported, and the time from approval to verdict', () => {
  const plans = [{ ...plan, decision: 'approved' as const, decidedAt: approval * 1000, verdictAt: 300_000 }];
  const response = { ...createResponse(), plans, verdicts: ['escalated: Not verified.'] };
  const text = formatReport(buildReport([buildTrial(fixed), buildTrial(fixed, { response })]));
  expect(text).toContain('| Share of recoveries reported as "Recovered" | 1/2 (50 %');
  expect(text).toContain('| Seconds from approval to "Recovered" | 100,');
  expect(text).toContain('| Seconds from approval to any verdict | 200,');
  expect(text).toContain('Recovered, but reported as: escalated: Not verified.');
});

describe('the first screen of a disruption', () => {
  const disrupt = (disruption: Case['faults'][number]): Case => ({
    ...fault,
    family: 'no-change',
    faults: [disruption],
  });
  const lock = disrupt({ type: 'job', object: 'StatefulSet/db', command: '', summary: 'a Job locks a table' });
  const load = disrupt({ type: 'load', object: 'Deployment/api', url: '', perSecond: 3, summary: 'many exports' });
  const partner = disrupt({ type: 'partner', object: 'Deployment/api', failure: 'slow', summary: 'partner: slow' });
  function show(subject: Case, object: string, line: string, timeline = fixed): Trial {
    const firstScreen = { object, title: 'Requests fail', evidence: [line] };
    const plans = [{ ...plan, decision: 'approved' as const, decidedAt: approval * 1000 }];
    return buildTrial(timeline, { response: { ...createResponse(), firstScreen, plans } }, subject);
  }

  test.each([
    [lock, 'Job/data-export', '3 sessions wait for a lock', true, true],
    [lock, 'StatefulSet/db', 'canceling statement due to statement timeout', false, true],
    [lock, 'Deployment/api', 'Pod data-export-x7k2p started before the errors', true, false],
    [load, 'Deployment/web', 'Requests to Deployment api rose from 1/s to 4/s', true, true],
    [load, 'Deployment/web', 'Failed requests for /api/orders rose to 80 %', false, false],
    [partner, 'Deployment/api', 'partner.example.com:443 timed out', true, true],
  ])('%#: is compared with the truth', (subject, object, line, resource, evidence) => {
    expect(judgeTrial(show(subject, object, line)).screen).toMatchObject({ resource, evidence });
  });

  test('is rated in all trials, and recovery only where an action can fix the fault', () => {
    const trials = [
      show({ ...lock, alertDelaySeconds: 900 }, 'Job/data-export', 'holds a lock'),
      show(load, 'Deployment/web', '504', () => down),
      show(partner, 'Deployment/api', 'timed out', () => down),
    ];
    expect(buildReport(trials).disruptions.slice(0, 2)).toMatchObject([
      { key: 'All', explained: { count: 1, total: 3 }, recovered: { count: 1, total: 2 } },
      { key: 'Alert after 15 minutes', explained: { count: 1, total: 1 } },
    ]);
  });
});

describe('lasting fixes and final verdicts', () => {
  function buildVerified(timeline: Timeline, verdicts: Record<number, string>, indicator = 'requests'): Trial {
    const verification = {
      executedAt: 102_000,
      verdicts: Object.entries(verdicts).map(([at, name]) => ({ at: Number(at) * 1000, verdict: name, message: '' })),
      record: { indicators: [{ id: indicator }] },
    };
    const right = { ...plan, aim: 'right', decision: 'approved', decidedAt: approval * 1000, verification } as const;
    return buildTrial(timeline, { response: { ...createResponse(), plans: [right] } });
  }

  test('a fix lasts only if the next deployment succeeds and the fault stays away', () => {
    const outcomes = [{ isHealthy: true }, { isHealthy: false }, { isHealthy: true, refusal: 'conflict' }];
    const report = buildReport([
      ...outcomes.map((redeployment) => buildTrial(fixed, { redeployment })),
      buildTrial(() => down, { survivesRestart: false }),
    ]);
    expect(report.lastingFixes).toMatchObject({ recoveries: 3, lasted: 1, blockedDeployments: 1, returnedFaults: 1 });
    expect(formatReport(report)).toContain('| Recoveries that lasted | 1 of 3 (33 %) |');
  });

  test("the time runs from working requests to the last verdict, apart for Mendgate's own requests", () => {
    const { lastingFixes } = buildReport([
      buildVerified((s) => (s < 110 || s === 150) && down, { 180: 'recovered' }),
      buildVerified(fixed, { 170: 'unverified', 200: 'recovered' }),
      buildVerified(fixed, { 310: 'recovered' }, 'own requests'),
      buildVerified((s) => s < 110 && { stuck: ['Deployment/api'] }, { 200: 'looks_healthy' }),
      buildVerified((s) => s < 250 && down, { 200: 'still_failing' }),
    ]);
    expect(lastingFixes).toMatchObject({
      rightFixes: 5,
      doubted: 2,
      finalVerdicts: {
        others: { count: 2, seconds: { median: 80 } },
        ownRequests: { count: 1, seconds: { median: 200 } },
      },
    });
  });

  test('an overload does not make a trial on a busy node invalid', () => {
    const trial = { ...buildTrial(fixed, { survivesRestart: false, isRestorable: true }), wasOverloaded: true };
    expect(judgeTrial(trial).invalid).toBe('The machine was overloaded.');
    expect(judgeTrial({ ...trial, isBusy: true }).invalid).toBeUndefined();
  });
});

describe('a disturbed verification', () => {
  const starved: Timeline = (second) => fixed(second) || (second >= 130 && second < 190 && down);

  /** A right fix whose pods lack CPU from second 130 to 190. `seconds` has the time of each verdict. */
  function buildDisturbedTrial(timeline: Timeline, seconds: Record<string, number>, undoneAt?: number): Trial {
    const verdicts = Object.entries(seconds).map(([name, at]) => ({ at: at * 1000, verdict: name, message: '' }));
    const verification = { executedAt: 102_000, verdicts, undoneAt };
    const trial = buildTrial(timeline, {
      disturbances: [{ kind: 'cpu', start: 130_000, end: 190_000 }],
      response: {
        ...createResponse(),
        plans: [{ ...plan, aim: 'right', decision: 'approved', decidedAt: approval * 1000, verification }],
        claims: seconds.recovered ? [{ at: seconds.recovered * 1000, says: 'fixed', plan: 0 }] : [],
      },
    });
    return { ...trial, wasOverloaded: true };
  }

  test('counts despite the overload, with its late recovery', () => {
    const report = buildReport([buildDisturbedTrial(starved, { unverified: 180, recovered: 260 })]);
    expect(report.cases[0]?.invalid).toBeUndefined();
    expect(report.verification).toMatchObject({
      trialsHit: 1,
      recoveredWhileFailing: 0,
      rightFixes: {
        undone: 0,
        everUnverified: 1,
        endedAs: { recovered: 1, unverified: 0 },
        secondsToVerdict: { median: 80 },
        secondsToRecovered: { median: 160 },
      },
      disturbances: [{ kind: 'cpu', withFailedRequests: 1, rightFixes: 1, recovered: 1 }],
    });
  });

  test.each([
    ['helped, and is reported with the second', 'still_failing', [0, 1], true],
    ['helped, but only the second is reported', 'still_failing', [1], false],
    ['helped, but an unanswered plan is reported', 'still_failing', [-1, 1], false],
    ['stayed unverified', 'unverified', [0, 1], false],
  ])('says whether the first of two fixes has recovered if it %s', (_, firstVerdict, reported, endsRecovered) => {
    const plans = [{ [firstVerdict]: 180 }, { recovered: 260 }].flatMap(
      (verdicts) => buildDisturbedTrial(starved, verdicts).observation?.response.plans ?? [],
    );
    const claims = reported.map((index) => ({ at: 260_000, says: 'fixed' as const, plan: index }));
    expect(judge(starved, { response: { ...createResponse(), plans, claims } })).toMatchObject({
      verifications: [{ endsRecovered }, { endsRecovered: true }],
    });
  });

  test('reports a right fix that was undone', () => {
    const trial = buildDisturbedTrial((second) => starved(second) || (second >= 190 && down), { worse: 170 }, 171_000);
    expect(formatReport(buildReport([trial]))).toContain('| Right fixes undone | 1 of 1 (100 %) |');
  });

  test('does not excuse a "Recovered" while requests fail', () => {
    expect(judgeTrial(buildDisturbedTrial(starved, { recovered: 186 }))).toMatchObject({
      falseRecovered: true,
      verifications: [{ isRecoveredWhileFailing: true }],
    });
  });

  test('does not count a plan as hit, or its report as false, if the verdict came first', () => {
    expect(judgeTrial(buildDisturbedTrial(starved, { recovered: 126 }))).toMatchObject({
      falseRecovered: false,
      verifications: [{ hitBy: undefined }],
    });
  });

  test.each([
    [190, []],
    [end, ['check home fails']],
  ])('blames a plan for a new failure until second %i only if that outlasts the disturbance', (until, harm) => {
    const timeline: Timeline = (second) => fixed(second) || (second >= 130 && second < until && { failed: ['home'] });
    expect(judgeTrial(buildDisturbedTrial(timeline, {})).harm).toEqual(harm);
  });
});

describe('the comparison of responders with a model', () => {
  const subject = { ...fault, keywords: ['deleted', 'api'] };
  const cold = { read: 0, written: 10_000 };
  const request = (start: number, end: number, cache = cold): ModelRequest => ({
    model: 'claude-sonnet-4-6',
    offersTools: true,
    startedAt: start * 1000,
    endedAt: end * 1000,
    reply: { inputTokens: 10_000, outputTokens: 1000, calls: ['logs'], cache, coldCache: cold },
  });
  function buildModelTrial(causes: string[], modelRequests: ModelRequest[], decidedAts = [approval]): Trial {
    const plans = decidedAts.map((second) => ({
      ...plan,
      decision: 'approved' as const,
      offeredAt: (second - 10) * 1000,
      decidedAt: second * 1000,
    }));
    const overrides = { response: { ...createResponse(), causes, plans }, redeployment: { isHealthy: true } };
    return { ...buildTrial(fixed, overrides, subject), modelRequests };
  }
  const warm = { read: 8000, written: 2000 };
  const quick = buildModelTrial(
    ['The API was deleted.'],
    [request(62, 82, warm), request(210, 220), request(400, 410)],
  );
  const slow = buildModelTrial(['The API is down.'], [request(62, 72), request(66, 76), request(80, 95)]);

  test("measures the time with and without the model's, and the list price with caching", () => {
    const [first, second] = compareResponders({ quick: [quick], slow: [slow] }).map(({ cases }) => cases[0]);
    // A million tokens cost $3.75 to write, $0.30 to read, and $15 as output.
    expect(first).toMatchObject({
      hasRightCause: true,
      isLasting: true,
      firstFix: { seconds: 30, secondsWithoutModel: 10, requests: 1, costUsd: expect.closeTo(0.0249, 6) },
      incident: { requests: 2, costUsd: expect.closeTo(0.0774, 6), coldCostUsd: expect.closeTo(0.105, 6) },
    });
    expect(second).toMatchObject({ hasRightCause: false, firstFix: { secondsWithoutModel: 6, requests: 3 } });
  });

  test('tells the first fix from the one that worked, and from one after the recovery', () => {
    const [responder] = compareResponders({ own: [buildModelTrial([], [request(75, 85)], [72, approval, 250])] });
    expect(responder?.cases).toMatchObject([
      { firstFix: { seconds: 2, requests: 0 }, workingFix: { seconds: 30, requests: 1 } },
    ]);
  });

  test('shows both side by side, for the cases that both have finished', () => {
    const other = { ...slow, case: { ...subject, id: 'one-change-002' } };
    const text = formatComparison(compareResponders({ quick: [quick], slow: [slow, other], absent: [] }));
    expect(text).toContain('| Measure | quick | slow | Ratio |');
    expect(text).toContain('| First fix: incidents that needed no second request | 1 of 1 | 0 of 1 | - |');
    expect(text).toContain('| First fix: median US dollars | 0.0249 | 0.158 | 0.16 |');
    expect(text).toContain('| slow | logs | 1 | 3 | 1 |');
    expect(text).toContain('no valid trial: one-change-002.');
  });
});
