import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { useRowCommand } from '../api/bulk-commands.ts';
import { useNotifications } from '../app/notifications.tsx';
import { useCurrentUser } from '../app/session.ts';
import { BulkDecisionButtons } from '../approvals/bulk-decision.tsx';
import { FormDialog } from '../components/form-dialog.tsx';
import { useDialog } from '../forms/dialog-host.tsx';

interface BulkActionsProps {
  incidents: readonly string[];
  approvalRequests: readonly ApprovalDetails[];
  onDone(): void;
}

/** Actions for the selected incidents. Acknowledging and closing show at once; decisions wait for the server. */
export function BulkActions({ incidents, approvalRequests, onDone }: BulkActionsProps): ReactNode {
  const me = useCurrentUser();
  const { notifyError } = useNotifications();
  const openDialog = useDialog();
  const send = useRowCommand((error, { id, body }) => notifyError(`Failed to ${body.command} incident ${id}`, error));
  const acknowledge = () => {
    for (const id of incidents)
      send({
        id,
        body: { command: 'acknowledge' },
        predict: (row) => ({ ...row, fields: { ...row.fields, assignee: row.fields.assignee ?? me.id } }),
      });
    onDone();
  };
  const close = async (reason: string | undefined) => {
    for (const id of incidents)
      send({ id, body: { command: 'close', reason }, predict: (row) => ({ ...row, status: 'closed' }) });
    onDone();
  };
  const dialog = (onClose: () => void) => (
    <FormDialog
      title="Close selected incidents"
      fields={[{ name: 'reason', label: 'Reason' }]}
      submit={({ reason }) => close(reason)}
      onClose={onClose}
    >
      <span>Their pending plans are withdrawn.</span>
    </FormDialog>
  );
  return (
    <Box padding={{ horizontal: 'l' }}>
      <SpaceBetween direction="horizontal" size="xs" alignItems="center">
        <Box variant="strong">{incidents.length} selected</Box>
        <Button onClick={acknowledge}>Acknowledge</Button>
        <Button onClick={() => openDialog(dialog)}>Close</Button>
        <BulkDecisionButtons requests={approvalRequests.filter(({ incident }) => incidents.includes(incident))} />
      </SpaceBetween>
    </Box>
  );
}
