import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import type { SettingHistoryEntry } from '../../contracts/api/settings.ts';

/** Names a version of a setting. */
export const nameVersion = (version: number): string => (version === 0 ? 'the default' : `version ${version}`);

/** Says who saved a version. */
export const describeAuthor = ({ by = '-', isDeployed }: SettingHistoryEntry): string =>
  isDeployed ? 'The deployment' : by;

/** Lists what a version changed. */
export function listVersionChanges({ version, restoredFrom, changes }: SettingHistoryEntry): string[] {
  if (version === 0) return ['The default of this installation'];
  if (restoredFrom !== undefined) return [`Restored ${nameVersion(restoredFrom)}`, ...changes];
  return changes.length > 0 ? changes : ['No change'];
}

type Version = { version: number; document: object };

/** Returns the unified diff between two versions of a setting, or undefined if their documents are the same. */
export function diffVersions(from: Version, to: Version): string | undefined {
  const [before = '', after = ''] = [from, to].map(({ document }) => `${JSON.stringify(document, null, 2)}\n`);
  if (before === after) return undefined;
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  return createTwoFilesPatch(
    nameVersion(from.version),
    nameVersion(to.version),
    before,
    after,
    undefined,
    undefined,
    options,
  );
}
