import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { type ApprovalDetails, isCompletePlan } from '../../src/contracts/api/approvals.ts';
import { api, toApiError } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { PlanSummary } from '../plan/plan-summary.tsx';
import { type BulkDecisionResult, summarizeDecisions } from '../view-models/approvals.ts';
import { toDisplayLine } from '../view-models/text.ts';

type BulkVerdict = 'approved' | 'rejected';

/**
 * Approves or rejects the listed plans, using the hashes shown when the dialog opened. Newer requests are not included,
 * changed plans are skipped and reported, and each plan still needs its required number of approvals.
 */
export function BulkDecisionButtons({ requests: pending }: { requests: readonly ApprovalDetails[] }): ReactNode {
  const [dialog, setDialog] = useState<{ verdict: BulkVerdict; requests: readonly ApprovalDetails[] }>();
  const requests = pending.filter(isCompletePlan);
  if (requests.length === 0 && dialog === undefined) return null;
  return (
    <SpaceBetween direction="horizontal" size="xs">
      <Button onClick={() => setDialog({ verdict: 'approved', requests })}>Approve all</Button>
      <Button onClick={() => setDialog({ verdict: 'rejected', requests })}>Reject all</Button>
      {dialog !== undefined && <BulkDecisionDialog {...dialog} onClose={() => setDialog(undefined)} />}
    </SpaceBetween>
  );
}

interface BulkDecisionDialogProps {
  verdict: BulkVerdict;
  requests: readonly ApprovalDetails[];
  onClose: () => void;
}

function BulkDecisionDialog({ verdict, requests, onClose }: BulkDecisionDialogProps): ReactNode {
  const [reason, setReason] = useState('');
  const client = useQueryClient();
  const { notify } = useNotifications();
  const mutation = useMutation({
    mutationFn: async () => {
      const results: BulkDecisionResult[] = [];
      for (const approvalRequest of requests)
        results.push(await submitDecision(approvalRequest, verdict, reason.trim()));
      return results;
    },
    onSuccess: (results) => {
      const { type, header, lines } = summarizeDecisions(results, verdict);
      notify({ type, header, ...(lines.length > 0 && { content: lines.join(' · ') }) });
      onClose();
    },
    onSettled: () => client.invalidateQueries({ queryKey: queryKeys.approvals }),
  });
  const verb = verdict === 'approved' ? 'Approve' : 'Reject';
  return (
    <Modal
      visible
      size="large"
      onDismiss={onClose}
      closeAriaLabel="Close"
      header={`${verb} these ${requests.length} plans?`}
      footer={
        <Box float="right">
          <SpaceBetween direction="horizontal" size="xs">
            <Button variant="link" onClick={onClose} disabled={mutation.isPending}>
              Cancel
            </Button>
            <Button variant="primary" loading={mutation.isPending} onClick={() => mutation.mutate()}>
              {verb} {requests.length} plans
            </Button>
          </SpaceBetween>
        </Box>
      }
    >
      <SpaceBetween size="m">
        {verdict === 'approved' && (
          <Alert type="warning">
            Each plan runs as soon as its preconditions are revalidated. Review every plan first.
          </Alert>
        )}
        <ul className="mg-plan-list">
          {requests.map((request) => (
            <li key={request.id} className={`mg-risk mg-risk-${request.plan.action.risk}`}>
              <PlanSummary context={request} title={<Box variant="h3">{toDisplayLine(request.plan.title, 160)}</Box>} />
            </li>
          ))}
        </ul>
        <FormField label="Reason (optional)" description="Recorded with your name in the audit log of each incident.">
          <Textarea value={reason} rows={2} onChange={({ detail }) => setReason(detail.value.slice(0, 2000))} />
        </FormField>
      </SpaceBetween>
    </Modal>
  );
}

async function submitDecision(
  approvalRequest: ApprovalDetails,
  verdict: BulkVerdict,
  reason: string,
): Promise<BulkDecisionResult> {
  const title = toDisplayLine(approvalRequest.plan.title, 120);
  try {
    const { status } = await api.call('submit-decision', {
      params: { approvalRequest: approvalRequest.name },
      idempotencyKey: crypto.randomUUID(),
      body: { verdict, planHash: approvalRequest.planHash, ...(reason !== '' && { reason }) },
    });
    return { title, status };
  } catch (error) {
    return { title, error: toDisplayLine(toApiError(error).message, 160) };
  }
}
