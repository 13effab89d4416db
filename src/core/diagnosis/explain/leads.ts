// What was seen around a failure, without a claim that it is the cause. A user or a model can act on each lead.

import { awsKinds } from '../../../contracts/aws/resources.ts';
import { addSeconds, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { citeObject, toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { listJobRuns } from '../../evidence/cluster/batch/runs.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { listWorkloadSummaries, selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { getStartTime } from '../../evidence/cluster/pods/health.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { type Evidence, toTarget } from '../../evidence/finding.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { getActivity, type LogLine, readContainerLogs } from '../../evidence/logs/container-log.ts';
import { hasKind } from '../../evidence/logs/error-kinds.ts';
import { compareRates } from '../../evidence/logs/rates.ts';
import { toMetricEvidence } from '../../evidence/metrics/degraded-workload.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { listMainErrors, listNeighbors } from '../graph/component.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { addEvidence } from '../hypothesis.ts';
import type { Failure } from '../locate.ts';
import { isWorkloadFailure, quoteObservations, type RunningFailure, type WorkloadFailure } from './explanation.ts';
import { findRise } from './overload.ts';
import { compareReplicas } from './replicas.ts';

type Option = NonNullable<AnalysisResult['options']>[number];

/** Something that was seen, and the action that would help if it is the cause. */
export interface Lead {
  evidence?: Evidence | undefined;
  option?: Option | undefined;
}

/** Adds leads to a result. Their evidence follows its first two lines, which show the failure. */
export function addLeads<T extends { analysis: AnalysisResult }>(result: T, leads: readonly Lead[]): T {
  const { analysis } = result;
  const lines = leads.flatMap(({ evidence }) => (evidence ? toCitedLine(evidence) : []));
  const { evidence } = addEvidence(
    { ...analysis, evidence: [...analysis.evidence.slice(0, 2), ...lines] },
    analysis.evidence,
  );
  const distinct = new Map(leads.flatMap(({ option }) => (option ? [[JSON.stringify(option), option] as const] : [])));
  const options = [...distinct.values()];
  return { ...result, analysis: { ...analysis, evidence, ...(options.length > 0 && { options }) } };
}

/** What starts or stops further than this from the onset does so for another reason. */
const maxGapSeconds = 120;
const maxLeadsOfKind = 2;

/** Lists the leads for a failure whose cause is not known, the most specific first. */
export function listLeads(failure: RunningFailure): Lead[] {
  if (!isWorkloadFailure(failure)) return listConsumers(failure);
  const { cluster, source, callee, backlog } = failure;
  // A restart of a queue may lose the work in it.
  const suspects = backlog ? [] : [callee?.component ?? [], source].flat();
  const kinds = [listFailingReplicas(cluster, source), listSilent(failure), listNewClients(failure)];
  return [
    ...[...kinds, listBusy(failure), listConsumers(failure)].flatMap((leads) => leads.slice(0, maxLeadsOfKind)),
    ...suspects.map((item) => ({ option: replacePods(item, item.view.pods) })),
  ];
}

/** Says which pods fail while another with the same template works. */
export function listFailingReplicas(cluster: ClusterState, workload: Workload): Lead[] {
  const replicas = compareReplicas(cluster, workload);
  return replicas ? [{ evidence: replicas.evidence, option: replacePods(workload, replicas.failing) }] : [];
}

/** Says when the two sides of a refused login have read their Secrets. Either can have an old value. */
export function listSecretReaders({ source, relays }: Failure): Lead[] {
  const sides = [...relays.toReversed(), source].flatMap((component) => {
    const refusal = listMainErrors(component).find((error) => hasKind(error, 'authentication-failed'));
    return refusal ? [component, refusal.callee?.component ?? relays.at(-1)] : [];
  });
  return [...new Set(sides)].filter(isWorkload).flatMap((workload) => {
    const { view } = workload;
    const secrets = listSecrets(view).slice(0, 3).join(', ');
    const [startedAt] = view.pods.map(getStartTime).sort();
    if (secrets === '' || startedAt === undefined) return [];
    const evidence = { from: citeObject(view), message: `read Secret ${secrets} when it started, at ${startedAt}` };
    return { evidence, option: replacePods(workload, view.pods) };
  });
}

const listSecrets = ({ template }: WorkloadView): string[] => [
  ...new Set(listConfigReferences(template).flatMap(({ kind, name }) => (kind === 'Secret' ? name : []))),
];

/** Replaces only some pods if others can serve meanwhile. A rolling update of a StatefulSet waits for an unready pod. */
function replacePods({ resource: target, view }: Workload, pods: readonly Pod[]): Option | undefined {
  if (pods.length === 0) return undefined;
  const params = { pods: pods.map(({ metadata }) => metadata.name) };
  if (!pods.some(isReady)) return { id: 'pod.delete', target, params };
  return pods.length < view.pods.length
    ? { id: 'pod.evict', target, params }
    : { id: 'workload.restart', target, params: {} };
}

/** Lists the workloads on the path whose pods stopped logging their work as the failure began, the innermost first. */
const listSilent = ({ cluster, components, onset }: WorkloadFailure): Lead[] =>
  components.toReversed().flatMap((workload) => {
    const { view, errors, failedRequests } = workload;
    const stops = view.pods.flatMap((pod) => {
      const activity = getActivity(cluster, view, pod);
      const isAtOnset = activity.is === 'silent' && secondsBetween(activity.since, onset.earliest) <= maxGapSeconds;
      return isAtOnset ? { pod, since: activity.since } : [];
    });
    const [first] = stops;
    if (first === undefined || errors.length > 0 || failedRequests) return [];
    const from = citeObject(stops.length < view.pods.length ? first.pod : view);
    const pods = stops.map(({ pod }) => pod);
    return {
      evidence: { from, message: `stopped logging its usual work at ${first.since}` },
      option: replacePods(workload, pods),
    };
  });

/** Lists the Jobs and other clients that started as the failure began, and that use a workload on the path. */
function listNewClients({ cluster, components, onset, backlog }: WorkloadFailure): Lead[] {
  // A queue fills because of its consumers, whoever sends the work.
  if (backlog) return [];
  const others = [...new Set(components.map(({ view }) => view.namespace))]
    .flatMap((namespace) => listWorkloadSummaries(cluster, namespace))
    .filter(({ object }) => !components.some((item) => item.object === object));
  return others.flatMap(({ object }) => {
    const found = getWorkloadView(cluster, object);
    const pods = found.is === 'found' ? found.view.pods.filter(({ status }) => status?.phase === 'Running') : [];
    // A new revision of a client that was there before is a release, and is judged as one.
    const [at] = object.kind.endsWith('Job')
      ? pods.map(getStartTime)
      : [parseInstant(object.metadata.creationTimestamp)];
    const isAtOnset = at && at >= addSeconds(onset.earliest, -maxGapSeconds) && at <= addSeconds(onset.latest, 3);
    const use =
      found.is === 'found' && pods.length > 0 && isAtOnset && describeUse(cluster, object, found.view, components);
    if (!use) return [];
    const evidence = { from: citeObject(object), message: `started at ${at}, is still running, and ${use}` };
    return { evidence, option: stopClient(cluster, found.view) };
  });
}

/** Finds a server that a client uses: by an address or, because that is often secret, by a data store's Secret. */
function describeUse(
  cluster: ClusterState,
  object: KubeObject,
  client: WorkloadView,
  servers: readonly Workload[],
): string | undefined {
  const edge = getDependencyEdges(cluster, object).find(
    ({ destination }) =>
      destination.to === 'service' && servers.some(({ view }) => selectsWorkload(destination.service, view)),
  );
  if (edge !== undefined) return `connects to ${edge.address.text}`;
  return servers
    .filter(({ view }) => view.namespace === client.namespace && isDataStoreTemplate(view.template))
    .flatMap(({ view }) => {
      const secret = listSecrets(client).find((name) => listSecrets(view).includes(name));
      return secret ? `reads Secret ${secret}, as ${view.name} does` : [];
    })[0];
}

/** Returns the action that ends the connections of a client. */
export function stopClient(cluster: ClusterState, view: WorkloadView): Option | undefined {
  const target = toTarget(view);
  if (view.kind === 'Pod') return { id: 'pod.evict', target, params: { pods: [view.name] } };
  if (!view.kind.endsWith('Job')) return { id: 'workload.scale', target, params: { replicas: 0 } };
  const listed = view.kind === 'CronJob' ? listJobRuns(cluster, view.object) : undefined;
  const run = listed?.is === 'found' ? listed.runs.findLast(({ status }) => status?.active) : undefined;
  return { id: 'job.suspend', target: run ? toTarget(run) : target, params: {} };
}

const isRequest = ({ status, request }: LogLine): boolean => status !== undefined && request?.upstream === undefined;

/** Traffic varies by less than this. */
const minDemandFactor = 2;

/** Lists the failing workloads that get more requests than before, by their metrics or their log. Retries look the same. */
const listBusy = ({ cluster, source, relays, callee, onset }: WorkloadFailure): Lead[] =>
  [source, ...relays].flatMap((workload) => {
    const { view } = workload;
    const option = doubleReplicas(callee?.component ?? source);
    const measured = findRise(workload, 'requests_per_second');
    if (measured) return { evidence: toMetricEvidence(view, [measured])[0], option };
    const rates = compareRates(readContainerLogs(cluster, view), onset, isRequest);
    if (!rates?.before || rates.after < minDemandFactor * rates.before) return [];
    const [after, before] = [rates.after, rates.before].map((rate) => Math.round(60 * rate));
    const message = `requests rose to ${after} a minute, from ${before} before the failure`;
    return { evidence: { from: citeObject(view), message }, option };
  });

const doubleReplicas = ({ resource: target, view }: Workload): Option | undefined =>
  view.kind === 'Deployment' && !isDataStoreTemplate(view.template)
    ? { id: 'workload.scale', target, params: { replicas: 2 * view.pods.length } }
    : undefined;

const isCpuSignal = (item: Observation): boolean => item.type === 'signal' && /cpu/i.test(item.name);

/** Lists the consumers of a queue in which work is waiting. Their CPU usage or their log shows whether they are busy or idle. */
const listConsumers = ({ cluster, source, backlog }: RunningFailure): Lead[] =>
  (backlog ? listNeighbors(source, 'feeds') : []).map((consumer) => {
    const [evidence] = quoteObservations(consumer, isCpuSignal);
    if (isWorkload(consumer)) {
      const { view } = consumer;
      const isWorking = view.pods.some((pod) => getActivity(cluster, view, pod).is === 'working');
      const work = {
        from: citeObject(view),
        message: `uses ${source.resource.name}, and keeps logging its usual work`,
      };
      return { evidence: evidence ?? (isWorking ? work : undefined), option: doubleReplicas(consumer) };
    }
    const { resource: target } = consumer;
    return {
      evidence,
      option: target.kind === awsKinds.service ? { id: 'ecs.redeploy', target, params: {} } : undefined,
    };
  });
