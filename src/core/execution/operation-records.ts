// The record of an operation makes it happen at most once, and its output can feed later commands. So the executor keeps
// its own records in a partition that only it can write. The incident's partition has those of the steps that users run.

import { listAllSteps } from '../../contracts/remediation/plan.ts';
import { isFailedCommand, type OperationRecord, type Proposal } from '../../contracts/remediation/remediation.ts';
import { isUndoneByUser, isUserStep } from '../../contracts/remediation/step.ts';
import type { Variables } from '../planning/runbooks/template.ts';
import type { Key, Store } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { executionPartition, incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';

/** The execution or rollback of one step. */
export interface Operation {
  proposal: Proposal;
  /** The position of the step in the plan, from 0. */
  index: number;
  direction: OperationRecord['direction'];
}

/** Derives the ID of an operation's record. */
export const getOperationId = ({ proposal, index, direction }: Operation): string =>
  deriveId(proposal.id, 'operation', index, direction);

/** Whether a user runs an operation, so that the executor never does. */
export function isRunByUser({ proposal, index, direction }: Operation): boolean {
  const step = listAllSteps(proposal.plan)[index];
  return step !== undefined && (direction === 'forward' ? isUserStep(step) : isUndoneByUser(step));
}

/** Returns the key of an operation's record. */
export function getOperationKey(operation: Operation): Key {
  const { tenant, incident } = operation.proposal;
  return (isRunByUser(operation) ? keys.userOperation : keys.operation)(tenant, incident, getOperationId(operation));
}

/** Loads the record of an operation. Returns undefined if it has not started. */
export const loadOperation = async (store: Store, operation: Operation): Promise<OperationRecord | undefined> =>
  (await loadItem(store, schemas.operation, getOperationKey(operation)))?.value;

/**
 * Loads the records of an incident's operations from both partitions.
 *
 * @param read - Pass `listItems` to leave out a damaged record instead of failing.
 */
export async function loadIncidentOperations(
  store: Store,
  tenant: string,
  incident: string,
  read: typeof loadItems = loadItems,
): Promise<Stored<OperationRecord>[]> {
  const partitions = [executionPartition(tenant, incident), incidentPartition(tenant, incident)];
  return (await Promise.all(partitions.map((pk) => read(store, schemas.operation, pk, prefixes.operation)))).flat();
}

/** Loads the records of a proposal's steps and rollbacks. A record that is not where it belongs is left out. */
export async function loadProposalOperations(store: Store, proposal: Proposal): Promise<OperationRecord[]> {
  const stored = await loadIncidentOperations(store, proposal.tenant, proposal.incident);
  return stored.flatMap(({ key, value }) => {
    const { pk, sk } = getOperationKey({ proposal, index: value.step, direction: value.direction });
    return key.pk === pk && key.sk === sk ? value : [];
  });
}

/** Whether a user has run a command of a plan, and it has failed. The plan has then not been tried as a fix. */
export const hasFailedCommand = async (store: Store, proposal: Proposal): Promise<boolean> =>
  proposal.plan.steps.some(isUserStep) && (await loadProposalOperations(store, proposal)).some(isFailedCommand);

/** Loads the variables of a running plan. `steps` has only the steps that ran and succeeded. A user's step has no outputs. */
export async function loadVariables(store: Store, proposal: Proposal): Promise<Variables> {
  const { plan } = proposal;
  const steps = (await loadProposalOperations(store, proposal)).flatMap(
    ({ step: index, direction, outcome, output }) => {
      const step = listAllSteps(plan)[index];
      const id = step?.type === 'runbook.step' ? step.definition.id : undefined;
      return id !== undefined && direction === 'forward' && outcome === 'done'
        ? [[id, { outputs: (!isUserStep(step) && output.outputs) || {} }]]
        : [];
    },
  );
  return { ...plan.runbook?.variables, params: plan.action.params, steps: Object.fromEntries(steps) };
}
