import type { ReactNode } from 'react';
import { AlertSource } from '../../src/contracts/alerts/alert.ts';
import { mappingNames } from '../../src/contracts/alerts/mappings.ts';
import { alertSources } from '../../src/contracts/alerts/sources.ts';
import type { RequestBody } from '../../src/contracts/api/client.ts';
import type { DeliveryResponse, WebhookCredentials, WebhookView } from '../../src/contracts/api/webhooks.ts';
import { api } from '../api/client.ts';
import { useClusters } from '../api/tenancy.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import type { NewSecret } from '../components/secret-alert.tsx';

interface Props {
  webhook: WebhookView;
  onSecret(secret: NewSecret): void;
  onClose(): void;
}

const getDefaultAuth = (source = 'alertmanager') => alertSources[AlertSource.parse(source)].auth;

const signingSecret: Field = {
  name: 'secret',
  label: 'Signing secret',
  description: 'The secret that the source issued. You can enter it later.',
  secret: true,
};

function useSettingFields(current?: WebhookView): (auth: WebhookView['auth']) => Field[] {
  const clusters = (useClusters().data ?? []).map(({ id }) => id);
  return (auth) => [
    {
      name: 'cluster',
      label: 'Cluster',
      description: 'For alerts that do not name one. Alerts that are not about Kubernetes need none.',
      initial: current?.cluster,
      options: clusters,
      blankOption: 'No default cluster',
    },
    ...(auth.kind === 'signature' ? [signingSecret] : []),
    {
      name: 'mapping',
      label: 'Mapping',
      description: `Optional. A CEL expression that converts the payload or, for the generic source, one of: ${mappingNames}.`,
      initial: current?.mapping,
      multiline: true,
    },
  ];
}

function toSecret({ webhook, secret, headers }: WebhookCredentials): NewSecret {
  const query = webhook.auth.kind === 'query' ? `?token=${secret}` : '';
  const [header] = Object.entries(headers);
  return {
    title: `Secret of webhook ${webhook.id}`,
    note: 'Enter these values in the alert source.',
    values: {
      URL: location.origin + webhook.path + query,
      ...(secret && { Secret: secret }),
      ...(header && { Header: header.join(': ') }),
    },
  };
}

/** Adds a webhook with the usual authentication of its source. */
export function AddDialog({ onSecret, onClose }: Omit<Props, 'webhook'>): ReactNode {
  const listSettings = useSettingFields();
  const fields = ({ source }: FormValues): Field[] => [
    { name: 'id', label: 'Webhook ID', description: 'Lowercase letters, digits and hyphens.', required: true },
    { name: 'source', label: 'Source', options: AlertSource.options, initial: 'alertmanager' },
    ...listSettings(getDefaultAuth(source)),
  ];
  const submit = async (values: FormValues) => {
    const body = { ...values, auth: getDefaultAuth(values.source) };
    onSecret(toSecret(await api.call('add-webhook', { body: body as RequestBody<'add-webhook'> })));
  };
  return <FormDialog title="Add webhook" fields={fields} submit={submit} onClose={onClose} />;
}

/** Edits the cluster, mapping and signing secret. */
export function EditDialog({ webhook, onClose }: Omit<Props, 'onSecret'>): ReactNode {
  const listSettings = useSettingFields(webhook);
  const submit = (values: FormValues) =>
    api.call('update-webhook', { params: { webhook: webhook.id }, body: { ...values, clusters: webhook.clusters } });
  return (
    <FormDialog title={`Update ${webhook.id}`} fields={listSettings(webhook.auth)} submit={submit} onClose={onClose} />
  );
}

const revokeField: Field = {
  name: 'revoke',
  label: 'Current secret',
  initial: 'false',
  choices: [
    { value: 'false', label: 'Keep it until the next rotation', description: 'Any older secret stops working.' },
    { value: 'true', label: 'Revoke it now', description: 'Alerts are rejected until the sender has the new secret.' },
  ],
};

/** Confirms the rotation of a secret. */
export function RotateDialog({ webhook, onSecret, onClose }: Props): ReactNode {
  const submit = async ({ revoke }: FormValues) => {
    const query = { revoke: revoke === 'true' ? 'true' : 'false' } as const;
    onSecret(toSecret(await api.call('rotate-webhook-secret', { params: { webhook: webhook.id }, query })));
  };
  return <FormDialog title="Rotate secret" fields={[revokeField]} submit={submit} onClose={onClose} />;
}

const payloadField: Field = {
  name: 'payload',
  label: 'Payload',
  multiline: true,
  description: 'Optional. Paste one from your source to test the parser and mapping. It is handled like a real alert.',
};

/** Sends a test alert or a pasted payload. */
export function TestDialog({
  webhook,
  onResult,
  onClose,
}: Omit<Props, 'onSecret'> & { onResult(result: DeliveryResponse): void }): ReactNode {
  const submit = async (body: FormValues) =>
    onResult(await api.call('test-webhook', { params: { webhook: webhook.id }, body }));
  return (
    <FormDialog title="Send test" fields={[payloadField]} submit={submit} onClose={onClose}>
      <span>
        This opens an incident through {webhook.id} and can notify your team. It does not test the sender's secret or
        network access.
      </span>
    </FormDialog>
  );
}
