import { describe, expect, test } from 'vitest';
import { AwsActionId } from '../../../../src/contracts/aws/changes.ts';
import type { AwsEvidence, AwsResourceChange, AwsResourceEvidence } from '../../../../src/contracts/aws/evidence.ts';
import { listBlamed } from '../../../../src/contracts/changes/suspect.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { diffSettings } from '../../../../src/core/evidence/aws/settings.ts';
import { formatFieldName } from '../../../../src/views/changes/change.ts';
import { formatWithDiff } from '../../../../src/views/diagnosis/evidence.ts';
import { formatObservation } from '../../../../src/views/diagnosis/observation.ts';
import {
  at,
  database,
  deployment,
  lambda,
  minutesAgo,
  queue,
  service,
  stepAt,
  table,
  targetGroup,
  traffic,
} from '../../../support/builders/aws.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

type Resource = AwsResourceEvidence;
type Alarm = AwsEvidence['alarms'][number];
type Settings = Record<string, Json>;

/** The failures begin this many minutes ago. */
const onset = 10;
const rise = (before: number | undefined, after: number) => stepAt(onset, before, after);

/** Explains an alarm, or an alert on a metric, of the first resource. `undo` lists the fields of the first blamed change. */
function explain(alarm: string | Alarm, ...resources: [Resource, ...Resource[]]) {
  const aws = {
    subject: { ...resources[0].ref, account: '111122223333', region: 'eu-west-1' },
    resources,
    alertMetrics: typeof alarm === 'string' ? [alarm] : alarm.metricNames,
    alertedAt: minutesAgo(5),
    alarms: typeof alarm === 'string' ? [] : [alarm],
    gaps: [],
    enabledActions: AwsActionId.options,
  };
  const record = { schema: 'mendgate.cluster-state/1' as const, source: 'test', at, reads: [], aws };
  const { findings, observations = [] } = diagnose(record, {});
  const [blamed] = listBlamed(findings[0]?.analysis ?? {});
  return {
    listFixes: () => showFirstScreen(record, {}).fixes,
    titles: findings.map(({ cause }) => cause.title),
    undo: blamed?.fields?.map(({ path }) => formatFieldName(path)),
    others: blamed?.others?.map(({ object }) => object.name),
    evidence: (findings[0]?.evidence.flatMap(formatWithDiff) ?? observations.map(formatObservation)).join('\n'),
  };
}

const named = (name: string, resource: Resource): Resource => ({ ...resource, ref: { ...resource.ref, name } });
const calling = (caller: Resource, { ref }: Resource): Resource => ({ ...caller, calls: [ref] });
const listing = (resource: Resource, { ref }: Resource): Resource => ({ ...resource, related: [ref] });
const env = (values: Record<string, string>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});

/** Adds a change, which leaves the settings in `after`. */
function changed(
  resource: Resource,
  age: number,
  before: Settings,
  after: Settings,
  more: Partial<AwsResourceChange> = {},
) {
  const change = { at: minutesAgo(age), message: 'updated', diff: diffSettings(before, after), ...more };
  return { ...resource, settings: { ...resource.settings, ...after }, changes: [change, ...resource.changes] };
}

const failing = (error?: string) => lambda({}, { Invocations: 50, Errors: rise(undefined, 40) }, error);
const bug = "ERROR TypeError: Cannot read properties of undefined (reading 'id')";
const refused = 'ERROR connect ECONNREFUSED pay.example.com:443';
const overloaded = 'ERROR FATAL: sorry, too many clients already';
const mapping = (fields: Settings) => ({ eventSources: [{ name: 'u1', ...fields }] });
const renamed = [env({ TABLE: 'carts' }), env({ TABLE: 'crats' })] as const;
const tuned = [env({ LOG_LEVEL: 'warn' }), env({ LOG_LEVEL: 'debug' })] as const;

