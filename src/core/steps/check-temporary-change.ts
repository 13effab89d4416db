import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { readEnd } from '../temporary-changes/read-end.ts';
import { buildEnd } from '../temporary-changes/records.ts';
import { defineStep } from './step.ts';

/**
 * Reads the resource of a temporary change, and takes the change off the list if it has ended. The sweep queues it. A
 * change whose resource cannot be read stays on the list.
 */
export const checkTemporaryChange = defineStep({
  id: 'check-temporary-change',
  name: 'Check temporary change',
  input: z.strictObject({ tenant: z.string(), incident: z.string(), id: z.string() }),
  async run(ports, { tenant, incident, id }) {
    const { store, clock } = ports;
    const load = () => loadItem(store, schemas.temporaryChange, keys.temporaryChange(tenant, incident, id));
    const change = (await load())?.value;
    if (change === undefined || change.end) return null;
    const end = await readEnd(ports, change).catch((error: unknown) => {
      if (!(error instanceof MendgateError) || error.code === 'Internal') throw error;
    });
    if (!end) return null;
    return commit(store, { tenant, incident }, async () => {
      const stored = await load();
      // An undo that is running or being verified ends the change itself.
      const status = (await loadItem(store, schemas.incident, keys.incident(tenant, incident)))?.value.status;
      if (stored === undefined || stored.value.end || status === 'running') return { output: null };
      const origin = { at: clock.now(), actor: { kind: 'system', id: 'check-temporary-change' } } as const;
      return { output: null, ...buildEnd(stored, end, origin) };
    });
  },
});
