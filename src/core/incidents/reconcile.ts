import { isMoreSevere } from '../../contracts/alerts/alert.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { WorkflowSettings } from '../../contracts/config/settings.ts';
import { type AlertRecord, getAlertState, type Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { isReleaseAlert } from '../../contracts/releases/release.ts';
import { isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';
import { hasFixFailed, type Verification } from '../../contracts/remediation/verification.ts';
import { deriveApprovalId, requireProposal } from '../approvals/requests.ts';
import { listRemainingChanges } from '../execution/run-steps.ts';
import { wasDisturbed } from '../execution/verification/controls.ts';
import { isRechecked } from '../execution/verification/schedule.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { reconciliationId } from '../platform/store/outbox.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { forgetEscalationReason } from './escalation.ts';
import { type FlapState, hasNewAlerts, isExpectedBack, isFlapping, judgeReturns } from './flapping.ts';
import { findOtherOutage } from './other-faults.ts';
import { prepareReplacement } from './pending-plans.ts';
import { claimReturnCheck } from './rediagnosis/schedule.ts';
import { claimResolutionCheck, getClosingReason, getResolutionTime, needsOwnReading } from './resolution.ts';
import { getGroupWaitSeconds, isExecuting, isFailedUndo, isLikelyToRefire } from './status.ts';
import {
  buildClosing,
  buildEnding,
  buildEntry,
  buildReinvestigation,
  combine,
  fromStep,
  loadRemediations,
  requireIncident,
  type Transition,
  withChanges,
} from './transitions.ts';
import { getSecondsToNotice } from './waits.ts';

/** Each further investigation waits this much longer after the last, so that a stream of alerts cannot cause a loop. */
const backoffStepSeconds = 30;
const maxBackoffSeconds = 300;
/** The pause after a request has expired. It doubles with each further investigation whose request expires. */
const unansweredPauseSeconds = { min: 8 * 3600, max: 7 * 86_400 };
/** After the incident that it waited for has ended, an incident has this long to be reported as recovered. */
const recoveryGraceSeconds = 900;
/** A disturbance that lasts this long after a fix is a problem of its own, so its alerts are investigated. */
const disturbanceGraceSeconds = 900;
/** More reports of flapping than this no longer lengthen the pause between them. */
const maxReports = 5;

interface State extends FlapState {
  /** A fix began to change its target and was neither completed nor rolled back. */
  hasUnfinishedFix: boolean;
  /** A user's request has left the incident to them, so resolved alerts do not close it. */
  isHandedOver: boolean;
  /** How long Mendgate may need to learn that a user has run a suggested plan. Zero if there is none. */
  noticeSeconds: number;
  /** Of the fixes that have run in this investigation. */
  verifications: Verification[];
  workflow: WorkflowSettings;
}

/** `later` keeps the outbox row, so that the sweep decides again every minute. So does `hold`, for a flapping alert. */
type NextStep = 'none' | 'later' | 'hold' | 'close' | 'investigate' | 'replace_plans' | 'expire_review';

type ReconcilePorts = Pick<Ports, 'store' | 'settings' | 'clock'>;
type Scope = { tenant: string; incident: string };

/**
 * Brings an incident's status in line with its alerts. It reads only stored state, so the order of events is irrelevant.
 * The target is read by a job, because the function that delivers the outbox has no access to it.
 */
export async function reconcileIncident(
  ports: ReconcilePorts & Pick<Ports, 'checkJobs'>,
  { tenant, incident }: Scope,
): Promise<NextStep> {
  const { next, checkSince } = await reconcile(ports, { tenant, incident });
  if (checkSince) await ports.checkJobs.send(JSON.stringify({ tenant, incidents: [incident], since: checkSince }));
  return next;
}

/** Closes an incident after Mendgate's own reading has agreed with its resolved alerts, unless one has fired since. */
export async function confirmResolution(ports: ReconcilePorts, { tenant, id, alertRevision = 0 }: Incident) {
  await reconcile(ports, { tenant, incident: id }, alertRevision);
}

async function reconcile(ports: ReconcilePorts, scope: Scope, confirmedRevision?: number) {
  const { store } = ports;
  return commit<{ next: NextStep; checkSince?: Instant }>(store, scope, async () => {
    // Read these before the alerts: a concurrent change to an alert writes one of them and fails this transaction.
    const row = await loadItem(store, schemas.outbox, keys.outbox(scope.tenant, scope.incident, reconciliationId));
    if (row === undefined) return { output: { next: 'none' } };
    const current = await requireIncident(store, scope);
    const state = await loadState(ports, current.value);
    const next = decide(state);
    const { now, incident } = state;
    const resolvedAt = getResolutionTime(state.alerts, now);
    const isConfirmed = confirmedRevision === (incident.alertRevision ?? 0);
    if (
      next === 'close' &&
      !isConfirmed &&
      !wasBrief(state) &&
      (await needsOwnReading(store, incident, resolvedAt, now))
    ) {
      const claim = claimResolutionCheck(current, resolvedAt, now);
      return { output: { next: 'later', ...(claim && { checkSince: resolvedAt }) }, writes: claim ? [claim] : [] };
    }
    const { flapping, refiredAt, log } = updateFlapping(state, next);
    const stored = withChanges(current, { resolution: undefined, flapping, refiredAt });
    const isIdle = next === 'none' || next === 'later' || next === 'hold';
    const wait = isIdle ? await reviewWait(store, stored, now) : undefined;
    const objection = isConfirmed ? undefined : incident.resolution?.objection;
    const change = combine({ log }, wait ?? (await apply(store, stored, next, state, objection)));
    // Nothing checks an objection any more, so it must not stay on the incident.
    if ((incident.resolution || flapping !== incident.flapping) && change.writes.length === 0)
      change.writes.push(updateItem(schemas.incident, stored, stored.value));
    const check = next === 'hold' ? await claimReturnCheck(store, incident, state.alerts, now) : undefined;
    if (check) return { output: { next, checkSince: now }, ...combine(change, { writes: [check] }) };
    if (wait !== undefined || next === 'later' || next === 'hold') return { output: { next: 'later' }, ...change };
    return { output: { next }, ...combine({ writes: [deleteItem(row)] }, change) };
  });
}

/** Returns the incident's fields about flapping as they should be now, and the audit entry for its start. */
function updateFlapping(
  state: State,
  next: NextStep,
): Pick<Incident, 'flapping' | 'refiredAt'> & Pick<Transition, 'log'> {
  const { id, status, flapping, refiredAt } = state.incident;
  const isOpen = next === 'investigate' || (next !== 'close' && !hasEnded(status));
  if (!isOpen || !isFlapping(state)) return { log: [] };
  const message = 'an alert keeps resolving and firing again, so the incident stays open and reports only what is new';
  const entry = buildEntry(fromStep('deliver-outbox', state.now), 'flapping_detected', id, { message });
  return { flapping: true, refiredAt, log: flapping ? [] : [entry] };
}

/**
 * Ends the wait for another incident when its time is over, which is soon after that incident has ended.
 *
 * @returns Undefined if the incident does not wait.
 */
async function reviewWait(store: Store, stored: Stored<Incident>, now: Instant): Promise<Transition | undefined> {
  const { status, reasons, waitEndsAt } = stored.value;
  if (status !== 'escalated' || waitEndsAt === undefined) return undefined;
  // While the other incident lasts, it is the one that notifies users.
  const isSilent = (await findOtherOutage(store, stored.value)) !== undefined;
  if (waitEndsAt <= now)
    return buildEnding(store, stored, { status, reasons, isSilent }, fromStep('deliver-outbox', now));
  const sooner = addSeconds(now, recoveryGraceSeconds);
  if (isSilent || waitEndsAt <= sooner) return combine();
  return combine({ writes: [updateItem(schemas.incident, stored, { ...stored.value, waitEndsAt: sooner })] });
}

/**
 * Whether an alert fires while the incident is escalated or only waits for approval. False while a fix is incomplete or
 * is still being checked, because another investigation would hide that.
 */
export async function isWaitingForUser(ports: ReconcilePorts, incident: Incident): Promise<boolean> {
  if (!['escalated', 'waiting'].includes(incident.status) || incident.review !== undefined) return false;
  const state = await loadState(ports, incident);
  return (
    ['none', 'hold'].includes(decide(state)) &&
    state.alerts.some((alert) => getAlertState(alert) === 'firing') &&
    state.remediations.every(({ status }) => status === 'waiting' || status === 'ended') &&
    !state.hasUnfinishedFix &&
    !state.verifications.some((item) => isRechecked(item, state.now))
  );
}

async function loadState({ store, settings, clock }: ReconcilePorts, incident: Incident): Promise<State> {
  const partition = incidentPartition(incident.tenant, incident.id);
  const remediations = (await loadRemediations(store, incident)).map(({ value }) => value);
  const verifications =
    remediations.length === 0 ? [] : await loadItems(store, schemas.verification, partition, prefixes.verification);
  const since = incident.investigation?.startedAt ?? incident.openedAt;
  return {
    incident,
    alerts: (await loadItems(store, schemas.alert, partition, prefixes.alert)).map(({ value }) => value),
    remediations,
    hasUnfinishedFix: await hasUnfinishedFix(store, remediations),
    isHandedOver: await isHandedOver(
      store,
      remediations.filter(({ id }) => incident.remediations.includes(id)),
    ),
    noticeSeconds: await loadNoticeSeconds(store, remediations, clock.now()),
    verifications: verifications.map(({ value }) => value).filter(({ startedAt }) => startedAt >= since),
    flapping: (await settings.read(incident.tenant, 'suppression')).value.flapping,
    workflow: (await settings.read(incident.tenant, 'workflow')).value,
    now: clock.now(),
  };
}

async function loadNoticeSeconds(store: Store, remediations: readonly Remediation[], now: Instant): Promise<number> {
  let seconds = 0;
  for (const remediation of remediations.filter(({ status }) => status === 'waiting')) {
    const { tenant, incident, proposal } = remediation;
    const key = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal));
    const request = (await loadItem(store, anyRequest, key))?.value;
    if (request?.kind !== 'user_steps') continue;
    seconds = Math.max(
      seconds,
      getSecondsToNotice((await requireProposal(store, request)).value.plan, remediation, now),
    );
  }
  return seconds;
}

