import { indexes } from '../platform/store/keys.ts';
import { readFilteredPage } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { runCommand } from '../temporary-changes/commands.ts';
import { ranges } from '../temporary-changes/records.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for the list of temporary changes. */
export const temporaryChangeHandlers = defineHandlers('temporary-changes', {
  'list-temporary-changes': async ({ store }, { user, query }) => {
    const { status, owner } = query;
    const list = {
      list: indexes.temporaryChanges(user.tenant),
      range: ranges[status],
      newestFirst: status === 'ended',
    };
    const page = await readFilteredPage(schemas.temporaryChange, query, {
      read: (limit, cursor) => store.queryIndex({ ...list, limit, ...(cursor && { cursor }) }),
      matches: (change) => owner === undefined || change.owner === owner,
    });
    return ok(page);
  },
  'run-temporary-change-command': async ({ store, clock }, { user, params, body }) => {
    const ref = { tenant: user.tenant, incident: params.incident, id: params.change };
    return ok(await runCommand(store, ref, body, { at: clock.now(), actor: { kind: 'user', id: user.id } }));
  },
});
