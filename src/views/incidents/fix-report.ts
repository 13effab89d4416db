// "I fixed it another way": a user's claim to have fixed an incident without any of its plans.
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';

/** What the console and the CLI call the report. */
export const fixReportLabel = 'I fixed it another way';

/** The action of the plan that stands for a reported fix. It is not in the catalog, and can never be run. */
export const reportedFixActionId = 'fix.reported';

/** Whether a plan stands for a fix that a user has made another way. Its diff has the changes that were recorded. */
export const isReportedFix = ({ action }: Pick<Plan, 'action'>): boolean => action.id === reportedFixActionId;

/** Returns what a user said that they did, if the plan stands for a reported fix. It is untrusted. */
export const getFixNote = (plan: Plan): string | undefined => (isReportedFix(plan) ? plan.steps[0]?.title : undefined);

/** The cause under which a fix is remembered if its incident had no finding. */
export const undiagnosedCause = 'undiagnosed';

/** The longer an incident has been closed, the less its measurements say about one fix. */
const maxClosedSeconds = 3600;

/** Says in a clause why no fix can be reported for an incident. Returns undefined if one can. */
export function findFixReportObstacle(
  { incident, remediations }: { incident: Incident; remediations: readonly Remediation[] },
  now: Instant,
): string | undefined {
  const { status, closedAs, closedAt = now, alerts, diagnosis } = incident;
  if (incident.mergedInto !== undefined || incident.erasedAt !== undefined) return 'the incident was merged or erased';
  if (isHealthyAgain(status)) return 'a fix has already ended the incident';
  if (status === 'closed' && (closedAs === 'manual' || closedAs === 'false_positive'))
    return 'the incident was closed by a user or as a false positive';
  if (status === 'closed' && secondsBetween(closedAt, now) > maxClosedSeconds)
    return 'the incident closed more than an hour ago';
  if (alerts === 0 && !diagnosis?.findings.length) return 'the incident has no alert or finding to measure';
  const hasStarted = remediations.some((item) => item.status === 'running' || item.status === 'verifying');
  return hasStarted ? 'another fix is being applied or verified' : undefined;
}
