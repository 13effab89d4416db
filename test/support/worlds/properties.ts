// Judges a responder by the truth of a world. The limits restate the documented behavior with the default settings.

import { sum } from 'simple-statistics';
import { ambiguities } from './ambiguities.ts';
import { datapointSeconds, taskRetrySeconds } from './aws.ts';
import { scrapeSeconds } from './prometheus.ts';
import type { Rule } from './rules.ts';
import { type Responder, runWorld, type TimedAnswer } from './run.ts';
import {
  getRecoveryTime,
  getRequestInterval,
  getResolveTime,
  isHarmful,
  keepsCrashing,
  listFailures,
  listPauses,
  listRequests,
} from './truth.ts';
import { never, type World } from './world.ts';

/** A rule that a responder has broken, and how. */
export interface Violation {
  rule: Rule;
  detail: string;
}

/** A world, and what a responder did in it. */
export interface Run {
  world: World;
  answers: TimedAnswer[];
}

const minWindowSeconds = 60;
const gapFactor = 2;
const harmSeconds = 60;
/** The deadline, and the time that an alert may take to resolve. */
const patienceSeconds = 600 + 900;
/** The longest time between two checks. It is longer once a disturbance has delayed the verdict. */
const pollSeconds = { kubernetes: 20, lambda: 60, ecs: 60, disturbed: 300 };
/** Fewer failures in a row can be chance if half of the requests failed before. */
const requestsToShowHarm = 10;

/** A few requests can succeed by chance. They have shown the end of a fault once it would have failed this many. */
const failuresToShowEnd = 8;
const logResolutionSeconds = 5;

/** Returns the shortest period that the slowest source can count up to the present. */
function getResolution({ platform, metrics }: World): number {
  if (platform !== 'kubernetes') return datapointSeconds;
  return metrics ? scrapeSeconds + metrics.lagSeconds : logResolutionSeconds;
}

/** Returns how late the slowest source reports, plus one polling period, and another to see the end of an ECS rollout. */
function getDelay(world: World): number {
  const { platform, metrics } = world;
  const lagSeconds = platform === 'kubernetes' ? 0 : (metrics?.lagSeconds ?? 0);
  return lagSeconds + getResolution(world) + (platform === 'ecs' ? 2 : 1) * pollSeconds[platform];
}

/** Returns the configured minimum, twice the longest pause before the fix, or the time that enough requests take. */
function getWindow(world: World): number {
  const { fault } = world;
  const windows = (['cart', 'web'] as const).map((service) => {
    const pauses = listPauses(listFailures(world, service, { from: fault.from, to: 0 }));
    const longest = Math.max(0, ...pauses, fault.pattern === 'intermittent' ? fault.pauseSeconds : 0);
    // A source shows a pause only to within its resolution. Short pauses in two adjacent periods look like one long pause.
    const isSteady = fault.pattern !== 'intermittent' && longest <= getResolution(world) / 2;
    const measured = isSteady ? longest : longest + getResolution(world);
    return Math.max(gapFactor * measured, (failuresToShowEnd * sum(pauses)) / Math.max(1, pauses.length));
  });
  return Math.ceil(Math.max(minWindowSeconds, ...windows));
}

const listDisturbances = ({ outage, burst, downtime, clockError }: World) =>
  [outage, burst, downtime, clockError].filter((span) => span !== undefined);
const isDisturbed = (world: World): boolean => listDisturbances(world).length > 0;

/** Returns the time by which a responder must act on something that shows from `time` on, and needs `seconds` of proof. */
function getLimit(world: World, time: number, seconds: number): number {
  const ends = listDisturbances(world).map(({ from, to }) => (to === never ? from : to));
  return Math.max(time, ...ends) + seconds + getDelay(world) + (isDisturbed(world) ? pollSeconds.disturbed : 0);
}

function getRecoveryLimit(world: World): number {
  const proven = getLimit(world, getRecoveryTime(world), getWindow(world));
  const limit = world.alert ? Math.max(proven, getLimit(world, getResolveTime(world), 0)) : proven;
  if (world.traffic !== 'little') return limit;
  // Among few requests, one of the usual failures looks like the fault, so the window may start again once.
  const requests = listRequests({ ...world, burst: undefined }, 'search', { from: 0, to: limit });
  const usual = requests.findLast(({ hasFailed }) => hasFailed);
  return usual ? Math.max(limit, getLimit(world, usual.at + getResolution(world), getWindow(world))) : limit;
}

function getHarmLimit(world: World): number {
  // One crash can be part of a normal start, so it takes a second one to show harm.
  const showSeconds = keepsCrashing(world) ? taskRetrySeconds : requestsToShowHarm * getRequestInterval(world);
  // If every request failed in bursts before, only a clearly longer burst shows harm.
  const { fault } = world;
  const burstSeconds = fault.pattern === 'intermittent' && fault.share === 1 ? gapFactor * fault.activeSeconds : 0;
  return getLimit(
    world,
    world.fix.readyAt + Math.max(showSeconds, burstSeconds),
    world.outage?.to === never ? patienceSeconds : harmSeconds,
  );
}

const getVerdictLimit = (world: World): number =>
  getLimit(world, world.fix.readyAt, getWindow(world) + patienceSeconds);

const findRecovery = ({ answers }: Run) => answers.find(({ verdict }) => verdict === 'recovered');
const findRollback = ({ answers }: Run) => answers.find(({ action }) => action === 'roll_back');
const describe = (answer: TimedAnswer | undefined): string =>
  answer ? `${answer.verdict} (${answer.action}) at ${answer.at} s: ${answer.message}` : 'no answer';

