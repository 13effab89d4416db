import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { defaultAlertResolveSeconds } from '../../contracts/config/settings.ts';
import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import type { ApprovalRequest, Proposal } from '../../contracts/remediation/remediation.ts';
import { describeHold } from '../../views/remediation/policy.ts';
import { formatSchedule } from '../../views/remediation/timing.ts';
import { queueFollowUpEmails } from '../approvals/outbox.ts';
import { deriveApprovalId, isOpen } from '../approvals/requests.ts';
import { shareDescriptions } from '../diagnosis/aws/shared-descriptions.ts';
import { predictApprovalLapse } from '../execution/authorization.ts';
import { prepareLocks } from '../execution/locks.ts';
import { getPollDelay } from '../execution/operations.ts';
import { checkPrecondition } from '../execution/precondition-checks.ts';
import { checkPreconditions, type PreconditionBranch, toRemediationUpdate } from '../execution/preconditions.ts';
import { type CheckContext, createCheckContext } from '../execution/verification/context.ts';
import { startVerification } from '../execution/verification/measure.ts';
import { recurrenceFactor } from '../execution/verification/readers/growth.ts';
import { maxConfirmSeconds } from '../execution/verification/rule.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { combine, findFiringAlert, type Transition } from '../incidents/transitions.ts';
import { decideAgain } from '../learning/track-record.ts';
import { findNewObjection } from '../planning/check-plan.ts';
import { checkLivePlan } from '../planning/live-state.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { pickStricterDecision } from '../policy/evaluate.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { prepareStart } from '../policy/limits.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

const id = 'revalidate-preconditions';
type Output = { branch: PreconditionBranch } | { branch: 'blocked'; notBefore: Instant };

/**
 * Runs the final checks before execution: no other plan is changing the same resources, the preconditions are met, the
 * safety check has no new objection, the current policy allows the plan, the approval matches the plan hash and still
 * counts, and the kill switch is off. It waits for freezes, for hourly limits and for a problem that comes and goes to
 * show again. It then takes the locks and stores the baseline for verification.
 */
export const revalidatePreconditions = defineStep({
  id,
  name: 'Revalidate preconditions',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposal = initial.proposal.value;
    const scope = { tenant, incident, receipt: `${getStepIdempotencyKey(id, input)}#${proposal.id}` };
    const delay = await checkStartTime(ports, proposal);
    if (typeof delay === 'string') return commit(store, scope, () => refuseLatePlan(store, input, delay));
    if (delay !== undefined) return { branch: 'blocked', notBefore: delay.until } satisfies Output;
    const locks = await prepareLocks(store, proposal);
    if ('blocked' in locks) return commit(store, scope, () => holdPlan(ports, input, locks.blocked));
    // A plan that is still held does not need new evidence.
    const held = initial.remediation.value.blockedSince && (await checkStart(ports, initial));
    if (held && 'hold' in held) return commit(store, scope, () => holdPlan(ports, input, describeHold(held.hold)));

    const readers = { ...ports, aws: shareDescriptions(ports.aws) };
    const checks = createCheckContext(readers, proposal, now);
    const results = await Promise.all(proposal.plan.preconditions.map((item) => checkPrecondition(item, checks)));
    // Any other result already keeps the plan from running.
    const safety = results.every(({ is }) => is === 'valid')
      ? await checkLivePlan(readers, proposal, initial.incident.value, now)
      : undefined;
    return commit<Output>(store, scope, async () => {
      if (!isJsonEqual(locks, await prepareLocks(store, proposal)))
        throw new MendgateError('Contended', 'another plan started while evidence was collected', 'Retry the check.');
      const context = await loadRemediationContext(store, input);
      const decision = await reevaluatePolicy(ports, context);
      const requestKey = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal.id));
      const request = await loadItem(store, schemas.approvalRequest, requestKey);
      const { branch, message, hasLapsed } = checkPreconditions({
        plan: context.proposal.value.plan,
        cluster: context.proposal.value.cluster,
        results,
        objection: safety && findNewObjection(safety, proposal.plan),
        policy: decision,
        approved: request?.value.status === 'approved' ? request.value.planHash : undefined,
        stopped: await isKillSwitchOn(store, tenant),
        lapse: (await predictApprovalLapse(ports, context.proposal.value, ports.clock.now()))?.message,
        mayReturn: await mayProblemReturn(ports, context, now),
      });
      if (branch === 'quiet') return awaitProblem(store, context, message, now);
      const start = branch === 'valid' ? await checkStart(ports, context) : { writes: [] };
      if ('hold' in start) return holdPlan(ports, input, describeHold(start.hold));
      const update = { ...toRemediationUpdate(branch, message), blockedSince: undefined, quietSince: undefined };
      const writes = await buildRemediationUpdate(store, context, now, update);
      if (branch === 'valid') writes.push(...locks.writes, ...start.writes, await buildBaseline(checks, context));
      // Approvers must see why a plan that was auto-approved now needs them.
      if (branch === 'needs_approval' && context.proposal.value.policy?.verdict === 'allow')
        writes.push(updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, policy: decision }));
      const record = await checks.getEvidence();
      const evidence =
        record === undefined ? null : await ports.objects.put(new TextEncoder().encode(JSON.stringify(record)));
      const detail = { verdict: branch, message, evidence, policy: decision.band };
      const log = [buildSystemEntry(id, now, 'preconditions_revalidated', proposal.id, detail)];
      return {
        output: { branch },
        ...combine(
          { writes, log },
          await retireIfObsolete(store, context, request, { branch, message, hasLapsed }, now),
        ),
      };
    });
  },
});

