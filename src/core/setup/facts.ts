import type { Principal } from '../../contracts/auth/principal.ts';
import { simulatedClusterId } from '../../contracts/deployment/simulation.ts';
import { Incident } from '../../contracts/incidents/incident.ts';
import { isTestIncident } from '../../views/setup/test-alert.ts';
import { listApprovers } from '../approvals/approvers.ts';
import { listChannels, loadHealth } from '../notifications/channels/channels.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { isPrimaryTenant } from '../platform/access/tenancy/tenants.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { indexes } from '../platform/store/keys.ts';
import { iterateList } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import type { SetupFacts } from './checklist.ts';
import { listSourceMetrics } from './request-metrics.ts';

/** Reads what the caller's tenant has connected. It contacts only the sources of metrics. */
export async function loadSetupFacts(
  ports: Pick<Ports, 'clock' | 'store' | 'settings' | 'inventory' | 'site' | 'evidence'>,
  { tenant }: Principal,
): Promise<SetupFacts> {
  const { store, settings, inventory, site } = ports;
  const [isPrimary, connected, webhooks, channels, recipients, probes] = await Promise.all([
    isPrimaryTenant(store, tenant),
    listConnectedClusters(ports, tenant),
    listUsedWebhooks(store, tenant),
    listSubscribedChannels(store, tenant),
    countRecipients(store, tenant),
    settings.read(tenant, 'probes'),
  ]);
  const { mode, url, llm } = site.getConfig();
  const clusters = connected.map(({ id }) => id).filter((id) => id !== simulatedClusterId);
  return {
    // The AWS account and the server's host belong to the primary tenant.
    site: { mode, url, ...(isPrimary && site.installation) },
    awsRegions: isPrimary ? [...(inventory.aws?.regions ?? [])] : [],
    receivesAlarms: isPrimary && site.receivesAlarms === true,
    clusters,
    hasSimulatedCluster: connected.some(({ id }) => id === simulatedClusterId),
    webhooks,
    channels,
    hasEmail: site.hasEmail === true,
    recipients,
    hasModel: llm === true,
    metrics: await listSourceMetrics(ports, tenant, clusters),
    hasSuccessCriteria: probes.value.verify.length > 0,
  };
}

async function listSubscribedChannels(store: Store, tenant: string): Promise<SetupFacts['channels']> {
  const channels = (await listChannels(store, tenant)).filter(({ spec }) =>
    spec.events.some((event) => event === 'approval_requested' || event === 'escalated'),
  );
  return Promise.all(
    channels.map(async ({ name }) => ({ name, error: (await loadHealth(store, { tenant, name }))?.value.error })),
  );
}

/** Counts the approvers who have an email address. */
export const countRecipients = async (store: Store, tenant: string): Promise<number> =>
  (await listApprovers(store, tenant)).filter(({ email }) => email !== undefined).length;

/** A local server has a webhook for each source, named after it, so such a webhook counts only once it is used. */
async function listUsedWebhooks(store: Store, tenant: string): Promise<string[]> {
  const added: string[] = [];
  const builtIn: string[] = [];
  for await (const { value } of iterateList(store, schemas.webhook, { list: indexes.webhooks(tenant), limit: 100 }))
    if (value.status === undefined) (value.id === value.source ? builtIn : added).push(value.id);
  if (added.length > 0) return added;
  const used = await listWebhooksOfIncidents(store, tenant);
  return builtIn.filter((id) => used.includes(id));
}

const Origin = Incident.pick({ webhook: true, source: true, cluster: true, namespace: true }).strip();

/** Lists the webhooks of the newest real incidents. */
async function listWebhooksOfIncidents(store: Store, tenant: string): Promise<string[]> {
  const { items } = await store.queryIndex({ list: indexes.incidents(tenant), newestFirst: true, limit: 50 });
  return items
    .flatMap(({ body }) => Origin.safeParse(body).data ?? [])
    .filter((incident) => incident.cluster !== simulatedClusterId && !isTestIncident(incident))
    .map(({ webhook }) => webhook);
}
