import type { Json } from '../../../../contracts/common/json.ts';
import type { RecommendedActionId } from '../../../../contracts/diagnosis/recommended-actions.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { createFinding, type Evidence, type Recommendation } from '../../model/finding.ts';
import type { SchedulerReasonType } from '../../model/scheduling/scheduler-messages.ts';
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
  /** Undefined if the cause is visible only in the scheduler's message. */
  blocker: K | undefined;
  schedulerReason?: SchedulerReasonType;
  /** A scheduler reason that confirms the blocker but, on its own, belongs to another rule. */
  confirmingReason?: SchedulerReasonType;
  /** Returns extra evidence for findings that are based only on the scheduler's message. */
  getFallbackEvidence?(cluster: ClusterState, pod: UnschedulablePod['pod']): readonly Evidence[];
  recommendations: readonly RecommendedActionId[];
  /** Returns undefined to suppress the finding. */
  explain(
    blocker: BlockerOfType<K>,
    context: { clusterState: ClusterState; view: WorkloadView; unschedulable: UnschedulablePod },
  ): BlockerExplanation | undefined;
}

/**
 * Creates an analyzer for one scheduling blocker. If no blocker can be derived from cluster objects, the analyzer falls
 * back to the scheduler's message with lower confidence.
 */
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
      return result.is === 'found' ? getSchedulingQueries(result.view) : [];
    },
    analyze: forWorkload((cluster, view) => {
      const unschedulable = findUnschedulablePod(cluster, view);
      if (unschedulable === undefined) return { is: 'healthy' };
      const { blocker, fallbackReason, schedulerEvidence, reasons, pod } = unschedulable;
      if (blocker !== undefined && rule.blocker !== undefined && isBlockerOfType(blocker, rule.blocker)) {
        const explanation = rule.explain(blocker, { clusterState: cluster, view, unschedulable });
        if (explanation === undefined) return { is: 'healthy' };
        // Confidence is higher if the scheduler reports the same reason.
        const isConfirmed = reasons.some((reason) => reason.is === (rule.confirmingReason ?? rule.schedulerReason));
        const { lines, ...rest } = explanation;
        return createFinding(analyzer, cluster, {
          view,
          ...rest,
          confidence: isConfirmed ? 0.94 : 0.84,
          evidence: [...lines, schedulerEvidence],
          pods: [pod],
        });
      }
      if (fallbackReason === undefined || fallbackReason.is !== rule.schedulerReason) return { is: 'healthy' };
      return createFinding(analyzer, cluster, {
        view,
        confidence: 0.62,
        evidence: [schedulerEvidence, ...(rule.getFallbackEvidence?.(cluster, pod) ?? [])],
        facts: { schedulerReason: fallbackReason.subject ?? fallbackReason.is },
        pods: [pod],
      });
    }),
  };
  return analyzer;
}

const isBlockerOfType = <K extends Blocker['is']>(blocker: Blocker, is: K): blocker is BlockerOfType<K> =>
  blocker.is === is;
