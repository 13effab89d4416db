import type { Analyzer } from '../../model/types.ts';
import { capacityAnalyzers } from './capacity.ts';
import { missingClassAnalyzers } from './class-missing.ts';
import { nodeNameUnknown, rejectedByKubelet } from './node-assignment.ts';
import { nodeConstraintAnalyzers } from './node-constraints.ts';
import { schedulerUnresponsive, schedulingGated } from './not-attempted.ts';
import { podConflictAnalyzers } from './pod-conflicts.ts';
import { podsPreempted } from './preemption.ts';
import { nodesUnschedulable, unschedulableNodeAnalyzers } from './unschedulable-nodes.ts';

/** Analyzers for pods that cannot be scheduled. */
export const schedulingAnalyzers: readonly Analyzer[] = [
  ...nodeConstraintAnalyzers,
  ...podConflictAnalyzers,
  ...capacityAnalyzers,
  ...unschedulableNodeAnalyzers,
  nodesUnschedulable,
  nodeNameUnknown,
  rejectedByKubelet,
  schedulingGated,
  schedulerUnresponsive,
  podsPreempted,
  ...missingClassAnalyzers,
];
