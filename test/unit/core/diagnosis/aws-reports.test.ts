// @module-tag slow

import { describe, expect, test } from 'vitest';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { toAwsResource } from '../../../../src/core/diagnosis/aws/links.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { listMovedSignals } from '../../../../src/core/evidence/aws/signals.ts';
import { findAwsView, isKnownOnlyFromLog } from '../../../../src/core/evidence/aws/view.ts';
import { suggestFixes } from '../../../../src/core/planning/suggestions.ts';
import { loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { formatAwsRef } from '../../../../src/views/aws/resources.ts';
import { formatObservation } from '../../../../src/views/diagnosis/observation.ts';
import { addSeries, type Edit, editReport, respond } from '../../../support/aws-report-edits.ts';
import { collectReport, type Report } from '../../../support/aws-reports.ts';

/** Collects a report after some edits. */
async function collect(name: string, ...edits: Edit[]) {
  const { record, alerts } = await collectReport(editReport(name, ...edits));
  const aws = record.aws ?? expect.unreachable();
  const views = aws.resources.flatMap(({ ref }) => findAwsView(record, toAwsResource(aws, ref)) ?? []);
  const get = (wanted: string) => views.find(({ ref }) => ref.name === wanted) ?? expect.unreachable();
  return {
    ...record,
    aws,
    get,
    read: views.map(({ ref }) => formatAwsRef(ref)),
    gaps: aws.gaps.map(({ reason }) => reason).join('\n'),
    /** A weak signal is followed by `?`. */
    moved: (wanted: string) =>
      listMovedSignals(get(wanted))
        .map((signal) => `${signal.name}${signal.isWeak ? '?' : ''}`)
        .sort(),
    findings: () => diagnose(record, { alerts }).findings,
    result: () => suggestFixes(diagnose(record, { alerts }), record, loadConfig(undefined).guardrails),
  };
}

const monitor =
  (alert_query: string, group = ''): Edit =>
  (report) => {
    report.payload = { title: '[Triggered] Monitor', date: `${alertedAt}`, alert_query, alert_scope: group };
  };
const alertedAt = Date.parse('2026-03-01T08:01:00Z');
const addLine =
  (group: string, message: string, secondsAgo = 30): Edit =>
  ({ account }) =>
    account.operations.FilterLogEvents.events.push({ group, message, timestamp: alertedAt - 1000 * secondsAgo });
const messages = (lines: readonly { message: string }[] = []) => [...new Set(lines.map(({ message }) => message))];

describe('the scope of an alert', () => {
  const name = 'task-family-leads-to-staging';
  const cpu = (filter: string, group?: string) =>
    monitor(`avg(last_5m):avg:aws.ecs.service.cpuutilization${filter} > 90`, group);
  const withoutProd = respond('ListClusters', { clusterArns: ['arn:aws:ecs:eu-west-1:111122223333:cluster/staging'] });

  test.each<[string, ...Edit[]]>([
    ['a task family'],
    ['an environment that is in the name of a cluster', cpu('{env:production}')],
    ['an excluded environment', cpu('{!env:staging}')],
    ['a list of excluded environments', cpu('{env NOT IN (staging, dev)}')],
    ['the name of a service and an environment', cpu('{env:prod} by {servicename}', 'servicename:shop')],
    [
      'a tag of the service',
      cpu('{team:red}'),
      ['service/prod/shop","status"', 'service/prod/shop","tags":[{"key":"Team","value":"Red"}],"status"'],
    ],
  ])('is found from %s', async (_, ...edits) => {
    expect((await collect(name, ...edits)).read).toEqual(['ECS Service prod/shop']);
  });

  test.each<[string, RegExp, ...Edit[]]>([
    ['a task family that nothing runs', /not found .* task_family:shop-prod/, withoutProd],
    ['a tag that no resource is known to have', /team:red, which could not be checked/, cpu('{team:red}')],
    [
      'a service that exists only in another environment',
      /env:prod, which could not be checked for ECS Service staging\/shop/,
      withoutProd,
      cpu('{env:prod} by {servicename}', 'servicename:shop'),
    ],
    [
      'an environment that only looks similar',
      /could not be checked for ECS Service pre-prod/,
      withoutProd,
      ['staging', 'pre-prod'],
      cpu('{env:prod} by {servicename}', 'servicename:shop'),
    ],
  ])('leads to nothing for %s', async (_, reason, ...edits) => {
    expect(await collect(name, ...edits)).toMatchObject({ read: [], notExamined: expect.stringMatching(reason) });
  });
});

describe('the members of a group', () => {
  const name = 'cache-evicts-sessions';
  const memory = (query: string) =>
    monitor(`avg(last_5m):avg:aws.elasticache.database_memory_usage_percentage${query}`);
  const jobsJump = addSeries({
    namespace: 'AWS/ElastiCache',
    name: 'DatabaseMemoryUsagePercentage',
    dimensions: { CacheClusterId: 'jobs-001' },
    value: { before: 10, last15Minutes: 60 },
  });

  test.each<[string, string[], ...Edit[]]>([
    ['those over the threshold', ['sessions-001', 'sessions-002']],
    ['not one that moved more', ['sessions-001', 'sessions-002'], memory('{*} > 90'), jobsJump],
    ['those under a lower threshold', ['jobs-001'], memory('{*} < 70')],
    ['the one that moved, for a formula', ['jobs-001'], memory('{*} / 100 > 0.5'), jobsJump],
  ])('are %s', async (_, names, ...edits) => {
    expect((await collect(name, ...edits)).read).toEqual(names.map((item) => `ElastiCache CacheCluster ${item}`));
  });
});

describe('the signals that moved', () => {
  test.each([
    ['cache-evicts-sessions', 'sessions-001', ['DatabaseMemoryUsagePercentage?', 'Evictions']],
    ['one-vendor-error', 'vouchers', ['Errors?']],
    ['slow-queries-hold-the-database', 'maps', ['CPUUtilization', 'DiskQueueDepth', 'ReadIOPS']],
    ['database-behind-a-proxy', 'tiles-db', ['CPUUtilization', 'DatabaseConnections']],
    ['workers-stop-polling', 'jobs-worker', ['CPUUtilization']],
    ['tasks-run-out-of-memory', 'gallery', ['MemoryUtilization?']],
    ['tasks-run-out-of-memory', 'app/gallery/2767cc3ede7592a4', ['HTTPCode_ELB_502_Count', 'HTTPCode_ELB_5XX_Count']],
    ['lockouts-after-release', 'signin', ['Lockouts']],
    ['lockouts-after-release', 'targetgroup/signin/cc0256df40cbc924', []],
  ])('in %s, %s has %j', async (name, resource, signals) => {
    expect((await collect(name)).moved(resource)).toEqual(signals);
  });

  test("include the percentile that an alarm evaluates, and leave out another resource's metric", async () => {
    const { get } = await collect(
      'one-vendor-error',
      ['"MetricName":"Errors"', '"MetricName":"Duration"'],
      ['"Statistic":"Sum"', '"ExtendedStatistic":"p99"'],
      addSeries({
        namespace: 'AWS/Lambda',
        name: 'DeadLetterErrors',
        dimensions: { FunctionName: 'other' },
        value: { before: 0, last15Minutes: 9 },
      }),
    );
    expect(Object.keys(get('vouchers').metrics)).toContain('Duration (p99)');
    expect(Object.keys(get('vouchers').metrics)).not.toContain('DeadLetterErrors');
  });

  test('are none in metrics that only vary', async () => {
    const view = (await collect('slow-queries-hold-the-database')).get('maps');
    const times = view.metrics.CPUUtilization ?? [];
    const vary = (level: number, step: number) =>
      times.map(({ at }, index) => ({
        at,
        value: level * (1 + 0.3 * Math.sin(step * index ** 2)) + index * level * 0.001,
      }));
    const names = ['FreeableMemory', 'DatabaseConnections', 'ReadIOPS', 'WriteLatency', 'EBSIOBalancePercent'];
    const metrics = Object.fromEntries(names.map((item, index) => [item, vary(10 * (index + 1), index + 1)]));
    expect(listMovedSignals({ ...view, metrics })).toEqual([]);
  });
});

describe('links', () => {
  const proxy = 'tiles-proxy.proxy-abcdefghijkl.eu-west-1.rds.amazonaws.com';
  const functions = (variables: Record<string, string>) =>
    respond('GET /functions', {
      Functions: [{ FunctionName: 'tiles', Environment: { Variables: variables } }, { FunctionName: 'other' }],
    });
  const onDatabase = monitor('avg(last_5m):avg:aws.rds.cpuutilization{dbinstanceidentifier:tiles-db} > 80');
  const queueUrl = 'https://sqs.eu-west-1.amazonaws.com/111122223333/jobs"}]';

  test('lead through a proxy to its database', async () => {
    const { get, read } = await collect('database-behind-a-proxy');
    expect(read).toEqual([
      'ApiGateway RestApi tiles-api',
      'Lambda Function tiles',
      'RDS DBProxy tiles-proxy',
      'RDS DBInstance tiles-db',
    ]);
    expect(get('tiles-proxy').related).toEqual([{ kind: awsKinds.database, name: 'tiles-db' }]);
  });

  test.each<[string, ...Edit[]]>([['its URL'], ['its name', [queueUrl, 'jobs"}]']]])(
    'lead from a queue to the service that has %s',
    async (_, ...edits) => {
      const { get } = await collect('workers-stop-polling', ...edits);
      expect(get('jobs-worker').calls).toEqual([{ kind: awsKinds.queue, name: 'jobs' }]);
    },
  );

  test("do not lead from a queue to a service that has another account's queue of that name", async () => {
    const { read } = await collect('workers-stop-polling', [queueUrl, queueUrl.replace('1111', '9999')]);
    expect(read).toEqual(['SQS Queue jobs']);
  });

  test.each([
    [proxy, ['Lambda Function tiles', 'RDS DBProxy tiles-proxy']],
    ['tiles-db.otheraccount.eu-west-1.rds.amazonaws.com', []],
  ])('lead from a database to a function that calls %s: %j', async (PGHOST, clients) => {
    const { read } = await collect('database-behind-a-proxy', onDatabase, functions({ PGHOST }));
    expect(read).toEqual(['RDS DBInstance tiles-db', ...clients]);
  });

  test.each<[string, boolean, ...Edit[]]>([
    ['a setting and a log', false],
    ['only a log', true, [proxy, 'localhost']],
  ])('count for a model if %s names the proxy: %#', async (_, isFromLog, ...edits) => {
    const line = addLine('/aws/lambda/tiles', `ERROR connect ETIMEDOUT ${proxy}:5432`);
    const { aws, get } = await collect('database-behind-a-proxy', ...edits, line);
    expect(isKnownOnlyFromLog(aws, get('tiles-db').ref)).toBe(isFromLog);
    expect(isKnownOnlyFromLog(aws, get('tiles').ref)).toBe(false);
  });
});

describe('logs', () => {
  const counted = ['{"level":"warn","msg":"account locked after 5 wrong passwords"}'];

  test('have the lines that a filter counted apart from the errors', async () => {
    const { get } = await collect('lockouts-after-release', addLine('/ecs/signin-prod', 'ERROR mail bounced'));
    expect(messages(get('signin').countedLogs)).toEqual(counted);
    expect(messages(get('signin').logs)).toEqual(['ERROR mail bounced']);
  });

  test.each<[string, string, ...Edit[]]>([
    ['their writer no longer exists', '/aws/lambda/gone', ['/ecs/signin-prod', '/aws/lambda/gone']],
    [
      'they are older than the last minutes',
      'signin',
      ['"Period":60', '"Period":3600'],
      ({ account }) => {
        for (const line of account.operations.FilterLogEvents.events) line.timestamp -= 1_800_000;
      },
    ],
  ])('have the counted lines if %s', async (_, resource, ...edits) => {
    expect(messages((await collect('lockouts-after-release', ...edits)).get(resource).countedLogs)).toEqual(counted);
  });

  test.each([
    [
      'postgresql',
      "LOG:  duration: 9100.2 ms  execute <unnamed>: SELECT 1 FROM users WHERE name = 'Ada'",
      'LOG: duration: 9100.2 ms execute <unnamed>: SELECT ? FROM users WHERE name = ?',
    ],
    ['postgresql', 'LOG:  duration: 9100.2 ms  plan:\n{"Filter": "(name = Ada)"}', 'LOG: duration: 9100.2 ms plan:'],
    [
      'slowquery',
      '# User@Host: app[app]\n# Query_time: 41.5  Rows_examined: 900\nSET timestamp=1;\nSELECT id FROM users WHERE name = "Ada";',
      'Query_time: 41.5 Rows_examined: 900 SELECT id FROM users WHERE name = ?;',
    ],
  ])('have the slow statements in a %s log, without their literals: %#', async (log, line, masked) => {
    const { get } = await collect(
      'slow-queries-hold-the-database',
      ['postgresql', log],
      addLine(`/aws/rds/instance/maps/${log}`, line, 1),
    );
    expect(get('maps').logs[0]?.message.replace(/ +/g, ' ')).toBe(masked);
  });

  test('keep the innermost exception of a long stack trace', async () => {
    const frames = '\n\tat com.example.Vouchers.redeem(Vouchers.java:41)'.repeat(30);
    const line = addLine('/aws/lambda/vouchers', `ERROR Redeem failed${frames}\nCaused by: No space left${frames}`, 1);
    expect((await collect('one-vendor-error', line)).get('vouchers').logs[0]?.message).toContain('No space left');
  });

  test('keep an early error and the start of a flood, and say that they were cut', async () => {
    const flood = Array.from({ length: 500 }, (_, index) =>
      addLine('/aws/lambda/vouchers', `ERROR retry ${index} failed`, 190 - index / 3),
    );
    const { get, gaps, result } = await collect('one-vendor-error', ...flood);
    expect(messages(get('vouchers').logs)).toContainEqual(expect.stringContaining('status code 500'));
    expect(gaps).toMatch(/too many matching lines/);
    expect(result().observations?.map(formatObservation)[0]).toMatch(/retry .*at least \d{3} times since 07:57 UTC/);
  });
});

describe('a task that was killed for its memory', () => {
  const name = 'tasks-run-out-of-memory';

  test('is the finding if the alarm began then', async () => {
    const [finding] = (await collect(name)).findings();
    expect(finding).toMatchObject({ cause: { id: 'ecs.out-of-memory' }, object: { name: 'gallery' } });
    expect(messages(finding?.evidence).join()).toMatch(/07:57:00Z Task stopped.*07:36:00Z Task stopped/);
  });

  test.each<[string, Edit]>([
    ['ten minutes before the alarm began', ['1772351820', '1772351100']],
    ['long after the alarm began', ['"minutesAgo":[5,3]', '"minutesAgo":[14,0]']],
  ])('is no finding if that was %s', async (_, edit) => {
    expect((await collect(name, edit)).findings().map(({ cause }) => cause.id)).not.toContain('ecs.out-of-memory');
  });
});

describe('the result', () => {
  const worker = ['jobs-worker', 'mailer'] as [string, string];

  test.each<[report: string, title: RegExp, advice: RegExp, ...Edit[]]>([
    ['database-behind-a-proxy', /^tiles-db is saturated, since DatabaseConnections rose/, /concurrency of tiles/],
    ['slow-queries-hold-the-database', /^maps is saturated: CPUUtilization is at 99 %/, /Find the queries/],
  ])('of %s names the resource and what to do', async (name, title, advice, ...edits) => {
    const [finding] = (await collect(name, ...edits)).result().findings;
    expect(finding?.cause.title).toMatch(title);
    expect(finding?.actions[0]?.message).toMatch(advice);
  });

  test('of workers-stop-polling shows the idle consumer, whose redeployment is an option', async () => {
    const [finding] = (await collect('workers-stop-polling', worker)).result().findings;
    expect(messages(finding?.evidence)).toContainEqual(expect.stringMatching(/^CPUUtilization fell/));
    expect(finding?.actions.filter(({ executable, onRequest }) => executable || onRequest)).toMatchObject([
      { id: 'ecs.redeploy', target: { name: 'mailer' }, onRequest: true },
    ]);
  });

  test.each<[report: string, first: RegExp]>([
    ['one-vendor-error', /status code 500.*logged once at 07:57 UTC/],
    ['lockouts-after-release', /account locked.*logged 5 times/],
  ])('of %s has what was seen, and no finding', async (name, first) => {
    const { findings, observations = [] } = (await collect(name)).result();
    expect(findings).toEqual([]);
    expect(observations.map(formatObservation)[0]).toMatch(first);
  });

  test('does not blame a database that is busier than before, but far from its limit', async () => {
    const { get } = await collect('database-behind-a-proxy', ['"last15Minutes":100}', '"last15Minutes":45}']);
    const cpu = listMovedSignals(get('tiles-db')).find(({ name }) => name === 'CPUUtilization');
    expect(cpu).toMatchObject({ after: 45, isWorse: false });
  });

  test('leads with the evictions of a cache', async () => {
    const { observations = [] } = (await collect('cache-evicts-sessions')).result();
    expect(observations[0]).toMatchObject({ resource: { name: 'sessions-001' }, name: 'Evictions' });
  });
});

describe('the first screen of an incident that no change caused', () => {
  type Series = Report['account']['series'][number];
  const step = (before: number | null, during: number, minutes = 11): Series['value'] => ({
    before,
    during,
    minutesAgo: [minutes, 0],
  });
  const set = (namespace: string, name: string, dimensions: Series['dimensions'], value: Series['value']) =>
    addSeries({ namespace: `AWS/${namespace}`, name, dimensions, value });
  const without =
    (namespace: string): Edit =>
    ({ account }) => {
      account.series = account.series.filter((item) => item.namespace !== `AWS/${namespace}`);
    };
  const withoutLogs: Edit = ({ account }) => account.operations.FilterLogEvents.events.splice(0);
  const [site, writer] = ['burst-balance-runs-out', 'search-domain-blocks-writes'];
  const database = { DBInstanceIdentifier: 'site-db' };
  const balancer = { LoadBalancer: 'app/site/2767cc3ede7592a4' };
  const endpoint = 'search-gha-search-po2dvxh7kcaydsmjxy3lkw2v5a.eu-west-1.es.amazonaws.com';
  const calling = (value: string): Edit => [`"OPENSEARCH_ENDPOINT":"${endpoint}"`, `"TARGET":"${value}"`];
  const writerLog = (message: string, ...minutesAgo: number[]) =>
    minutesAgo.map((minutes) => addLine('/aws/lambda/opensearch-gha-jobs', message, 60 * minutes));
  const mount: Edit = ['"cpu":"512"', '"volumes":[{"efsVolumeConfiguration":{"fileSystemId":"fs-01"}}],"cpu":"512"'];
  const stream = 'arn:aws:kinesis:eu-west-1:111122223333:stream/clicks';
  const mapping = {
    FunctionArn: 'arn:aws:lambda:eu-west-1:111122223333:function:opensearch-gha-jobs',
    UUID: '1',
    EventSourceArn: stream,
  };

  test.each<[string, string, string, RegExp, ...Edit[]]>([
    [
      'a balance that drained',
      site,
      'site-db',
      /^site-db has no BurstBalance left.*\nBurstBalance fell from 85 % to 0 % between 06:2\d UTC and 07:51 UTC/,
    ],
    [
      'a balance that drained for longer than was read',
      site,
      'FileSystemId=fs-01',
      /^.* has no burst credits left/,
      without('RDS'),
      mount,
      set('EFS', 'BurstCreditBalance', { FileSystemId: 'fs-01' }, { from: 9e10, to: -4e9, minutes: 200 }),
    ],
    [
      'a percentage that was already high',
      site,
      'site-db',
      /^site-db is saturated: ACUUtilization is at 100 %/,
      without('RDS'),
      set('RDS', 'ACUUtilization', database, step(75, 100)),
    ],
    [
      'a surge of requests',
      site,
      'site',
      /needs more CPU.*RequestCount rose from 900\/min to 5600\/min/s,
      without('RDS'),
      set('ApplicationELB', 'RequestCount', balancer, step(900, 5600)),
      set('ECS', 'CPUUtilization', { ClusterName: 'prod', ServiceName: 'site' }, step(30, 99)),
      respond('ListTasks', { taskArns: ['1'] }),
      respond('DescribeTasks', {
        tasks: [1, 3, 5].map((minutes) => ({
          stoppedReason: 'Task failed ELB health checks',
          stoppedAt: alertedAt / 1000 - 60 * minutes,
        })),
      }),
    ],
    ['the failover of a cluster', 'writes-fail-after-a-failover', 'fleet-db-2', /failover to DB instance.*Error 1290/s],
    [
      'an event well before the failure',
      site,
      'site-db',
      /Reset master credentials \(at 07:20 UTC\)/,
      respond('DescribeEvents', {
        Events: { Event: [{ Date: '2026-03-01T07:20:00Z', Message: 'Reset master credentials' }] },
      }),
    ],
    [
      "the account's concurrency",
      'batch-takes-all-concurrency',
      'checkout',
      /batch-export\) rose from 3 to 880.*\n.*whole account\) rose from 125 to 1000/,
    ],
    [
      'a domain that a variable names',
      writer,
      'gha-search',
      /FreeStorageSpace fell from 1.074 GiB to 0 B.*cluster_block_exception/s,
    ],
    [
      'an index that is throttled',
      writer,
      'torchci-workflow-job',
      /is throttled\nWriteThrottleEvents \(GlobalSecondaryIndexName=by-status/,
      calling('torchci-workflow-job'),
      set(
        'DynamoDB',
        'WriteThrottleEvents',
        { TableName: 'torchci-workflow-job', GlobalSecondaryIndexName: 'by-status' },
        step(null, 700),
      ),
    ],
    [
      'a stream that throttles its producer',
      writer,
      'clicks',
      /is throttled\nWriteProvisionedThroughputExceeded/,
      calling('clicks'),
      respond('ListResources', { ResourceDescriptions: [{ Identifier: 'clicks' }] }),
      set('Kinesis', 'WriteProvisionedThroughputExceeded', { StreamName: 'clicks' }, step(0, 700)),
    ],
    [
      'an error of a function whose dependency is only slower',
      writer,
      'opensearch-gha-jobs',
      /^.*\nERROR response is too large/,
      without('ES'),
      withoutLogs,
      ...writerLog('ERROR response is too large', 1, 5, 9),
      set('ES', 'SearchLatency', { DomainName: 'gha-search', ClientId: '111122223333' }, step(18, 60)),
    ],
    [
      'a NAT gateway without ports',
      writer,
      'NatGatewayId=nat-01',
      /ErrorPortAllocation rose/,
      calling('on'),
      withoutLogs,
      ...writerLog('Error: connect ETIMEDOUT 203.0.113.9:443', 1, 9),
      set('NATGateway', 'ErrorPortAllocation', { NatGatewayId: 'nat-01' }, step(0, 900)),
    ],
    [
      'a consumer that began to fail an hour before the alert',
      writer,
      'opensearch-gha-jobs',
      /^.*\nERROR TypeError/,
      calling('on'),
      monitor('max(last_5m):max:aws.kinesis.get_records_iterator_age_milliseconds{streamname:clicks} > 3600000'),
      respond('ListResources', { ResourceDescriptions: [{ Identifier: 'clicks' }] }),
      respond('GET /event-source-mappings', { EventSourceMappings: [mapping] }),
      withoutLogs,
      ...writerLog('ERROR TypeError: userId is undefined', 1, 9, 40, 55, 74),
      set(
        'Kinesis',
        'GetRecords.IteratorAgeMilliseconds',
        { StreamName: 'clicks' },
        { from: 300, to: 4e6, minutes: 75 },
      ),
    ],
  ])('shows %s', async (_, report, resource, decisive, ...edits) => {
    const { findings, observations = [] } = (await collect(report, ...edits)).result();
    const { object, cause, evidence } = findings[0] ?? expect.unreachable();
    expect(object.name).toBe(resource);
    expect([cause.title, ...messages(evidence.slice(0, 3)), ...observations.map(formatObservation)].join('\n')).toMatch(
      decisive,
    );
  });

  test('does not blame a balance that is only lower, or a load that grows all morning', async () => {
    const { findings } = await collect(
      site,
      without('RDS'),
      set('RDS', 'BurstBalance', database, { from: 99, to: 40, minutes: 100 }),
      set('RDS', 'DatabaseConnections', database, { from: 20, to: 60, minutes: 180 }),
    );
    expect(findings()).toEqual([]);
  });
});
