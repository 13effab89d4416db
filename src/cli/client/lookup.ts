import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Page, PagedRouteId, RequestQuery, RouteRequest } from '../../shared/api/client.ts';
import type { ApiClient } from './api-client.ts';

/** Fetches an incident by ID or prefix. Only needed where the full ID is, because any path parameter accepts a prefix. */
export const findIncident = async (client: ApiClient, incident: string): Promise<Incident> =>
  (await client.call('get-incident', { params: { incident } })).incident;

/** Fetches an approval request by its code, its name, or a prefix of its ID or its incident's. */
export const findApprovalRequest = (client: ApiClient, approvalRequest: string): Promise<ApprovalDetails> =>
  client.call('get-approval', { params: { approvalRequest } });

/** Fetches an incident or, if the ID is not one's, an approval request. The error is that for the incident. */
export async function findIncidentOrRequest(client: ApiClient, id: string): Promise<Incident | ApprovalDetails> {
  try {
    return await findIncident(client, id);
  } catch (error) {
    if (toMendgateError(error).code !== 'NotFound') throw error;
    return findApprovalRequest(client, id).catch(() => Promise.reject(error));
  }
}

/** Whether an argument is the code, ID or name of a request, and not only that of its incident. */
export function isRequestNamed({ code, id }: ApprovalDetails, given: string | undefined): boolean {
  const ownPart = given?.toLowerCase().split('.').at(-1);
  return !!ownPart && (ownPart === code || id.startsWith(ownPart));
}

/** The options of a list command. `search` is sent as `q`, and the others under their own names. */
export type ListOptions<Id extends PagedRouteId> = RequestQuery<Id> & { limit: string; search?: string };

/** Fetches up to `limit` items of a filtered list, whose pages can be short. */
export async function fetchMatches<Id extends PagedRouteId>(
  client: ApiClient,
  id: Id,
  { search, ...filters }: ListOptions<Id>,
): Promise<Page<Id>> {
  const items: unknown[] = [];
  for (let next = {}; ;) {
    const request = { query: { ...filters, q: search || undefined, ...next } } as unknown as RouteRequest<Id>;
    const page = (await client.call(id, request)) as Page<Id>;
    items.push(...page.items);
    const remaining = Number(filters.limit) - items.length;
    if (!page.cursor || remaining <= 0) return Object.assign(page, { items });
    next = { cursor: page.cursor, limit: remaining };
  }
}
