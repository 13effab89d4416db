import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { Kind, type KubeObject, type Service } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import type { Candidate, Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { getServiceSelector, listBackendWorkloads, listServicePods } from '../../../model/network/services.ts';
import { isReady } from '../../../model/pods/pod-state.ts';
import type { ClusterState } from '../../../model/types.ts';
import { normalizeWorkload } from '../../../model/workloads/normalize.ts';
import { getWorkloadView, type WorkloadView } from '../../../model/workloads/workload-view.ts';

/** A candidate whose action is given by its derivation. */
export type Fix = Omit<Candidate, 'id'>;

/** Defines a derivation that proposes one action at most once. */
export function defineFix(
  causes: readonly string[],
  id: string,
  find: (context: DerivationContext) => Fix | undefined,
): Derivation {
  return {
    causes,
    actions: [id],
    derive(context) {
      const fix = find(context);
      return fix === undefined ? [] : [{ id, ...fix }];
    },
  };
}

/** Asks the approver for a text parameter. */
export const askText = (name: string, description: string) => ({ name, description, type: 'string' as const });
/** Asks the approver for a whole number. */
export const askInteger = (name: string, description: string) => ({ name, description, type: 'integer' as const });

/** Returns the item if there is exactly one. */
export const pickOnly = <T>(items: readonly T[]): T | undefined => (items.length === 1 ? items[0] : undefined);

/** Returns the collected object that a finding is about. Diagnosis indexes are keyed by its identity. */
export function findSubject({ cluster, analysis: { object } }: DerivationContext): KubeObject | undefined {
  const kind = Kind.safeParse(object.kind).data;
  return kind && listKnown(cluster, kind, object.namespace).find(({ metadata }) => metadata.name === object.name);
}

/** Returns the view of the workload that a finding is about. */
export function findSubjectView(context: DerivationContext): WorkloadView | undefined {
  const object = findSubject(context);
  const result = object && getWorkloadView(context.cluster, object);
  return result?.is === 'found' ? result.view : undefined;
}

/** Returns a target in the namespace of a finding. */
export const toSibling = ({ object: { namespace } }: AnalysisResult, kind: Kind, name: string): Target => ({
  kind,
  ...(namespace !== undefined && { namespace }),
  name,
});

const VOLATILE_LABEL = /-hash$|revision|pod-name$|pod-index$|controller-uid$|job-name$|chart$/;

/** Returns labels that select a workload's pods in this release and later ones. */
export function getStableLabels(workload: KubeObject): Record<string, string> {
  const parsed = normalizeWorkload(workload);
  if ('reason' in parsed) return {};
  const { selector, template } = parsed.value.spec;
  const choices = [selector.matchLabels, template.metadata?.labels].map((labels) =>
    Object.entries(labels ?? {}).filter(([key]) => !VOLATILE_LABEL.test(key)),
  );
  return Object.fromEntries(choices.find((labels) => labels.length > 0) ?? []);
}

/** Whether a Service has a ready pod. Without pod evidence, a workload with replicas is enough. */
export function isServing(cluster: ClusterState, service: Service): boolean {
  if (getServiceSelector(service).length === 0) return true;
  const listed = listServicePods(cluster, service);
  return listed.is === 'found' && listed.pods.length > 0
    ? listed.pods.some(isReady)
    : listBackendWorkloads(cluster, service).length > 0;
}
