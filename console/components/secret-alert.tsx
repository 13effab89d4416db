import Alert from '@cloudscape-design/components/alert';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import { Copyable } from './command.tsx';

/** Values that the server returns only once, by label. */
export interface NewSecret {
  title: string;
  note: string;
  values: Record<string, string>;
}

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'center' });

/** Shows a new secret with copy buttons, and scrolls to it. */
export function SecretAlert({ secret, onDismiss }: { secret: NewSecret; onDismiss(): void }): ReactNode {
  return (
    <Alert type="success" header={secret.title} dismissible onDismiss={onDismiss}>
      <SpaceBetween size="xs">
        <span role="status" ref={reveal}>
          Copy it now. It is not shown again. {secret.note}
        </span>
        {Object.entries(secret.values).map(([label, value]) => (
          <div key={label}>
            <strong>{label}</strong>
            <Copyable text={value} name={label} />
          </div>
        ))}
      </SpaceBetween>
    </Alert>
  );
}
