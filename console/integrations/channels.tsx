import Link from '@cloudscape-design/components/link';
import type * as z from 'zod';
import { Severity } from '../../src/contracts/alerts/alert.ts';
import {
  type ChannelEvent,
  ChannelSpec,
  type ChannelStatus,
  ChannelType,
  channelCredentialPrefix,
  getCredentialType,
} from '../../src/contracts/channels/channel.ts';
import { toInputError } from '../../src/contracts/common/errors.ts';
import { formatDestination, formatRouting } from '../../src/views/channels/channel.ts';
import { buildSlackManifest } from '../../src/views/channels/slack.ts';
import { projectsField } from '../access/projects-field.ts';
import { ApiError, api, toApiError } from '../api/client.ts';
import { canApprove, isOwner } from '../app/session.ts';
import { confirm, type Field, splitList } from '../components/form-dialog.tsx';
import { Time } from '../components/time.tsx';
import { pluralize } from '../view-models/format.ts';
import type { Context, Form, Integration, ItemValues, Status } from './integration.ts';
import { loadForm } from './integration.ts';

export const channelIntegration: Integration = {
  title: 'Channels',
  noun: 'channel',
  isEssential: true,
  description: 'Notifications to Slack, Teams, PagerDuty and webhooks. A test sends a message.',
  isVisible: isOwner,
  load: async (context) => ({
    items: (await api.call('list-channels')).items.map(({ name, spec, health, retrying }) => ({
      name,
      details: [
        spec.type,
        formatDestination(spec),
        formatRouting(spec),
        retrying.length > 0 && `Retrying messages about ${pluralize(retrying.length, 'incident')}`,
        health.dropped && `${health.dropped.total} undelivered`,
      ],
      status: describeHealth(health),
      edit: () =>
        loadForm(api.callWithEtag('get-channel', { params: { channel: name } }), (current) =>
          buildForm(context, current.spec),
        ),
      remove: {
        warning: `Nothing more is sent to ${name}. The credential ${spec.credential} is kept.`,
        submit: (ifMatch) => api.call('delete-channel', { params: { channel: name }, ifMatch }),
      },
    })),
    add: buildForm(context),
    // The status shows the result.
    test: (channel) => api.call('test-channel', { params: { channel } }).then(() => []),
  }),
};

function describeHealth({ error, socketError, lastSuccessAt }: ChannelStatus['health']): Status {
  if (error ?? socketError) return ['error', error ?? socketError];
  if (lastSuccessAt === undefined) return ['pending', 'Nothing sent yet'];
  const text = (
    <>
      Last delivered <Time at={lastSuccessAt} />
    </>
  );
  return ['success', text];
}

const eventLabels: Record<z.infer<typeof ChannelEvent>, string> = {
  approval_requested: 'A plan needs approval',
  review: 'A triage needs a review',
  auto_approved: 'A plan was approved automatically',
  policy_overridden: 'A user runs a plan against the policy',
  action_required: 'A fix needs someone to act',
  rolled_back: 'A fix was rolled back',
  no_action: 'An alert fires, but nothing needs doing',
  escalated: 'An incident was escalated',
  reminder: 'An approval is still pending',
  approval_escalated: 'An approval is overdue',
  recovered: 'An incident recovered',
  looks_healthy: 'An incident looks healthy after a fix',
  closed: 'An incident was closed',
  temporary_change: 'A temporary change is still in place',
};

const secret = (name: string, label: string, description: string): Field => ({
  name,
  label,
  description,
  secret: true,
});

