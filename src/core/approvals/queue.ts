import { Severity } from '../../contracts/alerts/alert.ts';
import { Risk } from '../../contracts/remediation/plan.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import type { Item, Store } from '../platform/ports/storage.ts';
import { approvalOrderPrefix, approvalRankPrefix, indexes } from '../platform/store/keys.ts';
import { parseList } from '../platform/store/read.ts';
import { anyRequest } from '../platform/store/schemas.ts';

/** Selects a page of the open approval requests. */
export interface QueueQuery {
  tenant: string;
  /** Undefined selects every project. */
  projects: readonly string[] | undefined;
  limit: number;
  /** The index key of the first request to return. */
  cursor?: string | undefined;
  /** With `risk`, the risk of a plan counts before the severity of its incident. */
  sort?: 'urgent' | 'risk' | undefined;
}

/**
 * Reads open approval requests by the severity of their incidents, then by descending risk, then by project, then
 * oldest first. Each severity and risk of a project is one range of the index, so the cost does not depend on how
 * many requests are open.
 */
export async function readApprovalQueue(
  store: Pick<Store, 'queryIndex'>,
  { tenant, projects, limit, cursor = '00', sort }: QueueQuery,
): Promise<{ items: AnyRequest[]; cursor: string | null }> {
  const list = indexes.approvalRequests(tenant);
  const found: Item[] = [];
  const toPosition = sort === 'risk' ? swapRanks : (key: string) => key;
  const prefixes = projects === undefined && sort !== 'risk' ? [''] : listPrefixes(projects);
  for (const prefix of prefixes.toSorted((a, b) => (toPosition(a) < toPosition(b) ? -1 : 1))) {
    const range = { from: cursor.startsWith(prefix) ? cursor : prefix, to: `${prefix}~` };
    if (toPosition(cursor) > toPosition(range.to)) continue;
    found.push(...(await store.queryIndex({ list, range, limit: limit + 1 - found.length })).items);
    if (found.length > limit) break;
  }
  return {
    items: parseList(anyRequest, found.slice(0, limit)).map(({ value }) => value),
    cursor: found[limit]?.order ?? null,
  };
}

/** Swaps the first two characters of an index key, which are the ranks of the severity and the risk. */
const swapRanks = (key: string): string => key.charAt(1) + key.charAt(0) + key.slice(2);

function listPrefixes(projects: QueueQuery['projects']): string[] {
  return [...Severity.options, undefined].flatMap((severity) =>
    Risk.options.flatMap((risk) =>
      projects === undefined
        ? approvalRankPrefix(severity, risk)
        : [...new Set(projects)].map((project) => approvalOrderPrefix(severity, risk, project)),
    ),
  );
}
