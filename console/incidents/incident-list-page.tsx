import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { lazy, type ReactNode, Suspense, useCallback, useDeferredValue, useEffect, useMemo, useState } from 'react';
import { useSearchParams } from 'wouter';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { useOptimisticRows } from '../api/bulk-commands.ts';
import {
  type IncidentListQuery,
  useActiveIncidents,
  useIncidentList,
  useIncidentSearch,
} from '../api/incident-list.ts';
import { useApprovalRequests } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { PageButton } from '../app/navigation.tsx';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { useShortcuts } from '../app/use-shortcuts.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadError, LoadingSkeleton } from '../components/section.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { isFiltering, parseFilter, parseSortOrder, selectRows, toSearchParams } from '../view-models/incident-rows.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { IncidentFilter } from './incident-filter.tsx';
import { IncidentTable } from './incident-table.tsx';
import { OverviewCards } from './overview-cards.tsx';

/** The start page: the overview cards and the incident list. */
export function IncidentListPage(): ReactNode {
  const list = useIncidentList(usePollIntervalMs());
  const active = useActiveIncidents(list.loaded);
  return (
    <div className="mg-stack">
      <OverviewCards rows={active.data && list.loaded.rows} />
      <IncidentList list={list} />
    </div>
  );
}

/** Lists incidents. The filter and sort order are stored in the URL, so views can be shared and restored. */
function IncidentList({ list }: { list: IncidentListQuery }): ReactNode {
  const active = useActiveIncidents(list.loaded);
  const approvalRequests = useApprovalRequests(usePollIntervalMs()).data;
  const pendingPlans = useMemo(() => indexPendingPlans(approvalRequests ?? []), [approvalRequests]);
  const [params, setParams] = useSearchParams();
  const filter = useMemo(() => parseFilter(params), [params]);
  const sorting = parseSortOrder(params);
  const deferred = useDeferredValue(filter);
  const { cursor } = list.loaded;
  const rows = useOptimisticRows(list.loaded.rows);
  const visibleRows = useMemo(() => selectRows(rows.values(), deferred, sorting), [rows, deferred, sorting]);
  const selection = useSelection(visibleRows);
  const [loadError, setLoadError] = useState<Error>();
  const search = useIncidentSearch(toSearchParams(deferred, 'priority'));
  const isFiltered = isFiltering(deferred);
  const hasMore = isFiltered ? search.hasNextPage && !search.isFetching && !search.isError : typeof cursor === 'string';
  const error = list.error ?? active.error ?? search.error ?? loadError;
  // Sorting runs in the browser, so other orders need every page. A page can also consist of hidden runs.
  const needsAllPages = sorting !== 'priority' || visibleRows.length === 0;
  const refresh = () => {
    list.retry();
    void active.refetch();
  };
  // biome-ignore lint/correctness/useExhaustiveDependencies: if a page adds no rows, the table must ask for the next
  const loadMore = useMemo(
    () => () =>
      void (isFiltered ? search.fetchNextPage({ cancelRefetch: false }) : list.loadMore())
        .then(() => setLoadError(undefined))
        .catch((error: unknown) => setLoadError(error as Error)),
    [isFiltered, search.fetchNextPage, list.loadMore, cursor],
  );
  useEffect(() => {
    if (needsAllPages && hasMore && cursor !== undefined && loadError === undefined) loadMore();
  }, [needsAllPages, hasMore, cursor, loadError, loadMore]);
  useShortcuts({ r: refresh, '/': focusSearch });
  const searching = search.isFetching || active.isLoading || (needsAllPages && hasMore && !error);
  const counter = `${visibleRows.length}${hasMore ? '+' : ''}${isFiltered ? ' matching' : ''}${searching ? ', searching' : ''}`;
  return (
    <Container
      disableContentPaddings
      header={
        <Header
          variant="h1"
          counter={list.isLoading ? '' : `(${counter})`}
          actions={
            <SpaceBetween direction="horizontal" size="xs">
              <Button iconName="refresh" ariaLabel="Refresh the list" onClick={refresh} />
              <PageButton href="/changes" />
              <PageButton href="/silences" />
              <PageButton href="/temporary-changes" />
              <CreateIncidentButton />
            </SpaceBetween>
          }
        >
          Incidents
        </Header>
      }
    >
      <ErrorBoundary label="The incident list">
        <SpaceBetween size="s">
          <IncidentFilter
            rows={rows}
            filter={filter}
            sorting={sorting}
            onChange={(next, order) => setParams(toSearchParams(next, order), { replace: true })}
          />
          {selection.ids.length > 0 && (
            <Suspense>
              <BulkActions
                incidents={selection.ids}
                approvalRequests={approvalRequests ?? []}
                onDone={selection.clear}
              />
            </Suspense>
          )}
          {error && (
            <LoadError
              label="Incidents"
              error={error}
              stale={rows.size > 0}
              retry={() => {
                setLoadError(undefined);
                refresh();
                if (isFiltered) void search.refetch();
              }}
            />
          )}
          {list.isLoading || (searching && visibleRows.length === 0) ? (
            <div className="mg-pad">
              <LoadingSkeleton label="incidents" lines={8} />
            </div>
          ) : visibleRows.length === 0 ? (
            <EmptyList filtering={isFiltering(filter)} hasIncidents={rows.size > 0} clear={() => setParams({})} />
          ) : (
            <IncidentTable
              rows={visibleRows}
              selected={selection.ids}
              onToggle={selection.toggle}
              pendingPlans={pendingPlans}
              onLoadMore={hasMore ? loadMore : undefined}
            />
          )}
        </SpaceBetween>
      </ErrorBoundary>
    </Container>
  );
}

