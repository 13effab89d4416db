import * as z from 'zod';
import { Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import { isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  countEndpoints,
  getServiceSelector,
  listSelectedWorkloads,
  listServicePods,
  listWorkloadSummaries,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { listCustomRevisionLabels } from '../../../evidence/cluster/workloads/custom-workloads.ts';
import { createFinding, formatObjectRef } from '../../../evidence/finding.ts';
import { buildCallerLogQueries, findCallerErrors } from '../../../evidence/graph/caller-errors.ts';
import { toCallerTargets } from '../../../evidence/graph/edges.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import { findRecentFieldChange } from '../../../evidence/state/recent-changes.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askFor } from '../fix.ts';
import { getStableLabels } from '../fixes/objects.ts';
import { listServicesOf, mayServe, pickExclusiveSelector } from '../fixes/services.ts';
import { forService, parseService } from './service-helpers.ts';

/** The workload that a Service's selector was probably intended to match. */
export interface ClosestWorkload {
  workload: WorkloadSummary;
  /** Selector labels that are different or missing in the pod template. */
  differences: { key: string; expected: string; actual: string | undefined }[];
  /** The Service and the workload have the same name. */
  hasSameName: boolean;
}

const isLongRunning = ({ object }: WorkloadSummary): boolean => object.kind !== 'Job' && object.kind !== 'CronJob';

/** Finds the workload that almost matches a selector: it has the Service's name, or differs by one label or a typo. */
export function findClosestWorkload(cluster: ClusterState, service: Service): ClosestWorkload | undefined {
  const selector = getServiceSelector(service);
  const candidates = listWorkloadSummaries(cluster, service.metadata.namespace)
    .filter((workload) => workload.hasReplicas && isLongRunning(workload))
    .flatMap((workload): (ClosestWorkload & { distance: number })[] => {
      const differences = selector
        .filter(([key, value]) => workload.labels[key] !== value)
        .map(([key, expected]) => ({ key, expected, actual: workload.labels[key] }));
      const hasSameName = service.metadata.name === workload.object.metadata.name;
      const isMisspelled = differences.every(
        ({ expected, actual }) => actual !== undefined && findSimilarName(expected, [actual]) !== undefined,
      );
      const differsByOneLabel = selector.length > 1 && differences.length === 1;
      if (!(hasSameName || isMisspelled || differsByOneLabel)) return [];
      return [{ workload, differences, hasSameName, distance: (hasSameName ? 0 : 2) + (isMisspelled ? 0 : 1) }];
    })
    .sort((a, b) => a.distance - b.distance);
  const [first, second] = candidates;
  // A tie is ambiguous.
  if (first === undefined || first.distance === second?.distance) return undefined;
  return first.differences.some(({ key }) => isRuntimeLabel(cluster, service, key, first.workload)) ? undefined : first;
}

/** Operators add labels such as `role=replica` to running pods, so their absence from the template is not an error. */
function isRuntimeLabel(cluster: ClusterState, service: Service, key: string, workload: WorkloadSummary): boolean {
  if (workload.labels[key] !== undefined) return false;
  const listResult = cluster.list('Pod', service.metadata.namespace);
  if (listResult.is === 'unknown') return false;
  const templateLabels = Object.entries(workload.labels);
  return parsePods(listResult.objects).valid.some(
    ({ metadata, ...rest }) =>
      isActivePod({ metadata, ...rest }) &&
      metadata.labels?.[key] !== undefined &&
      templateLabels.every(([label, value]) => metadata.labels?.[label] === value),
  );
}

/** Whether a controller owns the Service. Operators keep Services for components that run only occasionally. */
export const isOperatorManaged = ({ metadata }: Service): boolean =>
  (metadata.ownerReferences ?? []).some((owner) => owner.controller !== false);

/** Whether any pod or pod template matches the Service's selector. */
export function hasMatchingWorkload(cluster: ClusterState, service: Service): boolean {
  if (listSelectedWorkloads(cluster, service).length > 0) return true;
  if (
    listCustomRevisionLabels(cluster, service.metadata.namespace).some((labels) =>
      matchesServiceSelector(service, { labels }),
    )
  )
    return true;
  const selectedPods = listServicePods(cluster, service);
  return selectedPods.is === 'unknown' ? countEndpoints(cluster, service) !== 0 : selectedPods.pods.length > 0;
}

const formatLabels = (labels: readonly (readonly [string, string])[]): string =>
  labels.map(([key, value]) => `${key}=${value}`).join(',');

const hasOtherService = (cluster: ClusterState, workload: WorkloadSummary, service: Service): boolean =>
  [...(getServicesByName(cluster, service.metadata.namespace)?.values() ?? [])].some(
    (other) => other.metadata.name !== service.metadata.name && matchesServiceSelector(other, workload),
  );

/** Detects a Service whose selector matches no pods but almost matches one workload. */
export const selectorMatchesNothing = defineCause({
  id: 'service.selector-matches-nothing',
  title: 'Service selector does not match the pod labels',
  summary: 'has no endpoints because its selector matches no pod',
  kinds: ['Service'],
  requiredKinds: ['Pod', 'Service', 'EndpointSlice', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
  facts: { selector: z.record(z.string(), z.string()), labels: z.record(z.string(), z.string()) },
  recommendations: ['service.set-selector'],
  followUpQueries(cluster, candidate) {
    const service = parseService(candidate);
    if (service === undefined || getServiceSelector(service).length === 0 || hasMatchingWorkload(cluster, service))
      return [];
    return buildCallerLogQueries(cluster, findServiceCallers(cluster, service));
  },
  detect: forService((cluster, service) => {
    const selector = getServiceSelector(service);
    if (selector.length === 0 || hasMatchingWorkload(cluster, service)) return { is: 'healthy' };
    const closest = findClosestWorkload(cluster, service);
    if (closest === undefined) return { is: 'healthy' };
    const { workload, differences } = closest;
    const callers = findServiceCallers(cluster, service);
    const isCalled = callers.length > 0 || listRoutesToService(cluster, service).length > 0;
    // Idle canary Services and operator-managed Services legitimately match no pods.
    if (!isCalled && (isOperatorManaged(service) || hasOtherService(cluster, workload, service)))
      return { is: 'healthy' };
    const errors = findCallerErrors(cluster, callers);
    const labels = differences
      .map(({ key, actual }) => (actual === undefined ? `no label ${key}` : `${key}=${actual}`))
      .join(', ');
    const suggested = differences.every(({ actual }) => actual !== undefined)
      ? selector.map(
          ([key, value]) => [key, differences.find((difference) => difference.key === key)?.actual ?? value] as const,
        )
      : Object.entries(workload.labels);
    return createFinding({
      view: service,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(service),
          message: `selector ${formatLabels(selector)} matches no pod in the namespace`,
        },
        { from: citeObject(workload.object), message: `its pods have ${labels}` },
        ...[findRecentFieldChange(cluster, service, 'spec.selector') ?? []].flat(),
        ...errors,
      ],
      facts: { selector: Object.fromEntries(selector), labels: Object.fromEntries(suggested) },
      affects: toCallerTargets(callers),
      recommendations: [
        {
          id: 'service.set-selector',
          message: `Set the selector of ${service.metadata.name} to ${formatLabels(suggested)}, the labels of ${formatObjectRef(workload.object)}`,
          params: { selector: Object.fromEntries(suggested) },
        },
      ],
    });
  }),
  fixes: [
    {
      action: 'service.set-selector',
      derive: ({ analysis, cluster }) => {
        const service = readObject(cluster, analysis.object, Service);
        const closest = service && findClosestWorkload(cluster, service);
        if (service === undefined || closest === undefined || !mayServe(closest.workload, service)) return undefined;
        const { workload, differences, hasSameName } = closest;
        const isTypo = differences.every(({ expected, actual = '' }) => isEvidentTypo(expected, actual));
        const isCertain = hasSameName || isTypo;
        const isRelated = isCertain || workload.object.metadata.name.startsWith(`${service.metadata.name}-`);
        // A sibling component with a Service of its own does not replace a deleted workload.
        if (!isRelated && listServicesOf(cluster, workload).length > 0) return undefined;
        const sameKeys = Object.fromEntries(
          Object.entries(workload.labels).filter(([key]) => key in (service.spec.selector ?? {})),
        );
        const withStable = { ...sameKeys, ...getStableLabels(workload.object) };
        const hasAllKeys = differences.every(({ actual }) => actual !== undefined);
        const selector = pickExclusiveSelector(cluster, workload, hasAllKeys ? [sameKeys, withStable] : [withStable]);
        if (selector !== undefined && !isCertain)
          return askFor(
            {},
            {
              name: 'selector',
              type: 'json',
              description: `The labels of the pods that ${service.metadata.name} is for`,
              suggestions: [JSON.stringify(selector)],
            },
          );
        return (
          selector && {
            params: { selector },
            source: 'linked',
            reason: `These labels select only the pods of ${workload.object.metadata.name}.`,
          }
        );
      },
    },
  ],
});
