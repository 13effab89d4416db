// A storm of CloudWatch alarms on the real steps, state machines and AWS SDK. The clock and the account are simulated, and
// several instances of the adapter share the store, as functions do on AWS.
import { vi } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { identifyApi } from '../../../src/adapters/aws-resources/pacing.ts';
import { requestHandler } from '../../../src/adapters/aws-resources/session.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { AwsActionId } from '../../../src/contracts/aws/changes.ts';
import { type Instant, secondsBetween, toMillis } from '../../../src/contracts/common/time.ts';
import { backlogLabel } from '../../../src/core/evidence/history/aws/record-region.ts';
import { getAwsHistory } from '../../../src/core/evidence/history/list-changes.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { createQuotaLimiter } from '../../../src/core/platform/quotas/limiter.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import type { ApiRequest } from '../../support/api-rates.ts';
import { account, type FakeAccount, region, startFakeAws } from '../../support/fakes/fake-aws.ts';
import { startTestServer } from '../../support/server/http.ts';
import { listPendingApprovals } from '../../support/server/pending-approvals.ts';
import { tenant, webhookSecret } from '../../support/server/test-server.ts';
import { createVirtualTime } from '../../support/virtual-time.ts';
import { createMeter, meterPorts } from './quotas.ts';
import { createJobCounter, listIncidents } from './storm.ts';

export interface AlarmStorm {
  /** Each is about another resource. Three in four are functions with a bad release, and the others are queues. */
  alarms: number;
  /** The alarms arrive evenly over this time. */
  seconds: number;
  /** Without it, the adapters send their requests at once. */
  hasLimiter?: boolean;
  /** If set, every plan is approved at once, and the simulation lasts this long. */
  fixSeconds?: number;
}

const instances = 8;
const responseSeconds = 0.05;
const maxSeconds = 3600;

const isQueue = (index: number) => index % 4 === 3;
const getName = (index: number) => `${isQueue(index) ? 'queue' : 'function'}-${index}`;
const toQueueUrl = (name: unknown) => `https://sqs.${region}.amazonaws.com/${account}/${name}`;

/** Every function fails from `state.releasedAt`, when it gets an invalid URL, and every queue then begins to fill. */
function createAccount(alarms: number, state: { releasedAt?: Instant }, now: () => Instant): FakeAccount {
  const names = Array.from({ length: alarms }, (_, index) => getName(index));
  const functions = names.filter((_, index) => !isQueue(index));
  const fixes = new Map<string | undefined, Instant>();
  const describe = (FunctionName: string) => ({
    FunctionName,
    FunctionArn: `arn:aws:lambda:${region}:${account}:function:${FunctionName}`,
    MemorySize: 128,
    Timeout: 30,
    RevisionId: fixes.get(FunctionName) ?? state.releasedAt ?? 'first',
    LastModified: fixes.get(FunctionName) ?? state.releasedAt ?? '2026-01-01T00:00:00.000Z',
    Environment: {
      Variables: {
        PAYMENTS_URL: `${state.releasedAt && !fixes.has(FunctionName) ? '' : 'https://'}${FunctionName}.example.com`,
      },
    },
  });
  const operations: FakeAccount['operations'] = {
    LookupEvents: () => ({}),
    DescribeStackResources: () => ({}),
    DescribeAlarms: ({ AlarmNames }) => ({ MetricAlarms: [AlarmNames ?? []].flat().map(describeAlarm) }),
    FilterLogEvents({ endTime }) {
      const timestamp = toMillis(state.releasedAt ?? '') + 1000;
      return { events: Number(endTime) > timestamp ? [{ timestamp, message: 'ERROR TypeError: Invalid URL' }] : [] };
    },
    GetQueueUrl: ({ QueueName }) => ({ QueueUrl: toQueueUrl(QueueName) }),
    GetQueueAttributes: ({ QueueUrl }) => ({
      Attributes: {
        QueueArn: `arn:aws:sqs:${region}:${account}:${String(QueueUrl).split('/').at(-1)}`,
        ApproximateNumberOfMessages: '900',
        VisibilityTimeout: '30',
        MessageRetentionPeriod: '345600',
      },
    }),
    ListQueues: () => ({ QueueUrls: names.filter((_, index) => isQueue(index)).map(toQueueUrl) }),
    ListTables: () => ({ TableNames: [] }),
    ListDeadLetterSourceQueues: () => ({ queueUrls: [] }),
    'GET /event-source-mappings': () => ({ EventSourceMappings: [] }),
    'GET /functions': (_, query) => {
      const end = Number(query.get('Marker')) + 50;
      const Functions = functions.slice(end - 50, end).map(describe);
      return { Functions, ...(end < functions.length && { NextMarker: `${end}` }) };
    },
  };
  for (const name of functions) {
    operations[`GET /functions/${name}/configuration`] = () => describe(name);
    operations[`PUT /functions/${name}/configuration`] = () => {
      fixes.set(name, now());
      return describe(name);
    };
    operations[`GET /functions/${name}/concurrency`] = () => ({});
    operations[`GET /functions/${name}/aliases`] = () => ({ Aliases: [] });
  }
  const metric: FakeAccount['metric'] = (name, time, { FunctionName }) => {
    const isBroken = state.releasedAt !== undefined && (time + 60) * 1000 > toMillis(state.releasedAt);
    const isFailing = isBroken && time * 1000 < toMillis(fixes.get(FunctionName) ?? now());
    const values = { Invocations: 30, Errors: isFailing ? 30 : 0, ApproximateAgeOfOldestMessage: isFailing ? 900 : 1 };
    return (values as Record<string, number>)[name];
  };
  return { operations, metric };
}

