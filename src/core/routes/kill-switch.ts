import { MendgateError } from '../../contracts/common/errors.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { KillSwitch } from '../../contracts/store/items.ts';
import { restoreActorId } from '../platform/access/restored-access.ts';
import { assertTenantWide } from '../platform/access/tenancy/projects.ts';
import type { Site } from '../platform/ports/configuration.ts';
import { commit, withPriority } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { assertVersion } from '../platform/store/versions.ts';
import { buildSwitchChange } from '../policy/kill-switch.ts';
import { defineHandlers, ok } from './handler.ts';

const toState = ({ stops: _, ...state }: KillSwitch) => state;

function addPending(site: Site, state: ReturnType<typeof toState>) {
  const pending = site.findPendingWrite?.(keys.killSwitch(state.tenant));
  return { ...state, ...(pending && { pending }) };
}

/** Handlers for the kill switch, which is checked before every write to a target. */
export const killSwitchHandlers = defineHandlers('kill-switch', {
  'get-kill-switch': async ({ store, site }, { user }) => {
    const { tenant } = user;
    const stored = await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant));
    return ok(stored ? addPending(site, toState(stored.value)) : { tenant, stopped: false }, {
      etag: `"${stored?.rev ?? 0}"`,
    });
  },
  /** `If-Match` is optional, so that a concurrent change cannot block an emergency stop. */
  'put-kill-switch': async (ports, request) => {
    const { user } = request;
    const { tenant } = user;
    const { stopped } = request.body;
    if (!stopped) assertTenantWide(user, 'turning off the kill switch');
    const store = stopped ? withPriority(ports.store, 'critical') : ports.store;
    const { state, rev } = await commit(store, { tenant, incident: tenantLogId }, async () => {
      const stored = await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant));
      const rev = stored?.rev ?? 0;
      await assertVersion(store, request.precondition, {
        tenant,
        type: 'setting',
        name: 'kill-switch',
        etag: `"${rev}"`,
      });
      if (stored?.value.stopped === stopped) return { output: { state: toState(stored.value), rev } };
      if (!stopped && stored?.value.by === restoreActorId && !user.roles.includes('owner'))
        throw new MendgateError(
          'Forbidden',
          'a restore turned on the kill switch, so only an owner can turn it off',
          'Ask an owner to review the restored users, settings and runbooks.',
        );
      const actor = { kind: 'user', id: user.id } as const;
      const { next, ...change } = buildSwitchChange(stored, { tenant, stopped, actor, at: ports.clock.now() });
      return { output: { state: toState(next), rev: rev + 1 }, ...change };
    });
    return ok(addPending(ports.site, state), { etag: `"${rev}"` });
  },
});
