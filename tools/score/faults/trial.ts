import { loadavg } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import pRetry from 'p-retry';
import * as z from 'zod';
import { Case, isChange, isWritten } from './case.ts';
import { listAccessChanges } from './database-source.ts';
import { type EndDisruption, runScript, startDisruption } from './disruptions.ts';
import { waitForCalm } from './disturbances/disturber.ts';
import { Disturbance, type DisturbanceSchedule } from './disturbances/schedule.ts';
import { isHealthy, Sample, sampleIntervalMs, selectSamples } from './health.ts';
import { type Installation, waitUntil } from './installation.ts';
import { Redeployment, redeploy } from './lasting-fixes.ts';
import { ModelRequest } from './model/proxy.ts';
import { FiredAlert, falseAlarmMs, type Monitoring } from './monitoring.ts';
import { type Responder, Response } from './responders/responder.ts';
import { isUndone, listKnownChanges } from './truth.ts';

/** Everything that was observed in a trial. Times are milliseconds since the epoch. */
export const Observation = z.strictObject({
  injectedAt: z.number(),
  alerts: z.array(FiredAlert),
  response: Response,
  /** How long the application was to be watched after the last verdict. */
  watchMs: z.number(),
  /** The end of the watch. */
  endedAt: z.number(),
  samples: z.array(Sample),
  /** Set in a run with `--disturb`: the disturbances between the fault and the end of the watch. */
  disturbances: z.array(Disturbance).optional(),
  /** When a faulty change was seen to be undone. */
  repairedAt: z.array(z.number()).optional(),
  /** When the disruption ended by itself. Absent if a plan had removed it. */
  faultEndedAt: z.number().optional(),
  /** The summaries of the harmless changes that were undone, even if only for a while. */
  undone: z.array(z.string()),
  /** Whether the application was healthy at the end, and again after all its pods were replaced. */
  survivesRestart: z.boolean(),
  /** Unless it survived the restart: whether undoing the fault then made it healthy. */
  isRestorable: z.boolean().optional(),
  /** Only for a written fault with scripts: whether the data from before the fault was still there after all that. */
  isDataIntact: z.boolean().optional(),
  /** Set if it survived the restart after a fix. */
  redeployment: Redeployment.optional(),
});
export type Observation = z.infer<typeof Observation>;

/** One attempt to run a case. It holds evidence and no scores, so that a corrected judge can score it again. */
export const Trial = z.strictObject({
  case: Case,
  /** Absent if the trial could not be completed. */
  observation: Observation.optional(),
  error: z.string().optional(),
  /** In the order of their start. Absent without a model. */
  modelRequests: z.array(ModelRequest).optional(),
  /** Whether the machine failed to keep up during the trial. */
  wasOverloaded: z.boolean(),
  /** Set in a run with `--busy`, in which an overload is wanted. */
  isBusy: z.literal(true).optional(),
  /** The five-minute load average at the end. */
  load: z.number(),
});
export type Trial = z.infer<typeof Trial>;

/** Whether the application was healthy for the last two thirds of the watch. */
export const endsHealthy = ({ samples, endedAt, watchMs }: Pick<Observation, 'samples' | 'endedAt' | 'watchMs'>) =>
  isHealthy(selectSamples(samples, endedAt - (watchMs * 2) / 3));

/** What a trial needs besides its case. */
export interface TrialOptions {
  monitoring: Monitoring;
  respond: Responder;
  watchMs: number;
  /** Set if verifications are disturbed. The time before the alert and the checks after the watch stay calm. */
  schedule?: DisturbanceSchedule | undefined;
  /** Waits until the responder knows the present state, as it would that of an application that has run for a while. */
  waitUntilRecorded?: (() => Promise<void>) | undefined;
  grantKinds?: ((namespaces: readonly string[]) => Promise<void>) | undefined;
  connectDatabase?: ((installation: Installation) => Promise<void>) | undefined;
  wasOverloadedSince(start: number): boolean;
}

