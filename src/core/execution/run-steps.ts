import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import {
  type Confirmation,
  isFailedCommand,
  type OperationRecord,
  type Proposal,
  stopChoices,
} from '../../contracts/remediation/remediation.ts';
import {
  hasLastingEffect,
  hasRollback,
  isUndoneByUser,
  isUserStep,
  listRollbackOrder,
  type PlanStep,
} from '../../contracts/remediation/step.ts';
import type { RestoreRecord } from '../../contracts/store/items.ts';
import { addPeriod } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { findConfirmer, findSkippers, loadAccepted } from './acceptance.ts';
import { askToContinue, findRollbackLapse, type Lapse } from './authorization.ts';
import { type DryRunContext, type ExecutorPorts, isResultUnknown } from './executors/executor.ts';
import { getExecutor } from './executors/registry.ts';
import { getCheckpointTopic } from './executors/runbook.ts';
import { retakeLocks } from './locks.ts';
import { loadOperation, type Operation } from './operation-records.ts';
import {
  buildResult,
  cancelOperation,
  executeOperation,
  getPollDelay,
  hasSucceeded,
  mayHaveChanged,
  recordResult,
} from './operations.ts';

/** There is more to do: call again after the delay. */
export type Continuation = { branch: 'continue'; waitSeconds: number };

/**
 * How an execution ended. `partial` needs a rollback; `refused` and `stopped` changed nothing. `failed`: a user's command
 * has failed, and no other step can be undone.
 */
export type ExecutionEnd = {
  branch: 'done' | 'partial' | 'failed' | 'refused' | 'stopped';
  message: string;
  done: number;
};

/** A running plan needs an answer. After an interruption, the answer replaces the plan's approval. */
export type Question =
  { branch: 'confirm'; confirmation: Confirmation } | { branch: 'interrupted'; question: Omit<Confirmation, 'topic'> };

/**
 * Starts or polls the first unfinished step of a plan.
 *
 * @param obstacles - An `objection`, such as a freeze, stops only a plan that has not changed anything yet. A `lapse`
 * stops any plan.
 */
export async function executeNextStep(
  ports: ExecutorPorts,
  proposal: Proposal,
  now: Instant,
  { objection, lapse }: { objection: string | undefined; lapse: Lapse | undefined },
): Promise<Continuation | ExecutionEnd | Question> {
  const { store } = ports;
  const records = await loadOperations(store, proposal, 'forward');
  const finished: ExecutionEnd = { branch: 'done', message: 'all steps were executed', done: records.length };
  const index = records.findIndex((record) => !hasSucceeded(record));
  if (index === -1) return finished;
  const failed = records.find(isFailedCommand);
  if (failed) {
    const canUndo = proposal.plan.steps.some((step, at) => hasRollback(step) && mayHaveChanged(records[at]));
    const message = `the command of ${formatStep(failed)} exited with status ${failed.output.exitStatus}`;
    return { branch: canUndo ? 'partial' : 'failed', message, done: index };
  }
  const missed = isUserStep(proposal.plan.steps[index]) && records[index];
  if (missed)
    return {
      branch: index > 0 ? 'partial' : 'refused',
      message: `${formatStep(missed)} did not run: ${missed.message}`,
      done: index,
    };
  const hasChanges = proposal.plan.steps.some(
    ({ effect }, at) => effect !== 'read_only' && mayHaveChanged(records[at]),
  );
  if (lapse?.isFinal && !hasChanges)
    return { branch: index > 0 ? 'partial' : 'refused', message: lapse.message, done: index };
  if (lapse !== undefined)
    return records.some(mayHaveChanged)
      ? { branch: 'interrupted', question: askToContinue(proposal, index, lapse) }
      : { branch: 'stopped', message: lapse.message, done: index };
  if (objection !== undefined && !hasChanges) return { branch: 'refused', message: objection, done: index };

  if (isUserStep(proposal.plan.steps[index])) return pauseForUser({ ports, proposal, index, now });

  const obstacle = records[index] === undefined ? await findObstacle({ ports, proposal, index, now }) : undefined;
  if (typeof obstacle === 'object') return { branch: 'confirm', confirmation: obstacle };
  if (obstacle !== undefined)
    return {
      branch: index > 0 ? 'partial' : 'refused',
      message: `step ${index + 1} cannot start: ${obstacle}`,
      done: index,
    };

  const operation: Operation = { proposal, index, direction: 'forward' };
  let record = await executeOperation(ports, operation, now);
  if (record.outcome === 'started') {
    const confirmation = askForResult(record);
    const user = await findConfirmer(store, proposal, confirmation);
    if (user === undefined) return { branch: 'confirm', confirmation };
    record = await recordResult(store, operation, { outcome: 'done', message: `confirmed by ${user}` }, now);
  }
  if (hasSucceeded(record) && index === records.length - 1) return finished;
  if (hasSucceeded(record) || record.outcome === 'pending') return continueAfter(record, now);
  return {
    branch: index > 0 || mayHaveChanged(record) ? 'partial' : 'refused',
    message: `${formatStep(record)} failed: ${record.message}`,
    done: index,
  };
}

