import type { User } from '../../../contracts/auth/user.ts';
import { type HelloMessage, webSocketLimits } from '../../../contracts/incidents/event-stream.ts';
import type { Connection } from '../../../contracts/store/items.ts';
import { readApprovalQueue } from '../../approvals/queue.ts';
import { loadIncidentState } from '../../incidents/state.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';
import { getVisibleProjects } from './connections.ts';

/**
 * Sends `connected`. For a subscription to one incident it records that, because no event may come first.
 *
 * @returns False if the socket is not open.
 */
export async function greetConnection(
  { clock, store, websockets }: Pick<Ports, 'clock' | 'store' | 'websockets'>,
  stored: Stored<Connection>,
  user: User,
): Promise<boolean> {
  const { connection, tenant, incident } = stored.value;
  const summary =
    incident === undefined
      ? await summarizeQueue(store, tenant, getVisibleProjects(user, stored.value))
      : await summarizeIncident(store, tenant, incident);
  const hello: HelloMessage = { event: 'connected', tenant, ...summary, at: clock.now() };
  if ((await websockets.push(connection, JSON.stringify(hello))) !== 'sent') return false;
  // A conflict means that the connection was closed or greeted meanwhile.
  if (incident !== undefined)
    await store.write([updateItem(schemas.connection, stored, { ...stored.value, isGreeted: true })]);
  return true;
}

async function summarizeQueue(store: Store, tenant: string, projects: readonly string[] | undefined) {
  const { items } = await readApprovalQueue(store, { tenant, projects, limit: webSocketLimits.maxWaitingCount });
  return { waiting: items.length };
}

async function summarizeIncident(store: Store, tenant: string, incident: string) {
  const state = await loadIncidentState(store, tenant, incident);
  const { remediations } = (await requireIncident(store, { tenant, incident })).value;
  return { incident, proposals: remediations.length, waiting: state.pendingActions.length, state };
}
