// AWS quotas as token buckets, and ports that count what they would request of each.
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Item, Store } from '../../../src/core/platform/ports/storage.ts';

/** A token bucket. Without `burst`, it holds the tokens of one second. */
export interface Bucket {
  perSecond: number;
  burst?: number;
}

/** The simulation does a sweep's requests in an instant, although they take most of a minute on AWS. */
const perMinute = (perSecond: number): Bucket => ({ perSecond, burst: 60 * perSecond });

/** The defaults of the Regions that have the lowest. docs/reference/aws-quotas.md links to their sources. */
export const awsQuotas = {
  'Step Functions: state transitions': { perSecond: 800 },
  'Step Functions: `StartExecution`': { perSecond: 150, burst: 800 },
  'Step Functions: `SendTaskSuccess`': { perSecond: 300, burst: 1500 },
  'Step Functions: `DescribeExecution`': { perSecond: 10, burst: 250 },
  'Lambda: concurrent executions': perMinute(1000),
  // An on-demand table starts with these, and grows towards its quota of 40,000 only after it has been busy.
  'DynamoDB: read units of the table': perMinute(12_000),
  'DynamoDB: write units of the table': perMinute(4000),
  'DynamoDB: read units of the busiest key': perMinute(3000),
  'DynamoDB: write units of the busiest key': perMinute(1000),
  'S3: writes': { perSecond: 3500 },
  'KMS: requests for task tokens': { perSecond: 10_000 },
  'KMS: signatures of approvals and audit logs': { perSecond: 1000 },
  'Secrets Manager: `GetSecretValue`': { perSecond: 10_000 },
  'STS: `AssumeRole`': { perSecond: 600 },
  // AWS publishes no default outside the sandbox. This is the rate that new accounts commonly report.
  'SES: emails': { perSecond: 14 },
  'CloudWatch: `GetMetricData`': { perSecond: 500 },
  'API Gateway: requests (`requestsPerSecond`)': { perSecond: 200 },
  'SQS: messages': { perSecond: Number.POSITIVE_INFINITY },
  'OpenSearch: requests': { perSecond: Number.POSITIVE_INFINITY },
  'Bedrock: model calls': { perSecond: Number.POSITIVE_INFINITY },
} satisfies Record<string, Bucket>;
export type QuotaName = keyof typeof awsQuotas;

/** The assumed times for which a function is busy. */
export const busySeconds = { invocation: 0.1, awsRequest: 0.01, clusterRequest: 0.1, modelCall: 10 };

/** Creates the buckets of an account. `overrides` stand for quotas that other applications have mostly used up. */
export function createMeter(overrides: Partial<Record<QuotaName, Bucket>> = {}) {
  const buckets = new Map<string, { name: QuotaName; key: string; tokens: number; at: number; minutes: number[] }>();
  const exceeded = new Set<QuotaName>();
  /** While `isLenient` is set, an empty bucket is reported but refuses nothing. */
  const state = { seconds: 0, isLenient: false };
  return {
    state,
    exceeded,
    /** Takes tokens, or returns false if there are too few. Each `key` has its own bucket. */
    take(name: QuotaName, tokens = 1, key = ''): boolean {
      const { perSecond, burst = perSecond }: Bucket = overrides[name] ?? awsQuotas[name];
      const at = state.seconds;
      const bucket = buckets.get(name + key) ?? { name, key, tokens: burst, at, minutes: [] };
      buckets.set(name + key, bucket);
      if (at > bucket.at) bucket.tokens = Math.min(burst, bucket.tokens + (at - bucket.at) * perSecond);
      bucket.at = at;
      if (bucket.tokens < tokens) {
        exceeded.add(name);
        if (!state.isLenient) return false;
      }
      bucket.tokens -= tokens;
      const minute = Math.floor(at / 60);
      bucket.minutes[minute] = (bucket.minutes[minute] ?? 0) + tokens;
      return true;
    },
    /** Forgets what has been used. */
    reset: () => buckets.clear(),
    /** Returns all tokens that were taken. */
    getTotal: (name: QuotaName) =>
      [...buckets.values()]
        .flatMap((bucket) => (bucket.name === name ? bucket.minutes : []))
        .reduce((sum, tokens) => sum + tokens, 0),
    /** Returns the average use per second in a quota's busiest minute, and the key that had it. */
    getPeak: (name: QuotaName) =>
      [...buckets.values()]
        .filter((bucket) => bucket.name === name)
        .map(({ key, minutes }) => ({ key, perSecond: Math.max(0, ...minutes.flat()) / 60 }))
        .reduce((a, b) => (b.perSecond > a.perSecond ? b : a), { key: '', perSecond: 0 }),
  };
}
export type Meter = ReturnType<typeof createMeter>;

