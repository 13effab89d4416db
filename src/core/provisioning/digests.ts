// What a deployment remembers of the document that it has applied, so that it can tell what has changed since.
import { channelCredentialPrefix } from '../../contracts/channels/channel.ts';
import { copyAsJson } from '../../contracts/common/json.ts';
import {
  type Configuration,
  type EntryRef,
  listEntrySecrets,
  sectionNames,
} from '../../contracts/configuration/document.ts';
import type { EarlierProvisioned, Provisioned } from '../../contracts/store/items.ts';
import { hashJson } from '../platform/store/hash.ts';

/** A secret that a document names. `version` changes with the value, and is stored, so it must not reveal the value. */
export interface DeployedSecret {
  value: string;
  version: string;
}
/** The secrets that could be read, by the name that the document uses. */
export type DeployedSecrets = ReadonlyMap<string, DeployedSecret>;

/** Names an entry in the record. */
export const toEntryKey = ({ section, name }: EntryRef): string => `${section}/${name}`;

const hash = (value: unknown): string => hashJson(copyAsJson(value));

/**
 * Returns the digests of a document's entries.
 *
 * @param earlier - In an unchanged entry, a secret that cannot be read keeps its version, because Mendgate has its value.
 */
export function digestEntries(
  document: Configuration,
  secrets: DeployedSecrets,
  earlier: Provisioned['entries'] = {},
): Provisioned['entries'] {
  const entries: Provisioned['entries'] = {};
  for (const section of sectionNames)
    for (const [name, entry] of Object.entries<object>(document[section])) {
      const id = toEntryKey({ section, name });
      // A short digest lets the record of a large document fit in one item.
      const digest = hash(entry).slice(0, 16);
      const known = earlier[id]?.entry === digest ? earlier[id].secrets : {};
      const versions = listEntrySecrets({ section, name }, entry).map(({ key, variable }) => [
        key,
        secrets.get(variable)?.version ?? known[key] ?? 'missing',
      ]);
      entries[id] = { entry: digest, secrets: Object.fromEntries(versions) };
    }
  return entries;
}

/**
 * Converts the record of a release that provisioned only users, webhooks and channels. Its digests include the values of
 * secrets, so no migration of the data can do this. What is unchanged gets its present digest, and is not applied again.
 */
export function convertEarlierRecord(
  earlier: EarlierProvisioned,
  document: Configuration,
  secrets: DeployedSecrets,
): Provisioned {
  const present = digestEntries(document, secrets);
  const entries: Provisioned['entries'] = {};
  const read = (variable: string | undefined) => variable && secrets.get(variable)?.value;
  const keep = (ref: EntryRef, isSameEntry: boolean, isSameSecret = isSameEntry) => {
    const digests = present[toEntryKey(ref)];
    entries[toEntryKey(ref)] = {
      entry: digests && isSameEntry ? digests.entry : 'changed',
      secrets: digests && isSameSecret ? digests.secrets : {},
    };
  };
  for (const [name, digest] of Object.entries(earlier.users))
    keep({ section: 'users', name }, hash({ ...document.users[name] }) === digest);
  for (const [name, digest] of Object.entries(earlier.webhooks)) {
    const webhook = document.webhooks[name];
    const secret = read(webhook?.secretEnv);
    const isSameSecret = hash({ source: webhook?.source, secret }) === earlier.webhookSecrets[name];
    keep({ section: 'webhooks', name }, hash({ ...webhook, secretEnv: secret }) === digest, isSameSecret);
  }
  for (const [name, digest] of Object.entries(earlier.channels)) {
    const credential = channelCredentialPrefix + name;
    const { valueEnv, botTokenEnv, appTokenEnv } = document.credentials[credential] ?? {};
    const values = { tokenEnv: read(valueEnv), botTokenEnv: read(botTokenEnv), appTokenEnv: read(appTokenEnv) };
    const isSame = hash({ ...document.channels[name], credential: undefined, ...values }) === digest;
    keep({ section: 'channels', name }, isSame);
    keep({ section: 'credentials', name: credential }, isSame);
  }
  return { entries, removed: [] };
}
