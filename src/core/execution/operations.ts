import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Operation } from '../../contracts/remediation/plan.ts';
import type { OperationRecord, Proposal } from '../../contracts/remediation/remediation.ts';
import { canRollBack, isOperationApplied } from '../planning/operation.ts';
import type { Cluster, Ports, Store } from '../ports.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';

/**
 * The result of an operation. `conflict` means that a rollback was skipped because another client changed a patched
 * field.
 */
export type OperationResult = { outcome: 'done' | 'already_done' | 'refused' | 'conflict'; message: string };

/** Derives the id of an operation record. Retries get the same id. */
export const deriveOperationId = (proposal: string, ordinal: number, direction: 'forward' | 'rollback'): string =>
  deriveId(proposal, 'operation', ordinal, direction);

/**
 * Executes an operation at most once: records the intent, patches the object, then records the result.
 *
 * If an intent exists without a result (after a crash, retry or concurrent call), the live object shows whether the
 * patch was applied. The patch's `test` operations prevent a second write.
 *
 * @throws MendgateError `Unavailable` if the result is unknown. The call is safe to retry.
 */
export async function executeOperation(
  ports: Pick<Ports, 'store'>,
  cluster: Cluster,
  options: { proposal: Proposal; operation: Operation; direction: 'forward' | 'rollback'; by: StepId; now: Instant },
): Promise<OperationResult> {
  const { proposal, operation, direction, by, now } = options;
  const { tenant, incident } = proposal;
  const id = deriveOperationId(proposal.id, operation.ordinal, direction);
  const key = keys.operation(tenant, incident, id);
  const { store } = ports;
  const detail = { object: `${operation.ref.kind}/${operation.ref.name}`, direction, ordinal: operation.ordinal };

  const existing = await loadItem(store, schemas.operation, key);
  if (existing !== undefined && existing.value.outcome !== 'started') return toOperationResult(existing.value);
  if (existing === undefined) {
    await commit(store, { tenant, incident }, async () => {
      if ((await loadItem(store, schemas.operation, key)) !== undefined) return { output: null };
      const intent: OperationRecord = {
        id,
        proposal: proposal.id,
        direction,
        operation,
        startedAt: now,
        outcome: 'started',
      };
      return {
        output: null,
        writes: [createItem(schemas.operation, key, intent)],
        log: [buildSystemEntry(by, now, 'operation_started', id, { ...detail, changes: operation.changes.length })],
      };
    });
  }
  const result = await applyOperation(cluster, operation, direction, `mendgate-${proposal.id}`, existing === undefined);
  return commit(store, { tenant, incident }, async () => {
    const record = await requireItem(store, schemas.operation, key, `operation ${id}`);
    if (record.value.outcome !== 'started') return { output: toOperationResult(record.value) };
    const outcome = result.outcome === 'conflict' ? 'refused' : result.outcome;
    const message = result.outcome === 'conflict' ? `conflict: ${result.message}` : result.message;
    return {
      output: result,
      writes: [
        updateItem(schemas.operation, record, {
          ...record.value,
          outcome,
          message,
          completedAt: now,
          ...(result.generation !== undefined && { generation: result.generation }),
        }),
      ],
      log: [buildSystemEntry(by, now, 'operation_completed', id, { ...detail, outcome, message })],
    };
  });
}

function toOperationResult(record: OperationRecord): OperationResult {
  const message = record.message ?? '';
  if (record.outcome === 'refused')
    return message.startsWith('conflict: ')
      ? { outcome: 'conflict', message: message.slice('conflict: '.length) }
      : { outcome: 'refused', message };
  return { outcome: record.outcome === 'done' ? 'done' : 'already_done', message };
}

type WriteResult = OperationResult & { generation?: number };

async function applyOperation(
  cluster: Cluster,
  operation: Operation,
  direction: 'forward' | 'rollback',
  manager: string,
  isFirstAttempt: boolean,
): Promise<WriteResult> {
  const before = await cluster.get(operation.ref);
  if (before === undefined)
    return { outcome: 'refused', message: `${operation.ref.kind} ${operation.ref.name} no longer exists` };
  // On the first attempt, an identical change must come from another client. It must not be recorded as ours and later
  // rolled back.
  if (isFirstAttempt && direction === 'forward' && isOperationApplied(before, operation, direction))
    return {
      outcome: 'refused',
      message: `another client has already made the same change to ${operation.ref.kind} ${operation.ref.name}`,
    };
  if (isOperationApplied(before, operation, direction))
    return {
      outcome: 'already_done',
      message: 'the object is already in the desired state',
      ...pickGeneration(before),
    };
  if (direction === 'rollback' && !canRollBack(before, operation))
    return {
      outcome: 'conflict',
      message: `another client modified the patched fields of ${operation.ref.kind} ${operation.ref.name}; that edit was kept`,
    };
  try {
    const { object } = await cluster.patch(
      operation.ref,
      direction === 'forward' ? operation.patch : operation.inverse,
      {
        dryRun: false,
        manager,
      },
    );
    return {
      outcome: 'done',
      message: `patched ${operation.ref.kind} ${operation.ref.name}`,
      ...pickGeneration(object),
    };
  } catch (thrown) {
    const error = toMendgateError(thrown);
    // The patch may or may not have been applied. The workflow retries and checks the object.
    if (error.code === 'Unavailable' || error.code === 'Internal' || error.code === 'Contended') throw error;
    if (error.code !== 'PreconditionFailed') return { outcome: 'refused', message: error.message };
    // A `test` failed: a concurrent attempt applied the patch first, or another client changed a tested field.
    const latest = await cluster.get(operation.ref);
    if (latest !== undefined && isOperationApplied(latest, operation, direction))
      return {
        outcome: 'already_done',
        message: 'a concurrent attempt already applied the patch',
        ...pickGeneration(latest),
      };
    return {
      outcome: direction === 'rollback' ? 'conflict' : 'refused',
      message: `the object changed since the plan was created: ${error.message}`,
    };
  }
}

const pickGeneration = (object: KubeObject): { generation?: number } =>
  object.metadata.generation === undefined ? {} : { generation: object.metadata.generation };

/** The state of an operation when the rollback started. */
export type CancelResult = 'executed' | 'not_attempted' | 'unknown';

/**
 * Cancels an operation before a rollback, in case a timed-out step is still running. An operation that has not started
 * can no longer start, and a late result is not recorded.
 */
export async function cancelOperation(
  store: Store,
  proposal: Proposal,
  operation: Operation,
  now: string,
): Promise<CancelResult> {
  const { tenant, incident } = proposal;
  const id = deriveOperationId(proposal.id, operation.ordinal, 'forward');
  const key = keys.operation(tenant, incident, id);
  return commit<CancelResult>(store, { tenant, incident }, async () => {
    const record = await loadItem(store, schemas.operation, key);
    const closed = { outcome: 'refused' as const, completedAt: now };
    if (record === undefined) {
      const canceled: OperationRecord = {
        id,
        proposal: proposal.id,
        direction: 'forward',
        operation,
        startedAt: now,
        ...closed,
        message: 'canceled before it was attempted',
      };
      return { output: 'not_attempted', writes: [createItem(schemas.operation, key, canceled)] };
    }
    if (record.value.outcome === 'done' || record.value.outcome === 'already_done') return { output: 'executed' };
    if (record.value.outcome === 'refused')
      return { output: record.value.message === noResponseMessage ? 'unknown' : 'not_attempted' };
    return {
      output: 'unknown',
      writes: [updateItem(schemas.operation, record, { ...record.value, ...closed, message: noResponseMessage })],
    };
  });
}

const noResponseMessage = 'no response before the execution ended';
