import { describe, expect, test } from 'vitest';
import defaults from '../../../../layers/default-config/guardrails.json' with { type: 'json' };
import { AwsActionId } from '../../../../src/contracts/aws/changes.ts';
import type { AwsResourceEvidence, AwsSettings } from '../../../../src/contracts/aws/evidence.ts';
import type { Suspect } from '../../../../src/contracts/changes/suspect.ts';
import { Guardrails } from '../../../../src/contracts/config/settings.ts';
import { isStillMeasured } from '../../../../src/contracts/remediation/verification.ts';
import { suspectChange, toUndoCall } from '../../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { diffSettings, maskSettings } from '../../../../src/core/evidence/aws/settings.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { findRepeat } from '../../../../src/core/learning/spent-fixes.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { at, deployment, group, lambda, minutesAgo, queue, service, table } from '../../../support/builders/aws.ts';
import { measureFix } from '../../../support/builders/measured-fix.ts';

const location = { account: '111122223333', region: 'eu-west-1' };
const env = (variables: Record<string, string>) => ({
  env: Object.entries(variables).map(([name, value]) => ({ name, value })),
});
const toRecord = (resource: AwsResourceEvidence, enabledActions: string[] = AwsActionId.options) => ({
  schema: 'mendgate.cluster-state/1' as const,
  source: 'test',
  at,
  reads: [],
  aws: {
    subject: { ...resource.ref, ...location },
    resources: [resource],
    alertMetrics: [],
    alarms: [],
    gaps: [],
    enabledActions,
  },
});

/** Plans to undo the change from `before` to `after`, which was made 30 minutes ago. */
function undo(
  resource: AwsResourceEvidence,
  before: AwsSettings,
  after: AwsSettings,
  enabled?: string[],
  more: Partial<Suspect> = {},
) {
  const object = { ...resource.ref, ...location };
  const fields = diffSettings(before, after);
  const suspect: Suspect = { object, fields, confidence: 0.9, reason: 'named', at: minutesAgo(30), ...more };
  const { id, title } = suspectChange;
  return buildPlan({
    analysis: { ...createEmptyAnalysis(object, { id, title }), suspects: [suspect] },
    action: { ...(toUndoCall(suspect) ?? expect.unreachable()), source: 'history', risk: 'medium' },
    cluster: createClusterState(toRecord({ settings: after, ...resource }, enabled)),
    guardrails: Guardrails.parse(defaults),
  });
}
const toPlan = (result: ReturnType<typeof undo>) =>
  'plan' in result ? result.plan : expect.unreachable(result.refused);
const release = (revision: number, image: string) => ({
  taskDefinition: `web:${revision}`,
  containers: [{ name: 'app', image }],
});

describe('a submitted size, after a change from 10 tasks to 2', () => {
  function submit(desired: number) {
    const resource = { ...service({ desired: 2, running: 2 }), settings: { ...release(1, 'web:1'), desiredCount: 2 } };
    const object = { ...resource.ref, ...location };
    const fields = diffSettings({ desiredCount: 10 }, { desiredCount: 2 });
    const suspects: Suspect[] = [{ object, fields, confidence: 0.9, reason: 'named' }];
    return buildPlan({
      analysis: { ...createEmptyAnalysis(object, { id: 'external', title: 'Test' }), suspects },
      action: { id: 'ecs.scale', params: { desired }, source: 'submitter', risk: 'medium' },
      cluster: createClusterState(toRecord(resource)),
      guardrails: Guardrails.parse(defaults),
      chosenBy: 'submitter',
    });
  }

  test('is a revert only if it is the earlier one', () => {
    expect(toPlan(submit(10))).toMatchObject({ sources: { desired: 'history' }, reverses: { isRevert: true } });
    expect(toPlan(submit(10)).toConfirm).toBeUndefined();
    expect(toPlan(submit(9))).toMatchObject({ sources: { desired: 'submitter' }, toConfirm: [expect.any(String)] });
  });

  test('is confirmed if it is lower, and dangerous if it is zero', () => {
    expect(toPlan(submit(1))).toMatchObject({ toConfirm: [expect.stringContaining('change "2" to "1"')] });
    expect(toPlan(submit(0)).warnings).toContainEqual(expect.objectContaining({ rule: 'scale-down', isDanger: true }));
  });
});