async function reevaluatePolicy(ports: StepPorts<typeof id>, context: RemediationContext) {
  const { policy: original } = context.proposal.value;
  const input = { facts: getProposalFacts(context), now: ports.clock.now() };
  const { policy: current } = await decideAgain(ports, context.proposal.value, input);
  return original === undefined ? current : pickStricterDecision(original, current);
}

async function checkStart({ store, settings, clock }: StepPorts<typeof id>, context: RemediationContext) {
  const proposal = context.proposal.value;
  const policy = (await settings.read(proposal.tenant, 'policy')).value;
  return prepareStart(store, proposal, { policy, facts: getProposalFacts(context), now: clock.now() });
}

async function buildBaseline(checks: CheckContext, { incident }: RemediationContext): Promise<Write> {
  const { proposal, ports } = checks;
  const settings = (await ports.settings.read(proposal.tenant, 'recovery')).value;
  const verification = await startVerification(checks, incident.value, settings);
  const key = keys.verification(proposal.tenant, proposal.incident, proposal.id);
  return upsertItem(schemas.verification, key, await loadItem(ports.store, schemas.verification, key), verification);
}

/**
 * One check cannot tell a problem that comes and goes from one that has ended before its alert. The wait for either is
 * as long as a verification's: the stability window, and the time that the alert may take to resolve, if it ever does.
 */
async function mayProblemReturn(
  { store, settings }: StepPorts<typeof id>,
  { incident, proposal, remediation }: RemediationContext,
  now: Instant,
): Promise<boolean> {
  if (!hasFiringAlerts(incident.value)) return false;
  const recovery = (await settings.read(incident.value.tenant, 'recovery')).value;
  const { alertResolveSeconds = defaultAlertResolveSeconds } = recovery;
  const { longestGapSeconds = 0 } = proposal.value.plan.verification;
  const pause = Math.min(recurrenceFactor * longestGapSeconds, maxConfirmSeconds);
  const window = Math.max(recovery.stabilityWindowSeconds, pause);
  const lag = (await findFiringAlert(store, incident.value)) ? alertResolveSeconds : 0;
  return secondsBetween(remediation.value.quietSince ?? now, now) < window + lag;
}