async function hasUnfinishedFix(store: Store, remediations: readonly Remediation[]): Promise<boolean> {
  for (const { tenant, incident, proposal, outcome } of remediations) {
    if (['pending', 'recovered', 'looks_healthy', 'recurred', 'unverified', 'kept', 'undone'].includes(outcome))
      continue;
    const stored = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal));
    if (stored && (await listRemainingChanges(store, stored.value)).length > 0) return true;
  }
  return false;
}

/** Whether an undo has failed, or an approver has kept a fix without its checks. */
async function isHandedOver(store: Store, current: readonly Remediation[]): Promise<boolean> {
  for (const { tenant, incident, proposal } of current.filter(({ outcome }) => outcome === 'unverified')) {
    const stored = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal));
    if (stored?.value.stopRequest) return true;
  }
  return current.some(isFailedUndo);
}

function decide(state: State): NextStep {
  const { incident, alerts, now } = state;
  // The end of a remediation queues another reconciliation.
  if (alerts.length === 0 || state.remediations.some(isExecuting)) return 'none';
  // An undo is wanted whether or not the alerts have resolved.
  if (state.remediations.some(({ source, status }) => source.type === 'undo' && status !== 'ended')) return 'none';
  if (alerts.every(({ resolvedAt }) => resolvedAt !== undefined)) return decideResolved(state);
  if (incident.status === 'waiting' && incident.review?.expiresAt !== undefined)
    return incident.review.expiresAt > now ? 'later' : 'expire_review';
  if (incident.status === 'waiting' && hasAnotherWorseRelease(state)) return 'replace_plans';
  // A running investigation picks up new alerts itself, and a pending plan is revalidated before it runs.
  const { status, closedAs, closedAt = now, dirty } = incident;
  if (needsGroupInvestigation(incident)) return 'investigate';
  const hasReturned = alerts.some(({ returns }) => (returns?.at(-1)?.at ?? '') > closedAt);
  const isIdle = status === 'escalated' || isHealthyAgain(status) || closedAs !== undefined || hasReturned;
  if (!dirty || !isIdle) return 'none';
  const returns = judgeReturns(state);
  if (returns === 'hold') return 'hold';
  if (returns === undefined && isPaused(state)) return 'none';
  return awaitsDisturbedFix(state) ? 'later' : 'investigate';
}

