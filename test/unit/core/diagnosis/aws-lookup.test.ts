import { expect, test } from 'vitest';
import type { AlertSource } from '../../../../src/contracts/alerts/alert.ts';
import type { AwsMetric } from '../../../../src/contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { validateDelivery } from '../../../../src/core/alerts/parse-delivery.ts';
import { collectAwsState } from '../../../../src/core/diagnosis/aws/collect.ts';
import type { Aws, AwsAccount } from '../../../../src/core/platform/ports/aws.ts';
import { formatAwsRef } from '../../../../src/views/aws/resources.ts';

const at = '2026-03-01T08:00:00.000Z';
const location = { account: '111122223333', region: 'eu-west-1' };
const refs: Record<string, AwsRef[]> = {
  'eu-west-1': [
    ...['Resize', 'mailer', 'orders'].map((name) => ({ kind: awsKinds.function, name })),
    ...['prod/web', 'prod/worker', 'test/worker'].map((path) => {
      const [namespace, name = ''] = path.split('/');
      return { kind: awsKinds.service, namespace, name };
    }),
    ...['in', 'out'].map((name) => ({ kind: awsKinds.queue, name })),
  ],
  'us-east-1': [{ kind: awsKinds.function, name: 'mailer' }],
};
const metric = (namespace: string, name: string, dimensions = {}): AwsMetric => ({ namespace, name, dimensions });
const series = [
  ...['Resize', 'mailer'].map((FunctionName) => metric('AWS/Lambda', 'Errors', { FunctionName })),
  metric('AWS/Firehose', 'IncomingRecords', { DeliveryStreamName: 'orders' }),
  metric('AWS/Firehose', 'IncomingRecords', { DeliveryStreamName: 'orders', ShardId: '1' }),
];
const filters: Record<string, string> = {
  Lambda: '/aws/lambda/orders',
  Ecs: '/ecs/prod/web',
  Pods: '/aws/containerinsights/prod/application',
};
const podLine = { log: 'failed', kubernetes: { namespace_name: 'shop', pod_name: 'cart-7d9f8c6b5d-x2x4z' } };

/** `mailer` has many errors at all times. Those of `Resize` are fewer, but new. */
function openAccount(region: string) {
  const has = (ref: AwsRef) => refs[region]?.map(formatAwsRef).includes(formatAwsRef(ref));
  const account: Partial<AwsAccount> = {
    id: location.account,
    list: async (kind) => ({ refs: refs[region]?.filter((ref) => ref.kind === kind) ?? [], isPartial: false }),
    describe: async (ref) => {
      const logSources = [{ group: `/ecs/${ref.namespace}/${ref.name}` }];
      return has(ref)
        ? { state: { kind: 'Other', arn: '' }, events: [], related: [], gaps: [], logSources }
        : undefined;
    },
    readAlarm: async () => undefined,
    listMetrics: async ({ namespace }) =>
      series.filter((item) => region === location.region && item.namespace === namespace),
    listMetricFilters: async ({ name }) => (filters[name] ? [{ group: filters[name], pattern: 'failed' }] : []),
    searchLogs: async ({ pattern }) => ({
      events: pattern ? [{ at, message: JSON.stringify(podLine) }] : [],
      isPartial: false,
    }),
    listWorkloads: async (kind) => ({
      workloads: (refs[region] ?? [])
        .filter((ref) => ref.kind === kind)
        .map((ref) => ({
          ref,
          targetGroups: [],
          values: [],
          tags: [],
          logSources: [{ group: `/ecs/${ref.namespace}/${ref.name}` }],
        })),
      isPartial: false,
    }),
    readMetrics: async (queries) =>
      queries.map(({ dimensions }) =>
        [60, 50, 5, 1].map((minutes) => ({
          at: addSeconds(at, -60 * minutes),
          value: dimensions.FunctionName === 'mailer' ? 500 : minutes < 10 ? 40 : 0,
        })),
      ),
  };
  return account as AwsAccount;
}
const aws: Aws = { actions: [], regions: Object.keys(refs), open: async ({ region = '' }) => openAccount(region) };

