import { isEarlierDefaultList } from '../../../shared/remediation/irreversible-actions.ts';
import { describeRemovedField } from '../../../views/config/removed-fields.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion } from '../migration.ts';
import { renameActions } from './renamed-actions.ts';

/** The fields that change, in whichever setting has them. */
interface Document {
  alwaysSafe?: object[];
  mayWaiveDefaultBand?: boolean;
  customResources?: string[];
  gapFactor?: number;
  irreversible_actions?: string[];
}

interface Setting {
  tenant: string;
  name: string;
  version: number;
  document: Document;
}

function convertDocument(saved: Document): object {
  const { alwaysSafe: _a, mayWaiveDefaultBand: _m, customResources: _c, gapFactor: _g, ...kept } = renameActions(saved);
  const listed = kept.irreversible_actions;
  // The list named every irreversible action, and format 6 has two more.
  return listed && isEarlierDefaultList(listed)
    ? { ...kept, irreversible_actions: [...listed, 'command.run', 'object.delete'] }
    : kept;
}

/**
 * A version keeps its hash, by which audit entries and decisions refer to it. A waiver does not become an approval rule,
 * because a rule would also approve a fix that has just failed. An owner has to decide that.
 */
export const convertSetting: Conversion<Setting> = async (record, { read, warn }) => {
  const { tenant, name, version, document } = record.body;
  const { alwaysSafe = [], mayWaiveDefaultBand } = document;
  const waivers = { ...(alwaysSafe.length > 0 && { alwaysSafe }), ...(mayWaiveDefaultBand && { mayWaiveDefaultBand }) };
  for (const [field, value] of Object.entries(waivers))
    if (!(await read(keys.setting(tenant, name, version + 1))))
      warn(
        `Some plans of tenant ${tenant} now ask for approval. ${describeRemovedField(`${name}.${field}`)}. Its value was ${JSON.stringify(value)}.`,
      );
  return [{ ...record, body: { ...record.body, document: convertDocument(document) } }];
};
