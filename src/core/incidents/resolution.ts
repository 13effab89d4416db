// Resolved alerts close an incident only if Mendgate's own reading agrees with them.
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { type Finding, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { AlertRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { describeObjection, formatFindingTitle } from '../../views/incidents/overview.ts';
import { listViolatedQueries } from '../diagnosis/alert-query/lapse.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Store } from '../platform/ports/storage.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildEntry, combine, type Origin, type Transition } from './transitions.ts';

/** After this long, the alerts are believed, so that a source that is gone for good keeps no incident open. */
const maxOpenSeconds = 6 * 3600;
/** The interval grows with the time since the alerts resolved, which makes about 45 checks at most. */
const interval = { share: 0.25, minSeconds: 30, maxSeconds: 600 };

/** Returns when the last of the alerts resolved. */
export const getResolutionTime = (alerts: readonly AlertRecord[], now: Instant): Instant =>
  alerts
    .map(({ resolvedAt = now }) => resolvedAt)
    .sort()
    .at(-1) ?? now;

/** Lists the findings that the rules can look for again. A probe's alert is Mendgate's own reading already. */
export const listRepeatableFindings = ({ diagnosis, needsNoAction, source }: Incident): Finding[] =>
  needsNoAction || source === 'probe'
    ? []
    : splitFindings(diagnosis?.findings).filter(({ origin }) => origin !== 'llm');

/** Whether an incident whose alerts have resolved must be read again before it closes. */
export const needsOwnReading = async (store: Store, incident: Incident, resolvedAt: Instant, now: Instant) =>
  secondsBetween(resolvedAt, now) < maxOpenSeconds &&
  (listRepeatableFindings(incident).length > 0 || (await listViolatedQueries(store, incident)).length > 0);

/** Builds the write that schedules the following check. Returns undefined if none is due now. */
export function claimResolutionCheck(stored: Stored<Incident>, resolvedAt: Instant, now: Instant) {
  const { resolution } = stored.value;
  const remaining = secondsBetween(now, resolution?.nextCheckAt ?? now);
  // More than the longest interval is left only if the clock has been set back.
  if (remaining > 0 && remaining <= interval.maxSeconds) return undefined;
  const seconds = Math.max(interval.minSeconds, interval.share * secondsBetween(resolvedAt, now));
  const nextCheckAt = addSeconds(now, Math.floor(Math.min(seconds, interval.maxSeconds)));
  return updateItem(schemas.incident, stored, { ...stored.value, resolution: { ...resolution, nextCheckAt } });
}

/** Says in a clause which of an incident's findings a later diagnosis still has, if any. */
export function describeRemainingFinding(incident: Incident, present: readonly Finding[]): string | undefined {
  const toKey = ({ cause, object }: Finding) => `${cause.id} ${toTargetKey(object)}`;
  const remaining = listRepeatableFindings(incident).find((finding) => present.map(toKey).includes(toKey(finding)));
  // A model may have explained the rule's finding in another way.
  const merged = incident.diagnosis?.findings.find(
    ({ mergedFrom }) => remaining && mergedFrom?.some((part) => toKey(part) === toKey(remaining)),
  );
  return remaining && `Mendgate still finds "${formatFindingTitle(merged ?? remaining)}"`;
}

/** Returns the reason for closing an incident whose alerts have resolved. */
export const getClosingReason = (objection: string | undefined): StatusReason => ({
  type: 'alerts_resolved',
  ...(objection !== undefined && { despite: { objection, seconds: maxOpenSeconds } }),
});

/** Records why an incident stays open. It keeps its `updatedAt`, because that is no progress. */
export function buildObjection(stored: Stored<Incident>, objection: string, origin: Origin): Transition {
  const { id, resolution } = stored.value;
  if (resolution === undefined || resolution.objection === objection) return combine();
  const entry = buildEntry(origin, 'closing_deferred', id, { message: describeObjection(objection) });
  return {
    writes: [updateItem(schemas.incident, stored, { ...stored.value, resolution: { ...resolution, objection } })],
    log: resolution.objection === undefined ? [entry] : [],
  };
}
