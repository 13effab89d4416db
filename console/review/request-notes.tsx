import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, Suspense } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { describeTiming } from '../../src/contracts/remediation/timing.ts';
import { toParamValues } from '../view-models/review.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { EditDiff } from './forms.ts';

/** Shows an open question, a request's edit, the reason that an edit was refused, its start time and its next escalation. */
export function RequestNotes({ approvalRequest }: { approvalRequest: ApprovalDetails }): ReactNode {
  const { edit, inputError, plan, kind, confirmation, status } = approvalRequest;
  const question = status === 'info_needed' && approvalRequest.question;
  const timing = describeTiming(approvalRequest).join(' ');
  if (!edit && !inputError && !timing && !confirmation && !question) return null;
  return (
    <SpaceBetween size="s">
      {confirmation && (
        <Alert type="warning" header="This plan has started and needs a decision">
          {toDisplayLine(`${confirmation.message} Without an answer: ${confirmation.expired.label}.`, 4200)}
        </Alert>
      )}
      {inputError && !plan.inputs && kind === 'plan_approval' && (
        <Alert type="warning" header="An edit was refused, so this is the previous plan">
          {toDisplayLine(inputError, 1000)}
        </Alert>
      )}
      {edit && <Box>{toDisplayLine(`Edited by ${edit.by}${edit.notes ? `: ${edit.notes}` : ''}`, 2000)}</Box>}
      {edit && (
        <Suspense fallback={null}>
          <EditDiff before={toParamValues(edit.before)} after={toParamValues(edit.after)} />
        </Suspense>
      )}
      {question && <Box>{toDisplayLine(`Open question: ${question}`, 2100)}</Box>}
      {timing && <Box>{toDisplayLine(timing, 1000)}</Box>}
    </SpaceBetween>
  );
}
