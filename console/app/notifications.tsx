import type { FlashbarProps } from '@cloudscape-design/components/flashbar';
import { createContext, type ReactNode, useCallback, useContext, useMemo, useRef, useState } from 'react';
import { describeError } from '../api/client.ts';
import { Message } from '../components/untrusted-text.tsx';

/** A notification shown at the top of the page. */
export interface FlashMessage {
  type: 'success' | 'info' | 'warning' | 'error';
  header: string;
  content?: ReactNode;
}
interface Notifications {
  items: readonly FlashbarProps.MessageDefinition[];
  notify(notification: FlashMessage): void;
  /** Shows an error with its message and hint. */
  notifyError(header: string, error: unknown): void;
}

const Context = createContext<Notifications | undefined>(undefined);
const autoDismissMs = 8000;
const maxNotifications = 5;

/** Stores the notifications shown in the flashbar. */
export function NotificationsProvider({ children }: { children: ReactNode }): ReactNode {
  const [items, setItems] = useState<readonly FlashbarProps.MessageDefinition[]>([]);
  const lastId = useRef(0);
  const dismiss = useCallback((id: string) => setItems((current) => current.filter((item) => item.id !== id)), []);
  const notify = useCallback(
    ({ type, header, content }: FlashMessage) => {
      lastId.current += 1;
      const id = `notification-${lastId.current}`;
      const item: FlashbarProps.MessageDefinition = {
        id,
        type,
        header,
        content,
        dismissible: true,
        dismissLabel: 'Dismiss',
        onDismiss: () => dismiss(id),
        statusIconAriaLabel: type,
      };
      setItems((current) => [item, ...current].slice(0, maxNotifications));
      // Warnings and errors remain until dismissed.
      if (type === 'success' || type === 'info') setTimeout(dismiss, autoDismissMs, id);
    },
    [dismiss],
  );
  const value = useMemo<Notifications>(
    () => ({
      items,
      notify,
      notifyError: (header, error) => {
        const { text, ...heading } = describeError(header, error);
        notify({ type: 'error', ...heading, content: <Message text={text} maxLength={1000} /> });
      },
    }),
    [items, notify],
  );
  return <Context value={value}>{children}</Context>;
}

/** Returns the current notifications and functions to add one. */
export function useNotifications(): Notifications {
  const notifications = useContext(Context);
  if (notifications === undefined) throw new Error('useNotifications must be used inside NotificationsProvider');
  return notifications;
}
