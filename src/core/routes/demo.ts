import { MendgateError } from '../../contracts/common/errors.ts';
import { assertPrimaryTenant } from '../platform/access/tenancy/tenants.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { defineHandlers, ok } from './handler.ts';

/** Starts demo outages, whose alerts arrive through the Alertmanager webhook. */
export const demoHandlers = defineHandlers('demo', {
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
