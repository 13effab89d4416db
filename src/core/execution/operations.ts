import { MendgateError, NotSentError, toMendgateError } from '../../contracts/common/errors.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import { listAllSteps } from '../../contracts/remediation/plan.ts';
import { isFailedCommand, type OperationRecord } from '../../contracts/remediation/remediation.ts';
import { getPullRequestUrl, type PlanStep, type StepOutput } from '../../contracts/remediation/step.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { createOwnWriteItem } from '../evidence/history/aws/calls.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { createItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { requirePlanAuthorization } from './acceptance.ts';
import {
  type ExecutionContext,
  type ExecutorPorts,
  isRejection,
  isResultUnknown,
  type StepResult,
} from './executors/executor.ts';
import { getExecutor } from './executors/registry.ts';
import { getOperationId, getOperationKey, isRunByUser, loadOperation, type Operation } from './operation-records.ts';
import { guardWrites } from './write-guard.ts';

const maxMessageLength = 2000;
const minPollSeconds = 2;
const maxPollSeconds = 900;
/** After this time, the delay grows again. That keeps a year of polling within a Step Functions history of 25,000 events. */
const longWait = { seconds: 14 * 86_400, share: 0.01 };

/** Returns the seconds until the next poll: a tenth of the time waited so far, within bounds. */
export function getPollDelay(since: Instant, now: Instant): number {
  const seconds = secondsBetween(since, now);
  const limit = Math.max(maxPollSeconds, (seconds - longWait.seconds) * longWait.share);
  return Math.ceil(Math.min(limit, Math.max(minPollSeconds, seconds / 10)));
}

/** Whether an operation reached its desired state. */
export const hasSucceeded = (record: OperationRecord | undefined): boolean =>
  record?.outcome === 'done' || record?.outcome === 'already_done' || record?.outcome === 'not_needed';

/**
 * Whether an operation changed its target, or may have. A user's failed command does not count, because its undo expects
 * it to have succeeded. Its output has to tell what it left behind.
 */
export const mayHaveChanged = (record: OperationRecord | undefined): boolean =>
  record !== undefined && !['refused', 'skipped', 'not_needed'].includes(record.outcome) && !isFailedCommand(record);

const isOpen = ({ outcome }: OperationRecord): boolean => outcome === 'started' || outcome === 'pending';
const getScope = ({ proposal: { tenant, incident } }: Operation) => ({ tenant, incident });

/**
 * Starts or continues an operation, which takes effect at most once: records the intent, calls the executor, then
 * records the result. Every write to a target goes through this function.
 *
 * @returns The record. Its outcome is still `started` if the result of a non-idempotent step is unknown.
 * @throws UnauthorizedError if the executor has accepted no authorization for exactly this plan.
 * @throws MendgateError if the result of this call is unknown. The call is safe to retry.
 */
export async function executeOperation(
  ports: ExecutorPorts,
  operation: Operation,
  now: Instant,
): Promise<OperationRecord> {
  const { store } = ports;
  const { proposal, index, direction } = operation;
  const step = getStep(operation);
  if (isRunByUser(operation)) return cancelOperation(store, operation, now, 'only a user may run this step');
  // The audit log lists all approvers, and the target's own log names the last one.
  const approver = (await requirePlanAuthorization(store, proposal)).votes.at(-1)?.by;
  const attribution = { session: proposal.id, ...(approver !== undefined && { approver }) };
  const reportProgress = (output: StepOutput) => recordProgress(store, operation, output);
  const context = { ports: guardWrites(ports, proposal.tenant), proposal, index, now, attribution, reportProgress };
  const isFirst = await recordIntent(store, operation, now);
  const record = (await requireRecord(store, operation)).value;
  if (!isOpen(record)) return record;

  const laterAttempt = record.outcome === 'pending' ? 'poll' : 'retry';
  const attempt = isFirst ? 'first' : laterAttempt;
  if (attempt === 'retry' && direction === 'forward' && !step.idempotent) return record;
  const result = await callExecutor(step, direction, { ...context, attempt, output: record.output });
  if (result.outcome !== 'pending') return recordResult(store, operation, result, now);

  const timeout =
    step.timeoutSeconds ?? (await ports.settings.read(proposal.tenant, 'workflow')).value.executionTimeoutSeconds;
  const timedOut: StepResult = {
    ...result,
    outcome: 'failed',
    message: `timed out after ${timeout} s: ${result.message}`,
  };
  return recordResult(store, operation, secondsBetween(record.startedAt, now) >= timeout ? timedOut : result, now);
}

async function callExecutor(
  step: PlanStep,
  direction: Operation['direction'],
  context: ExecutionContext,
): Promise<StepResult> {
  const executor = getExecutor(step);
  try {
    if (direction === 'forward') return await executor.execute(step, context);
    return (
      (await executor.rollBack?.(step, context)) ?? { outcome: 'refused', message: `${step.type} has no rollback` }
    );
  } catch (thrown) {
    const error = toMendgateError(thrown);
    // A rollback is tried again instead, because giving up leaves the change in place.
    if (error instanceof NotSentError && context.attempt === 'first' && direction === 'forward')
      return { outcome: 'refused', message: error.message };
    // A rejection says nothing about what earlier calls did.
    if (direction === 'forward' ? isRejection(error) : !isResultUnknown(error))
      return { outcome: context.attempt === 'first' ? 'refused' : 'failed', message: error.message };
    // An outage must not end a step that may wait for days.
    if (context.attempt === 'poll')
      return { outcome: 'pending', message: `could not check progress: ${error.message}` };
    throw error;
  }
}

/** Returns whether this call stored the intent. */
function recordIntent(store: Store, operation: Operation, now: Instant): Promise<boolean> {
  return commit<boolean>(store, getScope(operation), async () => {
    if ((await loadOperation(store, operation)) !== undefined) return { output: false };
    const forward = await loadOperation(store, { ...operation, direction: 'forward' });
    const intent = { ...buildIntent(operation, now), output: forward?.output ?? {} };
    const { proposal, direction } = operation;
    const mark = keys.startMark(proposal.tenant, proposal.incident, intent.id);
    // Retention can delete the record, and any function that writes incidents can make an incident look expired.
    if (await store.get(mark)) return { output: false, ...buildRepetitionRefusal(operation, now) };
    const step = getStep(operation);
    const own = {
      tenant: proposal.tenant,
      proposal: proposal.id,
      id: intent.id,
      isRollback: direction === 'rollback',
      at: now,
    };
    return {
      output: true,
      writes: [
        createItem(schemas.operation, getOperationKey(operation), intent),
        createItem(schemas.startMark, mark, { at: now }),
        ...(step.type === 'aws.change' ? [createOwnWriteItem(step, own)] : []),
      ],
      log: [buildEntry(operation, intent, now)],
    };
  });
}

function buildRepetitionRefusal(operation: Operation, now: Instant) {
  const message = 'this step has been started before, and its record was deleted';
  const record: OperationRecord = { ...buildIntent(operation, now), outcome: 'refused', message, completedAt: now };
  return {
    writes: [createItem(schemas.operation, getOperationKey(operation), record)],
    log: [buildEntry(operation, record, now)],
  };
}

async function recordProgress(store: Store, operation: Operation, output: StepOutput): Promise<void> {
  const stored = await requireRecord(store, operation);
  const next = { ...stored.value, output: { ...stored.value.output, ...output } };
  // A conflict means that the operation has just ended.
  if (isOpen(stored.value)) await store.write([updateItem(schemas.operation, stored, next)]);
}

/** Records the result of a started operation, unless it already has a final one. Returns the stored record. */
export async function recordResult(
  store: Store,
  operation: Operation,
  result: StepResult,
  now: Instant,
): Promise<OperationRecord> {
  await commit(store, getScope(operation), async () => {
    const stored = await requireRecord(store, operation);
    if (!isOpen(stored.value)) return { output: null };
    const next: OperationRecord = {
      ...stored.value,
      outcome: result.outcome,
      message: shortenAround(redactText(result.message), maxMessageLength),
      output: { ...stored.value.output, ...result.output, ...(result.notice && { notice: result.notice }) },
      ...(result.outcome !== 'pending' && { completedAt: now }),
    };
    const isNewNotice = next.output.notice !== stored.value.output.notice;
    const isUnchanged = next.outcome === stored.value.outcome && next.message === stored.value.message;
    return {
      output: null,
      writes: [
        updateItem(schemas.operation, stored, next),
        ...(isNewNotice ? [queueNotice(operation, next, now)] : []),
      ],
      log: isUnchanged ? [] : [buildEntry(operation, next, now)],
    };
  });
  return (await requireRecord(store, operation)).value;
}

/** Builds the write and the audit entry for an operation that is left to a user, and that has no record yet. */
export function buildResult(operation: Operation, result: StepResult, by: StepId, now: Instant) {
  const { outcome, message, output = {} } = result;
  const record = { ...buildIntent(operation, now), outcome, message: redactText(message), output, completedAt: now };
  const { tenant, incident } = operation.proposal;
  return {
    writes: [createItem(schemas.operation, keys.userOperation(tenant, incident, record.id), record)],
    log: [{ ...buildEntry(operation, record, now), actor: { kind: 'system' as const, id: by } }],
  };
}

/**
 * Closes an operation, as before a rollback, in case a timed-out call is still running. An operation that has not started
 * can no longer start, and a late result is not recorded.
 *
 * @param reason - Why it must not start. It goes to the audit log.
 */
export async function cancelOperation(
  store: Store,
  operation: Operation,
  now: Instant,
  reason?: string,
): Promise<OperationRecord> {
  await commit(store, getScope(operation), async () => {
    const key = getOperationKey(operation);
    const stored = await loadItem(store, schemas.operation, key);
    if (stored !== undefined && !isOpen(stored.value)) return { output: null };
    const next = {
      ...(stored?.value ?? buildIntent(operation, now)),
      ...describeCancellation(stored?.value, reason),
      completedAt: now,
    };
    return {
      output: null,
      writes: [upsertItem(schemas.operation, key, stored, next)],
      log: stored === undefined && reason === undefined ? [] : [buildEntry(operation, next, now)],
    };
  });
  return (await requireRecord(store, operation)).value;
}

function queueNotice({ proposal: { tenant, incident } }: Operation, { id, output }: OperationRecord, at: Instant) {
  const pullRequest = getPullRequestUrl(output);
  return queueAnnouncement({ tenant, id: incident }, id, {
    at,
    event: 'action_required',
    news: { type: 'operation', operation: id },
    audience: 'approvers',
    ...(pullRequest && { pullRequest }),
  });
}

function describeCancellation(
  record: OperationRecord | undefined,
  reason = 'canceled before it was attempted',
): Pick<OperationRecord, 'outcome' | 'message'> {
  if (record === undefined) return { outcome: 'skipped', message: reason };
  if (record.outcome === 'pending') return { outcome: 'failed', message: `canceled: ${record.message}` };
  return { outcome: 'unknown', message: 'no response before the execution ended' };
}

function getStep({ proposal, index }: Operation): PlanStep {
  const step = listAllSteps(proposal.plan)[index];
  if (step !== undefined) return step;
  throw new MendgateError('Internal', `the plan has no step ${index + 1}`, 'This is a bug in Mendgate.');
}

const requireRecord = (store: Store, operation: Operation) =>
  requireItem(store, schemas.operation, getOperationKey(operation), `operation ${getOperationId(operation)}`);

const buildIntent = (operation: Operation, now: Instant): OperationRecord => ({
  id: getOperationId(operation),
  proposal: operation.proposal.id,
  step: operation.index,
  title: getStep(operation).title,
  direction: operation.direction,
  startedAt: now,
  outcome: 'started',
  message: 'no result yet',
  output: {},
});

function buildEntry(
  operation: Operation,
  { id, step, title, direction, outcome, message }: OperationRecord,
  now: Instant,
) {
  const { kind, name } = getStep(operation).ref;
  const runner = step < operation.proposal.plan.steps.length ? 'execute-plan' : 'run-final-steps';
  const by = direction === 'forward' ? runner : 'roll-back';
  const detail = { object: `${kind}/${name}`, direction, step, title };
  if (outcome === 'started') return buildSystemEntry(by, now, 'operation_started', id, detail);
  const event = outcome === 'pending' ? 'operation_pending' : 'operation_completed';
  return buildSystemEntry(by, now, event, id, { ...detail, outcome, message });
}
