import type { Database } from '../../../src/adapters/store/sqlite/database.ts';
import { type IncidentStatus, transitions } from '../../../src/contracts/incidents/lifecycle.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';

/**
 * Records every change of an incident's status. A trigger sees all committed writes, whichever code makes them.
 *
 * @returns A function that lists the changes so far that the table of transitions does not allow, as `open -> recovered`.
 */
export function watchTransitions(database: Database): () => string[] {
  database.run('CREATE TEMP TABLE status_changes (source TEXT, target TEXT)');
  // The store replaces a record to update it, so the earlier one is still there before the insert.
  database.run(`CREATE TEMP TRIGGER incident_written BEFORE INSERT ON records
    WHEN new.type = '${schemas.incident.type}' BEGIN
      INSERT INTO status_changes VALUES (
        coalesce((SELECT body ->> 'status' FROM records WHERE pk = new.pk AND sk = new.sk), 'new'),
        new.body ->> 'status'
      );
    END`);
  return () =>
    database
      .all<{ source: IncidentStatus | 'new'; target: IncidentStatus }>(
        'SELECT DISTINCT source, target FROM status_changes WHERE source != target',
      )
      .filter(({ source, target }) => !transitions[source].includes(target))
      .map(({ source, target }) => `${source} -> ${target}`);
}
