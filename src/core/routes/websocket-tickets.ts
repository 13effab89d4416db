import { addSeconds } from '../../contracts/common/time.ts';
import { webSocketLimits } from '../../contracts/incidents/event-stream.ts';
import { getProjectLimit } from '../../contracts/tenancy/project.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { sha256Hex } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';
import { resolveIncidentId } from './resolve-ids.ts';

/**
 * Issues WebSocket tickets, because browsers cannot set headers on a WebSocket request.
 *
 * A ticket is sent in the URL and may be logged, so it is single-use and expires after a minute. Only its hash is
 * stored.
 */
export const webSocketTicketHandlers = defineHandlers('websocket-tickets', {
  'create-websocket-ticket': async ({ clock, ids, store }, { user: caller, query }) => {
    const { tenant, id: user, credential } = caller;
    const incident = query.incident && (await resolveIncidentId(store, caller, query.incident));
    if (incident !== undefined) await requireIncident(store, { tenant, incident });
    const projects = getProjectLimit(caller);
    const ticket = ids.secret();
    const sha256 = sha256Hex(ticket);
    const expiresAt = addSeconds(clock.now(), webSocketLimits.ticketSeconds);
    await store.write([
      createItem(schemas.ticket, keys.ticket(sha256), {
        sha256,
        purpose: 'websocket',
        tenant,
        user,
        expiresAt,
        incident,
        projects,
        token: credential?.id,
      }),
    ]);
    return ok({ ticket, expiresAt });
  },
});
