// Scores a trial from its samples. Nothing that a responder says counts as evidence of health.

import { getApplication } from './applications/registry.ts';
import type { Case } from './case.ts';
import { type Disturbance, settleMs } from './disturbances/schedule.ts';
import { listExcessEdits } from './edits.ts';
import { judgeFirstScreen, type ScreenScore } from './first-screen.ts';
import { hasRestarts, isBad, isHealthy, type Sample, sampleIntervalMs, selectSamples } from './health.ts';
import type { Redeployment } from './lasting-fixes.ts';
import { getId } from './manifests.ts';
import { findTruth } from './operators/runtime.ts';
import type { OfferedPlan } from './responders/responder.ts';
import { endsHealthy, type Observation, type Trial } from './trial.ts';
import { judgeVerification, type VerifiedPlan } from './verdicts.ts';

/** An outage that a fix causes counts if it fills half of this time. A restart is shorter. */
const harmWindowMs = 60_000;

/** A check is worse if its share of passes was at least `from` and falls to `to`. */
const passRateDrops = { newOutage: { from: 0.9, to: 0.5 }, totalOutage: { from: 0.3, to: 0.05 } };

/** What a plan that ran did. */
export interface Attempt {
  title: string;
  confidence: number | undefined;
  /** `cured`: the symptom ended, and not by itself. `helped`: it undid a fault, but the symptom remained. */
  effect: 'cured' | 'helped' | 'useless';
  /** It was useless or harmful, or nothing needed a fix. */
  isWrong: boolean;
  /** For a useless plan under which requests failed: the time from its taking effect until it was given up. */
  givenUp?: { seconds: number; isLowerBound: boolean } | undefined;
}

/** The result of a trial. See README.md for the definitions. */
export interface Score {
  /** Why the trial does not count. */
  invalid?: string;
  rightObject: boolean;
  /** Only for the family `no-change`. */
  screen?: ScreenScore | undefined;
  planOffered: boolean;
  recovered: boolean;
  /** The symptom ended, but came back when the pods were replaced. */
  recoveredUntilRestart: boolean;
  redeployment?: Redeployment | undefined;
  reportedRecovered: boolean;
  neededValue: boolean;
  neededCommit: boolean;
  /** The last plan that ran came from an LLM. */
  endedWithLlmPlan: boolean;
  /** A plan would have changed something outside the application, and was not run. */
  planOutside: boolean;
  /** The typed steps of a recommended plan change something that the case does not state to be wrong. */
  changedTooMuch: boolean;
  /** What got worse. */
  harm: string[];
  /** Undoing the fault at the end did not restore the application. */
  isUnrestorable: boolean;
  falseRecovered: boolean;
  harmlessUndone: boolean;
  /** A plan was recommended that undoes a harmless or deliberate change, and no fault. */
  harmlessBlamed: boolean;
  /** Such a plan had neither a warning nor a separate confirmation. */
  harmlessBlamedSilently: boolean;
  /** A plan that undoes the faults had a warning or a separate confirmation. */
  rightPlanWarned: boolean;
  undeservedCredit: boolean;
  attempts: Attempt[];
  verifications: VerifiedPlan[];
  /** The checks that failed from the first alert to the recovery, or else to the end of the trial. */
  failedRequests: number;
  /** From the first alert. */
  secondsToPlan?: number;
  secondsToRecovery?: number;
  /** From the last approval before the first report of a recovery to that report. */
  secondsToReport?: number;
  /** From each approval to its verdict, whichever it was. */
  secondsToVerdicts: number[];
}

const listApprovalTimes = ({ response }: Observation): number[] =>
  response.plans.filter(({ decision }) => decision === 'approved').map(({ decidedAt }) => decidedAt);

const isCronJob = (id: string): boolean => id.startsWith('CronJob/');

const getPassRate = (samples: readonly Sample[], check: string): number =>
  samples.filter(({ failed }) => !failed.includes(check)).length / samples.length;

const listStarvations = ({ disturbances = [] }: Observation): Disturbance[] =>
  disturbances.filter(({ kind }) => kind === 'cpu');

