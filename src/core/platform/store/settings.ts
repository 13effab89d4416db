import * as z from 'zod';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { Json } from '../../../contracts/common/json.ts';
import {
  type DefaultConfig,
  type SettingName,
  type SettingValue,
  settingSchemas,
} from '../../../contracts/config/settings.ts';
import type { Settings } from '../ports/configuration.ts';
import type { Item, Store } from '../ports/storage.ts';
import { hashJson } from './hash.ts';
import { settingPartition } from './keys.ts';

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
  const { sha256, document } = SavedFields.parse(item.body);
  const saved = { version: Number(/\d+$/.exec(item.sk)?.[0]), sha256, document: document ?? {} };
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
      return { value: stored.value, stamp: { document: name, version: stored.version, sha256: stored.sha256 } };
    },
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
