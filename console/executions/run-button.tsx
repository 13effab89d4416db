import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Select from '@cloudscape-design/components/select';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { navigate } from 'wouter/use-browser-location';
import type { RunbookDefinition } from '../../src/contracts/runbooks/definition.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { useRunbooks } from '../api/runbooks.ts';
import { EditDialog, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { useDialog } from '../forms/dialog-host.tsx';

/** Asks for the parameters of a runbook's active version and starts it. */
export function RunRunbookButton({ name }: { name: string }): ReactNode {
  const openDialog = useDialog();
  const load = async () => ({
    fields: listFields(await fetchActiveDefinition(name)),
    submit: (values: FormValues) => start(name, values),
  });
  const dialog = (onClose: () => void) => <EditDialog title="Run runbook" load={load} onClose={onClose} />;
  return <Button onClick={() => openDialog(dialog)}>Run</Button>;
}

/** Asks which active runbook to run for an incident, and for its parameters. */
export function RunForIncidentDialog({ incident, onClose }: { incident: string; onClose(): void }): ReactNode {
  const runbooks = useRunbooks(false);
  const active = useMutation({ mutationFn: fetchActiveDefinition });
  const options = (runbooks.data ?? []).flatMap(({ name, active }) => (active ? [{ value: name, label: name }] : []));
  const error = runbooks.error ?? active.error;
  return (
    <FormDialog
      title="Run runbook"
      disabled={active.data === undefined}
      fields={active.data ? listFields(active.data).filter(({ name }) => name !== '_incident') : []}
      submit={(values) => start(String(active.variables), { ...values, _incident: incident })}
      onClose={onClose}
    >
      <FormField label="Runbook" description="Pending plans of this incident are withdrawn.">
        <Select
          options={options}
          empty="No runbook is active"
          selectedOption={options.find(({ value }) => value === active.variables) ?? null}
          onChange={({ detail }) => active.mutate(String(detail.selectedOption.value))}
        />
      </FormField>
      {error && <ErrorAlert header="Could not load the runbooks" error={error} />}
    </FormDialog>
  );
}

async function fetchActiveDefinition(name: string): Promise<RunbookDefinition> {
  const { active, latestVersion } = (await api.call('get-runbook', { params: { runbook: name } })).runbook;
  return (
    await api.call('get-runbook', { params: { runbook: name }, query: { version: active?.version ?? latestVersion } })
  ).version.definition;
}

/** Parameter names start with a letter, so the other two fields cannot collide with them. */
const listFields = ({ parameters, steps }: RunbookDefinition): Field[] => [
  ...Object.entries(parameters).map(([name, { description = '', default: value, enum: options }]) => ({
    name,
    label: name,
    description: value === undefined ? description : `${description} (default: ${value})`,
    ...(options && { options: options.map(String) }),
  })),
  {
    name: '_incident',
    path: 'incident',
    label: 'Incident ID',
    description: 'Takes values from its alert and withdraws its pending plans.',
  },
  ...(steps.some(({ uses }) => uses !== undefined) ? [{ name: '_cluster', path: 'cluster', label: 'Cluster' }] : []),
];

async function start(
  runbook: string,
  { _incident: incident, _cluster: cluster, ...params }: FormValues,
): Promise<void> {
  const body = { runbook, params, incident, cluster };
  const started = await api.call('start-execution', { body: body as RequestBody<'start-execution'> });
  navigate(`/incidents/${started.incident}`);
}
