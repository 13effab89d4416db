import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { describeInput } from '../../src/views/remediation/plan.ts';
import { api, toApiError } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { toDisplayLine } from '../view-models/text.ts';

/** A form for the values that a plan asks for. The completed plan gets its own dry run and approval request. */
export function SupplyInputs({ approvalRequest }: { approvalRequest: ApprovalDetails }): ReactNode {
  const { name, plan, planHash, inputError } = approvalRequest;
  const [values, setValues] = useState<Record<string, string>>({});
  const client = useQueryClient();
  const { notify } = useNotifications();
  const supply = useMutation({
    mutationFn: () =>
      api.call('select-alternative', {
        params: { approvalRequest: name },
        body: { action: plan.action.id, planHash, inputs: values },
      }),
    onSuccess: () => notify({ type: 'success', header: 'Building the plan. It will need approval after its dry run.' }),
    onSettled: () => client.invalidateQueries(),
  });
  const error =
    supply.error === null ? inputError : `${toApiError(supply.error).message}. ${toApiError(supply.error).hint}`;
  return (
    <SpaceBetween size="s">
      {error !== undefined && (
        <Alert type="error" header="The values were not accepted">
          <Message text={error} maxLength={1000} />
        </Alert>
      )}
      {plan.inputs?.map((input) => (
        <FormField
          key={input.name}
          label={toDisplayLine(input.description, 600)}
          constraintText={toDisplayLine(describeInput({ ...input, description: '' }).trim(), 600)}
        >
          <Input
            value={values[input.name] ?? ''}
            onChange={({ detail }) => setValues({ ...values, [input.name]: detail.value })}
            spellcheck={false}
          />
        </FormField>
      ))}
      <Button variant="primary" loading={supply.isPending} onClick={() => supply.mutate()}>
        Build the plan
      </Button>
    </SpaceBetween>
  );
}
