import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { ApprovalRequest } from '../../contracts/remediation/remediation.ts';
import type { UserSteps } from '../../contracts/remediation/user-steps.ts';
import type { Verification } from '../../contracts/remediation/verification.ts';
import { deriveCurrentRequestId, getRequestedSteps } from '../approvals/confirmations.ts';
import { acknowledgeRequest } from '../approvals/outbox.ts';
import { isOpen } from '../approvals/requests.ts';
import type { StepState } from '../execution/executors/executor.ts';
import { prepareLocks } from '../execution/locks.ts';
import { buildResult, getPollDelay } from '../execution/operations.ts';
import {
  concludeUserSteps,
  estimateStart,
  isBaselineOld,
  observeSteps,
  type UserStepResults,
} from '../execution/user-steps.ts';
import { createCheckContext } from '../execution/verification/context.ts';
import { postponeStart } from '../execution/verification/earlier-baseline.ts';
import { startVerification } from '../execution/verification/measure.ts';
import { findObjections } from '../incidents/objections.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { ignoreUnreadable } from '../incidents/reported-fixes/evidence.ts';
import { combine, type Transition } from '../incidents/transitions.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Key, Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit, readReceipt } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

const id = 'watch-user-steps';

/** An edit of the target may be a fix of the user's own. This leaves time for its pods to be replaced. */
const editSettleSeconds = 120;

/**
 * - `wait`: the request is open, or has yet to be opened.
 * - `continue`: a user has reported a change that does not show yet.
 * - `changed`: a suggestion is stale, and is planned again.
 */
type Output = { verdict: 'wait' | 'execute' | 'roll_back' } | { verdict: 'continue' | 'changed'; waitSeconds: number };

/**
 * Looks at the targets of the steps that a user is asked to run, with the reader's identity. It records the steps once
 * they show or are reported, and withdraws those that have become stale. Before a plan is suggested, it measures the
 * baseline for verification, because a user can run the plan at any moment.
 */
export const watchUserSteps = defineStep({
  id,
  name: 'Watch user steps',
  input: RemediationInput,
  async run(ports, input): Promise<Output> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposal = initial.proposal.value;
    const requestId = deriveCurrentRequestId(proposal);
    const scope = { tenant, incident, receipt: `${id}#${requestId}` };
    const ended = await readReceipt<Output>(store, scope);
    if (ended !== undefined) return ended;

    const key = keys.approvalRequest(tenant, incident, requestId);
    const request = await loadItem(store, schemas.approvalRequest, key);
    const userSteps = getRequestedSteps(proposal);
    if (request === undefined || userSteps === undefined) {
      if (!userSteps?.isRead) await storeBaseline(ports, initial, now);
      return { verdict: 'wait' };
    }
    const { status, report } = request.value;
    // The workflow goes on to read a decision that has just been made.
    if (!isOpen(request.value) && status !== 'done') return { verdict: 'wait' };

    const states = await observeSteps(userSteps, { ports, proposal });
    const conclusion = concludeUserSteps({ plan: proposal.plan, userSteps, states, report, now });
    if (conclusion === undefined) {
      const seen = userSteps.positions.filter((_, order) =>
        states.slice(0, order + 1).every(({ is }) => is === 'applied'),
      );
      await updateRequest(ports, initial, request, seen, now);
      if (report) return { verdict: 'continue', waitSeconds: getPollDelay(report.at, now) };
      if (request.value.kind !== 'suggestion') return { verdict: 'wait' };
      if (states.every(isWaiting)) await renewBaseline(ports, initial, userSteps, now);
      else if (!request.value.takenBy && states.every((state) => isWaiting(state) || state.is === 'unknown'))
        await renewUntakenBaseline(ports, initial, key, now);
      return { verdict: 'wait' };
    }
    const ranAfter = estimateStart(states, initial.remediation.value, report, now);
    return commit<Output>(store, scope, async () => {
      const latest = await requireItem(store, schemas.approvalRequest, key, `approval request ${requestId}`);
      if (latest.value.status !== status) throw answeredError();
      const context = await loadRemediationContext(store, input);
      const { hasStarted, problem } = conclusion;
      if (latest.value.kind !== 'suggestion' || hasStarted || problem === undefined)
        return buildResults(store, context, latest, { ...conclusion, userSteps, ranAfter }, now);
      const isEdited = states.some(({ is }) => is === 'stale');
      return buildWithdrawal(store, context, latest, { reason: problem, isEdited }, now);
    });
  },
});

