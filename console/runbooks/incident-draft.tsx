import Button from '@cloudscape-design/components/button';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { isHealthyAgain } from '../../src/contracts/remediation/remediation.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { useSubmit } from '../forms/use-submit.ts';

/** An item of the list of fixes. It links an ended incident to the runbook that was found or drafted for it, and offers to draft one. */
export function IncidentDraft({ incident }: { incident: Incident }): ReactNode {
  const canDraft = canApprove(useCurrentUser());
  const query = useQuery({
    queryKey: [...queryKeys.runbooks, 'draft', incident.id],
    queryFn: async ({ signal }) =>
      (await api.call('get-runbook-draft', { params: { incident: incident.id }, signal })).draft,
    refetchInterval({ state: { data } }) {
      if (data?.status === 'pending') return 1000;
      return data === null && incident.status === 'escalated' && 10_000;
    },
  });
  const request = useSubmit({
    mutationFn: () => api.call('draft-runbook', { params: { incident: incident.id }, body: {} }),
    onSuccess: () => query.refetch(),
  });
  const { status, runbook, message = 'No runbook has been drafted for this incident.' } = query.data ?? {};
  const error = request.error ?? query.error;
  const button = (
    <Button loading={request.isPending || status === 'pending'} onClick={() => request.mutate()}>
      {isHealthyAgain(incident.status) ? 'Save fix as runbook' : 'Draft runbook'}
    </Button>
  );
  return (
    <li>
      <SpaceBetween size="xs">
        {query.isSuccess && <Message text={message} maxLength={1000} />}
        {runbook && (
          <RouterLink href={`/runbooks/${runbook.name}`} variant="primary">
            Review {runbook.name}
          </RouterLink>
        )}
        {runbook && incident.status === 'escalated' && (
          <span className="mg-secondary">Once it is active, choose Actions, Run runbook.</span>
        )}
        {error && <ErrorAlert header="The request failed" error={error} />}
      </SpaceBetween>
      {canDraft && (runbook === undefined || isHealthyAgain(incident.status)) && button}
    </li>
  );
}