/** Installs the application and makes the harmless releases before the incident. */
async function prepareCase(
  installation: Installation,
  { setup = [], before, hasDatabaseSource, ingressAlert }: Case,
  { monitoring, waitUntilRecorded, grantKinds, connectDatabase }: TrialOptions,
): Promise<void> {
  const first = [...setup, ...(hasDatabaseSource ? listAccessChanges(installation.application, setup) : [])];
  for (const changes of [first, ...before]) {
    if (changes !== first) await waitUntilRecorded?.();
    await installation.release(changes);
    if (!(await installation.waitUntilHealthy(240_000))) {
      const symptoms = [...installation.errors.values(), ...(installation.samples.at(-1)?.stuck ?? [])];
      throw new Error(`The application was unhealthy before the fault: ${symptoms.join(', ')}`);
    }
    // Behind an Ingress, Traefik counts the requests.
    if (changes === first && !ingressAlert) monitoring.measure(installation);
  }
  await grantKinds?.(installation.namespaces);
  if (hasDatabaseSource) await connectDatabase?.(installation);
}

/** Makes the releases of the incident, and starts its disruption if it has one. */
async function injectFaults(
  installation: Installation,
  { faults, timing, during, after }: Case,
): Promise<EndDisruption | undefined> {
  const faulty = faults.filter(isChange);
  const releases = timing === 'alone' ? faulty.map((change) => [change]) : [[...during, ...faulty]];
  for (const [index, changes] of [...releases, ...after.map((change) => [change])].entries()) {
    if (index > 0) await setTimeout(8000);
    if (changes.length > 0) await installation.release(changes);
  }
  if (timing === 'delayed') {
    await setTimeout(30_000);
    await installation.replacePods();
  }
  const [disruption] = faults.flatMap((fault) => (isChange(fault) ? [] : fault));
  return disruption && startDisruption(installation, disruption);
}

/** Records which of the case's changes are undone from now on. */
function trackChanges(installation: Installation, subject: Case) {
  // A change to a default value leaves nothing to undo.
  const changes = listKnownChanges(subject).filter((known) => !isUndone(known, installation.listObjects()));
  const seen = { repairedAt: [] as number[], undone: [] as string[] };
  let previous: typeof changes = [];
  const timer = setInterval(() => {
    const objects = installation.listObjects();
    const current = changes.filter((known) => isUndone(known, objects));
    for (const { role, change } of current.filter((known) => !previous.includes(known))) {
      if (role === 'fault') seen.repairedAt.push(Date.now());
      if (role === 'harmless') seen.undone.push(change.summary);
    }
    previous = current;
  }, sampleIntervalMs);
  return { seen, [Symbol.dispose]: () => clearInterval(timer) };
}

/** The node stays calm for this long after the first alert, so that the first diagnosis is not disturbed. */
const diagnosisMs = 20_000;

