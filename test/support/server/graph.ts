// A server with an AWS account and two simulated clusters that have the same workloads, names and pod addresses.
import { expect, onTestFinished } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { openDemoCluster, type Scenario, type ScenarioName } from '../../../src/adapters/demo/index.ts';
import { AwsActionId } from '../../../src/contracts/aws/changes.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster, InventoryCluster } from '../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { account, type FakeAccount, region, startFakeAws } from '../fakes/fake-aws.ts';
import { startTestServer } from './http.ts';
import { shortLogs } from './short-logs.ts';
import { findEndedIncident, findPendingApproval, webhookSecret } from './test-server.ts';

/** When the test server's clock starts, in epoch seconds. */
export const startedAt = Date.parse('2026-03-01T08:01:00Z') / 1000;

/** What a cluster has besides the objects of its scenario. */
export interface ClusterExtras {
  objects?: KubeObject[];
  edit?(object: KubeObject): object;
  /** Replaces the log of the pods of a workload. */
  logs?: Record<string, string>;
  eks?: InventoryCluster['eks'];
  /** Set to false for a cluster that is treated as a real one. */
  isDemo?: boolean;
}

function extend(client: Cluster, { objects = [], edit, logs = {}, isDemo = true }: ClusterExtras): Cluster {
  const bindings = { kind: 'TargetGroupBinding', group: '', version: 'v1', plural: '', namespaced: true };
  const select = (kind: string) => objects.filter((object) => object.kind === kind);
  return {
    ...client,
    ...(!isDemo && { isSimulated: false, listableKinds: undefined }),
    async list(kind, ...rest) {
      const own = ['Node', 'ConfigMap', 'Ingress'].includes(kind) ? [] : await client.list(kind, ...rest);
      return [...own.map((object) => ({ ...object, ...edit?.(object) })), ...select(kind)];
    },
    logs: async (request) => logs[request.pod.split('-')[0] ?? ''] ?? client.logs(request),
    findResourceTypes: async (names) => (names[0]?.startsWith('targetgroupbindings.') ? [bindings] : []),
    listByType: async ({ kind }) => select(kind),
  };
}

interface GraphOptions extends Partial<FakeAccount> {
  scenario?: Scenario | ScenarioName;
  /** The default cluster of the webhooks is `demo`. */
  clusters?: { demo?: ClusterExtras; prod?: ClusterExtras };
  regions?: string[];
  overrides?: Partial<Ports>;
}

export async function startGraph(options: GraphOptions) {
  const { scenario = 'demo-revision', operations = {}, metric = () => undefined, regions = [region] } = options;
  const { calls, connection } = await startFakeAws({
    operations: { LookupEvents: () => ({}), ...operations },
    metric,
  });
  const aws = createAws({ regions, actions: AwsActionId.options, connect: async () => connection });
  let now = () => '2026-03-01T08:00:00.000Z';
  const open = () =>
    openDemoCluster({ path: ':memory:', timings: shortLogs, clock: { now: () => now() }, scenarios: [scenario] });
  const simulated = { demo: open(), prod: open() };
  onTestFinished(() => Object.values(simulated).forEach((cluster) => void cluster.close()));
  const clusters: Ports['clusters'] = {
    async open(id, identity) {
      const name = id === 'prod' ? id : 'demo';
      return extend(simulated[name].cluster(identity), options.clusters?.[name] ?? {});
    },
  };
  const connected = (['demo', 'prod'] as const).map((id) => {
    const eks = options.clusters?.[id]?.eks;
    return { id, ...(eks && { eks }) };
  });
  const server = await startTestServer({
    config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900 } }),
    wrapPorts: (ports) => ({
      ...ports,
      aws,
      clusters,
      inventory: { clusters: connected, aws: { regions }, isMultiTenant: true },
      ...options.overrides,
    }),
  });
  now = server.now;
  async function post(path: string, body: unknown) {
    const headers = { 'x-mendgate-key': webhookSecret, authorization: `Bearer ${webhookSecret}` };
    expect((await server.send('POST', `/webhooks/${path}`, { headers, body })).status).toBe(202);
  }
  return {
    ...server,
    calls,
    post,
    /** Without a metric, the alarm is composite. */
    sendAlarm: (metric: object | undefined, value = 'ALARM') =>
      post('cloudwatch/cloudwatch', {
        account,
        region,
        source: 'aws.cloudwatch',
        'detail-type': 'CloudWatch Alarm State Change',
        resources: [`arn:aws:cloudwatch:${region}:${account}:alarm:shop`],
        detail: {
          alarmName: 'shop',
          state: { value, timestamp: server.now() },
          configuration: metric ? { metrics: [{ metricStat: { metric } }] } : { alarmRule: 'ALARM(child)' },
        },
      }),
    sendAlert: () => post('alertmanager/alertmanager', simulated.demo.buildAlert(scenario, server.now())),
    /** Returns the incident once it has a plan or has ended. */
    async investigate() {
      await server.until('a plan', async () => (await findPendingApproval(server)) ?? findEndedIncident(server));
      return server.incident();
    },
    async approve() {
      const request = await server.approvalRequest();
      for (const as of ['ada', 'bob'] as const)
        await server.decide(request, { as, body: { verdict: 'approved', planHash: request.planHash } });
      server.advance(1);
      await server.drain();
    },
    finish: () => server.until('the incident to end', () => findEndedIncident(server)),
    listWrites: (id: keyof typeof simulated) => simulated[id].calls().map(({ outcome }) => outcome),
  };
}

export const buildNode = (name: string, instance: string, status = 'True', labels = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels, creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: { providerID: `aws:///${region}a/${instance}` },
  status: { conditions: [{ type: 'Ready', status, lastTransitionTime: '2026-03-01T07:40:00Z' }] },
});

/** Builds the response to DescribeInstances. */
export const describeInstance = (fields: object) => ({
  reservationSet: { item: { instancesSet: { item: { instanceState: { name: 'running' }, ...fields } } } },
});
