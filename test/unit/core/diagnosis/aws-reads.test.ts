// @module-tag slow

import { describe, expect, test } from 'vitest';
import { isAtLimit } from '../../../../src/contracts/diagnosis/observation.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { formatObservation } from '../../../../src/views/diagnosis/observation.ts';
import { addSeries, type Edit, editReport, respond } from '../../../support/aws-report-edits.ts';
import { collectReport, type Report } from '../../../support/aws-reports.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

type Series = Report['account']['series'][number];

async function investigate(name: string, ...edits: Edit[]) {
  const { record, alerts } = await collectReport(editReport(name, ...edits));
  const { text, fixes, result } = showFirstScreen(record, { alerts });
  const { findings, observations = [] } = result;
  return { record, observations, source: findings[0]?.object.name, screen: text, fixes };
}

const step = (before: number | null, during: number | null, from = 11, to = 0): Series['value'] => ({
  before,
  during,
  minutesAgo: [from, to],
});
const setMetric = (service: string, dimensions: Series['dimensions']) => (name: string, value: Series['value']) =>
  addSeries({ namespace: `AWS/${service}`, name, dimensions, value });
const monitor =
  (query: string): Edit =>
  (report) => {
    report.payload = { title: '[Triggered] Monitor', date: `${Date.parse(report.account.at)}`, alert_query: query };
  };

