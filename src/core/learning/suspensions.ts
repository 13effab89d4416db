import { undoActionId } from '../../contracts/changes/revert.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Key, Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { createItem, deleteItem, schemas } from '../platform/store/schemas.ts';
import { getProblem, getStrategyName } from './fixes.ts';

function getKey(proposal: Proposal): Key {
  const { tenant, dataset, cause } = getProblem(proposal);
  return keys.suspension(tenant, hashJson([dataset, cause, getStrategyName(proposal.plan)]), proposal.id);
}

/**
 * Builds the write that suspends a strategy's autonomy as soon as a plan fails. The failure is counted, and the grant
 * revoked, only after rollback and reflection, which can take minutes.
 */
export async function buildSuspension(store: Store, proposal: Proposal): Promise<Write[]> {
  const { id, incident, remediation, submission } = proposal;
  const key = getKey(proposal);
  if (submission || proposal.plan.action.id === undoActionId || (await store.get(key))) return [];
  return [createItem(schemas.lock, key, { incident, remediation, proposal: id })];
}

/** Builds the write that ends a plan's suspension. Commit it with the outcome. */
export async function buildSuspensionEnd(store: Store, proposal: Proposal): Promise<Write[]> {
  const stored = await loadItem(store, schemas.lock, getKey(proposal));
  return stored ? [deleteItem(stored)] : [];
}

/** Whether the plan's strategy has a failure that is not counted yet. A suspension lapses when its remediation ends. */
export async function isSuspended(store: Store, proposal: Proposal): Promise<boolean> {
  for (const { value } of await loadItems(store, schemas.lock, getKey(proposal).pk, prefixes.proposal)) {
    const key = keys.remediation(proposal.tenant, value.incident, value.remediation);
    const remediation = await loadItem(store, schemas.remediation, key);
    if (remediation && remediation.value.status !== 'ended') return true;
  }
  return false;
}
