import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Hold, Policy } from '../../contracts/remediation/policy.ts';
import type { PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { appliesTo } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';
import { findFreezeHold } from './freezes.ts';
import { listByLocation } from './readings.ts';

const hour = 3600;

/** Finds the first limit on blast radius that a plan exceeds. */
export function findExceededLimit({ limits = [] }: Policy, facts: PolicyFacts): PolicyGrounds | undefined {
  const namespaces = listByLocation(facts).filter(({ namespace }) => namespace).length;
  for (const limit of limits) {
    const exceeded = [
      { unit: 'workloads', count: facts.workloads, max: limit.maxWorkloads },
      { unit: 'replicas', count: facts.replicas ?? 0, max: limit.maxReplicas },
      { unit: 'namespaces', count: namespaces, max: limit.maxNamespaces },
    ].find(({ count, max }) => max !== undefined && count > max);
    if (exceeded?.max !== undefined && appliesTo(limit, facts))
      return { type: 'limit', name: limit.name, ...exceeded, max: exceeded.max };
  }
  return undefined;
}

/** Lists the hourly limits that a plan counts toward. */
export const listHourlyLimits = ({ limits = [] }: Policy, facts: PolicyFacts): { name: string; max: number }[] =>
  limits.flatMap(({ name, when, maxExecutionsPerHour: max }) =>
    max !== undefined && appliesTo({ when }, facts) ? [{ name, max }] : [],
  );

/**
 * Checks freezes and hourly limits for a plan that is about to start. Commit the writes in the transaction that starts
 * it: they are conditional, so two plans cannot both take the last execution of an hour.
 *
 * @returns The writes that count the execution, or the reason to wait.
 */
export async function prepareStart(
  store: Pick<Store, 'get'>,
  { tenant, id }: { tenant: string; id: string },
  { policy, facts, now }: { policy: Policy; facts: PolicyFacts; now: Instant },
): Promise<{ writes: Write[] } | { hold: Hold }> {
  const freeze = findFreezeHold(policy, facts, now);
  if (freeze !== undefined) return { hold: freeze };
  const since = addSeconds(now, -hour);
  const writes: Write[] = [];
  for (const { name, max } of listHourlyLimits(policy, facts)) {
    const key = keys.recentExecutions(tenant, name);
    const stored = await loadItem(store, schemas.recentExecutions, key);
    const starts = stored?.value.starts.filter(({ proposal, at }) => at > since && proposal !== id) ?? [];
    const oldest = starts.at(-max);
    if (oldest) return { hold: { type: 'limit', name, maxPerHour: max, until: addSeconds(oldest.at, hour) } };
    writes.push(upsertItem(schemas.recentExecutions, key, stored, { starts: [...starts, { proposal: id, at: now }] }));
  }
  return { writes };
}
