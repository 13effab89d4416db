import type { Json } from '../../../contracts/common/json.ts';
import type { RecommendedActionId } from '../../../contracts/diagnosis/recommended-actions.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { createFinding, type Evidence, filterApplicable, type Recommendation } from '../../model/finding.ts';
import {
  findUnschedulablePod,
  getSchedulingQueries,
  type UnschedulablePod,
} from '../../model/scheduling/unschedulable.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../model/workloads/workload-view.ts';

type Blocker = NonNullable<UnschedulablePod['blocker']>;
/** Narrows a scheduling blocker by its discriminant. */
export type BlockerOfType<K extends Blocker['is']> = Extract<Blocker, { is: K }>;

/** The rule-specific parts of a scheduling finding. */
export interface BlockerExplanation {
  facts: Record<string, Json>;
  /** Evidence from cluster objects, in addition to the scheduler's message. */
  lines: readonly Evidence[];
  recommendations: readonly Recommendation[];
  /** Objects whose findings would explain this one. */
  causedBy?: readonly Target[];
  /** Groups the findings of workloads that have the same blocker. */
  groupKey?: string;
  container?: string;
}

/** Defines how one kind of scheduling blocker is detected and reported. */
export interface SchedulingRule<K extends Blocker['is']> {
  id: `pod.${string}`;
  title: string;
  message?: 'symptom';
  modes: readonly number[];
  blocker: K;
  recommendations: readonly RecommendedActionId[];
  /** Returns undefined to suppress the finding. */
  explain(
    blocker: BlockerOfType<K>,
    context: { clusterState: ClusterState; view: WorkloadView; unschedulable: UnschedulablePod },
  ): BlockerExplanation | undefined;
}

const CONFIDENCE = { both: 0.94, objects: 0.84, message: 0.8 } as const;

/** Creates an analyzer for one scheduling blocker. */
export function createSchedulingAnalyzer<K extends Blocker['is']>(rule: SchedulingRule<K>): Analyzer {
  const analyzer: Analyzer = {
    id: rule.id,
    title: rule.title,
    version: 1,
    ...(rule.message === undefined ? {} : { category: rule.message }),
    failureModes: rule.modes,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet'],
    recommendations: rule.recommendations,
    followUpQueries(cluster, candidate) {
      const result = getWorkloadView(cluster, candidate);
      return result.is === 'found' ? getSchedulingQueries(cluster, result.view) : [];
    },
    analyze: forWorkload((cluster, view) => {
      const unschedulable = findUnschedulablePod(cluster, view);
      if (unschedulable === undefined) return { is: 'healthy' };
      const { blocker, basis, schedulerEvidence, pod } = unschedulable;
      if (blocker === undefined || !isBlockerOfType(blocker, rule.blocker)) return { is: 'healthy' };
      const explanation = rule.explain(blocker, { clusterState: cluster, view, unschedulable });
      if (explanation === undefined) return { is: 'healthy' };
      const { lines, recommendations, ...rest } = explanation;
      return createFinding(analyzer, cluster, {
        view,
        ...rest,
        recommendations: filterApplicable(view, recommendations),
        confidence: CONFIDENCE[basis],
        evidence: [...lines, schedulerEvidence],
        pods: [pod],
      });
    }),
  };
  return analyzer;
}

const isBlockerOfType = <K extends Blocker['is']>(blocker: Blocker, is: K): blocker is BlockerOfType<K> =>
  blocker.is === is;