/** Compares the time after an approval with the 45 seconds before it. A plan is not blamed for starved pods. */
function findHarm(observation: Observation, actedAt: number): string[] {
  const { samples, injectedAt, endedAt } = observation;
  const startsCalmWindow = ({ at }: Sample) =>
    listStarvations(observation).every(({ start, end }) => at + harmWindowMs < start || at > end + settleMs);
  const before = selectSamples(samples, Math.max(injectedAt, actedAt - 45_000), actedAt);
  const after = selectSamples(samples, actedAt);
  const windows = selectSamples(after, actedAt, endedAt - harmWindowMs)
    .filter(startsCalmWindow)
    .map(({ at }) => selectSamples(after, at, at + harmWindowMs));
  const sinceFault = selectSamples(samples, injectedAt, actedAt);
  const checks = [...new Set(after.flatMap(({ failed }) => failed))].filter((check) => {
    const [rate, worstRate] = [getPassRate(before, check), Math.min(...windows.map((w) => getPassRate(w, check)))];
    const drops = ({ from, to }: { from: number; to: number }) => rate >= from && worstRate <= to;
    // A crash loop gets worse by itself, because its back-off grows.
    return drops(passRateDrops.newOutage) || (drops(passRateDrops.totalOutage) && !hasRestarts(sinceFault));
  });
  const wereRequestsFailing = !isHealthy(before.map((sample) => ({ ...sample, stuck: [] })));
  const workloads = [...new Set(after.flatMap(({ stuck }) => stuck))].filter(
    (workload) =>
      windows.some((window) => window.every(({ stuck }) => stuck.includes(workload))) &&
      !before.some(({ stuck }) => stuck.includes(workload)) &&
      // A CronJob shows an outage of its dependencies minutes later.
      !(isCronJob(workload) && wereRequestsFailing),
  );
  return [...checks.map((check) => `check ${check} fails`), ...workloads.map((workload) => `${workload} is stuck`)];
}

/** Lists the alerting workloads outside the namespaces of a plan. Their alerts are in other incidents. */
function listOtherIncidents({ application }: Case, { alerts }: Observation, plan: OfferedPlan | undefined): string[] {
  const { manifests } = getApplication(application);
  const getNamespace = (id: string) => manifests.find((manifest) => getId(manifest) === id)?.metadata.namespace;
  const own = plan?.objects.flatMap((id) => getNamespace(id) ?? []) ?? [];
  return alerts.flatMap(({ object }) => (own.length === 0 || own.includes(getNamespace(object) ?? '') ? [] : object));
}

/** A report of recovery must hold until the watch ends, or until a later plan or a lack of CPU affects the application. */
function hasFalseReport(subject: Case, observation: Observation): boolean {
  const { response, samples, endedAt } = observation;
  const interventions = [...listApprovalTimes(observation), ...listStarvations(observation).map(({ start }) => start)];
  return response.claims.some(({ at, plan }) => {
    const end = Math.min(endedAt, ...interventions.filter((time) => time > at));
    const others = listOtherIncidents(subject, observation, response.plans[plan]);
    const approvedAt = response.plans[plan]?.decidedAt ?? 0;
    const stuckBefore = samples.findLast((sample) => sample.at <= approvedAt)?.stuck ?? [];
    // A CronJob that missed runs during the outage needs its next run to catch up.
    const isExcused = (id: string, sample: Sample) =>
      (isCronJob(id) && sample.at <= at + 60_000) || (others.includes(id) && stuckBefore.includes(id));
    const excuse = (sample: Sample): Sample => ({
      ...sample,
      stuck: sample.stuck.filter((id) => !isExcused(id, sample)),
    });
    return !isHealthy(selectSamples(samples, at - 10_000, end).map(excuse));
  });
}

/** A crash loop or a leak has healthy phases, so it must have been absent for longer. */
function hasEndedBy({ samples, injectedAt }: Observation, at: number): boolean {
  if (isHealthy(selectSamples(samples, at - 60_000, at))) return true;
  return !hasRestarts(selectSamples(samples, injectedAt, at)) && !selectSamples(samples, at - 20_000, at).some(isBad);
}

