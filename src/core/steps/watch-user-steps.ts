import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { acknowledgeRequest } from '../approvals/outbox.ts';
import { isOpen } from '../approvals/requests.ts';
import type { StepState } from '../execution/executors/executor.ts';
import { prepareLocks } from '../execution/locks.ts';
import { buildResult, getPollDelay } from '../execution/operations.ts';
import { findObjections } from '../incidents/objections.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { combine } from '../incidents/transitions.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit, readReceipt } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildVerificationStart, renewBaseline, storeBaseline } from '../user-steps/baseline.ts';
import { concludeUserSteps, type UserStepResults } from '../user-steps/conclude.ts';
import { observeSteps } from '../user-steps/observe.ts';
import { isSuggestion } from '../user-steps/request.ts';
import { defineStep } from './step.ts';

const id = 'watch-user-steps';

/** An edit of the target may be a fix of the user's own. This leaves time for its pods to be replaced. */
const editSettleSeconds = 120;

/**
 * - `wait`: the request is open, or has yet to be opened.
 * - `continue`: a user has reported a change that does not show yet.
 * - `changed`: a suggestion is stale, and is planned again.
 */
type Output = { branch: 'wait' | 'execute' | 'roll_back' } | { branch: 'continue' | 'changed'; waitSeconds: number };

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
    const request = await loadItem(store, schemas.userStepRequest, key);
    if (request === undefined) {
      if (!isReadPlan(proposal.plan)) await storeBaseline(ports, initial, now);
      return { branch: 'wait' };
    }
    const { status, userSteps, report } = request.value;
    // The workflow goes on to read a decision that has just been made.
    if (!isOpen(request.value) && status !== 'done') return { branch: 'wait' };

    const states = await observeSteps(userSteps, { ports, proposal });
    const conclusion = concludeUserSteps({ plan: proposal.plan, userSteps, states, report, now });
    if (conclusion === undefined) {
      // While a request is open, a user can run some of its steps, a freeze can begin, and the policy can change.
      const seen = userSteps.positions.filter((_, order) => states.slice(0, order + 1).every(isApplied));
      const next = { ...request.value, seen, objections: await findObjections(ports, initial, request.value, now) };
      // After a conflict, the next look tries again.
      if (!isJsonEqual(next, request.value)) await store.write([updateItem(schemas.userStepRequest, request, next)]);
      if (report) return { branch: 'continue', waitSeconds: getPollDelay(report.at, now) };
      if (isSuggestion(request.value)) await renewBaseline(ports, initial, request, states, now);
      return { branch: 'wait' };
    }
    return commit<Output>(store, scope, async () => {
      const latest = await requireItem(store, schemas.userStepRequest, key, `request ${requestId}`);
      if (latest.value.status !== status) throw answeredError();
      const context = await loadRemediationContext(store, input);
      const { hasStarted, problem } = conclusion;
      if (!isSuggestion(latest.value) || hasStarted || problem === undefined)
        return buildResults(store, context, latest, { ...conclusion, states }, now);
      const isEdited = states.some(({ is }) => is === 'stale');
      return buildWithdrawal(store, context, latest, { reason: problem, isEdited }, now);
    });
  },
});

const isApplied = (state: StepState | undefined): boolean => state?.is === 'applied';

const answeredError = () =>
  new MendgateError('Contended', 'a user answered the request while its steps were checked', 'Check them again.');

async function buildWithdrawal(
  store: Store,
  context: RemediationContext,
  request: Stored<UserStepRequest>,
  { reason, isEdited }: { reason: string; isEdited: boolean },
  now: Instant,
): Promise<ChangeSet<Output>> {
  const { proposal } = context;
  const next: UserStepRequest = { ...request.value, status: 'superseded', withdrawnBecause: reason };
  return {
    output: { branch: 'changed', waitSeconds: isEdited ? editSettleSeconds : 1 },
    writes: [
      ...(await acknowledgeRequest(store, request, next, now)),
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
  request: Stored<UserStepRequest>,
  { results, problem, states }: UserStepResults & { states: readonly StepState[] },
  now: Instant,
): Promise<ChangeSet<Output>> {
  const proposal = context.proposal.value;
  const { userSteps, report } = request.value;
  const { direction, positions } = userSteps;
  const next: UserStepRequest = {
    ...request.value,
    status: problem === undefined ? 'done' : 'withdrawn',
    withdrawnBecause: problem,
    seen: positions.filter((_, order) => isApplied(states[order])),
  };
  const isUnreported = problem === undefined && report === undefined;
  return {
    output: { branch: direction === 'forward' ? 'execute' : 'roll_back' },
    ...combine(
      {
        writes: await acknowledgeRequest(store, request, next, now),
        log: isUnreported ? [buildSystemEntry(id, now, 'steps_observed', next.id, { proposal: proposal.id })] : [],
      },
      ...results.map((result, order) =>
        buildResult({ proposal, index: positions[order] ?? 0, direction }, result, id, now),
      ),
      isSuggestion(next) ? { writes: await buildStart(store, context, request, states, now) } : {},
    ),
  };
}

/** The change is made whether or not its locks are free. With them, no other plan disturbs its verification. */
async function buildStart(
  store: Store,
  context: RemediationContext,
  request: Stored<UserStepRequest>,
  states: readonly StepState[],
  now: Instant,
): Promise<Write[]> {
  const locks = await prepareLocks(store, context.proposal.value);
  return [
    ...(await buildRemediationUpdate(store, context, now, { status: 'running', reason: 'run by a user' })),
    ...('writes' in locks ? locks.writes : []),
    ...(await buildVerificationStart(store, context, request, states, now)),
  ];
}
