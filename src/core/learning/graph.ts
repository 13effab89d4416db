import type { Solution } from '../../contracts/knowledge/graph.ts';
import type { Problem } from '../../contracts/learning/episode.ts';
import type { Strategy } from '../../contracts/learning/strategy.ts';
import { commandActionId } from '../../contracts/remediation/command.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import { reportedFixActionId } from '../../views/incidents/fix-report.ts';
import type { Store } from '../platform/ports/storage.ts';
import { indexes, keys, learningPartition, prefixes } from '../platform/store/keys.ts';
import { iterateList, listItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { getFixTitle } from './fix-title.ts';
import { getScopeId } from './strategies.ts';

type GraphScope = Pick<Problem, 'tenant' | 'dataset'> & { cause?: string | undefined; project?: string | undefined };

/** Lists the strategies that have a known result, for one cause or for all, by cause and then by success rate. */
export async function listSolutions(store: Store, scope: GraphScope): Promise<Solution[]> {
  const strategies = (await listStrategies(store, scope)).filter(({ name }) => !isCatchAll(name));
  return (await Promise.all(strategies.map((strategy) => keepProjectUses(store, strategy, scope.project))))
    .filter(({ counts }) => counts.successes + counts.failures > 0)
    .map(toSolution)
    .sort((a, b) => {
      if (a.cause !== b.cause) return a.cause < b.cause ? -1 : 1;
      return b.successRate - a.successRate || b.uses - a.uses;
    });
}

/** Unrelated fixes share these names, so their success rate would mean nothing. */
const isCatchAll = (name: string): boolean =>
  [reportedFixActionId, commandActionId].includes(name.replace(/^llm:/, ''));

/** Projects share success rates, but not the incidents and resources behind them. */
async function keepProjectUses(store: Store, strategy: Strategy, project: string | undefined): Promise<Strategy> {
  if (project === undefined) return strategy;
  const { tenant, recent } = strategy;
  const incidents = await Promise.all(recent.map(({ incident }) => store.get(keys.incident(tenant, incident))));
  return { ...strategy, recent: recent.filter((_, index) => incidents[index]?.body.project === project) };
}

/** Lists the strategies of one cause or of all, with their records for all resources. */
export async function listStrategies(store: Store, { tenant, dataset, cause }: GraphScope): Promise<Strategy[]> {
  if (cause !== undefined) {
    const pk = learningPartition(tenant, getScopeId({ dataset, cause }, { level: 'cause' }));
    return (await listItems(store, schemas.strategy, pk, prefixes.strategy)).map(({ value }) => value);
  }
  const found: Strategy[] = [];
  for await (const { value } of iterateList(store, schemas.strategy, {
    list: indexes.strategies(tenant, dataset, 'cause'),
    limit: 100,
  }))
    found.push(value);
  return found;
}

function toSolution({ cause, name, counts: { successes, looksHealthy, failures }, recent }: Strategy): Solution {
  const uses = successes + failures;
  const known = recent.filter(({ outcome }) => isHealthyAgain(outcome) || outcome === 'not_recovered');
  return {
    cause,
    action: name,
    title: getFixTitle(name),
    uses,
    successes,
    looksHealthy,
    successRate: successes / uses,
    recent: known,
  };
}
