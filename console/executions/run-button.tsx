import Button from '@cloudscape-design/components/button';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { navigate } from 'wouter/use-browser-location';
import type { RequestBody } from '../../src/contracts/api/client.ts';
import type { RunbookDefinition } from '../../src/contracts/runbooks/definition.ts';
import { api } from '../api/client.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert } from '../components/section.tsx';

/** Asks for the parameters of a runbook's active version and starts it. */
export function RunRunbookButton({ name }: { name: string }): ReactNode {
  const active = useMutation({ mutationFn: () => fetchActiveDefinition(name) });
  return (
    <>
      <Button loading={active.isPending} onClick={() => active.mutate()}>
        Run
      </Button>
      {active.error && <ErrorAlert header="Could not load the runbook" error={active.error} />}
      {active.data && (
        <FormDialog
          title="Run runbook"
          fields={listFields(active.data)}
          submit={(values) => start(name, values)}
          onClose={active.reset}
        />
      )}
    </>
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
    label: 'Incident ID',
    description: 'Takes values from its alert and withdraws its pending plans.',
  },
  ...(steps.some(({ uses }) => uses !== undefined) ? [{ name: '_cluster', label: 'Cluster' }] : []),
];

async function start(
  runbook: string,
  { _incident: incident, _cluster: cluster, ...params }: FormValues,
): Promise<void> {
  const body = { runbook, params, incident, cluster };
  const started = await api.call('start-execution', { body: body as RequestBody<'start-execution'> });
  navigate(`/incidents/${started.incident}/resolution`);
}
