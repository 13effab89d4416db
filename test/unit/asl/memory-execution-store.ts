import type { Execution, ExecutionStore } from '../../../src/asl/execution.ts';

/** Creates an in-memory execution store for tests. Rows are cloned on read and write, like database rows. */
export function createMemoryExecutionStore(): ExecutionStore {
  const rows = new Map<string, Execution>();
  const listRunning = () => [...rows.values()].filter((row) => row.status === 'running');
  return {
    create(row) {
      if (rows.has(row.id)) return false;
      rows.set(row.id, structuredClone(row));
      return true;
    },
    get(id) {
      const row = rows.get(id);
      return row === undefined ? undefined : structuredClone(row);
    },
    save(row) {
      if (rows.get(row.id)?.revision !== row.revision - 1) return false;
      rows.set(row.id, structuredClone(row));
      return true;
    },
    byToken(token) {
      for (const row of rows.values()) if (row.token === token) return structuredClone(row);
      return undefined;
    },
    due(now, limit) {
      return listRunning()
        .filter(
          (row) => row.phase === 'ready' || row.phase === 'calling' || (row.wakeAt !== undefined && row.wakeAt <= now),
        )
        .sort((a, b) => compare(a.startedAt, b.startedAt) || compare(a.id, b.id))
        .slice(0, limit)
        .map((row) => row.id);
    },
    nextWake() {
      let earliest: string | undefined;
      for (const { wakeAt } of listRunning())
        if (wakeAt !== undefined && (earliest === undefined || wakeAt < earliest)) earliest = wakeAt;
      return earliest;
    },
  };
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