test('makes one step for each action, and names what it never changes', () => {
  const plan = toPlan(
    undo(
      lambda(),
      { timeout: 30, role: 'a', ...env({ TABLE: 'orders' }) },
      { timeout: 1, role: 'b', reservedConcurrency: 1, ...env({ TABEL: 'orders' }) },
    ),
  );
  expect(plan.steps).toMatchObject([
    { effect: 'reversible', change: { action: 'lambda.set-configuration', fields: { length: 3 } } },
    { change: { action: 'lambda.set-concurrency', fields: [{ before: 1 }] } },
  ]);
  expect(plan.reverses?.omitted).toEqual([expect.stringMatching(/^role of/)]);
  expect(plan.isRestore).toBeUndefined();
});

test('shows the details of a task definition, but writes only its name', () => {
  const plan = toPlan(undo(service(), release(39, 'web:old'), release(41, 'web:new')));
  expect(plan.steps).toMatchObject([{ change: { action: 'ecs.roll-back', fields: [{ after: 'web:39' }] } }]);
  expect(plan.diff).toContain('+containers[app].image: web:old');
  expect(plan.isRestore).toBe(true);
});

test('a masked value is replaced only in a step that cannot be rolled back', () => {
  const plan = toPlan(undo(lambda(), env({ HOST: 'db' }), env({ HOST: 'secret:0a1b2c3d' })));
  expect(plan).toMatchObject({ steps: [{ effect: 'irreversible' }], action: { risk: 'high' } });
});

test.for([
  ['a changed line', 'a=1\nb=2\nc=3\n', 'a=1\nb=9\nc=3\n'],
  ['an appended character', 'it\'s "a" $(b)\n\t# second line', 'it\'s "a" $(b)\n\t# second line!'],
  ['a second line', 'a=1', 'a=1\nb=2'],
  ['several changed lines of JSON', '{\n "a": 1,\n "b": 2,\n "c": 3\n}', '{\n "a": 0,\n "b": 2\n}'],
])('restores the whole value of a variable with %s', ([_, before = '', after = '']) => {
  const record = (TEXT: string) => maskSettings(lambda().ref.kind, env({ TEXT }), 'key');
  expect(toPlan(undo(lambda(), record(before), record(after))).steps).toMatchObject([
    { change: { fields: [{ before: after, after: before }] } },
  ]);
});

test('does not restore a variable with a control character, which is recorded as a pseudonym', () => {
  const record = (TEXT: string) => maskSettings(lambda().ref.kind, env({ TEXT }), 'key');
  expect(undo(lambda(), record('a\nb\u202e'), record('a\nb\u202e!'))).toEqual({
    refused: expect.stringContaining('was masked'),
  });
});

const alias = (version: string) => ({ aliases: [{ name: 'live', version }] });
const withAlias = (earlierVersions: string[]) =>
  lambda({ aliases: [{ name: 'live', version: '3', splitsTraffic: false, earlierVersions }] });
const withGone = (resource: AwsResourceEvidence, reference: string): AwsResourceEvidence => ({
  ...resource,
  references: { [reference]: 'absent' },
});
const migrated = service({}, {}, 'Applying shop.0042_currency... OK');
test.for<[string, AwsResourceEvidence, AwsSettings, AwsSettings]>([
  ['was edited again', { ...lambda(), settings: { timeout: 5 } }, { timeout: 30 }, { timeout: 1 }],
  ['was masked', lambda(), env({ KEY: 'secret:0a1b2c3d' }), env({})],
  ['the code changed with it', lambda(), { handler: 'a.run', code: '1' }, { handler: 'b.run', code: '2' }],
  ['stops the function', lambda(), { reservedConcurrency: 0 }, {}],
  ['never changes it', lambda(), { eventSources: [{ name: '1', enabled: true }] }, { eventSources: [] }],
  ['target tracking', service({ hasTargetTracking: true }), { desiredCount: 8 }, { desiredCount: 4 }],
  [
    'task definition web:39 no longer exists',
    withGone(service(), 'task definition web:39'),
    release(39, 'a'),
    release(41, 'b'),
  ],
  [
    'layer tools:1 no longer exists',
    withGone(lambda(), 'layer tools:1'),
    { layers: ['tools:1'] },
    { layers: ['tools:2'] },
  ],
  ['version 9 no longer exists', withGone(withAlias(['2']), 'version 9'), alias('9'), alias('3')],
  ['version 2 no longer exists', withAlias([]), alias('2'), alias('3')],
])('refuses with "%s"', ([reason, resource, before, after]) => {
  expect(undo(resource, before, after)).toMatchObject({ refused: expect.stringContaining(reason) });
});