/** Has the preconditions checked again soon. If the alerts resolve first, that closes the incident. */
async function awaitProblem(
  store: Store,
  context: RemediationContext,
  message: string,
  now: Instant,
): Promise<ChangeSet<Output>> {
  const { quietSince = now, proposal } = context.remediation.value;
  return {
    output: { branch: 'blocked', notBefore: addSeconds(now, getPollDelay(quietSince, now)) },
    writes: await buildRemediationUpdate(store, context, now, { quietSince }),
    log: quietSince === now ? [buildSystemEntry(id, now, 'execution_blocked', proposal, { message })] : [],
  };
}

/** Waits at most as long as an approval request stays open, so that an old approval does not run unexpectedly. */
async function holdPlan(
  { store, settings }: StepPorts<typeof id>,
  input: RemediationInput,
  message: string,
): Promise<ChangeSet<Output>> {
  const { tenant, now } = input;
  const context = await loadRemediationContext(store, input);
  const workflow = (await settings.read(tenant, 'workflow')).value;
  const { blockedSince = now, proposal } = context.remediation.value;
  if (secondsBetween(blockedSince, now) >= workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk]) {
    const update = toRemediationUpdate(
      'refused',
      `the plan could not start in time, because ${message}; nothing was changed`,
    );
    return { output: { branch: 'refused' }, writes: await buildRemediationUpdate(store, context, now, update) };
  }
  const notBefore = getEarliestRunTime(workflow.windows, addSeconds(now, getPollDelay(blockedSince, now)));
  return {
    output: { branch: 'blocked', notBefore },
    writes: await buildRemediationUpdate(store, context, now, { blockedSince, quietSince: undefined }),
    log: blockedSince === now ? [buildSystemEntry(id, now, 'execution_blocked', proposal, { message })] : [],
  };
}

/**
 * Returns why it is too late to start, or the time to wait for. A Wait state can end at the wrong time, after downtime
 * or a clock step, and the step's `now` stays the same across retries. So this reads the clock.
 */
async function checkStartTime({ store, settings, clock }: StepPorts<typeof id>, proposal: Proposal) {
  const { tenant, incident } = proposal;
  const key = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal.id));
  const schedule = (await loadItem(store, schemas.approvalRequest, key))?.value.schedule;
  const now = clock.now();
  if (schedule && now >= schedule.runBefore) return `the plan could not start ${formatSchedule(schedule)}`;
  if (schedule && now < schedule.runAt) return { until: schedule.runAt };
  const until = getEarliestRunTime((await settings.read(tenant, 'workflow')).value.windows, now);
  return until > now ? { until } : undefined;
}

async function refuseLatePlan(store: Store, input: RemediationInput, reason: string): Promise<ChangeSet<Output>> {
  const context = await loadRemediationContext(store, input);
  const update = toRemediationUpdate('refused', `${reason}; nothing was changed`);
  return { output: { branch: 'refused' }, writes: await buildRemediationUpdate(store, context, input.now, update) };
}

/** Closes the proposal and its approval request if the problem has resolved or changed, or the approval has lapsed. */
async function retireIfObsolete(
  store: Store,
  { proposal }: RemediationContext,
  request: Stored<ApprovalRequest> | undefined,
  { branch, message, hasLapsed }: { branch: PreconditionBranch; message: string; hasLapsed: boolean | undefined },
  now: Instant,
): Promise<Partial<Transition>> {
  if (branch !== 'gone' && branch !== 'changed') return {};
  const status = branch === 'gone' ? 'withdrawn' : 'invalidated';
  const writes = [
    updateItem(schemas.proposal, proposal, { ...proposal.value, status, ...(hasLapsed && { lapse: message }) }),
  ];
  if (request && isOpen(request.value)) {
    const closed = { status: branch === 'gone' ? 'withdrawn' : 'superseded', acknowledged: true } as const;
    writes.push(
      updateItem(schemas.approvalRequest, request, { ...request.value, ...closed }),
      ...(await queueFollowUpEmails(store, request.value, now, 'ended')),
    );
  }
  return { writes, log: [buildSystemEntry(id, now, `plan_${status}`, proposal.value.id, { message })] };
}
