import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useDeferredValue, useEffect, useMemo, useState } from 'react';
import { useSearchParams } from 'wouter';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { useIncidentList } from '../api/incident-list.ts';
import { useApprovalRequests } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useShortcuts } from '../app/use-shortcuts.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { EmptyState, LoadError, LoadingSkeleton } from '../components/section.tsx';
import { isFiltering, parseFilter, parseSortOrder, selectRows, toSearchParams } from '../view-models/incident-rows.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { IncidentFilter } from './incident-filter.tsx';
import { IncidentTable, type PendingPlan } from './incident-table.tsx';

/** Lists incidents. The filter and sort order are stored in the URL, so views can be shared and restored. */
export function IncidentListPage(): ReactNode {
  const pollIntervalMs = usePollIntervalMs();
  const list = useIncidentList(pollIntervalMs);
  const approvalRequests = useApprovalRequests(pollIntervalMs).data;
  const pendingPlans = useMemo(() => indexPendingPlans(approvalRequests ?? []), [approvalRequests]);
  const [params, setParams] = useSearchParams();
  const filter = useMemo(() => parseFilter(params), [params]);
  const sorting = parseSortOrder(params);
  const deferred = useDeferredValue(filter);
  const { rows, cursor } = list.loaded;
  const visibleRows = useMemo(() => selectRows(rows.values(), deferred, sorting), [rows, deferred, sorting]);
  const [loadError, setLoadError] = useState<Error>();
  // Filtering and sorting run in the browser, so they need every page.
  const needsAllPages = isFiltering(filter) || sorting !== 'newest';
  const loadMore = useMemo(
    () => () =>
      void list
        .loadMore()
        .then(() => setLoadError(undefined))
        .catch((error: unknown) => setLoadError(error as Error)),
    [list.loadMore],
  );
  useEffect(() => {
    if (needsAllPages && typeof cursor === 'string' && loadError === undefined) loadMore();
  }, [needsAllPages, cursor, loadError, loadMore]);
  useShortcuts({ r: list.retry, '/': focusSearch, 'mod+k': focusSearch });
  const searching = needsAllPages && typeof cursor === 'string' && loadError === undefined;
  const total = typeof cursor === 'string' ? `${rows.size}+` : `${rows.size}`;
  const counter = `${isFiltering(filter) ? `${visibleRows.length} of ${total}` : total}${searching ? ', searching' : ''}`;
  return (
    <Container
      disableContentPaddings
      header={
        <Header
          variant="h1"
          counter={list.isLoading ? '' : `(${counter})`}
          actions={<Button iconName="refresh" ariaLabel="Refresh the list" onClick={list.retry} />}
        >
          Incidents
        </Header>
      }
    >
      <ErrorBoundary label="The incident list">
        <SpaceBetween size="s">
          <IncidentFilter
            filter={filter}
            sorting={sorting}
            onChange={(next, order) => setParams(toSearchParams(next, order), { replace: true })}
          />
          {(list.error ?? loadError) !== null && (list.error ?? loadError) !== undefined && (
            <LoadError
              label="Incidents"
              error={(list.error ?? loadError) as Error}
              stale={rows.size > 0}
              retry={() => {
                setLoadError(undefined);
                list.retry();
              }}
            />
          )}
          {list.isLoading ? (
            <div className="mg-pad">
              <LoadingSkeleton label="incidents" lines={8} />
            </div>
          ) : visibleRows.length === 0 ? (
            <EmptyList filtering={isFiltering(filter)} hasIncidents={rows.size > 0} clear={() => setParams({})} />
          ) : (
            <IncidentTable
              rows={visibleRows}
              pendingPlans={pendingPlans}
              onLoadMore={typeof cursor === 'string' ? loadMore : undefined}
            />
          )}
        </SpaceBetween>
      </ErrorBoundary>
    </Container>
  );
}

const focusSearch = (): void => document.querySelector<HTMLInputElement>('search input')?.focus();

/** Maps each incident to its highest-risk pending plan. Expects requests sorted by descending risk. */
function indexPendingPlans(approvalRequests: readonly ApprovalDetails[]): Map<string, PendingPlan> {
  return new Map(
    approvalRequests
      .toReversed()
      .map(({ incident, policy, plan }) => [
        incident,
        { band: policy === null ? undefined : toDisplayLine(policy.band, 24), plan: toDisplayLine(plan.title, 120) },
      ]),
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
  if (filtering && hasIncidents)
    return (
      <EmptyState title="No matching incidents">
        <Button onClick={clear}>Clear filters</Button>
      </EmptyState>
    );
  return (
    <EmptyState title="No incidents">
      Send a test alert with <span className="mg-code">mendgate alerts send --source alertmanager FILE</span>, or
      configure your monitoring system to POST to <span className="mg-code">/webhooks/SOURCE/ID</span>.
    </EmptyState>
  );
}