describe('a change is undone', () => {
  test.for<[string, Resource, string[]]>([
    ['if the failure began with it', changed(failing(bug), onset, ...renamed), ['env[TABLE].value']],
    [
      'without the raised limit and the new variable that came with it',
      changed(
        failing(bug),
        onset,
        { timeout: 3, ...renamed[0] },
        { timeout: 9, ...env({ TABLE: 'crats', BETA: '1' }) },
      ),
      ['env[TABLE].value'],
    ],
    [
      'without the loose limit that came with the field that the errors name',
      changed(
        failing('ERROR table crats not found'),
        onset,
        { timeout: 30, ...renamed[0] },
        { timeout: 25, ...renamed[1] },
      ),
      ['env[TABLE].value'],
    ],
    [
      'if a call fails at the address that it set',
      changed(failing(refused), onset, env({ PAY: 'api.example.com' }), env({ PAY: 'pay.example.com' })),
      ['env[PAY].value'],
    ],
    [
      'rather than a later one that the errors do not name',
      changed(
        changed(failing('ERROR table crats not found'), onset, ...renamed),
        onset - 0.5,
        { handler: 'a.run' },
        { handler: 'b.run' },
      ),
      ['env[TABLE].value'],
    ],
    [
      'if it came long before the first request',
      changed(
        lambda(
          {},
          { Invocations: (age) => (age > 60 || age <= onset ? 50 : undefined), Errors: rise(undefined, 40) },
          bug,
        ),
        50,
        ...renamed,
      ),
      ['env[TABLE].value'],
    ],
    [
      'if it is a limit that the load has reached since',
      changed(
        lambda({}, { Invocations: 50, Throttles: rise(undefined, 30) }),
        90,
        { reservedConcurrency: 50 },
        { reservedConcurrency: 1 },
      ),
      ['reservedConcurrency'],
    ],
  ])('%s', ([, resource, undo]) => {
    expect(explain('Errors', resource)).toMatchObject({ undo, titles: [expect.stringContaining('A change to')] });
  });

  test.each([{}, { ConsumedWriteCapacityUnits: rise(6000, 300) }])(
    'on a table that the alerting function calls: %#',
    (use) => {
      const capacity = (read: number, write: number) => ({ readCapacity: read, writeCapacity: write });
      const carts = changed(
        table({}, { ...use, WriteThrottleEvents: rise(undefined, 80) }),
        40,
        capacity(5, 500),
        capacity(9, 5),
      );
      const caller = changed(failing('ERROR ProvisionedThroughputExceededException'), onset, ...tuned);
      expect(explain('Errors', calling(caller, carts), carts).undo).toEqual(['writeCapacity']);
    },
  );

  test('on a table that is at its new limit, as soon as one request is throttled', () => {
    const use = { ConsumedWriteCapacityUnits: stepAt(1, 240, 120), WriteThrottleEvents: stepAt(1, undefined, 1) };
    const carts = changed(table({}, use), 1, { writeCapacity: 50 }, { writeCapacity: 2 });
    expect(explain('WriteThrottleEvents', carts).undo).toEqual(['writeCapacity']);
  });

  test('on the consumer of a queue with a backlog', () => {
    const worker = changed(
      named('worker', lambda({}, { Invocations: stepAt(onset, 50, undefined) })),
      onset,
      mapping({ enabled: true }),
      mapping({ enabled: false }),
    );
    const jobs = queue({}, { ...traffic(rise(600, 0), rise(600, 0)), ApproximateAgeOfOldestMessage: rise(1, 500) });
    expect(explain('ApproximateAgeOfOldestMessage', listing(jobs, worker), worker)).toMatchObject({
      undo: ['eventSources[u1].enabled'],
      titles: [expect.stringContaining('of worker')],
    });
  });

  test.for([
    ['eventSources[u1].enabled', mapping({ enabled: false, batchSize: 5 }), mapping({ enabled: false, batchSize: 4 })],
    ['eventSources[u1].enabled', mapping({ enabled: false, batchSize: 5 }), mapping({ enabled: false, batchSize: 1 })],
    ['reservedConcurrency', { reservedConcurrency: 0 }, mapping({ enabled: true, batchSize: 4 })],
  ] as const)('if it stopped a consumer by %s, and a later one lowered another limit (%#)', ([field, stop, later]) => {
    const working = { reservedConcurrency: 9, ...mapping({ enabled: true, batchSize: 5 }) };
    const stopped = { ...working, ...stop };
    const idle = named('worker', lambda({}, { Invocations: stepAt(onset, 50, undefined) }));
    const worker = changed(changed(idle, onset + 1, working, stopped), onset, stopped, { ...stopped, ...later });
    const jobs = queue({}, { ...traffic(rise(600, 0), rise(600, 0)), ApproximateAgeOfOldestMessage: rise(1, 500) });
    expect(explain('ApproximateAgeOfOldestMessage', listing(jobs, worker), worker).undo).toEqual([field]);
  });

  test.for([
    [onset, 0, 300, ['eventSources[u1].batchingWindow']],
    [90, 5, 0, undefined],
  ] as const)('if %i minutes ago it changed a batching window from %i to %i s: %j', ([age, before, after, undo]) => {
    const worker = changed(
      named('worker', lambda({}, { Invocations: rise(50, 5) })),
      age,
      mapping({ batchingWindow: before }),
      mapping({ batchingWindow: after }),
    );
    const jobs = queue({}, { ...traffic(600, 600), ApproximateAgeOfOldestMessage: rise(1, 300) });
    expect(explain('ApproximateAgeOfOldestMessage', listing(jobs, worker), worker).undo).toEqual(undo);
  });

  test('on an alias, whose earlier version only the metrics show', () => {
    const aliases = [{ name: 'live', version: '8', splitsTraffic: false, earlierVersions: ['7', '6'] }];
    const served = lambda(
      { aliases },
      {
        Invocations: 50,
        Errors: rise(undefined, 40),
        'Invocations of live, version 6': stepAt(onset, 50, undefined),
        'Invocations of live, version 8': rise(undefined, 50),
      },
    );
    expect(explain('Errors', changed(served, onset, ...renamed)).evidence).toMatch(
      /set the variable TABLE .* and set the version of alias live to 8 instead of 6/,
    );
  });

  test.for([
    ['works', 0, ['aliases[live].version']],
    ['fails as often', 20, undefined],
  ] as const)('on an alias, unless the earlier version fails too: it %s', ([, errors, undo]) => {
    const aliases = [{ name: 'live', version: '8', splitsTraffic: true, earlierVersions: ['7'] }];
    const metrics = {
      Invocations: 50,
      Errors: rise(undefined, 20 + errors),
      'Invocations of live, version 7': rise(50, 25),
      'Errors of live, version 7': rise(0, errors),
      'Invocations of live, version 8': rise(undefined, 25),
      'Errors of live, version 8': rise(undefined, 20),
    };
    expect(explain('Errors', lambda({ aliases }, metrics, bug)).undo).toEqual(undo);
  });

  test.for([
    ['one update of a stack', 'update of 07:49', ['orders']],
    ['two updates', 'update of 07:48', undefined],
  ] as const)('on a function, with the edit of its queue if they are %s', ([, revision, others]) => {
    const update = { stack: 'Shop', by: 'CloudFormation stack Shop', revision: 'update of 07:49' };
    const jobs = changed(queue(), onset, { delaySeconds: 0 }, { delaySeconds: 5 }, { ...update, revision });
    const edited = changed(
      failing(refused),
      onset,
      env({ PAY: 'pay:80' }),
      env({ PAY: 'pay.example.com:443' }),
      update,
    );
    const worker = changed(named('worker', edited), onset + 0.2, { handler: 'a.run' }, { handler: 'b.run' }, update);
    const result = explain('Errors', calling(worker, jobs), jobs);
    expect(result).toMatchObject({ undo: ['env[PAY].value', 'handler'], others });
    expect(result.titles[0]).toBe('A change to the variable PAY of worker probably caused the failure');
    expect(result.evidence).toContain('by CloudFormation stack Shop, update of 07:49');
  });

  test('on the move of an alias, with the code that a later release has replaced', () => {
    const serve = (version: string, code: string) => ({
      aliases: [{ name: 'live', version }],
      published: [{ name: 'live', code }],
    });
    const edited = changed(failing(refused), onset + 0.5, env({ PAY: 'pay:80' }), env({ PAY: 'pay.example.com:443' }));
    const moved = changed(
      changed(edited, onset, serve('3', 'a'), serve('4', 'a')),
      2,
      serve('4', 'a'),
      serve('5', 'b'),
    );
    expect(explain('Errors', moved).undo).toEqual(['aliases[live].version', 'published[live].code']);
  });

  test('on the release of code, rather than a harmless one just before it or one after the onset', () => {
    const release = (resource: Resource, age: number, version: number, before: Settings, after: Settings) => {
      const serve = (number: number, own: Settings) => ({
        ...own,
        aliases: [{ name: 'live', version: String(number) }],
        published: [{ name: 'live', ...own }],
      });
      return changed(resource, age, serve(version - 1, before), serve(version, after));
    };
    const state = (code: string, timeout: number, LOG: string) => ({ code, timeout, ...env({ LOG }) });
    const harmless = release(
      failing('TypeError: undefined is not an object'),
      onset + 0.2,
      2,
      state('a', 10, 'info'),
      state('a', 15, 'info'),
    );
    const faulty = release(harmless, onset + 0.1, 3, state('a', 15, 'info'), state('b', 15, 'info'));
    const { titles } = explain(
      'Errors',
      release(faulty, onset - 1.2, 4, state('b', 15, 'info'), state('b', 15, 'warn')),
    );
    expect(titles[0]).toBe('A change to the code of orders probably caused the failure');
  });

  test('on the alias that published it, if the errors name the edit', () => {
    const alias = (version: string) => ({ aliases: [{ name: 'live', version }] });
    const edited = changed(failing(refused), onset + 0.5, env({ PAY: 'pay:80' }), env({ PAY: 'pay.example.com:443' }));
    expect(explain('Errors', changed(edited, onset, alias('3'), alias('4'))).undo).toEqual(['aliases[live].version']);
  });

  test.for([
    [1, ['timeout']],
    [15, undefined],
  ] as const)('if it cut a timeout to %i s, and calls took 1.2 s: %j', ([timeout, undo]) => {
    const slow = lambda(
      {},
      { Invocations: 50, Duration: 1200, Errors: rise(undefined, 40) },
      `Task timed out after ${timeout}.00 seconds`,
    );
    expect(explain('Errors', changed(slow, onset, { timeout: 60 }, { timeout })).undo).toEqual(undo);
  });

  test.for([
    [600, ['delaySeconds']],
    [0, undefined],
  ] as const)('if it holds back the work of an idle consumer, and %i messages are sent: %j', ([sent, undo]) => {
    const jobs = changed(
      queue({}, { ...traffic(rise(600, 0), rise(600, 0), 0), NumberOfMessagesSent: rise(600, sent) }),
      onset,
      { delaySeconds: 0 },
      { delaySeconds: 900 },
    );
    const worker = changed(lambda({}, { Invocations: stepAt(onset, 50, undefined) }), onset, ...tuned);
    const alarm: Alarm = {
      name: 'idle',
      state: 'ALARM',
      condition: 'Invocations < 1',
      metricNames: ['Invocations'],
      history: worker.metrics.Invocations ?? [],
      metric: { query: '', evaluationPeriods: 1, periodSeconds: 60, threshold: { operator: '<', value: 1 } },
    };
    expect(explain(alarm, listing(worker, jobs), jobs).undo).toEqual(undo);
  });

  test('if an alarm fires on its first two failures', () => {
    const logs = [5.5, 5.7].map((age) => ({ at: minutesAgo(age), message: bug }));
    const worker = { ...lambda({}, { Invocations: 50, Errors: (age) => Number(age === 6 || age === 2) }), logs };
    const alarm: Alarm = {
      name: 'errors',
      state: 'ALARM',
      condition: 'Errors > 0',
      metricNames: ['Errors'],
      history: worker.metrics.Errors ?? [],
      metric: { query: '', evaluationPeriods: 1, periodSeconds: 60, threshold: { operator: '>', value: 0 } },
    };
    expect(explain(alarm, changed(worker, 5.9, ...renamed)).undo).toEqual(['env[TABLE].value']);
  });

  test('on a service whose new tasks stop while the old ones serve', () => {
    const deployments = [{ ...deployment, taskDefinition: 'web:2', running: 0, failed: 3 }, deployment];
    const web = service({ deployments }, {}, 'Task stopped: Essential container in task exited');
    expect(explain('Failed', changed(web, 25, { taskDefinition: 'web:1' }, { taskDefinition: 'web:2' })).undo).toEqual([
      'taskDefinition',
    ]);
  });
});

