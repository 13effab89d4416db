import type { Command } from 'commander';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { IncidentResponse, ListResponse } from '../client/api-client.ts';
import { findIncident } from '../client/lookup.ts';
import { formatExamples } from '../options.ts';
import { formatIncident } from '../output/incident.ts';
import { colorize, printJson, printLine, printTable, statusStyle } from '../output/terminal.ts';
import { formatAge } from '../output/time.ts';
import { createSession } from '../session.ts';

/** Registers `incidents list` and `incidents show`. */
export function registerIncidentCommands(program: Command): void {
  const incidents = program
    .command('incidents')
    .description('List and inspect incidents')
    .addHelpText('after', formatExamples('incidents', 'incidents show 01KJM6Q8Z3T4'));
  incidents
    .command('list', { isDefault: true })
    .description('List incidents, newest first')
    .addHelpText('after', formatExamples('incidents list --limit 10'))
    .option('--limit <n>', 'Maximum number of incidents', '50')
    .action(async (options: { limit: string }, command: Command) => {
      const session = createSession(command);
      const page = await session
        .client()
        .get<ListResponse<Incident>>(`/api/v1/incidents?limit=${encodeURIComponent(options.limit)}`);
      if (session.format === 'json') return printJson(page);
      if (page.items.length === 0) return printLine('No incidents found.');
      const now = Date.now();
      printTable(
        ['INCIDENT', 'STATUS', 'AGE', 'CLUSTER/NAMESPACE', 'TITLE', 'REASON'],
        page.items.map((incident) => [
          incident.id.slice(0, 12),
          colorize(statusStyle[incident.status] ?? 'reset', incident.status),
          formatAge(incident.openedAt, now),
          `${incident.cluster}/${incident.namespace ?? '-'}`,
          incident.title,
          incident.reason,
        ]),
      );
    });

  incidents
    .command('show <id>')
    .description('Show an incident by ID or ID prefix')
    .addHelpText('after', formatExamples('incidents show 01KJM6Q8Z3T4'))
    .action(async (id: string, _options: object, command: Command) => {
      const session = createSession(command);
      const client = session.client();
      const match = await findIncident(client, id);
      const details = await client.get<IncidentResponse>(`/api/v1/incidents/${match.id}`);
      if (session.format === 'json') return printJson(details);
      printLine(formatIncident(details, session.commandPrefix));
    });
}
