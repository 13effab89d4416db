import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { type ApprovalDetails, isDecidableInBulk } from '../../src/contracts/api/approvals.ts';
import { getExpectedStart } from '../../src/shared/remediation/request.ts';
import { ApiError, api, toApiError } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import type { FormValues } from '../components/form-dialog.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { FormProblem } from '../forms/form-problem.tsx';
import { useForm } from '../forms/use-form.ts';
import { DecisionView } from '../plan/decision-view.tsx';
import { type BulkDecisionResult, summarizeDecisions } from '../view-models/approvals.ts';
import { pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

type BulkVerdict = 'approved' | 'rejected';

/**
 * Approves or rejects the listed plans, using the hashes shown when the dialog opened. Newer requests are not included,
 * changed plans are skipped and reported, and each plan still needs its required number of approvals.
 */
export function BulkDecisionButtons({ requests: pending }: { requests: readonly ApprovalDetails[] }): ReactNode {
  const openDialog = useDialog();
  const requests = pending.filter(isDecidableInBulk);
  const approvable = requests.filter(({ refusals }) => refusals?.approved === undefined);
  if (requests.length === 0) return null;
  const open = (verdict: BulkVerdict, listed: readonly ApprovalDetails[]) =>
    openDialog((onClose) => <BulkDecisionDialog verdict={verdict} requests={listed} onClose={onClose} />);
  return (
    <SpaceBetween direction="horizontal" size="xs">
      {approvable.length > 0 && <Button onClick={() => open('approved', approvable)}>Approve all</Button>}
      <Button onClick={() => open('rejected', requests)}>Reject all</Button>
    </SpaceBetween>
  );
}

interface BulkDecisionDialogProps {
  verdict: BulkVerdict;
  requests: readonly ApprovalDetails[];
  onClose: () => void;
}

function BulkDecisionDialog({ verdict, requests, onClose }: BulkDecisionDialogProps): ReactNode {
  const client = useQueryClient();
  const { notify } = useNotifications();
  async function submit({ reason = '' }: FormValues): Promise<void> {
    const results: BulkDecisionResult[] = [];
    for (const [incident, batch] of Map.groupBy(requests, (request) => request.incident))
      results.push(...(await submitBatch(incident, batch, verdict, reason)));
    const { type, header, lines } = summarizeDecisions(results, verdict);
    void client.invalidateQueries({ queryKey: queryKeys.approvals });
    if (results.every((result) => 'error' in result))
      throw new ApiError(-1, lines.join(' · '), 'Try again, or close this dialog and review the plans.');
    notify({ type, header, ...(lines.length > 0 && { content: lines.join(' · ') }) });
  }
  const form = useForm({ fields: [{ name: 'reason', label: 'Reason' }], submit }, { onClose });
  const verb = verdict === 'approved' ? 'Approve' : 'Reject';
  return (
    <Modal
      visible
      size="large"
      onDismiss={form.close}
      closeAriaLabel="Close"
      header={`${verb} ${requests.length > 1 ? `these ${requests.length} plans` : 'this plan'}?`}
    >
      <SpaceBetween size="m">
        {verdict === 'approved' && (
          <Alert type="warning">
            Unless it says otherwise, each plan starts as soon as it has its approvals. Review every plan first.
          </Alert>
        )}
        <ul className="mg-plan-list">
          {requests.map((request) => (
            <li key={request.id}>
              <DecisionView isInDialog context={request} />
            </li>
          ))}
        </ul>
        <FormField label="Reason (optional)" description="Recorded with your name in the audit log of each incident.">
          <Textarea
            value={form.typed.reason ?? ''}
            rows={2}
            onChange={({ detail }) => form.edit({ reason: detail.value.slice(0, 2000) })}
          />
        </FormField>
        <FormProblem form={form} />
        <div className="mg-dialog-buttons">
          <Button variant="link" onClick={form.close} disabled={form.isSaving}>
            Cancel
          </Button>
          <Button variant="primary" loading={form.isSaving} onClick={form.submit}>
            {verb} {pluralize(requests.length, 'plan')}
          </Button>
        </div>
      </SpaceBetween>
    </Modal>
  );
}

async function submitBatch(
  incident: string,
  requests: readonly ApprovalDetails[],
  verdict: BulkVerdict,
  reason: string,
): Promise<BulkDecisionResult[]> {
  const titles = new Map(requests.map(({ name, plan }) => [name, toDisplayLine(plan.title, 120)]));
  const getTitle = (name: string) => titles.get(name) ?? name;
  const approvalRequests = requests.map((request) => ({
    approvalRequest: request.name,
    planHash: request.planHash,
    expectedStart: getExpectedStart(request),
  }));
  try {
    const { decided, skipped } = await api.call('submit-batch-decision', {
      params: { incident },
      body: { verdict, approvalRequests, ...(reason !== '' && { reason }) },
    });
    return [
      ...decided.map(({ approvalRequest, status }) => ({ title: getTitle(approvalRequest), status })),
      ...skipped.map((item) => ({ title: getTitle(item.approvalRequest), error: toDisplayLine(item.reason, 160) })),
    ];
  } catch (error) {
    return [...titles.values()].map((title) => ({ title, error: toDisplayLine(toApiError(error).message, 160) }));
  }
}
