import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import type { RecommendedActionId } from '../../../../contracts/diagnosis/recommended-actions.ts';
import type { Container, Kind, Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import type { PlanInput } from '../../../../contracts/remediation/plan.ts';
import type { Candidate, Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { findRevisionFailure } from '../../../actions/workloads/rollback-checks.ts';
import { findWorkload, getRevisions, listWorkloadPods, type Workload } from '../../../actions/workloads/workload.ts';
import { parsePods } from '../../../model/cluster-state/parse.ts';
import { findContainer } from '../../../model/configuration/environment.ts';
import { ageSeconds, findCondition, isReady } from '../../../model/pods/pod-state.ts';
import { getPodConstraints } from '../../../model/scheduling/constraints.ts';
import { filterNodes, type NodeFilterResult } from '../../../model/scheduling/filters.ts';
import { listNodeInfos } from '../../../model/scheduling/node-resources.ts';
import type { ClusterState } from '../../../model/types.ts';
import type { Revision } from '../../../model/workloads/revisions.ts';

/** A finding on a workload, with the evidence that most derivations need. */
export interface WorkloadContext extends DerivationContext {
  workload: Workload;
  template: PodTemplate;
  namespace: string | undefined;
  cause: string;
  facts: AnalysisResult['facts'];
  /** The container that the finding names, or else the first one. */
  container: Container;
  /** The latest earlier revision that was available and is not seen failing. */
  lastGood: Revision | undefined;
  /** `container` as it was in `lastGood`. */
  previous: Container | undefined;
  /** The pods of every revision. */
  pods: readonly Pod[];
}

/** A candidate without its action id. */
export type Fix = Omit<Candidate, 'id'>;

/** Defines a derivation of one action for findings on workloads. `derive` returns undefined for a fix that does not apply. */
export function defineFixes(
  id: RecommendedActionId,
  causes: readonly string[],
  derive: (context: WorkloadContext) => (Fix | undefined)[],
): Derivation {
  return {
    causes,
    actions: [id],
    derive(context) {
      const resolved = resolveContext(context);
      return (resolved === undefined ? [] : derive(resolved)).flatMap((fix) =>
        fix === undefined ? [] : [{ id, ...fix }],
      );
    },
  };
}

function resolveContext(context: DerivationContext): WorkloadContext | undefined {
  const { cluster, analysis } = context;
  const { object: target, facts } = analysis;
  const workload = findWorkload({ cluster, target });
  if ('refused' in workload) return undefined;
  const { template } = workload;
  const name = asText(facts.container) ?? target.container ?? template.spec.containers[0]?.name ?? '';
  const lastGood = findLastGood(cluster, workload);
  return {
    ...context,
    workload,
    template,
    namespace: target.namespace,
    cause: analysis.cause.id,
    facts,
    // An injected container is not in the template. The action then explains what to do.
    container: findContainer(template, name) ?? { name },
    lastGood,
    previous: lastGood && findContainer(lastGood.template, name),
    pods: listWorkloadPods(cluster, workload.object),
  };
}

/** A revision that stayed current for this long is assumed to have worked. */
const SETTLED_SECONDS = 3600;

function findLastGood(cluster: ClusterState, workload: Workload): Revision | undefined {
  const { current, earlier } = getRevisions(cluster, workload);
  const known = earlier.filter(({ availability }) => availability !== 'unknown');
  // The Available condition keeps only its latest transition, so it loses the history once the new pods have been ready.
  const isAvailable = findCondition(workload.normalized.status?.conditions, 'Available')?.status === 'True';
  const lifetime = current?.createdAt === undefined ? 0 : (ageSeconds(earlier[0]?.createdAt, current.createdAt) ?? 0);
  const assumed = isAvailable && lifetime >= SETTLED_SECONDS ? earlier.slice(0, 1) : [];
  return [...known, ...assumed].find((revision) => findRevisionFailure(cluster, workload, revision) === undefined);
}

/** Returns a fix that needs one value from a human. */
export const askFor = (params: Fix['params'], input: PlanInput): Fix => ({
  params,
  inputs: [input],
  reason: 'The evidence does not show the right value.',
});

/** Returns the value if it is a string. */
export const asText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** Returns the one distinct value, or undefined if there are none or several. */
export const findOnly = <T>(values: readonly T[]): T | undefined =>
  new Set(values).size === 1 ? values[0] : undefined;

/** Lists the ready pods in the workload's namespace. What they use is known to work. */
export const listReadyNeighbors = ({ cluster, namespace }: WorkloadContext): Pod[] =>
  parsePods(listKnown(cluster, 'Pod', namespace)).valid.filter(isReady);

/** Lists the names of the objects of a kind in the workload's namespace. */
export const listNames = ({ cluster, namespace }: WorkloadContext, kind: Kind): string[] =>
  listKnown(cluster, kind, namespace).map(({ metadata }) => metadata.name);

/** Returns the finding's evidence as one text. */
export const getEvidenceText = ({ analysis }: DerivationContext): string =>
  analysis.evidence.map(({ message }) => message).join('\n');

/** Runs the scheduler's filters for a new pod of this template. Returns undefined if the nodes are unknown. */
export function simulateScheduling(
  { cluster, namespace }: WorkloadContext,
  { metadata, spec }: PodTemplate,
): NodeFilterResult[] | undefined {
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, namespace, name: '' }, spec };
  const nodes = listNodeInfos(cluster);
  const constraints = getPodConstraints(pod);
  return nodes && constraints && filterNodes(cluster, pod, constraints, nodes);
}

/** Whether a node would accept a new pod of this template, or undefined if the nodes are unknown. */
export function canSchedule(context: WorkloadContext, template: PodTemplate): boolean | undefined {
  // A failing pod holds its place, so one that is replaced frees room on its node.
  const vacated = context.pods.filter((pod) => !isReady(pod)).map(({ spec }) => spec.nodeName);
  return simulateScheduling(context, template)?.some(({ nodeInfo, failures }) =>
    failures.every(
      ({ is }) => vacated.includes(nodeInfo.node.metadata.name) && !['node-affinity', 'taint', 'cordon'].includes(is),
    ),
  );
}
