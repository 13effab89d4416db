import type { FixHistory, Solution } from '../../contracts/knowledge/graph.ts';
import type { Store, Write } from '../ports.ts';
import { graphPartition, keys, prefixes } from '../store/keys.ts';
import { loadItem, loadItems } from '../store/read.ts';
import { schemas, upsertItem } from '../store/schemas.ts';

/** Bounds the size of an item. The counters include older uses too. */
const maxRecentUses = 20;

/** One application of a fix, and its verified outcome. */
export type FixUse = Pick<FixHistory, 'cause' | 'action'> & FixHistory['recent'][number];

/** Lists the fixes that were applied for one cause or for all, ordered by cause and then by success rate. */
export async function listSolutions(store: Store, tenant: string, cause?: string): Promise<Solution[]> {
  const stored = await loadItems(store, schemas.fixHistory, graphPartition(tenant), prefixes.fixHistory(cause));
  return stored
    .map(({ value }) => ({ ...value, successRate: value.successes / value.uses }))
    .sort((a, b) =>
      a.cause === b.cause ? b.successRate - a.successRate || b.uses - a.uses : a.cause < b.cause ? -1 : 1,
    );
}

/** Builds the conditional writes that add uses to the graph. The caller must ensure that they are committed only once. */
export function buildGraphWrites(store: Store, tenant: string, uses: readonly FixUse[]): Promise<Write[]> {
  const fixes = new Map(uses.map((use) => [`${use.cause} ${use.action}`, use]));
  return Promise.all(
    [...fixes.values()].map(async ({ cause, action }) => {
      const added = uses
        .filter((use) => use.cause === cause && use.action === action)
        .map(({ cause: _cause, action: _action, ...use }) => use);
      const key = keys.fixHistory(tenant, cause, action);
      const stored = await loadItem(store, schemas.fixHistory, key);
      const before = stored?.value ?? { uses: 0, successes: 0, recent: [] };
      return upsertItem(schemas.fixHistory, key, stored, {
        cause,
        action,
        uses: before.uses + added.length,
        successes: before.successes + added.filter(({ outcome }) => outcome === 'recovered').length,
        recent: [...added, ...before.recent].sort((a, b) => (a.at < b.at ? 1 : -1)).slice(0, maxRecentUses),
      });
    }),
  );
}
