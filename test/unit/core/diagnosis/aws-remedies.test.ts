// @module-tag slow

import { describe, expect, test } from 'vitest';
import { addSeries, type Edit, editReport, respond } from '../../../support/aws-report-edits.ts';
import { collectReport, type Report } from '../../../support/aws-reports.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

/** Returns the first screen of a report, with all advice of its findings, and the recommended fixes. */
async function show(name: string, ...edits: Edit[]) {
  const { record, alerts } = await collectReport(editReport(name, ...edits));
  const { text, fixes, result } = showFirstScreen(record, { alerts });
  const advice = result.findings.flatMap(({ actions }) => actions.map(({ message, reason }) => `${message} ${reason}`));
  return { text: [text, ...advice].join('\n'), fixes: fixes.join('\n') };
}

type Case = [name: string, report: string, decisive: RegExp, fix: RegExp, ...Edit[]];
async function expectRemedy(...[_, report, decisive, fix, ...edits]: Case) {
  const { text, fixes } = await show(report, ...edits);
  expect(text).toMatch(decisive);
  expect(fixes, text).toMatch(fix);
}
const noFix = /^$/;

type Series = Report['account']['series'][number];
const step = (before: number | null, during: number, from: number, to = 0): Series['value'] => ({
  before,
  during,
  minutesAgo: [from, to],
});
const setLevel =
  (name: string, value: Series['value'], resource?: string): Edit =>
  ({ account }) => {
    for (const series of account.series)
      if (series.name === name && (!resource || Object.values(series.dimensions).includes(resource)))
        series.value = value;
  };
/** Replaces the log with lines that were each written three times, by default in the last minutes. */
const setLog =
  (name: string, messages: string[], minutesAgo = 0): Edit =>
  ({ account }) => {
    account.operations.FilterLogEvents.events = messages.flatMap((message) =>
      [20, 80, 140].map((seconds) => ({
        group: `/aws/lambda/${name}`,
        message,
        timestamp: Date.parse(account.at) - 1000 * seconds - 60_000 * minutesAgo,
      })),
    );
  };

const feed = 'function-times-out-at-its-memory-limit';
const flood = 'flood-behind-a-vpc-link';
const outage = 'dead-letters-after-an-outage';
const purge = 'purge-job-throttles-a-table';
const throttles = 'throttles-become-dead-letters';
const hasMemoryLeft: Edit = ['Max Memory Used: 128', 'Max Memory Used: 71'];

