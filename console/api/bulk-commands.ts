import { useMutation, useMutationState, useQueryClient } from '@tanstack/react-query';
import { useMemo } from 'react';
import type { IncidentCommand } from '../../src/contracts/api/lifecycle.ts';
import type { IncidentRow } from '../view-models/incident-rows.ts';
import { api } from './client.ts';
import { cacheIncident } from './incident-list.ts';

interface RowCommand {
  id: string;
  body: IncidentCommand;
  /** Returns the row as it will be if the command succeeds. */
  predict(row: IncidentRow): IncidentRow;
}
type Rows = ReadonlyMap<string, IncidentRow>;

const mutationKey = ['row-command'];
let lastRequest: Promise<unknown> = Promise.resolve();

/** Sends commands one at a time. A React Query `scope` would do so too, but it pauses while the tab is hidden. */
function sendInOrder({ id, body }: RowCommand) {
  const request = lastRequest.then(() => api.call('run-incident-command', { params: { incident: id }, body }));
  lastRequest = request.catch(() => undefined);
  return request;
}

/** Returns a function that queues a command. A failure does not stop later commands. */
export function useRowCommand(onError: (error: Error, command: RowCommand) => void): (command: RowCommand) => void {
  const client = useQueryClient();
  return useMutation({
    mutationKey,
    mutationFn: sendInOrder,
    onSuccess: (incident) => cacheIncident(client, incident),
    onError,
  }).mutate;
}

/** Applies unanswered commands to the rows. The cache is not changed, so a row reverts when its command fails. */
export function useOptimisticRows(rows: Rows): Rows {
  const commands = useMutationState({
    filters: { mutationKey, status: 'pending' },
    select: ({ state }) => state.variables as RowCommand,
  });
  return useMemo(() => {
    if (commands.length === 0) return rows;
    const predicted = new Map(rows);
    for (const { id, predict } of commands) {
      const row = predicted.get(id);
      if (row) predicted.set(id, predict(row));
    }
    return predicted;
  }, [rows, commands]);
}