test.for<[string, AwsResourceEvidence, AwsSettings, AwsSettings]>([
  ['may keep less data', queue(), { messageRetentionPeriod: 60 }, { messageRetentionPeriod: 600 }],
  ['terminates instances', group({ hasTargetTracking: false }), { desiredCapacity: 1 }, { desiredCapacity: 2 }],
  ['has migrated the database', migrated, release(39, 'a'), release(41, 'b')],
  ['AUTH_REQUIRED is switched off', lambda(), env({ AUTH_REQUIRED: 'false' }), env({ AUTH_REQUIRED: 'true' })],
  [
    'runs with the IAM role admin',
    service(),
    { ...release(39, 'a'), role: 'admin' },
    { ...release(41, 'a'), role: 'web' },
  ],
])('asks the approver to confirm "%s"', ([text, resource, before, after]) => {
  expect(toPlan(undo(resource, before, after)).toConfirm).toEqual([expect.stringContaining(text)]);
});

test('returns to an inactive version with a warning', () => {
  const live = { name: 'live', version: '3', splitsTraffic: false, earlierVersions: ['2'], idleVersions: ['2'] };
  expect(toPlan(undo(lambda({ aliases: [live] }), alias('2'), alias('3'))).warnings).toContainEqual({
    rule: 'reference',
    message: expect.stringContaining('2 is inactive'),
  });
});

test('says so if it could not check a version or a layer', () => {
  const listNotes = (...args: Parameters<typeof undo>) => toPlan(undo(...args)).notes;
  expect(listNotes(withAlias(['2']), alias('2'), alias('3'))).toBeUndefined();
  expect(listNotes(withAlias(['2']), alias('9'), alias('3'))).toEqual([expect.stringContaining('version 9')]);
  expect(listNotes(lambda(), { layers: ['tools:1'] }, { layers: ['tools:2'] })).toEqual([
    expect.stringContaining('layer tools:1'),
  ]);
});

test.each<[Suspect['reason'], object]>([
  ['onset', { warnings: [{ rule: 'weak-link', message: expect.stringContaining('Nothing but its time') }] }],
  ['failing', { notes: [expect.stringContaining('No error names the change')] }],
  ['named', {}],
])('a plan says how weak the reason "%s" to blame a change is', (reason, expected) => {
  const { warnings, notes } = toPlan(undo(lambda(), { timeout: 30 }, { timeout: 1 }, undefined, { reason }));
  expect({ warnings, notes }).toEqual(expected);
});

