// The functions that learn can write any track record, and any status of a remediation. A suspension therefore depends on
// neither: it is a mark, and ends only with time.

import { undoActionId } from '../../contracts/changes/revert.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { hasFailedCommand } from '../execution/operation-records.ts';
import type { Key, Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { buildMark } from '../platform/store/marks.ts';
import { schemas } from '../platform/store/schemas.ts';
import { buildGrantEnd } from './autonomy-decisions.ts';
import { getProblem, getStrategyName } from './fixes.ts';
import { createStrategy, listScopes } from './strategies.ts';

const suspensionSeconds = 86_400;

/** The key has the minute, so that the steps of one rollback share a mark. */
function getKey(proposal: Proposal, at: Instant): Key {
  const { tenant, dataset, cause } = getProblem(proposal);
  return keys.suspension(tenant, hashJson([dataset, cause, getStrategyName(proposal.plan)]), at.slice(0, 16));
}

/**
 * Builds the writes that suspend a strategy's autonomy everywhere for a day, as soon as a plan does not succeed. The result
 * is counted only after rollback and reflection, which can take minutes.
 *
 * @param hasFailed - Set if the plan has failed or is rolled back. That also ends the grants that cover its resource.
 */
export async function buildSuspension(
  store: Store,
  proposal: Proposal,
  now: Instant,
  hasFailed = true,
): Promise<Write[]> {
  const { plan, submission } = proposal;
  if (submission || plan.action.id === undoActionId || (await hasFailedCommand(store, proposal))) return [];
  const writes = await buildMark(store, schemas.suspension, getKey(proposal, now), now);
  const problem = getProblem(proposal);
  for (const scope of hasFailed ? listScopes(problem) : [])
    writes.push(...(await buildGrantEnd(store, createStrategy(problem, scope, getStrategyName(plan), now), now)));
  return writes;
}

/** Whether the plan's strategy is suspended. */
export async function isSuspended(store: Store, proposal: Proposal, now: Instant): Promise<boolean> {
  const { pk, sk: oldest } = getKey(proposal, addSeconds(now, -suspensionSeconds));
  return (await store.query({ pk, after: oldest, limit: 1 })).items.length > 0;
}
