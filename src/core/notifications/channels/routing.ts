import { isMoreSevere } from '../../../contracts/alerts/alert.ts';
import { type Channel, canEditMessages } from '../../../contracts/channels/channel.ts';
import type { ChannelJob, Notification } from '../../../contracts/channels/delivery.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { AuditEntry } from '../../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { OutboxRow } from '../../../contracts/store/items.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { channelPartition, indexes, threadPartition } from '../../platform/store/keys.ts';
import { parseList } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { listChannels } from './channels.ts';
import { getRoutingFacts, isBeingInvestigated, isInChannelProjects } from './message.ts';

type QueuePorts = Pick<Ports, 'store' | 'channelJobs'>;
type NotificationRow = Extract<OutboxRow, { kind: 'notify' | 'announce' }>;

/** A channel that knows of an incident gets these, whatever its routing. */
const followUpEvents: readonly Notification['event'][] = [
  'reminder',
  'approval_escalated',
  'policy_overridden',
  'rolled_back',
  'no_action',
  'recovered',
  'looks_healthy',
  'closed',
  'temporary_change',
];
/** The audit events after which a message that was sent may be out of date. */
const stateChanges =
  /^(approval|alternative|comment|decision|question|plan|steps|triage|investigation|remediation|operation|incident)_/;

/** Without a model, the request or the escalation follows sooner than this, and is then the first message. */
const findingDelaySeconds = 2;

/** Returns the job's notification as a channel should receive it, or undefined if it should not. */
export function routeNotification(
  { notification, alsoFor, channels = [] }: ChannelJob,
  { name, spec }: Channel,
  { incident, hasThread }: { incident: Incident; hasThread: boolean },
): Notification | undefined {
  if (notification === undefined || channels.includes(name)) return notification;
  const { severity } = getRoutingFacts(incident);
  const isAbout = (event: Notification['event']) => event === notification.event || event === alsoFor;
  const isSelected = isInChannelProjects({ spec }, incident.project) && !isMoreSevere(spec.minSeverity, severity);
  if (notification.event === 'investigating') {
    // The result replaces this message, so the channel must want the result whichever it is.
    const wantsResult = spec.events.includes('approval_requested') && spec.events.includes('escalated');
    const isFirst = !hasThread && isBeingInvestigated(incident);
    return isSelected && wantsResult && isFirst && canEditMessages(spec) ? notification : undefined;
  }
  if (isSelected && spec.events.some(isAbout))
    return hasThread ? notification : { ...notification, isUpdate: undefined };
  return hasThread && followUpEvents.some(isAbout) ? { ...notification, isFollowUp: true } : undefined;
}

const hasItems = async (store: Store, pk: string) => (await store.query({ pk, limit: 1 })).items.length > 0;

/** Queues work for the channel worker. */
export const queueJob = ({ channelJobs }: QueuePorts, job: ChannelJob, delaySeconds = 0): Promise<void> =>
  channelJobs.send(JSON.stringify(job), { delaySeconds });

function toJob(row: NotificationRow): ChannelJob | undefined {
  const { tenant, incident, id, at } = row;
  if (row.kind === 'notify')
    return {
      tenant,
      incident,
      notification: { id, at, event: 'approval_requested', approvalRequest: row.approvalRequest },
    };
  if (row.event === 'assigned') return undefined;
  const { event, alsoFor, isUpdate, news, pullRequest, approvalRequest, channels } = row;
  return {
    tenant,
    incident,
    alsoFor,
    channels,
    notification: { id, at, event, news, pullRequest, approvalRequest, isUpdate },
  };
}

/** Passes a notification row on to the channels. Call it before the first attempt to email the row. Safe to repeat. */
export async function queueForChannels(ports: QueuePorts, row: OutboxRow): Promise<void> {
  if (row.kind !== 'notify' && row.kind !== 'announce') return;
  if (row.attempts || !(await hasItems(ports.store, channelPartition(row.tenant)))) return;
  const job = toJob(row);
  if (job !== undefined) await queueJob(ports, job);
}

/** Queues the first message about an incident if the rules have a finding, and an update of any outdated messages. */
export async function queueChannelUpdate(ports: QueuePorts, entry: AuditEntry): Promise<void> {
  const { tenant, incident, event, at, detail } = entry;
  const hasFinding = event === 'incident_diagnosed' && detail.health === 'unhealthy';
  if (hasFinding && (await hasItems(ports.store, channelPartition(tenant)))) {
    const notification = { id: deriveId(incident, 'investigating'), at, event: 'investigating' as const };
    await queueJob(ports, { tenant, incident, notification }, findingDelaySeconds);
  }
  if (stateChanges.test(event) && (await hasItems(ports.store, threadPartition(tenant, incident))))
    await queueJob(ports, { tenant, incident });
}

/** Queues the deliveries that are overdue, which means that their worker crashed or their job was lost. */
export async function queueOverdueDeliveries(ports: QueuePorts, tenant: string, now: string): Promise<void> {
  for (const { name } of await listChannels(ports.store, tenant)) {
    const { items } = await ports.store.queryIndex({ list: indexes.dueThreads(tenant, name), limit: 100 });
    for (const { value } of parseList(schemas.channelThread, items)) {
      const { incident, dueAt = now } = value;
      if (dueAt <= addSeconds(now, -5)) await queueJob(ports, { tenant, incident });
    }
  }
}
