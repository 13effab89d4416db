import * as z from 'zod';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  isMultiClusterService,
  listServicePods,
  matchesServiceSelector,
} from '../../../evidence/cluster/network/services.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { listFailingIngressChecks } from '../../../evidence/cluster/probes/route-checks.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { findScaleToZeroEvent, isScaledDownOnSchedule } from '../../../evidence/cluster/workloads/scaling.ts';
import { createFinding } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
} from '../../../evidence/graph/caller-errors.ts';
import { type Caller, toCallerTargets } from '../../../evidence/graph/edges.ts';
import { describeCallers, findServiceCallers, logLocation } from '../../../evidence/graph/inferred-edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { scaleUp } from '../fixes/rollouts.ts';
import { isBlueGreenStandby } from './blue-green.ts';

/**
 * Detects a workload that is scaled to zero while in use. Scaling to zero is often intentional, so this requires a
 * running caller, or a route together with a recent scale-down or a failed check.
 */
export const scaledToZero = defineCause({
  id: 'workload.scaled-to-zero',
  title: 'Workload is scaled to zero but still has clients',
  summary: 'is scaled to zero although it still has clients',
  kinds: ['Deployment', 'StatefulSet'],
  requiredKinds: ['Service', 'Pod', 'Event'],
  facts: { service: z.string() },
  recommendations: ['workload.scale'],
  followUpQueries: (cluster, candidate) =>
    buildCallerLogQueries(cluster, findServiceInUse(cluster, candidate)?.callers ?? []),
  detect(cluster, candidate) {
    const usage = findServiceInUse(cluster, candidate);
    if (usage === undefined || isScaledByKeda(cluster, candidate)) return { is: 'healthy' };
    const { service, callers, routes } = usage;
    const event = findScaleToZeroEvent(cluster, candidate);
    const errors = [
      ...findCallerErrors(cluster, callers),
      ...listFailingIngressChecks(cluster, service).slice(0, 1).map(toCheckEvidence),
    ];
    const hasRecentEvidence = event !== undefined || errors.length > 0;
    if (callers.length === 0 && (routes.length === 0 || !hasRecentEvidence)) return { is: 'healthy' };
    if (callers.length + errors.length === 0 && isBulkScaleDown(cluster, candidate, event?.last))
      return { is: 'healthy' };
    if (errors.length === 0 && (isScaledDownOnSchedule(candidate) || isMultiClusterService(service)))
      return { is: 'healthy' };
    if (callers.length + errors.length === 0 && isBlueGreenStandby(cluster, candidate)) return { is: 'healthy' };
    // The scale-down is older than the event retention period and no caller is affected.
    if (event === undefined && errors.length === 0 && areCallersUnaffected(cluster, callers)) return { is: 'healthy' };
    const previousReplicas = /from (\d{1,5})\b/.exec(event?.message ?? '')?.[1];
    const replicas = Math.max(1, Number(previousReplicas ?? 1));
    // Without an address in the log, the errors may be about another server of the same kind.
    const isInferred =
      callers.length > 0 &&
      callers.every(({ edge }) => edge.location === logLocation && edge.address.port === undefined);
    return createFinding({
      view: candidate,
      confidence:
        errors.length > 0 && !isInferred
          ? 'confirmed'
          : callers.length === 0
            ? 'possible'
            : event === undefined
              ? 'likely'
              : 'confirmed',
      evidence: [
        {
          from: citeObject(candidate),
          message: `has 0 replicas, and Service ${service.metadata.name} has no other pods`,
        },
        ...(event === undefined ? [] : [{ from: event.from, message: shortenAround(event.message, 300) }]),
        ...describeCallers(callers),
        ...routes.slice(0, 1).map((route) => ({ from: citeObject(route), message: 'routes requests to the Service' })),
        ...errors,
      ],
      facts: { service: service.metadata.name },
      affects: toCallerTargets(callers),
      recommendations: [
        {
          id: 'workload.scale',
          message: `Scale ${candidate.metadata.name} back to ${previousReplicas === undefined ? 'its previous replica count' : `${replicas}`}`,
          params: { replicas },
        },
      ],
    });
  },
  faultyFields: ['replicas'],
  fixes: [scaleUp],
});

function findServiceInUse(
  cluster: ClusterState,
  candidate: KubeObject,
): { service: Service; callers: readonly Caller[]; routes: readonly KubeObject[] } | undefined {
  const parsed = normalizeWorkload(candidate);
  if ('reason' in parsed || parsed.value.spec.replicas !== 0 || candidate.metadata.deletionTimestamp) return undefined;
  const labels = parsed.value.spec.template.metadata?.labels ?? {};
  for (const service of getServicesByName(cluster, candidate.metadata.namespace)?.values() ?? []) {
    if (!matchesServiceSelector(service, { labels })) continue;
    const selectedPods = listServicePods(cluster, service);
    if (selectedPods.is === 'unknown' || selectedPods.pods.length > 0) continue;
    const usage = {
      service,
      callers: findServiceCallers(cluster, service),
      routes: listRoutesToService(cluster, service),
    };
    if (usage.callers.length + usage.routes.length > 0) return usage;
  }
  return undefined;
}

const bulkScaleWindowSeconds = 300;
/** Several workloads scaled down together indicate an intentional shutdown, such as a nightly schedule. */
function isBulkScaleDown(cluster: ClusterState, candidate: KubeObject, scaledAt: Instant | undefined): boolean {
  const listResult = cluster.list('Deployment', candidate.metadata.namespace);
  if (scaledAt === undefined || listResult.is === 'unknown') return false;
  return listResult.objects.some((other) => {
    if (other === candidate || (other.spec as { replicas?: unknown } | undefined)?.replicas !== 0) return false;
    const offsetSeconds = ageSeconds(findScaleToZeroEvent(cluster, other)?.last, scaledAt);
    return offsetSeconds !== undefined && Math.abs(offsetSeconds) <= bulkScaleWindowSeconds;
  });
}

/** KEDA scales idle workloads to zero. It is detected by an HPA that a ScaledObject owns. */
function isScaledByKeda(cluster: ClusterState, { metadata }: KubeObject): boolean {
  const listResult = cluster.list('HorizontalPodAutoscaler', metadata.namespace);
  if (listResult.is === 'unknown') return false;
  return listResult.objects.some(
    (autoscaler) =>
      (autoscaler.spec as { scaleTargetRef?: { name?: unknown } } | undefined)?.scaleTargetRef?.name ===
        metadata.name && (autoscaler.metadata.ownerReferences ?? []).some((owner) => owner.kind === 'ScaledObject'),
  );
}
