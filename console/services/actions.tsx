import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { StoredManifest } from '../../src/contracts/probes/schedule.ts';
import { ApiError, api, toApiError } from '../api/client.ts';
import { useRefreshManifests } from '../api/services.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import {
  confirmRemoval,
  type DialogForm,
  EditDialog,
  type Field,
  FormDialog,
  type FormValues,
  type Removal,
} from '../components/form-dialog.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { getRunPath } from './service-table.tsx';

type Draft = Pick<StoredManifest, 'source' | 'intervalMinutes'>;

const example: Draft = {
  source: 'name: shop\nservices:\n  - name: web\n    url: https://shop.example.com/health\n',
  intervalMinutes: 5,
};

/** A button that shows the progress and the error of its request. */
export function RequestButton({ request, children }: { request(): Promise<void>; children: string }): ReactNode {
  const { mutate, isPending, error } = useSubmit({ mutationFn: request });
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
    description: 'YAML or JSON. Its name cannot be changed later.',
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

const toBody = ({ source = '', interval }: FormValues) => ({
  source,
  intervalMinutes: interval ? Number(interval) : null,
});

/** Edits a manifest or, without a name, adds one. */
export function EditButton({ manifest }: { manifest?: string }): ReactNode {
  const openDialog = useDialog();
  const refresh = useRefreshManifests();
  if (!isOwner(useCurrentUser())) return null;
  const add = (values: FormValues) =>
    api.call('save-manifest', { body: toBody(values), mustBeNew: true }).then(refresh);
  async function load(name: string): Promise<DialogForm> {
    const { body, etag } = await api.callWithEtag('get-manifest', { params: { manifest: name } });
    function explainRenaming(error: unknown): never {
      const { status, extra } = toApiError(error);
      if (status !== 412 || extra.name === name) throw error;
      throw new ApiError(400, `The name must stay ${name}`, 'To use another name, add a manifest and delete this one.');
    }
    return {
      version: etag,
      fields: listFields(body),
      submit: (values) =>
        api.call('save-manifest', { body: toBody(values), ifMatch: etag }).then(refresh, explainRenaming),
    };
  }
  const dialog = (onClose: () => void) =>
    manifest === undefined ? (
      <FormDialog title="Save manifest" fields={listFields(example)} submit={add} onClose={onClose} />
    ) : (
      <EditDialog title="Save manifest" load={() => load(manifest)} onClose={onClose} />
    );
  return <Button onClick={() => openDialog(dialog)}>{manifest ? 'Edit' : 'Add manifest'}</Button>;
}

/** Deletes a manifest after a confirmation. */
export function DeleteButton({ manifest }: { manifest: string }): ReactNode {
  const openDialog = useDialog();
  const [, navigate] = useLocation();
  const refresh = useRefreshManifests();
  if (!isOwner(useCurrentUser())) return null;
  async function load(): Promise<Removal> {
    const params = { manifest };
    const { body, etag } = await api.callWithEtag('get-manifest', { params });
    return {
      version: etag,
      lines: [
        `${manifest} probes ${body.manifest.services.map(({ name }) => name).join(', ')}.`,
        'This deletes its reports and resolves its alerts, even if services are still failing.',
      ],
      async submit() {
        await api.call('delete-manifest', { params, ifMatch: etag });
        navigate('/services');
        await refresh();
      },
    };
  }
  return <Button onClick={() => openDialog(confirmRemoval('Delete manifest', load))}>Delete</Button>;
}
