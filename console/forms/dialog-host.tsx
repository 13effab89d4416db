import { createContext, type ReactNode, Suspense, use, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { SiteContext, UserContext } from '../app/session.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { EvidenceIncident } from '../components/evidence-lines.tsx';
import { ignoreRepeatedClicks } from './use-submit.ts';

/** Creates a dialog. It is called once, when the dialog opens. */
export type CreateDialog = (onClose: () => void) => ReactNode;

const OpenDialog = createContext<(create: CreateDialog) => void>(() => {});

/** Shows the open dialog outside the page, so that it stays when the part of the page that opened it goes away. */
export function DialogHost({ children }: { children: ReactNode }): ReactNode {
  const [path] = useLocation();
  const [dialog, setDialog] = useState<{ key: number; path: string; element: ReactNode }>();
  const lastKey = useRef(0);
  if (dialog && dialog.path !== path) setDialog(undefined);
  function open(create: CreateDialog): void {
    const key = ++lastKey.current;
    ignoreRepeatedClicks();
    // A late response must not close a dialog that was opened after its own.
    setDialog({ key, path, element: create(() => setDialog((shown) => (shown?.key === key ? undefined : shown))) });
  }
  return (
    <OpenDialog value={open}>
      {children}
      {dialog && (
        <ErrorBoundary key={dialog.key} label="The dialog">
          <Suspense fallback={null}>{dialog.element}</Suspense>
        </ErrorBoundary>
      )}
    </OpenDialog>
  );
}

/**
 * Returns the function that opens a dialog. The dialog keeps the props with which it was created, so its button does
 * what the user chose, to the record that they saw.
 */
export function useDialog(): (create: CreateDialog) => void {
  const open = use(OpenDialog);
  const site = use(SiteContext);
  const user = use(UserContext);
  const incident = use(EvidenceIncident);
  return (create) =>
    open((onClose) => (
      <SiteContext value={site}>
        <UserContext value={user}>
          <EvidenceIncident value={incident}>{create(onClose)}</EvidenceIncident>
        </UserContext>
      </SiteContext>
    ));
}
