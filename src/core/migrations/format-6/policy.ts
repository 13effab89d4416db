// A policy can say which actions are never exempt from its rollback requirements.

import { isEarlierDefaultList } from '../../../shared/remediation/irreversible-actions.ts';
import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  name: string;
  document: { irreversible_actions?: string[] };
}

/** A team that had removed `object.delete` and `command.run` was left with the default list of format 4. */
function keepRemovedActions(setting: Setting): object {
  const listed = setting.document.irreversible_actions ?? [];
  if (setting.name !== 'policy' || !isEarlierDefaultList(listed) || listed.includes('object.delete')) return setting;
  const document = { ...setting.document, irreversible_actions_except: ['command.run', 'object.delete'] };
  return { ...setting, document };
}

export const migratePolicy: Migration = { SETTING: convertBody(keepRemovedActions) };
