import { type ChannelSpec, getCredentialType } from '../../../contracts/channels/channel.ts';
import type { Entry, Problem } from '../../../contracts/configuration/document.ts';
import { credentialTypes } from '../../../contracts/connectors/connection.ts';
import { type CredentialType, PutCredentialRequest, parseSecret } from '../../../contracts/connectors/credential.ts';
import { parseFields } from '../../../shared/configuration/parse.ts';
import { assertOwnRole } from '../../platform/access/connections/connections.ts';
import {
  findRefusal,
  type Reference,
  readEach,
  referToEach,
  type SecretValues,
  type Section,
  type State,
  secretQuery,
  storedSecret,
} from '../section.ts';

type CredentialEntry = Entry<'credentials'>;

/** The keys that make up a Slack credential in place of `valueEnv`, with how the value of each starts. */
const slackPrefixes = { botTokenEnv: 'xoxb-', appTokenEnv: 'xapp-', signingSecretEnv: '' } as const;
const slackKeys = Object.keys(slackPrefixes) as (keyof typeof slackPrefixes)[];

function toRequest({ type, store, path, field, environment, service }: CredentialEntry, secrets: SecretValues) {
  const { valueEnv, botTokenEnv: botToken, appTokenEnv: appToken, signingSecretEnv: signingSecret } = secrets;
  const value = valueEnv ?? (botToken && JSON.stringify({ botToken, appToken, signingSecret }));
  return { type, store, path, field, environment, service, value };
}

/** Checks that a credential names its secret in exactly one way. */
function* checkSecretKeys(entry: CredentialEntry): Generator<Problem> {
  const isSplit = entry.type === 'slack' && entry.valueEnv === undefined;
  const isExternal = entry.store !== 'mendgate';
  const required = isExternal ? 'path' : isSplit ? 'botTokenEnv' : 'valueEnv';
  if (entry[required] === undefined) yield { path: [required], message: 'is required' };
  const allowed: readonly string[] = required === 'botTokenEnv' ? slackKeys : [required];
  for (const key of ['path', 'valueEnv', ...slackKeys] as const)
    if (entry[key] !== undefined && !allowed.includes(key))
      yield { path: [key], message: `is not allowed for this type and store, which take ${required}` };
}

/** The section `credentials`. */
export const credentials: Section<CredentialEntry> = {
  routes: ['put-credential', 'delete-credential'],
  hasOneSecret: true,
  async read({ client }) {
    const names = (await client.call('list-credentials')).items.map(({ name }) => name);
    return readEach(names, async (credential) => {
      const { body, etag } = await client.callWithEtag('get-credential', { params: { credential } });
      const { name: _name, deleting: _deleting, ...entry } = body;
      return { entry: { ...entry, ...(entry.store === 'mendgate' && { valueEnv: storedSecret }) }, etag };
    });
  },
  // The route replaces a credential together with its value.
  keepsSecrets: () => false,
  checkDeclared: checkSecretKeys,
  *check(entry, { name, stored, secrets }) {
    if (stored && stored.entry.type !== entry.type)
      yield { path: ['type'], message: `cannot be changed from ${stored.entry.type}. Use another name` };
    for (const key of slackKeys)
      if (secrets[key]?.startsWith(slackPrefixes[key]) === false)
        yield { path: [key], message: `the value of ${entry[key]} must start with ${slackPrefixes[key]}` };
    const { value, ...settings } = toRequest(entry, secrets);
    if (value === undefined) return;
    const path = entry.valueEnv === undefined ? [] : ['valueEnv'];
    for (const { message } of parseFields(PutCredentialRequest.shape.value, value).problems) yield { path, message };
    yield* findRefusal(path, () => parseSecret({ name, ...settings }, value));
  },
  async put(entry, { client, name, precondition, secrets }) {
    const body = toRequest(entry, secrets);
    await client.call('put-credential', { params: { credential: name }, query: secretQuery, body, ...precondition });
  },
  remove: ({ client, name }) => client.call('delete-credential', { params: { credential: name } }),
};

const referToCredential = (name: string | undefined): Reference[] =>
  name === undefined ? [] : [{ section: 'credentials', name, path: ['credential'] }];

function* checkCredentialType(result: State, name: string | undefined, accepted: readonly CredentialType[]) {
  const type = result.credentials.get(name ?? '')?.type;
  if (type !== undefined && !accepted.includes(type))
    yield { path: ['credential'], message: `must be of type ${accepted.join(' or ')}, but ${name} is of type ${type}` };
}

/** The section `connections`. */
export const connections: Section<Entry<'connections'>> = {
  routes: ['put-connection', 'delete-connection'],
  async read({ client }) {
    const names = (await client.call('list-connections')).items.map(({ name }) => name);
    return readEach(names, async (connection) => {
      const { body, etag } = await client.callWithEtag('get-connection', { params: { connection } });
      return { entry: body.spec, etag };
    });
  },
  listReferences: ({ credential }) => referToCredential(credential),
  check: (entry, { tenant, result }) => [
    ...checkCredentialType(result, entry.credential, credentialTypes[entry.type]),
    ...findRefusal(['roleArn'], () => assertOwnRole(tenant, entry)),
  ],
  async put(body, { client, name, precondition }) {
    await client.call('put-connection', { params: { connection: name }, body, ...precondition });
  },
  remove: ({ client, name }) => client.call('delete-connection', { params: { connection: name } }),
};

/** The section `channels`. Parsing has replaced the secrets of each entry with a credential. */
export const channels: Section<Entry<'channels'>> = {
  routes: ['put-channel', 'delete-channel'],
  async read({ client }) {
    const names = (await client.call('list-channels')).items.map(({ name }) => name);
    return readEach<Entry<'channels'>>(names, async (channel) => {
      const { body, etag } = await client.callWithEtag('get-channel', { params: { channel } });
      return { entry: body.spec, etag };
    });
  },
  listReferences: ({ credential, projects }) => [
    ...referToCredential(credential),
    ...referToEach('projects', ['projects'], projects),
  ],
  check: ({ credential, type }, { result }) => checkCredentialType(result, credential, [getCredentialType(type)]),
  async put(entry, { client, name, precondition }) {
    await client.call('put-channel', { params: { channel: name }, body: entry as ChannelSpec, ...precondition });
  },
  remove: ({ client, name }) => client.call('delete-channel', { params: { channel: name } }),
};
