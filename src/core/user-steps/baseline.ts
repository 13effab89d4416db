// A user can run a suggested plan at any moment, so the baseline of its verification is measured while it waits.

import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Verification } from '../../contracts/remediation/verification.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';
import { getWatchDelay } from '../approvals/follow-ups.ts';
import type { StepState } from '../execution/executors/executor.ts';
import { type CheckContext, createCheckContext } from '../execution/verification/context.ts';
import { postponeStart } from '../execution/verification/earlier-baseline.ts';
import { startVerification } from '../execution/verification/measure.ts';
import type { RemediationContext } from '../incidents/remediation.ts';
import { ignoreUnreadable } from '../incidents/reported-fixes/evidence.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { type ObservePorts, observeSteps } from './observe.ts';

type BaselinePorts = CheckContext['ports'] & ObservePorts & Pick<Ports, 'store' | 'settings'>;

/** Measuring costs more than a look at the targets, so it is done less often. */
const looksPerBaseline = 12;

const getBaselineKey = ({ proposal: { value } }: RemediationContext) =>
  keys.verification(value.tenant, value.incident, value.id);

const getUntakenKey = ({ proposal: { value } }: RemediationContext) =>
  keys.untakenBaseline(value.tenant, value.incident, value.id);

async function measureBaseline(ports: BaselinePorts, context: RemediationContext, now: Instant) {
  const proposal = context.proposal.value;
  const settings = (await ports.settings.read(proposal.tenant, 'recovery')).value;
  return startVerification(createCheckContext(ports, proposal, now), context.incident.value, settings);
}

/** Measures and stores the baseline of a plan, unless it has one. */
export async function storeBaseline(ports: BaselinePorts, context: RemediationContext, now: Instant): Promise<void> {
  const key = getBaselineKey(context);
  if (await ports.store.get(key)) return;
  // If a concurrent attempt finished first, its baseline stays.
  await ports.store.write([createItem(schemas.verification, key, await measureBaseline(ports, context, now))]);
}

/**
 * Measures the baseline again while no step has run, so that a fix gets neither credit nor blame for what happened while
 * it waited. If Mendgate cannot see a step, that is done only until a user takes it. Such a baseline is kept apart and
 * counts only if somebody does, because a user can also run the step unannounced, and it may then show the effect.
 */
export async function renewBaseline(
  ports: BaselinePorts,
  context: RemediationContext,
  request: Stored<UserStepRequest>,
  states: readonly StepState[],
  now: Instant,
): Promise<void> {
  const { store } = ports;
  const isVisible = states.every(isWaiting);
  if (!isVisible && (isTaken(request) || !states.every((state) => isWaiting(state) || state.is === 'unknown'))) return;
  const key = isVisible ? getBaselineKey(context) : getUntakenKey(context);
  const stored = await loadItem(store, schemas.verification, key);
  const latest = stored ?? (await loadItem(store, schemas.verification, getBaselineKey(context)));
  if (latest === undefined || !isOld(latest.value, context, now)) return;
  const baseline = await measureBaseline(ports, context, now).catch(ignoreUnreadable);
  if (baseline === undefined) return;
  // A user may have started during the measurement.
  const hasStarted = isVisible
    ? !(await observeSteps(request.value.userSteps, { ports, proposal: context.proposal.value })).every(isWaiting)
    : isTaken((await loadItem(store, schemas.userStepRequest, request.key)) ?? request);
  if (!hasStarted) await store.write([upsertItem(schemas.verification, key, stored, baseline)]);
}

const isWaiting = ({ is }: StepState): boolean => is === 'waiting';

const isTaken = ({ value }: Stored<UserStepRequest>): boolean => value.takenBy.length > 0;

const isOld = ({ startedAt }: Verification, { remediation }: RemediationContext, now: Instant): boolean =>
  secondsBetween(startedAt, now) >= looksPerBaseline * getWatchDelay(remediation.value.openedAt, now);

/**
 * Builds the write that starts the verification when the steps were run, so that what failed while they waited does not
 * count against them. A change that Mendgate can see was made after its previous look. Any other counts from its report.
 */
export async function buildVerificationStart(
  store: Store,
  context: RemediationContext,
  request: Stored<UserStepRequest>,
  states: readonly StepState[],
  now: Instant,
): Promise<Write[]> {
  const stored = await loadItem(store, schemas.verification, getBaselineKey(context));
  if (stored === undefined) return [];
  const untaken = isTaken(request) && (await loadItem(store, schemas.verification, getUntakenKey(context)))?.value;
  const baseline = untaken && untaken.startedAt > stored.value.startedAt ? untaken : stored.value;
  const ranAfter = states.some(({ is }) => is === 'applied')
    ? addSeconds(now, -2 * getWatchDelay(context.remediation.value.openedAt, now))
    : (request.value.report?.at ?? now);
  const started = ranAfter > baseline.startedAt ? postponeStart(baseline, ranAfter) : baseline;
  return [updateItem(schemas.verification, stored, started)];
}
