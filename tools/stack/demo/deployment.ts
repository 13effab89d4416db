import { hash, randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { createServer } from 'node:http';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { createSecretsManagerWriter } from '../../../src/adapters/secrets/secrets-manager.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import type { ClusterTest } from '../../../src/contracts/api/tenancy.ts';
import type { CreateWebhookRequest } from '../../../src/contracts/api/webhooks.ts';
import { tokenPrefix } from '../../../src/contracts/auth/token.ts';
import { getIdentityName } from '../../../src/contracts/deployment/clusters.ts';
import { backlogLabel } from '../../../src/core/evidence/history/aws/record-region.ts';
import { getAwsHistory } from '../../../src/core/evidence/history/list-changes.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { formatLoginCode } from '../../../src/views/auth/principal.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { readPublishedPorts } from '../../localstack/published-ports.ts';
import { bootstrap, deploy, type Emulator, getClientConfig } from '../deploy.ts';
import { type OidcIssuer, serveOidcIssuer } from '../oidc-issuer.ts';
import { type AlarmChange, createAlarmWatcher } from './alarm-events.ts';
import type { ServedCluster } from './cluster-server.ts';
import { createInvoker, type Invoke } from './invoke.ts';
import { type Host, listen, loopback } from './listen.ts';
import { repeat } from './repeat.ts';
import { type Backend, serveSite } from './site.ts';

type Values = Readonly<Record<string, string>>;

/** The servers to which a target directs the functions, as this machine reaches them. */
export interface Services {
  /** The stand-ins for Bedrock, EKS and STS. */
  readonly awsUrl: string;
  /** OpenSearch, or its stand-in. */
  readonly searchUrl: string;
}

/** What differs between the emulators. */
export interface DemoTarget {
  readonly emulator: Emulator;
  /** Where the functions reach this machine. */
  readonly host: Host;
  /** Set if the emulator itself tells EventBridge that an alarm has changed. */
  readonly sendsAlarmEvents?: true;
  /** Returns the CDK context for this emulator, and a function to call with the outputs of the deployed stack. */
  prepare(demo: {
    stack: string;
    tenant: string;
    siteUrl: string;
    issuer: OidcIssuer;
    invoke: Invoke;
    cleanup: AsyncDisposableStack;
  }): Promise<{ context: Values; connect(outputs: Values): Backend }>;
}

/** The stack on an emulator. */
export interface DemoDeployment {
  readonly stack: string;
  readonly tenant: string;
  /** The stack's table of incidents. */
  readonly store: Store;
  /** Reports each change of an alarm that was sent to EventBridge. */
  readonly alarms: EventEmitter<{ change: [AlarmChange] }>;
  /** The origin of the console, the API and the mailbox. */
  readonly url: string;
  /** The URL and the bearer token of each source's webhook. */
  readonly webhooks: Readonly<Record<'alertmanager' | 'datadog', { url: string; secret: string }>>;
  /** The owner's token for the CLI. `access login` would need a browser that can reach the site. */
  readonly token: string;
  /** Waits until each cluster and AWS Region has been read completely. Returns false if that takes over five minutes. */
  recordChanges(): Promise<boolean>;
  /** Calls a path under `/api/v1` as the owner: POST with a body, otherwise GET. Throws unless it succeeds. */
  call<T>(path: string, body?: object): Promise<T>;
  /** Posts an Alertmanager payload to the webhook. */
  sendAlert(payload: unknown): Promise<unknown>;
}

type Call = DemoDeployment['call'];

const owner = { id: 'demo', name: 'Demo', subject: 'demo', email: 'demo@example.com', roles: ['owner', 'approver'] };
const getSecretName = (id: string) => `cluster.${id.replaceAll('.', '_')}`;

/**
 * Deploys the stack, and adds an owner and a webhook.
 *
 * @param context - CDK context values that override those of the demo.
 * @param cleanup - Stops the servers around the stack when it is disposed.
 * @param deployStack - Deploys the app that has the stack. By default, it is the one in this repository.
 * @throws Error if the deployment fails or its functions cannot read a cluster.
 */
export async function deployDemo(
  { emulator, host, sendsAlarmEvents, prepare }: DemoTarget,
  clusters: readonly ServedCluster[],
  context: Values,
  cleanup: AsyncDisposableStack,
  deployStack: (emulator: Emulator, context: Values) => Promise<Values> = deploy,
): Promise<DemoDeployment> {
  const { stack = 'mendgate', tenant = 'default' } = context;
  const ports = readPublishedPorts();
  const issuer = await serveOidcIssuer(ports.issuer);
  cleanup.defer(issuer.close);
  issuer.claims = { sub: owner.subject };
  const site = createServer();
  const url = await listen(site, cleanup, loopback, ports.site);
  const invoke = createInvoker(emulator, stack);
  const prepared = await prepare({ stack, tenant, siteUrl: url, issuer, invoke, cleanup });

  await bootstrap(emulator);
  const outputs = await deployStack(emulator, {
    ...prepared.context,
    clusters: JSON.stringify(clusters.map(toClusterConfig)),
    issuer: issuer.url,
    audience: issuer.client,
    emailFrom: 'mendgate@example.com',
    ...context,
  });
  serveSite(site, prepared.connect(outputs), issuer.url);
  await storeKubeconfigs(emulator, stack, clusters);
  await invoke('create-user', owner);

  const call = async <T>(route: string, body?: object) =>
    send<T>(`${url}/api/v1${route}`, await issuer.sign(issuer.claims), body);
  await assertClustersReadable(call, clusters, host);
  const cluster = clusters.length === 1 ? clusters[0]?.id : undefined;
  const webhooks = {
    alertmanager: await createWebhook(call, url, { id: 'demo', source: 'alertmanager', cluster }),
    datadog: await createWebhook(call, url, { id: 'demo-datadog', source: 'datadog', cluster }),
  };
  const token = await createCliToken(call);
  const regions: string[] = JSON.parse(context.awsRegions ?? '[]');
  const histories = [...clusters.map(({ id }) => id), ...regions.map(getAwsHistory)];
  const dynamodb = DynamoDBDocumentClient.from(new DynamoDBClient(getClientConfig(emulator)));
  const store = createDynamoStore({ client: dynamodb, table: outputs.IncidentsTableName ?? '' });
  const alarms = watchAlarms(emulator, !sendsAlarmEvents, cleanup);
  return {
    stack,
    tenant,
    store,
    alarms,
    url,
    webhooks,
    token,
    call,
    recordChanges: () => recordHistories(invoke, store, tenant, histories),
    sendAlert: (payload) => send(webhooks.alertmanager.url, webhooks.alertmanager.secret, payload),
  };
}

async function storeKubeconfigs(emulator: Emulator, stack: string, clusters: readonly ServedCluster[]): Promise<void> {
  const client = new SecretsManagerClient(getClientConfig(emulator));
  const secrets = createSecretsManagerWriter({ client, prefix: stack });
  for (const { id, identities, getKubeconfig } of clusters)
    for (const identity of identities)
      if (getKubeconfig !== undefined)
        await secrets.put(`${getSecretName(id)}.${getIdentityName(identity)}`, getKubeconfig(identity));
}

async function assertClustersReadable(call: Call, clusters: readonly ServedCluster[], host: Host): Promise<void> {
  for (const { id } of clusters) {
    // The later checks are those of evidence sources, whose secrets may not exist yet.
    const [reader] = (await call<ClusterTest>(`/clusters/${id}/test`, {})).checks;
    if (!reader?.ok)
      throw new Error(
        `The functions cannot read cluster ${id} through this machine at ${host.name}: ${reader?.message}\nSee "Networking" in docs/guides/aws-emulator.md.`,
      );
  }
}

async function createWebhook(call: Call, siteUrl: string, request: Omit<CreateWebhookRequest, 'auth'>) {
  const { secret } = await call<{ secret: string }>('/webhooks', { ...request, auth: { kind: 'bearer' } });
  return { url: `${siteUrl}/webhooks/${request.source}/${request.id}`, secret };
}

async function createCliToken(call: Call): Promise<string> {
  const token = tokenPrefix + randomBytes(32).toString('base64url');
  const tokenId = hash('sha256', token);
  await call('/logins', { id: tokenId, name: 'emulator', code: formatLoginCode(tokenId) });
  return token;
}

function watchAlarms(emulator: Emulator, publish: boolean, cleanup: AsyncDisposableStack): DemoDeployment['alarms'] {
  const alarms: DemoDeployment['alarms'] = new EventEmitter();
  const checkAlarms = createAlarmWatcher(emulator, { publish }, (change) => alarms.emit('change', change));
  repeat('watch CloudWatch alarms', 3, checkAlarms, cleanup);
  return alarms;
}

function recordHistories(invoke: Invoke, store: Store, tenant: string, histories: readonly string[]): Promise<boolean> {
  // The invocation reads nothing if the schedule's has just started, and one read may not reach every resource.
  const record = async (only: string): Promise<boolean> => {
    await invoke('change-recorder', { tenant, only });
    const recording = (await loadItem(store, schemas.recording, keys.recording(tenant, only)))?.value;
    return recording?.readAt !== undefined && recording.openGaps.every(({ kind }) => kind !== backlogLabel);
  };
  return pollUntil('the first read', async () => (await Promise.all(histories.map(record))).every(Boolean), {
    timeoutMs: 300_000,
    intervalMs: 5000,
  }).catch(() => false);
}

function toClusterConfig({ id, identities, evidence, getKubeconfig }: ServedCluster): object {
  if (getKubeconfig === undefined) return { kind: 'eks', id, evidence };
  const contexts = Object.fromEntries(identities.map((identity) => [identity, identity]));
  return { kind: 'kubeconfig', id, secret: getSecretName(id), ...contexts, evidence };
}

async function send<T>(url: string, token: string, body: unknown): Promise<T> {
  const response = await fetch(url, {
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${await response.text()}`);
  return (await response.json()) as T;
}
