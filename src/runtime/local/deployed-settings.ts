// A saved setting lasts until the deployment's document changes, as a provisioned dashboard does in Grafana.
// See https://grafana.com/docs/grafana/latest/administration/provisioning/.

import { isDeepStrictEqual } from 'node:util';
import { copyAsJson, type Json } from '../../contracts/common/json.ts';
import type { DefaultConfig, SettingName } from '../../contracts/config/settings.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { unknownDeployment } from '../../contracts/store/items.ts';
import { forEachTenant } from '../../core/platform/access/tenancy/tenants.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import { commit } from '../../core/platform/store/commit.ts';
import { hashJson } from '../../core/platform/store/hash.ts';
import { keys } from '../../core/platform/store/keys.ts';
import { requireItem } from '../../core/platform/store/read.ts';
import { schemas, updateItem } from '../../core/platform/store/schemas.ts';
import { buildSettingVersion, loadStoredSetting } from '../../core/platform/store/settings.ts';
import { defaultTenant } from './bootstrap.ts';

type SettingPorts = Pick<Ports, 'store' | 'clock'>;

/** A deployed document, with the tenants that have saved a different version since it last changed. */
export interface OverriddenSetting {
  name: SettingName;
  tenants: string[];
}

/**
 * Puts each deployed document that has changed in force, in place of the versions that tenants have saved.
 *
 * @param names - The settings for which the deployment has its own document. A new release's defaults replace nothing.
 */
export async function applyDeployedSettings(
  ports: SettingPorts,
  config: DefaultConfig,
  names: readonly SettingName[],
): Promise<OverriddenSetting[]> {
  const overridden: OverriddenSetting[] = [];
  for (const name of names) {
    const differing = await forEachTenant(ports.store, defaultTenant, async (tenant) => {
      await replaceIfChanged(ports, tenant, name, copyAsJson(config[name]) as Record<string, Json>);
      const saved = await loadStoredSetting(ports.store, tenant, name);
      return saved === undefined || isDeepStrictEqual(saved.value, config[name]) ? [] : [tenant];
    });
    const tenants = differing.flat();
    if (tenants.length > 0) overridden.push({ name, tenants });
  }
  return overridden;
}

function replaceIfChanged(
  { store, clock }: SettingPorts,
  tenant: string,
  name: SettingName,
  document: Record<string, Json>,
) {
  const deployedSha256 = hashJson(document);
  return commit(store, { tenant, incident: tenantLogId }, async () => {
    const saved = await loadStoredSetting(store, tenant, name);
    if (saved === undefined || saved.deployedSha256 === deployedSha256) return { output: null };
    if (saved.deployedSha256 === unknownDeployment) {
      const key = keys.setting(tenant, name, saved.version);
      const stored = await requireItem(store, schemas.setting, key, `setting ${name}`);
      return { output: null, writes: [updateItem(schemas.setting, stored, { ...stored.value, deployedSha256 })] };
    }
    const change = { tenant, name, document, deployedSha256, at: clock.now() };
    const previous = { ...saved, value: saved.value ?? saved.document };
    return { ...buildSettingVersion(change, previous, { kind: 'system', id: 'start' }), output: null };
  });
}
