// Runs the readers before a fix or a release and at each check after it, and has their measurements assessed.

import { undoActionId } from '../../../contracts/changes/revert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { addSeconds, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Indicator, Verification } from '../../../contracts/remediation/verification.ts';
import { assess } from './assess.ts';
import { type CheckContext, loadAlerts, type SubjectContext } from './context.ts';
import { lingeringSeconds } from './controls.ts';
import { listCourses } from './course.ts';
import { readAlertQueries } from './readers/alert-queries.ts';
import { readAlerts } from './readers/alerts.ts';
import { readAwsSignals } from './readers/aws/signals.ts';
import { readAwsTargets } from './readers/aws/targets.ts';
import { readCounts } from './readers/counts.ts';
import { readExternalChecks } from './readers/external-checks.ts';
import { readJobs } from './readers/kubernetes/jobs.ts';
import { readNodes } from './readers/kubernetes/nodes.ts';
import { capturePlanBaseline, changesCluster, readKubernetesTargets } from './readers/kubernetes/targets.ts';
import { readLogs } from './readers/logs/logs.ts';
import { readMetrics } from './readers/metrics.ts';
import { findOtherFixes, type OtherOutageFinder, readOtherFaults } from './readers/other-faults.ts';
import { readOwnRequests } from './readers/own-requests.ts';
import { readConfiguredProbes, readPlanProbes } from './readers/probes.ts';
import { readDependencies, readReleased } from './readers/released.ts';
import { readReleases } from './readers/releases.ts';
import { describeError, type FixRound, isFixRound, markUnknown, type Reader, type Round } from './readers/round.ts';
import { readRunbookChecks } from './readers/runbook.ts';
import { combineStates, type TargetReader, type TargetReading } from './readers/target-state.ts';
import { readUsage } from './readers/usage.ts';
import { selectWorkloads } from './readers/workloads.ts';
import { limitSize } from './record-size.ts';
import { advanceRollout } from './rollout.ts';
import { getCheckInterval, getWakeInterval, getWatchInterval, getWatchSeconds } from './schedule.ts';
import { listSettled, updateSettled } from './settled.ts';
import { isBad, roundTime, selectBefore, selectSince } from './timeline.ts';

/**
 * Limits a reader to fixes. It needs a plan or alerts, or it lags too much, or it is active and sends requests or commands.
 * The annotation keeps the readers out of the executor's bundle.
 *
 * @__NO_SIDE_EFFECTS__
 */
function ofFix(read: (round: FixRound) => Promise<Indicator[]>): Reader {
  return async (round) => (isFixRound(round) ? read(round) : []);
}

/** @__NO_SIDE_EFFECTS__ */
function ofPlan(read: (round: FixRound) => ReturnType<TargetReader>): TargetReader {
  return async (round) => (isFixRound(round) ? read(round) : undefined);
}

/** These measure what is changed, and so tell when the change has taken effect. */
const targetReaders: Record<string, TargetReader> = {
  'Kubernetes objects': ofPlan(readKubernetesTargets),
  'AWS resources': ofPlan(readAwsTargets),
  'plan probes': ofPlan(readPlanProbes),
  "runbook's checks": ofPlan(readRunbookChecks),
  release: readReleased,
};
/** These measure the watched workloads. */
const workloadReaders: Record<string, Reader> = {
  'request counts': (round) => readCounts(round, 'affected'),
  "callers' request counts": async (round) => (round.subject.release ? readCounts(round, 'neighbor') : []),
  logs: (round) => readLogs(round, 'affected', 'neighbor'),
  metrics: ofFix(readMetrics),
};
/** These measure the symptoms. Each sees what those before it have measured. */
const symptomReaders: Record<string, Reader> = {
  Jobs: ofFix(readJobs),
  'alert queries': ofFix(readAlertQueries),
  alerts: ofFix(readAlerts),
  ...workloadReaders,
  'external checks': ofFix(readExternalChecks),
  usage: ofFix(readUsage),
  'AWS metrics': readAwsSignals,
  'requests of Mendgate': ofFix(readOwnRequests),
  probes: ofFix(readConfiguredProbes),
};
/** These matter only while something fails. Their sources have a history, so they are not read otherwise. */
const controlReaders: Record<string, Reader> = {
  'control request counts': (round) => readCounts(round, 'control'),
  'control logs': (round) => readLogs(round, 'control'),
  nodes: readNodes,
  dependencies: readDependencies,
};