/** Tracks the selected incidents. Those that a filter hides do not count. */
function useSelection(rows: readonly { id: string }[]) {
  const [checked, setChecked] = useState<readonly string[]>([]);
  const toggle = useCallback(
    (id: string) => setChecked((ids) => (ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id])),
    [],
  );
  return {
    ids: checked.filter((id) => rows.some((row) => row.id === id)),
    toggle: canApprove(useCurrentUser()) ? toggle : undefined,
    clear: () => setChecked([]),
  };
}

const BulkActions = lazy(() => import('./bulk-actions.tsx').then((module) => ({ default: module.BulkActions })));
const CreateIncidentDialog = lazy(() =>
  import('./create-incident-dialog.tsx').then((module) => ({ default: module.CreateIncidentDialog })),
);

function CreateIncidentButton(): ReactNode {
  const openDialog = useDialog();
  if (!canApprove(useCurrentUser())) return null;
  return (
    <Button onClick={() => openDialog((onClose) => <CreateIncidentDialog onClose={onClose} />)}>Create incident</Button>
  );
}

const focusSearch = (): void => document.querySelector<HTMLInputElement>('search input')?.focus();

/** Maps each incident to its most urgent pending plan. Expects the most urgent request first. */
function indexPendingPlans(approvalRequests: readonly ApprovalDetails[]): Map<string, string> {
  const getTitle = ({ kind, plan }: ApprovalDetails) =>
    kind === 'suggestion' ? `Suggested: ${plan.title}` : plan.title;
  return new Map(
    approvalRequests.toReversed().map((request) => [request.incident, toDisplayLine(getTitle(request), 120)]),
  );
}

function EmptyList({
  filtering,
  hasIncidents,
  clear,
}: {
  filtering: boolean;
  hasIncidents: boolean;
  clear: () => void;
}): ReactNode {
  const me = useCurrentUser();
  if (filtering && hasIncidents)
    return (
      <EmptyState title="No matching incidents">
        <Button onClick={clear}>Clear filters</Button>
      </EmptyState>
    );
  return (
    <EmptyState title="No incidents">
      An incident opens when your monitoring sends an alert.{' '}
      {isOwner(me) && (
        <RouterLink href="/settings/integrations" variant="primary">
          Connect a cluster and an alert source
        </RouterLink>
      )}
    </EmptyState>
  );
}
