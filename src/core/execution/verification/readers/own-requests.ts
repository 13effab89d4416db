// Measures the requests that Mendgate itself sends to a plan's address.

import { median } from 'simple-statistics';
import * as z from 'zod';
import type { Probe } from '../../../../contracts/probes/manifest.ts';
import type { RequestAddress, RequestBatch, RequestResult } from '../../../../contracts/probes/own-requests.ts';
import type { Proposal } from '../../../../contracts/remediation/remediation.ts';
import {
  type Indicator,
  type Measurement,
  ownRequestsId,
  type Verification,
} from '../../../../contracts/remediation/verification.ts';
import { toAddress } from '../../../probes/own-requests/address.ts';
import { keptSeconds, loadBatches, sendDueRequests } from '../../../probes/own-requests/send.ts';
import { listCourses } from '../course.ts';
import { listRunsToConfirm } from '../rule.ts';
import { hasUnusualFailures, measureRequests, type RequestCount, slotSeconds } from '../slots.ts';
import { isBad, isConclusive, roundTime, selectBefore, sumFailures, sumSeconds, sumTotals } from '../timeline.ts';
import { isKubeletPath } from './health-checks.ts';
import {
  assertClockAfterStart,
  baselinePeriod,
  type Definition,
  type FixRound,
  findIndicator,
  recordSample,
  toElapsed,
} from './round.ts';

/** A load balancer takes a moment to send requests to new pods. */
export const probeLagSeconds = 30;
/**
 * Without a limit from an owner, an answer fails if it takes this many times as long as usual, and at least `minMs`. That
 * is more than for users' requests, because only the fastest batch says what is usual, and no slow answer is tolerated.
 */
const slowness = { factor: 10, minMs: 2000 };
/** Nothing is known about the time before the incident, so this share of failures counts as usual. */
const usualShare = 0.005;
/** These requests begin only with the proposal, so they have seen less of a fault's pauses than a log has. */
const windows = 3;
/** Probes wait for their turns, and so can take all turns of a slow service. These requests then wait too. */
const starvation = { afterSeconds: 60, maxWaitSeconds: 20 };

/**
 * Whether users' requests or the team's own probe have shown the fault, and can confirm a recovery no later than these
 * requests could. Mendgate then neither sends nor counts its own.
 */
function isMeasuredByOthers(
  evidence: Pick<FixRound, 'indicators' | 'rollout' | 'elapsedSeconds' | 'settings'>,
): boolean {
  const { settings } = evidence;
  // A check is a request of Mendgate's too, and an alert resolves late.
  const others = listCourses(evidence).filter(
    ({ indicator: { id, kind, relation }, now }) =>
      id !== ownRequestsId && ['requests', 'metric'].includes(kind) && relation === 'affected' && now !== 'unknown',
  );
  return listRunsToConfirm(others, settings).some(({ course, requiredSeconds, requiredRequests }) => {
    const { indicator, before, after } = course;
    if (indicator.kind !== 'requests') return true;
    // The traffic before the fix stands in until enough has been counted since.
    const counted = after.filter(({ total }) => total !== undefined);
    const traffic = sumSeconds(counted) >= settings.stabilityWindowSeconds ? counted : before;
    const trafficSeconds = (requiredRequests * sumSeconds(traffic)) / sumTotals(traffic);
    const isClear = hasUnusualFailures({ total: sumTotals(before), failed: sumFailures(before) }, 0);
    return isClear && trafficSeconds <= Math.max(requiredSeconds, windows * settings.stabilityWindowSeconds);
  });
}

/** Sends the requests that are due between two checks of a fix. */
export async function sendRequestsBetweenChecks(
  ports: FixRound['ports'],
  { tenant, plan }: Proposal,
  verification: Verification,
): Promise<void> {
  if (plan.address && !isMeasuredByOthers(verification))
    await sendDueRequests(ports, tenant, plan.address, ports.clock.now());
}

/** Sends the requests that are due, and measures those since ten minutes before the fix. */
export async function readOwnRequests(round: FixRound): Promise<Indicator[]> {
  const { ports, proposal, now } = round;
  const { address, target: resource } = proposal.plan;
  if (address === undefined || round.isReplayed || isMeasuredByOthers(round)) return [];
  assertClockAfterStart(round);
  const previous = findIndicator(round, ownRequestsId);
  const silentSeconds = round.elapsedSeconds - (previous?.measurements.at(-1)?.to ?? Infinity);
  const maxWaitSeconds = silentSeconds >= starvation.afterSeconds ? starvation.maxWaitSeconds : 0;
  const refusal = await sendDueRequests(ports, proposal.tenant, address, now, maxWaitSeconds);
  const batches = (await loadBatches(ports.store, proposal.tenant, address)).filter(
    ({ at }) => at <= now && toElapsed(round, at) > -baselinePeriod.maxSeconds,
  );
  const state = updateState(readState(previous), address, batches);
  const earlier = previous?.measurements ?? [];
  const measured = isTelling(state, batches) ? measureBatches(round, address, batches, earlier) : [];
  const problem = refusal ?? batches.at(-1)?.problem;
  // Requests that cannot be sent are missed only if they have shown a failure, or if they stand for a probe of the plan.
  const isMissed = measured.some(isBad) || (address.source === 'probe' && refusal === undefined);
  if (problem === undefined ? measured.length === 0 : !isMissed) return [];

  const name = `Mendgate's requests to ${address.url}`;
  const definition: Definition = {
    id: ownRequestsId,
    name,
    resource,
    kind: 'requests',
    lagSeconds: probeLagSeconds,
    windows,
    state,
  };
  if (!(await isKubeletPath(round, address.url))) definition.isWork = true;
  if (problem !== undefined)
    return [
      recordSample(round, definition, { is: 'unknown', omitsName: true, message: `cannot be sent (${problem})` }),
    ];
  return [{ ...definition, relation: 'affected', reader: round.reader, measurements: measured }];
}

