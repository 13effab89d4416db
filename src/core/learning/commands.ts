import type { SimulateReflectionRequest } from '../../contracts/api/reflexion.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Dataset, Reflection } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Strategy, WeightChange } from '../../contracts/learning/strategy.ts';
import { formatScope } from '../../views/learning/strategy.ts';
import { listDerivableActions } from '../diagnosis/causes/derive.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { iterateList, loadItem, requireItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildAutonomyDecision, loadAutonomyDecision, withActualAutonomy } from './autonomy-decisions.ts';
import { isProvenReliable, negate } from './estimate.ts';
import { buildVersionWrite } from './memory.ts';
import { findAnomalies } from './observe.ts';
import { reflectByRules } from './reflect.ts';
import { applyWeights, createStrategy, listScopes } from './strategies.ts';

type CommandPorts = Pick<Ports, 'store' | 'settings' | 'clock'>;

/** Each change can touch two narrower scopes, and a transaction holds 100 writes. */
const maxUndoneChanges = 40;

/** Loads a strategy, or throws `NotFound`. */
export function requireStrategy(store: Store, tenant: string, id: string): Promise<Stored<Strategy>> {
  return requireItem(store, schemas.strategy, keys.strategy(tenant, id), `strategy ${id}`);
}

/** Lists the strategies for which autonomy is suggested, granted or revoked. */
export async function listAutonomy(store: Store, tenant: string, dataset: Dataset): Promise<Strategy[]> {
  const found: Strategy[] = [];
  for (const level of ['namespace', 'resource'])
    for await (const { value } of iterateList(store, schemas.strategy, {
      list: indexes.strategies(tenant, dataset, level),
      limit: 100,
    })) {
      if (value.autonomy === undefined) break;
      found.push(await withActualAutonomy(store, value));
    }
  return found.filter(({ autonomy }) => autonomy !== undefined);
}

/**
 * Accepts a suggestion of autonomy, or revokes it. It must then be earned again.
 *
 * @throws MendgateError `Conflict` if the strategy has not earned it.
 */
export async function setAutonomy(
  { store, settings, clock }: CommandPorts,
  { tenant, id: by }: User,
  id: string,
  granted: boolean,
): Promise<Strategy> {
  const { suggestAutonomy } = (await settings.read(tenant, 'learning')).value;
  const status = granted ? 'granted' : 'revoked';
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireStrategy(store, tenant, id);
    const { autonomy, results, name, scope } = stored.value;
    const decision = await loadAutonomyDecision(store, stored.value);
    const actual = (await withActualAutonomy(store, stored.value)).autonomy;
    if (actual?.status === status && decision?.value.status === status) return { output: null };
    const message = `${name} for ${formatScope(scope)}`;
    if (autonomy === undefined || (granted && !isProvenReliable(results, suggestAutonomy)))
      throw new MendgateError(
        'Conflict',
        `${message} has not earned autonomy`,
        'List the suggestions with `mendgate config policy autonomy`.',
      );
    const at = clock.now();
    const reason = granted ? autonomy.reason : 'revoked by a user';
    return {
      output: null,
      writes: [
        updateItem(schemas.strategy, stored, {
          ...stored.value,
          autonomy: { status, at, by, reason },
          results: granted ? results : [],
        }),
        buildAutonomyDecision(stored.value, decision, { status, by, at }),
      ],
      log: [{ at, actor: { kind: 'user', id: by }, event: `autonomy_${status}`, subject: id, detail: { message } }],
    };
  });
  return (await requireStrategy(store, tenant, id)).value;
}

/**
 * Restores the ranking of an earlier version in every scope, as a new version. Counts and autonomy do not change.
 *
 * @throws MendgateError `Unprocessable` if that version cannot be restored.
 */
export async function rollBackStrategy(
  { store, settings, clock }: CommandPorts,
  { tenant, id: by }: User,
  id: string,
  version: number,
): Promise<Strategy> {
  const learning = (await settings.read(tenant, 'learning')).value;
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireStrategy(store, tenant, id);
    const changes = await listUndoChanges(store, stored.value, version);
    const at = clock.now();
    const reason = `rolled back to version ${version} by ${by}`;
    const writes = (await applyToScopes(store, stored, changes, learning)).flatMap((item) => {
      const next = { ...item.value, version: item.value.version + 1, updatedAt: at };
      return [
        updateItem(schemas.strategy, item, next),
        ...(next.id === id ? [buildVersionWrite(next, reason, changes, learning)] : []),
      ];
    });
    return {
      output: null,
      writes,
      log: [{ at, actor: { kind: 'user', id: by }, event: 'strategy_rolled_back', subject: id, detail: { version } }],
    };
  });
  return (await requireStrategy(store, tenant, id)).value;
}

async function listUndoChanges(store: Store, strategy: Strategy, target: number): Promise<WeightChange[]> {
  const { tenant, id, version: current } = strategy;
  const refuse = (why: string, hint: string) =>
    new MendgateError('Unprocessable', `cannot roll back to version ${target}: ${why}`, hint);
  if (strategy.scope.level !== 'cause')
    throw refuse('versions cover all scopes of a cause', 'Use the ID of the strategy for all resources.');
  if (target >= current) throw refuse(`the current version is ${current}`, 'Choose an earlier version.');
  const changes: WeightChange[] = [];
  for (let version = current; version > target; version--) {
    const { value } = await requireItem(
      store,
      schemas.strategyVersion,
      keys.strategyVersion(tenant, id, version),
      `version ${version}`,
    );
    changes.push(...value.changes.toReversed().map((change) => ({ ...change, weights: negate(change.weights) })));
    if (changes.length > maxUndoneChanges)
      throw refuse(`it would undo more than ${maxUndoneChanges} outcomes`, `Choose version ${version} or later.`);
  }
  return changes;
}

async function applyToScopes(
  store: Store,
  root: Stored<Strategy>,
  changes: readonly WeightChange[],
  settings: LearningSettings,
) {
  const { tenant, name, updatedAt } = root.value;
  const changed = new Map([[root.value.id, root]]);
  for (const change of changes)
    for (const scope of listScopes(change.problem)) {
      const { id } = createStrategy(change.problem, scope, name, updatedAt);
      const stored = changed.get(id) ?? (await requireStrategy(store, tenant, id));
      changed.set(id, { ...stored, value: applyWeights(stored.value, change, settings) });
    }
  return [...changed.values()];
}

/** Reflects on a hypothetical outcome by rules. It reads the cause's history and writes nothing. */
export async function simulateReflection(
  { store, settings, clock }: CommandPorts,
  tenant: string,
  request: SimulateReflectionRequest,
): Promise<Reflection> {
  const { errorType: cause, dataset, success, resolutionSeconds: total, failureMode = 'unhealthy' } = request;
  const strategy = request.strategy ?? listDerivableActions(cause)[0] ?? `the fix for ${cause}`;
  const { id } = createStrategy({ tenant, dataset, cause }, { level: 'cause' }, strategy, clock.now());
  const record = (await loadItem(store, schemas.strategy, keys.strategy(tenant, id)))?.value;
  const observation = {
    message: cause,
    ...(!success && { failureMode }),
    seconds: { diagnosis: null, approval: null, execution: null, verification: null, total },
    resources: null,
    anomalies: success ? findAnomalies(total, record?.durations ?? []) : [],
  };
  const subject = { strategy, decision: 'approved', outcome: success ? 'success' : 'failure', observation } as const;
  return reflectByRules(subject, record ? [record] : [], (await settings.read(tenant, 'learning')).value.reflection);
}
