import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { describePlan, getPlanRisk } from '../../src/contracts/remediation/description.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { DecisionButtons } from '../plan/decision-buttons.tsx';
import { PlanChanges, PlanFacts } from '../plan/plan-summary.tsx';
import { RequestNotes } from '../review/request-notes.tsx';
import { isBarredAuthor } from '../view-models/approvals.ts';

interface ApprovalPanelProps {
  approvalRequest: ApprovalDetails;
  /** Leaves out the cause, severity, blocker and earlier attempts, which the incident's summary shows. */
  isInIncident?: boolean;
}

/** Shows a pending approval request with its plan, open question, expiry and decision buttons. */
export function ApprovalPanel({ approvalRequest, isInIncident }: ApprovalPanelProps): ReactNode {
  const me = useCurrentUser();
  const { plan, blocker } = approvalRequest;
  const description = describePlan(approvalRequest);
  const facts = description.facts.filter(({ label }) => label !== 'Cause' && label !== 'Severity');
  const { notices } = describePlan({ ...approvalRequest, blocker: undefined, earlierAttempts: undefined });
  const isAuthor = isBarredAuthor(approvalRequest, me.id);
  const hasApproved = approvalRequest.approvals.includes(me.id);
  return (
    <section className={`mg-approval mg-risk mg-risk-${getPlanRisk(plan)}`} aria-label="Pending approval">
      <SpaceBetween size="s">
        <PlanFacts
          plan={plan}
          description={isInIncident ? { ...description, facts, notices } : description}
          title={
            <RouterLink href={`/incidents/${approvalRequest.incident}`} fontSize="heading-m">
              <InlineText text={plan.title} />
            </RouterLink>
          }
        />
        <PlanChangedAlert planHash={approvalRequest.planHash} />
        <RequestNotes approvalRequest={approvalRequest} />
        <Box color="text-body-secondary">
          {approvalRequest.requiredApprovals > 1 &&
            `${approvalRequest.approvals.length} of ${approvalRequest.requiredApprovals} approvals${approvalRequest.skipsStep ? ' to skip the step' : ''} · `}
          {approvalRequest.project !== undefined && `${approvalRequest.project} · `}
          code <span className="mg-code">{approvalRequest.code}</span> · opened <Time at={approvalRequest.openedAt} /> ·
          expires <Time at={approvalRequest.expiresAt} />.
          {approvalRequest.kind === 'plan_approval' && ' Expired plans do not run.'}
        </Box>
      </SpaceBetween>
      {!plan.inputs && <PlanChanges description={description} diffLabel="Change to approve" />}
      <div className="mg-stack mg-approval-actions">
        {!canApprove(me) ? (
          <Box color="text-body-secondary">Only approvers and owners can approve or reject plans.</Box>
        ) : (
          <>
            {isAuthor && !blocker && (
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
