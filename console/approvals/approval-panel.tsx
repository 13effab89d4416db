import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import { type ReactNode, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { DecisionButtons } from '../plan/decision-buttons.tsx';
import { RequestView } from '../plan/request-view.tsx';
import { isBarredAuthor } from '../view-models/approvals.ts';

interface ApprovalPanelProps {
  approvalRequest: ApprovalDetails;
  /** Leaves out the severity, blocker and earlier attempts, which the incident's summary shows. */
  isInIncident?: boolean;
  /** Follows the buttons. */
  children?: ReactNode;
}

/** Shows an open request with its plan, open question, expiry and answers. */
export function ApprovalPanel({ approvalRequest, isInIncident, children }: ApprovalPanelProps): ReactNode {
  const me = useCurrentUser();
  const { plan, blocker, userSteps } = approvalRequest;
  const omitted = isInIncident && { severity: undefined, blocker: undefined, earlierAttempts: undefined };
  const isAuthor = isBarredAuthor(approvalRequest, me.id);
  const hasApproved = approvalRequest.approvals.includes(me.id);
  return (
    <section className="mg-approval mg-plan" aria-label={userSteps ? 'Steps to run' : 'Pending approval'}>
      <PlanChangedAlert planHash={approvalRequest.planHash} />
      <RequestView
        isWide
        approvalRequest={{ ...approvalRequest, ...omitted }}
        me={me}
        diffLabel={userSteps ? 'Proposed change' : 'Change to approve'}
        title={
          <RouterLink href={`/incidents/${approvalRequest.incident}`} fontSize="heading-m">
            <InlineText text={plan.title} />
          </RouterLink>
        }
      />
      <div className="mg-stack mg-approval-actions">
        <Box color="text-body-secondary">
          {approvalRequest.project !== undefined && `${approvalRequest.project} · `}
          code <span className="mg-code">{approvalRequest.code}</span> · opened <Time at={approvalRequest.openedAt} /> ·
          expires <Time at={approvalRequest.expiresAt} />.
          {approvalRequest.kind === 'plan_approval' && ' Expired plans do not run.'}
        </Box>
        {!canApprove(me) ? (
          <Box color="text-body-secondary">Only approvers and owners can act on a plan.</Box>
        ) : (
          <>
            {isAuthor && !blocker && !userSteps && (
              <Box color="text-body-secondary">
                You {approvalRequest.askedBy ? 'asked for' : 'submitted'} this plan, so another user must approve it.
              </Box>
            )}
            {hasApproved && (
              <Box color="text-body-secondary">
                You approved this plan. While it needs another approval, you can still reject it.
              </Box>
            )}
            <DecisionButtons approvalRequest={approvalRequest} hideApprove={hasApproved || isAuthor} canEdit />
          </>
        )}
        {children}
        {!isInIncident && (
          <RouterLink href={`/incidents/${approvalRequest.incident}`}>Questions and other fixes</RouterLink>
        )}
      </div>
    </section>
  );
}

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
