import Alert from '@cloudscape-design/components/alert';
import Flashbar from '@cloudscape-design/components/flashbar';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useSyncExternalStore } from 'react';
import { capitalize } from '../../src/text/text.ts';
import { api, toApiError } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { useCurrentUserQuery, useSiteConfigQuery } from '../app/session.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { DemoBanner } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LoadError, LoadingSkeleton } from '../components/section.tsx';
import { EmailApproval } from './email-approval.tsx';
import { linkRefetchIntervalMs } from './linked-request.ts';

const subscribeToHash = (onChange: () => void) => {
  addEventListener('hashchange', onChange);
  return () => removeEventListener('hashchange', onChange);
};
const getLinkToken = (): string => location.hash.slice(1);

/**
 * Landing page for approval links in emails. Opening it changes nothing: a decision requires the recipient to sign in
 * and confirm. The token is in the URL fragment, which browsers do not send to servers.
 */
export function ApprovalLinkPage(): ReactNode {
  const link = useSyncExternalStore(subscribeToHash, getLinkToken);
  const site = useSiteConfigQuery();
  const me = useCurrentUserQuery(site.data);
  const query = useQuery({
    queryKey: queryKeys.link(link),
    queryFn: ({ signal }) => api.call('open-link', { body: { link }, signal }),
    enabled: link !== '' && site.data !== undefined,
    refetchInterval: ({ state }) => (state.status === 'error' ? false : linkRefetchIntervalMs),
  });
  const { items } = useNotifications();
  return (
    <>
      <DemoBanner site={site.data} />
      <main className="mg-narrow-page">
        <SpaceBetween size="m">
          {items.length > 0 && <Flashbar items={items} />}
          {site.error !== null && <LoadError label="Mendgate" error={site.error} retry={() => void site.refetch()} />}
          {link === '' && (
            <Alert type="error" header="The approval link is incomplete">
              Open the full link from the email, or{' '}
              <RouterLink href="/approvals">sign in to view pending approvals</RouterLink>.
            </Alert>
          )}
          {query.error !== null && <LinkError error={query.error} retry={() => void query.refetch()} />}
          {query.data === undefined && query.error === null && link !== '' && site.error === null && (
            <LoadingSkeleton label="the plan" lines={10} />
          )}
          {query.data !== undefined && site.data !== undefined && !isClientError(query.error) && (
            <ErrorBoundary label="The plan">
              <EmailApproval
                details={query.data}
                link={link}
                site={site.data}
                me={me.isPending ? undefined : (me.data ?? null)}
              />
            </ErrorBoundary>
          )}
        </SpaceBetween>
      </main>
    </>
  );
}

/** Whether the server returned a 4xx status, in which case cached data must not be shown. */
const isClientError = (error: Error | null): boolean => {
  const status = error === null ? 0 : toApiError(error).status;
  return status >= 400 && status < 500;
};

function LinkError({ error, retry }: { error: Error; retry: () => void }): ReactNode {
  const { message, hint, extra } = toApiError(error);
  if (!isClientError(error)) return <LoadError label="The plan" error={error} retry={retry} />;
  return (
    <Alert type={extra.reason === 'forged' ? 'error' : 'warning'} header={`${capitalize(message)}.`}>
      {hint} <RouterLink href="/approvals">View pending approvals</RouterLink>
    </Alert>
  );
}
