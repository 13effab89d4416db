import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { isKnownBuiltInKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { Kind } from '../../../contracts/kubernetes/core.ts';
import { admissionCauses } from './admission/registry.ts';
import { batchCauses } from './batch/registry.ts';
import type { Category, Cause } from './cause.ts';
import { suspectChange } from './changes/suspect-change.ts';
import { containerCauses } from './container/registry.ts';
import { controlPlaneCauses } from './control-plane/registry.ts';
import { awsIdentityUnavailable } from './controllers/aws-identity.ts';
import { customResourceCauses } from './controllers/custom-resources.ts';
import { dependencyCauses } from './dependency/registry.ts';
import { lifecycleCauses } from './lifecycle/registry.ts';
import { metricCauses } from './metrics/registry.ts';
import { networkCauses } from './network/registry.ts';
import { nodeCauses } from './node/registry.ts';
import { failureStartsHere, requestCauses, retiredCauses } from './requests/registry.ts';
import { rolloutCauses } from './rollout/registry.ts';
import { scalingCauses } from './scaling/registry.ts';
import { schedulingCauses } from './scheduling/registry.ts';
import { storageCauses } from './storage/registry.ts';

/** All causes on Kubernetes objects. To add one, register it in its group's folder. */
export const causes: readonly Cause[] = [
  ...containerCauses,
  ...rolloutCauses,
  ...scalingCauses,
  ...batchCauses,
  ...lifecycleCauses,
  ...nodeCauses,
  ...controlPlaneCauses,
  ...schedulingCauses,
  ...metricCauses,
  ...admissionCauses,
  ...storageCauses,
  ...networkCauses,
  ...dependencyCauses,
  ...requestCauses,
  ...customResourceCauses,
  awsIdentityUnavailable,
  suspectChange,
];

const byId = new Map([
  ...causes.map((cause) => [cause.id, cause] as const),
  ...retiredCauses.map((id) => [id, failureStartsHere] as const),
]);
/** Returns the cause with an id, if there is one. */
export const getCause = (id: string): Cause | undefined => byId.get(id);
/** Returns how much the cause of a result says. */
export const getCategory = ({ analyzer }: AnalysisResult): Category => byId.get(analyzer)?.category ?? 'cause';
/** Whether a result describes a symptom or an unexplained failure rather than a root cause. */
export const isSymptom = (analysis: AnalysisResult): boolean => ['symptom', 'unknown'].includes(getCategory(analysis));

/** Whether a cause is found from a symptom, so that only the symptom can show whether it has ended. */
export const needsSymptom = ({ analyzer }: Pick<AnalysisResult, 'analyzer'>): boolean =>
  byId.get(analyzer)?.needsSymptom === true;

/** The kinds that at least one cause applies to. */
export const analyzedKinds: readonly Kind[] = [...new Set(causes.flatMap((cause) => cause.kinds))].sort();
const byKind = new Map<string, Cause[]>(
  analyzedKinds.map((kind) => [kind, causes.filter((cause) => cause.kinds.includes(kind))]),
);
/** Returns the causes that can occur on a kind. Custom workload kinds have those of a ReplicaSet. */
export const getCausesForKind = (kind: string): readonly Cause[] =>
  byKind.get(isKnownBuiltInKind(kind) ? kind : 'ReplicaSet') ?? [];
