// A model can ask for the removal of a pod in three ways. The state of the pod decides which action does it.

import type { ProposedStep } from '../../../contracts/llm/investigation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { deleteActionId } from '../../../contracts/remediation/sequence.ts';
import { listKnown } from '../../actions/edit.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { getSurroundings, resolveObject } from './targets.ts';

/**
 * Turns the deletion of ready pods into their eviction, which respects a PodDisruptionBudget. Any other step stays as it is.
 *
 * @param object - The target of a step that names none.
 */
export function toPodRemoval(step: ProposedStep, object: Target, subject: InvestigationSubject): ProposedStep {
  const target = step.target ? resolveObject(step.target, subject) : object;
  const isRemoval =
    /^pod\.(?:delete|evict)$/.test(step.action) || (step.action === deleteActionId && target.kind === 'Pod');
  const names = step.params.pods ?? (target.kind === 'Pod' ? [target.name] : undefined);
  if (!isRemoval || !Array.isArray(names) || subject.guardrails.disabledActions.includes(step.action)) return step;
  const pods = parsePods(listKnown(getSurroundings(subject).cluster, 'Pod', target.namespace)).valid;
  const hasReadyPod = pods.some(
    (pod) => names.includes(pod.metadata.name) && isReady(pod) && !pod.metadata.deletionTimestamp,
  );
  return {
    ...step,
    action: hasReadyPod || step.action === 'pod.evict' ? 'pod.evict' : 'pod.delete',
    params: { pods: names },
  };
}
