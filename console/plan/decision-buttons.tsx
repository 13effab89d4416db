import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { lazy, type ReactNode, Suspense, useState } from 'react';
import {
  type ApprovalDetails,
  isCompletePlan,
  listUnconfirmed,
  toDecisionFields,
} from '../../src/contracts/api/approvals.ts';
import { hasRawParams } from '../../src/contracts/changes/revert.ts';
import { countComments } from '../../src/contracts/incidents/comments.ts';
import { getExpectedStart, getReviewedFields } from '../../src/shared/remediation/request.ts';
import { type Answer, listAnswers } from '../../src/views/decision/answers.ts';
import { api, toApiError } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { PlanForm } from '../review/forms.ts';
import { toDisplayLine } from '../view-models/text.ts';
import type { DecisionInputs } from './decision-dialog.tsx';
import { getVerdictLabels, type Verdict } from './verdicts.ts';

const DecisionDialog = lazy(() =>
  import('./decision-dialog.tsx').then((module) => ({ default: module.DecisionDialog })),
);

const ReportDialog = lazy(() => import('./report-dialog.tsx').then((module) => ({ default: module.ReportDialog })));

const FixReportDialog = lazy(() =>
  import('./fix-report-dialog.tsx').then((module) => ({ default: module.FixReportDialog })),
);

const SupplyInputs = lazy(() => import('./supply-inputs.tsx').then((module) => ({ default: module.SupplyInputs })));

interface DecisionDraft {
  verdict: Verdict;
  /** The request as displayed when the dialog opened. The decision applies only to this plan. */
  approvalRequest: ApprovalDetails;
  /** Generated per dialog, so that a retried submission takes effect once. */
  idempotencyKey: string;
}
/** Props for `DecisionButtons`. */
export interface DecisionButtonsProps {
  approvalRequest: ApprovalDetails;
  /** The signed link token, if the user came from an email. */
  link?: string | undefined;
  /** Offers editing. The page must then show the request that replaces this one. */
  canEdit?: boolean;
}

