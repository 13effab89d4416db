import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useBacklog } from '../api/queries.ts';
import { isOwner, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { confirmRemoval, type Removal } from '../components/form-dialog.tsx';
import { type Dialogs, ResourceTable } from '../components/resource-table.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { alertSourceIntegration } from './alert-sources.tsx';
import { channelIntegration, slackAccountIntegration } from './channels.tsx';
import { SetupChecklist } from './checklist.tsx';
import { connectionIntegration, credentialIntegration } from './connections.ts';
import { awsIntegration, clusterIntegration, emailIntegration, llmIntegration, ssoIntegration } from './deployed.tsx';
import { addItem, editItem, explainSetup } from './dialogs.tsx';
import { evidenceSourceIntegration } from './evidence-sources.ts';
import type { Integration, Item } from './integration.ts';
import { repositoryIntegration } from './repositories.ts';

/** In the order in which a team usually needs them. */
const integrations: Integration[] = [
  clusterIntegration,
  alertSourceIntegration,
  channelIntegration,
  slackAccountIntegration,
  emailIntegration,
  ssoIntegration,
  llmIntegration,
  evidenceSourceIntegration,
  awsIntegration,
  repositoryIntegration,
  connectionIntegration,
  credentialIntegration,
];

/** Lists everything that Mendgate connects to, as far as the user may read it. */
export function IntegrationsPage(): ReactNode {
  const me = useCurrentUser();
  return (
    <div className="mg-stack">
      <Header variant="h1">Integrations</Header>
      {isOwner(me) && <SetupChecklist />}
      {integrations
        .filter(({ isVisible }) => isVisible?.(me) ?? true)
        .map((integration) => (
          <IntegrationSection key={integration.title} {...integration} />
        ))}
    </div>
  );
}

function IntegrationSection({ title, noun, description, isEssential, testsOnSave, load }: Integration): ReactNode {
  const [secret, showSecret] = useState<NewSecret>();
  const [showsBuiltIn, setShowsBuiltIn] = useState(false);
  const me = useCurrentUser();
  const site = { ...useSiteConfig(), ...me.installation };
  const context = { me, site, showSecret };
  const { data, error } = useQuery({ queryKey: ['integrations', title], queryFn: () => load(context) });
  const client = useQueryClient();
  // One section's form can offer the items of another, such as credentials.
  const refetch = () => client.invalidateQueries({ queryKey: ['integrations'] });
  const { items = [], add, actions, test = false } = data ?? {};
  const shown = items.filter(({ isBuiltIn }) => showsBuiltIn || !isBuiltIn);
  const canEdit = isOwner(me);
  const addLabel = `${Array.isArray(add) ? 'Set up' : 'Add'} ${noun}`;
  const addDialog = Array.isArray(add)
    ? explainSetup(addLabel, add)
    : add && addItem(add, items, { title: addLabel, testsOnSave });
  async function loadRemoval({ name, edit }: Pick<Item, 'name' | 'edit'>): Promise<Removal | undefined> {
    // The version is read first, so that the dialog never describes an older one than it removes.
    const version = (await edit?.())?.etag;
    const item = (await load(context)).items.find((other) => other.name === name);
    const remove = item?.remove;
    return (
      remove && {
        version,
        lines: [`${name}: ${formatDetails(item)}`, remove.warning],
        submit: () => remove.submit(version),
      }
    );
  }
  const listActions = ({ name, edit, remove, actions }: Item): Dialogs => ({
    ...actions,
    ...(canEdit && edit && { Edit: editItem(name, edit, { title: `Update ${name}`, testsOnSave }) }),
    ...(canEdit &&
      remove && { Remove: confirmRemoval(`Remove ${noun}`, () => loadRemoval({ name, ...(edit && { edit }) })) }),
  });
  return (
    <ResourceTable
      title={title}
      description={description}
      isOptional={!isEssential}
      notice={secret && <SecretAlert secret={secret} onDismiss={() => showSecret(undefined)} />}
      query={{ data: data && shown, error, refetch }}
      getName={({ name }) => name}
      columns={{
        Name: ({ name }) => name,
        Details: formatDetails,
        Status: (item) => <ItemStatus targets={[`${noun} ${item.name}`]} {...item} />,
      }}
      create={{ ...actions, ...(canEdit && addDialog && { [addLabel]: addDialog }) }}
      test={test}
      edit={listActions}
    >
      {data && shown.length === 0 && <StatusIndicator type="not-started">None added</StatusIndicator>}
      {shown.length < items.length && (
        <Button variant="link" onClick={() => setShowsBuiltIn(true)}>
          Show {items.length - shown.length} built-in
        </Button>
      )}
    </ResourceTable>
  );
}

const formatDetails = ({ details }: Item): string => details.filter(Boolean).join(' · ');

function ItemStatus({ status = ['info', 'Configured'], targets }: Item): ReactNode {
  const { unreadableTargets = [], openCircuits = [] } = useBacklog().data ?? {};
  const problems = [...unreadableTargets, ...openCircuits.map(({ target }) => ({ target, reason: 'Not responding' }))];
  const problem = problems.find(({ target }) => targets?.includes(target));
  const [type, text] = problem ? (['error', problem.reason] as const) : status;
  return <StatusIndicator type={type}>{typeof text === 'string' ? <Message text={text} /> : text}</StatusIndicator>;
}
