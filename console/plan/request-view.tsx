import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { CurrentUser } from '../../src/contracts/api/users.ts';
import { isAsking } from '../../src/views/decision/steps.ts';
import { api } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove } from '../app/session.ts';
import { useSubmit } from '../forms/use-submit.ts';
import { DecisionView, type DecisionViewProps } from './decision-view.tsx';

interface RequestViewProps extends Pick<DecisionViewProps, 'diffLabel'> {
  approvalRequest: ApprovalDetails;
  /** The signed-in user for whom the request was loaded, if there is one. */
  me: CurrentUser | undefined;
}

/** Shows a request, and lets a user take the steps that it asks for. Copying a command takes them too. */
export function RequestView({ approvalRequest, me, ...layout }: RequestViewProps): ReactNode {
  const { name, planHash, userSteps, unacknowledged, takenBy = [] } = approvalRequest;
  const client = useQueryClient();
  const { notifyError } = useNotifications();
  const take = useSubmit({
    mutationFn: () =>
      api.call('take-steps', { params: { approvalRequest: name }, body: { planHash, acknowledged: unacknowledged } }),
    onError: (error) => notifyError('Failed to take the plan. Check that it is still current before you run it', error),
    onSettled: () => client.invalidateQueries(),
  });
  const hasObjections = unacknowledged.length > 0;
  const canTake =
    me !== undefined &&
    canApprove(me) &&
    userSteps !== undefined &&
    isAsking(approvalRequest) &&
    (hasObjections || !takenBy.some(({ by }) => by === me.id));
  const takeOnCopy = () => {
    // Only the button acknowledges an objection.
    if (canTake && !hasObjections && !take.isPending) take.mutate();
  };
  return (
    <DecisionView {...layout} context={approvalRequest} onCopy={takeOnCopy}>
      {canTake && (
        <div className="mg-metadata">
          <Button
            variant={hasObjections ? 'primary' : 'inline-link'}
            loading={take.isPending}
            onClick={() => take.mutate()}
          >
            {hasObjections ? 'Acknowledge and show the command' : 'I will run it'}
          </Button>
          <Box color="text-body-secondary">
            {hasObjections ? 'This is audited, and the other approvers are told.' : 'Teammates then see your name.'}
          </Box>
        </div>
      )}
    </DecisionView>
  );
}