describe('a limit that is reached', () => {
  const jsonReport = JSON.stringify({
    type: 'platform.report',
    record: { metrics: { durationMs: 60000, memorySizeMB: 1024, maxMemoryUsedMB: 1019 }, status: 'timeout' },
  });
  const index = { TableName: 'visits', GlobalSecondaryIndexName: 'by-day' };
  const backlog: Edit[] = [
    ['"Value":"webhook-events-dlq"', '"Value":"webhook-events"'],
    ['"QueueName":"webhook-events-dlq"}}', '"QueueName":"webhook-events"}}'],
    ['"ApproximateNumberOfMessages":"0"', '"ApproximateNumberOfMessages":"9000"'],
    ['"ApproximateNumberOfMessagesNotVisible":"0","Redrive', '"ApproximateNumberOfMessagesNotVisible":"50","Redrive'],
    ['"BatchSize":10', '"BatchSize":10,"ScalingConfig":{"MaximumConcurrency":5}'],
    setLog('webhook-handler', []),
    setLevel('Errors', 0),
    setLevel('Invocations', step(280, 350, 20)),
    setLevel('ConcurrentExecutions', step(4, 5, 20)),
    setLevel('NumberOfMessagesSent', step(280, 800, 20), 'webhook-events'),
    setLevel('NumberOfMessagesReceived', step(280, 350, 20), 'webhook-events'),
    setLevel('NumberOfMessagesDeleted', step(280, 350, 20), 'webhook-events'),
    setLevel('ApproximateAgeOfOldestMessage', { from: 0, to: 700, minutes: 20 }, 'webhook-events'),
    setLevel('ApproximateNumberOfMessagesVisible', { from: 0, to: 9000, minutes: 20 }, 'webhook-events'),
  ];
  const stillThrottled = [setLevel('Throttles', step(0, 40, 10)), setLevel('ConcurrentExecutions', step(2, 10, 10))];

  test.each<Case>([
    ['the memory of a function that times out', feed, /^(?!.*latency of what).*128 of 128 MB/s, /memorySize.* to 256$/],
    [
      'the memory in a JSON log',
      feed,
      /1019 of 1024 MB/,
      /memorySize.* to 2048$/,
      ['"MemorySize":128', '"MemorySize":1024'],
      setLog('feed-builder', [jsonReport]),
    ],
    [
      'the memory of a function that is killed',
      feed,
      /OutOfMemory/,
      /memorySize.* to 256$/,
      ['Status: timeout', 'Status: error\\tError Type: Runtime.OutOfMemory'],
      setLevel('Duration', 9000),
    ],
    ['the most memory that Lambda allows', feed, /Lambda allows no higher/, noFix, ['128', '10240']],
    [
      'the timeout of work that has grown',
      feed,
      /timeout of 60 s/,
      /timeout.* to 120$/,
      hasMemoryLeft,
      setLevel('Duration', step(56_000, 60_000, 14)),
    ],
    [
      'the storage of a function',
      feed,
      /no space left/,
      /ephemeralStorage.* to 1024$/,
      ['"MemorySize":128', '"MemorySize":128,"EphemeralStorage":{"Size":512}'],
      setLevel('Duration', 9000),
      setLog('feed-builder', ["ERROR Invoke Error ENOSPC: no space left on device, write '/var/work/feed.xml'"]),
    ],
    ['the reserved concurrency', throttles, /reserved concurrency/, /reservedConcurrency.* to 20$/, ...stillThrottled],
    ['the concurrency of an event source', outage, /maximum concurrency/, /maximumConcurrency.* to 10$/, ...backlog],
    ['the capacity of a table', purge, /read capacity of 25.*nightly-purge/s, /readCapacity.* to 50$/],
    [
      'the capacity of an index',
      purge,
      /write capacity \(by-day\) of 5/,
      /writeCapacity.* to 10$/,
      [
        '"GlobalSecondaryIndexes":[]',
        '"GlobalSecondaryIndexes":[{"IndexName":"by-day","ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5}}]',
      ],
      setLevel('ConsumedReadCapacityUnits', 150),
      ['ReadThrottleEvents', 'WriteThrottleEvents'],
      addSeries({
        namespace: 'AWS/DynamoDB',
        name: 'ConsumedWriteCapacityUnits',
        dimensions: index,
        value: step(60, 300, 12),
      }),
    ],
  ])('is raised: %s', expectRemedy);

  test.each<Case>([
    [
      'calls that hang',
      feed,
      /71 of 128 MB.*latency of what/s,
      noFix,
      hasMemoryLeft,
      setLevel('Duration', step(400, 60_000, 14)),
    ],
    [
      'a full memory while a dependency fails',
      feed,
      /feeds\.example\.net/,
      noFix,
      setLog('feed-builder', [
        'ERROR Invoke Error connect ETIMEDOUT feeds.example.net:443',
        'REPORT RequestId: 1\tDuration: 60061.20 ms\tMemory Size: 128 MB\tMax Memory Used: 128 MB\tStatus: timeout',
      ]),
    ],
    [
      'a concurrency that slow calls use up',
      throttles,
      /reserved concurrency/,
      noFix,
      ...stillThrottled,
      setLevel('Duration', step(300, 9000, 10)),
    ],
    ['a hot key', purge, /throttle/, noFix, setLevel('ConsumedReadCapacityUnits', 150)],
  ])('is not raised for %s', expectRemedy);
});

