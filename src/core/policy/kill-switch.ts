import type { Instant } from '../../contracts/common/time.ts';
import type { Actor, AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { KillSwitch } from '../../contracts/store/items.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, upsertItem } from '../platform/store/schemas.ts';

/** Reads whether the tenant's kill switch is on, and how often it was turned on. It is never cached. */
export async function readKillSwitch(
  store: Pick<Store, 'get'>,
  tenant: string,
): Promise<{ stopped: boolean; stops: number }> {
  const record = (await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant)))?.value;
  return { stopped: record?.stopped ?? false, stops: record?.stops ?? 0 };
}

/** Whether the tenant's kill switch is on. */
export const isKillSwitchOn = async (store: Pick<Store, 'get'>, tenant: string): Promise<boolean> =>
  (await readKillSwitch(store, tenant)).stopped;

/** Builds the write and the audit entry that change the switch. The entry belongs in the tenant's log. */
export function buildSwitchChange(
  stored: Stored<KillSwitch> | undefined,
  { tenant, stopped, actor, at }: { tenant: string; stopped: boolean; actor: Actor; at: Instant },
): { next: KillSwitch; writes: Write[]; log: AuditEntryDraft[] } {
  const next = { tenant, stopped, stops: (stored?.value.stops ?? 0) + Number(stopped), by: actor.id, at };
  return {
    next,
    writes: [upsertItem(schemas.killSwitch, keys.killSwitch(tenant), stored, next)],
    log: [{ at, actor, event: 'setting_changed', subject: 'kill-switch', detail: { stopped } }],
  };
}
