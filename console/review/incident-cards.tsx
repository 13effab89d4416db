import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, Suspense } from 'react';
import type { ApprovalRequestView, IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { formatSchedule } from '../../src/views/remediation/timing.ts';
import { api } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { LoadingSkeleton, Section } from '../components/section.tsx';
import { Sentence } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { findPlanBlocker } from '../view-models/review.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { TriageForm } from './forms.ts';

/** Shows approvers the form for a triage that waits for their review. */
export function TriageReviewCard({ incident }: { incident: Incident }): ReactNode {
  if (!canApprove(useCurrentUser()) || incident.triage === undefined) return null;
  return (
    <Section title="Review the triage">
      <Suspense fallback={<LoadingSkeleton label="the triage form" />}>
        <TriageForm key={incident.id} incident={incident} triage={incident.triage} />
      </Suspense>
    </Section>
  );
}

/** Requests a plan from new evidence, or says why that is not possible now. */
export function GeneratePlanButton({ incident }: { incident: Incident }): ReactNode {
  const client = useQueryClient();
  const { notifyError } = useNotifications();
  const generate = useSubmit({
    mutationFn: () =>
      api.call('run-incident-command', { params: { incident: incident.id }, body: { command: 'investigate' } }),
    onError: (error) => notifyError('Failed to request a plan', error),
    onSettled: () => client.invalidateQueries(),
  });
  const blocker = findPlanBlocker(incident);
  return (
    <Button
      disabled={blocker !== undefined}
      disabledReason={blocker ?? ''}
      loading={generate.isPending}
      onClick={() => generate.mutate()}
    >
      Generate plan
    </Button>
  );
}

/** Shows an approved plan that has not started, and lets approvers cancel it. */
export function WaitingPlanCard({
  details,
  request,
}: {
  details: IncidentDetails;
  request: ApprovalRequestView;
}): ReactNode {
  const openDialog = useDialog();
  const me = useCurrentUser();
  const client = useQueryClient();
  const title = details.proposals.find(({ id }) => id === request.proposal)?.plan.title ?? '';
  const cancel = async (body: FormValues) => {
    await api.call('cancel-execution', { params: { approvalRequest: `${request.incident}.${request.id}` }, body });
    await client.invalidateQueries();
  };
  const dialog = (onClose: () => void) => (
    <FormDialog
      title="Cancel execution"
      fields={[{ name: 'reason', label: 'Reason' }]}
      submit={cancel}
      onClose={onClose}
    >
      <span>
        The plan will not run, and Mendgate will not propose another one. While the problem lasts, the incident is
        escalated, unless it has other plans.
      </span>
    </FormDialog>
  );
  return (
    <Alert
      type="info"
      header={
        request.schedule ? (
          <Sentence text={`Scheduled to start ${formatSchedule(request.schedule)}`} />
        ) : (
          'Waiting to start'
        )
      }
      action={canApprove(me) && <Button onClick={() => openDialog(dialog)}>Cancel execution</Button>}
    >
      {toDisplayLine(title, 200)}. Its preconditions and the policy are checked again before it starts.
    </Alert>
  );
}
