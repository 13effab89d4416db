import { keepPreviousData, useQuery, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useEffect, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { EditIssue, EditRequest } from '../../src/contracts/api/reviews.ts';
import { api } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import type { FormValues } from '../components/form-dialog.tsx';
import { useForm } from '../forms/use-form.ts';
import { findOpenRequest } from '../view-models/request-updates.ts';
import { parseParamEdit, type ReviewValues, toParamValues } from '../view-models/review.ts';
import { listReviewFields, ReviewForm } from './review-form.tsx';

const typingPauseMs = 250;

/** Validates an edit on the server, which has the schemas of actions and runbooks, whenever the user stops typing. */
function useEditCheck(approvalRequest: string, edit: EditRequest | undefined): readonly EditIssue[] {
  const text = JSON.stringify(edit ? { params: { approvalRequest }, body: edit } : null);
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), typingPauseMs);
    return () => clearTimeout(timer);
  }, [text]);
  const { data } = useQuery({
    queryKey: ['edit-check', settled],
    queryFn: ({ signal }) => api.call('check-edit', { ...JSON.parse(settled), signal }),
    enabled: settled !== 'null',
    placeholderData: keepPreviousData,
    staleTime: 'static',
  });
  // A failed check does not block saving, which validates again.
  return (edit && data?.issues) ?? [];
}

const parseEdit = ({ plan }: ApprovalDetails, { _notes, ...values }: ReviewValues) =>
  parseParamEdit(plan.action.params, values);

function listFields({ plan }: ApprovalDetails) {
  const stored = toParamValues(plan.action.params);
  const fields = Object.entries(plan.action.params).map(([name, value]) => ({
    name,
    label: name,
    code: stored[name]?.includes('\n') ?? false,
    ...(typeof value === 'boolean' && { options: ['true', 'false'] }),
  }));
  return listReviewFields(fields, stored);
}

/** A dialog that edits the parameters of a pending plan. */
export function PlanForm({
  approvalRequest,
  onClose,
}: {
  approvalRequest: ApprovalDetails;
  onClose(): void;
}): ReactNode {
  const client = useQueryClient();
  const { notify } = useNotifications();
  const toForm = (request: ApprovalDetails) => ({
    request,
    version: `${request.name} ${request.planHash}`,
    changedBy: request.edit?.by,
    fields: listFields(request),
    async submit({ _notes: notes }: FormValues, typed: ReviewValues) {
      const body = { planHash: request.planHash, params: parseEdit(request, typed).changes, notes };
      await api
        .call('edit-plan', { params: { approvalRequest: request.name }, body })
        .finally(() => void client.invalidateQueries());
      notify({ type: 'success', header: 'Edit saved. The plan will need approval after its dry run.' });
    },
  });
  /** An edit carries over only to a plan with the same action. Without one, the form shows the server's refusal. */
  async function reload(): Promise<ReturnType<typeof toForm>> {
    const details = await api.call('get-incident', { params: { incident: approvalRequest.incident } });
    const name = findOpenRequest(details, approvalRequest);
    const latest =
      name === undefined ? undefined : await api.call('get-approval', { params: { approvalRequest: name } });
    return latest?.plan.action.id === approvalRequest.plan.action.id ? toForm(latest) : form.definition;
  }
  const form = useForm(toForm(approvalRequest), { reload, onClose });
  const { name, planHash } = form.definition.request;
  const { changes, issues } = parseEdit(form.definition.request, form.typed);
  const edit = Object.keys(changes).length > 0 ? { planHash, params: changes } : undefined;
  const serverIssues = useEditCheck(name, edit);
  return (
    <ReviewForm
      label="Plan review"
      dialogTitle="Edit the plan"
      description="The edited plan goes through the guardrails, the dry run and the policy again. Earlier approvals no longer count."
      form={form}
      issues={[...issues, ...serverIssues]}
      disabled={edit === undefined}
      submitLabel="Save and dry-run"
    />
  );
}
