import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import { lazy, type ReactNode, Suspense } from 'react';
import { type ApprovalDetails, isCompletePlan } from '../../src/contracts/api/approvals.ts';
import { hasRawParams } from '../../src/contracts/changes/revert.ts';
import { type Answer, listAnswers } from '../../src/views/decision/answers.ts';
import { useDialog } from '../forms/dialog-host.tsx';
import { PlanForm } from '../review/forms.ts';

const DecisionDialog = lazy(() =>
  import('./decision-dialog.tsx').then((module) => ({ default: module.DecisionDialog })),
);

const ReportDialog = lazy(() => import('./report-dialog.tsx').then((module) => ({ default: module.ReportDialog })));

const FixReportDialog = lazy(() =>
  import('./fix-report-dialog.tsx').then((module) => ({ default: module.FixReportDialog })),
);

const SupplyInputs = lazy(() => import('./supply-inputs.tsx').then((module) => ({ default: module.SupplyInputs })));

/** Props for `DecisionButtons`. */
export interface DecisionButtonsProps {
  approvalRequest: ApprovalDetails;
  /** The signed link token, if the user came from an email. */
  link?: string | undefined;
  /** Offers editing. The page must then show the request that replaces this one. */
  canEdit?: boolean;
}

/** The answers to a request, each with its dialog. */
export function DecisionButtons({ approvalRequest, link, canEdit }: DecisionButtonsProps): ReactNode {
  const openDialog = useDialog();
  const answer = (id: Answer['id']) =>
    openDialog((onClose) => {
      if (id === 'ran') return <ReportDialog approvalRequest={approvalRequest} link={link} onClose={onClose} />;
      if (id === 'fixed') return <FixReportDialog incident={approvalRequest.incident} onClose={onClose} />;
      return <DecisionDialog approvalRequest={approvalRequest} verdict={id} link={link} onClose={onClose} />;
    });
  const edit = () => openDialog((onClose) => <PlanForm approvalRequest={approvalRequest} onClose={onClose} />);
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
        {canEdit && hasParams && <Button onClick={edit}>Edit</Button>}
      </div>
    </>
  );
}
