import { MendgateError } from '../../../contracts/common/errors.ts';
import { SettingName } from '../../../contracts/config/settings.ts';
import type { Item } from '../ports/storage.ts';
import { type ItemSchema, parseItem, schemas, UnreadableItemError } from './schemas.ts';
import { parseStoredSetting } from './settings.ts';

const schemasByType = new Map<string, ItemSchema<unknown>>(
  Object.values(schemas).map((schema) => [schema.type, schema as ItemSchema<unknown>]),
);

/** The version of each item type that this release writes. */
export const currentVersions = Object.fromEntries([...schemasByType].map(([type, { v }]) => [type, v]));

/** Returns why an item cannot be read. Items of a type that this release does not have are never read, so they pass. */
export function findProblem(item: Item): UnreadableItemError | undefined {
  const schema = schemasByType.get(item.type);
  try {
    if (schema) parseItem(schema, item);
    return undefined;
  } catch (error) {
    if (error instanceof UnreadableItemError) return error;
    throw error;
  }
}

/**
 * Checks that the items that another release wrote can be migrated. A damaged item of the current version does not
 * count: it affects only the work that needs it.
 *
 * @param location - The data directory or table, for the error message.
 * @throws MendgateError `Unavailable` for the first item that cannot.
 */
export function assertCompatible(items: Iterable<Item>, location: string): void {
  for (const item of items) {
    const current = currentVersions[item.type] ?? item.v;
    const problem = item.v === current ? undefined : findProblem(item);
    if (problem === undefined) continue;
    const isNewer = item.v > current;
    throw new MendgateError(
      'Unavailable',
      `${location} was written by ${isNewer ? 'a newer Mendgate' : 'a Mendgate that is too old to upgrade from'}: ${problem.message}`,
      `Use that version, ${isNewer ? 'or restore a backup from before the upgrade' : 'or start with no data'}.`,
    );
  }
}

/** Returns an error for each item that cannot be read, and for each setting whose latest version is invalid. */
export function listStoredProblems(items: Iterable<Item>): MendgateError[] {
  const problems: MendgateError[] = [];
  const settings = new Map<string, Item>();
  for (const item of items) {
    const isSetting = item.type === schemas.setting.type;
    if (isSetting && item.sk > (settings.get(item.pk)?.sk ?? '')) settings.set(item.pk, item);
    const problem = isSetting ? undefined : findProblem(item);
    if (problem) problems.push(problem);
  }
  for (const item of settings.values()) {
    const name = SettingName.safeParse(item.body.name).data;
    const problem = name ? parseStoredSetting(name, item).problem : findProblem(item);
    if (problem) problems.push(problem);
  }
  return problems;
}