/** The answers to a request, each with its dialog. Submission is blocked if the plan changes. */
export function DecisionButtons({ approvalRequest, link, canEdit }: DecisionButtonsProps): ReactNode {
  const [dialog, setDialog] = useState<DecisionDraft>();
  const [isEditing, setEditing] = useState(false);
  const [reported, setReported] = useState<ApprovalDetails>();
  const [isReportingFix, setReportingFix] = useState(false);
  const client = useQueryClient();
  const { notify } = useNotifications();
  const decision = useMutation({
    mutationFn: ({ draft, inputs }: { draft: DecisionDraft; inputs: DecisionInputs }) =>
      api.call('submit-decision', {
        params: { approvalRequest: draft.approvalRequest.name },
        idempotencyKey: draft.idempotencyKey,
        body: {
          ...toDecisionFields(draft.verdict),
          ...getReviewedFields(draft.approvalRequest),
          ...inputs,
          // The dialog submits an approval only once each change is confirmed.
          ...(draft.verdict === 'approved' && listUnconfirmed(draft.approvalRequest).length > 0 && { confirm: true }),
          ...(link !== undefined && { link }),
        },
      }),
    onSuccess: (result, { draft }) => {
      setDialog(undefined);
      notify({
        type: 'success',
        header: `${getVerdictLabels(draft.approvalRequest, draft.verdict).success}: ${toDisplayLine(draft.approvalRequest.plan.title, 120)}`,
        ...(toDecisionFields(draft.verdict).verdict === 'approved' &&
          result.status === 'pending' && {
            content: `${result.approvals} of ${result.requiredApprovals} approvals received.`,
          }),
      });
    },
    onSettled: () => client.invalidateQueries(),
  });
  const staleness = dialog && findStaleness(dialog, approvalRequest, decision.error);
  const openDialog = (verdict: Verdict) => {
    decision.reset();
    setDialog({ verdict, approvalRequest, idempotencyKey: crypto.randomUUID() });
  };
  const answer = (id: Answer['id']) => {
    if (id === 'ran') setReported(approvalRequest);
    else if (id === 'fixed') setReportingFix(true);
    else openDialog(id);
  };
  // The form replaces the buttons, so that nobody approves the old plan while looking at unsaved values.
  if (isEditing)
    return (
      <Suspense fallback={null}>
        <PlanForm approvalRequest={approvalRequest} onClose={() => setEditing(false)} />
      </Suspense>
    );
  const answers = listAnswers(approvalRequest);
  // A user who has not seen the command is not expected to have run it.
  const expected = approvalRequest.userSteps && approvalRequest.unacknowledged.length === 0 ? 'ran' : 'approved';
  const { id, params } = approvalRequest.plan.action;
  const hasParams = isCompletePlan(approvalRequest) && Object.keys(params).length > 0 && !hasRawParams(id);
  return (
    <>
      {approvalRequest.plan.inputs !== undefined && (
        <Box padding={{ bottom: 's' }}>
          <Suspense fallback={null}>
            <SupplyInputs approvalRequest={approvalRequest} />
          </Suspense>
        </Box>
      )}
      <div className="mg-decision-buttons">
        {answers.map(({ id, label }) => (
          <Button key={id} variant={id === expected ? 'primary' : 'normal'} onClick={() => answer(id)}>
            {label}
          </Button>
        ))}
        {canEdit && hasParams && <Button onClick={() => setEditing(true)}>Edit</Button>}
      </div>
      <Suspense fallback={null}>
        {reported && <ReportDialog approvalRequest={reported} link={link} onClose={() => setReported(undefined)} />}
        {isReportingFix && (
          <FixReportDialog incident={approvalRequest.incident} onClose={() => setReportingFix(false)} />
        )}
      </Suspense>
      {dialog !== undefined && (
        <Suspense fallback={null}>
          <DecisionDialog
            approvalRequest={dialog.approvalRequest}
            verdict={dialog.verdict}
            busy={decision.isPending}
            blocked={staleness !== undefined}
            errorAlert={(staleness || decision.error) && <DecisionError staleness={staleness} error={decision.error} />}
            onDecide={(inputs) => decision.mutate({ draft: dialog, inputs })}
            onClose={() => setDialog(undefined)}
          />
        </Suspense>
      )}
    </>
  );
}

const newPlan = { header: 'The plan has changed', advice: 'review the new plan' };
const newComment = { header: 'A teammate has commented, asked or answered', advice: 'read what they said' };
const newStart = { header: 'The plan would now start at another time', advice: 'check when it starts' };
type Staleness = typeof newPlan | undefined;

/** Says what has happened since the dialog opened that the user must review first. */
function findStaleness(draft: DecisionDraft, current: ApprovalDetails, error: Error | null): Staleness {
  const reviewed = draft.approvalRequest;
  if (reviewed.planHash !== current.planHash) return newPlan;
  const refusal = error && toApiError(error);
  if (refusal?.status === 412)
    return { new_comment: newComment, start_changed: newStart }[String(refusal.extra.reason)] ?? newPlan;
  const isApproval = toDecisionFields(draft.verdict).verdict === 'approved';
  if (isApproval && getExpectedStart(reviewed) !== getExpectedStart(current)) return newStart;
  return isApproval && countComments(reviewed) !== countComments(current) ? newComment : undefined;
}

function DecisionError({ staleness, error }: { staleness: Staleness; error: Error | null }): ReactNode {
  if (staleness)
    return (
      <Alert type="warning" header={staleness.header}>
        Your decision was not recorded. Close this dialog and {staleness.advice}.
      </Alert>
    );
  if (error === null) return null;
  const { message, hint, status } = toApiError(error);
  return (
    <Alert type="error" header={status === 409 ? 'The request was already updated' : 'Failed to record the decision'}>
      <Message text={`${message}. ${hint}`} maxLength={1000} />
    </Alert>
  );
}