const State = z.object({ hasSucceeded: z.boolean().optional(), isRedirected: z.boolean().optional() });
type State = z.infer<typeof State>;
const readState = (indicator: Indicator | undefined): State => State.safeParse(indicator?.state).data ?? {};

const listStatuses = (batches: readonly RequestBatch[]): number[] =>
  batches.flatMap(({ results }) => results.map(([status]) => status));
const listLatestStatuses = (batches: readonly RequestBatch[]): number[] =>
  listStatuses(batches.filter(({ problem }) => problem === undefined).slice(-1));

const updateState = ({ hasSucceeded = false }: State, address: RequestAddress, batches: readonly RequestBatch[]) => ({
  hasSucceeded: hasSucceeded || listStatuses(batches).some((status) => isAccepted(address, status)),
  isRedirected: listLatestStatuses(batches).some(isRedirect),
});

/**
 * Whether the failures are those of the service. Until one request has succeeded, Mendgate may just lack a route or a
 * credential. A server's error shows that it has a route, and a client's error that it may lack more.
 */
const isTelling = ({ hasSucceeded }: State, batches: readonly RequestBatch[]): boolean =>
  hasSucceeded === true ||
  (listStatuses(batches).some((status) => status >= 500) &&
    !listLatestStatuses(batches).some((status) => status >= 400 && status < 500));

/** Whether Mendgate's own requests show all that a probe would, so that the probe need not run. */
export function coversProbe(round: FixRound, probe: Probe): boolean {
  const { address } = round.proposal.plan;
  if (address === undefined || toAddress(probe, 'probe')?.url !== address.url || 'contains' in probe) return false;
  const indicator = findIndicator(round, ownRequestsId);
  // A service that hangs must not delay the fix twice.
  if (indicator === undefined) return round.isBeforeFix && round.settings.sendRequests !== false;
  return readState(indicator).isRedirected !== true;
}

const isRedirect = (status: number): boolean => status >= 300 && status < 400;
const isSuccess = (status: number): boolean => status >= 200 && status < 300;
const isAccepted = (address: RequestAddress, status: number): boolean =>
  isRedirect(status) || (address.status?.includes(status) ?? isSuccess(status));

/**
 * Measures the stored batches again, because only the fast answers after a fix show that the earlier ones were slow.
 * The measurements of batches that are about to expire stay as they are.
 */
function measureBatches(
  round: FixRound,
  address: RequestAddress,
  batches: readonly RequestBatch[],
  earlier: readonly Measurement[],
): Measurement[] {
  const maxMs = address.maxLatencyMs ?? Math.max(slowness.minMs, slowness.factor * getUsualMs(batches));
  const hasFailed = ([status, ms]: RequestResult) => !isAccepted(address, status) || ms > maxMs;
  const since = round.elapsedSeconds - keptSeconds + 4 * slotSeconds;
  const slots = countSlots(round, batches, hasFailed).filter(({ from }) => from >= since);
  const kept = selectBefore(earlier, slots[0]?.from ?? Infinity).filter(isConclusive);
  return [...kept, ...measureRequests(kept, slots, { usualShare })];
}

/** The usual duration is that of the fastest batch. An error or a redirect can be much faster than real work. */
function getUsualMs(batches: readonly RequestBatch[]): number {
  const durations = batches.map(({ results }) => results.filter(([status]) => isSuccess(status)).map(([, ms]) => ms));
  return Math.min(...durations.filter(({ length }) => length > 0).map(median));
}

/** Joins consecutive batches into slots. No slot spans the start of the plan, or the moment when it took effect. */
function countSlots(
  round: FixRound,
  batches: readonly RequestBatch[],
  hasFailed: (result: RequestResult) => boolean,
): RequestCount[] {
  const { effectAt = Infinity } = round.rollout;
  const getOrigin = (time: number) => (time > effectAt ? effectAt : time > 0 ? 0 : -Infinity);
  const getSlot = (time: number) =>
    `${getOrigin(time)} ${Math.ceil((time - Math.max(0, getOrigin(time))) / slotSeconds)}`;
  const slots: RequestCount[] = [];
  for (const { at, seconds, results } of batches) {
    if (results.length === 0) continue;
    const [last, to] = [slots.at(-1), toElapsed(round, at)];
    const from = Math.max(roundTime(to - seconds), getOrigin(to), last?.to ?? -Infinity);
    const [total, failed] = [results.length, results.filter(hasFailed).length];
    if (last?.to === from && getSlot(last.to) === getSlot(to))
      slots.splice(-1, 1, { from: last.from, to, total: last.total + total, failed: last.failed + failed });
    else slots.push({ from, to, total, failed });
  }
  return slots;
}