/** Asks a user to run the next steps, unless the first one is skipped or its condition is false. */
async function pauseForUser(context: DryRunContext): Promise<Continuation | Question> {
  const { ports, proposal, index, now } = context;
  const { tenant, incident, plan } = proposal;
  const topic = getCheckpointTopic(index);
  const steps = takeUserSteps([...plan.steps.entries()].slice(index));
  const instructions = await Promise.all(
    steps.map(([at, step]) => getExecutor(step).getInstruction?.(step, { ...context, index: at }) ?? step.title),
  );
  const skippers = await findSkippers(ports.store, proposal, topic);
  if (skippers === undefined && instructions[0] !== undefined) {
    const confirmation: Confirmation = {
      topic,
      message: `The plan waits for you to do this: ${instructions.map((text = '') => addPeriod(text)).join(' ')}`,
      userSteps: { direction: 'forward', positions: steps.map(([at]) => at) },
      approved: { label: reportLabel, next: 'execute' },
      ...stopChoices,
    };
    return { branch: 'confirm', confirmation };
  }
  const message = skippers ? `skipped by ${skippers.join(', ')}` : 'its condition is false';
  await commit(ports.store, { tenant, incident, receipt: `skipped#${proposal.id}#${index}` }, async () => ({
    output: null,
    ...buildResult({ proposal, index, direction: 'forward' }, { outcome: 'not_needed', message }, 'execute-plan', now),
  }));
  return { branch: 'continue', waitSeconds: 0 };
}

const reportLabel = 'I ran it';

/** Returns the steps at the start of a list that a user runs in one go. A runbook's step can depend on the one before. */
function takeUserSteps(entries: readonly [index: number, step: PlanStep][]): [index: number, step: PlanStep][] {
  const end = entries.findIndex(([, step]) => !isUserStep(step) || step.type === 'runbook.step');
  return entries.slice(0, end === -1 ? undefined : Math.max(end, 1));
}

/** Returns the checkpoint that a step still waits for, or the reason that it must not start. */
async function findObstacle(context: DryRunContext): Promise<Confirmation | string | undefined> {
  const { ports, proposal, index } = context;
  const afterRestore = index === 0 ? await findRestoreCheckpoint(ports.store, proposal) : undefined;
  if (afterRestore !== undefined) return afterRestore;
  const checkpoint = await findCheckpoint(context);
  if (typeof checkpoint !== 'object') return checkpoint;
  return (await findConfirmer(ports.store, proposal, checkpoint)) === undefined ? checkpoint : undefined;
}

async function findCheckpoint(context: DryRunContext): Promise<Confirmation | string | undefined> {
  try {
    const step = context.proposal.plan.steps[context.index];
    return step && (await getExecutor(step).getCheckpoint?.(step, context));
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (isResultUnknown(error)) throw error;
    return redactText(error.message);
  }
}

const askForResult = (record: OperationRecord): Confirmation => ({
  topic: `result of step ${record.step}`,
  message: `The result of ${formatStep(record)} is unknown, and it is not safe to repeat. Check the target: did it take effect?`,
  approved: { label: 'It took effect: continue', next: 'execute' },
  ...stopChoices,
});

/** How a rollback ended. `undone` has the record of each reverted step, in the order in which they ran. */
export type RollbackEnd = { branch: 'ended'; undone: OperationRecord[]; problem?: string };

/** The next steps to undo were run by a user, or are commands of a model. Mendgate never undoes those itself. */
type UndoRequest = { branch: 'ask_user'; confirmation: Omit<Confirmation, 'message'> };

/**
 * Starts or polls the rollback of the next step that is still in effect, skipping steps that have none. It ends at the
 * first rollback that fails, because the change that remains may depend on the earlier ones.
 */
export async function rollBackNextStep(
  ports: ExecutorPorts,
  proposal: Proposal,
  now: Instant,
): Promise<Continuation | RollbackEnd | UndoRequest | { branch: 'interrupted'; lapse: Lapse }> {
  const end: RollbackEnd = { branch: 'ended', undone: [] };
  // A call that timed out must not start a restart while the steps before it are being rolled back.
  for (const [index, step] of proposal.plan.steps.entries())
    if (step.rollBackLast) await cancelOperation(ports.store, { proposal, index, direction: 'forward' }, now);
  for (const [index, step] of listRollbackOrder(proposal.plan.steps)) {
    const forward = await cancelOperation(ports.store, { proposal, index, direction: 'forward' }, now);
    if (!hasRollback(step) || !mayHaveChanged(forward)) continue;
    const operation: Operation = { proposal, index, direction: 'rollback' };
    const record = await loadOperation(ports.store, operation);
    if (record === undefined && isUndoneByUser(step)) return askToUndo(ports.store, proposal, index);
    if (record?.completedAt === undefined) {
      const lapse = await findRollbackLapse(ports, proposal, now);
      if (lapse !== undefined) return { branch: 'interrupted', lapse };
      if (!(await retakeLocks(ports.store, proposal)))
        return { branch: 'continue', waitSeconds: getPollDelay(proposal.stopRequest?.at ?? forward.startedAt, now) };
      return continueAfter(await executeOperation(ports, operation, now), now);
    }
    if (!hasSucceeded(record)) return { ...end, problem: `rollback failed: ${record.message}` };
    // The target is unchanged, but the request that got no response may still be in flight.
    if (forward.outcome === 'unknown' && record.outcome === 'already_done')
      end.problem = `${formatStep(record)} was not observed but may still be applied, so check the resource`;
    end.undone.push(record);
  }
  return end;
}

