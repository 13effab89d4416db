import type { Channel } from '../../../contracts/channels/channel.ts';
import type {
  ChannelJob,
  ChannelMessage,
  ChannelThread,
  Notification,
  SendResult,
} from '../../../contracts/channels/delivery.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { AnyRequest } from '../../../shared/remediation/request.ts';
import { isOpen } from '../../approvals/requests.ts';
import { toRequestFields } from '../../approvals/views.ts';
import { isUnseenEscalation } from '../../incidents/status.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { keys, prefixes, threadPartition } from '../../platform/store/keys.ts';
import { loadItem, loadItems } from '../../platform/store/read.ts';
import { createItem, deleteItem, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { describeUpdate, isObsolete, isReminder } from '../news.ts';
import { listChannels, loadHealth, recordSuccess, updateHealth } from './channels.ts';
import {
  buildMessage,
  type IncidentSnapshot,
  isBeingInvestigated,
  loadSnapshot,
  summarizeIncident,
} from './message.ts';
import { queueJob, routeNotification } from './routing.ts';
import { listVersions } from './size.ts';

type DeliveryPorts = Pick<Ports, 'clock' | 'store' | 'settings' | 'site' | 'channels' | 'channelJobs'>;
type ThreadRef = Pick<ChannelThread, 'tenant' | 'incident' | 'channel'>;

/** Longer than one attempt can take. */
const leaseSeconds = 60;
const pauseSeconds = 20;
const busySeconds = 6;
/** The longest delay that SQS supports. */
const maxDelaySeconds = 900;
/** About 18 hours. An escalation is retried until a human has seen it. */
const maxAttempts = 100;
/** A message that the channel refuses holds up the later ones, so it is given up sooner. */
const maxRejections = 4;
/** Bounds the size of a thread while its channel is down. */
const maxPending = 100;

/**
 * Adds the job's notification to the thread of each channel that it is routed to, and sends what is due. Delivery is at
 * least once. A failing channel is retried by a later job and does not fail this one.
 */
export async function deliverToChannels(ports: DeliveryPorts, job: ChannelJob): Promise<void> {
  const { store, clock } = ports;
  const { tenant } = job;
  const { incident } = await loadSnapshot(store, job);
  const channels = await listChannels(store, tenant);
  const threads = await loadItems(
    store,
    schemas.channelThread,
    threadPartition(tenant, incident.id),
    prefixes.channelThread,
  );
  for (const thread of threads)
    if (!channels.some(({ name }) => name === thread.value.channel)) await store.write([deleteItem(thread)]);

  const deliveries = channels.map(async (channel) => {
    const hasThread = threads.some(({ value }) => value.channel === channel.name);
    const notification = routeNotification(job, channel, { incident, hasThread });
    if (notification === undefined && !hasThread) return;
    const ref = { tenant, incident: incident.id, channel: channel.name };
    await updateThread(store, ref, (thread) => ({
      ...append(thread, notification),
      dueAt: thread.dueAt ?? clock.now(),
    }));
    let hasMore = true;
    while (hasMore) hasMore = await sendNext(ports, channel, ref);
  });
  const failure = (await Promise.allSettled(deliveries)).find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

const getKey = ({ tenant, incident, channel }: ThreadRef) => keys.channelThread(tenant, incident, channel);

async function updateThread(
  store: Store,
  ref: ThreadRef,
  change: (thread: ChannelThread) => ChannelThread,
): Promise<void> {
  await commit(store, ref, async () => {
    const stored = await loadItem(store, schemas.channelThread, getKey(ref));
    const thread = stored?.value ?? { ...ref, pending: [], seen: [], requestDigests: {}, refs: {}, attempts: 0 };
    return { output: null, writes: [upsertItem(schemas.channelThread, getKey(ref), stored, change(thread))] };
  });
}

function append(thread: ChannelThread, notification: Notification | undefined): ChannelThread {
  if (notification === undefined || thread.seen.includes(notification.id)) return thread;
  return {
    ...thread,
    pending: [...thread.pending, notification].slice(-maxPending),
    seen: [...thread.seen, notification.id].slice(-2 * maxPending),
  };
}

function digestRequest(request: AnyRequest, { incident }: IncidentSnapshot): string {
  const {
    status,
    planHash,
    approvals,
    expiresAt,
    escalationLevel = 0,
    question,
    takenBy,
    objections,
  } = toRequestFields(request);
  const comments = isOpen(request) ? (incident.comments?.count ?? 0) : 0;
  const occasional = [question, takenBy, objections].filter((value) => value !== undefined);
  return hashJson([status, planHash, approvals, expiresAt, escalationLevel, comments, ...occasional]);
}

/** The digest of a thread that has only the rules' finding. It is out of date once the investigation has a result. */
const preliminaryDigest = 'investigating';

function digestIncident(snapshot: IncidentSnapshot): string {
  const { status, isAcknowledged, needsDecision } = summarizeIncident(snapshot);
  return hashJson([hasEnded(status), isAcknowledged, needsDecision]);
}

/** Compares what the channel last received with the present state, so it does not matter where a change was made. */
function findUpdate(thread: ChannelThread, snapshot: IncidentSnapshot, at: string): Notification | undefined {
  const common = { id: deriveId(thread.incident, thread.channel, ...thread.seen.slice(-1)), at, isFollowUp: true };
  const changed = snapshot.requests.find(
    (request) =>
      request.id in thread.requestDigests && thread.requestDigests[request.id] !== digestRequest(request, snapshot),
  );
  if (changed !== undefined) return { ...common, event: 'approval_updated', approvalRequest: changed.id };
  if (thread.incidentDigest === preliminaryDigest && isBeingInvestigated(snapshot.incident)) return undefined;
  return thread.incidentDigest === digestIncident(snapshot) ? undefined : { ...common, event: 'incident_updated' };
}

/** Words the next notification. A reminder or escalation includes the whole request only for a channel that has not received it. */
function selectNext(thread: ChannelThread, snapshot: IncidentSnapshot, now: string): Notification | undefined {
  const [next] = thread.pending;
  if (next === undefined) return undefined;
  const worded = { ...next, text: next.text || describeUpdate(next, snapshot, now) || undefined };
  const isRepeated = isReminder(next) && (next.approvalRequest ?? '') in thread.requestDigests;
  return isRepeated ? { ...worded, approvalRequest: undefined } : worded;
}

const removePending = (thread: ChannelThread, notification: Notification): ChannelThread => ({
  ...thread,
  pending: thread.pending.filter(({ id }) => id !== notification.id),
  attempts: 0,
});

/** Removes a notification from the thread, and remembers the state that it showed. */
function complete(thread: ChannelThread, notification: Notification, snapshot: IncidentSnapshot): ChannelThread {
  const request = snapshot.requests.find(({ id }) => id === notification.approvalRequest);
  const incidentDigest = notification.event === 'investigating' ? preliminaryDigest : digestIncident(snapshot);
  return {
    ...removePending(thread, notification),
    requestDigests: { ...thread.requestDigests, ...(request && { [request.id]: digestRequest(request, snapshot) }) },
    ...(!['approval_updated', 'answer'].includes(notification.event) && { incidentDigest }),
  };
}

/** Sends the first pending notification under a lease. Returns whether to look for another one. */
async function sendNext(ports: DeliveryPorts, channel: Channel, ref: ThreadRef): Promise<boolean> {
  const { store } = ports;
  const stored = await loadItem(store, schemas.channelThread, getKey(ref));
  const now = ports.clock.now();
  if (stored?.value.dueAt === undefined || stored.value.dueAt > now) return false;
  const snapshot = await loadSnapshot(store, ref);
  const thread =
    stored.value.pending.length > 0 ? stored.value : append(stored.value, findUpdate(stored.value, snapshot, now));
  const notification = selectNext(thread, snapshot, now);
  const dueAt = notification && addSeconds(now, leaseSeconds);
  // After a conflict, the job that wrote the thread continues.
  const { ok } = await store.write([updateItem(schemas.channelThread, stored, { ...thread, dueAt })]);
  if (!ok || notification === undefined) return false;

  if (['slack', 'teams'].includes(channel.spec.type) && isObsolete(thread.pending[0] ?? notification, snapshot)) {
    await updateThread(store, ref, (current) => ({ ...removePending(current, notification), dueAt: now }));
    return true;
  }
  const result = await attempt(ports, channel, thread, await buildMessage(ports, snapshot, notification));
  if (result.is === 'busy') {
    await scheduleRetry(ports, ref, thread.attempts, busySeconds);
    return false;
  }
  if (result.is === 'failed') {
    const attempts = thread.attempts + 1;
    const isUnseen = ['escalated', 'no_action'].includes(notification.event) && isUnseenEscalation(snapshot.incident);
    if (result.isRejected ? attempts < maxRejections : attempts < maxAttempts || isUnseen) {
      await scheduleRetry(ports, ref, attempts, Math.min(pauseSeconds * 2 ** attempts, maxDelaySeconds));
      return false;
    }
    await updateHealth(store, channel, ({ dropped }) => ({
      dropped: { at: now, incident: ref.incident, total: (dropped?.total ?? 0) + 1 },
    }));
  }
  const refs = { ...thread.refs, ...(result.is === 'sent' && result.refs) };
  await indexSlackThread(ports, channel, ref, refs);
  await updateThread(store, ref, (current) => ({ ...complete(current, notification, snapshot), refs, dueAt: now }));
  if (result.is === 'sent') await recordSuccess(ports, channel);
  return true;
}

/** Lets a reply in a Slack thread find its incident. */
async function indexSlackThread(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { spec }: Channel,
  ref: ThreadRef,
  refs: ChannelThread['refs'],
): Promise<void> {
  const { tenant, incident, channel } = ref;
  const root = spec.type === 'slack' && refs[spec.conversation];
  const key = root && keys.slackThread(tenant, spec.conversation, root);
  if (key && !(await store.get(key)))
    await store.write([createItem(schemas.slackThread, key, { incident, channel, at: clock.now() })]);
}

/** Sends a message unless the channel is paused, shortens it if it is refused, and pauses a channel that fails. */
async function attempt(
  { store, clock, channels }: DeliveryPorts,
  channel: Channel,
  { refs }: ChannelThread,
  message: ChannelMessage,
): Promise<SendResult> {
  const pausedUntil = (await loadHealth(store, channel))?.value.pausedUntil;
  if (pausedUntil !== undefined && pausedUntil > clock.now()) return { is: 'failed', reason: 'the channel is paused' };
  let result: SendResult = { is: 'skipped' };
  // Vendors do not all say that size is the reason for a refusal.
  for (const version of listVersions(message, channel.spec.type)) {
    result = await channels.send(channel, refs, version);
    if (result.is !== 'failed' || !result.isRejected) break;
  }
  if (result.is !== 'failed') return result;
  const seconds = result.isRejected ? 0 : Math.min(result.retryAfterSeconds || pauseSeconds, maxDelaySeconds);
  await updateHealth(store, channel, () => ({ error: result.reason, pausedUntil: addSeconds(clock.now(), seconds) }));
  return result;
}

async function scheduleRetry(
  ports: DeliveryPorts,
  ref: ThreadRef,
  attempts: number,
  maxSeconds: number,
): Promise<void> {
  // Between 0.5 and 1. It spreads out the retries of an alert storm, which would hit the same rate limit again.
  const jitter = 0.5 + Number.parseInt(hashJson([ref.incident, attempts]).slice(0, 2), 16) / 512;
  const seconds = Math.ceil(maxSeconds * jitter);
  await updateThread(ports.store, ref, (thread) => ({
    ...thread,
    attempts,
    dueAt: addSeconds(ports.clock.now(), seconds),
  }));
  await queueJob(ports, { tenant: ref.tenant, incident: ref.incident }, seconds);
}
