import type { SettingHistoryEntry } from '../../contracts/api/settings.ts';
import { deploymentUserId } from '../../contracts/auth/principal.ts';

/** Names a version of a setting. */
export const nameVersion = (version: number): string => (version === 0 ? 'the default' : `version ${version}`);

/** Says who saved a version. */
export const describeAuthor = ({ by = '-' }: SettingHistoryEntry): string =>
  by === deploymentUserId ? 'The deployment' : by;

/** Lists what a version changed. */
export function listVersionChanges({ version, restoredFrom, changes }: SettingHistoryEntry): string[] {
  if (version === 0) return ['The default of this installation'];
  if (restoredFrom !== undefined) return [`Restored ${nameVersion(restoredFrom)}`, ...changes];
  return changes.length > 0 ? changes : ['No change'];
}