describe('the update of a stack', () => {
  const stack = { stack: 'Shop' };
  /** The settings of a function whose alias serves the same as `$LATEST`. */
  const serving = (version: string, own: AwsSettings) => {
    const settings = { code: 'c1', role: 'app', timeout: 30, ...env({ TABLE: 'orders' }), ...own };
    return { ...settings, ...alias(version), published: [{ name: 'live', ...settings }] };
  };
  /** Diagnosis leaves out the edits of `$LATEST` that the move has published. */
  function undoMove(resource: AwsResourceEvidence, own: AwsSettings, latest: AwsSettings = {}, enabled?: string[]) {
    const [before, after] = [serving('2', {}), serving('3', own)];
    const fields = diffSettings(before, after).filter(({ path }) => /aliases|published/.test(String(path[0])));
    return undo(resource, before, { ...after, ...latest }, enabled, { ...stack, fields });
  }

  test("is published again by a user, unless Mendgate may change the function's description", () => {
    const { steps } = toPlan(undoMove(withAlias([]), { timeout: 1 }, {}, ['lambda.roll-back-alias']));
    expect(steps.at(-1)?.byUser).toEqual({ reason: 'the action lambda.set-configuration is not enabled' });
  });

  test.for<[string, AwsSettings]>([
    ['the variable TABLE', env({ TABLE: 'ordres' })],
    ['the variable TABLE', env({})],
    ['the variable TABLE', env({ TABLE: 'orders\narchive' })],
    ['the timeout', { timeout: 1 }],
  ])('is undone by publishing %s again, if the earlier version is deleted', ([name, own]) => {
    const plan = toPlan(undoMove({ ...withAlias([]), references: { 'table orders': 'active' } }, own));
    expect(plan.steps).toMatchObject([
      { title: `Restore ${name} of Lambda Function orders`, change: { action: 'lambda.set-configuration' } },
      {
        title: 'Restore the version of alias live of Lambda Function orders',
        change: { before: '3', publish: { replaces: '2' } },
      },
    ]);
    expect(plan.diff).toContain('+aliases[live].version: (new)');
    expect(plan.solution).toMatch(/Version 2 is deleted/);
    expect(plan.notes).toBeUndefined();
  });

  test('only moves the alias if the version is retained, and shows what that changes', () => {
    const plan = toPlan(undoMove(withAlias(['2']), { timeout: 1, code: 'c2' }));
    expect(plan.steps.map((step) => 'change' in step && step.change)).toEqual([
      { action: 'lambda.roll-back-alias', alias: 'live', before: '3', after: '2' },
    ]);
    expect(plan.diff).toContain('+published[live].timeout: 30');
  });

  test.for<[RegExp, AwsSettings, AwsSettings]>([
    [/code of orders has changed.*deploy stack Shop again.*RemovalPolicy.RETAIN/, { code: 'c2' }, {}],
    [/code of orders has changed/, { code: 'c2', timeout: 1 }, {}],
    [/would also release an edit of code/, { timeout: 1 }, { code: 'c3' }],
    [/role of .* is not restored/, { role: 'other' }, {}],
  ])('has no plan if %s', ([reason, own, latest]) => {
    expect(undoMove(withAlias([]), own, latest)).toMatchObject({ refused: expect.stringMatching(reason) });
  });

  test('leaves deploying deleted code to the user as the next step', () => {
    const remedy = { refused: expect.stringContaining('the commit that was deployed before') };
    expect([undo(lambda(), { code: '1' }, { code: '2' }), undoMove(withAlias([]), { code: 'c2' })]).toEqual([
      remedy,
      remedy,
    ]);
  });

  test('is undone with a copy of a deregistered task definition', () => {
    const plan = toPlan(
      undo(service({ deregistered: 'web:39' }), release(39, 'a'), release(41, 'b'), undefined, stack),
    );
    expect(plan.solution).toContain('task definition web:39 is deregistered');
    expect(plan.reverses).toMatchObject(stack);
  });

  test('names another resource that cannot be restored, but has no plan without the blamed one', () => {
    const others = [
      { object: { ...queue().ref, ...location }, fields: [{ path: ['delaySeconds'], before: 0, after: 9 }] },
    ];
    expect(toPlan(undo(lambda(), { timeout: 30 }, { timeout: 1 }, undefined, { others })).reverses?.omitted).toEqual([
      expect.stringContaining('SQS Queue orders is not restored'),
    ]);
    expect(undo(lambda(), { code: '1' }, { code: '2' }, undefined, { others })).toHaveProperty('refused');
  });
});

test('a migration does not block the return to a task definition with the same image', () => {
  const withHost = (revision: number, HOST: string) => ({
    taskDefinition: `web:${revision}`,
    containers: [{ name: 'app', image: 'web', ...env({ HOST }) }],
  });
  expect(toPlan(undo(migrated, withHost(1, 'db'), withHost(2, 'bd'))).warnings).toMatchObject([{ rule: 'setting' }]);
});

test('an action that is not enabled is left to a user, and its plan has no other variables', () => {
  const result = undo(lambda(), env({ OTHER: 'private', TABLE: 'orders' }), env({ OTHER: 'private', TABLE: 'x' }), []);
  expect(result).toMatchObject({
    plan: { steps: [{ byUser: { reason: 'the action lambda.set-configuration is not enabled' } }] },
  });
  expect(JSON.stringify(result)).not.toContain('private');
});

test('a restore that was kept is not undone by the next plan', () => {
  const plan = toPlan(undo(lambda(), { timeout: 30 }, { timeout: 1 }));
  const next = toPlan(undo(lambda(), { timeout: 1 }, { timeout: 30 }));
  expect(findRepeat(next, [{ plan, result: 'kept' }])).toContain('would undo');
});

