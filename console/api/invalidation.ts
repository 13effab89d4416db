import type { QueryClient } from '@tanstack/react-query';
import { type EventName, tenantLogId } from '../../src/contracts/incidents/audit-log.ts';
import type { StreamEvent } from '../../src/contracts/incidents/event-stream.ts';
import { refreshFirstPage, refreshIncident } from './incident-list.ts';
import { queryKeys } from './queries.ts';

/** Events that change the list of pending approval requests. */
const approvalEvents: ReadonlySet<string> = new Set<EventName>([
  'approval_requested',
  'decision_made',
  'comment_added',
  'approval_expired',
  'approval_resolved',
  'plan_withdrawn',
  'incident_merged',
  'plan_invalidated',
  'question_answered',
  'alternative_selected',
  'steps_taken',
  'steps_reported',
  'steps_observed',
]);
/** Events after which an optional feature may have come into use, or gone out of it. */
const featureEvents: ReadonlySet<string> = new Set<EventName>([
  'manifest_saved',
  'manifest_deleted',
  'project_saved',
  'project_deleted',
  'tenant_saved',
  'setting_changed',
]);
/** Above this number of changed incidents, fetching a whole page is cheaper. */
const maxIndividualFetches = 8;

/** Invalidates the queries affected by a batch of events. Active queries refetch immediately. */
export async function applyEvents(client: QueryClient, frames: readonly StreamEvent[]): Promise<void> {
  const incidents = [...new Set(frames.map(({ incident }) => incident))].filter((id) => id !== tenantLogId);
  const refreshes: Promise<unknown>[] = incidents.flatMap((id) => [
    client.invalidateQueries({ queryKey: queryKeys.incident(id) }),
    client.invalidateQueries({ queryKey: queryKeys.log(id) }),
  ]);
  if (frames.some(({ event }) => approvalEvents.has(event)))
    refreshes.push(client.invalidateQueries({ queryKey: queryKeys.approvals }));
  // A page derives from these whether its alerts are silenced, and what an approval would do.
  if (frames.some(({ event }) => event.startsWith('silence_') || event === 'setting_changed'))
    refreshes.push(
      ...[queryKeys.allIncidents, queryKeys.approvals].map((queryKey) => client.invalidateQueries({ queryKey })),
    );
  if (frames.some(({ event }) => featureEvents.has(event)))
    refreshes.push(client.invalidateQueries({ queryKey: queryKeys.features }));
  if (frames.some(({ event }) => event.startsWith('runbook_')))
    refreshes.push(client.invalidateQueries({ queryKey: queryKeys.runbooks }));
  if (frames.some(({ event }) => event.startsWith('note_')))
    refreshes.push(
      ...[queryKeys.notes, queryKeys.approvals, ['incident']].map((queryKey) => client.invalidateQueries({ queryKey })),
    );
  if (frames.some(({ event }) => event.startsWith('temporary_change_')))
    refreshes.push(client.invalidateQueries({ queryKey: queryKeys.temporaryChanges }));
  if (frames.some(({ event, subject }) => event === 'setting_changed' && subject === 'kill-switch'))
    refreshes.push(client.invalidateQueries({ queryKey: queryKeys.killSwitch }));
  if (client.getQueryData(queryKeys.incidents) !== undefined)
    refreshes.push(
      ...(incidents.length > maxIndividualFetches
        ? [refreshFirstPage(client)]
        : incidents.map((id) => refreshIncident(client, id).catch(() => undefined))),
    );
  await Promise.allSettled(refreshes);
}

/** Refreshes the newest incidents and active queries, because events may have been missed while disconnected. */
export async function refreshAfterReconnect(client: QueryClient): Promise<void> {
  await Promise.allSettled([
    client.getQueryData(queryKeys.incidents) === undefined ? undefined : refreshFirstPage(client),
    client.invalidateQueries({
      predicate: ({ queryKey }) =>
        ['incident', 'active-incidents', 'log', 'approvals', 'kill-switch', 'dead-letters', 'runbooks'].includes(
          String(queryKey[0]),
        ),
    }),
  ]);
}
