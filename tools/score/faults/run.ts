import assert from 'node:assert';
import { globSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import pMap from 'p-map';
import { keepNodeBusy } from '../../node/noisy-neighbor.ts';
import { Case, isWritten, lateAlertSeconds } from './case.ts';
import { type Cluster, connectToNode } from './cluster.ts';
import { startDisturber, waitForCalm } from './disturbances/disturber.ts';
import { type Disturbance, DisturbanceSchedule } from './disturbances/schedule.ts';
import { createGenerator, generateDisruptedCase, getFamily, needsVariations } from './generator.ts';
import { readJsonFolder, writeJson } from './json-folder.ts';
import { judgeTrial, type Score } from './judge.ts';
import { hasLasted } from './lasting-fixes.ts';
import type { ModelProxy } from './model/proxy.ts';
import type { Schema } from './operators/operator.ts';
import { approvePlans } from './responders/approver.ts';
import { baselines } from './responders/baselines.ts';
import { startMendgate } from './responders/mendgate-server.ts';
import type { Responder } from './responders/responder.ts';
import { createScreener } from './screening-cache.ts';
import { runInShell } from './shell.ts';
import { runSoak, Soak } from './soak.ts';
import { startTestbed } from './testbed.ts';
import { Trial } from './trial.ts';
import { prepareVariations } from './variations/servers.ts';
import { catalogs } from './written-faults.ts';

/** An invalid trial is repeated once. After an overload, it is also repeated when the run is continued. */
const maxAttempts = 2;

/** How long an application is watched after the last verdict. */
const watchMs = 120_000;

/** The share of all cores that other work takes on a busy node. */
const busyShare = 0.5;

/** Who responds to the alerts. */
export type ResponderName =
  'mendgate' | 'mendgate-llm' | 'mendgate-no-history' | 'mendgate-disturbed' | keyof typeof baselines;

/** The responders that use a model, and are compared with each other. */
export const modelResponders: readonly ResponderName[] = ['mendgate-llm', 'shell'];

/** What to run. `directory` holds `cases/`, one folder of trials per responder, and `servers/`. */
export interface RunOptions {
  seed: string;
  /** The application that gets every third case of `no-change`. */
  focus?: string | undefined;
  /** If set, a soak of this length runs beside the cases. */
  soakMinutes?: number | undefined;
  /** If set, these kinds of disturbance hit the verifications. */
  disturbanceKinds?: readonly Disturbance['kind'][] | undefined;
  /** Whether Mendgate has no write access to the cluster, so that the approver runs its commands. */
  isReadOnly?: boolean | undefined;
  /** Whether other work takes half of the node's CPU. */
  isBusy?: boolean | undefined;
  /** The cases that run and are reported. */
  ids: readonly string[];
  /** Each gets its own trial of every case. */
  responders: readonly ResponderName[];
  directory: string;
  concurrency: number;
  /** How long Mendgate may do nothing about an unhealthy application before its trial ends. */
  quietMs: number;
}

/** A case that a responder has yet to handle. */
interface RemainingCase {
  id: string;
  responder: ResponderName;
  /** The number of trials so far. */
  attempts: number;
}

const isBaseline = (name: ResponderName): name is keyof typeof baselines => name in baselines;

const formatTimestamp = (): string => new Date().toISOString().replace(/\W/g, '');

/** Names the folder of a responder's trials. Those under other conditions are kept apart. */
export function getTrialFolder({ isReadOnly, isBusy }: RunOptions, responder: ResponderName): string {
  return [responder, isReadOnly && !isBaseline(responder) && 'read-only', isBusy && 'busy'].filter(Boolean).join('-');
}

/** Reads the trials that a responder has finished, by names such as `compound-007.1`. */
export function readTrials(options: RunOptions, responder: ResponderName): Map<string, Trial> {
  const ids = new Set(options.ids);
  const trials = readJsonFolder(join(options.directory, getTrialFolder(options, responder)), Trial);
  return new Map([...trials].filter(([, trial]) => ids.has(trial.case.id)));
}

/** Reads the result of the soak, if one of that length has finished. */
export const readSoak = ({ directory, soakMinutes }: RunOptions): Soak | undefined =>
  readJsonFolder(join(directory, 'soak'), Soak).get(`${soakMinutes}-minutes`);

/** Whether a soak is asked for, and has no result. */
export const isSoakRemaining = (options: RunOptions): boolean =>
  options.soakMinutes !== undefined && !readSoak(options);

/** Moves the trials of the selected cases to a folder in `earlier/`, so that they run again. */
export function setTrialsAside(options: RunOptions): void {
  const { directory, responders, ids } = options;
  const earlier = join(directory, 'earlier', formatTimestamp());
  for (const folder of responders.map((responder) => getTrialFolder(options, responder))) {
    mkdirSync(join(earlier, folder), { recursive: true });
    for (const file of globSync(
      ids.map((id) => `${folder}/${id}.*`),
      { cwd: directory },
    ))
      renameSync(join(directory, file), join(earlier, file));
  }
}

/** Lists the cases that need another trial. */
export function listRemainingCases(options: RunOptions): RemainingCase[] {
  return options.responders.flatMap((responder) => {
    const trials = Map.groupBy(readTrials(options, responder).values(), (trial) => trial.case.id);
    return options.ids.flatMap((id) => {
      const earlier = trials.get(id) ?? [];
      const hasResult = earlier.some((trial) => judgeTrial(trial).invalid === undefined);
      const isGivenUp = earlier.filter(({ wasOverloaded, isBusy }) => isBusy || !wasOverloaded).length >= maxAttempts;
      return hasResult || isGivenUp ? [] : [{ id, responder, attempts: earlier.length }];
    });
  });
}

/** Whether the alert of a case waits for 15 minutes. */
export const hasLateAlert = (seed: string, id: string, focus: string | undefined): boolean =>
  id.startsWith('no-change') && generateDisruptedCase(seed, id, focus).alertDelaySeconds === lateAlertSeconds;

async function readSchemas(cluster: Cluster): Promise<Record<string, Schema>> {
  const documents = await pMap(['api/v1', 'apis/apps/v1', 'apis/batch/v1'], (group) =>
    cluster.send('GET', `/openapi/v3/${group}`),
  );
  return Object.assign({}, ...documents.map((document) => JSON.parse(document).components.schemas));
}

function describeScore({ invalid, recovered, attempts, planOffered, ...score }: Score): string {
  if (invalid) return `invalid. ${invalid}`;
  const plans = planOffered ? `plans: ${attempts.map(({ effect }) => effect).join(' ') || 'not run'}` : 'no plan';
  return [
    plans,
    recovered && (hasLasted(score.redeployment) ? 'recovered' : 'recovered, BUT DID NOT LAST'),
    score.harm.length > 0 && 'MADE WORSE',
    score.verifications.some(({ isRight, undoneAt }) => isRight && undoneAt) && 'RIGHT FIX UNDONE',
    score.falseRecovered && 'FALSE "RECOVERED"',
    score.undeservedCredit && 'UNDESERVED CREDIT',
  ]
    .filter(Boolean)
    .join(', ');
}

/** Installs what these cases share. Returns the kinds that Mendgate is granted for them. */
async function prepareNode(kubeconfig: string, ids: readonly string[]): Promise<string[]> {
  using cluster = await connectToNode(kubeconfig);
  if (ids.some(needsVariations)) await prepareVariations(cluster);
  const families = [...new Set(ids.map(getFamily))].filter(isWritten);
  for (const family of families) {
    const { exitCode, output } = await runInShell(`set -e\n${catalogs[family].prepare}`, kubeconfig);
    if (exitCode !== 0) throw new Error(`Could not prepare the node for ${family}: ${output.slice(-500)}`);
  }
  return families.flatMap((family) => catalogs[family].allow);
}

/** Generates and runs the remaining cases on the node of `kubeconfig`. Each result is saved at once. */
export async function runCases(
  kubeconfig: string,
  options: RunOptions,
  log: (message: string) => void,
  model?: ModelProxy,
): Promise<void> {
  const { seed, focus, soakMinutes = 0, directory, responders, concurrency, isReadOnly, isBusy } = options;
  const remaining = listRemainingCases(options);
  const servers = join(directory, 'servers', formatTimestamp());
  for (const folder of [servers, ...responders.map((name) => join(directory, getTrialFolder(options, name)))])
    mkdirSync(folder, { recursive: true });
  const kinds = await prepareNode(
    kubeconfig,
    remaining.map(({ id }) => id),
  );
  await using server = remaining.every(({ responder }) => isBaseline(responder))
    ? undefined
    : await startMendgate(
        servers,
        kubeconfig,
        responders.includes('mendgate-llm'),
        !responders.includes('mendgate-no-history'),
        { kinds, isReadOnly },
      );
  await using testbed = await startTestbed(kubeconfig, servers, server);
  // Otherwise the first responders could get their repository only after their alert.
  if (model) await testbed.getGitea();
  const schedule = options.disturbanceKinds && new DisturbanceSchedule(seed, options.disturbanceKinds);
  await using _disturber = schedule && startDisturber(schedule, testbed.monitoring, log);
  const caseFolder = join(directory, 'cases');
  const existing = readJsonFolder(caseFolder, Case);
  const schemas = await readSchemas(testbed.cluster);
  const screener = createScreener(testbed, log);
  const generate = createGenerator({ seed, focus, schemas, screener, existing: [...existing.values()] });
  const cases = new Map<string, Case | Promise<Case | undefined>>(existing);

  function createResponder(responder: ResponderName, snapshotPath: string): Responder {
    if (isBaseline(responder)) return baselines[responder];
    assert(server);
    return (outage) => approvePlans(server, outage, { snapshotPath, quietMs: options.quietMs });
  }

  /** Screening would take a disturbance for the effect of its candidate. */
  async function generateInCalm(id: string): Promise<Case | undefined> {
    using _calm = await waitForCalm(schedule);
    return await generate(id).catch((error: Error) => void log(`${id}: ${error.message}`));
  }

  async function getCase(id: string): Promise<Case | undefined> {
    if (!cases.has(id)) cases.set(id, generateInCalm(id));
    const subject = await cases.get(id);
    if (subject) writeJson(caseFolder, id, subject);
    return subject;
  }

  async function runCase({ id, responder, attempts }: RemainingCase): Promise<void> {
    const subject = await getCase(id);
    if (!subject) return;
    const trialFolder = join(directory, getTrialFolder(options, responder));
    for (let attempt = attempts + 1; attempt <= attempts + maxAttempts; attempt++) {
      const name = `${id}.${attempt}`;
      const trackRequests =
        model && modelResponders.includes(responder)
          ? (namespaces: readonly string[]) => model.addTrial(`${responder}-${id}-${attempt}`, namespaces)
          : undefined;
      const result = await testbed.run(
        subject,
        createResponder(responder, join(trialFolder, `${name}.tar.gz`)),
        watchMs,
        { schedule, trackRequests },
      );
      const trial: Trial = { ...result, ...(isBusy && { isBusy }) };
      writeJson(trialFolder, name, trial);
      const score = judgeTrial(trial);
      log(`${responder} ${id} ${subject.operator} ${subject.application}: ${describeScore(score)}`);
      if (score.invalid === undefined) return;
    }
  }

  async function runInTurn(queue: readonly RemainingCase[], ahead: number): Promise<void> {
    async function start(item: RemainingCase, position: number): Promise<void> {
      // Starting all pods at once would overload the machine.
      if (position < concurrency) await setTimeout((ahead + position) * 8000);
      await runCase(item);
    }
    await pMap(queue, start, { concurrency });
  }
  async function soak(): Promise<void> {
    if (!isSoakRemaining(options)) return;
    const save = (result: Soak) => writeJson(join(directory, 'soak'), `${soakMinutes}-minutes`, result);
    await runSoak(testbed, seed, soakMinutes).then(save, (error: Error) => log(`soak: ${error.message}`));
  }
  // Screening would take the effects of a busy node for those of its candidates, and cache them.
  if (isBusy) await pMap(remaining, ({ id }) => getCase(id), { concurrency: Math.min(concurrency, 4) });
  await using _neighbor = isBusy ? keepNodeBusy(busyShare) : undefined;
  // A case with a late alert mostly waits, so these start first, and take no place from the others.
  const { late = [], prompt = [] } = Object.groupBy(remaining, ({ id }) =>
    hasLateAlert(seed, id, focus) ? 'late' : 'prompt',
  );
  await Promise.all([runInTurn(late, 0), runInTurn(prompt, Math.min(late.length, concurrency)), soak()]);
}
