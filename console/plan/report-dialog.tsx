import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { type ApprovalDetails, ReportRequest } from '../../src/contracts/api/approvals.ts';
import { hasVerification } from '../../src/contracts/remediation/description.ts';
import { api } from '../api/client.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

interface ReportDialogProps {
  /** The request as it was displayed when the dialog opened. */
  approvalRequest: ApprovalDetails;
  /** The signed link token, if the user came from an email. */
  link: string | undefined;
  onClose(): void;
}

const outputField: Field = {
  name: 'output',
  label: 'Output (optional)',
  description: 'Paste what was printed. Mendgate masks the secrets that it recognizes.',
  multiline: true,
  secret: true,
  validate: (value) =>
    ReportRequest.shape.output.safeParse(value).success ? undefined : 'This is too long. Paste the part that matters.',
};

/** The dialog of "I ran it". */
export function ReportDialog({ approvalRequest, link, onClose }: ReportDialogProps): ReactNode {
  const { name, planHash, steps, kind, plan } = approvalRequest;
  const asked = steps.filter((step) => step.asked);
  // The model asks for a read only to get its output.
  const isRead = steps.every(({ author, effect }) => author === 'model' && effect === 'read_only');
  const client = useQueryClient();
  const report = async ({ output }: FormValues) => {
    await api.call('report-steps', { params: { approvalRequest: name }, body: { planHash, output, link } });
    await client.invalidateQueries();
  };
  return (
    <FormDialog
      title="I ran it"
      fields={[isRead ? { ...outputField, label: 'Output' } : outputField]}
      submit={report}
      onClose={onClose}
    >
      <ul className="mg-list-plain">
        {asked.map(({ number, title, asked: direction }) => (
          <li key={number}>
            <InlineText text={direction === 'rollback' ? `Undo: ${title}` : title} />
          </li>
        ))}
      </ul>
      {isRead && <span>The investigation continues with what you paste.</span>}
      {!isRead && kind === 'suggestion' && hasVerification(plan) && (
        <span>Mendgate then measures whether it has helped.</span>
      )}
    </FormDialog>
  );
}
