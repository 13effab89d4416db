// The CLI reaches the core only through this module's folder.
import { sourceChecks } from '../../adapters/evidence/setup.ts';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import type { Target } from '../../core/configuration/section.ts';
import type { Client } from '../../shared/api/client.ts';

export { applyChanges } from '../../core/configuration/apply.ts';
export { type Change, toComparable } from '../../core/configuration/diff.ts';
export { exportConfiguration } from '../../core/configuration/export.ts';
export { planConfiguration } from '../../core/configuration/plan.ts';

/** Asks a server what a configuration document means for the caller's tenant. */
export async function openTarget(client: Client): Promise<Target & { isServiceToken: boolean }> {
  const [me, site, clusters] = await Promise.all([
    client.call('get-me'),
    client.call('get-config'),
    client.call('list-clusters'),
  ]);
  return {
    client,
    tenant: me.tenant,
    user: me.id,
    isServiceToken: me.credential?.method === 'service-token',
    site,
    clusters: clusters.items.map(({ id }) => id),
    now: systemClock.now(),
    evidenceSetup: sourceChecks,
  };
}