describe('a request through a private integration', () => {
  const arn = (resource: string) => `arn:aws:elasticloadbalancing:eu-west-1:111122223333:${resource}`;
  const registry = 'arn:aws:servicediscovery:eu-west-1:111122223333:service/srv-0123456789abcdef';
  const toHttpApi = (IntegrationUri: string): Edit[] => [
    ['ApiName', 'ApiId'],
    ['catalogue-api', 'a1b2c3'],
    ['5XXError', '5xx'],
    respond('GET /v2/apis', { items: [{ apiId: 'a1b2c3' }] }),
    respond('GET /v2/apis/a1b2c3/integrations', {
      items: [{ connectionType: 'VPC_LINK', connectionId: 'k4x9ab', integrationUri: IntegrationUri }],
    }),
  ];
  const decisive = /search-api.*CPU.*12 times its usual requests.*block/s;
  const scale = /^ecs\.scale: .*search-api from 3 to 5 tasks$/;

  test.each<Case>([
    ['a Network Load Balancer', flood, decisive, scale],
    [
      'a link that a stage variable names',
      flood,
      decisive,
      scale,
      ['"connectionId":"k4x9ab"', '"connectionId":"${stageVariables.link}"'],
    ],
    [
      'the listener of an Application Load Balancer',
      flood,
      decisive,
      scale,
      ['net/catalogue', 'app/catalogue'],
      ['AWS/NetworkELB', 'AWS/ApplicationELB'],
      ...toHttpApi(arn('listener/app/catalogue/a6f272c8e389bd8d/0467ef3c8400ae65')),
    ],
    [
      'Cloud Map',
      flood,
      decisive,
      scale,
      [
        `"loadBalancers":[{"targetGroupArn":"${arn('targetgroup/search-api/4624258e54fa32f4')}"}]`,
        `"serviceRegistries":[{"registryArn":"${registry}"}]`,
      ],
      ...toHttpApi(registry),
    ],
  ])('is followed through %s', expectRemedy);
});

describe('dead letters', () => {
  const redrive = /^sqs\.redrive: .*webhook-events-dlq$/;
  const shift = (minutesAgo: string): Edit => ['"minutesAgo":[65,10]', `"minutesAgo":${minutesAgo}`];
  const unavailable = 'ERROR GET https://appointments.example.net/appointments failed: 503 Service Unavailable';

  test.each<Case>([
    ['an outage', outage, /503 Service Unavailable/, redrive],
    [
      'an outage that ended 35 minutes ago',
      outage,
      /503 Service Unavailable/,
      redrive,
      shift('[90,35]'),
      setLog('webhook-handler', [unavailable], 35),
    ],
    [
      'an outage that few messages met',
      outage,
      /503 Service Unavailable/,
      redrive,
      ['"during":246', '"during":276'],
      ['"during":348', '"during":292'],
    ],
    ['an outage that all messages met', outage, /503 Service Unavailable/, redrive, ['"during":246', '"during":0']],
  ])('are redriven after %s', expectRemedy);

  test.each<Case>([
    ['the outage goes on', outage, /503/, noFix, shift('[65,0]'), setLog('webhook-handler', [unavailable])],
    [
      'the consumer cannot read them',
      outage,
      /TypeError/,
      noFix,
      setLog('webhook-handler', ["ERROR TypeError: Cannot read properties of undefined (reading 'id')"], 10),
    ],
  ])('are not redriven if %s', expectRemedy);
});

describe('a remedy that Mendgate never writes', () => {
  const denial =
    'ERROR AccessDenied: User: arn:aws:sts::111122223333:assumed-role/feed-role/feed-builder is not authorized to perform: s3:GetObject on resource: "arn:aws:s3:::feeds/all.xml"';
  const logs = (line: string) => [setLevel('Duration', 900), setLog('feed-builder', [line])];

  test.each<Case>([
    [
      'a missing permission',
      feed,
      /Allow s3:GetObject on arn:aws:s3:::feeds\/all\.xml for role feed-role, in an identity-based policy/,
      noFix,
      ...logs(`${denial} because no identity-based policy allows the s3:GetObject action`),
    ],
    [
      'an explicit deny',
      feed,
      /Remove the deny of s3:GetObject .* from a service control policy/,
      noFix,
      ...logs(`${denial} with an explicit deny in a service control policy`),
    ],
    [
      'a database that drops connections',
      'database-behind-a-proxy',
      /security group sg-0db of tiles-db admits sg-0fn on port 5432/,
      noFix,
      ['tiles-proxy.proxy-abcdefghijkl', 'tiles-db.abcdefghijkl'],
      ['"Engine"', '"VpcSecurityGroups":{"VpcSecurityGroupMembership":{"VpcSecurityGroupId":"sg-0db"}},"Engine"'],
      ['"MemorySize"', '"VpcConfig":{"SecurityGroupIds":["sg-0fn"]},"MemorySize"'],
      ({ account }) => {
        account.series = account.series.filter(({ namespace }) => namespace !== 'AWS/RDS');
      },
      setLog('tiles', ['ERROR connect ETIMEDOUT tiles-db.abcdefghijkl.eu-west-1.rds.amazonaws.com:5432']),
    ],
  ])('is named for %s', expectRemedy);
});