/** Whether a resource has had another faulty release since the investigation. The revert of the first no longer fits then. */
function hasAnotherWorseRelease({ incident, alerts }: State): boolean {
  const since = incident.investigation?.startedAt ?? incident.openedAt;
  const released = alerts.filter(({ alert }) => isReleaseAlert(alert));
  return [...Map.groupBy(released, ({ alert }) => alert.title).values()].some(
    (same) => same.length > 1 && same.some(({ receivedAt }) => receivedAt > since),
  );
}

/** Whether an investigation has ended without a plan, and has missed only alerts of the group wait. */
function needsGroupInvestigation(incident: Incident): boolean {
  const { status, investigation, remediations, dirty, hasGroupedAlerts, lastAlertAt = '', groupWaitEndsAt } = incident;
  if (status !== 'escalated' || investigation?.isForGroup || remediations.length > 0) return false;
  return (dirty || hasGroupedAlerts === true) && groupWaitEndsAt !== undefined && lastAlertAt < groupWaitEndsAt;
}

/** Whether all alerts have resolved within the group wait, and no fix has run. They are then believed at once. */
const wasBrief = ({ incident: { groupWaitEndsAt = '' }, alerts, remediations, now }: State): boolean =>
  remediations.every(({ outcome }) => ['pending', 'refused', 'rejected', 'withdrawn'].includes(outcome)) &&
  getResolutionTime(alerts, now) < groupWaitEndsAt;

