import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { describeInput } from '../../src/views/remediation/plan.ts';
import { api } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { useForm } from '../forms/use-form.ts';
import { toDisplayLine } from '../view-models/text.ts';

/** A form for the values that a plan asks for. The completed plan gets its own dry run and approval request. */
export function SupplyInputs({ approvalRequest }: { approvalRequest: ApprovalDetails }): ReactNode {
  const { name, plan, planHash, inputError } = approvalRequest;
  const client = useQueryClient();
  const { notify } = useNotifications();
  const form = useForm({
    fields: (plan.inputs ?? []).map((input) => ({
      name: input.name,
      label: toDisplayLine(input.description, 600),
      description: toDisplayLine(describeInput({ ...input, description: '' }).trim(), 600),
    })),
    async submit(_, inputs) {
      const body = { action: plan.action.id, planHash, inputs };
      await api
        .call('select-alternative', { params: { approvalRequest: name }, body })
        .finally(() => client.invalidateQueries());
      notify({ type: 'success', header: 'Building the plan. It will need approval after its dry run.' });
    },
  });
  const header = 'The values were not accepted';
  return (
    <SpaceBetween size="s">
      {form.error && <ErrorAlert header={header} error={form.error} />}
      {!form.error && inputError !== undefined && (
        <Alert type="error" header={header}>
          <Message text={inputError} maxLength={1000} />
        </Alert>
      )}
      {form.fields.map((field) => (
        <FormField
          key={field.name}
          label={field.label}
          constraintText={field.description}
          errorText={form.getError(field)}
        >
          <Input
            value={form.typed[field.name] ?? ''}
            onChange={({ detail }) => form.edit({ [field.name]: detail.value })}
            spellcheck={false}
          />
        </FormField>
      ))}
      <Button variant="primary" loading={form.isSaving} onClick={form.submit}>
        Build the plan
      </Button>
    </SpaceBetween>
  );
}
