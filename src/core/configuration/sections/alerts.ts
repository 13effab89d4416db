import { alertSources } from '../../../contracts/alerts/sources.ts';
import { CreateWebhookRequest } from '../../../contracts/api/webhooks.ts';
import { parseInstant } from '../../../contracts/common/time.ts';
import type { Entry } from '../../../contracts/configuration/document.ts';
import { parseFields } from '../../../shared/configuration/parse.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { checkSelection } from '../../alerts/matching.ts';
import { getPeriod } from '../../alerts/silences.ts';
import { assertWebhookSettings } from '../../platform/access/auth/webhooks.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { findRefusal, hasBuiltIns, type Installation, readEach, type Section, storedSecret } from '../section.ts';

type WebhookEntry = Entry<'webhooks'>;

const getAuth = ({ source, auth }: WebhookEntry) => auth ?? alertSources[source].auth;

const isSameEndpoint = (a: WebhookEntry, b: WebhookEntry): boolean =>
  a.source === b.source && isJsonEqual(getAuth(a), getAuth(b));

/** A built-in webhook always exists, and its secret is the server's own. */
const isBuiltIn = (id: string, entry: WebhookEntry, installation: Installation): boolean =>
  hasBuiltIns(installation) && id === entry.source && isSameEndpoint(entry, { source: entry.source });

const toSettings = ({ cluster, clusters, mapping }: WebhookEntry, secret?: string) => ({
  cluster: cluster ?? undefined,
  clusters: clusters ?? undefined,
  mapping: mapping ?? undefined,
  secret,
});

/** The section `webhooks`. */
export const webhooks: Section<WebhookEntry> = {
  routes: ['add-webhook', 'update-webhook', 'set-webhook-status', 'remove-webhook'],
  hasOneSecret: true,
  async read(target, declared) {
    const { client } = target;
    // The list lacks the removed webhooks.
    const names = [...(await client.listAll('list-webhooks')).map(({ id }) => id), ...declared];
    return readEach<WebhookEntry>(names, async (webhook) => {
      const { body, etag } = await client.callWithEtag('get-webhook', { params: { webhook } });
      const { source, auth, cluster = null, clusters, mapping, status } = body;
      const isOwn = !isBuiltIn(webhook, { source, auth }, target);
      const secretEnv = isOwn && auth.kind !== 'sns' ? storedSecret : undefined;
      const disabled = status === 'disabled' || undefined;
      const exported = { source, auth, cluster, clusters, mapping, disabled, secretEnv };
      const entry = { ...exported, clusters: clusters ?? null, mapping: mapping ?? null };
      const initial = { source, auth, cluster: target.clusters[0] ?? null, clusters: null, mapping: null };
      return { entry, exported, etag, ...(!isOwn && { initial }) };
    });
  },
  complete(entry, { clusters, stored, mayRestore }) {
    // A mapping only fits the source that it was written for.
    const storedMapping = stored?.entry.source === entry.source ? stored.entry.mapping : undefined;
    return {
      ...entry,
      auth: getAuth(entry),
      cluster: entry.cluster === undefined ? (clusters[0] ?? null) : entry.cluster,
      clusters: entry.clusters === undefined ? (stored?.entry.clusters ?? null) : entry.clusters,
      mapping: entry.mapping === undefined ? (storedMapping ?? null) : entry.mapping,
      disabled: entry.disabled || (stored?.entry.disabled && !mayRestore) || undefined,
    };
  },
  explainKept({ source, disabled, clusters, mapping }, { stored, mayRestore }) {
    if (stored?.entry.disabled && !disabled && !mayRestore)
      return 'was disabled on the server, and stays disabled. Enable it in the console';
    if (stored?.entry.clusters && clusters === undefined)
      return 'stays limited to its clusters. To lift the limit, set clusters: null';
    if (stored?.entry.mapping && mapping === undefined && stored.entry.source === source)
      return 'keeps its mapping. To remove it, set mapping: null';
    return undefined;
  },
  keepsSecrets: isSameEndpoint,
  *checkDeclared(entry, context) {
    if (entry.secretEnv !== undefined && isBuiltIn(context.name, entry, context))
      yield {
        path: [],
        message: 'is the name of a built-in webhook, which has its own secret. Choose another one, such as alerts',
      };
  },
  *check(entry, { name: id, secrets, stored }) {
    const { source, secretEnv } = entry;
    const auth = getAuth(entry);
    const request = { id, source, auth, ...toSettings(entry, secrets.secretEnv) };
    for (const { path, message } of parseFields(CreateWebhookRequest, request).problems)
      yield path[0] === 'secret'
        ? { path: ['secretEnv'], message: `the value of ${secretEnv} ${message}` }
        : { path, message };
    yield* findRefusal(['mapping'], () => assertWebhookSettings({ source, auth }, toSettings(entry)));
    if (secretEnv !== undefined && auth.kind === 'sns')
      yield { path: ['secretEnv'], message: 'is not allowed, because SNS signs its messages' };
    // An export of a built-in webhook names no secret. Where it is not built in, the server generates one.
    const needsSecret = stored ? getAuth(stored.entry).kind === 'sns' : id !== source;
    if (secretEnv === undefined && needsSecret && auth.kind !== 'sns')
      yield { path: ['secretEnv'], message: 'is required. Name the variable that has the secret' };
  },
  async put(entry, { client, name: id, stored, precondition, secrets }) {
    const params = { webhook: id };
    const settings = toSettings(entry, secrets.secretEnv);
    const endpoint = { source: entry.source, auth: getAuth(entry) };
    const body = { ...settings, ...(stored && !isSameEndpoint(entry, stored.entry) && { endpoint }) };
    const { warning } = stored
      ? await client.call('update-webhook', { params, query: { revoke: 'true' }, body, ...precondition })
      : (await client.call('add-webhook', { body: { id, ...endpoint, ...settings } })).webhook;
    const disabled = entry.disabled === true;
    if (disabled !== (stored?.entry.disabled === true))
      await client.call('set-webhook-status', { params, body: { disabled } });
    return [warning];
  },
  remove: ({ client, name }) => client.call('remove-webhook', { params: { webhook: name } }),
};

