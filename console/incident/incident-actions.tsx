import Button from '@cloudscape-design/components/button';
import ButtonDropdown from '@cloudscape-design/components/button-dropdown';
import FormField from '@cloudscape-design/components/form-field';
import Multiselect, { type MultiselectProps } from '@cloudscape-design/components/multiselect';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { navigate } from 'wouter/use-browser-location';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { IncidentCommand } from '../../src/contracts/api/lifecycle.ts';
import { hasEnded } from '../../src/contracts/incidents/lifecycle.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { toSentence } from '../../src/text/text.ts';
import { findFixReportObstacle, fixReportLabel } from '../../src/views/incidents/fix-report.ts';
import { getStatusName } from '../../src/views/incidents/lifecycle.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { type DialogForm, EditDialog, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { useNowInstant } from '../components/time.tsx';
import { RunForIncidentDialog } from '../executions/run-button.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { FixReportDialog } from '../plan/fix-report-dialog.tsx';
import { TriageForm } from '../review/forms.ts';
import { SilenceDialog } from '../silences/silence-dialog.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { MergeDialog } from './merge-dialog.tsx';

const forms = {
  comment: {
    title: 'Add comment',
    hint: 'Comments appear in the timeline and cannot be edited.',
    fields: [{ name: 'text', label: 'Comment', multiline: true, required: true }],
  },
  investigate: {
    title: 'Investigate again',
    hint: 'Pending plans are withdrawn and new evidence is collected.',
    fields: [],
  },
  close: {
    title: 'Close incident',
    hint: 'Pending plans are withdrawn. If an alert keeps firing, silence it first.',
    fields: [{ name: 'reason', label: 'Reason' }],
  },
  reopen: { title: 'Reopen', hint: 'The incident is escalated, so that a user takes over.', fields: [] },
} satisfies Record<string, { title: string; hint: string; fields: Field[] }>;
type Action = keyof typeof forms | 'assign' | 'fix' | 'merge' | 'split' | 'triage' | 'runbook' | 'silence' | 'erase';

/** Lists the alerts that a silence can apply to, firing ones first. A user's report is never suppressed. */
const listSilenceable = ({ alerts }: IncidentDetails) =>
  alerts
    .toSorted((a, b) => Number('resolvedAt' in a) - Number('resolvedAt' in b))
    .flatMap(({ alert }) => (alert.source === 'manual' ? [] : alert));

/** Returns a function that changes an incident and then shows the incident in the response. */
function useIncidentRequest(id: string) {
  const client = useQueryClient();
  return async (body: IncidentCommand): Promise<void> => {
    const incident = await api.call('run-incident-command', { params: { incident: id }, body });
    const changed = [queryKeys.incident(id), queryKeys.log(id), queryKeys.approvals];
    await Promise.all(changed.map((queryKey) => client.invalidateQueries({ queryKey })));
    if (incident.id !== id) navigate(`/incidents/${incident.id}`);
  };
}

/** The buttons and dialogs for managing an incident. */
export function IncidentActions({ details }: { details: IncidentDetails }): ReactNode {
  const { incident } = details;
  const openDialog = useDialog();
  const open = (action: Action) =>
    openDialog((onClose) => <ActionDialog action={action} details={details} onClose={onClose} />);
  const { notifyError } = useNotifications();
  const me = useCurrentUser();
  const acknowledge = useSubmit({
    mutationFn: useIncidentRequest(incident.id),
    onError: (error) => notifyError('Failed to acknowledge the incident', error),
  });
  const isEnded = hasEnded(incident.status);
  const isRunning = incident.status === 'running';
  const toItem = (id: keyof typeof forms, disabled = false) => ({ id, text: forms[id].title, disabled });
  const obstacle = findFixReportObstacle(details, useNowInstant());
  const items = [
    {
      id: 'fix',
      text: fixReportLabel,
      disabled: obstacle !== undefined,
      disabledReason: obstacle ? toSentence(obstacle) : '',
    },
    { id: 'assign', text: 'Assign' },
    toItem('comment'),
    { id: 'triage', text: 'Review triage', disabled: isRunning || incident.triage === undefined },
    toItem('investigate', isRunning || details.alerts.length === 0),
    { id: 'runbook', text: 'Run runbook', disabled: isRunning },
    ...(getProjectLimit(me)
      ? []
      : [{ id: 'silence', text: 'Silence alert', disabled: listSilenceable(details).length === 0 }]),
    { id: 'merge', text: 'Merge', disabled: isRunning || isEnded },
    { id: 'split', text: 'Split', disabled: isRunning || isEnded || details.alerts.length < 2 },
    toItem(isEnded ? 'reopen' : 'close', isRunning),
    ...(isOwner(me) ? [{ id: 'erase', text: 'Erase content', disabled: !isEnded }] : []),
  ];
  if (incident.erasedAt !== undefined) return null;
  return (
    <SpaceBetween direction="horizontal" size="xs">
      {!isEnded && !incident.acknowledged && (
        <Button loading={acknowledge.isPending} onClick={() => acknowledge.mutate({ command: 'acknowledge' })}>
          Acknowledge
        </Button>
      )}
      {getStatusName(incident) === 'escalated' && obstacle === undefined && (
        <Button onClick={() => open('fix')}>{fixReportLabel}</Button>
      )}
      <ButtonDropdown items={items} onItemClick={({ detail }) => open(detail.id as Action)}>
        Actions
      </ButtonDropdown>
    </SpaceBetween>
  );
}

