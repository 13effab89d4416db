import Flashbar from '@cloudscape-design/components/flashbar';
import { lazy, type ReactNode, Suspense } from 'react';
import { Route, Switch, useLocation } from 'wouter';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadingSkeleton } from '../components/section.tsx';
import { IncidentListPage } from '../incidents/incident-list-page.tsx';
import { BacklogBanner } from './backlog-banner.tsx';
import { EventStreamProvider } from './event-stream-provider.tsx';
import { KillSwitchBanner } from './kill-switch.tsx';
import { Navigation } from './navigation.tsx';
import { useNotifications } from './notifications.tsx';
import { SiteContext, UserContext, useCurrentUserQuery, useSiteConfigQuery } from './session.ts';
import { SignedOut } from './signed-out.tsx';
import { TopBar } from './top-bar.tsx';

const IncidentPage = lazy(() =>
  import('../incident/incident-page.tsx').then((module) => ({ default: module.IncidentPage })),
);
const ApprovalsPage = lazy(() =>
  import('../approvals/approvals-page.tsx').then((module) => ({ default: module.ApprovalsPage })),
);
const ChannelsPage = lazy(() =>
  import('../channels/channels-page.tsx').then((module) => ({ default: module.ChannelsPage })),
);
const ConnectionsPage = lazy(() =>
  import('../connections/connections-page.tsx').then((module) => ({ default: module.ConnectionsPage })),
);
const ClustersPage = lazy(() =>
  import('../tenancy/clusters-page.tsx').then((module) => ({ default: module.ClustersPage })),
);
const ProjectsPage = lazy(() =>
  import('../tenancy/projects-page.tsx').then((module) => ({ default: module.ProjectsPage })),
);
const UsersPage = lazy(() => import('../access/users-page.tsx').then((module) => ({ default: module.UsersPage })));
const TokensPage = lazy(() => import('../access/tokens-page.tsx').then((module) => ({ default: module.TokensPage })));
const CliLoginPage = lazy(() =>
  import('../access/cli-login-page.tsx').then((module) => ({ default: module.CliLoginPage })),
);
const WebhooksPage = lazy(() =>
  import('../webhooks/webhooks-page.tsx').then((module) => ({ default: module.WebhooksPage })),
);
const SilencesPage = lazy(() =>
  import('../silences/silences-page.tsx').then((module) => ({ default: module.SilencesPage })),
);
const DeadLetterListPage = lazy(() =>
  import('../dead-letters/dead-letter-list-page.tsx').then((module) => ({ default: module.DeadLetterListPage })),
);
const DeadLetterDetailPage = lazy(() =>
  import('../dead-letters/dead-letter-detail-page.tsx').then((module) => ({ default: module.DeadLetterDetailPage })),
);
const KnowledgePage = lazy(() =>
  import('../knowledge/knowledge-page.tsx').then((module) => ({ default: module.KnowledgePage })),
);
const ServicesPage = lazy(() =>
  import('../services/services-page.tsx').then((module) => ({ default: module.ServicesPage })),
);
const ManifestPage = lazy(() =>
  import('../services/manifest-page.tsx').then((module) => ({ default: module.ManifestPage })),
);
const ReportPage = lazy(() => import('../services/report-page.tsx').then((module) => ({ default: module.ReportPage })));
const RunbookListPage = lazy(() =>
  import('../runbooks/runbook-list-page.tsx').then((module) => ({ default: module.RunbookListPage })),
);
const RunbookPage = lazy(() =>
  import('../runbooks/runbook-page.tsx').then((module) => ({ default: module.RunbookPage })),
);
const RunbookEditorPage = lazy(() =>
  import('../runbooks/runbook-editor-page.tsx').then((module) => ({ default: module.RunbookEditorPage })),
);
const DocumentPage = lazy(() =>
  import('../knowledge/document-page.tsx').then((module) => ({ default: module.DocumentPage })),
);
const ExecutionListPage = lazy(() =>
  import('../executions/execution-list-page.tsx').then((module) => ({ default: module.ExecutionListPage })),
);
const ExecutionPage = lazy(() =>
  import('../executions/execution-page.tsx').then((module) => ({ default: module.ExecutionPage })),
);
const AnalyticsPage = lazy(() =>
  import('../analytics/analytics-page.tsx').then((module) => ({ default: module.AnalyticsPage })),
);
const LlmUsagePage = lazy(() => import('../llm/usage-page.tsx').then((module) => ({ default: module.LlmUsagePage })));
const SettingsPage = lazy(() =>
  import('../settings/settings-page.tsx').then((module) => ({ default: module.SettingsPage })),
);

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
  const [path] = useLocation();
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
          <ErrorBoundary key={path.split('/')[1]} label="This page">
            <Suspense fallback={<LoadingSkeleton label="the page" lines={8} />}>
              <Pages />
            </Suspense>
          </ErrorBoundary>
        </main>
      </div>
    </>
  );
}

const Pages = (): ReactNode => (
  <Switch>
    <Route path="/" component={IncidentListPage} />
    <Route path="/incidents" component={IncidentListPage} />
    <Route path="/incidents/:incident/:tab?" component={IncidentPage} />
    <Route path="/executions" component={ExecutionListPage} />
    <Route path="/executions/:incident/:execution" component={ExecutionPage} />
    <Route path="/approvals" component={ApprovalsPage} />
    <Route path="/services" component={ServicesPage} />
    <Route path="/services/:manifest" component={ManifestPage} />
    <Route path="/services/:manifest/runs/:run" component={ReportPage} />
    <Route path="/runbooks" component={RunbookListPage} />
    <Route path="/runbooks/_new" component={RunbookEditorPage} />
    <Route path="/runbooks/:runbook/edit" component={RunbookEditorPage} />
    <Route path="/runbooks/:runbook" component={RunbookPage} />
    <Route path="/knowledge/documents/:id" component={DocumentPage} />
    <Route path="/knowledge/:tab?" component={KnowledgePage} />
    <Route path="/analytics/:tab?" component={AnalyticsPage} />
    <Route path="/llm-usage" component={LlmUsagePage} />
    <Route path="/channels" component={ChannelsPage} />
    <Route path="/connections" component={ConnectionsPage} />
    <Route path="/clusters" component={ClustersPage} />
    <Route path="/projects" component={ProjectsPage} />
    <Route path="/users" component={UsersPage} />
    <Route path="/tokens" component={TokensPage} />
    <Route path="/cli-login" component={CliLoginPage} />
    <Route path="/webhooks" component={WebhooksPage} />
    <Route path="/silences" component={SilencesPage} />
    <Route path="/dead-letters" component={DeadLetterListPage} />
    <Route path="/dead-letters/:id" component={DeadLetterDetailPage} />
    <Route path="/settings/:name?" component={SettingsPage} />
    <Route>
      <EmptyState title="Page not found">
        <RouterLink href="/incidents">View incidents</RouterLink>
      </EmptyState>
    </Route>
  </Switch>
);