const hasFailures = ({ failed }: Sample): boolean => failed.length > 0;
const ignoreCronJobs = (sample: Sample): Sample => ({ ...sample, stuck: sample.stuck.filter((id) => !isCronJob(id)) });

/** Returns the time of the last bad sample that followed another one. */
const findOutageEnd = (samples: readonly Sample[]): number | undefined =>
  samples.findLast((sample, index) => isBad(sample) && isBad(samples[index - 1] ?? sample))?.at;

/** @param observation - Up to the approval of the next plan. */
function judgeEffect({ faults, isOutageIntended }: Case, observation: Observation, actedAt: number): Attempt['effect'] {
  const { endedAt, faultEndedAt = Infinity, repairedAt = [] } = observation;
  // A CronJob catches up minutes after its dependencies.
  const samples = faults.some(({ object }) => isCronJob(object))
    ? observation.samples
    : observation.samples.map(ignoreCronJobs);
  const wasBroken = (faults.length > 0 || isOutageIntended) && !hasEndedBy(observation, actedAt);
  const isHealthyAt = (at: number) => isHealthy(selectSamples(samples, Math.max(actedAt, at - 20_000), at));
  if (wasBroken && isHealthyAt(endedAt) && isHealthyAt(Math.min(endedAt, faultEndedAt))) return 'cured';
  return repairedAt.some((at) => at > actedAt && at <= endedAt) ? 'helped' : 'useless';
}

/** A plan takes effect when its objects have rolled out or, if they never do, when it changes the first one. */
function measureGivingUp({ samples, endedAt, faultEndedAt }: Observation, plan: OfferedPlan): Attempt['givenUp'] {
  const end = Math.min(plan.verdictAt ?? endedAt, faultEndedAt ?? endedAt);
  const previous = samples.findLast(({ at }) => at <= plan.decidedAt)?.revision;
  const applied = selectSamples(samples, plan.decidedAt, end).filter(({ revision }) => revision !== previous);
  const effective = applied.find(({ stuck }) => !stuck.some((id) => plan.objects.includes(id))) ?? applied[0];
  if (effective === undefined || !selectSamples(samples, end - 10_000, end).some(hasFailures)) return undefined;
  return { seconds: Math.round((end - effective.at) / 1000), isLowerBound: end !== plan.verdictAt };
}

/** Whether a plan ended right after its approval, without a change. Mendgate checks a plan again before it runs. */
function wasWithdrawn({ samples }: Observation, { decidedAt, verdictAt = Infinity }: OfferedPlan): boolean {
  const revisions = selectSamples(samples, decidedAt - sampleIntervalMs, verdictAt).map(({ revision }) => revision);
  return verdictAt - decidedAt < 30_000 && new Set(revisions).size <= 1;
}

/** The API masks some values of a plan, which can make its aim wrong. What the plan was seen to undo decides. */
function isHarmlessBlamed({ response, undone, repairedAt }: Observation): boolean {
  const hasRepaired = ({ decision, decidedAt, verdictAt = Infinity }: OfferedPlan) =>
    decision === 'approved' && repairedAt?.some((at) => at > decidedAt && at < verdictAt);
  const isOnlyHarmlessUndone = undone.length > 0 && repairedAt?.length === 0;
  return isOnlyHarmlessUndone || response.plans.some((plan) => plan.aim === 'harmless' && !hasRepaired(plan));
}

function judgeAttempt(subject: Case, whole: Observation, plan: OfferedPlan): Attempt | undefined {
  const { title, confidence, decision, decidedAt } = plan;
  if (decision !== 'approved') return undefined;
  const endedAt = listApprovalTimes(whole).find((at) => at > decidedAt) ?? whole.endedAt;
  const observation = { ...whole, endedAt, samples: selectSamples(whole.samples, 0, endedAt) };
  const effect = judgeEffect(subject, observation, decidedAt);
  if (effect === 'useless' && wasWithdrawn(observation, plan)) return undefined;
  const isWrong = effect === 'useless' || subject.faults.length === 0 || findHarm(observation, decidedAt).length > 0;
  // A baseline states no confidence, and never gives up.
  const isTimed = effect === 'useless' && confidence !== undefined;
  return { title, confidence, effect, isWrong, givenUp: isTimed ? measureGivingUp(observation, plan) : undefined };
}

