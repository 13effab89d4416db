import { type ComponentType, lazy, type ReactNode } from 'react';
import { Route, Switch } from 'wouter';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState } from '../components/section.tsx';
import { IncidentListPage } from '../incidents/incident-list-page.tsx';

/** The first match applies. The server must know each path too: see `consolePaths`. */
const loaders: Record<string, () => Promise<ComponentType>> = {
  '/incidents/:incident/:tab?': () => import('../incident/incident-page.tsx').then((m) => m.IncidentPage),
  '/ask/:thread?': () => import('../questions/ask-page.tsx').then((m) => m.AskPage),
  '/changes': () => import('../changes/changes-page.tsx').then((m) => m.ChangesPage),
  '/silences': () => import('../silences/silences-page.tsx').then((m) => m.SilencesPage),
  '/temporary-changes': () =>
    import('../temporary-changes/temporary-changes-page.tsx').then((m) => m.TemporaryChangesPage),
  '/approvals': () => import('../approvals/approvals-page.tsx').then((m) => m.ApprovalsPage),
  '/runbooks': () => import('../runbooks/runbook-list-page.tsx').then((m) => m.RunbookListPage),
  '/runbooks/_new': () => import('../runbooks/runbook-editor-page.tsx').then((m) => m.RunbookEditorPage),
  '/runbooks/:runbook/edit': () => import('../runbooks/runbook-editor-page.tsx').then((m) => m.RunbookEditorPage),
  '/runbooks/:runbook': () => import('../runbooks/runbook-page.tsx').then((m) => m.RunbookPage),
  '/executions': () => import('../executions/execution-list-page.tsx').then((m) => m.ExecutionListPage),
  '/executions/:incident/:execution': () => import('../executions/execution-page.tsx').then((m) => m.ExecutionPage),
  '/services': () => import('../services/services-page.tsx').then((m) => m.ServicesPage),
  '/services/:manifest': () => import('../services/manifest-page.tsx').then((m) => m.ManifestPage),
  '/services/:manifest/runs/:run': () => import('../services/report-page.tsx').then((m) => m.ReportPage),
  '/knowledge/documents/:id': () => import('../knowledge/document-page.tsx').then((m) => m.DocumentPage),
  '/knowledge/:tab?': () => import('../knowledge/knowledge-page.tsx').then((m) => m.KnowledgePage),
  '/notes': () => import('../notes/notes-page.tsx').then((m) => m.NotesPage),
  '/analytics/:tab?': () => import('../analytics/analytics-page.tsx').then((m) => m.AnalyticsPage),
  '/cli-login': () => import('../access/cli-login-page.tsx').then((m) => m.CliLoginPage),
  '/settings': () => import('../settings/settings-page.tsx').then((m) => m.SettingsPage),
  '/settings/approval-rules': () =>
    import('../approval-rules/approval-rules-page.tsx').then((m) => m.ApprovalRulesPage),
  '/settings/integrations': () => import('../integrations/integrations-page.tsx').then((m) => m.IntegrationsPage),
  '/settings/dead-letters': () => import('../integrations/dead-letters-page.tsx').then((m) => m.DeadLettersPage),
  '/settings/users': () => import('../access/users-page.tsx').then((m) => m.UsersPage),
  '/settings/tokens': () => import('../access/tokens-page.tsx').then((m) => m.TokensPage),
  '/settings/projects': () => import('../tenancy/projects-page.tsx').then((m) => m.ProjectsPage),
  '/settings/llm': () => import('../settings/llm-page.tsx').then((m) => m.LlmPage),
  '/settings/advanced/:name?': () => import('../settings/advanced-page.tsx').then((m) => m.AdvancedPage),
};
const lazyRoutes = Object.entries(loaders).map(([path, load]) => {
  const Page = lazy(async () => ({ default: await load() }));
  return (
    <Route key={path} path={path}>
      <Page />
    </Route>
  );
});

/** Renders the page of the current URL. Only the start page is in the main bundle. */
export const Routes = (): ReactNode => (
  <Switch>
    <Route path="/" component={IncidentListPage} />
    <Route path="/incidents" component={IncidentListPage} />
    {lazyRoutes}
    <Route>
      <EmptyState title="Page not found">
        <RouterLink href="/incidents">View incidents</RouterLink>
      </EmptyState>
    </Route>
  </Switch>
);