/**
 * Whether a fix is being measured through a disturbance, which raises alerts too, or through an outage of a source while
 * no alert is new to it. An investigation would end the measuring, so that a right fix would never be reported as recovered.
 */
function awaitsDisturbedFix({ verifications, alerts, now }: State): boolean {
  const awaitsSource = ({ verdict, reason, startedAt }: Verification) =>
    (reason === 'unreadable' || verdict === 'pending' || reason === 'confirming') &&
    alerts.every(({ receivedAt }) => receivedAt <= startedAt);
  return verifications
    .filter((item) => isRechecked(item, now) && secondsBetween(item.startedAt, now) < disturbanceGraceSeconds)
    .some((item) => wasDisturbed(item) || awaitsSource(item));
}

/**
 * Whether it is too soon to ask again for a plan that nobody answered. Each request sends several emails, and many
 * sources repeat an alert every few hours. The first repeat after the pause starts the next investigation.
 */
function isPaused({ incident, remediations, now }: State): boolean {
  const { status, notified, triage, restartedAt = '' } = incident;
  const expired = remediations.filter(({ outcome, openedAt }) => outcome === 'expired' && openedAt >= restartedAt);
  const last = expired.find(({ id }) => incident.remediations.includes(id));
  // An alert that had stopped clears the topic of the last notification.
  const isRepeat = notified?.topic && !hasNewAlerts(incident) && !isMoreSevere(triage?.severity, notified.severity);
  if (status !== 'escalated' || !isRepeat || last?.endedAt === undefined) return false;
  const investigations = new Set(expired.map(({ openedAt }) => openedAt)).size;
  const { min, max } = unansweredPauseSeconds;
  return secondsBetween(last.endedAt, now) < Math.min(min * 2 ** (investigations - 1), max);
}

