// A model's reasoning cannot be repeated reliably, so its plans depend on facts that need no model.
import { Kind } from '../../contracts/kubernetes/core.ts';
import { LlmFacts } from '../../contracts/llm/facts.ts';
import { getOrigin, llmAnalyzerId, type Precondition, type Target } from '../../contracts/remediation/plan.ts';
import { describeTarget, findTarget } from '../actions/edit.ts';
import { digestFields } from '../evidence/changes/fields.ts';
import { longRunningKinds } from '../evidence/cluster/workloads/kinds.ts';
import type { ClusterState } from '../evidence/types.ts';
import { describeFailure } from './changes/failures.ts';
import { hasRecovered } from './changes/revalidate-change.ts';

/** Identifies the analysis results and preconditions of an LLM. It is not in the registry of causes. */
export const llmAnalyzer = { analyzer: llmAnalyzerId, version: 2 } as const;

/** Describes how the pods of a long-running workload fail, if they do. */
export function findPodFailure(cluster: ClusterState, target: Target): string | undefined {
  const found = longRunningKinds.some((kind) => kind === target.kind) ? findTarget({ cluster, target }) : undefined;
  const failure = found && 'object' in found ? describeFailure(cluster, found.object) : undefined;
  if (failure?.shows !== 'pods') return undefined;
  return failure.view.problems[0]?.message ?? failure.view.shortfall ?? 'its pods are not ready';
}

/** Lists the workloads whose pods failed when an LLM's plan was made. In version 1, that is always its object. */
const listFailing = ({ facts, object }: Precondition): Target[] => LlmFacts.parse(facts).failing ?? [object];

/** Whether a precondition is that of an LLM's plan for a failure that no pods show. */
export const isLlmFixOfHealthyPods = (precondition: Precondition): boolean =>
  getOrigin(precondition) === 'llm' && listFailing(precondition).length === 0;

/** Checks that the failing workloads have not recovered, and that the fields to patch are unchanged. */
export function revalidateLlmFix(precondition: Precondition, cluster: ClusterState) {
  const { object: target, facts } = precondition;
  const failing = listFailing(precondition);
  const names = failing.map(describeTarget).join(', ');
  const lookups = failing.map((workload) => ({ workload, found: lookUp(cluster, workload) }));
  for (const { found } of lookups)
    if (found?.is === 'unknown') return { is: 'unknown', message: `${found.source}: ${found.reason}` } as const;
  const running = lookups.filter(({ found }) => found?.is === 'found' && describeFailure(cluster, found.object));
  if (failing.length > 0 && running.length === 0)
    return { is: 'gone', state: 'idle', message: `${names} was deleted or scaled to zero` } as const;
  if (failing.length > 0 && running.every(({ workload }) => hasRecovered(cluster, workload, 'pods')))
    return { is: 'gone', state: 'healthy', message: `${names} recovered` } as const;
  const found = lookUp(cluster, target);
  // The write itself tests each field.
  if (found === undefined || found.is === 'unknown') return { is: 'valid' } as const;
  const object = found.is === 'found' ? found.object : undefined;
  const fixes = Object.values(LlmFacts.parse(facts).fixes ?? {});
  if (fixes.every(({ fields, digest }) => digestFields(object, fields) === digest)) return { is: 'valid' } as const;
  return { is: 'changed', message: `${describeTarget(target)} has changed since the investigation` } as const;
}

function lookUp(cluster: ClusterState, { kind, namespace, name }: Target) {
  const known = Kind.safeParse(kind).data;
  return known && cluster.get({ kind: known, namespace, name });
}
