import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { KillSwitch } from '../../contracts/store/items.ts';
import { assertTenantWide } from '../platform/access/tenancy/projects.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { countStops } from '../policy/kill-switch.ts';
import { assertIfMatch, defineHandlers, ok } from './handler.ts';

const toState = ({ stops: _, ...state }: KillSwitch) => state;

/** Handlers for the kill switch, which is checked before every write to a target. */
export const killSwitchHandlers = defineHandlers('kill-switch', {
  'get-kill-switch': async ({ store }, { user }) => {
    const { tenant } = user;
    const stored = await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant));
    return ok(stored ? toState(stored.value) : { tenant, stopped: false }, { etag: `"${stored?.rev ?? 0}"` });
  },
  /** `If-Match` is optional, so that a concurrent change cannot block an emergency stop. */
  'put-kill-switch': async ({ store, clock }, request) => {
    const user = request.user;
    const { tenant } = user;
    const { stopped } = request.body;
    if (!stopped) assertTenantWide(user, 'turning off the kill switch');
    const { state, rev } = await commit(store, { tenant, incident: tenantLogId }, async () => {
      const stored = await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant));
      const rev = stored?.rev ?? 0;
      assertIfMatch(request, `"${rev}"`, 'optional');
      if (stored?.value.stopped === stopped) return { output: { state: toState(stored.value), rev } };
      const at = clock.now();
      const next = { tenant, stopped, stops: countStops(stored?.value) + Number(stopped), by: user.id, at };
      return {
        output: { state: toState(next), rev: rev + 1 },
        writes: [upsertItem(schemas.killSwitch, keys.killSwitch(tenant), stored, next)],
        log: [
          {
            at,
            actor: { kind: 'user', id: user.id },
            event: 'setting_changed',
            subject: 'kill-switch',
            detail: { stopped },
          },
        ],
      };
    });
    return ok(state, { etag: `"${rev}"` });
  },
});
