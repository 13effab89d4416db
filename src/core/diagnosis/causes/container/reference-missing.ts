import * as z from 'zod';
import type { Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import {
  type ConfigReference,
  listConfigReferences,
  type MissingObject,
  parseMissingObject,
} from '../../../evidence/cluster/configuration/references.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { ageSeconds, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, type Recommendation } from '../../../evidence/finding.ts';
import { getObjectEvents, isStanding, toEventEvidence } from '../../../evidence/state/events.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askText } from '../fix.ts';
import { toSibling } from '../fixes/objects.ts';
import { listReadyNeighbors, onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { findFailingSecretControllers } from './secret-controllers.ts';

/** Objects that are installed together, as in a Helm release, can appear a few seconds apart. */
const graceSeconds = 10;
/** The kubelet retries mounts every two minutes. */
const recentSeconds = 600;

interface MissingReference {
  kind: MissingObject['kind'];
  name: string;
  key: string | undefined;
  container: string | undefined;
  pod: Pod;
  evidence: Evidence[];
}

/** Detects pods that cannot start because an object or key in their template does not exist. */
export const referenceMissing = defineCause({
  id: 'pod.reference-missing',
  title: 'Referenced ConfigMap, Secret or key not found',
  summary: 'cannot start because a ConfigMap, Secret or key that it needs is missing',
  describe: ({ kind, name, key }) => ({
    title: named`${kind} ${name} has no key ${key}` ?? named`${kind} ${name} does not exist`,
    summary:
      named`cannot start without the key ${key} of ${kind} ${name}` ?? named`cannot start without ${kind} ${name}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: {
    key: z.string().optional(),
    kind: z.enum(['ConfigMap', 'Secret', 'ServiceAccount', 'SecretProviderClass']),
    name: z.string(),
  },
  isInTemplate: hasReference,
  recommendations: ['workload.roll-back', 'workload.set-env', 'workload.set-volumes', 'reference.create'],
  followUpQueries(cluster, candidate) {
    const lookup = getWorkloadView(cluster, candidate);
    if (lookup.is !== 'found' || listStuckPods(lookup.view, cluster).length === 0) return [];
    const usesConfigMap = listConfigReferences(lookup.view.template).some(({ kind }) => kind === 'ConfigMap');
    return usesConfigMap ? [{ verb: 'list', kind: 'ConfigMap', namespace: lookup.view.namespace }] : [];
  },
  detect: forWorkload((cluster, view) => {
    const pods = listStuckPods(view, cluster);
    if (pods.length === 0) return { is: 'healthy' };
    let gap: UnknownResult | undefined;
    const reported = pods.flatMap((pod) => {
      const found = findInKubeletErrors(pod, view, cluster);
      if (found !== undefined && 'is' in found) gap ??= found;
      return found === undefined || 'is' in found ? [] : [found];
    });
    const first = reported[0] ?? findInConfigMapList(view, cluster, pods);
    if (first === undefined) return gap ?? { is: 'healthy' };
    const { kind, name, key, container } = first;
    const controllers =
      kind === 'Secret' && key === undefined ? findFailingSecretControllers(cluster, view, name) : undefined;
    const description = key === undefined ? `${kind} ${name}` : `key ${key} in ${kind} ${name}`;
    const affected = reported.filter((item) => item.kind === kind && item.name === name && item.key === key);
    return createFinding({
      view,
      container,
      confidence: 'confirmed',
      evidence: [
        ...first.evidence,
        ...(controllers?.evidence ?? []),
        ...(affected.length > 1
          ? [{ from: citeObject(first.pod), message: `${affected.length} pods are waiting for ${description}` }]
          : []),
      ],
      facts: { kind, name, key },
      recommendations: buildRecommendations(view, cluster, first, description),
      pods: affected.length > 0 ? affected.map((item) => item.pod) : pods,
      ...(key === undefined && {
        causedBy: controllers?.targets ?? [],
      }),
    });
  }),
  producedBy: templateFields.settings,
  fixes: [
    {
      action: 'workload.set-reference',
      derive: onWorkload((context) => {
        const { kind, name, key } = context.facts;
        if (kind !== 'ConfigMap' && kind !== 'Secret') return undefined;
        // Secrets are never read, but those that ready pods use must exist.
        const existing: { name: string; key?: string }[] = listReadyNeighbors(context)
          .flatMap(listConfigReferences)
          .filter((item) => item.kind === kind);
        for (const { metadata, data } of kind === 'ConfigMap'
          ? listKnown(context.cluster, kind, context.namespace)
          : [])
          existing.push(...Object.keys(asRecord(data)).map((item) => ({ name: metadata.name, key: item })));
        const listKeys = (object: string) => existing.flatMap((item) => (item.name === object ? (item.key ?? []) : []));
        const to = correctTypo(key ?? name, [
          ...new Set(key === undefined ? existing.map((item) => item.name) : listKeys(name)),
        ]);
        if (to === undefined) return undefined;
        const needed = listConfigReferences(context.template).flatMap((item) =>
          item.kind === kind && item.name === name ? (item.key ?? []) : [],
        );
        if (key === undefined && !needed.every((item) => listKeys(to).includes(item))) return undefined;
        return {
          params: { kind, name, ...(key !== undefined && { key }), to },
          source: 'typo',
          reason: `${key ?? name} is a misspelling of ${to}, which exists.`,
        };
      }),
    },
    {
      action: 'configuration.set-value',
      derive: ({ analysis, facts }) => {
        const { kind, name, key } = facts;
        if (kind !== 'ConfigMap' || key === undefined) return undefined;
        return {
          target: toSibling(analysis, kind, name),
          params: { key },
          inputs: [askText('value', `The value of ${key}. Do not enter a secret`)],
          reason: `The pods require key ${key} of ConfigMap ${name}.`,
        };
      },
    },
  ],
});

/** Lists scheduled pods that are still Pending or are in CreateContainerConfigError. */
const listStuckPods = (view: WorkloadView, cluster: ClusterState): Pod[] =>
  view.unready.filter((pod) => {
    if (pod.spec.nodeName === undefined) return false;
    const age = ageSeconds(pod.status?.startTime ?? pod.metadata.creationTimestamp, cluster.at) ?? graceSeconds;
    return (
      (pod.status?.phase === 'Pending' && age >= graceSeconds) ||
      listContainers(pod).some(({ status }) => status.state?.waiting?.reason === 'CreateContainerConfigError')
    );
  });

function findInKubeletErrors(
  pod: Pod,
  view: WorkloadView,
  cluster: ClusterState,
): MissingReference | UnknownResult | undefined {
  for (const { spec, status } of listContainers(pod)) {
    const { reason = '', message = '' } = status.state?.waiting ?? {};
    const missing = reason === 'CreateContainerConfigError' ? parseMissingObject(message) : undefined;
    if (missing?.name === undefined) continue;
    const evidence = [
      { from: citeObject(pod), message: `container ${spec.name} ${reason}: ${shortenAround(message, 300)}` },
    ];
    return { ...missing, name: missing.name, key: missing.key, container: spec.name, pod, evidence };
  }
  if (!isWaitingForVolumes(pod)) return undefined;
  const found = getObjectEvents(cluster, pod);
  if (found.is === 'unknown') return found;
  for (const event of found.events.toReversed()) {
    if (event.reason !== 'FailedMount' || !isStanding(cluster, pod, event, recentSeconds)) continue;
    const missing = parseMissingObject(event.message);
    const volume = /\bvolume "([^"]{1,253})"/.exec(event.message)?.[1];
    const name = missing?.name ?? findKeySource(view, volume, missing);
    if (missing === undefined || name === undefined) continue;
    const isOld = (ageSeconds(event.last, cluster.at) ?? 0) > recentSeconds;
    const ref = { kind: 'ConfigMap', namespace: view.namespace, name } as const;
    if (isOld && missing.kind === ref.kind && cluster.get(ref).is === 'found') continue;
    const evidence = [toEventEvidence(event)];
    return { ...missing, name, key: missing.key, container: undefined, pod, evidence };
  }
  return undefined;
}

/** Volumes are mounted first, so a pod that is pulling an image or running an init container already has them. */
const isWaitingForVolumes = (pod: Pod): boolean =>
  listContainers(pod).every(({ status }) =>
    /^(?:ContainerCreating|PodInitializing)?$/.test(
      status.state?.waiting?.reason ?? (status.state?.running || status.state?.terminated ? 'ran' : ''),
    ),
  );

const findKeySource = (view: WorkloadView, volume: string | undefined, missing: MissingObject | undefined) =>
  listConfigReferences(view.template).find(
    (item) => item.volume === volume && item.kind === missing?.kind && item.key === missing?.key,
  )?.name;

/** Without a kubelet error, compares the template with the existing ConfigMaps. Secrets are never read. */
function findInConfigMapList(
  view: WorkloadView,
  cluster: ClusterState,
  pods: readonly Pod[],
): MissingReference | undefined {
  const [pod] = pods;
  const listed = cluster.list('ConfigMap', view.namespace);
  const isWaiting = view.problems.some(({ symptom }) => symptom === 'config' || symptom === 'pending');
  if (pod === undefined || !isWaiting || listed.is === 'unknown') return undefined;
  for (const { kind, name, key, container } of listConfigReferences(view.template)) {
    if (kind !== 'ConfigMap') continue;
    const configMap = listed.objects.find((item) => item.metadata.name === name);
    if (configMap !== undefined && (key === undefined || listKeys(configMap).includes(key))) continue;
    const message =
      configMap === undefined ? `ConfigMap ${name} does not exist` : `ConfigMap ${name} has no key ${key}`;
    const evidence = [{ from: citeQuery({ verb: 'list', kind: 'ConfigMap', namespace: view.namespace }), message }];
    return { kind, name, key: configMap === undefined ? undefined : key, container, pod, evidence };
  }
  return undefined;
}

const listKeys = (configMap: Readonly<Record<string, unknown>>): string[] =>
  [configMap.data, configMap.binaryData].flatMap((item) => Object.keys(item ?? {}));

function buildRecommendations(
  view: WorkloadView,
  cluster: ClusterState,
  missing: MissingReference,
  description: string,
): Recommendation[] {
  const { kind, name, key } = missing;
  const isMissingReference = (item: ConfigReference) =>
    item.kind === kind && item.name === name && (key === undefined || item.key === key);
  const used = listConfigReferences(view.template).find(isMissingReference);
  const action = used?.volume === undefined ? ('workload.set-env' as const) : ('workload.set-volumes' as const);
  const suggestions: Recommendation[] = [];
  const listed = kind === 'ConfigMap' ? cluster.list('ConfigMap', view.namespace) : undefined;
  if (listed?.is === 'found') {
    const configMap = listed.objects.find((item) => item.metadata.name === name);
    const similar =
      key === undefined || configMap === undefined
        ? correctTypo(
            name,
            listed.objects.map((item) => item.metadata.name),
          )
        : correctTypo(key, listKeys(configMap));
    if (similar !== undefined)
      suggestions.push({ id: action, message: `Reference the existing ${similar} instead of ${key ?? name}` });
  }
  const lastGood = findLastGoodRevision(view.earlier);
  if (lastGood !== undefined && !listConfigReferences(lastGood.template).some(isMissingReference))
    suggestions.push({
      id: 'workload.roll-back',
      message: `Roll back to revision ${lastGood.number}, which ran without ${description}`,
    });
  const namespaceSuffix = view.namespace === undefined ? '' : ` in namespace ${view.namespace}`;
  return [
    ...suggestions,
    {
      id: 'reference.create',
      message: `Create ${description}${namespaceSuffix} with the values that the application expects`,
    },
  ];
}

interface ReferenceFacts {
  kind: string;
  name: string;
  key: string | undefined;
}

function hasReference(template: PodTemplate, facts: ReferenceFacts): boolean {
  return listConfigReferences(template).some(
    ({ kind, name, key }) => kind === facts.kind && name === facts.name && key === (facts.key ?? key),
  );
}