const typeFields: Record<ChannelType, Field[]> = {
  slack: [
    secret('botToken', 'Bot token', 'Starts with xoxb-. Slack shows it when you install the app.'),
    secret(
      'appToken',
      'App-level token',
      'For Socket Mode. Create it under Basic Information, with connections:write.',
    ),
    secret('signingSecret', 'Signing secret', 'Only for an app that does not use Socket Mode.'),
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

const getCredential = ({ name, credential }: ItemValues) => credential || channelCredentialPrefix + name.trim();

/**
 * Links to Slack's form for a new app, with the manifest filled in. Only local mode can use Socket Mode.
 *
 * @see https://docs.slack.dev/app-manifests/configuring-apps-with-app-manifests
 */
function buildConversationField({ me, site }: Context, values: ItemValues): Field {
  const app = { tenant: me.tenant, credential: getCredential(values) };
  const manifest = JSON.stringify(buildSlackManifest(app, site.mode === 'aws' ? site.url : undefined));
  const href = `https://api.slack.com/apps?new_app=1&manifest_json=${encodeURIComponent(manifest)}`;
  const description = (
    <>
      <Link external variant="primary" fontSize="inherit" href={href}>
        Create the Slack app
      </Link>
      , install it and invite it to the channel. A channel ID looks like C0123456789.
    </>
  );
  return { name: 'conversation', label: 'Slack channel ID', description, required: true };
}

const getDefaultEvents = (type: string) =>
  ChannelSpec.options.find(({ shape }) => shape.type.value === type)?.shape.events.parse(undefined);

const buildForm = (context: Context, saved?: ChannelSpec): Form => ({
  types: ChannelType.options,
  saved,
  listFields: (values) => [
    ...(values.type === 'slack' ? [buildConversationField(context, { credential: saved?.credential, ...values })] : []),
    ...typeFields[ChannelType.parse(values.type)],
    {
      name: 'events',
      label: 'Notify when',
      description: 'With none selected, only an escalation chain can address the channel.',
      initial: getDefaultEvents(values.type)?.join(),
      multiple: true,
      choices: Object.entries(eventLabels).map(([value, label]) => ({ value, label })),
    },
    { name: 'minSeverity', label: 'Minimum severity', options: Severity.options, initial: 'low' },
    projectsField,
    {
      name: 'credential',
      label: 'Credential',
      description: 'Where the secret is kept. Defaults to channel-NAME. To keep its present value, enter no secret.',
    },
  ],
  save,
});

async function save(...[values, precondition, onStored]: Parameters<Form['save']>): Promise<void> {
  const { name, token, botToken, appToken, signingSecret, projects, events, ...fields } = values;
  const { data: spec, error } = ChannelSpec.safeParse({
    ...fields,
    credential: getCredential(values),
    projects: splitList(projects),
    events: splitList(events) ?? [],
  });
  if (error) throw toInputError(error, 'Nothing was saved.');
  const saveChannel = () => api.callWithEtag('put-channel', { params: { channel: name }, body: spec, ...precondition });
  if (!(token || botToken || appToken || signingSecret)) return void (await saveChannel());
  const params = { credential: spec.credential };
  const body = {
    type: getCredentialType(spec.type),
    value: token ?? JSON.stringify({ botToken, appToken, signingSecret }),
  };
  // A channel needs its credential first. But an existing secret is replaced last, so that a refused edit leaves it alone.
  const stored = (await api.call('list-credentials')).items.find((item) => item.name === spec.credential);
  const isUsable = stored !== undefined && !stored.deleting;
  if (!isUsable) await api.call('put-credential', { params, body, mustBeNew: stored === undefined });
  onStored((await saveChannel()).etag);
  if (!isUsable) return;
  await api.call('put-credential', { params, body }).catch((cause) => {
    const { message, hint } = toApiError(cause);
    throw new ApiError(-1, `The channel was saved, but its new secret was not: ${message}`, hint);
  });
}

const linkDialog = confirm(
  'Link account',
  'Enter only a code that appeared right after you clicked a button in Slack. A code from another person lets them approve plans as you.',
  ({ code = '' }) => api.call('link-slack', { body: { code } }),
  [{ name: 'code', label: 'Code', required: true }],
);

export const slackAccountIntegration: Integration = {
  title: 'Your Slack account',
  noun: 'Slack account',
  description: 'Lets you decide on plans in Slack. You get a code when you first click a button there.',
  isVisible: canApprove,
  async load() {
    const { account } = await api.call('get-slack-link');
    if (account === null) return { items: [], actions: { 'Link Slack account': linkDialog } };
    const unlink = confirm('Unlink account', 'You can no longer decide from Slack.', () => api.call('unlink-slack'));
    const details = ['Can decide as you'];
    return { items: [{ name: account, details, status: ['success', 'Linked'], actions: { Unlink: unlink } }] };
  },
};