test.for([
  ['only time links it to the failure', bug, 'A change to Lambda Function'],
  ['the errors name a setting', 'ERROR table crats does not exist', 'A change to the variable TABLE'],
] as const)('the title of a change to two settings, if %s', ([, error, title]) => {
  const [before, after] = [env({ LANG: 'en', TABLE: 'carts' }), env({ LANG: 'de', TABLE: 'crats' })];
  expect(explain('Errors', changed(failing(error), onset, before, after)).titles[0]).toContain(title);
});

describe('a change that only a human can undo', () => {
  const removeKey = (resource: Resource) => changed(resource, onset, env({ KEY: 'secret:1785a5e5' }), env({}));

  test('keeps a less likely one from being undone', () => {
    const limited = changed(failing(bug), onset, { reservedConcurrency: 200 }, { reservedConcurrency: 150 });
    expect(explain('Errors', removeKey(limited)).evidence).toMatch(/reserved concurrency .* \(it may be unrelated\)/);
  });

  test('follows an equally likely one that a plan can undo', () => {
    const edited = changed(failing(bug), onset, { handler: 'a.run' }, { handler: 'b.run' });
    expect(explain('Errors', removeKey(edited)).undo).toEqual(['handler']);
  });
});

describe('a change is only context', () => {
  test.for<[string, Resource]>([
    ['if requests succeeded after it', changed(failing(bug), onset + 8, ...renamed)],
    ['if it came after the failure', changed(failing(bug), onset - 4, ...renamed)],
    ['if calls to a server fail that it does not concern', changed(failing(refused), onset, ...tuned)],
    [
      'if its value is only in the URL of a request to a server that fails',
      changed(
        failing('HTTPError: 503 Server Error for url: https://geo.example.com/find?lang=de-CH'),
        onset,
        env({ LOCALE: 'en-US' }),
        env({ LOCALE: 'de-CH' }),
      ),
    ],
    [
      'if it stopped one event source of a function that fails on the others',
      changed(failing(refused), 90, mapping({ enabled: true }), mapping({ enabled: false })),
    ],
    [
      'if it is a limit that is reached while a server fails',
      changed(
        lambda({}, { Invocations: 50, Errors: rise(undefined, 40), Throttles: rise(undefined, 30) }, overloaded),
        90,
        { reservedConcurrency: 500 },
        { reservedConcurrency: 50 },
      ),
    ],
    ['if DNS fails', changed(failing('ERROR getaddrinfo EAI_AGAIN pay.example.com'), onset, ...tuned)],
    [
      'if the load rose with the failure',
      changed(lambda({}, { Invocations: rise(50, 200), Duration: rise(100, 900) }), onset, ...tuned),
    ],
    ['if it raised a limit', changed(failing('ERROR timeout'), onset, { timeout: 3 }, { timeout: 9 })],
    ['if it was undone', { ...changed(failing(bug), onset, ...renamed), settings: renamed[0] }],
    ['if Mendgate made it', changed(failing(bug), onset, ...renamed, { by: `mendgate-${'0'.repeat(20)}` })],
    ['if no metric dates the failure', changed(lambda({}, {}, bug), onset, ...renamed)],
  ])('%s', ([, resource]) => {
    expect(explain('Errors', resource).undo).toBeUndefined();
  });

  test('if the database of its function has stopped', () => {
    const db = named('shop-db', database({ status: 'stopped' }));
    const caller = changed(failing('ERROR connect ETIMEDOUT 10.0.3.7:5432'), onset, ...tuned);
    expect(explain('Errors', calling(caller, db), db)).toMatchObject({
      undo: undefined,
      titles: ['shop-db is stopped or cannot start'],
    });
  });
});

