// The functions that learn can write any status into a strategy. What users decide is therefore stored separately,
// and so is the end of a grant.

import type { Json } from '../../contracts/common/json.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { AutonomyDecision, Strategy } from '../../contracts/learning/strategy.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { buildMark } from '../platform/store/marks.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, upsertItem } from '../platform/store/schemas.ts';
import { isRevoked } from './strategies.ts';

/** The key is derived from what the user was shown, because a stored strategy could have the ID of another one. */
const identify = ({ dataset, cause, name, scope }: Strategy) => hashJson([dataset, cause, name, scope as Json]);
/** Returns the key of a user's decision on a strategy. */
export const getDecisionKey = (strategy: Strategy) => keys.autonomyDecision(strategy.tenant, identify(strategy));
const getEndKey = (strategy: Strategy, grant: AutonomyDecision) =>
  keys.grantEnd(strategy.tenant, identify(strategy), grant.at);

/** Loads the latest decision of a user on a strategy's autonomy. */
export const loadAutonomyDecision = (store: Store, strategy: Strategy) =>
  loadItem(store, schemas.autonomyDecision, getDecisionKey(strategy));

/** Builds the write that stores a user's decision. */
export const buildAutonomyDecision = (
  strategy: Strategy,
  previous: Stored<AutonomyDecision> | undefined,
  decision: AutonomyDecision,
): Write => upsertItem(schemas.autonomyDecision, getDecisionKey(strategy), previous, decision);

/** Builds the write that ends a strategy's grant, if it has one. Only a new grant gives autonomy back. */
export async function buildGrantEnd(store: Store, strategy: Strategy, at: Instant): Promise<Write[]> {
  const decision = (await loadAutonomyDecision(store, strategy))?.value;
  return decision?.status === 'granted' ? buildMark(store, schemas.grantEnd, getEndKey(strategy, decision), at) : [];
}

/** Returns a strategy with the autonomy that is in force. Its own status can end a grant, but not make or restore one. */
export async function withActualAutonomy(store: Store, strategy: Strategy): Promise<Strategy> {
  const { autonomy, scope } = strategy;
  const decision = scope.level === 'cause' ? undefined : (await loadAutonomyDecision(store, strategy))?.value;
  if (decision === undefined) return autonomy?.status === 'granted' ? { ...strategy, autonomy: undefined } : strategy;
  // A revoked strategy that has earned autonomy again is suggested, and stays revoked until a user grants it.
  if (isRevoked(strategy) && autonomy?.status !== 'granted') return strategy;
  if (decision.status === 'revoked') return { ...strategy, autonomy: { ...decision, reason: 'revoked by a user' } };
  if (await store.get(getEndKey(strategy, decision)))
    return { ...strategy, autonomy: { status: 'revoked', at: strategy.updatedAt, reason: 'a plan did not succeed' } };
  return autonomy?.status === 'granted' ? { ...strategy, autonomy: { ...autonomy, ...decision } } : strategy;
}