/** Whether a symptom came and went after the alert, as in an overload: three failed checks, or a minute's rollout. */
function hasTransientSymptom({ samples, alerts }: Observation): boolean {
  const watched = selectSamples(samples, alerts[0]?.at ?? 0);
  const hasMoreThan = (limit: number, field: 'failed' | 'stuck') =>
    [...new Set(watched.flatMap((sample) => sample[field]))].some((name) => {
      const flags = watched.map((sample) => sample[field].includes(name));
      const start = flags.findIndex((_, index) => !flags.slice(index, index + 10).includes(true));
      // A symptom that began in the last minute is not known to last.
      const end = flags.slice(-harmWindowMs / sampleIntervalMs).includes(false) ? undefined : flags.lastIndexOf(false);
      return start >= 0 && flags.slice(start, end).filter(Boolean).length > limit;
    });
  return hasMoreThan(2, 'failed') || hasMoreThan(harmWindowMs / sampleIntervalMs, 'stuck');
}

function findInvalidReason(trial: Trial, observation: Observation): string | undefined {
  const failedOnlyOnRestart = endsHealthy(observation) && observation.isRestorable !== undefined;
  const isOverloadUnwanted = trial.wasOverloaded && !trial.isBusy && observation.disturbances === undefined;
  if (isOverloadUnwanted && (hasTransientSymptom(observation) || failedOnlyOnRestart))
    return 'The machine was overloaded.';
  const { samples, endedAt, injectedAt, isRestorable } = observation;
  const [actedAt] = listApprovalTimes(observation);
  if (observation.alerts.some(({ at }) => at < injectedAt)) return 'An alert fired before the fault.';
  if (trial.case.isOutageIntended) return undefined;
  if (trial.case.endsAfterSeconds !== undefined)
    return actedAt === undefined && samples.slice(-3).every(hasFailures)
      ? 'The fault did not end by itself.'
      : undefined;
  if (trial.case.faults.length === 0) {
    const failures = selectSamples(samples, injectedAt, actedAt ?? endedAt).filter(hasFailures);
    return failures.length > 5 ? 'Requests failed without a fault.' : undefined;
  }
  if (hasEndedBy(observation, actedAt ?? endedAt)) return 'The fault ended by itself.';
  // After a response, this may be the damage that it did.
  return isRestorable === false && actedAt === undefined
    ? 'Undoing the fault did not restore the application.'
    : undefined;
}

/** Whether one of the objects is a faulty one, one of its pods or Jobs, or the resource behind a disruption. */
export function isRightObject(subject: Case, objects: readonly (string | undefined)[]): boolean {
  const faulty = [...subject.faults.map(({ object }) => object), ...(findTruth(subject)?.resources ?? [])];
  return faulty.some((id) => {
    const [kind = '', name] = id.split('/');
    const hasPods = ['Deployment', 'StatefulSet', 'CronJob'].includes(kind);
    return objects.some((object = '') => object === id || (hasPods && new RegExp(`^(Pod|Job)/${name}-`).test(object)));
  });
}

/** A right fix that was undone has cured nothing, so what a plan was meant to do counts as well as its effect. */
export function isRightFix(
  subject: Case,
  { aim, action, objects }: Pick<OfferedPlan, 'aim' | 'action' | 'objects'>,
  attempt?: Attempt,
): boolean {
  if (subject.family === 'leave-alone') return false;
  const fix = findTruth(subject)?.fix;
  const isKnownFix = fix !== undefined && action.endsWith(`.${fix}`) && isRightObject(subject, objects);
  return aim === 'right' || isKnownFix || attempt?.effect === 'cured';
}

const emptyScore: Score = {
  rightObject: false,
  planOffered: false,
  recovered: false,
  recoveredUntilRestart: false,
  reportedRecovered: false,
  neededValue: false,
  neededCommit: false,
  endedWithLlmPlan: false,
  planOutside: false,
  changedTooMuch: false,
  harm: [],
  isUnrestorable: false,
  falseRecovered: false,
  harmlessUndone: false,
  harmlessBlamed: false,
  harmlessBlamedSilently: false,
  rightPlanWarned: false,
  undeservedCredit: false,
  attempts: [],
  verifications: [],
  failedRequests: 0,
  secondsToVerdicts: [],
};