test('a change to the role of a function that is denied a call is named, with the action', () => {
  const denied = failing('AccessDeniedException: User: app is not authorized to perform: dynamodb:PutItem');
  const change = {
    at: minutesAgo(25),
    by: 'dana',
    message: 'DeleteRolePolicy',
    object: { kind: 'AWS::IAM::Role', name: 'app' },
  };
  expect(explain('Errors', { ...denied, changes: [change] })).toMatchObject({
    titles: ['A change to IAM Role app probably caused the failure'],
    undo: undefined,
    evidence: expect.stringMatching(/^A change .*DeleteRolePolicy, by dana.*\n.*dynamodb:PutItem/),
  });
});

describe('errors and signals', () => {
  const group = (state: object, metrics: object) => named('web', targetGroup(state, { RequestCount: 900, ...metrics }));
  const healthy = { targets: [{ state: 'healthy', reason: '', count: 2 }] };

  test('name an external server whose calls fail', () => {
    expect(explain('Errors', failing(refused)).titles).toEqual(['External dependency pay.example.com is failing']);
  });

  test('lead from unhealthy targets through their service to a lock in its database', () => {
    const targets = group({ targets: [{ state: 'unhealthy', reason: 'Target.Timeout', count: 2 }] }, {});
    const db = named(
      'quotes',
      database({}, { DatabaseConnections: rise(12, 60) }, 'LOG: process 81 still waiting for ShareLock'),
    );
    const web = { ...service({ running: 1 }, {}, 'Task stopped: failed ELB health checks'), logs: [] };
    expect(explain('UnHealthyHostCount', targets, calling(listing(web, targets), db), db)).toMatchObject({
      titles: ['quotes is failing for an unknown reason'],
      evidence: expect.stringMatching(/still waiting.*DatabaseConnections rose from 12 to 60/s),
    });
  });

  test('do not lead to a database for an error that it always logs', () => {
    const db = named('quotes', database({}, {}, 'ERROR: duplicate key'));
    expect(explain('Errors', calling(failing(), db), { ...db, usualLogs: db.logs }).titles).toEqual([]);
  });

  test('let a rule explain an alert on another metric, if its level was reached with the failure', () => {
    const slow = group(healthy, { RequestCount: rise(1200, 5000), TargetResponseTime: rise(0.08, 4) });
    const explainCpu = (cpu: ReturnType<typeof rise>) =>
      explain('TargetResponseTime', slow, listing(service({}, { CPUUtilization: cpu }), slow));
    expect(explainCpu(rise(22, 98))).toMatchObject({
      titles: ['orders needs more CPU than its tasks have'],
      evidence: expect.stringContaining('RequestCount rose from 1200/min to 5000/min at 07:50 UTC'),
    });
    expect(explainCpu(98)).toMatchObject({
      titles: [],
      evidence: expect.stringContaining('was already so before the failure began'),
    });
  });

  test('are shown if nothing explains the alert', () => {
    const idle = lambda({}, { Duration: stepAt(3, 100, 110), Invocations: stepAt(20, 50, undefined) });
    expect(explain('Invocations', idle)).toMatchObject({
      titles: [],
      evidence: 'Invocations fell from 50/min to 0/min at 07:40 UTC',
    });
  });
});

test.for<[string, number, Settings, Settings]>([
  ['ERROR AccessDeniedException: not authorized to perform dynamodb:PutItem', 0, { role: 'one' }, { role: 'two' }],
  [
    'ERROR Runtime.HandlerNotFound: main.serve is undefined',
    0,
    { handler: 'a.b', code: '1' },
    { handler: 'main.serve', code: '2' },
  ],
  ['ERROR LOG_LEVEL is invalid', 1, { role: 'one' }, { role: 'two' }],
  [bug, 1, { code: '1' }, { code: '2' }],
])('after "%s", a change that can be undone only in part has %i recommended fixes', ([error, count, before, after]) => {
  const resource = changed(failing(error), onset, { ...before, ...tuned[0] }, { ...after, ...tuned[1] });
  expect(explain('Errors', resource).listFixes()).toHaveLength(count);
});
