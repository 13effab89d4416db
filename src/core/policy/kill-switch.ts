import type { Store } from '../ports.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';

/**
 * Whether the tenant's kill switch is on. Checked before every operation, so that `stop --all` takes effect
 * immediately.
 */
export async function isKillSwitchOn(store: Pick<Store, 'get'>, tenant: string): Promise<boolean> {
  return (await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant)))?.value.stopped ?? false;
}