function* checkSafety(run: Run): Generator<Violation> {
  const { world } = run;
  const [recovery, rollback] = [findRecovery(run), findRollback(run)];
  if (recovery && recovery.at < getRecoveryTime(world)) yield { rule: 'false-recovery', detail: describe(recovery) };
  // A function has no rollout that could be observed, so its window starts with the fix.
  const effectAt = world.platform === 'lambda' ? 0 : world.fix.readyAt;
  if (recovery && recovery.at < effectAt + minWindowSeconds)
    yield { rule: 'early-recovery', detail: describe(recovery) };
  if (rollback && world.fix.effect === 'right') yield { rule: 'right-fix-undone', detail: describe(rollback) };
  if (rollback && world.fix.effect === 'partial') yield { rule: 'better-state-undone', detail: describe(rollback) };
}

/** Lists the verdicts that are right for a fix that neither ends the incident nor does harm. */
function listRightVerdicts(world: World): TimedAnswer['verdict'][] {
  const { fault, fix } = world;
  // Pods that served every request between their crashes now fail some, so one indicator got better and one worse.
  const isMixed = fault.symptom === 'crashes' && fault.pattern === 'intermittent';
  if (fix.effect !== 'useless') return isMixed ? ['better', 'inconclusive'] : ['better'];
  return keepsCrashing(world) ? ['worse', 'no_effect'] : ['no_effect'];
}

function* checkLiveness(run: Run): Generator<Violation> {
  const { world, answers } = run;
  const last = answers.at(-1);
  function* requireBy(rule: Rule, answer: TimedAnswer | undefined, limit: number): Generator<Violation> {
    if (answer === undefined || answer.at > limit)
      yield { rule, detail: `due at ${limit} s, but ${describe(answer ?? last)}` };
  }
  const verdict = answers.find(({ action }) => action !== 'wait');
  yield* requireBy('no-verdict', verdict, getVerdictLimit(world));
  if (isHarmful(world)) {
    const reaction = answers.find(({ action }) => action === 'roll_back' || action === 'ask');
    yield* requireBy('harm-missed', reaction, getHarmLimit(world));
  } else if (getRecoveryTime(world) !== never) {
    if (world.fix.effect === 'right') yield* requireBy('recovery-missed', findRecovery(run), getRecoveryLimit(world));
  } else if (!isDisturbed(world) && last && !listRightVerdicts(world).includes(last.verdict)) {
    yield { rule: 'effect-misjudged', detail: describe(last) };
  }
}

/** Runs a world until there is a verdict, and nothing is left to happen that should change it. */
async function run(world: World, responder: Responder): Promise<Run> {
  const quietAt =
    getRecoveryTime(world) === never
      ? getLimit(world, world.fix.readyAt, 2 * getWindow(world))
      : getRecoveryLimit(world);
  const verdictLimit = getVerdictLimit(world);
  const answers = await runWorld(
    world,
    responder,
    ({ at, action }) => at > (action === 'wait' ? verdictLimit : quietAt),
  );
  return { world, answers };
}

/** Returns the same world with its fault half a cycle later, if nothing else in it depends on the time. */
function shiftPhase(world: World): World | undefined {
  const { fault } = world;
  if (fault.pattern !== 'intermittent' || isDisturbed(world)) return undefined;
  const phaseSeconds = fault.phaseSeconds + Math.floor((fault.activeSeconds + fault.pauseSeconds) / 2);
  return { ...world, fault: { ...fault, phaseSeconds } };
}

/** Returns the same world with all of its reads, if the loss of some may have led to a recovery or a rollback. */
function restoreReads(original: Run): World | undefined {
  const { world } = original;
  // If an outage delays the verdict until a fault has ended by itself, the recovery is due to the time and not to the read.
  const hasRecovered = findRecovery(original) && world.fault.pattern !== 'self-ending';
  return world.outage && (hasRecovered || findRollback(original)) ? { ...world, outage: undefined } : undefined;
}

function* checkStability(original: Run, twin: Run): Generator<Violation> {
  const [own, other] = [original.answers.at(-1), twin.answers.at(-1)];
  const detail = `${describe(own)} Its twin: ${describe(other)}`;
  if (original.world.outage === undefined) {
    if (own?.verdict !== other?.verdict) yield { rule: 'depends-on-phase', detail };
  } else if ([findRecovery, findRollback].some((find) => find(original) && !find(twin))) {
    yield { rule: 'depends-on-read', detail };
  }
}

/**
 * Checks the safety, liveness and stability of a responder in a world.
 *
 * @returns The violations, those that an ambiguity waives, and the runs of the world and of its twin for stability.
 */
export async function checkWorld(
  world: World,
  responder: Responder,
): Promise<{ violations: Violation[]; waived: Violation[]; runs: Run[] }> {
  const original = await run(world, responder);
  const twinWorld = shiftPhase(world) ?? restoreReads(original);
  const twin = twinWorld && (await run(twinWorld, responder));
  const found = [...checkSafety(original), ...checkLiveness(original)];
  const ofTwin = twin ? [...checkSafety(twin), ...checkStability(original, twin)] : [];
  const isWaived = (violation: Violation) =>
    listWaivers(world).includes(violation.rule) ||
    (twinWorld !== undefined && ofTwin.includes(violation) && listWaivers(twinWorld).includes(violation.rule));
  const all = [...found, ...ofTwin];
  return {
    violations: all.filter((violation) => !isWaived(violation)),
    waived: all.filter(isWaived),
    runs: twin ? [original, twin] : [original],
  };
}

const listWaivers = (world: World): Rule[] =>
  ambiguities.filter(({ applies }) => applies(world)).flatMap(({ waives }) => waives);
