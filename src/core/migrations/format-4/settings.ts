import type { Json } from '../../../contracts/common/json.ts';
import { isEarlierDefaultList } from '../../../contracts/remediation/irreversible-actions.ts';
import { isAutomatic, type Policy, type PolicyCondition } from '../../../contracts/remediation/policy.ts';
import { unknownDeployment } from '../../../contracts/store/items.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext, Draft } from '../migration.ts';
import { renameActions } from './renamed-actions.ts';

interface SafeAction {
  action: string;
  cluster?: string;
  namespace?: string;
  name?: string;
  minConfidence?: number;
}

/** The fields that change, in whichever setting has them. */
interface Document {
  alwaysSafe?: SafeAction[];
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

/** A version keeps its hash, by which audit entries and decisions refer to it. */
export const convertSetting: Conversion<Setting> = async (record, context) => {
  const { tenant, name, version, document } = record.body;
  const body = { ...record.body, document: convertDocument(document), deployedSha256: unknownDeployment };
  const isCurrentAutonomy = name === 'autonomy' && !(await context.read(keys.setting(tenant, name, version + 1)));
  return [{ ...record, body }, ...(isCurrentAutonomy ? await moveWaiversToPolicy(record.body, context) : [])];
};

const automaticBand = {
  can_auto_apply: true,
  requires_approval: false,
  notification_required: true,
  rollback_required: true,
};
const maxRules = 200;

/** Saves a version of the policy with rules that do what `alwaysSafe` and `mayWaiveDefaultBand` did. */
async function moveWaiversToPolicy({ tenant, document }: Setting, context: ConversionContext): Promise<Draft[]> {
  const { alwaysSafe = [], mayWaiveDefaultBand } = renameActions(document);
  if (alwaysSafe.length === 0 && !mayWaiveDefaultBand) return [];
  const { policy, version } = await loadPolicy(tenant, context);
  const band = isAutomatic(policy.bands.AUTO) && policy.bands.AUTO?.rollback_required ? 'AUTO' : 'ALWAYS_SAFE';
  // An action that does not fit asks for approval.
  const first = alwaysSafe
    .slice(0, Math.max(0, maxRules - 1 - policy.conditions.length))
    .map((safe, index): PolicyCondition => ({ id: `always-safe-action-${index + 1}`, band, when: toCondition(safe) }));
  const last = mayWaiveDefaultBand
    ? [{ id: 'any-other-plan', band: policy.defaultBand, when: 'true', mayBeWaived: true }]
    : [];
  const next = {
    ...policy,
    bands: { ...policy.bands, ...(band === 'ALWAYS_SAFE' && first.length > 0 && { [band]: automaticBand }) },
    conditions: [...policy.conditions, ...first, ...last],
    order: [...first.map(({ id }) => id), ...policy.order, ...last.map(({ id }) => id)],
  };
  const saved = { tenant, name: 'policy', version: version + 1, document: next, sha256: hashJson(next as Json) };
  const body = { ...saved, deployedSha256: unknownDeployment, by: 'migration', at: context.now };
  return [{ ...keys.setting(tenant, 'policy', saved.version), type: 'SETTING', body }];
}

async function loadPolicy(tenant: string, { read, defaults }: ConversionContext) {
  let latest = { policy: defaults.policy, version: 0 };
  for (;;) {
    const next = await read<Setting>(keys.setting(tenant, 'policy', latest.version + 1));
    if (next === undefined) return latest;
    latest = { policy: convertDocument(next.document) as Policy, version: latest.version + 1 };
  }
}

function toCondition({ action, cluster, namespace, name, minConfidence }: SafeAction): string {
  const fields = {
    'plan.action': action,
    'target.cluster': cluster,
    'target.namespace': namespace,
    'target.name': name,
  };
  const tests = Object.entries(fields).flatMap(([field, value]) =>
    value === undefined ? [] : `${field} == ${JSON.stringify(value)}`,
  );
  return [...tests, ...(minConfidence ? [`plan.confidence >= ${minConfidence}`] : [])].join(' && ');
}
