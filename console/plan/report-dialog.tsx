import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { type ApprovalDetails, ReportRequest } from '../../src/contracts/api/approvals.ts';
import type { StepView } from '../../src/contracts/decision/steps.ts';
import { findFailedStep, StepReport } from '../../src/contracts/user-steps/report.ts';
import { needsExitStatus } from '../../src/views/decision/steps.ts';
import { hasVerification } from '../../src/views/remediation/description.ts';
import { listStepReports } from '../../src/views/user-steps/status-line.ts';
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

const outputField: Omit<Field, 'name' | 'label'> = {
  description:
    'Paste what was printed, up to the line with the exit status. Mendgate masks the secrets that it recognizes.',
  multiline: true,
  secret: true,
  validate: (value) =>
    ReportRequest.shape.output.safeParse(value).success ? undefined : 'This is too long. Paste the part that matters.',
};

const statusField: Omit<Field, 'name' | 'label'> = {
  description: 'This is 0 if the command succeeded. Pasted output fills it in.',
  type: 'number',
  validate: (value) =>
    StepReport.shape.exitStatus.safeParse(Number(value)).success ? undefined : 'Enter a whole number from 0 to 255.',
};

const toStepReports = (steps: readonly StepView[], values: FormValues): StepReport[] =>
  steps.map(({ number }) => {
    const status = values[`status${number}`]?.trim();
    return { number, output: values[`output${number}`], exitStatus: status ? Number(status) : undefined };
  });

/** The dialog of "I ran it". */
export function ReportDialog({ approvalRequest, link, onClose }: ReportDialogProps): ReactNode {
  const { name, planHash, steps, kind, plan } = approvalRequest;
  const asked = steps.filter((step) => step.asked);
  const numbers = asked.map(({ number }) => number);
  // The model asks for a read only to get its output.
  const isRead = steps.every(({ author, effect }) => author === 'model' && effect === 'read_only');
  const client = useQueryClient();
  const report = async (values: FormValues) => {
    const body = { planHash, steps: toStepReports(asked, values), link };
    await api.call('report-steps', { params: { approvalRequest: name }, body });
    await client.invalidateQueries();
  };
  const listFields = (edits: FormValues): Field[] => {
    const known = listStepReports({ steps: toStepReports(asked, edits) }, numbers);
    return asked.flatMap((step) => {
      const { number, command, undo } = step;
      const of = asked.length > 1 ? ` of step ${number}` : '';
      const output = { ...outputField, name: `output${number}`, label: `Output${of}${isRead ? '' : ' (optional)'}` };
      const status = {
        ...statusField,
        name: `status${number}`,
        label: `Exit status${of}`,
        initial: known.find((own) => own.number === number)?.exitStatus?.toString(),
        // The user has stopped at a failure.
        required: needsExitStatus(plan, step) && findFailedStep({ steps: known }) === undefined,
      };
      return (command ?? undo) === undefined ? [output] : [output, status];
    });
  };
  return (
    <FormDialog title="I ran it" fields={listFields} submit={report} onClose={onClose}>
      <ul className="mg-list-plain">
        {asked.map(({ number, title, asked: direction }) => (
          <li key={number}>
            <InlineText
              text={`${asked.length > 1 ? `${number}. ` : ''}${direction === 'rollback' ? 'Undo: ' : ''}${title}`}
            />
          </li>
        ))}
      </ul>
      {isRead && <span>The investigation continues with what you paste.</span>}
      {!isRead && kind === 'suggestion' && hasVerification(plan) && (
        <span>Unless a command has failed, Mendgate then measures whether it has helped.</span>
      )}
    </FormDialog>
  );
}