/** An alert reopens its incident by itself. A watch runs no commands, and sends no requests that Mendgate has chosen. */
const unwatchedReaders = ['alerts', "runbook's checks", 'requests of Mendgate'];
const probeReaders = ['plan probes', 'probes'];

/** Covers the time that a check itself takes. That of a release also waits for the next run of the change recorder. */
const toleratedDelaySeconds = { fix: 15, release: 120 };

/** Returns a verification that has measured nothing yet. */
export const createVerification = (settings: RecoverySettings, startedAt: Instant): Verification => ({
  indicators: [],
  rollout: { is: 'running', waitedSeconds: 0 },
  elapsedSeconds: 0,
  settings,
  phase: 'verifying',
  verdict: 'pending',
  message: 'not checked yet',
  baseline: null,
  workloads: [],
  startedAt,
  checkedAt: startedAt,
  checks: 0,
});

/**
 * Measures the state just before a plan runs or, from the sources' history, that before a release. A source that fails is
 * recorded as unknown, and read again later.
 *
 * @throws MendgateError if the Kubernetes objects that the plan changes cannot be read. The plan must not run then.
 */
export async function startVerification(
  context: SubjectContext,
  incident: Incident | undefined,
  settings: RecoverySettings,
): Promise<Verification> {
  const { subject, now } = context;
  const { plan, release } = subject;
  const empty: Verification = {
    ...createVerification(settings, now),
    ...(plan?.verification.type === 'kubernetes' && plan.verification.hasBacklog && { hasBacklog: true }),
    ...(plan?.action.id === undoActionId && { isRollback: true }),
    ...(release && { isRelease: true, startedAt: release.startedAt }),
  };
  if (!isMeasurable(context)) return empty;
  const round: Round = { ...(await openRound(context, incident, empty)), isBeforeFix: true };
  if (isFixRound(round)) round.baseline = await capturePlanBaseline(round);
  await updateWorkloads(round);
  await readTargets(round);
  await runReaders(round, symptomReaders);
  const { baseline, workloads, indicators } = round;
  return { ...empty, baseline, workloads, releases: await readReleases(round), indicators: limitSize(indicators) };
}

/** Measures again after a plan has run or a release was made, and returns the verification with its new verdict. */
export async function checkRecovery(
  context: SubjectContext,
  incident: Incident | undefined,
  previous: Verification,
  settings: RecoverySettings,
  findOtherOutage?: OtherOutageFinder,
): Promise<Verification> {
  const { now, subject } = context;
  const round = await openRound(context, incident, { ...previous, settings });
  const { otherFix, isOwn = round.isOwn, otherFault } = isFixRound(round) ? await findOtherFixes(round) : {};
  round.isOwn = isOwn;
  const targets = isMeasurable(context) ? await readTargets(round) : [];
  round.rollout = advanceRollout(round.rollout, combineStates(targets.map(({ state }) => state)), round);

  if (isMeasurable(context) && round.rollout.effectAt !== undefined) {
    // Those of a release are selected each time, because more and more of them may be released too.
    if (round.mayRecover || subject.release) await updateWorkloads(round);
    await runReaders(round, symptomReaders);
    const isFailing = hasRecentFailure(round);
    if (isFailing) await readControls(round);
    if (isFailing || round.mayRecover)
      await runReaders(round, {
        'other faults': ofFix((current) => readOtherFaults(current, otherFault, findOtherOutage)),
      });
  }
  const { rollout, workloads, elapsedSeconds } = round;
  const indicators = limitSize(round.indicators).map(
    (indicator): Indicator => (isOwn(indicator.resource) ? indicator : { ...indicator, relation: 'other_fault' }),
  );
  const evidence = { indicators, rollout, elapsedSeconds, settings, otherFix };
  const { verdict, reason, message, expectedSeconds } = assess({ ...previous, ...evidence });
  const next: Verification = {
    ...previous,
    ...evidence,
    verdict,
    reason,
    message,
    expectedSeconds,
    workloads,
    settled: await updateSettled(round, previous),
    firstCheckAt: previous.firstCheckAt ?? now,
    checkedAt: now,
    checks: previous.checks + 1,
    usage: targets.find(({ usage }) => usage)?.usage,
  };
  return { ...next, nextCheckAt: addSeconds(now, getCheckInterval(subject, next)) };
}

