// Reads from the records of a test alert's incident which parts of its way have worked.

import type { TestAlertCheck, TestAlertProgress } from '../../contracts/api/setup.ts';
import type { Channel } from '../../contracts/channels/channel.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isSettled } from '../../contracts/incidents/lifecycle.ts';
import { formatRouting } from '../../views/channels/channel.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { isTestIncident } from '../../views/setup/test-alert.ts';
import { deriveIncidentId } from '../alerts/incoming.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { listChannels, loadHealth } from '../notifications/channels/channels.ts';
import { routeNotification } from '../notifications/channels/routing.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { countRecipients } from './facts.ts';

type TestPorts = Pick<Ports, 'store' | 'objects' | 'inventory' | 'site'>;
type Result = Omit<TestAlertCheck, 'name'>;

const passed = (message: string): Result => ({ status: 'ok', message });
const skipped = (message: string): Result => ({ status: 'skipped', message });
const failed = (message: string, fix: string): Result => ({ status: 'failed', message, fix });
const pending = (message: string, fix: string): Result => ({ status: 'pending', message, fix });

const runDoctor = 'Run `mendgate doctor`, which tests the server and each connection.';

/**
 * Says how far the test alert of a delivery has come. An unknown delivery looks like one that is still queued.
 *
 * @throws MendgateError `InvalidInput` if `delivery` is not a ULID.
 */
export async function loadTestAlertProgress(
  ports: TestPorts,
  tenant: string,
  delivery: string,
): Promise<TestAlertProgress> {
  if (!/^[0-9A-Z]{26}$/.test(delivery))
    throw new MendgateError(
      'InvalidInput',
      'this is not the ID of a delivery',
      'Use the one that the webhook test returned.',
    );
  const key = keys.incident(tenant, deriveIncidentId(delivery, 0));
  const incident = (await loadItem(ports.store, schemas.incident, key))?.value;
  if (incident === undefined || !isTestIncident(incident)) {
    const fix = `Check that no silence matches the alert. ${runDoctor}`;
    return { checks: [{ name: 'incident', ...pending('the alert has not opened an incident yet', fix) }] };
  }
  const opened = { name: 'incident', ...passed(`webhook ${incident.webhook} opened incident ${incident.id}`) };
  if (!isSettled(incident.status))
    return {
      incident: incident.id,
      checks: [opened, { name: 'investigation', ...pending(describeReasons(incident), runDoctor) }],
    };
  return {
    incident: incident.id,
    checks: [
      opened,
      { name: 'cluster', ...(await checkCluster(ports, incident)) },
      { name: 'model', ...(await checkModel(ports, incident)) },
      ...(await checkNotifications(ports, incident)),
    ],
  };
}

async function checkCluster({ store, objects, inventory }: TestPorts, incident: Incident): Promise<Result> {
  const { tenant, id, cluster, webhook } = incident;
  const reason = describeReasons(incident);
  if (cluster === undefined) return skipped(`webhook ${webhook} has no default cluster`);
  const connected = inventory.clusters.find((candidate) => candidate.id === cluster);
  if (connected === undefined)
    return failed(
      `cluster ${cluster} is not connected`,
      `Connect it, or run \`mendgate webhooks update ${webhook} --cluster NAME\`.`,
    );
  const testCluster = `mendgate clusters test ${cluster}`;
  const fix = `Check the address, credentials and RBAC of the cluster with \`${testCluster}\`.`;
  const [evidence] = await listItems(store, schemas.evidence, incidentPartition(tenant, id), prefixes.evidence);
  if (evidence === undefined) return failed(reason, fix);
  const { reads } = await loadClusterState(objects, evidence.value.sha256);
  const pods = reads.find(({ query }) => query.verb === 'list' && query.kind === 'Pod')?.result;
  if (pods?.is === 'objects') return passed(`evidence was read from cluster ${cluster}`);
  if (connected.namespaces !== undefined)
    return skipped(`the test alert is outside the namespaces that Mendgate may read, so run \`${testCluster}\``);
  return failed(`cluster ${cluster} could not be read: ${pods?.is === 'unknown' ? pods.reason : reason}`, fix);
}

async function checkModel({ store, site }: TestPorts, { tenant, id, status }: Incident): Promise<Result> {
  if (!site.getConfig().llm) return skipped('none is configured');
  const stored = await loadItem(store, schemas.llmTriage, keys.llmTriage(tenant, id));
  if (stored === undefined && status === 'escalated') return pending('the model has not answered yet', runDoctor);
  const { triage, failure } = stored?.value ?? {};
  if (triage !== undefined) return passed(`${triage.model} assessed the alert`);
  if (failure !== undefined) return failed(failure, "Check the model's name, the API key and the budget.");
  return skipped('it was not asked, because the incident was closed or its triage task is disabled');
}

async function checkNotifications(ports: TestPorts, incident: Incident): Promise<TestAlertCheck[]> {
  const checks = [{ name: 'email', ...(await checkEmail(ports, incident)) }];
  for (const channel of await listChannels(ports.store, incident.tenant))
    checks.push({ name: `channel ${channel.name}`, ...(await checkChannel(ports.store, incident, channel)) });
  if (checks.some(({ status }) => status !== 'skipped')) return checks;
  const fix = 'Set up email, or add a channel that receives escalations of low severity.';
  return [...checks, { name: 'notification', ...failed('nobody was notified', fix) }];
}

async function checkEmail({ store, site }: TestPorts, { tenant, id }: Incident): Promise<Result> {
  if (!site.hasEmail) return skipped('it is not configured');
  if ((await countRecipients(store, tenant)) === 0) return skipped('no approver has an email address');
  const log = await listItems(store, schemas.log, incidentPartition(tenant, id), prefixes.log);
  const events = log.map(({ value }) => value.event);
  const fix =
    "Read the mail server's answer in Mendgate's log, and check the sender, its credentials and the addresses.";
  if (events.includes('notification_failed')) return failed('the mail server refused an email', fix);
  if (events.includes('users_notified')) return passed("the mail server accepted each approver's email");
  if (events.includes('notification_delayed')) return failed('an email could not be sent', fix);
  return pending('no email has been sent yet', fix);
}

async function checkChannel(store: Store, incident: Incident, channel: Channel): Promise<Result> {
  const { tenant, id, updatedAt } = incident;
  const testChannel = `\`mendgate integrations test channel ${channel.name}\``;
  const job = { tenant, incident: id, notification: { id, event: 'escalated', at: updatedAt } } as const;
  if (routeNotification(job, channel, { incident, hasThread: false }) === undefined)
    return skipped(`its routing (${formatRouting(channel.spec)}) leaves out a test alert, so run ${testChannel}`);
  const thread = (await loadItem(store, schemas.channelThread, keys.channelThread(tenant, id, channel.name)))?.value;
  const health = (await loadHealth(store, channel))?.value;
  const fix = `Correct its settings or credential, and run ${testChannel}.`;
  if (thread?.attempts || health?.dropped?.incident === id) return failed(health?.error ?? 'sending failed', fix);
  return thread?.incidentDigest ? passed('it accepted the message') : pending('no message has been sent yet', fix);
}
