import Button from '@cloudscape-design/components/button';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { Control } from '../../src/contracts/incidents/control.ts';
import { controlLabels } from '../../src/views/incidents/control.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';

const hints: Partial<Record<Control['type'], string>> = {
  roll_back:
    'Mendgate rolls back its own reversible steps without another approval, and shows you the undo of any step that a user ran. It checks whether that restores the service, and the incident is then yours.',
  keep: 'The change stays in place. If the service looks healthy, the incident ends under that name. Otherwise, the fix is "Not verified", and the incident is yours.',
  undo: 'Mendgate prepares a plan that restores the earlier values. It waits for a user, and replaces any pending plan.',
};

/** The buttons that roll back, keep or undo a plan, with one row for each plan. */
export function Controls({ details }: { details: IncidentDetails }): ReactNode {
  const { incident, overview, proposals, controls = [] } = details;
  const client = useQueryClient();
  const openDialog = useDialog();
  const isBusy = incident.status === 'open' || incident.status === 'running';
  const shown = controls.filter(({ type }) =>
    type === 'undo' ? !isBusy : type !== 'plan' && overview.state !== 'investigating',
  );
  const submit = async ({ type, id }: Control, { reason }: FormValues) => {
    const params = { incident: incident.id };
    if (type === 'undo' || type === 'plan') await api.call('request-plan', { params, body: { type, id, reason } });
    else await api.call('stop-verification', { params, body: { type, id, reason } });
    const changed = [queryKeys.incident(incident.id), queryKeys.log(incident.id), queryKeys.approvals];
    await Promise.all(changed.map((queryKey) => client.invalidateQueries({ queryKey })));
  };
  const open = (control: Control) =>
    openDialog((onClose) => (
      <FormDialog
        title={controlLabels[control.type]}
        fields={[{ name: 'reason', label: 'Reason' }]}
        submit={(values) => submit(control, values)}
        onClose={onClose}
      >
        <strong>
          <InlineText text={control.title} maxLength={200} />
        </strong>
        <span>{hints[control.type]}</span>
      </FormDialog>
    ));
  return (
    <>
      {[...new Map(shown.map(({ id, title }) => [id, title]))].map(([id, title]) => (
        <div key={id} className="mg-metadata mg-indented">
          {/* The header has named an incident's only plan. */}
          {proposals.length > 1 && <InlineText text={title} maxLength={200} />}
          {shown
            .filter((control) => control.id === id)
            .map((control) => (
              <Button key={control.type} onClick={() => open(control)}>
                {controlLabels[control.type]}
              </Button>
            ))}
        </div>
      ))}
    </>
  );
}