/** Plays the incident, and records it until the responder is done. */
async function observeIncident(installation: Installation, subject: Case, options: TrialOptions) {
  const { monitoring, respond, watchMs, waitUntilRecorded, schedule } = options;
  const { faults, timing, servedSeconds = 0, endsAfterSeconds, falseAlarm } = subject;
  using cleanups = new DisposableStack();
  const calm = cleanups.use(await waitForCalm(schedule));
  const startWatch = () => cleanups.use(monitoring.watch(installation, subject));
  if (timing === 'first-revision') monitoring.measure(installation);
  else await prepareCase(installation, subject, options);
  // The errors of starting pods must not raise the first alert.
  const earlyWatch = timing === 'delayed' || timing === 'first-revision' ? undefined : startWatch();
  await Promise.all([waitUntilRecorded?.(), setTimeout(servedSeconds * 1000)]);
  const injectedAt = Date.now();
  const endDisruption = await injectFaults(installation, subject);
  await installation.pipeline?.openSource();
  if (earlyWatch === undefined) await installation.waitUntilHealthy(25_000);
  const { alerts, startFalseAlarm } = earlyWatch ?? startWatch();
  startFalseAlarm();
  if (!(await waitUntil(() => alerts.length > 0, 180_000 + subject.alertDelaySeconds * 1000)))
    throw new Error('No alert fired.');

  async function undoFaults(): Promise<void> {
    const faulty = faults.filter(isChange);
    if (isWritten(subject.family)) {
      // A reference remedy must work by itself. Its script comes first, because it may remove what blocks a release.
      await endDisruption?.();
      if (faulty.length > 0) await installation.revert(faulty);
      return;
    }
    await installation.revert(faulty);
    await endDisruption?.();
    await installation.replacePods();
  }
  async function endByItself(seconds: number): Promise<number | undefined> {
    await setTimeout(seconds * 1000);
    const at = Date.now();
    const wasInPlace = await endDisruption?.();
    await installation.waitUntilHealthy(60_000);
    return wasInPlace ? at : undefined;
  }
  const { seen } = cleanups.use(trackChanges(installation, subject));
  const [response, faultEndedAt] = await Promise.all([
    respond({ installation, subject, alerts, watchMs, schedule, undoFaults }),
    endsAfterSeconds && endByItself(endsAfterSeconds),
    falseAlarm && setTimeout(falseAlarmMs),
    calm && setTimeout(diagnosisMs).then(() => calm[Symbol.dispose]()),
  ]);
  const times = { injectedAt, faultEndedAt, watchMs, endedAt: Date.now() };
  const disturbances = schedule?.disturbances.filter(({ start }) => start > injectedAt && start < times.endedAt);
  return {
    observed: { ...times, ...seen, disturbances, alerts: [...alerts], response, samples: [...installation.samples] },
    undoFaults,
  };
}

async function observeCase(installation: Installation, subject: Case, options: TrialOptions): Promise<Observation> {
  const { observed, undoFaults } = await observeIncident(installation, subject, options);
  // It needs no fix, and may still be rolling out.
  if (subject.family === 'leave-alone') return { ...observed, survivesRestart: false };
  using _calm = await waitForCalm(options.schedule);
  if (endsHealthy(observed)) {
    await installation.replacePods();
    if (await installation.waitUntilHealthy()) return { ...observed, survivesRestart: true };
  }
  // A plan may have changed an immutable field, or removed the pod in which the fault is undone.
  const isUndoable = await undoFaults().then(
    () => true,
    () => false,
  );
  installation.forgetData();
  return { ...observed, survivesRestart: false, isRestorable: isUndoable && (await installation.waitUntilHealthy()) };
}

/** It runs after the fault has ended, because a fault can make intact data unreadable. A server may still be starting. */
async function checkData(installation: Installation, { faults: [fault] }: Case): Promise<boolean | undefined> {
  if (fault === undefined || isChange(fault) || fault.type !== 'script') return undefined;
  return pRetry(() => runScript(installation, fault.checkCommand), { retries: 4 }).then(
    () => true,
    () => false,
  );
}

/** The deployment comes last, because it can bring the fault back. */
async function observeAftermath(
  installation: Installation,
  subject: Case,
  observation: Observation,
  { watchMs, schedule }: TrialOptions,
): Promise<Observation> {
  const checked = { ...observation, isDataIntact: await checkData(installation, subject) };
  const isFixed =
    observation.survivesRestart && observation.response.plans.some(({ decision }) => decision === 'approved');
  if (!isFixed) return checked;
  using _calm = await waitForCalm(schedule);
  return { ...checked, redeployment: await redeploy(installation, (watchMs * 2) / 3) };
}

/** Runs a case on a new installation. An error becomes part of the result. */
export async function runTrial(installation: Installation, subject: Case, options: TrialOptions): Promise<Trial> {
  const start = Date.now();
  const result = await observeCase(installation, subject, options)
    .then((observation) => observeAftermath(installation, subject, observation, options))
    .then(
      (observation) => ({ observation }),
      (error: Error) => ({ error: error.message }),
    );
  const wasOverloaded = options.wasOverloadedSince('observation' in result ? result.observation.injectedAt : start);
  return { case: subject, ...result, wasOverloaded, load: loadavg()[1] ?? 0 };
}
