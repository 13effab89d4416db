import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import ButtonDropdown from '@cloudscape-design/components/button-dropdown';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import { alertSources } from '../../src/contracts/alerts/sources.ts';
import type { DeliveryResponse, WebhookView } from '../../src/contracts/api/webhooks.ts';
import { useFullList } from '../api/full-list.ts';
import { FilteredTable } from '../components/filtered-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { QueryContent } from '../components/section.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { AddDialog, EditDialog, RotateDialog, TestDialog } from './dialogs.tsx';

interface Dialog {
  action: string;
  webhook?: WebhookView;
}

/** Lets owners manage and test the webhooks that receive alerts. */
export function WebhooksPage(): ReactNode {
  const webhooks = useFullList('list-webhooks');
  const [dialog, open] = useState<Dialog>();
  const [secret, setSecret] = useState<NewSecret>();
  const [result, setResult] = useState<DeliveryResponse>();
  const { action, webhook } = dialog ?? {};
  const close = () => {
    open(undefined);
    void webhooks.refetch();
  };
  const showResult = (delivery: DeliveryResponse) => {
    setResult(delivery);
    window.scrollTo(0, 0);
  };
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="The endpoints that your monitoring sends alerts to."
        actions={
          webhooks.data && (
            <Button variant="primary" onClick={() => open({ action: 'add' })}>
              Add webhook
            </Button>
          )
        }
      >
        Webhooks
      </Header>
      {secret && !dialog && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      {result && <TestResult result={result} onDismiss={() => setResult(undefined)} />}
      <QueryContent query={webhooks} label="Webhooks">
        {(items) => (
          <FilteredTable
            label="webhooks"
            items={items}
            columns={{
              ID: (item) => item.id,
              Source: (item) => alertSources[item.source].title,
              Path: (item) => item.path,
              Auth: (item) => item.auth.kind,
              Cluster: (item) => item.cluster ?? '-',
              Actions: (item) => <Actions webhook={item} open={open} />,
            }}
          />
        )}
      </QueryContent>
      {action === 'add' && <AddDialog onSecret={setSecret} onClose={close} />}
      {action === 'edit' && webhook && <EditDialog webhook={webhook} onClose={close} />}
      {action === 'rotate' && webhook && <RotateDialog webhook={webhook} onSecret={setSecret} onClose={close} />}
      {action === 'test' && webhook && <TestDialog webhook={webhook} onResult={showResult} onClose={close} />}
    </SpaceBetween>
  );
}

function Actions({ webhook, open }: { webhook: WebhookView; open(dialog: Dialog): void }): ReactNode {
  const items = [
    { id: 'edit', text: 'Edit webhook' },
    { id: 'rotate', text: 'Rotate secret', disabled: webhook.auth.kind === 'sns' },
  ];
  return (
    <ButtonDropdown
      expandToViewport
      ariaLabel={`Actions for ${webhook.id}`}
      items={items}
      mainAction={{
        text: 'Send test',
        ariaLabel: `Send test to ${webhook.id}`,
        onClick: () => open({ action: 'test', webhook }),
      }}
      onItemClick={({ detail }) => open({ action: detail.id, webhook })}
    />
  );
}

function TestResult({
  result: { alerts, ignored },
  onDismiss,
}: {
  result: DeliveryResponse;
  onDismiss(): void;
}): ReactNode {
  return (
    <Alert
      type={alerts > 0 ? 'success' : 'warning'}
      header={`${alerts} test ${alerts === 1 ? 'alert' : 'alerts'} queued`}
      dismissible
      onDismiss={onDismiss}
    >
      {ignored.map(({ item, reason }) => (
        <div key={item}>{toDisplayLine(`Ignored ${item}: ${reason}`)}</div>
      ))}
      <RouterLink href="/incidents">View incidents</RouterLink>
    </Alert>
  );
}