const getMetric = (name: string) =>
  name.startsWith('queue')
    ? { namespace: 'AWS/SQS', name: 'ApproximateAgeOfOldestMessage', dimensions: { QueueName: name } }
    : { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: name } };

function describeAlarm(AlarmName: unknown) {
  const { namespace: Namespace, name: MetricName, dimensions } = getMetric(String(AlarmName));
  const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));
  const rule = { Statistic: 'Sum', Period: 60, Threshold: 3, ComparisonOperator: 'GreaterThanThreshold' };
  return { AlarmName, StateValue: 'ALARM', Namespace, MetricName, Dimensions, ...rule };
}

const buildEvent = (name: string, timestamp: Instant) => ({
  account,
  region,
  source: 'aws.cloudwatch',
  'detail-type': 'CloudWatch Alarm State Change',
  resources: [`arn:aws:cloudwatch:${region}:${account}:alarm:${name}`],
  detail: {
    alarmName: name,
    state: { value: 'ALARM', timestamp },
    configuration: { metrics: [{ metricStat: { metric: getMetric(name) } }] },
  },
});

/** Starts a server whose reads of AWS are spread over several adapters, and are recorded. */
async function startServer({ alarms, hasLimiter = true }: AlarmStorm) {
  const state: { releasedAt?: Instant } = {};
  const { connection, calls } = await startFakeAws(createAccount(alarms, state, () => server.now()));
  const time = createVirtualTime({ now: () => server.now(), advance: (seconds) => server.advance(seconds) });
  const { clock, timer } = time;
  const meter = createMeter();
  meter.state.isLenient = true;
  const requests: ApiRequest[] = [];
  const send = requestHandler.handle.bind(requestHandler);
  vi.spyOn(requestHandler, 'handle').mockImplementation(async (request, options) => {
    requests.push({ ...identifyApi(request), seconds: toMillis(clock.now()) / 1000 });
    const [response] = await Promise.all([time.track(send(request, options)), timer.sleep(responseSeconds)]);
    return response;
  });
  const wrapPorts = (base: Ports): Ports => {
    const ports = meterPorts(base, meter);
    const createInstance = () =>
      createAws({
        regions: [region],
        actions: AwsActionId.options,
        getRedactionKey: async () => 'key',
        async connect() {
          requests.push({ service: 'sts', operation: 'AssumeRole', seconds: toMillis(clock.now()) / 1000 });
          return connection;
        },
        ...(hasLimiter && { limiter: createQuotaLimiter({ clock, timer, shared: { store: ports.store, tenant } }) }),
      });
    const adapters = Array.from({ length: instances }, createInstance);
    let opened = 0;
    const open: Ports['aws']['open'] = (...args) => (adapters[opened++ % instances] as Ports['aws']).open(...args);
    const inventory = { ...ports.inventory, clusters: [], aws: { regions: [region] } };
    return { ...ports, timer, inventory, aws: { ...createInstance(), open } };
  };
  const server = await startTestServer({
    wrapPorts,
    config: (config) => ({ ...config, recovery: { ...config.recovery, watchSeconds: 1800 } }),
  });
  return { server, state, time, meter, requests, calls };
}

