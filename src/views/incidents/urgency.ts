import { Severity } from '../../contracts/alerts/alert.ts';
import type { StatusFields } from '../../contracts/incidents/lifecycle.ts';
import { getStatusName } from './lifecycle.ts';

/** Returns 0 for the highest severity. An incident that has not been triaged comes last. */
export const rankSeverity = (severity: Severity | undefined): number =>
  severity === undefined ? Severity.options.length : Severity.options.toReversed().indexOf(severity);

/** An incident that only waits for another incident needs nobody. */
const waitsForUser = (incident: StatusFields): boolean =>
  incident.status === 'waiting' || getStatusName(incident) === 'escalated';

/**
 * Returns a key that sorts the most urgent incident first: those that wait for a user, those that Mendgate is working
 * on, and then those that need no action. Within each, the most severe comes first, and then the oldest, because IDs
 * sort by time. It does not apply to incidents that have ended.
 */
export function getUrgencyKey(incident: StatusFields & { id: string }, severity: Severity | undefined): string {
  const need = waitsForUser(incident) ? 0 : getStatusName(incident) === 'no_action' ? 2 : 1;
  return `${need}${rankSeverity(severity)}${incident.id}`;
}