interface DialogProps {
  details: IncidentDetails;
  onClose(): void;
}

function ActionDialog({ action, ...props }: DialogProps & { action: Action }): ReactNode {
  const { id, triage } = props.details.incident;
  const send = useIncidentRequest(id);
  if (action === 'fix') return <FixReportDialog incident={id} onClose={props.onClose} />;
  if (action === 'triage')
    return triage && <TriageForm incident={props.details.incident} triage={triage} onClose={props.onClose} />;
  if (action === 'merge') return <MergeDialog incident={props.details.incident} send={send} onClose={props.onClose} />;
  if (action === 'runbook') return <RunForIncidentDialog incident={id} onClose={props.onClose} />;
  if (action === 'assign') return <AssignDialog {...props} />;
  if (action === 'split') return <SplitDialog {...props} />;
  if (action === 'silence') return <SilenceDialog alerts={listSilenceable(props.details)} onClose={props.onClose} />;
  if (action === 'erase') return <EraseDialog {...props} />;
  const { title, hint, fields } = forms[action];
  const submit = (values: FormValues) => send({ command: action, ...values } as IncidentCommand);
  return (
    <FormDialog title={title} fields={fields} submit={submit} onClose={props.onClose}>
      <span>{hint}</span>
    </FormDialog>
  );
}

function AssignDialog({ details: { incident }, onClose }: DialogProps): ReactNode {
  const send = useIncidentRequest(incident.id);
  async function load(): Promise<DialogForm> {
    const { assignee } = (await api.call('get-incident', { params: { incident: incident.id } })).incident;
    return {
      version: assignee,
      fields: [{ name: 'user', label: 'User ID', description: 'Leave it empty to unassign.', initial: assignee }],
      submit: ({ user }) => send({ command: 'assign', user: user ?? null, base: assignee ?? null }),
      children: <span>If email is set up and the assignee has an address, they are notified.</span>,
    };
  }
  return <EditDialog title="Assign" load={load} onClose={onClose} />;
}

function EraseDialog({ details: { incident }, onClose }: DialogProps): ReactNode {
  const client = useQueryClient();
  async function erase(): Promise<void> {
    await api.call('erase-incident', { params: { incident: incident.id } });
    await client.invalidateQueries();
  }
  return (
    <FormDialog title="Erase content" fields={[]} submit={erase} onClose={onClose}>
      <span>
        Its alerts, evidence, plans and comments are deleted within a minute or two. The audit log keeps who did what
        and when. This cannot be undone.
      </span>
    </FormDialog>
  );
}

function SplitDialog({ details, onClose }: DialogProps): ReactNode {
  const send = useIncidentRequest(details.incident.id);
  const [selected, setSelected] = useState<readonly MultiselectProps.Option[]>([]);
  const options = details.alerts.map(({ id, alert }) => ({
    value: id,
    label: toDisplayLine(alert.title, 120),
    description: toDisplayLine(alert.labels.pod ?? alert.resource?.name ?? '', 120),
  }));
  return (
    <FormDialog
      title="Split"
      disabled={selected.length === 0 || selected.length === details.incident.alerts}
      fields={[]}
      submit={() => send({ command: 'split', alerts: selected.flatMap(({ value }) => value ?? []) })}
      onClose={onClose}
    >
      <FormField label="Alerts to move to a new incident" constraintText="Up to 20. At least one alert must stay.">
        <Multiselect
          filteringType="auto"
          filteringAriaLabel="Find alerts"
          deselectAriaLabel={({ label }) => `Remove ${label}`}
          options={options}
          selectedOptions={selected}
          onChange={({ detail }) => setSelected(detail.selectedOptions)}
        />
      </FormField>
    </FormDialog>
  );
}
