import { type FieldDiff, formatFieldName } from '../../../contracts/changes/change.ts';
import type { KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { isJsonEqual } from '../../common/json.ts';
import { diffObjects } from '../../model/changes/diff.ts';
import { type Evidence, formatObjectRef, formatPodRef } from '../../model/finding.ts';
import { listWorkloadSummaries } from '../../model/network/services.ts';
import type { ClusterState } from '../../model/types.ts';
import { describeFailure, type Failure } from './failures.ts';
import { weighField } from './field-weight.ts';

/** Fewer workloads agree by chance. */
const minSiblings = 3;
const maxSiblings = 12;
const maxFields = 3;
const specPath = ['spec', 'template', 'spec'];

/**
 * Compares a failing workload that has no suspect change with its healthy siblings, and its pods with their template.
 * The result is only evidence: another workload cannot supply a value for a plan.
 */
export function compareWithPeers(cluster: ClusterState, object: KubeObject): Evidence[] {
  const failure = describeFailure(cluster, object);
  if (failure?.shows !== 'pods') return [];
  const context = { ...failure, kind: object.kind, containers: new Set<string>(), selectedLabels: new Set<string>() };
  const isPlausible = (field: FieldDiff) => weighField(field, context) >= 0.5;
  const siblings = listWorkloadSummaries(cluster, object.metadata.namespace)
    .filter((other) => other.object.kind === object.kind && describeFailure(cluster, other.object)?.shows === 'nothing')
    .slice(0, maxSiblings);
  const [first = [], ...others] = siblings.map(({ template }) =>
    diffObjects(withMainContainer(template), withMainContainer(failure.view.template), specPath),
  );
  const unusual = first.filter((field) => others.every((diff) => diff.some((other) => isJsonEqual(other, field))));
  return [
    ...(siblings.length < minSiblings ? [] : unusual.filter(isPlausible).slice(0, maxFields)).map((field) => ({
      from: formatObjectRef(object),
      message: describe(field, `in ${siblings.length} healthy ${object.kind}s of the namespace`),
    })),
    ...compareWithTemplate(failure, isPlausible),
  ];
}

/** Workloads name their first container after themselves. */
const withMainContainer = ({ spec }: PodTemplate) => ({
  ...spec,
  containers: spec.containers.map((container, index) => (index === 0 ? { ...container, name: 'main' } : container)),
});

/** Admission adds many fields to every pod, so only a replaced value is unusual. */
function compareWithTemplate({ view }: Failure, isPlausible: (field: FieldDiff) => boolean): Evidence[] {
  const pod = view.problems[0]?.pod;
  if (pod === undefined || view.current === undefined) return [];
  return diffObjects(view.current.template.spec, pod.spec, specPath)
    .filter((field) => typeof field.before === 'string' && field.after !== undefined && isPlausible(field))
    .slice(0, maxFields)
    .map((field) => ({ from: formatPodRef(pod), message: describe(field, 'in its template') }));
}

function describe({ path, before, after }: FieldDiff, where: string): string {
  const format = (value: unknown) => (value === undefined ? 'not set' : JSON.stringify(value).slice(0, 120));
  return `${formatFieldName(path)} is ${format(after)}, but ${format(before)} ${where}`;
}