const answeredError = () =>
  new MendgateError('Contended', 'a user answered the request while its steps were checked', 'Check them again.');

async function measureBaseline(ports: StepPorts<typeof id>, context: RemediationContext, now: Instant) {
  const proposal = context.proposal.value;
  const settings = (await ports.settings.read(proposal.tenant, 'recovery')).value;
  return startVerification(createCheckContext(ports, proposal, now), context.incident.value, settings);
}

const getBaselineKey = ({ proposal: { value } }: RemediationContext) =>
  keys.verification(value.tenant, value.incident, value.id);

const getUntakenKey = ({ proposal: { value } }: RemediationContext) =>
  keys.untakenBaseline(value.tenant, value.incident, value.id);

async function storeBaseline(ports: StepPorts<typeof id>, context: RemediationContext, now: Instant): Promise<void> {
  const key = getBaselineKey(context);
  if (await ports.store.get(key)) return;
  // If a concurrent attempt finished first, its baseline stays.
  await ports.store.write([createItem(schemas.verification, key, await measureBaseline(ports, context, now))]);
}

/**
 * Measures the baseline again, so that a fix gets neither credit nor blame for what happened while it waited. That is
 * possible only while Mendgate can see that no step has run.
 */
async function renewBaseline(
  ports: StepPorts<typeof id>,
  context: RemediationContext,
  userSteps: UserSteps,
  now: Instant,
): Promise<void> {
  const stored = await loadItem(ports.store, schemas.verification, getBaselineKey(context));
  const baseline = stored && (await measureIfOld(ports, context, stored.value, now));
  if (stored === undefined || baseline === undefined) return;
  const states = await observeSteps(userSteps, { ports, proposal: context.proposal.value });
  if (states.every(isWaiting)) await ports.store.write([updateItem(schemas.verification, stored, baseline)]);
}

/**
 * Measures the baseline of steps that Mendgate cannot see, until a user takes them. It is kept apart and counts only if
 * somebody does, because a user can also run the steps unannounced, and it may then show their effect.
 */
async function renewUntakenBaseline(
  ports: StepPorts<typeof id>,
  context: RemediationContext,
  requestKey: Key,
  now: Instant,
): Promise<void> {
  const { store } = ports;
  const key = getUntakenKey(context);
  const stored = await loadItem(store, schemas.verification, key);
  const latest = stored ?? (await loadItem(store, schemas.verification, getBaselineKey(context)));
  const baseline = latest && (await measureIfOld(ports, context, latest.value, now));
  if (baseline === undefined || (await loadItem(store, schemas.approvalRequest, requestKey))?.value.takenBy) return;
  await store.write([upsertItem(schemas.verification, key, stored, baseline)]);
}

/** Returns undefined if the previous baseline is recent, or if the target cannot be read. */
async function measureIfOld(
  ports: StepPorts<typeof id>,
  context: RemediationContext,
  previous: Verification,
  now: Instant,
): Promise<Verification | undefined> {
  if (!isBaselineOld(previous.startedAt, context.remediation.value.openedAt, now)) return undefined;
  return measureBaseline(ports, context, now).catch(ignoreUnreadable);
}

const isWaiting = ({ is }: StepState): boolean => is === 'waiting';

