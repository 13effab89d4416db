import * as z from 'zod';
import type { Kind } from '../../../../contracts/kubernetes/core.ts';
import { Autoscaler } from '../../../../contracts/kubernetes/workloads.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { toAmount } from '../../../actions/objects/limits.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { listAutoscalers, readAutoscaler } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { askInteger, askText, pickOnly } from '../fix.ts';
import { named } from '../wording.ts';

/** Reaching the maximum during a shorter peak is normal. */
const peakSeconds = 600;

/** Detects a HorizontalPodAutoscaler that has been limited by `maxReplicas` for ten minutes or more. */
export const autoscalerAtMaximum = defineCause({
  id: 'autoscaler.at-maximum',
  title: 'TooManyReplicas: HPA is limited by maxReplicas',
  summary: 'needs more replicas than its maximum allows',
  describe: ({ maxReplicas }) => ({ summary: named`needs more than its maximum of ${maxReplicas} replicas` }),
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: [],
  facts: { maxReplicas: z.number() },
  recommendations: ['autoscaler.update'],
  detect(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    const limited = findCondition(autoscaler?.status?.conditions, 'ScalingLimited');
    const maxReplicas = autoscaler?.spec.maxReplicas;
    if (autoscaler === undefined || limited?.status !== 'True' || limited.reason !== 'TooManyReplicas')
      return { is: 'healthy' };
    if ((ageSeconds(limited.lastTransitionTime, cluster.at) ?? 0) < peakSeconds) return { is: 'healthy' };
    if (maxReplicas === undefined || (autoscaler.status?.currentReplicas ?? 0) < maxReplicas) return { is: 'healthy' };
    // Equal bounds are a common way to pin the replica count.
    if (autoscaler.spec.minReplicas === maxReplicas) return { is: 'healthy' };
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [
        {
          from: citeObject(candidate),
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
  fixes: [
    {
      action: 'autoscaler.update',
      derive: ({ analysis, facts, cluster }) => {
        const autoscaler = readObject(cluster, analysis.object, Autoscaler);
        if (autoscaler === undefined) return undefined;
        const current = facts.maxReplicas;
        const ratio = getLoadRatio(autoscaler);
        if (ratio <= 1)
          return {
            params: {},
            inputs: [askInteger('maxReplicas', `The new maximum, above ${current}`)],
            reason: 'The HPA status does not show how many replicas the load needs.',
          };
        const needed = Math.ceil(current * ratio);
        return {
          params: { maxReplicas: needed + 1 },
          source: 'calculation',
          reason: `The load is ${ratio.toFixed(1)} times the target, which needs ${needed} replicas. One more leaves headroom.`,
        };
      },
    },
  ],
});

/** The built-in kinds that can be looked up. Other targets are treated as custom resources. */
const scalableKinds: readonly Kind[] = ['Deployment', 'StatefulSet', 'ReplicaSet'];
const targetGraceSeconds = 120;

/** Detects a `scaleTargetRef` that names a missing workload or an API version that is not served. */
export const autoscalerTargetMissing = defineCause({
  id: 'autoscaler.target-missing',
  title: 'FailedGetScale: HPA target does not exist',
  summary: 'is set to scale a workload that does not exist',
  describe: ({ target }) => ({
    title: named`The HPA's target ${target} does not exist`,
    summary: named`is set to scale ${target}, which does not exist`,
  }),
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: ['Deployment', 'StatefulSet'],
  facts: { target: z.string() },
  recommendations: ['autoscaler.update'],
  detect(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    if (
      autoscaler === undefined ||
      (ageSeconds(candidate.metadata.creationTimestamp, cluster.at) ?? targetGraceSeconds) < targetGraceSeconds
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
    const suggestion = correctTypo(
      name,
      withoutAutoscaler.map(({ metadata }) => metadata.name),
    );
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(candidate),
          message: exists
            ? `targets ${kind} ${name} in ${version}, which is not served`
            : `targets ${kind} ${name}, which does not exist`,
        },
        ...(hasScaleError
          ? [
              {
                from: citeObject(candidate),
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
  fixes: [
    {
      action: 'autoscaler.update',
      derive: ({ analysis, facts, cluster }) => {
        const { namespace, name: ownName } = analysis.object;
        const [oldKind = '', missing = ''] = facts.target.split('/');
        if (!/^(?:deployment|statefulset|replicaset)s?$/i.test(oldKind)) return undefined;
        const unscaled = (['Deployment', 'StatefulSet'] as const)
          .flatMap((kind) =>
            listKnown(cluster, kind, namespace).map(({ metadata: { name } }) => ({ kind, namespace, name })),
          )
          .filter((workload) => listAutoscalers(cluster, workload).every(({ metadata }) => metadata.name === ownName));
        if (unscaled.length === 0) return undefined;
        const find = (name: string | undefined) => pickOnly(unscaled.filter((workload) => workload.name === name));
        const names = unscaled.map(({ name }) => name);
        const match = find(missing) ?? find(correctTypo(missing, names));
        if (match !== undefined)
          return {
            params: { kind: match.kind, workload: match.name },
            source: match.name === missing ? 'state' : 'typo',
            reason: `${match.name} has no other autoscaler and matches the name of the HPA's target.`,
          };
        const namesake = find(ownName.replace(/-(?:hpa|autoscaler)$/, ''));
        const kind = namesake?.kind ?? (oldKind === 'StatefulSet' ? oldKind : 'Deployment');
        return {
          params: { kind },
          inputs: [{ ...askText('workload', `The ${kind} to scale`), suggestions: namesake ? [namesake.name] : [] }],
          reason: `No workload is a clear replacement for ${missing}.`,
        };
      },
    },
  ],
});

/** Detects multiple HorizontalPodAutoscalers with the same target. Reports all but the oldest. */
export const autoscalerTargetShared = defineCause({
  id: 'autoscaler.target-shared',
  title: 'Multiple HPAs target the same workload',
  summary: 'scales the same workload as another autoscaler',
  describe: ({ other, target }) => ({
    title: named`HPA ${other} scales the same workload`,
    summary: named`scales ${target}, and so does HPA ${other}`,
  }),
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: [],
  facts: { target: z.string(), other: z.string() },
  recommendations: ['autoscaler.update'],
  detect(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    if (autoscaler === undefined) return { is: 'healthy' };
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    const [oldest] = listAutoscalers(cluster, { kind, name, namespace: candidate.metadata.namespace });
    if (oldest === undefined || oldest.metadata.name === candidate.metadata.name) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: `scales ${kind} ${name}` },
        { from: citeObject(oldest), message: `also scales ${kind} ${name} and was created first` },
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
});

/** Lists the values of an HPA's metric targets or statuses, keyed by metric and field. */
function listMetricValues(metrics: unknown, side: 'target' | 'current'): [string, number][] {
  return (Array.isArray(metrics) ? metrics : [])
    .flatMap((metric) => Object.values(asRecord(metric)).map(asRecord))
    .flatMap((source) =>
      Object.entries(asRecord(source[side])).map(([field, value]): [string, number] => [
        `${source.name ?? asRecord(source.metric).name}/${source.container}/${field}`,
        toAmount(value),
      ]),
    );
}

/** Returns the highest ratio of a metric to its target, by which the HPA multiplies the replica count. */
function getLoadRatio({ spec, status }: Autoscaler): number {
  const current = new Map(listMetricValues(status?.currentMetrics, 'current'));
  const targets = listMetricValues(spec.metrics, 'target').filter(([, target]) => target > 0);
  return Math.max(0, ...targets.map(([key, target]) => (current.get(key) ?? 0) / target));
}
