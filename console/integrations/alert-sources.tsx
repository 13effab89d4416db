import { AlertSource } from '../../src/contracts/alerts/alert.ts';
import { alertSources } from '../../src/contracts/alerts/sources.ts';
import type { WebhookCredentials, WebhookView } from '../../src/contracts/api/webhooks.ts';
import { mappingNames } from '../../src/shared/alerts/mappings.ts';
import { api } from '../api/client.ts';
import { isOwner } from '../app/session.ts';
import { confirm, type Field, type FormValues } from '../components/form-dialog.tsx';
import type { Dialogs } from '../components/resource-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import type { NewSecret } from '../components/secret-alert.tsx';
import { pluralize } from '../view-models/format.ts';
import type { Context, Form, Integration, Item, Status } from './integration.ts';
import { loadForm } from './integration.ts';
import { TestAlertDialog } from './test-alert.tsx';

const linkDeadLetters = (text: string) => (
  <RouterLink href="/settings/dead-letters" variant="primary" fontSize="inherit">
    {text}
  </RouterLink>
);

export const alertSourceIntegration: Integration = {
  title: 'Alert sources',
  noun: 'alert source',
  description: <>Webhooks for your monitoring. Unreadable alerts are kept as {linkDeadLetters('dead letters')}.</>,
  isVisible: isOwner,
  isEssential: true,
  async load(context) {
    const [webhooks, clusters, deadLetters] = await Promise.all([
      api.listAll('list-webhooks'),
      api.call('list-clusters'),
      api.call('list-dead-letters', { query: { limit: 200 } }),
    ]);
    const clusterIds = clusters.items.map(({ id }) => id);
    function toItem(webhook: WebhookView): Item {
      const { id, source, path, cluster, status } = webhook;
      const unread = deadLetters.items.filter((letter) => letter.webhook === id && !letter.replayedAt).length;
      return {
        name: id,
        details: [alertSources[source].title, path, cluster && `Cluster ${cluster}`],
        status: status ? ['stopped', 'Disabled'] : describeDeadLetters(unread),
        isBuiltIn: id === source && unread === 0,
        edit: () =>
          loadForm(api.callWithEtag('get-webhook', { params: { webhook: id } }), (current) =>
            buildForm(context, clusterIds, current),
          ),
        remove: {
          warning: `The secret of ${id} is deleted. Its incidents are kept.`,
          submit: (ifMatch) => api.call('remove-webhook', { params: { webhook: id }, ifMatch }),
        },
        actions: listActions(context, webhook),
      };
    }
    return { items: webhooks.map(toItem), add: buildForm(context, clusterIds) };
  },
};

const describeDeadLetters = (count: number): Status =>
  count > 0 ? ['warning', linkDeadLetters(pluralize(count, 'dead letter'))] : ['success', 'Enabled'];

const signingSecret: Field = {
  name: 'secret',
  label: 'Signing secret',
  description: 'The secret that the source issued. You can enter it later.',
  secret: true,
};

/** A new webhook gets the usual authentication of its source. */
function buildForm({ showSecret }: Context, clusters: string[], current?: WebhookView): Form {
  const getAuth = (type: string) => current?.auth ?? alertSources[AlertSource.parse(type)].auth;
  return {
    types: AlertSource.options,
    saved: current && { ...current, type: current.source },
    listFields: ({ type }) => [
      {
        name: 'cluster',
        label: 'Cluster',
        description: 'For alerts that do not name one. Alerts that are not about Kubernetes need none.',
        initial: !current && clusters.length === 1 ? clusters[0] : undefined,
        options: clusters,
        blankOption: 'No default cluster',
      },
      ...(getAuth(type).kind === 'signature' ? [signingSecret] : []),
      {
        name: 'mapping',
        label: 'Mapping',
        description: `Optional. A CEL expression that converts the payload or, for the generic source, one of: ${mappingNames}.`,
        multiline: true,
      },
    ],
    async save({ name, type, ...values }, precondition) {
      if (current)
        return api.call('update-webhook', {
          params: { webhook: name },
          body: { ...values, clusters: current.clusters },
          ...precondition,
        });
      const body = { ...values, id: name, source: AlertSource.parse(type), auth: getAuth(type) };
      return showSecret(toSecret(await api.call('add-webhook', { body })));
    },
  };
}

function toSecret({ webhook, secret, headers }: WebhookCredentials): NewSecret {
  const query = webhook.auth.kind === 'query' ? `?token=${secret}` : '';
  const [header] = Object.entries(headers);
  return {
    title: `Secret of alert source ${webhook.id}`,
    note: 'Enter these values in your monitoring system.',
    values: {
      URL: location.origin + webhook.path + query,
      ...(secret && { Secret: secret }),
      ...(header && { Header: header.join(': ') }),
    },
  };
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

function listActions({ showSecret }: Context, { id, auth, status }: WebhookView): Dialogs {
  const params = { webhook: id };
  async function rotate({ revoke }: FormValues): Promise<void> {
    const query = { revoke: revoke === 'true' ? 'true' : 'false' } as const;
    showSecret(toSecret(await api.call('rotate-webhook-secret', { params, query })));
  }
  const toggle = () => api.call('set-webhook-status', { params, body: { disabled: !status } });
  return {
    Test: (onClose) => <TestAlertDialog webhook={id} onClose={onClose} />,
    'Rotate secret': auth.kind !== 'sns' && confirm('Rotate secret', `${id} gets a new secret.`, rotate, [revokeField]),
    Disable:
      !status && confirm('Disable alert source', `Alerts that are sent to ${id} are rejected and not kept.`, toggle),
    Enable: !!status && confirm('Enable alert source', `${id} accepts alerts again, with the same secret.`, toggle),
  };
}
