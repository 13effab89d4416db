import { tryParseJson } from '../../../../contracts/common/json.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { Autoscaler } from '../../../../contracts/kubernetes/workloads.ts';
import { createListParser } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';

const readAutoscalers = createListParser(Autoscaler);
const parseAll = (objects: readonly KubeObject[]): readonly Autoscaler[] =>
  readAutoscalers(objects.map(convertToV2)).valid;
/** Parses a v1 or v2 HorizontalPodAutoscaler. Returns undefined if it is malformed. */
export const readAutoscaler = (object: KubeObject): Autoscaler | undefined => parseAll([object])[0];

const conditionsAnnotation = 'autoscaling.alpha.kubernetes.io/conditions';
const conversionCache = new WeakMap<KubeObject, KubeObject>();
/** `autoscaling/v1` stores conditions as JSON in an annotation and supports only a CPU target. */
function convertToV2(object: KubeObject): KubeObject {
  const annotation = object.metadata.annotations?.[conditionsAnnotation];
  if (annotation === undefined) return object;
  let converted = conversionCache.get(object);
  if (converted === undefined) {
    const { targetCPUUtilizationPercentage: cpu } = (object.spec ?? {}) as { targetCPUUtilizationPercentage?: unknown };
    const metrics = cpu === undefined ? [] : [{ resource: { name: 'cpu', target: { type: 'Utilization' } } }];
    converted = {
      ...object,
      spec: { ...(object.spec as object), metrics },
      status: { ...(object.status as object), conditions: tryParseJson(annotation) },
    };
    conversionCache.set(object, converted);
  }
  return converted;
}

const indexCache = new WeakMap<readonly KubeObject[], Map<string, Autoscaler[]>>();

/** Lists the HorizontalPodAutoscalers that target a workload, oldest first. */
export function listAutoscalers(
  cluster: ClusterState,
  target: { kind: string; namespace?: string | undefined; name: string },
): readonly Autoscaler[] {
  const listed = cluster.list('HorizontalPodAutoscaler', target.namespace);
  if (listed.is === 'unknown') return [];
  let index = indexCache.get(listed.objects);
  if (index === undefined) {
    index = Map.groupBy(
      parseAll(listed.objects),
      ({ metadata, spec: { scaleTargetRef } }) =>
        `${metadata.namespace ?? ''}/${scaleTargetRef.kind}/${scaleTargetRef.name}`,
    );
    for (const group of index.values())
      group.sort((a, b) => (getSortKey(a) < getSortKey(b) ? -1 : getSortKey(a) > getSortKey(b) ? 1 : 0));
    indexCache.set(listed.objects, index);
  }
  return index.get(`${target.namespace ?? ''}/${target.kind}/${target.name}`) ?? [];
}

const getSortKey = (autoscaler: Autoscaler): string =>
  `${autoscaler.metadata.creationTimestamp ?? ''} ${autoscaler.metadata.name}`;
