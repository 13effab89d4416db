import { useQuery } from '@tanstack/react-query';
import type { OpenLinkResponse } from '../../src/contracts/api/links.ts';
import type { CurrentUser } from '../../src/contracts/api/users.ts';
import { isAsking, withholdCommands } from '../../src/views/decision/steps.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';

/** How often the page of an email's link is refreshed. It has no event stream, because its reader may be signed out. */
export const linkRefetchIntervalMs = 5000;

/**
 * Returns the request of an email's link as its reader may see it. A link alone does not give the commands for a user or
 * those of a model, so the request is loaded again after sign-in. Nobody can answer it until `isComplete` is set.
 */
export function useLinkedRequest(
  { approvalRequest: linked, open }: OpenLinkResponse,
  me: CurrentUser | null | undefined,
) {
  const needsSignIn = linked.steps.some(({ runBy, withheld }) => runBy === 'user' || withheld === 'not_signed_in');
  const query = useQuery({
    queryKey: [...queryKeys.approvals, linked.name],
    queryFn: ({ signal }) => api.call('get-approval', { params: { approvalRequest: linked.name }, signal }),
    enabled: Boolean(me),
    refetchInterval: linkRefetchIntervalMs,
  });
  // Only a signed-in user learns which answers would be refused for them.
  const refusals = (me && query.data?.refusals) ?? linked.refusals;
  if (!needsSignIn) return { approvalRequest: { ...linked, refusals }, isComplete: true, query };
  // The two responses arrive at different times. If either says that the request has ended, no command is offered.
  const own = me && query.data;
  if (own && (open || !isAsking(own))) return { approvalRequest: own, isComplete: true, query };

  const steps = linked.steps
    .map((step) => (step.runBy === 'user' ? withholdCommands(step) : step))
    .map((step) => (open && !me ? step : { ...step, withheld: undefined }));
  return { approvalRequest: { ...linked, steps }, isComplete: false, query };
}
