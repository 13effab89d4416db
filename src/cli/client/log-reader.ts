import type { AuditLogPage } from '../../contracts/api/incidents.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import type { ApiClient } from './api-client.ts';

/** Reads audit logs incrementally, emitting each entry once and in order. */
export interface LogReader {
  hasPosition(incident: string): boolean;
  /** Skips entries up to and including `seq`. */
  skipTo(incident: string, seq: number): void;
  readNew(client: ApiClient, incident: string): Promise<void>;
}

/** Creates a reader that passes each new entry to `onEntry`. */
export function createLogReader(onEntry: (entry: AuditEntry) => void): LogReader {
  const positions = new Map<string, number>();
  return {
    hasPosition: (incident) => positions.has(incident),
    skipTo: (incident, seq) => void positions.set(incident, seq),
    async readNew(client, incident) {
      for (;;) {
        const { items, cursor } = await fetchLogPage(client, incident, positions.get(incident) ?? 0, 200);
        for (const entry of items) {
          positions.set(incident, entry.seq);
          onEntry(entry);
        }
        if (cursor === null) return;
      }
    },
  };
}

/** Fetches entries with a sequence number greater than `after`. Returns an empty page if the log does not exist. */
export async function fetchLogPage(
  client: ApiClient,
  incident: string,
  after: number,
  limit: number,
): Promise<AuditLogPage> {
  try {
    return await client.call('get-incident-log', { params: { incident }, query: { after, limit } });
  } catch (error) {
    if (toMendgateError(error).code === 'NotFound') return { items: [], cursor: null, seq: 0 };
    throw error;
  }
}
