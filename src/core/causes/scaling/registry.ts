import type { Analyzer } from '../../model/types.ts';
import { autoscalerNoMetrics, requestsMissing } from './autoscaler-metrics.ts';
import { autoscalerAtMaximum, autoscalerTargetMissing, autoscalerTargetShared } from './autoscaler-spec.ts';
import { pdbBlocksDrain } from './disruption-budget.ts';

/** Analyzers for HorizontalPodAutoscalers and PodDisruptionBudgets. */
export const scalingAnalyzers: readonly Analyzer[] = [
  autoscalerNoMetrics,
  requestsMissing,
  autoscalerTargetMissing,
  autoscalerTargetShared,
  autoscalerAtMaximum,
  pdbBlocksDrain,
];
