// Faults that no rule fixes, and a scripted model that does. Each exists from the start, so there is nothing to revert.
import { CloudWatchLogs } from '@aws-sdk/client-cloudwatch-logs';
import { ECS, type ECSClientConfig } from '@aws-sdk/client-ecs';
import type { V1ConfigMap, V1Container, V1Deployment, V1Service } from '@kubernetes/client-node';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import type { ProposedAction, ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { createWorkloadClient, type KubeClient, pollUntil } from '../../../../tools/k8s/kube.ts';
import { region } from '../../../../tools/stack/up.ts';
import { type AgentInput, answerWith, buildFinding, callAnswer } from '../../../support/llm/agent-script.ts';
import type { ScriptedReply } from '../../../support/llm/scripted-server.ts';

/** Where one copy of a fault lives. `name` is its namespace or ECS cluster. */
export interface Site {
  name: string;
  admin: KubeClient;
  aws: ECSClientConfig & { endpoint: string };
  /** If false, nothing but the log supports the model's value. */
  hasSource: boolean;
}

export interface LlmFault {
  id: string;
  /** What the application logs. It contains the model's value. */
  log: string;
  object: Omit<ProposedFinding['object'], 'namespace'>;
  /** The labels that name the workload in an alert. Absent for an AWS resource, which has an alarm. */
  labels?: Record<string, string>;
  create(site: Site): Promise<void>;
  getFix(hasSource: boolean): Pick<ProposedAction, 'action' | 'params'>;
  /** Reads the field that the fix changes. */
  read(site: Site): Promise<unknown>;
  before: unknown;
  after: unknown;
}

const getPath = ({ name }: Site, resource: string) =>
  `${/^(deployments|statefulsets)/.test(resource) ? '/apis/apps/v1' : '/api/v1'}/namespaces/${name}/${resource}`;
const read = <T>(site: Site, resource: string) =>
  createWorkloadClient(site.admin, site.name).read<T>(getPath(site, resource));
const readEnv = async (site: Site, resource: string) =>
  (await read<V1Deployment>(site, resource)).spec?.template.spec?.containers[0]?.env?.[0]?.value;

const buildSpec = (app: string, container: Partial<V1Container>) => ({
  replicas: 1,
  selector: { matchLabels: { app } },
  template: {
    metadata: { labels: { app } },
    spec: { containers: [{ name: 'app', image: `shop/${app}:1`, ports: [{ containerPort: 8080 }], ...container }] },
  },
});

/** Creates the namespace, with healthy backends behind Services of these names. */
async function createNamespace(site: Site, backends: string[]) {
  const kube = createWorkloadClient(site.admin, site.name, 120_000);
  const create = (resource: string, name: string, fields: object) =>
    kube.create(getPath(site, resource), { metadata: { name }, ...fields });
  const createService = (name: string, app: string, targetPort = 8080) =>
    create('services', name, { spec: { selector: { app }, ports: [{ port: 80, targetPort }] } });
  const deploy = (name: string, container: Partial<V1Container>) =>
    kube.createHealthy({ metadata: { name }, spec: buildSpec(name, container) });
  await kube.create('/api/v1/namespaces', { metadata: { name: site.name } });
  await pollUntil('the service account', () => kube.exists(getPath(site, 'serviceaccounts/default')), {
    timeoutMs: 120_000,
  });
  await Promise.all(backends.flatMap((name) => [createService(name, name), deploy(name, {})]));
  return { kube, create, createService, deploy };
}

/** Makes the simulated kubelet serve a fault's log for the present pods of a workload. */
async function serveLog({ admin, name }: Site, app: string, { id }: LlmFault): Promise<void> {
  const kube = createWorkloadClient(admin, name);
  for (const { metadata } of await kube.pods(app))
    await kube.create(`/apis/kwok.x-k8s.io/v1alpha1/namespaces/${name}/logs`, {
      apiVersion: 'kwok.x-k8s.io/v1alpha1',
      kind: 'Logs',
      metadata: { name: metadata?.name },
      spec: { logs: [{ logsFile: `logs/${id}.log` }] },
    });
}

const service: LlmFault = {
  id: 'service',
  log: 'admin console refused a storefront request, which belongs on 8080',
  object: { kind: 'Service', name: 'web' },
  labels: { deployment: 'web' },
  async create(site) {
    const { createService, deploy } = await createNamespace(site, []);
    const ports = [{ containerPort: 9090 }, ...(site.hasSource ? [{ containerPort: 8080 }] : [])];
    await createService('web', 'web', 9090);
    await deploy('web', { ports });
    await serveLog(site, 'web', this);
  },
  getFix: () => ({ action: 'service.set-port', params: { port: 80, targetPort: 8080 } }),
  read: async (site) => (await read<V1Service>(site, 'services/web')).spec?.ports?.[0]?.targetPort,
  before: 9090,
  after: 8080,
};

const configMap: LlmFault = {
  id: 'configmap',
  log: 'prices-archive is frozen; current prices are served by prices-live',
  object: { kind: 'ConfigMap', name: 'web' },
  labels: { deployment: 'web' },
  async create(site) {
    const { create, deploy } = await createNamespace(site, [
      'prices-archive',
      ...(site.hasSource ? ['prices-live'] : []),
    ]);
    await create('configmaps', 'web', { data: { PRICES_URL: this.before } });
    await deploy('web', { envFrom: [{ configMapRef: { name: 'web' } }] });
    await serveLog(site, 'web', this);
  },
  getFix: () => ({
    action: 'configuration.set-value',
    params: { key: 'PRICES_URL', replace: 'prices-archive', value: 'prices-live' },
  }),
  read: async (site) => (await read<V1ConfigMap>(site, 'configmaps/web')).data?.PRICES_URL,
  before: 'http://prices-archive/v1',
  after: 'http://prices-live/v1',
};

const statefulSet: LlmFault = {
  id: 'statefulset',
  log: 'shard map is stale: the coordinator role has moved to coordinator-west',
  object: { kind: 'StatefulSet', name: 'ledger' },
  labels: { statefulset: 'ledger' },
  async create(site) {
    const { kube, create } = await createNamespace(site, [
      'coordinator-east',
      ...(site.hasSource ? ['coordinator-west'] : []),
    ]);
    const env = [{ name: 'COORDINATOR_HOST', value: 'coordinator-east' }];
    await create('services', 'ledger', { spec: { clusterIP: 'None', selector: { app: 'ledger' } } });
    const spec = { ...buildSpec('ledger', { env }), serviceName: 'ledger' };
    await create('statefulsets', 'ledger', { spec });
    const isReady = async () =>
      (await kube.read<V1Deployment>(getPath(site, 'statefulsets/ledger'))).status?.readyReplicas;
    await pollUntil('the StatefulSet', isReady, { timeoutMs: 120_000 });
    await serveLog(site, 'ledger', this);
  },
  getFix: () => ({
    action: 'workload.set-env',
    params: { container: 'app', name: 'COORDINATOR_HOST', value: 'coordinator-west' },
  }),
  read: (site) => readEnv(site, 'statefulsets/ledger'),
  before: 'coordinator-east',
  after: 'coordinator-west',
};

const readyDeployment: LlmFault = {
  id: 'deployment',
  log: 'basket not saved: sessions-replica takes no writes, sessions-primary does',
  object: { kind: 'Deployment', name: 'cart' },
  labels: { deployment: 'cart' },
  async create(site) {
    const { deploy } = await createNamespace(site, [
      'sessions-replica',
      ...(site.hasSource ? ['sessions-primary'] : []),
    ]);
    await deploy('cart', { env: [{ name: 'STORE_ADDR', value: 'sessions-replica:80' }] });
    await serveLog(site, 'cart', this);
  },
  getFix: () => ({
    action: 'workload.set-env',
    params: { container: 'app', name: 'STORE_ADDR', value: 'sessions-primary:80' },
  }),
  read: (site) => readEnv(site, 'deployments/cart'),
  before: 'sessions-replica:80',
  after: 'sessions-primary:80',
};

const ecsService: LlmFault = {
  id: 'ecs',
  log: 'ERROR one partition has no consumer; operators must run 37 tasks',
  object: { kind: awsKinds.service, name: 'worker' },
  async create({ name, aws }) {
    const [ecs, logs] = [new ECS(aws), new CloudWatchLogs({ ...aws })];
    const stream = { logGroupName: `/ecs/${name}`, logStreamName: 'ecs/app/1' };
    await logs.createLogGroup(stream);
    await logs.createLogStream(stream);
    await logs.putLogEvents({ ...stream, logEvents: [{ message: this.log, timestamp: Date.now() - 60_000 }] });
    const options = { 'awslogs-group': stream.logGroupName, 'awslogs-region': region, 'awslogs-stream-prefix': 'ecs' };
    await ecs.createCluster({ clusterName: name });
    await ecs.registerTaskDefinition({
      family: name,
      containerDefinitions: [{ name: 'app', image: 'worker', logConfiguration: { logDriver: 'awslogs', options } }],
    });
    await ecs.createService({ cluster: name, serviceName: 'worker', taskDefinition: name, desiredCount: 2 });
  },
  // One more task is a bounded step from the present count.
  getFix: (hasSource) => ({ action: 'ecs.scale', params: { desired: hasSource ? 3 : 37 } }),
  read: async ({ name, aws }) =>
    (await new ECS(aws).describeServices({ cluster: name, services: ['worker'] })).services?.[0]?.desiredCount,
  before: 2,
  after: 3,
};

export const llmFaults = [service, configMap, statefulSet, readyDeployment, ecsService];

/** The logs that the simulated kubelet must serve. */
export const llmFaultLogs = Object.fromEntries(llmFaults.map(({ id, log }) => [id, [log]]));

/** The start of the name of every site. */
export const sitePrefix = 'llm-';
/** Names a site, so that the model can tell from its evidence which case it is in. */
export const nameSite = ({ id }: LlmFault, hasSource: boolean, deployment: string): string =>
  `${sitePrefix}${id}-${hasSource ? 'sourced' : 'logged'}-${deployment}`;

export const objection = 'Storefront traffic would reach a port that has served none today.';

/** Reads the log, tries the fix with `propose`, and answers with it whatever the result. Returns undefined for any other incident. */
export function answerLlmFault(input: AgentInput): ScriptedReply | undefined {
  const find = (source: string) => input.observations.find(({ from }) => from === source);
  const [namespace, id, variant] =
    new RegExp(`${sitePrefix}(\\w+)-(sourced|logged)-\\w+`).exec(find('alerts')?.text ?? '') ?? [];
  const fault = llmFaults.find((candidate) => candidate.id === id);
  if (fault === undefined || namespace === undefined) return undefined;
  if (find('the plan to review')) return callAnswer({ verdict: 'object', reason: objection });
  const object = { ...fault.object, namespace };
  const action = { ...fault.getFix(variant === 'sourced'), target: object };
  const readLog = fault.labels
    ? { tool: 'logs', name: Object.values(fault.labels)[0] }
    : { tool: 'aws', read: 'logs', ...fault.object, filter: 'partition' };
  if (input.turn === 0) return { calls: [readLog, { tool: 'propose', ...action }] };
  // The record of an earlier incident can quote the same line, and is no evidence. So the latest read is cited.
  const read = { observations: input.observations.toReversed() };
  return answerWith(buildFinding(read, { object, cause: 'other', title: fault.log, actions: [action] }, fault.log));
}