/** Calls `before` ahead of each of an object's methods, or only of the listed ones. */
function intercept<T extends object>(target: T, before: (method: string) => void, methods?: readonly (keyof T)[]): T {
  const wrapped = Object.entries(target)
    .filter(([name, value]) => typeof value === 'function' && (methods?.includes(name as keyof T) ?? true))
    .map(([name, method]) => [
      name,
      async (...args: unknown[]) => {
        before(name);
        return method.apply(target, args);
      },
    ]);
  return { ...target, ...Object.fromEntries(wrapped) };
}

const countUnits = (items: readonly (Item | undefined)[], bytes: number): number =>
  Math.max(1, Math.ceil(JSON.stringify(items).length / bytes));

/** Follows the Amazon DynamoDB Developer Guide, "Read and write operations". The index has copies of whole items. */
function meterStore(store: Store, meter: Meter): Store {
  const charge = (kind: 'read' | 'write', units: number, key: string) => {
    const isAllowed =
      meter.take(`DynamoDB: ${kind} units of the table`, units) &&
      meter.take(`DynamoDB: ${kind} units of the busiest key`, units, key);
    if (!isAllowed) throw new MendgateError('Contended', 'ThrottlingException', 'Try again in a moment.');
  };
  const read = (key: string, items: readonly (Item | undefined)[], share = 1) => {
    meter.take('Lambda: concurrent executions', busySeconds.awsRequest);
    charge('read', share * countUnits(items, 4096), key);
  };
  return {
    ...store,
    async get(key) {
      const item = await store.get(key);
      read(key.pk, [item]);
      return item;
    },
    async query(query) {
      const page = await store.query(query);
      read(query.pk, page.items);
      return page;
    },
    async queryIndex(query) {
      const page = await store.queryIndex(query);
      read(query.list, page.items, 0.5);
      return page;
    },
    async write(writes) {
      meter.take('Lambda: concurrent executions', busySeconds.awsRequest);
      for (const write of writes) {
        const key = 'put' in write ? write.put : 'remove' in write ? write.remove : write.check;
        const versions = [await store.get({ pk: key.pk, sk: key.sk }), 'put' in write ? write.put : undefined];
        const units = Math.max(...versions.map((item) => countUnits([item], 1024)));
        charge('write', units * (writes.length > 1 ? 2 : 1), key.pk);
        if ('check' in write) continue;
        const entries = new Map(versions.flatMap((item) => (item?.list ? [[item.list + item.order, item.list]] : [])));
        for (const list of entries.values()) charge('write', units, list);
      }
      return store.write(writes);
    },
  };
}

/** Counts each call of a port as a request to the service behind it on AWS, and refuses it if the bucket is empty. */
export function meterPorts(ports: Ports, meter: Meter): Ports {
  const spend = (seconds: number) => void meter.take('Lambda: concurrent executions', seconds);
  const request = (name: QuotaName) => () => {
    spend(busySeconds.awsRequest);
    if (!meter.take(name)) throw new MendgateError('Throttled', `${name}: rate exceeded`, 'Try again in a moment.');
  };
  const queue = <T extends { send: unknown }>(port: T) => intercept(port, request('SQS: messages'), ['send']);
  const actions = { start: 'StartExecution', succeed: 'SendTaskSuccess', status: 'DescribeExecution' } as const;
  const callModel = () => {
    request('Bedrock: model calls')();
    spend(busySeconds.modelCall);
  };
  const sign = request('KMS: signatures of approvals and audit logs');
  // In local mode, the job that delivers a change also signs it. On AWS, that is another function.
  const signAuditLog = () => {
    sign();
    spend(busySeconds.invocation);
  };
  return {
    ...ports,
    store: meterStore(ports.store, meter),
    workflows: intercept(ports.workflows, (method) =>
      request(`Step Functions: \`${actions[method as keyof typeof actions]}\``)(),
    ),
    objects: intercept(ports.objects, request('S3: writes'), ['put']),
    encryptor: intercept(ports.encryptor, request('KMS: requests for task tokens')),
    signer: intercept(ports.signer, sign, ['sign']),
    auditSigner: intercept(ports.auditSigner, signAuditLog, ['sign']),
    secrets: intercept(ports.secrets, request('Secrets Manager: `GetSecretValue`')),
    email: intercept(ports.email, request('SES: emails'), ['send']),
    knowledge: intercept(ports.knowledge, request('OpenSearch: requests')),
    llm: intercept(ports.llm, callModel, ['complete']),
    alerts: queue(ports.alerts),
    llmJobs: queue(ports.llmJobs),
    knowledgeJobs: queue(ports.knowledgeJobs),
    channelJobs: queue(ports.channelJobs),
    clusters: {
      async open(...args) {
        request('STS: `AssumeRole`')();
        const client = await ports.clusters.open(...args);
        const methods = ['list', 'get', 'listByType', 'logs', 'patch', 'create', 'delete', 'evict'] as const;
        return {
          ...intercept(client, () => spend(busySeconds.clusterRequest), methods),
          ...(client.signals && {
            signals: intercept(client.signals, request('CloudWatch: `GetMetricData`'), ['read']),
          }),
        };
      },
    },
  };
}
