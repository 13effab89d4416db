// Every saved version of a setting is kept. They are numbered from 1 without gaps, and version 0 is the default.

import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import type { SettingHistoryEntry } from '../../../contracts/api/settings.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import { type SettingName, settingSchemas } from '../../../contracts/config/settings.ts';
import type { SettingVersion } from '../../../contracts/store/items.ts';
import { nameVersion } from '../../../views/config/history.ts';
import { redactText } from '../common/redaction.ts';
import type { Ports } from '../ports/ports.ts';
import { describeChanges } from './audit/record-change.ts';
import { keys } from './keys.ts';
import { loadItem, skipUnreadable } from './read.ts';
import { schemas } from './schemas.ts';
import { loadStoredSetting } from './settings.ts';

type HistoryPorts = Pick<Ports, 'store' | 'settings'>;
type SettingRef = { tenant: string; name: SettingName };

/** One version of a setting. The default has no author and no time. */
type Version = Pick<SettingVersion, 'version' | 'document'> & Partial<SettingVersion>;

/** Returns undefined for a version that does not exist or is damaged. */
async function loadVersion(ports: HistoryPorts, { tenant, name }: SettingRef, version: number) {
  if (version === 0) {
    const document = copyAsJson(ports.settings.getDefault(name)) as SettingVersion['document'];
    return { version, document } as Version;
  }
  const key = keys.setting(tenant, name, version);
  return (await loadItem(ports.store, schemas.setting, key).catch(skipUnreadable))?.value;
}

/** @throws MendgateError `NotFound` if the setting has no such version. */
export async function requireVersion(ports: HistoryPorts, ref: SettingRef, version: number): Promise<Version> {
  const found = Number.isSafeInteger(version) ? await loadVersion(ports, ref, version) : undefined;
  if (found !== undefined) return found;
  throw new MendgateError(
    'NotFound',
    `setting ${ref.name} has no such version`,
    `Run \`mendgate config history ${ref.name}\` to list its versions.`,
  );
}

/** Returns a document as this release reads it or, if it is no longer valid, as it was saved. */
const normalizeDocument = (name: SettingName, { document }: Pick<Version, 'document'>): SettingVersion['document'] =>
  copyAsJson(settingSchemas[name].safeParse(document).data ?? document) as SettingVersion['document'];

/** Bounds the time of a comparison. */
const maxChangedLines = 2000;

/** Returns a version's document, and its unified diff from the version in effect if they differ. */
export async function compareVersion(ports: HistoryPorts, ref: SettingRef, found: Version) {
  const { name } = ref;
  const { version } = found;
  const current = (await loadStoredSetting(ports.store, ref.tenant, name)) ?? (await requireVersion(ports, ref, 0));
  const document = normalizeDocument(name, found);
  const [before = '', after = ''] = [normalizeDocument(name, current), document].map(
    (item) => `${JSON.stringify(item, null, 2)}\n`,
  );
  if (before === after) return { name, version, document };
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY, maxEditLength: maxChangedLines };
  const diff = createTwoFilesPatch(
    nameVersion(current.version),
    nameVersion(version),
    before,
    after,
    undefined,
    undefined,
    options,
  );
  return { name, version, document, diff: diff ?? `@@ More than ${maxChangedLines} lines differ. @@\n` };
}

/** Lists versions, newest first, each with what it changed. Values are redacted as they are in the audit log. */
export async function listVersions(
  ports: HistoryPorts,
  ref: SettingRef,
  { limit, cursor }: { limit: number; cursor?: string | undefined },
): Promise<{ items: SettingHistoryEntry[]; cursor: string | null }> {
  const latest = (await loadStoredSetting(ports.store, ref.tenant, ref.name))?.version ?? 0;
  const first = Math.min(latest, Number(cursor ?? latest));
  // An earlier release did not store the changes, so its versions are compared with the one before.
  const numbers = Array.from({ length: Math.min(limit, first) + 1 }, (_, index) => first - index);
  const versions = await Promise.all(numbers.map((number) => loadVersion(ports, ref, number)));
  const items = versions.slice(0, limit).flatMap((item, index) => {
    if (item === undefined) return [];
    const { version, by, at, restoredFrom } = item;
    const previous = versions[index + 1];
    const changes =
      item.changes ??
      (previous &&
        describeChanges(normalizeDocument(ref.name, previous), normalizeDocument(ref.name, item), redactText));
    return { version, by, at, restoredFrom, changes: changes ?? [] };
  });
  return { items, cursor: first >= limit ? String(first - limit) : null };
}
