import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { Page, PagedRouteId, RequestQuery, RouteRequest } from '../../contracts/api/client.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { ApiClient } from './api-client.ts';

/**
 * Finds an incident by ID prefix.
 *
 * @throws MendgateError `NotFound` if none matches, or `InvalidInput` if the prefix is ambiguous.
 */
export async function findIncident(client: ApiClient, prefix: string): Promise<Incident> {
  const normalized = prefix.toUpperCase();
  const { items: incidents } = await fetchMatches(client, 'list-incidents', {
    search: prefix,
    limit: '200',
  });
  const matches = incidents.filter(({ id }) => id.toUpperCase().startsWith(normalized));
  return requireSingleMatch(client, matches, prefix, 'incident', (incident) => incident.id);
}

/**
 * Finds a pending approval request by code, or by a prefix of its ID, incident ID or proposal ID. A full name
 * (`incident.id`) also finds a request that is already decided.
 *
 * @throws MendgateError `NotFound` if none matches, or `InvalidInput` if the prefix is ambiguous.
 */
export async function findApprovalRequest(client: ApiClient, id: string): Promise<ApprovalDetails> {
  const items = await client.listAll('list-approvals');
  const normalized = id.toLowerCase();
  const exact = items.filter(
    (request) => request.code === normalized || request.name.toLowerCase() === normalized || request.id === normalized,
  );
  if (exact.length === 0 && id.includes('.')) return client.call('get-approval', { params: { approvalRequest: id } });
  const matches =
    exact.length > 0
      ? exact
      : items.filter(
          (request) =>
            request.name.toLowerCase().startsWith(normalized) ||
            request.id.startsWith(normalized) ||
            request.proposal.startsWith(normalized),
        );
  return requireSingleMatch(client, matches, id, 'pending approval request', (request) => request.code);
}

function requireSingleMatch<T>(
  { commandPrefix }: ApiClient,
  matches: readonly T[],
  query: string,
  kind: string,
  getName: (match: T) => string,
): T {
  const [first, ...others] = matches;
  if (first === undefined)
    throw new MendgateError(
      'NotFound',
      `${kind} "${query}" not found`,
      `List IDs with \`${commandPrefix} approvals list\` or \`${commandPrefix} incidents list\`.`,
    );
  if (others.length > 0)
    throw new MendgateError(
      'InvalidInput',
      `"${query}" matches ${matches.length} ${kind}s: ${matches.slice(0, 5).map(getName).join(', ')}`,
      'Use a longer ID prefix.',
    );
  return first;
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
  for (let next = {}; ; ) {
    const request = { query: { ...filters, q: search || undefined, ...next } } as unknown as RouteRequest<Id>;
    const page = (await client.call(id, request)) as Page<Id>;
    items.push(...page.items);
    const remaining = Number(filters.limit) - items.length;
    if (!page.cursor || remaining <= 0) return Object.assign(page, { items });
    next = { cursor: page.cursor, limit: remaining };
  }
}
