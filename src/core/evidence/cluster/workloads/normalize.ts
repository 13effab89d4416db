import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../../state/list-cache.ts';
import { parseWorkload } from '../../state/parse.ts';

type WorkloadParseResult = ReturnType<typeof parseWorkload>;

/** Parses a workload of any kind into replicas, selector and template. A bare pod is its own template. */
export const normalizeWorkload = memoizeByObject(
  (object: KubeObject): WorkloadParseResult => parseWorkload(toDeploymentShape(object)),
);

function toDeploymentShape(object: KubeObject): KubeObject {
  const spec = (object.spec ?? {}) as Record<string, unknown>;
  switch (object.kind) {
    case 'Pod': {
      const { labels, annotations } = object.metadata;
      const template = { metadata: { labels, annotations }, spec };
      return { ...object, spec: { replicas: 1, selector: {}, template }, status: undefined };
    }
    case 'CronJob': {
      const job = (spec.jobTemplate as { spec?: { template?: unknown } } | undefined)?.spec;
      return { ...object, spec: { selector: {}, template: job?.template } };
    }
    case 'Job':
      return { ...object, spec: { ...spec, selector: spec.selector ?? {} } };
    default:
      return object;
  }
}

/** Labels that controllers add to pods and that are not part of a workload's selector. */
const controllerLabels =
  /^(?:pod-template-(?:hash|generation)|controller-(?:revision-hash|uid)|job-name|(?:statefulset|apps|batch)\.kubernetes\.io\/.{1,63})$/;

/** Reconstructs a workload's template and selector from its newest pod. */
export function inferWorkloadSpec(pods: readonly Pod[], replicas: number): Record<string, unknown> {
  const newest = pods.toSorted((a, b) =>
    (a.metadata.creationTimestamp ?? '') < (b.metadata.creationTimestamp ?? '') ? 1 : -1,
  )[0];
  const labels = Object.fromEntries(
    Object.entries(newest?.metadata.labels ?? {}).filter(([key]) => !controllerLabels.test(key)),
  );
  return {
    replicas: Math.max(1, replicas),
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: newest?.spec ?? { containers: [] } },
  };
}