async function collect(source: AlertSource, payload: object) {
  const bytes = new TextEncoder().encode(JSON.stringify(payload));
  const { alerts } = validateDelivery({ source, bytes, contentType: 'application/json' });
  const resource = alerts[0]?.resource ?? { kind: 'AWS::CloudWatch::Alarm', name: 'alarm', ...location };
  const record = await collectAwsState(aws, { resource, at, session: 'test', alerts });
  return {
    ...record.aws,
    notExamined: record.notExamined,
    read: record.aws?.resources.map(({ ref }) => formatAwsRef(ref)),
  };
}
const sendMonitor = (query: string, alert_scope = '') =>
  collect('datadog', { title: '[Triggered] Monitor', alert_scope, alert_query: `sum(last_5m):sum:${query} > 1000` });
const sendAlarm = (...metrics: AwsMetric[]) =>
  collect('cloudwatch', {
    ...location,
    source: 'aws.cloudwatch',
    'detail-type': 'CloudWatch Alarm State Change',
    detail: {
      alarmName: 'alarm',
      state: { value: 'ALARM' },
      configuration: { metrics: metrics.map((item) => ({ metricStat: { metric: item } })) },
    },
  });

test.each([
  ['aws.lambda.errors{*}', 'functionname:resize', 'Lambda Function Resize', /account or Region/],
  [
    'aws.lambda.errors{functionname:resize,!env:test}',
    'aws_account:111122223333,region:eu-west-1',
    'Lambda Function Resize',
    /^$/,
  ],
  [
    'aws.ecs.service.cpuutilization{servicename:web}',
    'aws_account:111122223333,region:eu-west-1',
    'ECS Service prod/web',
    /full name/,
  ],
  ['aws.lambda.errors{functionname:orders OR functionname:resize}', '', 'Lambda Function Resize', /Only one/],
])('a monitor on %s with the group "%s" is about %s', async (query, scope, label, assumption) => {
  const result = await sendMonitor(query, scope);
  expect(result).toMatchObject({ read: [label], subject: location });
  expect(result.assumption ?? '').toMatch(assumption);
});

test.each([
  ['aws.lambda.errors{functionname:mailer}', /mailer in eu-west-1, .* mailer in us-east-1/],
  ['aws.ecs.service.cpuutilization{servicename:worker}', /prod\/worker .* test\/worker .* clustername/],
  ['aws.lambda.errors{functionname:gone}', /was not found in account 111122223333 \(eu-west-1, us-east-1\)/],
])('a monitor on %s reads nothing, and says why', async (query, reason) => {
  expect(await sendMonitor(query)).toMatchObject({ read: [], notExamined: expect.stringMatching(reason) });
});

test.each<[string, AwsMetric[], string[], boolean]>([
  [
    'metric math',
    ['in', 'out'].map((QueueName) => metric('AWS/SQS', 'Sent', { QueueName })),
    ['SQS Queue in', 'SQS Queue out'],
    false,
  ],
  ['all functions', [metric('AWS/Lambda', 'Errors')], ['Lambda Function Resize'], true],
  ["a function's log", [metric('Logs', 'Lambda')], ['Lambda Function orders'], false],
  ["a service's log", [metric('Logs', 'Ecs')], ['ECS Service prod/web'], false],
  [
    'its own metric',
    [metric('Shop/orders', 'Refused')],
    ['Lambda Function orders', 'CloudWatch Metrics Shop/orders/all'],
    true,
  ],
])('an alarm on %s is followed', async (_, metrics, labels, isAssumed) => {
  const { read, assumption } = await sendAlarm(...metrics);
  expect([read?.toSorted(), assumption !== undefined]).toEqual([labels.toSorted(), isAssumed]);
});

test('a delivery stream is known by its metrics, and is not taken for the function of the same name', async () => {
  const { resources } = await sendAlarm(metric('AWS/Firehose', 'Throttled', { DeliveryStreamName: 'orders' }));
  expect(resources?.map(({ ref, metrics }) => [ref.name, ...Object.keys(metrics)])).toEqual([
    ['DeliveryStreamName=orders', 'Throttled', 'IncomingRecords'],
  ]);
});

test('a log metric of Container Insights leads to its lines and their workload', async () => {
  expect((await sendAlarm(metric('Logs', 'Pods'))).resources).toMatchObject([
    {
      logs: [],
      countedLogs: [{ message: 'failed' }],
      writer: { cluster: 'prod', object: { namespace: 'shop', name: 'cart' } },
    },
  ]);
});
