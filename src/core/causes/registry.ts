import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { Kind } from '../../contracts/kubernetes/core.ts';
import type { Analyzer } from '../model/types.ts';
import { isBuiltInKind } from '../model/workloads/kinds.ts';
import { admissionAnalyzers } from './admission/registry.ts';
import { batchAnalyzers } from './batch/registry.ts';
import { containerAnalyzers } from './container/registry.ts';
import { controlPlaneAnalyzers } from './control-plane/registry.ts';
import { awsIdentityUnavailable } from './controllers/aws-identity.ts';
import { customResourceAnalyzers } from './controllers/custom-resources.ts';
import { dependencyAnalyzers } from './dependency/registry.ts';
import { lifecycleAnalyzers } from './lifecycle/registry.ts';
import { metricAnalyzers } from './metrics/registry.ts';
import { networkAnalyzers } from './network/registry.ts';
import { nodeAnalyzers } from './node/registry.ts';
import { rolloutAnalyzers } from './rollout/registry.ts';
import { scalingAnalyzers } from './scaling/registry.ts';
import { schedulingAnalyzers } from './scheduling/registry.ts';
import { storageAnalyzers } from './storage/registry.ts';

/** All analyzers. To add one, register it in its group's folder. */
export const analyzers: readonly Analyzer[] = [
  ...containerAnalyzers,
  ...rolloutAnalyzers,
  ...scalingAnalyzers,
  ...batchAnalyzers,
  ...lifecycleAnalyzers,
  ...nodeAnalyzers,
  ...controlPlaneAnalyzers,
  ...schedulingAnalyzers,
  ...metricAnalyzers,
  ...admissionAnalyzers,
  ...storageAnalyzers,
  ...networkAnalyzers,
  ...dependencyAnalyzers,
  ...customResourceAnalyzers,
  awsIdentityUnavailable,
];

const byId = new Map(analyzers.map((analyzer) => [analyzer.id, analyzer]));
/** Returns the analyzer for a cause id, if it exists. */
export const getAnalyzer = (id: string): Analyzer | undefined => byId.get(id);
/** Whether a result describes a symptom or an unexplained failure rather than a root cause. */
export const isSymptom = (analysis: AnalysisResult): boolean => byId.get(analysis.analyzer)?.category !== undefined;

/** The kinds that at least one analyzer applies to. */
export const analyzedKinds: readonly Kind[] = [...new Set(analyzers.flatMap((analyzer) => analyzer.kinds))].sort();
const byKind = new Map<string, Analyzer[]>(
  analyzedKinds.map((kind) => [kind, analyzers.filter((analyzer) => analyzer.kinds.includes(kind))]),
);
/** Returns the analyzers for a kind. Custom workload kinds use the ReplicaSet analyzers. */
export const getAnalyzersForKind = (kind: string): readonly Analyzer[] =>
  byKind.get(isBuiltInKind(kind) ? kind : 'ReplicaSet') ?? [];
