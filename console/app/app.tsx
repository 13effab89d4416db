import { I18nProvider } from '@cloudscape-design/components/i18n';
import english from '@cloudscape-design/components/i18n/messages/all.en';
import { MutationCache, QueryCache, QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { lazy, type ReactNode, Suspense } from 'react';
import { Route, Switch } from 'wouter';
import { ApiError } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { DialogHost } from '../forms/dialog-host.tsx';
import { NotificationsProvider } from './notifications.tsx';
import { clearSession } from './session.ts';
import { Shell } from './shell.tsx';

const ApprovalLinkPage = lazy(() =>
  import('../approvals/approval-link-page.tsx').then((module) => ({ default: module.ApprovalLinkPage })),
);
const SignInPage = lazy(() => import('../sign-in/sign-in-page.tsx').then((module) => ({ default: module.SignInPage })));

/** Clears the session on any 401 response, which shows the sign-in prompt. */
const handleAuthError = (error: unknown) => {
  if (error instanceof ApiError && error.status === 401) clearSession(client);
};
/** An invalid approval link also returns 401, but must not end the session. */
const isApprovalLinkQuery = (key: readonly unknown[]): boolean => key[0] === queryKeys.link('')[0];
const client: QueryClient = new QueryClient({
  queryCache: new QueryCache({
    onError: (error, { queryKey }) => void (isApprovalLinkQuery(queryKey) || handleAuthError(error)),
  }),
  mutationCache: new MutationCache({ onError: handleAuthError }),
  defaultOptions: {
    // Send requests even if the browser reports being offline. A local server needs no network, and a decision must
    // fail visibly instead of being queued.
    mutations: { networkMode: 'always' },
    queries: {
      networkMode: 'always',
      staleTime: 2000,
      // Retry only network and server errors.
      retry: (count, error) => count < 2 && error instanceof ApiError && (error.status === 0 || error.status >= 500),
    },
  },
});

/** Root component with the providers and top-level routes. */
export const App = (): ReactNode => (
  <I18nProvider locale="en" messages={[english]}>
    <QueryClientProvider client={client}>
      <NotificationsProvider>
        <ErrorBoundary label="The console">
          <DialogHost>
            <Suspense fallback={null}>
              <Switch>
                <Route path="/decide">
                  <ApprovalLinkPage />
                </Route>
                <Route path="/sign-in">
                  <SignInPage />
                </Route>
                <Route>
                  <Shell />
                </Route>
              </Switch>
            </Suspense>
          </DialogHost>
        </ErrorBoundary>
      </NotificationsProvider>
    </QueryClientProvider>
  </I18nProvider>
);
