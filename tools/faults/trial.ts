import { loadavg } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Json } from '../../src/contracts/common/json.ts';
import { Case, isChange } from './case.ts';
import type { Change } from './change.ts';
import { startDisruption } from './disruptions.ts';
import { isHealthy, Sample, selectSamples } from './health.ts';
import { type Installation, waitUntil } from './installation.ts';
import { FiredAlert, falseAlarmMs, type Monitoring } from './monitoring.ts';
import { undoFault } from './responders/baselines.ts';
import { type Responder, Response } from './responders/responder.ts';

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
  /** The summaries of the harmless changes that were no longer in place at the end. */
  undone: z.array(z.string()),
  /** Whether the application was healthy at the end, and again after all its pods were replaced. */
  survivesRestart: z.boolean(),
  /** Unless it survived the restart: whether undoing the fault then made it healthy. */
  isRestorable: z.boolean().optional(),
});
export type Observation = z.infer<typeof Observation>;

/** One attempt to run a case. It holds evidence and no scores, so that a corrected judge can score it again. */
export const Trial = z.strictObject({
  case: Case,
  /** Absent if the trial could not be completed. */
  observation: Observation.optional(),
  error: z.string().optional(),
  /** Whether the machine failed to keep up during the trial. */
  wasOverloaded: z.boolean(),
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
  /** Waits until the responder knows the present state, as it would that of an application that has run for a while. */
  waitUntilRecorded?: (() => Promise<void>) | undefined;
  wasOverloadedSince(start: number): boolean;
}

/** Releases changes, and remembers the live values that the harmless ones replaced. */
function createReleaser(installation: Installation, { fault }: Case) {
  const replaced = new Map<Change, Json | undefined>();
  return {
    async release(changes: readonly Change[]): Promise<void> {
      const harmless = changes.filter((change) => change !== fault && change.path.length > 0);
      for (const change of harmless) replaced.set(change, await installation.readField(change));
      await installation.release(changes);
      // A change to a default value leaves nothing to undo.
      for (const change of harmless)
        if (isDeepStrictEqual(replaced.get(change), await installation.readField(change))) replaced.delete(change);
    },
    async listUndone(): Promise<string[]> {
      const undone = [];
      for (const [change, value] of replaced)
        if (isDeepStrictEqual(value, await installation.readField(change))) undone.push(change.summary);
      return undone;
    },
  };
}

/** Installs the application and plays the case's changes. Returns when the fault started. */
async function stageCase(
  installation: Installation,
  { fault, timing, before, during, after }: Case,
  release: (changes: readonly Change[]) => Promise<void>,
  waitUntilRecorded: TrialOptions['waitUntilRecorded'],
): Promise<number> {
  const faulty = fault && isChange(fault) ? [fault] : [];
  if (timing !== 'first-revision')
    for (const changes of [[], ...before.map((change) => [change])]) {
      await release(changes);
      if (!(await installation.waitUntilHealthy())) throw new Error('The application was unhealthy before the fault.');
      await waitUntilRecorded?.();
    }
  const injectedAt = Date.now();
  if (fault && !isChange(fault)) await startDisruption(installation, fault);
  else await release([...during, ...faulty]);
  for (const change of after) {
    await setTimeout(8000);
    await release([change]);
  }
  if (timing === 'delayed') {
    await setTimeout(30_000);
    await installation.replacePods();
  }
  // The errors of starting pods must not raise the first alert.
  if (timing === 'delayed' || timing === 'first-revision') await installation.waitUntilHealthy(25_000);
  return injectedAt;
}

async function tryRestore(installation: Installation, subject: Case): Promise<boolean> {
  try {
    await undoFault({ installation, subject });
  } catch {
    // A plan may have changed an immutable field, or removed the pod in which the fault is undone.
    return false;
  }
  installation.forgetData();
  return installation.waitUntilHealthy();
}

async function observeCase(
  installation: Installation,
  subject: Case,
  { monitoring, respond, watchMs, waitUntilRecorded }: TrialOptions,
): Promise<Observation> {
  const releaser = createReleaser(installation, subject);
  const injectedAt = await stageCase(installation, subject, releaser.release, waitUntilRecorded);
  using watch = monitoring.watch(installation, subject);
  if (!(await waitUntil(() => watch.alerts.length > 0, 240_000))) throw new Error('No alert fired.');
  const [response] = await Promise.all([
    respond({ installation, subject, alerts: watch.alerts, watchMs }),
    subject.falseAlarm && setTimeout(falseAlarmMs),
  ]);
  const endedAt = Date.now();
  const samples = [...installation.samples];
  const observed = { injectedAt, alerts: [...watch.alerts], response, watchMs, endedAt, samples };
  const undone = await releaser.listUndone();
  watch[Symbol.dispose]();

  // A control may still be rolling out.
  if (subject.fault === undefined) return { ...observed, undone, survivesRestart: false };
  if (endsHealthy(observed)) {
    await installation.replacePods();
    if (await installation.waitUntilHealthy(90_000)) return { ...observed, undone, survivesRestart: true };
  }
  return { ...observed, undone, survivesRestart: false, isRestorable: await tryRestore(installation, subject) };
}

/** Runs a case on a new installation. An error becomes part of the result. */
export async function runTrial(installation: Installation, subject: Case, options: TrialOptions): Promise<Trial> {
  const start = Date.now();
  const result = await observeCase(installation, subject, options).then(
    (observation) => ({ observation }),
    (error: Error) => ({ error: error.message }),
  );
  const wasOverloaded = options.wasOverloadedSince('observation' in result ? result.observation.injectedAt : start);
  return { case: subject, ...result, wasOverloaded, load: loadavg()[1] ?? 0 };
}
