import Flashbar from '@cloudscape-design/components/flashbar';
import { type ReactNode, Suspense, useEffect } from 'react';
import { useLocation } from 'wouter';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { LoadingSkeleton } from '../components/section.tsx';
import { BacklogBanner } from './backlog-banner.tsx';
import { EventStreamProvider } from './event-stream-provider.tsx';
import { KillSwitchBanner } from './kill-switch.tsx';
import { Navigation, ParentLink } from './navigation.tsx';
import { useNotifications } from './notifications.tsx';
import { findPage } from './pages.ts';
import { Routes } from './routes.tsx';
import { SiteContext, UserContext, useCurrentUserQuery, useSiteConfigQuery } from './session.ts';
import { SignedOut } from './signed-out.tsx';
import { TopBar } from './top-bar.tsx';

/** Layout and routes for authenticated pages. Shows the sign-in prompt when signed out. */
export function Shell(): ReactNode {
  const site = useSiteConfigQuery();
  const me = useCurrentUserQuery(site.data);
  if (site.data === undefined || !me.data)
    return (
      <SignedOut
        site={site.data}
        error={site.error ?? me.error}
        loading={site.isPending || me.isPending}
        retry={() => void (site.error === null ? me.refetch() : site.refetch())}
      />
    );
  return (
    <SiteContext value={site.data}>
      <UserContext value={me.data}>
        <EventStreamProvider site={site.data}>
          <Layout />
        </EventStreamProvider>
      </UserContext>
    </SiteContext>
  );
}

function Layout(): ReactNode {
  const page = findPage(useLocation()[0]);
  useEffect(() => {
    if (page) window.scrollTo(0, 0);
  }, [page]);
  const { items } = useNotifications();
  return (
    <>
      <a className="mg-skip-link" href="#page">
        Skip to content
      </a>
      <header className="mg-top">
        <TopBar />
      </header>
      <div className="mg-layout">
        <Navigation />
        <main id="page" className="mg-main" tabIndex={-1}>
          <div className="mg-notifications">
            <KillSwitchBanner />
            <BacklogBanner />
            {items.length > 0 && <Flashbar items={items} />}
          </div>
          <ParentLink />
          <ErrorBoundary key={page?.href} label="This page">
            <Suspense fallback={<LoadingSkeleton label="the page" lines={8} />}>
              <Routes />
            </Suspense>
          </ErrorBoundary>
        </main>
      </div>
    </>
  );
}
