// A model's reasoning cannot be repeated reliably, so its plans depend on facts that need no model.

import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import { AnyKind } from '../../contracts/kubernetes/core.ts';
import { LlmFacts } from '../../contracts/llm/facts.ts';
import {
  type ActionCall,
  getOrigin,
  llmAnalyzerId,
  type Precondition,
  type Target,
} from '../../contracts/remediation/plan.ts';
import { listCalls } from '../../contracts/remediation/sequence.ts';
import { formatResource } from '../../views/common/resource.ts';
import type { Write } from '../actions/action.ts';
import { findTarget } from '../actions/edit.ts';
import { getWrittenObject, isEdit } from '../actions/sequence.ts';
import { digestFields, listChangedFields } from '../evidence/changes/fields.ts';
import { isLongRunning } from '../evidence/cluster/workloads/kinds.ts';
import { findStages, hasFailingPods } from '../evidence/cluster/workloads/stages.ts';
import { toTarget } from '../evidence/finding.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import { hasRecovered } from './changes/revalidate-change.ts';

/** Identifies the analysis results and preconditions of an LLM. It is not in the registry of causes. */
export const llmAnalyzer = { analyzer: llmAnalyzerId, version: 3 } as const;

/** Describes how the pods of a long-running workload fail, if they do. */
export function findPodFailure(cluster: ClusterState, target: Target): string | undefined {
  const found = isLongRunning(target) ? findTarget({ cluster, target }) : undefined;
  const failure = found && 'object' in found ? findStages(cluster, found.object) : undefined;
  if (failure === undefined || !hasFailingPods(failure)) return undefined;
  return failure.view.problems[0]?.message ?? failure.view.shortfall ?? 'its pods are not ready';
}

/** Lists the workloads whose pods failed when an LLM's plan was made. */
const listFailing = ({ facts }: Precondition): Target[] => LlmFacts.parse(facts).failing;

/** Builds the precondition of the plan for an LLM's call. It is about the first object that the plan changes. */
export const buildLlmPrecondition = (
  { analyzer, version, object, cause, facts }: AnalysisResult,
  { target = object }: ActionCall,
): Precondition => ({ analyzer, version, object: target, cause: cause.id, facts });

/** Records which fields some writes edit, and what those are now. */
export const recordEdits = (writes: readonly Write[]): LlmFacts['edited'] =>
  writes
    .filter((write) => isEdit(write) && write.verb === 'patch')
    .map((write) => {
      const fields = listChangedFields(write.object, getWrittenObject(write))
        .filter(({ name }) => !name.endsWith('/restartedAt'))
        .map(({ id }) => id);
      return { object: toTarget(write.object), fields, digest: digestFields(write.object, fields) };
    });

/** Refuses a rollback that, on the live state, would undo more than the LLM saw. */
export function findUnvalidatedEdit(analysis: AnalysisResult, call: ActionCall, writes: readonly Write[]) {
  if (!listCalls(call).some(({ id }) => id === 'workload.roll-back') || call.inputs) return undefined;
  const { edited } = LlmFacts.parse(analysis.facts);
  const wider = recordEdits(writes).find(({ object, fields }) => {
    const known = edited.find((item) => toTargetKey(item.object) === toTargetKey(object))?.fields ?? [];
    return fields.some((id) => !known.includes(id));
  });
  return wider && `${formatResource(wider.object)} has changed since the investigation: investigate again`;
}

/** Lists the objects that an LLM's plan changes without a known link to the incident. */
export const listUnlinked = ({ facts }: AnalysisResult): Target[] => LlmFacts.parse(facts).unlinked;

/** Whether a precondition is that of an LLM's plan for a failure that no pods show. */
export const isLlmFixOfHealthyPods = (precondition: Precondition): boolean =>
  getOrigin(precondition) === 'llm' && listFailing(precondition).length === 0;

/** Checks that the failing workloads have not recovered, and that the fields to patch are unchanged. */
export function revalidateLlmFix(precondition: Precondition, cluster: ClusterState) {
  const failing = listFailing(precondition);
  const names = failing.map(formatResource).join(', ');
  const lookups = failing.map((workload) => ({ workload, found: lookUp(cluster, workload) }));
  for (const { found } of lookups)
    if (found?.is === 'unknown') return { is: 'unknown', message: `${found.source}: ${found.reason}` } as const;
  const running = lookups.filter(({ found }) => found?.is === 'found' && findStages(cluster, found.object));
  if (failing.length > 0 && running.length === 0)
    return { is: 'gone', state: 'idle', message: `${names} was deleted or scaled to zero` } as const;
  if (failing.length > 0 && running.every(({ workload }) => hasRecovered(cluster, workload, 'pods')))
    return { is: 'gone', state: 'healthy', message: `${names} recovered` } as const;
  const changed = LlmFacts.parse(precondition.facts).edited.find(({ object, fields, digest }) => {
    const found = lookUp(cluster, object);
    // The write itself tests each field.
    if (found === undefined || found.is === 'unknown') return false;
    return digestFields(found.is === 'found' ? found.object : undefined, fields) !== digest;
  });
  if (changed === undefined) return { is: 'valid' } as const;
  return { is: 'changed', message: `${formatResource(changed.object)} has changed since the investigation` } as const;
}

function lookUp(cluster: ClusterState, { kind, namespace, name }: Target) {
  const known = AnyKind.safeParse(kind).data;
  return known && cluster.get({ kind: known, namespace, name });
}