/** Goes on measuring after a verdict. `previous` is the verification with that verdict, or the last result of this function. */
export async function measureAfterVerdict(
  context: CheckContext,
  incident: Incident,
  previous: Verification,
  settings: RecoverySettings,
): Promise<Verification> {
  const round: Round = { ...(await openRound(context, incident, previous)), mayRecover: false, isAfterRecovery: true };
  const watched = listWatchedReaders(previous);
  const select = <T>(readers: Record<string, T>) =>
    Object.fromEntries(Object.entries(readers).filter(([name]) => watched.includes(name)));
  const targets = await readTargets(round, select(targetReaders));
  round.rollout = advanceRollout(round.rollout, combineStates(targets.map(({ state }) => state)), round);
  await runReaders(round, select(symptomReaders));
  if (hasRecentFailure(round)) await readControls(round);
  const { indicators, rollout, elapsedSeconds, now } = round;
  const next: Verification = {
    ...previous,
    indicators: limitSize(indicators),
    rollout,
    elapsedSeconds,
    settings,
    settled: await updateSettled(round, previous),
    watchedFrom: previous.watchedFrom ?? previous.elapsedSeconds,
    checkedAt: now,
  };
  return { ...next, nextCheckAt: addSeconds(now, getWatchInterval(context.subject, next)) };
}

/** Whether a verdict is to be watched, and something can contradict it. */
export const canWatch = (verification: Verification): boolean =>
  getWatchSeconds(verification) > 0 && listWatchedReaders(verification).length > 0;

/**
 * A watch is long, so it reads only the state of the targets and the sources that showed the fault. It runs the team's
 * probes only if no other source has shown the work to fail.
 */
export function listWatchedReaders(verification: Verification): string[] {
  const indicators = listCourses(verification)
    .map(({ indicator }) => indicator)
    .filter(({ kind, measurements }) => kind === 'availability' || measurements.some(isBad))
    .filter(({ relation, reader }) => relation === 'affected' && !unwatchedReaders.includes(reader));
  const passive = indicators.filter(({ reader }) => !probeReaders.includes(reader));
  return (passive.some(({ isWork }) => isWork) ? passive : indicators).map(({ reader }) => reader);
}

/** Commands without checks do not say when they have taken effect. */
const isMeasurable = ({ subject: { plan } }: SubjectContext): boolean =>
  plan?.verification.type !== 'runbook' || plan.verification.checks.length > 0 || changesCluster(plan);