/** Records the healthy account, breaks it, sends the alarms, and returns once no incident is being investigated. */
export async function simulateAlarmStorm(storm: AlarmStorm) {
  const { server, state, time, meter, requests, calls } = await startServer(storm);
  const { timer } = time;
  const store = createSqliteStore(server.database);
  const countJob = createJobCounter(server.database, meter);
  const running = new Set<Promise<void>>();
  const usage = { functionSeconds: 0, longestSeconds: 0 };
  async function runJobs(seconds: number): Promise<void> {
    for (let step = 0; step < 10 * seconds; step++) {
      for (const job of server.worker.due()) {
        countJob(job.name);
        const jobStart = server.now();
        const run = job.run().finally(() => {
          running.delete(run);
          const jobSeconds = secondsBetween(jobStart, server.now());
          usage.functionSeconds += jobSeconds;
          usage.longestSeconds = Math.max(usage.longestSeconds, jobSeconds);
        });
        running.add(run);
      }
      await timer.sleep(0.1);
    }
  }

  const history = getAwsHistory(region);
  const record = () => recordChanges.invoke(server.ports, { tenant, only: history, periodSeconds: 60 });
  async function recordAccount(): Promise<void> {
    for (let hasBacklog = true; hasBacklog; await timer.sleep(60)) {
      await record();
      const recording = await loadItem(store, schemas.recording, keys.recording(tenant, history));
      hasBacklog = recording?.value.openGaps.some(({ kind }) => kind === backlogLabel) ?? true;
    }
  }
  async function sendAlarms(): Promise<void> {
    for (let index = 0; index < storm.alarms; index++) {
      const request = { headers: { 'x-mendgate-key': webhookSecret }, body: buildEvent(getName(index), server.now()) };
      await time.track(server.send('POST', '/webhooks/cloudwatch/cloudwatch', request));
      await timer.sleep(storm.seconds / storm.alarms);
    }
  }
  async function approveAll(): Promise<void> {
    for (const request of await listPendingApprovals(store, tenant))
      for (const as of (['ada', 'bob'] as const).slice(0, request.requiredApprovals))
        await server.decide(request, { as, body: { verdict: 'approved', planHash: request.planHash, confirm: true } });
  }
  async function runUntilSettled(): Promise<void> {
    const recordings: Promise<unknown>[] = [];
    for (let seconds = 0; seconds < (storm.fixSeconds ?? maxSeconds); seconds += 5) {
      if (seconds % 60 === 0) recordings.push(record());
      await runJobs(5);
      if (storm.fixSeconds) {
        await time.track(approveAll());
        continue;
      }
      const settled = (await listIncidents(store)).filter(({ status }) => status !== 'open' && status !== 'running');
      if (settled.reduce((sum, { alerts }) => sum + alerts, 0) === storm.alarms) break;
    }
    await Promise.all([...running, ...recordings]);
  }

  await time.run(recordAccount());
  state.releasedAt = server.now();
  server.advance(180);
  const startedAt = server.now();
  requests.length = calls.length = 0;
  meter.reset();
  await time.run(Promise.all([sendAlarms(), runUntilSettled()]));

  const listEvents = (name: string) => server.published.filter(({ event }) => event === name);
  return {
    ...{ requests, meter, usage },
    errors: server.errors,
    incidents: await listIncidents(store),
    /** The seconds from the first alarm to each approval request. */
    approvalSeconds: listEvents('approval_requested').map(({ at }) => secondsBetween(startedAt, at)),
    /** The most failed reads in a collection of each incident. One without a fix has a second, if it waits out a storm. */
    evidenceGaps: [...Map.groupBy(listEvents('evidence_collected'), ({ incident }) => incident).values()].map(
      (events) => Math.max(...events.map(({ detail }) => Number(detail.evidenceGaps))),
    ),
    metricsRead: calls.flatMap(({ input }) => input.MetricDataQueries ?? []).length,
    seconds: secondsBetween(startedAt, server.now()),
  };
}
