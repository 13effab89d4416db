import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import {
  type DefaultConfig,
  type SettingName,
  type SettingValue,
  settingSchemas,
} from '../../contracts/config/settings.ts';
import type { Settings, Store } from '../ports.ts';
import { hashJson } from './hash.ts';
import { settingPartition } from './keys.ts';
import { parseItem, schemas } from './schemas.ts';

/** Creates the `Settings` port. It returns the tenant's latest version of a setting, or the default as version 0. */
export function createSettingsReader(store: Pick<Store, 'query'>, defaults: DefaultConfig): Settings {
  return {
    async read<N extends SettingName>(tenant: string, name: N) {
      const page = await store.query({ pk: settingPartition(tenant, name), newestFirst: true, limit: 1 });
      const newest = page.items[0];
      if (newest === undefined)
        return {
          value: defaults[name],
          stamp: { document: name, version: 0, sha256: hashJson(defaults[name] as Json) },
        };
      const { document, version, sha256 } = parseItem(schemas.setting, newest).value;
      // Another release may have saved a document that is invalid for this one. Fail closed instead of falling back.
      const parsed = settingSchemas[name].safeParse(document);
      if (!parsed.success)
        throw new MendgateError(
          'Unprocessable',
          `setting ${name} version ${version} is invalid: ${formatIssues(parsed.error)}`,
          'Save a corrected document with `mendgate config set`.',
        );
      return { value: parsed.data as SettingValue<N>, stamp: { document: name, version, sha256 } };
    },
  };
}
