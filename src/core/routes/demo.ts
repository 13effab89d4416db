import { MendgateError } from '../../contracts/common/errors.ts';
import { assertPrimaryTenant } from '../access/tenancy/tenants.ts';
import { loadSampleHistory } from '../learning/analytics/sample-history.ts';
import { recordChange } from '../store/audit/record-change.ts';
import { defineHandlers, ok } from './handler.ts';

/** Loads sample history, and starts demo outages, whose alerts arrive through the Alertmanager webhook. */
export const demoHandlers = defineHandlers('demo', {
  'load-sample-history': async ({ clock, store, settings }, { user }) => {
    const { tenant } = user;
    const { value: learning } = await settings.read(tenant, 'learning');
    const added = await loadSampleHistory(store, tenant, clock.now(), learning);
    await recordChange({ store, clock }, user, 'sample_history_loaded', 'sample', { added });
    return ok({ added });
  },
  'start-demo': async ({ site, store, clock }, { user, body }) => {
    const { scenario } = body;
    if (site.startDemo === undefined)
      throw new MendgateError('NotFound', 'this server has no demo cluster', 'Start it with: mendgate start --demo');
    await assertPrimaryTenant(store, user.tenant, 'start demo outages');
    const namespace = await site.startDemo(scenario);
    await recordChange({ store, clock }, user, 'demo_started', scenario, { namespace });
    return ok({ scenario, namespace });
  },
});
