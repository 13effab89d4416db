import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { maxFixNoteLength } from '../../src/contracts/api/lifecycle.ts';
import { fixReportLabel } from '../../src/views/incidents/fix-report.ts';
import { api } from '../api/client.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';

const noteField: Field = {
  name: 'note',
  label: 'What did you do?',
  description: 'The next similar incident shows this note, with its result.',
  multiline: true,
  required: true,
  validate: (value) => {
    const excess = value.trim().length - maxFixNoteLength;
    return excess > 0 ? `Use at most ${maxFixNoteLength} characters. That is ${excess} fewer.` : undefined;
  },
};

/** The dialog of "I fixed it another way". `incident` is the ID of the incident. */
export function FixReportDialog({ incident, onClose }: { incident: string; onClose(): void }): ReactNode {
  const client = useQueryClient();
  const report = async ({ note = '' }: FormValues) => {
    await api.call('run-incident-command', { params: { incident }, body: { command: 'report_fix', note } });
    await client.invalidateQueries();
  };
  return (
    <FormDialog title={fixReportLabel} fields={[noteField]} submit={report} onClose={onClose}>
      <span>Mendgate withdraws any pending plan, and measures whether your fix has helped.</span>
    </FormDialog>
  );
}
