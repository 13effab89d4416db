import type { MendgateError } from '../../../contracts/common/errors.ts';
import { SettingName } from '../../../contracts/config/settings.ts';
import type { Item } from '../ports/storage.ts';
import { type ItemSchema, parseItem, schemas, UnreadableItemError } from './schemas.ts';
import { parseStoredSetting } from './settings.ts';

const schemasByType = new Map<string, ItemSchema<unknown>>(
  Object.values(schemas).map((schema) => [schema.type, schema as ItemSchema<unknown>]),
);

/** Returns the schema of an item type, if this release has it. */
export const findSchema = (type: string): ItemSchema<unknown> | undefined => schemasByType.get(type);

/** Returns why an item cannot be read. Items of a type that this release does not have are never read, so they pass. */
export function findProblem(item: Item): UnreadableItemError | undefined {
  const schema = findSchema(item.type);
  try {
    if (schema) parseItem(schema, item);
    return undefined;
  } catch (error) {
    if (error instanceof UnreadableItemError) return error;
    throw error;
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
