import * as z from 'zod';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { Json } from '../../../contracts/common/json.ts';
import {
  type DefaultConfig,
  type SettingName,
  type SettingValue,
  settingSchemas,
} from '../../../contracts/config/settings.ts';
import type { Actor } from '../../../contracts/incidents/audit-log.ts';
import type { SettingVersion } from '../../../contracts/store/items.ts';
import { redactText } from '../common/redaction.ts';
import type { Settings } from '../ports/configuration.ts';
import type { Item, Store } from '../ports/storage.ts';
import { describeChanges } from './audit/record-change.ts';
import type { ChangeSet } from './commit.ts';
import { hashJson } from './hash.ts';
import { keys, settingPartition } from './keys.ts';
import { createItem, schemas } from './schemas.ts';

/** A saved version of a setting. It has a `value` if it is valid for this release, and otherwise a `problem`. */
export type StoredSetting<N extends SettingName> = {
  version: number;
  sha256: string;
  document: { [key: string]: Json };
} & ({ value: SettingValue<N>; problem?: undefined } | { value?: undefined; problem: MendgateError });

/** Reads what is left of even a damaged record, so that it can be replaced. */
const SavedFields = z.object({
  sha256: z.string().catch(''),
  document: z.record(z.string(), Json).optional().catch(undefined),
});

/** Validates a stored version of a setting. Never throws. */
export function parseStoredSetting<N extends SettingName>(name: N, item: Item): StoredSetting<N> {
  const { document, ...fields } = SavedFields.parse(item.body);
  const saved = { version: Number(/\d+$/.exec(item.sk)?.[0]), ...fields, document: document ?? {} };
  const parsed = settingSchemas[name].safeParse(document);
  // TypeScript cannot correlate the schema with the generic name.
  if (parsed.success) return { ...saved, value: parsed.data as SettingValue<N> };
  const problem = new MendgateError(
    'Unprocessable',
    `setting ${name} version ${saved.version} is invalid: ${formatIssues(parsed.error)}`,
    `Work that needs it fails until you correct it. Run \`mendgate config get ${name} > FILE\`, edit the file, and run \`mendgate config set ${name} FILE\`.`,
  );
  return { ...saved, problem };
}

/** Reads the latest saved version of a setting, or returns undefined if the default applies. */
export async function loadStoredSetting<N extends SettingName>(
  store: Pick<Store, 'query'>,
  tenant: string,
  name: N,
): Promise<StoredSetting<N> | undefined> {
  const [newest] = (await store.query({ pk: settingPartition(tenant, name), newestFirst: true, limit: 1 })).items;
  return newest && parseStoredSetting(name, newest);
}

/** Builds the write and the audit entry that replace a setting with a valid document. */
export function buildSettingVersion(
  change: Pick<SettingVersion, 'tenant' | 'document' | 'restoredFrom' | 'at'> & {
    name: SettingName;
  },
  previous: { version: number; sha256: string; value: unknown },
  actor: Actor,
): ChangeSet<{ name: SettingName; version: number; sha256: string }> {
  const { tenant, name, document, restoredFrom, at } = change;
  const version = previous.version + 1;
  const sha256 = hashJson(document);
  const changes = describeChanges(previous.value, settingSchemas[name].parse(document), redactText);
  const next: SettingVersion = { ...change, version, sha256, changes, by: actor.id };
  return {
    output: { name, version, sha256 },
    writes: [createItem(schemas.setting, keys.setting(tenant, name, version), next)],
    log: [
      {
        at,
        actor,
        event: 'setting_changed',
        subject: name,
        detail: {
          version,
          sha256,
          before: previous.sha256,
          changes,
          ...(restoredFrom !== undefined && { restoredFrom }),
        },
      },
    ],
  };
}

/** Creates the `Settings` port. It returns the tenant's latest version of a setting, or the default as version 0. */
export function createSettingsReader(store: Pick<Store, 'query'>, defaults: DefaultConfig): Settings {
  const defaultHashes: Partial<Record<SettingName, string>> = {};
  return {
    async read<N extends SettingName>(tenant: string, name: N) {
      const stored = await loadStoredSetting(store, tenant, name);
      if (stored === undefined) {
        const sha256 = defaultHashes[name] ?? hashJson(defaults[name] as Json);
        defaultHashes[name] = sha256;
        return { value: defaults[name], stamp: { document: name, version: 0, sha256 } };
      }
      // Another release may have saved a document that is invalid for this one. Fail closed instead of falling back.
      if (stored.problem) throw stored.problem;
      const stamp = { document: name, version: stored.version, sha256: stored.sha256 };
      return { value: stored.value, stamp };
    },
    getDefault: (name) => defaults[name],
  };
}

/**
 * Loads a tenant's masking patterns. Without the `settings` port, the deployment's default is not available.
 *
 * @throws MendgateError `Unprocessable` if the setting is invalid.
 */
export async function loadOwnPatterns(
  { store, settings }: { store: Pick<Store, 'query'>; settings?: Settings },
  tenant: string,
): Promise<readonly string[]> {
  const setting = await (settings?.read(tenant, 'masking') ?? loadStoredSetting(store, tenant, 'masking'));
  return setting?.value?.patterns ?? [];
}
