import type { Kind } from '../../../contracts/kubernetes/core.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { ageSeconds, findCondition } from '../../model/pods/pod-state.ts';
import { listAutoscalers, readAutoscaler } from '../../model/scaling/autoscalers.ts';
import type { Analyzer } from '../../model/types.ts';

/** Reaching the maximum during a shorter peak is normal. */
const PEAK_SECONDS = 600;

/** Detects a HorizontalPodAutoscaler that has been limited by `maxReplicas` for ten minutes or more. */
export const autoscalerAtMaximum: Analyzer & { id: 'autoscaler.at-maximum' } = {
  id: 'autoscaler.at-maximum',
  title: 'TooManyReplicas: HPA is limited by maxReplicas',
  version: 1,
  failureModes: [78],
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: [],
  recommendations: ['autoscaler.update'],
  analyze(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    const limited = findCondition(autoscaler?.status?.conditions, 'ScalingLimited');
    const maxReplicas = autoscaler?.spec.maxReplicas;
    if (autoscaler === undefined || limited?.status !== 'True' || limited.reason !== 'TooManyReplicas')
      return { is: 'healthy' };
    if ((ageSeconds(limited.lastTransitionTime, cluster.at) ?? 0) < PEAK_SECONDS) return { is: 'healthy' };
    if (maxReplicas === undefined || (autoscaler.status?.currentReplicas ?? 0) < maxReplicas) return { is: 'healthy' };
    // Equal bounds are a common way to pin the replica count.
    if (autoscaler.spec.minReplicas === maxReplicas) return { is: 'healthy' };
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    return createFinding(autoscalerAtMaximum, cluster, {
      view: candidate,
      confidence: 0.75,
      evidence: [
        {
          from: formatObjectRef(candidate),
          message: `ScalingLimited=True TooManyReplicas since ${limited.lastTransitionTime}: running the maximum of ${maxReplicas} replicas`,
        },
      ],
      facts: { maxReplicas },
      recommendations: [
        {
          id: 'autoscaler.update',
          message: `Raise maxReplicas for ${kind} ${name} to about ${Math.ceil(maxReplicas * 1.25)}, if quota, node and database capacity allow`,
          params: { maxReplicas: Math.ceil(maxReplicas * 1.25) },
        },
      ],
    });
  },
};

/** The built-in kinds that can be looked up. Other targets are treated as custom resources. */
const scalableKinds: readonly Kind[] = ['Deployment', 'StatefulSet', 'ReplicaSet'];
const TARGET_GRACE_SECONDS = 120;

/** Detects a `scaleTargetRef` that names a missing workload or an API version that is not served. */
export const autoscalerTargetMissing: Analyzer & { id: 'autoscaler.target-missing' } = {
  id: 'autoscaler.target-missing',
  title: 'FailedGetScale: HPA target does not exist',
  version: 1,
  failureModes: [69, 79],
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: ['Deployment', 'StatefulSet'],
  recommendations: ['autoscaler.update'],
  analyze(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    if (
      autoscaler === undefined ||
      (ageSeconds(candidate.metadata.creationTimestamp, cluster.at) ?? TARGET_GRACE_SECONDS) < TARGET_GRACE_SECONDS
    )
      return { is: 'healthy' };
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    const { namespace } = candidate.metadata;
    const ableToScale = findCondition(autoscaler.status?.conditions, 'AbleToScale');
    const hasScaleError = ableToScale?.status === 'False' && ableToScale.reason === 'FailedGetScale';
    const knownKind = scalableKinds.find((scalable) => scalable === kind);
    const listed = knownKind === undefined ? undefined : cluster.list(knownKind, namespace);
    const workloads = listed?.is === 'found' ? listed.objects : [];
    const exists = workloads.some((workload) => workload.metadata.name === name);
    const version = autoscaler.spec.scaleTargetRef.apiVersion;
    if (exists && !(hasScaleError && version !== 'apps/v1')) return { is: 'healthy' };
    // Without a workload list, rely on the AbleToScale condition alone.
    if (!hasScaleError && (listed?.is !== 'found' || workloads.length === 0)) return { is: 'healthy' };
    const withoutAutoscaler = workloads.filter(
      (workload) => listAutoscalers(cluster, { kind, namespace, name: workload.metadata.name }).length === 0,
    );
    const suggestion = findSimilarName(
      name,
      withoutAutoscaler.map(({ metadata }) => metadata.name),
    );
    return createFinding(autoscalerTargetMissing, cluster, {
      view: candidate,
      confidence: hasScaleError ? 0.95 : 0.85,
      evidence: [
        {
          from: formatObjectRef(candidate),
          message: exists
            ? `targets ${kind} ${name} in ${version}, which is not served`
            : `targets ${kind} ${name}, which does not exist`,
        },
        ...(hasScaleError
          ? [
              {
                from: formatObjectRef(candidate),
                message: `AbleToScale=False FailedGetScale: ${(ableToScale.message ?? '').slice(0, 300)}`,
              },
            ]
          : []),
      ],
      facts: { target: `${kind}/${name}` },
      recommendations: [
        {
          id: 'autoscaler.update',
          message: exists
            ? `Set scaleTargetRef.apiVersion to apps/v1 instead of ${version}`
            : suggestion === undefined
              ? `Set scaleTargetRef to an existing workload, or delete the HPA if ${name} was removed intentionally`
              : `Set scaleTargetRef to ${kind} ${suggestion}, which has no autoscaler`,
        },
      ],
    });
  },
};

/** Detects multiple HorizontalPodAutoscalers with the same target. Reports all but the oldest. */
export const autoscalerTargetShared: Analyzer & { id: 'autoscaler.target-shared' } = {
  id: 'autoscaler.target-shared',
  title: 'Multiple HPAs target the same workload',
  version: 1,
  failureModes: [79],
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: [],
  recommendations: ['autoscaler.update'],
  analyze(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    if (autoscaler === undefined) return { is: 'healthy' };
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    const [oldest] = listAutoscalers(cluster, { kind, name, namespace: candidate.metadata.namespace });
    if (oldest === undefined || oldest.metadata.name === candidate.metadata.name) return { is: 'healthy' };
    return createFinding(autoscalerTargetShared, cluster, {
      view: candidate,
      confidence: 0.85,
      evidence: [
        { from: formatObjectRef(candidate), message: `scales ${kind} ${name}` },
        { from: formatObjectRef(oldest), message: `also scales ${kind} ${name} and was created first` },
      ],
      facts: { target: `${kind}/${name}`, other: oldest.metadata.name },
      recommendations: [
        {
          id: 'autoscaler.update',
          message: `Merge the metrics of both HPAs into ${oldest.metadata.name} and delete the other one`,
        },
      ],
    });
  },
};
