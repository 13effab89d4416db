import type { KillSwitch } from '../../contracts/store/items.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** Returns how often a kill switch was turned on. A record without the count has only its state. */
export const countStops = (record: KillSwitch | undefined): number => record?.stops ?? (record?.stopped ? 1 : 0);

/** Reads whether the tenant's kill switch is on, and how often it was turned on. It is never cached. */
export async function readKillSwitch(
  store: Pick<Store, 'get'>,
  tenant: string,
): Promise<{ stopped: boolean; stops: number }> {
  const record = (await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant)))?.value;
  return { stopped: record?.stopped ?? false, stops: countStops(record) };
}

/** Whether the tenant's kill switch is on. */
export const isKillSwitchOn = async (store: Pick<Store, 'get'>, tenant: string): Promise<boolean> =>
  (await readKillSwitch(store, tenant)).stopped;