function decideResolved(state: State): NextStep {
  const { incident, alerts, verifications, flapping, now } = state;
  if (hasEnded(incident.status) || state.hasUnfinishedFix || state.isHandedOver) return 'none';
  if (alerts.every(({ resolvedAt = now }) => resolvedAt <= (incident.recurredAt ?? ''))) return 'none';
  if (wasBrief(state)) return 'close';
  // An alert also resolves when its pod is replaced or its metric disappears.
  if (verifications.some((item) => isRechecked(item, now))) return 'later';
  if (verifications.some((item) => hasOutlastedAlerts(item, alerts))) return 'none';
  const mayHaveRun = ({ resolvedAt = now }: AlertRecord) => secondsBetween(resolvedAt, now) < state.noticeSeconds;
  if (state.noticeSeconds > 0 && alerts.some(mayHaveRun)) return 'later';
  if (alerts.some((alert) => isExpectedBack(alert, state))) return 'later';
  const isQuiet = alerts.every(({ resolvedAt = now }) => secondsBetween(resolvedAt, now) >= flapping.quietSeconds);
  return !isQuiet && alerts.every(({ resolvedAt = now }) => isLikelyToRefire(incident, resolvedAt)) ? 'later' : 'close';
}

/** Whether a fix failed because of symptoms that persisted after the alerts had resolved. */
const hasOutlastedAlerts = (verification: Verification, alerts: readonly AlertRecord[]): boolean =>
  hasFixFailed(verification) &&
  verification.rollout.is === 'complete' &&
  alerts.every(({ resolvedAt = '' }) => resolvedAt <= verification.checkedAt);

const getInvestigationAge = ({ incident, now }: State): number =>
  secondsBetween(incident.investigation?.startedAt ?? incident.openedAt, now);

async function apply(
  store: Store,
  stored: Stored<Incident>,
  verdict: NextStep,
  state: State,
  objection: string | undefined,
): Promise<Transition> {
  const origin = fromStep('deliver-outbox', state.now);
  switch (verdict) {
    case 'none':
    case 'later':
    case 'hold':
      return combine();
    case 'close':
      return buildClosing(store, stored, { reasons: [getClosingReason(objection)], closedAs: 'resolved' }, origin);
    case 'expire_review':
      return buildEnding(store, stored, { status: 'escalated', reasons: [{ type: 'review_expired' }] }, origin);
    case 'replace_plans':
      return (
        (await prepareReplacement(store, stored, { reason: 'another release has failed' }, origin)).restart ?? combine()
      );
    case 'investigate':
      return investigateAgain(store, stored, state);
  }
}

const returnReasons = {
  stayed: 'a flapping alert has kept firing for longer than usual',
  due: 'an alert is still flapping',
};

async function investigateAgain(store: Store, stored: Stored<Incident>, state: State): Promise<Transition> {
  const { incident, workflow, now } = state;
  const origin = fromStep('deliver-outbox', now);
  if (needsGroupInvestigation(incident)) {
    const waitSeconds = getGroupWaitSeconds(incident, now);
    return buildReinvestigation(
      store,
      stored,
      { reason: 'more alerts arrived', waitSeconds, isForGroup: true },
      origin,
    );
  }
  const { flapping, refiredAt = [] } = stored.value;
  const returns = judgeReturns(state);
  const backoff = Math.min((incident.investigation?.number ?? 0) * backoffStepSeconds, maxBackoffSeconds);
  const groupWaitSeconds = getGroupWaitSeconds(incident, now) || workflow.groupWaitSeconds;
  const waitSeconds = Math.max(groupWaitSeconds, Math.ceil(backoff - Math.max(0, getInvestigationAge(state))));
  const changed = withChanges(stored, {
    // A correction was made for the earlier alerts. It must not hide or downgrade a new outage.
    correction: undefined,
    // A flapping incident is investigated only for a reason that its users must hear of.
    ...(flapping && (returns !== undefined || hasNewAlerts(incident)) && forgetEscalationReason(incident)),
    ...(returns === 'due' && { refiredAt: [...refiredAt, now].slice(-maxReports) }),
    ...(secondsBetween(incident.closedAt ?? now, now) >= workflow.correlationWindowSeconds && { restartedAt: now }),
  });
  const usual = hasNewAlerts(incident) ? 'a new alert arrived' : 'an alert fired again';
  const reason = returns === 'stayed' || returns === 'due' ? returnReasons[returns] : usual;
  return buildReinvestigation(store, changed, { reason, waitSeconds }, origin);
}
