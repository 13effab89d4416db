import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import { type ReactNode, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { EvidenceIncident } from '../components/evidence-lines.tsx';
import { LazyDetails } from '../components/section.tsx';
import { DecisionButtons } from '../plan/decision-buttons.tsx';
import { PlanDetails } from '../plan/plan-view.tsx';
import { RequestView } from '../plan/request-view.tsx';

interface ApprovalPanelProps {
  approvalRequest: ApprovalDetails;
  /** Is added to the details. */
  children?: ReactNode;
}

/** Shows an open request: its fix, its answers and its details. */
export function ApprovalPanel({ approvalRequest, children }: ApprovalPanelProps): ReactNode {
  const me = useCurrentUser();
  const { userSteps } = approvalRequest;
  return (
    <section className="mg-approval" aria-label={userSteps ? 'Steps to run' : 'Pending approval'}>
      <PlanChangedAlert planHash={approvalRequest.planHash} />
      <RequestView
        approvalRequest={approvalRequest}
        me={me}
        diffLabel={userSteps ? 'Proposed change' : 'Change to approve'}
      />
      <div className="mg-approval mg-indented">
        {!canApprove(me) ? (
          <Box color="text-body-secondary">Only approvers and owners can act on a plan.</Box>
        ) : (
          <DecisionButtons approvalRequest={approvalRequest} canEdit />
        )}
        <RequestDetails approvalRequest={approvalRequest}>{children}</RequestDetails>
      </div>
    </section>
  );
}

/** Keeps everything else about a request one step away from its decision. */
export const RequestDetails = ({ approvalRequest, children }: ApprovalPanelProps): ReactNode => (
  <LazyDetails title="Details">
    {() => (
      <EvidenceIncident value={approvalRequest.incident}>
        <div className="mg-stack">
          {children}
          <PlanDetails {...approvalRequest} />
        </div>
      </EvidenceIncident>
    )}
  </LazyDetails>
);

/** Warns when the displayed plan is replaced while the page is open. */
function PlanChangedAlert({ planHash }: { planHash: string }): ReactNode {
  const [seenHash, setSeenHash] = useState(planHash);
  if (seenHash === planHash) return null;
  return (
    <Alert type="warning" header="This is a new plan" dismissible onDismiss={() => setSeenHash(planHash)}>
      The previous plan was replaced because a precondition failed, the incident changed or an alternative was selected.
      Review this plan before deciding.
    </Alert>
  );
}
