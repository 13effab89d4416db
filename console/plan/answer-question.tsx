import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { AnswerRequest, type ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** Shows an approver's question and a form to answer it. Answering does not decide the request. */
export function AnswerQuestion({ approvalRequest }: { approvalRequest: ApprovalDetails }): ReactNode {
  const [message, setMessage] = useState<string>();
  const client = useQueryClient();
  const { notify } = useNotifications();
  const send = useMutation({
    mutationFn: (text: string) =>
      api.call('answer-question', { params: { approvalRequest: approvalRequest.name }, body: { message: text } }),
    onSuccess: () => {
      setMessage(undefined);
      notify({ type: 'success', header: 'Answer sent. The plan is pending approval.' });
    },
    onSettled: () =>
      Promise.all([
        client.invalidateQueries({ queryKey: queryKeys.approvals }),
        client.invalidateQueries({ queryKey: queryKeys.incident(approvalRequest.incident) }),
        client.invalidateQueries({ queryKey: queryKeys.log(approvalRequest.incident) }),
      ]),
  });
  const validationError =
    message === undefined ? undefined : AnswerRequest.safeParse({ message }).error?.issues[0]?.message;
  return (
    <Alert type="info" header="More information requested">
      <SpaceBetween size="s">
        <InlineText text={approvalRequest.question ?? ''} maxLength={2000} />
        {send.error !== null && <ErrorAlert header="Failed to send the answer" type="warning" error={send.error} />}
        {message === undefined ? (
          <Button onClick={() => setMessage('')}>Answer question</Button>
        ) : (
          <SpaceBetween size="s">
            <FormField label="Answer" constraintText={`${message.length} of 2000 characters`}>
              <Textarea value={message} rows={3} autoFocus onChange={({ detail }) => setMessage(detail.value)} />
            </FormField>
            <SpaceBetween direction="horizontal" size="xs">
              <Button
                variant="primary"
                disabled={validationError !== undefined}
                loading={send.isPending}
                onClick={() => send.mutate(message.trim())}
              >
                Send answer
              </Button>
              <Button variant="link" onClick={() => setMessage(undefined)}>
                Cancel
              </Button>
            </SpaceBetween>
          </SpaceBetween>
        )}
      </SpaceBetween>
    </Alert>
  );
}