/** The section `silences`. A silence without a name or weekly times belongs to one occasion, and is left alone. */
export const silences: Section<Entry<'silences'>> = {
  routes: ['create-silence', 'expire-silence'],
  async read({ client }) {
    const { items } = await client.call('list-silences');
    const standing = items.filter(({ name, weekly }) => name !== undefined || weekly !== undefined);
    return new Map(standing.map(({ id, name = id.toLowerCase(), createdBy: _, ...entry }) => [name, { entry, id }]));
  },
  complete: (entry, { stored, now }) => {
    const endsAt = parseInstant(entry.endsAt) ?? entry.endsAt;
    // A silence lasts at most a year, so one with a new end starts again.
    const start = entry.startsAt ?? (stored?.entry.endsAt === endsAt ? stored.entry.startsAt : now);
    return {
      ...entry,
      comment: redactText(sanitizeLine(entry.comment)),
      startsAt: parseInstant(start) ?? start,
      endsAt,
    };
  },
  explainSkip({ endsAt }, { now }) {
    const end = parseInstant(endsAt);
    return end !== undefined && end <= now ? 'has ended. Delete the entry, or move its end' : undefined;
  },
  check: (entry, { now }) => [
    ...findRefusal(['match'], () => checkSelection(entry)),
    ...findRefusal(['endsAt'], () => getPeriod(entry, now)),
  ],
  // A silence cannot be edited. Its successor comes first, so that no alert gets through in between.
  async put(entry, { client, name, stored }) {
    await client.call('create-silence', { body: { name, ...entry } });
    if (stored?.id) await client.call('expire-silence', { params: { silence: stored.id } });
  },
  remove: ({ client, stored }) => client.call('expire-silence', { params: { silence: stored?.id ?? '' } }),
};
