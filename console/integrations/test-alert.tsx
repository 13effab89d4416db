import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Modal from '@cloudscape-design/components/modal';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import Textarea from '@cloudscape-design/components/textarea';
import { type ReactNode, useState } from 'react';
import type { TestAlertCheck } from '../../src/contracts/api/setup.ts';
import { runTestAlert } from '../../src/views/setup/test-alert.ts';
import { api } from '../api/client.ts';
import { ErrorAlert, LazyDetails } from '../components/section.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { useUnsavedInput } from '../forms/use-unsaved-input.tsx';
import { pluralize } from '../view-models/format.ts';

const statusTypes = { ok: 'success', pending: 'loading', failed: 'error', skipped: 'stopped' } as const;

const sleep = (seconds: number) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

/** A payload opens incidents like a real alert, so only its parsing is reported. */
async function testPayload(webhook: string, payload: string): Promise<TestAlertCheck[]> {
  const { alerts, ignored } = await api.call('test-webhook', { params: { webhook }, body: { payload } });
  return [
    { name: 'payload', status: alerts > 0 ? 'ok' : 'failed', message: `${pluralize(alerts, 'alert')} queued` },
    ...ignored.map(({ item, reason }): TestAlertCheck => ({ name: item, status: 'skipped', message: reason })),
  ];
}

/** Sends a test alert through a webhook, and shows each part of its way as it passes or fails. */
export function TestAlertDialog({ webhook, onClose }: { webhook: string; onClose(): void }): ReactNode {
  const [payload, setPayload] = useState('');
  const [checks, setChecks] = useState<readonly TestAlertCheck[]>([]);
  const test = useSubmit({
    mutationFn: (sent: string) =>
      sent.trim() ? testPayload(webhook, sent) : runTestAlert(api, webhook, { sleep, onProgress: setChecks }),
    onSettled: (result = []) => setChecks(result),
  });
  const { confirmDiscard } = useUnsavedInput(payload.trim() && payload !== test.variables ? payload : undefined);
  return (
    <Modal
      visible
      header="Send test"
      closeAriaLabel="Close"
      onDismiss={() => confirmDiscard() && onClose()}
      footer={
        <Box float="right">
          <Button variant="primary" loading={test.isPending} onClick={() => test.mutate(payload)}>
            Send test
          </Button>
        </Box>
      }
    >
      <div className="mg-stack">
        <Message
          text={`This opens an incident through the webhook ${webhook}, and notifies your team, also by pager. It takes about half a minute. It does not test the sender's secret or network access.`}
        />
        <LazyDetails title="Use your own payload">
          {() => (
            <FormField label="Payload" description="It tests the parser and mapping, and is handled like a real alert.">
              <Textarea value={payload} onChange={({ detail }) => setPayload(detail.value)} />
            </FormField>
          )}
        </LazyDetails>
        <div role="status">
          {checks.map(({ name, status, message, fix }) => (
            <div key={`${name} ${message}`}>
              <StatusIndicator type={statusTypes[status]} iconAriaLabel={status}>
                <Message text={`${name}:`} />
              </StatusIndicator>{' '}
              <Message text={message} maxLength={1000} />
              {status === 'failed' && fix && (
                <div className="mg-secondary">
                  <Message text={fix} />
                </div>
              )}
            </div>
          ))}
        </div>
        {test.error && <ErrorAlert header="The test could not run" error={test.error} />}
      </div>
    </Modal>
  );
}
