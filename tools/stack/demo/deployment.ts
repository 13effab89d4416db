import { createServer } from 'node:http';
import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { type DemoCluster, openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { createSecretsManagerWriter } from '../../../src/adapters/secrets/secrets-manager.ts';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import type { ClusterTest } from '../../../src/contracts/api/tenancy.ts';
import { clusterIdentities, getIdentityName } from '../../../src/contracts/deployment/clusters.ts';
import { bootstrap, deploy, type Emulator, getClientConfig } from '../deploy.ts';
import { type OidcIssuer, serveOidcIssuer } from '../oidc-issuer.ts';
import { serveClusterApi } from './cluster-api.ts';
import { createInvoker, type Invoke } from './invoke.ts';
import { type Host, listen } from './listen.ts';
import { type Backend, serveSite } from './site.ts';

type Values = Readonly<Record<string, string>>;

/** What differs between the emulators. */
export interface DemoTarget {
  readonly emulator: Emulator;
  /** Where the functions reach this machine. */
  readonly host: Host;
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

/** The stack on an emulator, connected to an empty demo cluster. */
export interface DemoDeployment {
  /** The origin of the console, the API and the mailbox. */
  readonly url: string;
  readonly cluster: DemoCluster;
  /** Calls a path under `/api/v1` as the owner: POST with a body, otherwise GET. Throws unless it succeeds. */
  call<T>(path: string, body?: object): Promise<T>;
  /** Posts an Alertmanager payload to the webhook. */
  sendAlert(payload: unknown): Promise<unknown>;
}

const owner = { id: 'demo', name: 'Demo', subject: 'demo', email: 'demo@example.com', roles: ['owner', 'approver'] };
const clusterSecret = 'cluster.demo';

/**
 * Deploys the stack, and adds an owner and a webhook.
 *
 * @param context - CDK context values that override those of the demo.
 * @param cleanup - Stops the servers around the stack when it is disposed.
 * @throws Error if the deployment fails or its functions cannot reach the demo cluster.
 */
export async function deployDemo(
  { emulator, host, prepare }: DemoTarget,
  context: Values,
  cleanup: AsyncDisposableStack,
): Promise<DemoDeployment> {
  const { stack = 'mendgate', tenant = 'default' } = context;
  const issuer = await serveOidcIssuer();
  cleanup.defer(issuer.close);
  issuer.claims = { sub: owner.subject };
  const cluster = openDemoCluster({ path: ':memory:', clock: systemClock, scenarios: [] });
  cleanup.defer(cluster.close);
  const getKubeconfig = await serveClusterApi(cluster, host, cleanup);
  const site = createServer();
  const url = await listen(site, cleanup);
  const invoke = createInvoker(emulator, stack);
  const prepared = await prepare({ stack, tenant, siteUrl: url, issuer, invoke, cleanup });

  await bootstrap(emulator);
  const contexts = { reader: 'reader', dryRun: 'dryRun', executor: 'executor' };
  const outputs = await deploy(emulator, {
    ...prepared.context,
    clusters: JSON.stringify([{ kind: 'kubeconfig', id: 'demo', secret: clusterSecret, ...contexts }]),
    issuer: issuer.url,
    audience: issuer.client,
    emailFrom: 'mendgate@example.com',
    ...context,
  });
  serveSite(site, prepared.connect(outputs), issuer.url);
  const client = new SecretsManagerClient(getClientConfig(emulator));
  const secrets = createSecretsManagerWriter({ client, prefix: stack });
  for (const identity of clusterIdentities)
    await secrets.put(`${clusterSecret}.${getIdentityName(identity)}`, getKubeconfig(identity));
  await invoke('create-user', owner);

  const call = async <T>(route: string, body?: object) =>
    send<T>(`${url}/api/v1${route}`, await issuer.sign(issuer.claims), body);
  const failed = (await call<ClusterTest>('/clusters/demo/test', {})).checks.find(({ ok }) => !ok);
  if (failed !== undefined)
    throw new Error(
      `The functions cannot reach this machine at ${host.name}: ${failed.message}\nSee "Networking" in docs/guides/aws-emulator.md.`,
    );
  const webhook = { id: 'demo', source: 'alertmanager', auth: { kind: 'bearer' }, cluster: 'demo' };
  const { secret } = await call<{ secret: string }>('/webhooks', webhook);
  return { url, cluster, call, sendAlert: (payload) => send(`${url}/webhooks/alertmanager/demo`, secret, payload) };
}

async function send<T>(url: string, token: string, body: unknown): Promise<T> {
  const response = await fetch(url, {
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${await response.text()}`);
  return (await response.json()) as T;
}
