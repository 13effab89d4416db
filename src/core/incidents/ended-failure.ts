// A failure can end soon after its fix was called "Still failing". The incident then ends, whatever the next
// investigation has concluded. Only the watch of the fix can show that, because untrusted text can mislead a model.
import { addSeconds, compareByTime, type Instant } from '../../contracts/common/time.ts';
import { defaultAlertResolveSeconds } from '../../contracts/config/settings.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { hasLostRecovery } from '../../contracts/remediation/remediation.ts';
import {
  hasFixFailed,
  isVerdictWatched,
  listOtherFaults,
  type Verification,
} from '../../contracts/remediation/verification.ts';
import { listCourses } from '../execution/verification/course.ts';
import { listWatchedReaders } from '../execution/verification/measure.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { concludesNoAction } from './no-action.ts';
import {
  buildEnding,
  combine,
  type Ending,
  findFiringAlert,
  loadRemediations,
  type Origin,
  type Transition,
  withChanges,
} from './transitions.ts';

/** A watch checks once a minute, and needs a good minute from a source that may be late. */
const graceSeconds = 240;

const healthyEnding: Ending = {
  status: 'looks_healthy',
  reasons: [{ type: 'failure_ended' }],
};

/**
 * Returns what replaces the escalation of an investigation without a plan: the end of the incident if the failure has
 * ended since the investigation began, or a silent wait if it may be ending.
 */
export async function findEndingAfterFix(
  store: Store,
  incident: Incident,
  reasons: StatusReason[],
  now: Instant,
): Promise<Ending | undefined> {
  const fix = incident.dirty ? undefined : await loadLastFix(store, incident);
  if (fix === undefined || listOtherFaults(fix.verification).length > 0) return undefined;
  const { remediation, verification } = fix;
  const waitUntil = (waitEndsAt: Instant): Ending | undefined =>
    waitEndsAt > now ? { status: 'escalated', reasons, isSilent: true, waitEndsAt } : undefined;
  if (verification.reason === 'overturned') {
    // A user who reopens an incident overturns its recovery too.
    if (hasLostRecovery(remediation) || verification.checkedAt < (incident.investigation?.startedAt ?? ''))
      return undefined;
    return (await findFiringAlert(store, incident)) ? waitUntil(getAlertDeadline(verification)) : healthyEnding;
  }
  if (!hasFixFailed(verification) || !isVerdictWatched(verification)) return undefined;
  const key = keys.recoveryWatch(incident.tenant, incident.id, remediation.proposal);
  const watch = (await loadItem(store, schemas.verification, key))?.value;
  const mayBeEnding = concludesNoAction(incident) || (watch !== undefined && !isStillBad(watch));
  return mayBeEnding ? waitUntil(addSeconds(now, graceSeconds)) : undefined;
}

/** Loads the fix that ran last, with its verification. */
async function loadLastFix(store: Store, incident: Incident) {
  const fixes = [];
  for (const { value: remediation } of await loadRemediations(store, incident)) {
    const key = keys.verification(incident.tenant, incident.id, remediation.proposal);
    const verification = (await loadItem(store, schemas.verification, key))?.value;
    if (verification) fixes.push({ remediation, verification, at: verification.startedAt });
  }
  return fixes.sort(compareByTime).at(-1);
}

function isStillBad(watch: Verification): boolean {
  const readers = listWatchedReaders(watch);
  return listCourses(watch).some(
    ({ indicator, now }) => indicator.relation === 'affected' && readers.includes(indicator.reader) && now !== 'good',
  );
}

/** Returns the time by which an alert has resolved if a fix has ended its cause. */
const getAlertDeadline = ({ startedAt, rollout, settings }: Verification): Instant =>
  addSeconds(
    startedAt,
    Math.ceil(rollout.effectAt ?? 0) + (settings.alertResolveSeconds ?? defaultAlertResolveSeconds),
  );

/**
 * Updates an incident when the watch of its last fix shows that the failure has ended. If it waits for a user, it ends.
 * Otherwise, and while an alert fires, it is left to its alerts, which may close it again.
 */
export async function buildFailureEnd(
  store: Store,
  stored: Stored<Incident>,
  verification: Verification,
  origin: Origin,
): Promise<Transition> {
  const { status, dirty, waitEndsAt } = stored.value;
  if (hasEnded(status) || dirty || listOtherFaults(verification).length > 0) return combine();
  const changed = withChanges(stored, { recurredAt: undefined });
  if (status === 'escalated' && !(await findFiringAlert(store, stored.value)))
    return buildEnding(store, changed, healthyEnding, origin);
  const next = { ...changed.value, waitEndsAt: waitEndsAt && getAlertDeadline(verification) };
  return combine({ writes: [updateItem(schemas.incident, stored, next)] });
}