/** While a request is open, a user can run some of its steps, a freeze can begin, and the policy can change. */
async function updateRequest(
  ports: StepPorts<typeof id>,
  context: RemediationContext,
  request: Stored<ApprovalRequest>,
  seen: number[],
  now: Instant,
): Promise<void> {
  const next = {
    ...request.value,
    seen: seen.length > 0 ? seen : undefined,
    objections: await findObjections(ports, context, request.value, now),
  };
  if (isJsonEqual(next.seen, request.value.seen) && isJsonEqual(next.objections, request.value.objections)) return;
  // After a conflict, the next look tries again.
  await ports.store.write([updateItem(schemas.approvalRequest, request, next)]);
}

async function buildWithdrawal(
  store: Store,
  context: RemediationContext,
  request: Stored<ApprovalRequest>,
  { reason, isEdited }: { reason: string; isEdited: boolean },
  now: Instant,
): Promise<ChangeSet<Output>> {
  const { proposal } = context;
  return {
    output: { verdict: 'changed', waitSeconds: isEdited ? editSettleSeconds : 1 },
    writes: [
      ...(await acknowledgeRequest(store, request, { status: 'superseded', withdrawnBecause: reason }, now)),
      updateItem(schemas.proposal, proposal, { ...proposal.value, status: 'invalidated' }),
      ...(await buildRemediationUpdate(store, context, now, { status: 'planning', reason })),
    ],
    log: [buildSystemEntry(id, now, 'plan_invalidated', proposal.value.id, { message: reason })],
  };
}

/** Records the steps as Mendgate's own are recorded, so that all that follows is the same for both. */
async function buildResults(
  store: Store,
  context: RemediationContext,
  request: Stored<ApprovalRequest>,
  { results, problem, userSteps, ranAfter }: UserStepResults & { userSteps: UserSteps; ranAfter: Instant },
  now: Instant,
): Promise<ChangeSet<Output>> {
  const proposal = context.proposal.value;
  const { direction, positions } = userSteps;
  const { kind, report } = request.value;
  const isSuggestion = kind === 'suggestion';
  const operations = results.map((result, order) =>
    buildResult({ proposal, index: positions[order] ?? 0, direction }, result, id, now),
  );
  const isDone = problem === undefined;
  const ending = isDone ? ({ status: 'done' } as const) : ({ status: 'withdrawn', withdrawnBecause: problem } as const);
  const isUnreported = isDone && report === undefined;
  return {
    output: { verdict: direction === 'forward' ? 'execute' : 'roll_back' },
    ...combine(
      {
        writes: await acknowledgeRequest(store, request, ending, now),
        log: isUnreported
          ? [buildSystemEntry(id, now, 'steps_observed', request.value.id, { proposal: proposal.id })]
          : [],
      },
      ...operations,
      isSuggestion ? await buildStart(store, context, request.value, ranAfter, now) : {},
    ),
  };
}

/** The change is made whether or not its locks are free. With them, no other plan disturbs its verification. */
async function buildStart(
  store: Store,
  context: RemediationContext,
  { takenBy }: ApprovalRequest,
  ranAfter: Instant,
  now: Instant,
): Promise<Partial<Transition>> {
  const locks = await prepareLocks(store, context.proposal.value);
  const update = await buildRemediationUpdate(store, context, now, { status: 'running', reason: 'run by a user' });
  const writes = [...update, ...('writes' in locks ? locks.writes : [])];
  const stored = await loadItem(store, schemas.verification, getBaselineKey(context));
  if (stored === undefined) return { writes };
  const untaken = takenBy && (await loadItem(store, schemas.verification, getUntakenKey(context)))?.value;
  const baseline = untaken && untaken.startedAt > stored.value.startedAt ? untaken : stored.value;
  const started = ranAfter > baseline.startedAt ? postponeStart(baseline, ranAfter) : baseline;
  return { writes: [...writes, updateItem(schemas.verification, stored, started)] };
}
