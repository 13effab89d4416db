import type { Cause } from '../cause.ts';
import { autoscalerNoMetrics, requestsMissing } from './autoscaler-metrics.ts';
import { autoscalerAtMaximum, autoscalerTargetMissing, autoscalerTargetShared } from './autoscaler-spec.ts';
import { pdbBlocksDrain } from './disruption-budget.ts';

/** Causes for HorizontalPodAutoscalers and PodDisruptionBudgets. */
export const scalingCauses: readonly Cause[] = [
  autoscalerNoMetrics,
  requestsMissing,
  autoscalerTargetMissing,
  autoscalerTargetShared,
  autoscalerAtMaximum,
  pdbBlocksDrain,
];