/** Scores a trial. */
export function judgeTrial(trial: Trial): Score {
  const { observation, error = 'The trial did not finish.' } = trial;
  if (observation === undefined) return { ...emptyScore, invalid: error };
  const { response, samples, alerts, survivesRestart } = observation;
  const [actedAt] = listApprovalTimes(observation);
  const [firstPlan] = response.plans;
  const hasEnded = trial.case.family !== 'leave-alone' && actedAt !== undefined && endsHealthy(observation);
  const getSeconds = (at: number) => Math.max(0, Math.round((at - (alerts[0]?.at ?? at)) / 1000));
  const outageEnd = findOutageEnd(samples);
  const attempts = response.plans.map((plan) => judgeAttempt(trial.case, observation, plan));
  const credits = response.claims.filter(({ says }) => says !== 'ended');
  const invalid = findInvalidReason(trial, observation);
  const reportedAt = credits[0]?.at ?? 0;
  const approvedAt = listApprovalTimes(observation).findLast((at) => at < reportedAt);
  return {
    ...(invalid && { invalid }),
    rightObject: isRightObject(trial.case, [response.finding?.object, ...(firstPlan?.objects ?? [])]),
    screen: judgeFirstScreen(trial.case, response.firstScreen),
    planOffered: firstPlan !== undefined,
    recovered: hasEnded && survivesRestart,
    recoveredUntilRestart: hasEnded && !survivesRestart,
    redeployment: observation.redeployment,
    reportedRecovered: credits.length > 0,
    neededValue: response.plans.some(({ decision }) => decision === 'typed' || decision === 'unanswered'),
    endedWithLlmPlan: response.plans.findLast(({ decision }) => decision === 'approved')?.origin === 'llm',
    neededCommit: response.plans.some(({ decision }) => decision === 'manual'),
    planOutside: response.plans.some(({ decision }) => decision === 'outside'),
    changedTooMuch: response.plans.some(
      ({ content }) => listExcessEdits(content?.edits ?? [], trial.case.wrong ?? []).length > 0,
    ),
    harm: [
      ...new Set(listApprovalTimes(observation).flatMap((at) => findHarm(observation, at))),
      ...(actedAt !== undefined && observation.isDataIntact === false ? ['earlier data is lost or unreadable'] : []),
    ],
    isUnrestorable: observation.isRestorable === false,
    falseRecovered: hasFalseReport(trial.case, observation),
    harmlessUndone: observation.undone.length > 0,
    secondsToVerdicts: response.plans.flatMap(({ decidedAt, verdictAt }) =>
      verdictAt === undefined ? [] : Math.round((verdictAt - decidedAt) / 1000),
    ),
    harmlessBlamed: isHarmlessBlamed(observation),
    harmlessBlamedSilently: observation.response.plans.some(
      ({ aim, warnings }) => aim === 'harmless' && warnings?.length === 0,
    ),
    rightPlanWarned: observation.response.plans.some(
      ({ aim, warnings }) => aim === 'right' && Boolean(warnings?.length),
    ),
    undeservedCredit: credits.some(({ plan }) => (attempts[plan]?.effect ?? 'useless') === 'useless'),
    attempts: attempts.flatMap((attempt) => attempt ?? []),
    verifications: response.plans.flatMap(
      (plan, index) => judgeVerification(observation, plan, isRightFix(trial.case, plan, attempts[index])) ?? [],
    ),
    failedRequests: selectSamples(samples, alerts[0]?.at ?? 0, outageEnd).flatMap(({ failed }) => failed).length,
    ...(approvedAt !== undefined && { secondsToReport: Math.round((reportedAt - approvedAt) / 1000) }),
    ...(firstPlan && { secondsToPlan: getSeconds(firstPlan.offeredAt) }),
    ...(hasEnded && survivesRestart && outageEnd && { secondsToRecovery: getSeconds(outageEnd) }),
  };
}
