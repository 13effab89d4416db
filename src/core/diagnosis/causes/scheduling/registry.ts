import type { Cause } from '../cause.ts';
import { capacityCauses } from './capacity.ts';
import { missingClassCauses } from './class-missing.ts';
import { nodeNameUnknown, rejectedByKubelet } from './node-assignment.ts';
import { nodeConstraintCauses } from './node-constraints.ts';
import { schedulerUnresponsive, schedulingGated } from './not-attempted.ts';
import { podConflictCauses } from './pod-conflicts.ts';
import { podsPreempted } from './preemption.ts';
import { nodesUnschedulable, unschedulableNodeCauses } from './unschedulable-nodes.ts';

/** Causes for pods that cannot be scheduled. */
export const schedulingCauses: readonly Cause[] = [
  ...nodeConstraintCauses,
  ...podConflictCauses,
  ...capacityCauses,
  ...unschedulableNodeCauses,
  nodesUnschedulable,
  nodeNameUnknown,
  rejectedByKubelet,
  schedulingGated,
  schedulerUnresponsive,
  podsPreempted,
  ...missingClassCauses,
];