async function askToUndo(store: Store, proposal: Proposal, index: number): Promise<UndoRequest> {
  const records = await loadOperations(store, proposal, 'forward');
  const applied = listRollbackOrder(proposal.plan.steps).filter(
    ([at, step]) => hasRollback(step) && mayHaveChanged(records[at]),
  );
  const positions = takeUserSteps(applied.slice(applied.findIndex(([at]) => at === index))).map(([at]) => at);
  const keep = { label: 'Keep the change', next: 'close' } as const;
  return {
    branch: 'ask_user',
    confirmation: {
      topic: `undo of step ${index}`,
      userSteps: { direction: 'rollback', positions },
      approved: { label: reportLabel, next: 'roll_back' },
      rejected: keep,
      expired: keep,
    },
  };
}

/** Describes each step that changed something, or may have, and was not rolled back. */
export function describeRemainingChanges(
  { steps }: Plan,
  operations: readonly (OperationRecord | undefined)[],
): string[] {
  return steps.flatMap(({ title, effect }, index) => {
    const find = (direction: Operation['direction']) =>
      operations.find((record) => record?.step === index && record.direction === direction);
    const record = find('forward');
    if (!hasLastingEffect({ effect }) || !mayHaveChanged(record) || hasSucceeded(find('rollback'))) return [];
    return [hasSucceeded(record) ? `"${title}"` : `whatever part of "${title}" took effect`];
  });
}

/** Loads a plan's operations, and describes the changes that remain. */
export const listRemainingChanges = async (store: Store, proposal: Proposal): Promise<string[]> =>
  describeRemainingChanges(proposal.plan, [
    ...(await loadOperations(store, proposal, 'forward')),
    ...(await loadOperations(store, proposal, 'rollback')),
  ]);

const loadOperations = (store: Store, proposal: Proposal, direction: Operation['direction']) =>
  Promise.all(proposal.plan.steps.map((_, index) => loadOperation(store, { proposal, index, direction })));

/** Asks for the next call: at once, or after a delay if the operation is pending. */
export const continueAfter = ({ outcome, startedAt }: OperationRecord, now: Instant): Continuation => ({
  branch: 'continue',
  waitSeconds: outcome === 'pending' ? getPollDelay(startedAt, now) : 0,
});

const formatStep = ({ step, title }: OperationRecord): string => `step ${step + 1} (${title})`;

/**
 * Returns the question that a plan must wait for because the store was restored from a backup. The original server may
 * have fixed the incident after the backup, and no record of that exists here.
 */
async function findRestoreCheckpoint(store: Store, proposal: Proposal): Promise<Confirmation | undefined> {
  const restore = (await loadItem(store, schemas.restore, keys.restore(proposal.tenant)))?.value;
  if (restore === undefined || !(await isInBackup(store, proposal, restore))) return undefined;
  const isRepeatable = proposal.plan.steps.every(({ idempotent, effect }) => idempotent && effect !== 'irreversible');
  if (isRepeatable && (await isApprovedSince(store, proposal, restore))) return undefined;
  const checkpoint: Confirmation = {
    topic: `restore at ${restore.at}`,
    message: `This server was restored from a backup of ${restore.backupAt}, and the plan may have run since then. Check the target: is it still needed?`,
    approved: { label: 'It has not run: execute it', next: 'execute' },
    rejected: { label: 'Do not execute it', next: 'close' },
    expired: { label: 'Do not execute it', next: 'close' },
  };
  return (await findConfirmer(store, proposal, checkpoint)) === undefined ? checkpoint : undefined;
}

/** Whether the backup had the incident, or a queued alert that later opened it. */
async function isInBackup(store: Store, { tenant, incident }: Proposal, { backupAt }: RestoreRecord): Promise<boolean> {
  const { value } = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  if (value.openedAt <= backupAt) return true;
  const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert);
  return alerts.some((alert) => alert.value.receivedAt <= backupAt);
}

async function isApprovedSince(store: Store, proposal: Proposal, { backupAt }: RestoreRecord): Promise<boolean> {
  const { votes = [] } = (await loadAccepted(store, proposal)).get('plan') ?? {};
  return votes.some(({ at }) => at > backupAt);
}
