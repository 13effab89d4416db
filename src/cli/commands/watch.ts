import { type AuditEntry, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isSettled } from '../../contracts/incidents/lifecycle.ts';
import { shortenIncidentId } from '../../views/incidents/overview.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createLogReader, fetchLogPage, type LogReader } from '../client/log-reader.ts';
import { findIncident } from '../client/lookup.ts';
import { type IncidentChanges, type WatchOptions, watchServer } from '../client/watcher.ts';
import { defineCommand } from '../define-command.ts';
import { formatEnding } from '../output/incident.ts';
import { createStreamFormatter } from '../output/log-entry.ts';
import { colorize, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** How long to wait for the server to close the connection after Ctrl+C. */
const shutdownTimeoutMs = 1_000;

/** The `watch` command. */
export const watchCommand = defineCommand({
  usage: 'watch [id]',
  description:
    'Stream events for one incident until it ends, or for all incidents until Ctrl+C ' +
    '(JSON Lines with --format json)',
  examples: ['incidents watch', 'incidents watch 01KJM6Q8Z3T4 --format json'],
  async run({ args: { id }, ...session }) {
    const incident = id === undefined ? undefined : await findIncident(session.client, id);
    const sync = incident === undefined ? createGlobalSync(session) : createIncidentSync(session, incident.id);
    await runUntilInterrupted((signal) =>
      watchServer({ client: session.client, signal, sync, onDisconnect: reportDisconnect }),
    );
  },
});

const reportDisconnect = (reason: string): void => printStderr(`${reason}; retrying`);

/** Runs `work` and treats SIGINT as a normal exit. */
async function runUntilInterrupted(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const controller = new AbortController();
  const onInterrupt = (): void => {
    controller.abort();
    setTimeout(() => process.exit(), shutdownTimeoutMs).unref();
  };
  process.once('SIGINT', onInterrupt);
  try {
    await work(controller.signal);
  } finally {
    process.off('SIGINT', onInterrupt);
  }
}

function createIncidentSync(session: Session, id: string): WatchOptions['sync'] {
  const stream = createStreamFormatter();
  const log = createLogReader((entry) =>
    printLine(session.format === 'json' ? JSON.stringify(entry) : stream.format(entry)),
  );
  return async (client, changes) => {
    if (changes !== undefined && !changes.has(id)) return false;
    // Read the status first, so that the log of a finished incident includes its final entries.
    const details = await client.call('get-incident', { params: { incident: id } });
    await log.readNew(client, id);
    const hasEnded = isSettled(details.incident.status);
    if (hasEnded && session.format !== 'json')
      printLine(`\n${formatEnding(details, session.commandPrefix, stream.getVerdict(id))}`);
    return hasEnded;
  };
}

function createGlobalSync({ format }: Session): WatchOptions['sync'] {
  const stream = createStreamFormatter();
  const printEntry = (entry: AuditEntry): void =>
    printLine(
      format === 'json'
        ? JSON.stringify(entry)
        : `${colorize('gray', shortenIncidentId(entry.incident))}  ${stream.format(entry)}`,
    );
  const log = createLogReader(printEntry);
  /** Finished incidents, whose logs are not polled. */
  let finished: Set<string> | undefined;
  return async (client, changes) => {
    finished ??= await initializePositions(client, log);
    if (changes !== undefined) await readChangedLogs(client, log, changes, finished);
    else await readAllLogs(client, log, finished);
    return false;
  };
}

const listIncidents = async (client: ApiClient): Promise<Incident[]> =>
  (await client.call('list-incidents', { query: { limit: 200 } })).items;

/**
 * Skips existing log entries, except those of the newest incident, which provide context.
 *
 * @returns The IDs of incidents that have already finished.
 */
async function initializePositions(client: ApiClient, log: LogReader): Promise<Set<string>> {
  const [newest, ...others] = await listIncidents(client);
  const running = others.filter(({ status }) => !isSettled(status)).map(({ id }) => id);
  for (const id of [...running, tenantLogId]) log.skipTo(id, (await fetchLogPage(client, id, 0, 1)).seq);
  return new Set(
    [newest, ...others]
      .filter((incident) => incident !== undefined && isSettled(incident.status))
      .map((incident) => incident?.id ?? ''),
  );
}

async function readAllLogs(client: ApiClient, log: LogReader, finished: Set<string>): Promise<void> {
  for (const { id, status } of await listIncidents(client)) {
    if (finished.has(id)) continue;
    await log.readNew(client, id);
    if (isSettled(status)) finished.add(id);
  }
  await log.readNew(client, tenantLogId);
}

async function readChangedLogs(
  client: ApiClient,
  log: LogReader,
  changes: NonNullable<IncidentChanges>,
  finished: ReadonlySet<string>,
): Promise<void> {
  for (const [id, { seq }] of changes) {
    // A finished incident has new activity. Start reading at this event.
    if (finished.has(id) && !log.hasPosition(id)) log.skipTo(id, seq - 1);
    await log.readNew(client, id);
  }
}