const changesByKind: Record<string, [before: AwsSettings, after: AwsSettings]> = {
  'AWS::Lambda::Function': [{ timeout: 30 }, { timeout: 1 }],
  'AWS::ECS::Service': [release(1, 'a'), release(2, 'b')],
  'AWS::SQS::Queue': [{ delaySeconds: 0 }, { delaySeconds: 900 }],
  'AWS::DynamoDB::Table': [{ writeCapacity: 40 }, { writeCapacity: 1 }],
};
/** A metric before the change, during the failure, and in the five minutes since the fix. */
const phases = (usual: number, failing: number, fixed: number) => (age: number) =>
  age > 30 ? usual : age > 5 ? failing : fixed;
test.for([
  ['serves without errors', lambda({}, { Invocations: 100, Errors: phases(0, 90, 0) }), 'recovered'],
  ['has its usual errors', lambda({}, { Invocations: 100, Errors: phases(10, 90, 12) }), 'recovered'],
  ['has fewer errors', lambda({}, { Invocations: 100, Errors: phases(0, 90, 30) }), 'still_failing'],
  ['is not invoked', lambda({}, { Invocations: phases(100, 100, 0), Errors: phases(0, 90, 0) }), 'pending'],
  ['is still being updated', lambda({ status: 'UPDATING' }, { Invocations: 100 }), 'pending'],
  [
    'is throttled as before',
    lambda({}, { Invocations: phases(100, 0, 0), Throttles: phases(0, 90, 90) }),
    'still_failing',
  ],
  [
    'is polled, but delivers nothing',
    queue({}, { NumberOfMessagesReceived: phases(600, 0, 0), NumberOfEmptyReceives: 30 }),
    'pending',
  ],
  [
    'has as many throttled writes, among far more reads',
    table(
      { hasTargetTracking: false },
      { ConsumedReadCapacityUnits: 90_000, WriteThrottleEvents: phases(0, 700, 700) },
    ),
    'still_failing',
  ],
  [
    'is throttled twice as often',
    lambda({}, { Invocations: phases(100, 50, 0), Throttles: phases(0, 50, 100) }),
    'worse',
  ],
  [
    'serves far fewer requests',
    lambda({}, { Invocations: phases(1000, 1000, 20), Errors: phases(0, 300, 0) }),
    'recovered',
  ],
  [
    'may hang for longer',
    lambda({ timeoutSeconds: 600 }, { Invocations: 100, Errors: phases(0, 30, 0) }),
    'pending',
    { timeoutSeconds: 3 },
  ],
  [
    'cannot start its tasks',
    service({ running: 0, deployments: [{ ...deployment, failed: 3 }] }),
    'worse',
    { running: 4 },
  ],
  [
    'is steady after some failed starts',
    service({ deployments: [{ ...deployment, failed: 3 }] }),
    'looks_healthy',
    { running: 0 },
  ],
] as const)('verifies a restored resource that %s', async ([, resource, verdict, earlierState]) => {
  const [before, after] = changesByKind[resource.ref.kind] ?? expect.unreachable();
  const plan = toPlan(undo(resource, before, after));
  const toMoment = (age: number, state = resource.state) => {
    const now = minutesAgo(age);
    const metrics = Object.entries(resource.metrics).map(([name, points]) => [
      name,
      points.filter((point) => point.at < now),
    ]);
    return { at: now, aws: { ...toRecord({ ...resource, state, metrics: Object.fromEntries(metrics) }), at: now } };
  };
  const { started, check } = await measureFix(plan, toMoment(5, { ...resource.state, ...earlierState }));
  let verification = started;
  for (let age = 5; age >= 0 && isStillMeasured(verification); age--) verification = await check(toMoment(age));
  expect(verification.verdict, verification.message).toBe(verdict);
});

test('quotes an evidence gap without its period, which verification adds', async () => {
  const plan = toPlan(undo(lambda(), { timeout: 30 }, { timeout: 1 }));
  const record = toRecord(lambda());
  const gaps = [{ source: 'metrics', reason: 'access denied. Update the policy.' }];
  const { check } = await measureFix(plan, { at: minutesAgo(5), aws: record });
  const { message } = await check({ at, aws: { ...record, aws: { ...record.aws, resources: [], gaps } } });
  expect(message).toMatch(/Update the policy\.$/);
});
