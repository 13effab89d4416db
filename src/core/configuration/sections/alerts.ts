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

/** The source and the authentication of a webhook cannot be changed, so one with others is created again. */
const isSameEndpoint = (a: WebhookEntry, b: WebhookEntry): boolean =>
  a.source === b.source && isJsonEqual(getAuth(a), getAuth(b));

/** A built-in webhook always exists, and its secret is the server's own. */
const isBuiltIn = (id: string, entry: WebhookEntry, installation: Installation): boolean =>
  hasBuiltIns(installation) && id === entry.source && isSameEndpoint(entry, { source: entry.source });

const toSettings = ({ cluster, clusters, mapping }: WebhookEntry, secret?: string) => ({
  cluster: cluster ?? undefined,
  clusters,
  mapping,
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
      const entry = { source, auth, cluster, clusters, mapping, disabled: status === 'disabled' || undefined };
      if (isBuiltIn(webhook, entry, target))
        return { entry, etag, initial: { source, auth, cluster: target.clusters[0] ?? null } };
      return { entry: { ...entry, secretEnv: auth.kind === 'sns' ? undefined : storedSecret }, etag };
    });
  },
  complete: (entry, { clusters, stored, mayRestore }) => ({
    ...entry,
    auth: getAuth(entry),
    cluster: entry.cluster === undefined ? (clusters[0] ?? null) : entry.cluster,
    disabled: entry.disabled || (stored?.entry.disabled && !mayRestore) || undefined,
  }),
  explainKept({ disabled }, { stored, mayRestore }) {
    if (disabled || mayRestore || !stored?.entry.disabled) return undefined;
    return 'was disabled on the server, and stays disabled. Enable it in the console';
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
    const isNew = !stored || !isSameEndpoint(entry, stored.entry);
    if (secretEnv !== undefined && auth.kind === 'sns')
      yield { path: ['secretEnv'], message: 'is not allowed, because SNS signs its messages' };
    // An export of a built-in webhook names no secret. Where it is not built in, the server generates one.
    if (secretEnv === undefined && isNew && auth.kind !== 'sns' && id !== source)
      yield { path: ['secretEnv'], message: 'is required. Name the variable that has the secret' };
  },
  async put(entry, { client, name: id, stored, precondition, secrets }) {
    const params = { webhook: id };
    const body = toSettings(entry, secrets.secretEnv);
    const isKept = stored !== undefined && isSameEndpoint(entry, stored.entry);
    if (stored && !isKept) await client.call('remove-webhook', { params });
    const { warning } = isKept
      ? await client.call('update-webhook', { params, query: { revoke: 'true' }, body, ...precondition })
      : (await client.call('add-webhook', { body: { id, source: entry.source, auth: getAuth(entry), ...body } }))
          .webhook;
    const disabled = entry.disabled === true;
    if (disabled !== (isKept && stored.entry.disabled === true))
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
