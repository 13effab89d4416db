// A document lists a setting as a JSON Merge Patch (RFC 7386) of its default.
import { isRecord } from '../../contracts/common/json.ts';
import { type SettingName, settingSchemas } from '../../contracts/config/settings.ts';

/**
 * Returns the document that an entry of `settings` stands for. It may be invalid. An entry that is a valid document by
 * itself replaces the default, so that what it leaves out stays unset.
 */
export function resolveSetting(name: SettingName, entry: object, defaults: object): object {
  const whole = settingSchemas[name].safeParse(entry);
  if (whole.success) return whole.data;
  const merged = applyPatch(defaults, entry) as object;
  return settingSchemas[name].safeParse(merged).data ?? merged;
}

function applyPatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const fields = new Map(isRecord(target) ? Object.entries(target) : []);
  for (const [key, value] of Object.entries(patch))
    if (value === null) fields.delete(key);
    else fields.set(key, applyPatch(fields.get(key), value));
  return Object.fromEntries(fields);
}
