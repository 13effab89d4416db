import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';
import { StoredManifest } from '../../src/contracts/probes/schedule.ts';
import { api } from '../api/client.ts';
import { useRefreshManifests } from '../api/services.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { getRunPath } from './service-table.tsx';

type Draft = Pick<StoredManifest, 'source' | 'intervalMinutes'>;

const example: Draft = {
  source: 'name: shop\nservices:\n  - name: web\n    url: https://shop.example.com/health\n',
  intervalMinutes: 5,
};

/** A button that shows the progress and the error of its request. */
export function RequestButton({ request, children }: { request(): Promise<void>; children: string }): ReactNode {
  const { mutate, isPending, error } = useMutation({ mutationFn: request });
  return (
    <FormField errorText={error?.message}>
      <Button loading={isPending} onClick={() => mutate()}>
        {children}
      </Button>
    </FormField>
  );
}

/** Starts a run and opens it. With `base`, it is an enhanced run of that report. */
export function RunButton({ manifest, base }: { manifest: string; base?: string }): ReactNode {
  const [, navigate] = useLocation();
  const refresh = useRefreshManifests();
  const start = async () => {
    const run = await (base
      ? api.call('enhance-probe-run', { params: { manifest, run: base } })
      : api.call('start-probe-run', { params: { manifest } }));
    await refresh();
    navigate(getRunPath(run));
  };
  return (
    canApprove(useCurrentUser()) && (
      <RequestButton request={start}>{base ? 'Investigate with LLM' : 'Probe now'}</RequestButton>
    )
  );
}

const listFields = ({ source, intervalMinutes }: Draft): Field[] => [
  {
    name: 'source',
    label: 'Manifest',
    description: 'YAML or JSON. It replaces any manifest with the same name.',
    initial: source,
    required: true,
    code: true,
  },
  {
    name: 'interval',
    label: 'Minutes between runs',
    description: 'If empty, it runs only on request and opens no incidents.',
    initial: intervalMinutes?.toString(),
    validate: (text) =>
      StoredManifest.shape.intervalMinutes.safeParse(Number(text)).success
        ? undefined
        : 'Enter a whole number from 1 to 1440.',
  },
];

/** Edits a manifest or, without a name, adds one. */
export function EditButton({ manifest }: { manifest?: string }): ReactNode {
  const [draft, setDraft] = useState<Draft>();
  const refresh = useRefreshManifests();
  if (!isOwner(useCurrentUser())) return null;
  const open = async () => setDraft(manifest ? await api.call('get-manifest', { params: { manifest } }) : example);
  const save = async ({ source = '', interval }: FormValues) => {
    const body = { source, intervalMinutes: interval ? Number(interval) : null };
    await api.call('save-manifest', { body });
    await refresh();
  };
  return (
    <>
      <RequestButton request={open}>{manifest ? 'Edit' : 'Add manifest'}</RequestButton>
      {draft && (
        <FormDialog
          title="Save manifest"
          fields={listFields(draft)}
          submit={save}
          onClose={() => setDraft(undefined)}
        />
      )}
    </>
  );
}

/** Deletes a manifest after a confirmation. */
export function DeleteButton({ manifest }: { manifest: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const [, navigate] = useLocation();
  const refresh = useRefreshManifests();
  if (!isOwner(useCurrentUser())) return null;
  const remove = async () => {
    await api.call('delete-manifest', { params: { manifest } });
    navigate('/services');
    await refresh();
  };
  return (
    <>
      <Button onClick={() => setOpen(true)}>Delete</Button>
      {isOpen && (
        <FormDialog title="Delete manifest" fields={[]} submit={remove} onClose={() => setOpen(false)}>
          <p>This deletes the reports of {manifest} and resolves its alerts, even if services are still failing.</p>
        </FormDialog>
      )}
    </>
  );
}
