import type { ReactNode } from 'react';
import { Severity } from '../../src/contracts/alerts/alert.ts';
import {
  type Channel,
  ChannelEvent,
  ChannelSpec,
  ChannelType,
  channelCredentialPrefix,
  getCredentialType,
} from '../../src/contracts/channels/channel.ts';
import { formatIssues } from '../../src/contracts/common/errors.ts';
import { Name } from '../../src/contracts/connectors/credential.ts';
import { api } from '../api/client.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';

const secret = (name: string, label: string, description: string): Field => ({
  name,
  label,
  description,
  secret: true,
});

const typeFields: Record<ChannelType, Field[]> = {
  slack: [
    {
      name: 'conversation',
      label: 'Slack channel ID',
      description: 'Such as C0123456789. Invite the app to it.',
      required: true,
    },
    secret('botToken', 'Bot token', 'Starts with xoxb-. Create the app from "mendgate integrations slack-manifest".'),
    secret('appToken', 'App-level token', 'Starts with xapp-. For Socket Mode, which needs no public URL.'),
    secret('signingSecret', 'Signing secret', 'For clicks that Slack sends to the public URL.'),
  ],
  teams: [secret('token', 'Workflows webhook URL', 'From the Teams workflow "Send webhook alerts to a channel".')],
  pagerduty: [
    { name: 'url', label: 'Events API URL', description: 'Leave empty for the US service region.' },
    secret('token', 'Integration key', 'From an Events API v2 integration.'),
  ],
  webhook: [
    { name: 'url', label: 'URL', required: true },
    secret('token', 'Signing secret', 'Create one with "openssl rand -base64 32".'),
  ],
};

const commonFields: Field[] = [
  {
    name: 'credential',
    label: 'Credential',
    description: 'Where the secret is kept. Defaults to channel-NAME. To keep its present value, enter no secret.',
  },
  { name: 'minSeverity', label: 'Minimum severity', options: Severity.options, initial: 'low' },
  { name: 'projects', label: 'Projects', description: 'Separated by commas. Leave empty for all.' },
  {
    name: 'events',
    label: 'Events',
    description: `Leave empty for the defaults, or enter "none" for escalation chains only. Available: ${ChannelEvent.options.join(', ')}.`,
  },
];

const splitList = (text: string | undefined) => text?.split(/[\s,]+/).filter(Boolean);

const toValues = ({ projects, events, ...fields }: ChannelSpec): FormValues => ({
  ...fields,
  projects: projects.join(', '),
  events: events.join(', ') || 'none',
});

async function save({ name = '', token, botToken, appToken, signingSecret, projects, events, ...fields }: FormValues) {
  const { data: spec, error } = ChannelSpec.safeParse({
    credential: `${channelCredentialPrefix}${name}`,
    ...fields,
    projects: splitList(projects),
    events: events === 'none' ? [] : splitList(events),
  });
  if (error) throw new Error(formatIssues(error));
  if (token || botToken || appToken || signingSecret) {
    const body = {
      type: getCredentialType(spec.type),
      value: token ?? JSON.stringify({ botToken, appToken, signingSecret }),
    };
    await api.call('put-credential', { params: { credential: spec.credential }, body });
  }
  await api.call('put-channel', { params: { channel: name }, body: spec });
}

/** Adds a channel or edits `current`, and stores its secret as a credential. */
export function ChannelDialog(props: { current?: Channel; existing: readonly Channel[]; onClose(): void }): ReactNode {
  const { current, existing, onClose } = props;
  const validateName = (name: string) =>
    existing.some((item) => item.name === name.trim())
      ? 'This name is taken.'
      : Name.safeParse(name.trim()).error?.issues[0]?.message;
  const listFields = (edits: FormValues): Field[] => {
    const fields = [...typeFields[current?.spec.type ?? ChannelType.catch('slack').parse(edits.type)], ...commonFields];
    if (current) return fields.map((field) => ({ ...field, initial: toValues(current.spec)[field.name] }));
    return [
      { name: 'name', label: 'Name', required: true, validate: validateName },
      { name: 'type', label: 'Type', options: ChannelType.options, initial: 'slack' },
      ...fields,
    ];
  };
  const submit = (values: FormValues) => save({ name: current?.name, type: current?.spec.type, ...values });
  return (
    <FormDialog
      title={current ? 'Save channel' : 'Add channel'}
      fields={listFields}
      submit={submit}
      onClose={onClose}
    />
  );
}
