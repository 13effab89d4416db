import {
  type Channel,
  type ChannelHealth,
  type ChannelSpec,
  type ChannelStatus,
  getCredentialType,
} from '../../../contracts/channels/channel.ts';
import type { SlackApp } from '../../../contracts/channels/slack.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { WorkflowSettings } from '../../../contracts/config/settings.ts';
import type { ConnectionTest } from '../../../contracts/connectors/connection.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { formatDestination } from '../../../views/channels/channel.ts';
import { type Change, commitChange, requireCredentialOfType } from '../../platform/access/connections/connections.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { channelPartition, indexes, keys, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem, parseList, requireItem } from '../../platform/store/read.ts';
import { checkUnchanged, deleteItem, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { assertVersion, toEtag } from '../../platform/store/versions.ts';

type ChangePorts = Pick<Ports, 'store' | 'clock'>;
type ChannelRef = Pick<Channel, 'tenant' | 'name'>;

/** Every notification is matched against every channel. */
const maxChannels = 100;

/** Lists a tenant's channels by name. */
export async function listChannels(store: Store, tenant: string): Promise<Channel[]> {
  return (await listItems(store, schemas.channel, channelPartition(tenant), prefixes.channel)).map(
    ({ value }) => value,
  );
}

/** Lists the channels that post to a Slack conversation with an app. */
export async function listSlackChannels(store: Store, app: SlackApp, conversation: string): Promise<Channel[]> {
  return (await listChannels(store, app.tenant)).filter(
    ({ spec }) => spec.type === 'slack' && spec.credential === app.credential && spec.conversation === conversation,
  );
}

/** Loads a channel, or throws `NotFound`. */
export const requireChannel = (store: Store, { tenant, name }: ChannelRef) =>
  requireItem(store, schemas.channel, keys.channel(tenant, name), `channel ${name}`);

/** Loads the recent results of a channel, if it has been used. */
export const loadHealth = (store: Store, { tenant, name }: ChannelRef) =>
  loadItem(store, schemas.channelHealth, keys.channelHealth(tenant, name));

/** Merges changes into the health of a channel. */
export async function updateHealth(
  store: Store,
  channel: ChannelRef,
  change: (health: ChannelHealth) => ChannelHealth,
): Promise<void> {
  const key = keys.channelHealth(channel.tenant, channel.name);
  await commit(store, { tenant: channel.tenant, incident: tenantLogId }, async () => {
    const stored = await loadHealth(store, channel);
    const health = stored?.value ?? {};
    return { output: null, writes: [upsertItem(schemas.channelHealth, key, stored, { ...health, ...change(health) })] };
  });
}

/** Records that a channel accepted a message. */
export const recordSuccess = ({ store, clock }: ChangePorts, channel: ChannelRef): Promise<void> =>
  updateHealth(store, channel, () => ({ lastSuccessAt: clock.now(), error: undefined, pausedUntil: undefined }));

/** Adds the delivery status to a channel. */
export async function loadChannelStatus(store: Store, channel: Channel): Promise<ChannelStatus> {
  const { items } = await store.queryIndex({ list: indexes.dueThreads(channel.tenant, channel.name), limit: 20 });
  const retrying = parseList(schemas.channelThread, items).flatMap(({ value }) => {
    const { incident, attempts, dueAt } = value;
    return attempts > 0 && dueAt !== undefined ? [{ incident, attempts, nextAttemptAt: dueAt }] : [];
  });
  return { ...channel, health: (await loadHealth(store, channel))?.value ?? {}, retrying };
}

/**
 * Creates or replaces a channel.
 *
 * @throws MendgateError `Unprocessable` if its credential is missing or has the wrong type.
 */
export async function putChannel(ports: ChangePorts, change: Change, spec: ChannelSpec): Promise<Channel> {
  const { store } = ports;
  const { tenant, name } = change;
  const { type, credential, projects, minSeverity, events } = spec;
  const detail = { type, uses: credential, address: formatDestination(spec), projects, minSeverity, events };
  await commitChange(ports, change, { event: 'channel_saved', detail }, async () => {
    const key = keys.channel(tenant, name);
    const stored = await loadItem(store, schemas.channel, key);
    await assertVersion(store, change.precondition, { tenant, type: 'channel', name, etag: toEtag(stored) });
    if (stored === undefined && (await listChannels(store, tenant)).length >= maxChannels)
      throw new MendgateError(
        'Unprocessable',
        `the limit of ${maxChannels} channels has been reached`,
        'Remove unused channels first.',
      );
    return [
      upsertItem(schemas.channel, key, stored, { tenant, name, spec }),
      checkUnchanged(await requireCredentialOfType(store, tenant, credential, [getCredentialType(type)])),
    ];
  });
  return { tenant, name, spec };
}

const listChainChannels = ({ escalation = [] }: WorkflowSettings) => escalation.flatMap(({ channels }) => channels);

/** Throws `InvalidInput` if the escalation chain names a channel that does not exist, and so would notify nobody. */
export async function assertChainChannels(store: Store, tenant: string, workflow: WorkflowSettings): Promise<void> {
  const known = (await listChannels(store, tenant)).map(({ name }) => name);
  const unknown = listChainChannels(workflow).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `escalation: channel ${unknown} does not exist`,
      'Nothing was changed. Add it with `mendgate integrations set channel` first.',
    );
}

/**
 * Deletes a channel and returns it. Its undelivered notifications are discarded when they are next due.
 *
 * @throws MendgateError `Conflict` if the escalation chain names it.
 */
export async function deleteChannel(ports: ChangePorts & Pick<Ports, 'settings'>, change: Change): Promise<Channel> {
  const { value } = await requireChannel(ports.store, change);
  if (listChainChannels((await ports.settings.read(value.tenant, 'workflow')).value).includes(value.name))
    throw new MendgateError(
      'Conflict',
      `the escalation chain uses channel ${value.name}`,
      'Remove it from the workflow setting first.',
    );
  await commitChange(ports, change, { event: 'channel_deleted', detail: {} }, async () => {
    const { tenant, name, precondition } = change;
    const stored = await requireChannel(ports.store, change);
    await assertVersion(ports.store, precondition, { tenant, type: 'channel', name, etag: toEtag(stored) });
    const health = await loadHealth(ports.store, change);
    return [deleteItem(stored), ...(health ? [deleteItem(health)] : [])];
  });
  return value;
}

/** Sends a test message once, and records the result like that of any other message. */
export async function testChannel(
  ports: ChangePorts & Pick<Ports, 'ids' | 'channels'>,
  change: Change,
): Promise<ConnectionTest> {
  const { value: channel } = await requireChannel(ports.store, change);
  await commitChange(ports, change, { event: 'channel_tested', detail: {} }, async () => []);
  const result = await ports.channels.send(
    channel,
    {},
    {
      id: ports.ids.next(),
      event: 'test',
      at: ports.clock.now(),
      isFollowUp: false,
      title: 'Test message from Mendgate',
      facts: [{ label: 'Channel', value: channel.name }],
      links: [],
    },
  );
  if (result.is === 'failed') {
    await updateHealth(ports.store, channel, () => ({ error: result.reason }));
    return { ok: false, message: result.reason };
  }
  await recordSuccess(ports, channel);
  return { ok: true, message: 'The test message was accepted.' };
}
