import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Select from '@cloudscape-design/components/select';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { navigate } from 'wouter/use-browser-location';
import type { RunbookDefinition } from '../../src/contracts/runbooks/definition.ts';
import type { RunbookVersion } from '../../src/contracts/runbooks/runbook.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api, toApiError } from '../api/client.ts';
import { useRunbooks } from '../api/runbooks.ts';
import { type DialogForm, EditDialog, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { VersionDiff } from '../runbooks/versions-tab.tsx';

/** Asks for the parameters of a runbook's active version and starts it. `shown` is the version on the page. */
export function RunRunbookButton({ name, shown }: { name: string; shown: number }): ReactNode {
  const openDialog = useDialog();
  async function load(): Promise<DialogForm> {
    const active = await fetchActiveVersion(name);
    return {
      version: String(active.version),
      fields: listFields(active.definition),
      submit: (values) => start(active, values),
      children: (
        <div>
          This runs version {active.version} of {name}.
          {active.version !== shown && <VersionDiff name={name} from={shown} to={active.version} />}
        </div>
      ),
    };
  }
  const dialog = (onClose: () => void) => <EditDialog title="Run runbook" load={load} onClose={onClose} />;
  return <Button onClick={() => openDialog(dialog)}>Run</Button>;
}

/** Asks which active runbook to run for an incident, and for its parameters. */
export function RunForIncidentDialog({ incident, onClose }: { incident: string; onClose(): void }): ReactNode {
  const runbooks = useRunbooks(false);
  const active = useMutation({ mutationFn: fetchActiveVersion });
  const options = (runbooks.data ?? []).flatMap(({ name, active }) => (active ? [{ value: name, label: name }] : []));
  const error = runbooks.error ?? active.error;
  const chosen = active.data;
  const submit = async (values: FormValues) =>
    chosen &&
    start(chosen, { ...values, _incident: incident }).catch((refusal) => {
      // Another version has been activated, which the next attempt runs.
      if (toApiError(refusal).status === 412) active.mutate(chosen.name);
      throw refusal;
    });
  return (
    <FormDialog
      title="Run runbook"
      disabled={chosen === undefined}
      fields={chosen ? listFields(chosen.definition).filter(({ name }) => name !== '_incident') : []}
      submit={submit}
      onClose={onClose}
    >
      <FormField
        label="Runbook"
        description="Pending plans of this incident are withdrawn."
        constraintText={chosen && `This runs version ${chosen.version}.`}
      >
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

async function fetchActiveVersion(name: string): Promise<RunbookVersion> {
  const { active, latestVersion } = (await api.call('get-runbook', { params: { runbook: name } })).runbook;
  return (
    await api.call('get-runbook', { params: { runbook: name }, query: { version: active?.version ?? latestVersion } })
  ).version;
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
  { name: runbook, version }: RunbookVersion,
  { _incident: incident, _cluster: cluster, ...params }: FormValues,
): Promise<void> {
  const body = { runbook, version, params, incident, cluster };
  const started = await api.call('start-execution', { body: body as RequestBody<'start-execution'> });
  navigate(`/incidents/${started.incident}`);
}