describe('use and its limit', () => {
  const purge = 'purge-job-throttles-a-table';
  const onTable = setMetric('DynamoDB', { TableName: 'visits' });
  const onIndex = setMetric('DynamoDB', { TableName: 'visits', GlobalSecondaryIndexName: 'by-day' });
  const table = (fields: object) =>
    respond('DescribeTable', {
      Table: { TableArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/visits', TableStatus: 'ACTIVE', ...fields },
    });
  const failingClient = [
    monitor('sum(last_5m):sum:aws.lambda.errors{functionname:visits-api} > 5'),
    setMetric('Lambda', { FunctionName: 'visits-api' })('Errors', step(0, 40)),
  ];

  test.each<[string, RegExp, ...Edit[]]>([
    ['a job that scans it', /rose from 2.5\/s to 25\/s at 07:49 UTC, 100 % of the provisioned read capacity of 25\/s/],
    [
      'reads that were always near the limit',
      /is 24\/s.*96 % of the provisioned read capacity of 25\/s/,
      onTable('ConsumedReadCapacityUnits', 1440),
    ],
    [
      'the maximum of an on-demand table',
      /100 % of the maximum read throughput of 25\/s/,
      table({
        BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
        OnDemandThroughput: { MaxReadRequestUnits: 25 },
      }),
    ],
    [
      'an index that makes a client fail',
      /100 % of the provisioned write capacity \(by-day\) of 5\/s/,
      ...failingClient,
      table({
        ProvisionedThroughput: { ReadCapacityUnits: 100, WriteCapacityUnits: 100 },
        GlobalSecondaryIndexes: [{ IndexName: 'by-day', ProvisionedThroughput: { WriteCapacityUnits: 5 } }],
      }),
      onTable('ReadThrottleEvents', 0),
      onTable('ConsumedWriteCapacityUnits', step(100, 300)),
      onIndex('ConsumedWriteCapacityUnits', step(100, 300)),
      onIndex('WriteThrottleEvents', step(null, 80)),
    ],
  ])('explain a table that is throttled by %s', async (_, decisive, ...edits) => {
    const { screen, fixes } = await investigate(purge, ...edits);
    expect(screen).toMatch(/visits has reached the /);
    expect(screen).toMatch(decisive);
    expect(fixes).toEqual([expect.stringMatching(/^aws\.set/)]);
  });

  test.each<[string, ...Edit[]]>([
    ['far below its capacity'],
    ['on reads while only its writes are near their limit', onTable('ConsumedWriteCapacityUnits', 1440)],
  ])('do not explain a table that is throttled %s', async (_, ...edits) => {
    const reads = onTable('ConsumedReadCapacityUnits', step(150, 450));
    const { screen, observations } = await investigate(purge, ...failingClient, reads, ...edits);
    expect(screen).toMatch(/visits is throttled.*30 % of the provisioned read capacity/s);
    expect(screen).not.toMatch(/Ask the owner|Raise the/);
    expect(observations.filter(isAtLimit)).toEqual([]);
  });

  test.each<[string, ...Edit[]]>([
    ['far from it'],
    ['near it', setMetric('Lambda', { FunctionName: 'auditor' })('ConcurrentExecutions', step(8, 10, 10, 7))],
  ])('show a past burst up to the reserved concurrency of a function that is usually %s', async (_, ...edits) => {
    const { screen } = await investigate('throttles-become-dead-letters', ...edits);
    expect(screen).toContain('to 10 at 07:51 UTC, 100 % of the reserved concurrency of 10 (until 07:54 UTC)');
  });
});

test.each<[string, Series['value'], RegExp]>([
  ['FreeableMemory', step(7934e6, 2071e6), /fell from 7.389 GiB to 1.929 GiB at 07:50 UTC/],
  ['SwapUsage', step(2 ** 20, 2 ** 29), /rose from 1 MiB to 512 MiB/],
  ['WriteLatency', step(0.002, 0.4), /rose from 0.002 s to 0.4 s/],
  ['NetworkTransmitThroughput', step(2048, 2 ** 26), /rose from 2 KiB\/s to 64 MiB\/s/],
])('%s of a database is shown with its unit', async (name, value, expected) => {
  const { screen } = await investigate(
    'slow-queries-hold-the-database',
    ({ account }) => account.series.splice(0),
    setMetric('RDS', { DBInstanceIdentifier: 'maps' })(name, value),
  );
  expect(screen).toMatch(expected);
});

test.each([
  ['07:52', /to 99 % at 07:\d\d UTC \(no data after 07:52 UTC\)$/, false],
  ['07:58', /to 99 % at 07:\d\d UTC$/, true],
])('a series that ends at %s is current only if CloudWatch can be that late', async (end, expected, isCurrent) => {
  const { record, alerts } = await collectReport('slow-queries-hold-the-database');
  const { metrics } = record.aws?.resources[0] ?? expect.unreachable();
  metrics.CPUUtilization = metrics.CPUUtilization?.filter(({ at }) => at.slice(11, 16) <= end) ?? [];
  const { findings, observations = [] } = diagnose(record, { alerts });
  expect(observations.map(formatObservation)).toContainEqual(expect.stringMatching(expected));
  expect(findings.some(({ cause }) => cause.title.includes('is at 99 %'))).toBe(isCurrent);
});

describe('a failed execution', () => {
  const report = 'state-output-too-large';
  const data = '{"customer":"Ada Lovelace"}';
  const entered = (name: string, type = 'Task') => ({
    type: `${type}StateEntered`,
    stateEnteredEventDetails: { name, input: data },
  });
  const exited = (name: string) => ({ type: 'TaskStateExited', stateExitedEventDetails: { name, output: data } });
  const taskFailed = (error: string) => ({ type: 'TaskFailed', taskFailedEventDetails: { error } });
  const failed = (error?: string, cause?: string) => ({
    type: 'ExecutionFailed',
    executionFailedEventDetails: { error, cause },
  });
  const history = (...events: object[]) =>
    respond('GetExecutionHistory', {
      events: events.map((event, index) => ({ id: index + 1, previousEventId: index, ...event })).reverse(),
    });

  test.each<[string, RegExp, ...Edit[]]>([
    ['an output that is too large', /States.DataLimitExceeded: The state\/task 'Parse'/],
    [
      'a cause that quotes the input',
      /in state Write: States.Runtime: The JSONPath '\$.rows\[0\]' could not be found in the input/,
      history(
        entered('Write'),
        failed('States.Runtime', `The JSONPath '$.rows[0]' could not be found in the input '${data}'`),
      ),
    ],
    [
      'a cause that describes a whole task',
      /in state Load: States.TaskFailed: Essential container in task exited/,
      history(
        entered('Load'),
        failed(
          'States.TaskFailed',
          JSON.stringify({ Overrides: data, StoppedReason: 'Essential container in task exited' }),
        ),
      ),
    ],
    [
      'a password in the error of one branch',
      /in state Write: LoginError: no access to postgres:/,
      history(entered('Write'), entered('Notify'), {
        ...failed('LoginError', '{"errorMessage":"no access to postgres://app:Zq81xLw0pTv4@db/usage"}'),
        previousEventId: 1,
      }),
    ],
    ...(
      [
        ['a value of JSONata', /cast value to a number/, 'D3030: Unable to cast value to a number: "Lovelace"'],
        ['an operand of JSONata', /must evaluate to a string/, 'T1003: Key must evaluate to a string; got "Lovelace"'],
        ['XML', /Bad request/, 'Bad request: <p><name>Lovelace</name></p>'],
        ['an array', /Bad row/, 'Bad row [500, "Lovelace"]'],
        ['a status in brackets', /\[500\] List<Row> is locked/, '{"errorMessage":"[500] List<Row> is locked"}'],
        ['a rejected value', /'tableName' failed/, "Value 'O'Lovelace' at 'tableName' failed to satisfy constraint"],
        [
          'a container',
          /exited: OutOfMemory/,
          '{"Containers":[{"Name":"Lovelace"},{"Reason":"OutOfMemory"}],"StoppedReason":"exited"}',
        ],
      ] as const
    ).map(([name, shown, cause]): [string, RegExp, Edit] => [
      name,
      shown,
      history(entered('Write'), failed('Error', cause)),
    ]),
    [
      'an error that was caught',
      /in state GiveUp, after an error in state Write: S3.NoSuchKey/,
      history(entered('Write'), taskFailed('S3.NoSuchKey'), exited('Write'), entered('GiveUp', 'Fail'), failed()),
    ],
    [
      'a timeout',
      /timed out in state Write/,
      ['"FAILED"', '"TIMED_OUT"'],
      history(entered('Parse'), exited('Parse'), entered('Write'), { type: 'ExecutionTimedOut', previousEventId: 0 }),
    ],
  ])('shows its error and state, and no data, for %s', async (_, decisive, ...edits) => {
    const { screen, fixes, record } = await investigate(report, ...edits);
    expect(screen).toMatch(decisive);
    expect(JSON.stringify(record)).not.toMatch(/Lovelace|Zq81xLw0pTv4|run-88/);
    expect(fixes).toEqual([]);
  });

  test('is not shown if it ended the day before', async () => {
    expect((await investigate(report, ['1772351965', '1772251965'])).screen).not.toContain('DataLimitExceeded');
  });

  test('does not hide the function that fails', async () => {
    const { source } = await investigate(
      report,
      history(entered('Write'), failed('TypeError', '{"errorMessage":"rows is undefined"}')),
      setMetric('Lambda', { FunctionName: 'usage-write' })('Errors', step(0, 1, 12)),
    );
    expect(source).toBe('usage-write');
  });
});

describe('the authorizer of an API', () => {
  const report = 'authorizer-fails-after-a-release';
  const toArn = (name: string) => `arn:aws:lambda:eu-west-1:111122223333:function:${name}`;
  const onAuthorizer = setMetric('Lambda', { FunctionName: 'token-check' });
  const withoutErrors: Edit[] = [
    onAuthorizer('Errors', 0),
    respond('FilterLogEvents', { events: [] }),
    respond('LookupEvents', {}),
    ['2026-03-01T07:49', '2026-02-01T07:49'],
  ];
  const routes = Array.from({ length: 30 }, (_, index) => toArn(`route-${index}`));

  test.each<[string, RegExp, ...Edit[]]>([
    ['a release breaks it', /NoClassDefFoundError/],
    ['it is throttled', /is throttled/, ...withoutErrors, onAuthorizer('Throttles', step(0, 100))],
    ['the API has more functions than are read', /NoClassDefFoundError/, ['profile/invocations', `profile ${routes}`]],
    [
      'it belongs to an HTTP API',
      /NoClassDefFoundError/,
      ['ApiName', 'ApiId'],
      ['5XXError', '5xx'],
      respond('GET /v2/apis/accounts-api/integrations', { items: [{ integrationUri: toArn('profile') }] }),
      respond('GET /v2/apis/accounts-api/authorizers', { items: [{ authorizerUri: toArn('token-check') }] }),
    ],
  ])('is the source if %s', async (_, decisive, ...edits) => {
    expect(await investigate(report, ...edits)).toMatchObject({
      source: 'token-check',
      screen: expect.stringMatching(decisive),
      fixes: [],
    });
  });

  test.each<[string, ...Edit[]]>([
    ['it works', ...withoutErrors],
    ['no method uses it', ['"authorizerId":"a1b2c3"', '"authorizerId":"other"']],
  ])('is not the source if %s', async (_, ...edits) => {
    const failing = setMetric('Lambda', { FunctionName: 'profile' })('Errors', step(0, 100));
    expect((await investigate(report, failing, ...edits)).source).toBe('profile');
  });
});
