import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactNode, useEffect, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { EditIssue, EditRequest } from '../../src/contracts/api/reviews.ts';
import { api, toApiError } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { parseParamEdit, toParamValues } from '../view-models/review.ts';
import { ReviewForm, useReview } from './review-form.tsx';

const typingPauseMs = 250;

/** Validates an edit on the server, which has the schemas of actions and runbooks, whenever the user stops typing. */
function useEditCheck(approvalRequest: string, edit: EditRequest | undefined): readonly EditIssue[] {
  const text = JSON.stringify(edit ?? null);
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), typingPauseMs);
    return () => clearTimeout(timer);
  }, [text]);
  const { data, error } = useQuery({
    queryKey: ['edit-check', approvalRequest, settled],
    queryFn: ({ signal }) => api.call('check-edit', { params: { approvalRequest }, body: JSON.parse(settled), signal }),
    enabled: settled !== 'null',
    placeholderData: keepPreviousData,
    staleTime: 'static',
  });
  if (edit === undefined) return [];
  // Other failures do not block saving, which validates again.
  if (error && toApiError(error).status === 409) return [{ field: '', message: toApiError(error).message }];
  return data?.issues ?? [];
}

/** Edits the parameters of a pending plan. */
export function PlanForm({
  approvalRequest,
  onClose,
}: {
  approvalRequest: ApprovalDetails;
  onClose(): void;
}): ReactNode {
  const { name, plan, planHash } = approvalRequest;
  const { params } = plan.action;
  const { notify } = useNotifications();
  const review = useReview(toParamValues(params));
  const { changes, issues } = parseParamEdit(params, review.values);
  const edit = Object.keys(changes).length > 0 ? { planHash, params: changes } : undefined;
  const serverIssues = useEditCheck(name, edit);
  const submit = async (notes: string | undefined) => {
    await api.call('edit-plan', { params: { approvalRequest: name }, body: { planHash, params: changes, notes } });
    notify({ type: 'success', header: 'Edit saved. The plan will need approval after its dry run.' });
  };
  return (
    <ReviewForm
      label="Plan review"
      description="The edited plan goes through the guardrails, the dry run and the policy again. Earlier approvals no longer count."
      review={review}
      fields={Object.entries(params).map(([field, value]) => ({
        name: field,
        label: field,
        code: review.initial[field]?.includes('\n') ?? false,
        ...(typeof value === 'boolean' && { options: ['true', 'false'] }),
      }))}
      issues={[...issues, ...serverIssues]}
      disabled={edit === undefined}
      submitLabel="Save and dry-run"
      submit={submit}
      onClose={onClose}
    />
  );
}
