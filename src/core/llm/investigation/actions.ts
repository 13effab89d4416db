import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import { recommendedActions } from '../../../contracts/diagnosis/recommended-actions.ts';
import type { PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../contracts/kubernetes/quantity.ts';
import type { ProposedAction } from '../../../contracts/llm/investigation.ts';
import type { SourcedCall } from '../../../contracts/remediation/plan.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { formatMemoryLimit } from '../../actions/quantities.ts';
import { createClusterState } from '../../model/cluster-state/cluster-state.ts';
import { getProbeTarget } from '../../model/probes/container-probes.ts';
import type { WorkloadView } from '../../model/workloads/workload-view.ts';
import { buildPlan } from '../../planning/build-plan.ts';

/** The finding that an action is proposed for, and the evidence to check it against. */
interface ActionContext {
  analysis: AnalysisResult;
  view: WorkloadView;
  clusterState: ClusterStateRecord;
  guardrails: Guardrails;
}

/** Checks a model's action against the workload's own history, then against the guardrails of every plan. */
export function validateAction(proposed: ProposedAction, context: ActionContext): SuggestedAction | ActionRefusal {
  const { analysis, clusterState, guardrails } = context;
  const resolved = resolveParams(proposed, context);
  if ('refused' in resolved) return resolved;
  const action = { id: proposed.id, ...resolved, risk: recommendedActions[proposed.id].risk };
  const built = buildPlan({ analysis, action, cluster: createClusterState(clusterState), guardrails, demo: false });
  return 'refused' in built ? { refused: built.refused } : { ...action, message: built.plan.title, executable: true };
}

function resolveParams(
  action: ProposedAction,
  { view }: ActionContext,
): Pick<SourcedCall, 'params' | 'source'> | ActionRefusal {
  if (action.id === 'workload.roll-back') {
    const revision = view.earlier.find(({ number }) => number === action.revision);
    if (revision === undefined) return { refused: `${view.name} has no earlier revision ${action.revision}` };
    return { params: { revision: revision.number, replicaSet: revision.replicaSet }, source: 'history' };
  }
  const container = findContainer(view.template, action.container);
  if (container === undefined) return { refused: `${view.name} has no container ${action.container}` };
  const { id: _, ...params } = action;
  switch (action.id) {
    case 'workload.set-image':
      if (getRepository(action.image) !== getRepository(container.image ?? ''))
        return { refused: 'the image is from another repository' };
      // Anyone who can write a log line can suggest a tag, so only the workload's history is trusted.
      return view.earlier.some(({ template }) => findContainer(template, container.name)?.image === action.image)
        ? { params, source: 'history' }
        : { refused: 'no earlier revision used that image' };
    case 'workload.set-resources': {
      const current = parseQuantity(container.resources?.limits?.memory);
      const limit = parseQuantity(action.memoryLimit);
      if (current === undefined || limit === undefined || limit <= current)
        return { refused: 'the value must be a quantity above an existing memory limit' };
      return { params: { ...params, memoryLimit: formatMemoryLimit(limit, 'up') }, source: 'estimate' };
    }
    case 'workload.set-probe': {
      if (container[action.probe]?.[action.handler] === undefined)
        return { refused: `${container.name} has no ${action.handler} ${action.probe}` };
      const isDeclared = container.ports?.some(({ containerPort }) => containerPort === action.port);
      if (isDeclared) return { params, source: 'state' };
      // Anyone who can write a log line can suggest a port, so quoted evidence is no source.
      const wasProbed = view.earlier.some(
        ({ template }) => getProbeTarget(findContainer(template, container.name), action.probe)?.port === action.port,
      );
      return wasProbed
        ? { params, source: 'history' }
        : { refused: `port ${action.port} is not declared by the container, and no earlier revision probed it` };
    }
  }
}

const findContainer = ({ spec }: PodTemplate, name: string) =>
  [...spec.containers, ...(spec.initContainers ?? [])].find((container) => container.name === name);

const getRepository = (image: string): string => image.replace(/@.*$/, '').replace(/:[^:/]*$/, '');