async function openRound(
  context: SubjectContext,
  incident: Incident | undefined,
  previous: Verification,
): Promise<Round> {
  const { checkedAt, nextCheckAt = checkedAt, settings, baseline, workloads, startedAt } = previous;
  const passedSeconds = Math.max(0, secondsBetween(checkedAt, context.now));
  const plannedSeconds = secondsBetween(checkedAt, nextCheckAt);
  // A check is late if the server was down or its clock stepped forward. Only one wait has surely passed then.
  const isLate = passedSeconds > plannedSeconds + toleratedDelaySeconds[context.proposal ? 'fix' : 'release'];
  // Sources report by the time of day, so the timeline follows the clock, unless that shows a time before the fix.
  const sinceStart = secondsBetween(startedAt, context.now);
  const elapsedSeconds = roundTime(sinceStart >= 0 ? sinceStart : previous.elapsedSeconds + passedSeconds);
  const { indicators, rollout } =
    elapsedSeconds < previous.elapsedSeconds ? rewind(previous, elapsedSeconds) : previous;
  const windowSeconds = settings.stabilityWindowSeconds;
  return {
    ...context,
    readAwsState: () => context.readAwsState(listSettled(previous, context.now)),
    ...(incident && { incident }),
    alerts: context.proposal ? await loadAlerts(context.ports.store, context.proposal) : [],
    settings,
    baseline,
    workloads,
    indicators,
    rollout,
    startedAt,
    elapsedSeconds,
    observedSeconds: isLate ? Math.min(plannedSeconds, getWakeInterval(previous)) : passedSeconds,
    windowSeconds,
    isBeforeFix: false,
    mayRecover: rollout.is === 'complete' && roundTime(elapsedSeconds - (rollout.effectAt ?? 0)) >= windowSeconds,
    isOwn: () => true,
    reader: '',
  };
}

/** Drops what would lie in the future after the clock was set back. That time is measured again. */
function rewind({ indicators, rollout }: Verification, time: number): Pick<Verification, 'indicators' | 'rollout'> {
  const limit = (at: number | undefined) => at && Math.min(at, time);
  return {
    indicators: indicators.map((item) => ({ ...item, measurements: selectBefore(item.measurements, time) })),
    rollout: {
      ...rollout,
      effectAt: limit(rollout.effectAt),
      progressAt: limit(rollout.progressAt),
      errorAt: limit(rollout.errorAt),
    },
  };
}

/** The graph is read again before a recovery, because a failed read may have hidden a caller. */
async function updateWorkloads(round: Round): Promise<void> {
  try {
    round.workloads = await selectWorkloads(round);
  } catch (error) {
    // A runbook may be what repairs a cluster that cannot be reached. Otherwise, the readers report that failure.
    if (round.isBeforeFix && !(error instanceof MendgateError)) throw error;
  }
}

async function readTargets(round: Round, readers = targetReaders): Promise<TargetReading[]> {
  const readings: TargetReading[] = [];
  for (const [reader, read] of Object.entries(readers)) {
    const own = { ...round, reader };
    const reading = await read(own).catch((error): TargetReading => {
      const message = describeError(error);
      return { state: { is: 'unknown', message }, indicators: markUnknown(own, message) };
    });
    replaceIndicators(round, reader, reading?.indicators ?? []);
    if (reading) readings.push(reading);
  }
  return readings;
}

/** A control does not wait for the fix to take effect, so it is measured from the start of the plan. */
async function readControls(round: Round): Promise<void> {
  const sinceStart = { ...round, rollout: { ...round.rollout, effectAt: 0 } };
  await runReaders(sinceStart, controlReaders, 'control');
  round.indicators = sinceStart.indicators;
}

/** An error does not show that the fix has failed or worked, so it makes the reader's indicators unknown. */
async function runReaders(
  round: Round,
  readers: Record<string, Reader>,
  relation?: Indicator['relation'],
): Promise<void> {
  for (const [reader, read] of Object.entries(readers)) {
    const own = { ...round, reader };
    replaceIndicators(
      round,
      reader,
      await read(own).catch((error) => markUnknown(own, describeError(error), relation)),
    );
  }
}

/** Keeps the order of the readers, so that messages name the plan's own targets first. */
function replaceIndicators(round: Round, reader: string, indicators: readonly Indicator[]): void {
  const groups = Map.groupBy(round.indicators, (indicator) => indicator.reader).set(reader, [...indicators]);
  round.indicators = [...groups.values()].flat();
}

function hasRecentFailure({ indicators, rollout, elapsedSeconds, windowSeconds }: Round): boolean {
  const since = Math.max(rollout.effectAt ?? 0, elapsedSeconds - Math.max(windowSeconds, lingeringSeconds));
  return indicators.some(
    ({ relation, kind, measurements }) =>
      relation === 'affected' && kind !== 'alert' && selectSince(measurements, since).some(isBad),
  );
}
