// The part of the first request that is about a cluster: its signals, what changed and ran, and the state of its workloads.
import type { Alert } from '../../../../contracts/alerts/alert.ts';
import type { Change } from '../../../../contracts/changes/change.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Kind, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { addsText } from '../../../diagnosis/changes/added-text.ts';
import { hasEffect } from '../../../diagnosis/changes/field-weight.ts';
import { listSelectedLabels } from '../../../evidence/cluster/network/selected-labels.ts';
import { getRecentTermination, isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { groupWarnings } from '../../../evidence/cluster/pods/warnings.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { keepFirst } from '../../../platform/common/keep-first.ts';
import { findObject } from '../../fixes/targets.ts';
import { type Section, toSection, withShare } from '../budget.ts';
import { renderEvents, renderPods, renderReplicas } from '../render.ts';
import { describeAddresses } from './addresses.ts';
import { describeIncomplete, renderTimeline, sortByTime, splitInstalled } from './changes.ts';
import { describeCode } from './code.ts';
import { describeDatabases } from './databases.ts';
import { type Focus, findFocus } from './focus.ts';
import { listOnsets, readOnset } from './onset.ts';
import { createScopedReader, limitRecord, listFocusNamespaces, type ToolContext } from './reader.ts';
import { listSignals, MetricType, renderSignals } from './signals.ts';
import { describeSurroundings, type Leads } from './surroundings.ts';

type Namespaces = readonly (string | undefined)[];

/** A shorter message could be a part of any symptom. */
const minKnownLength = 30;
/** The repetitions of a long message differ in the names at its start. */
const knownEndLength = 200;

const changeShares = { all: 1800, inert: 400 };

/** Describes the incident's cluster, in groups of falling relevance. */
export async function describeCluster(
  context: ToolContext,
  { alerts = [] }: { alerts?: readonly Alert[] },
  { symptoms, notes }: Pick<Leads, 'symptoms' | 'notes'>,
): Promise<Record<'activity' | 'essential' | 'further' | 'remote', Section[]>> {
  const { subject } = context;
  const record = limitRecord(context);
  const cluster = createClusterState(record);
  const reader = createScopedReader(context);
  const namespaces = listFocusNamespaces(subject);
  const [alertedAt = cluster.at] = alerts.flatMap(({ startedAt }) => startedAt ?? []).sort();
  const onsets = listOnsets(subject.diagnosis, alertedAt);
  const focus = findFocus(cluster, subject, alertedAt);
  const changes = describeChanges(cluster, namespaces, focus);
  const [atOnset, databases, code] = await Promise.all([
    readOnset(reader, onsets),
    describeDatabases(reader, cluster),
    describeCode(context),
  ]);
  const status = describeStatus(cluster, namespaces, focus, symptoms);
  const { first, essential, further, remote } = await describeSurroundings(reader, cluster, focus, {
    symptoms: [symptoms, ...changes.lines].join('\n'),
    warnings: status.current.join('\n'),
    notes,
    onset: onsets[0] ?? alertedAt,
    changed: changes.objects,
    jobs: atOnset.jobs,
    unlinkedJobs: atOnset.unlinkedJobs,
  });
  const timed = (from: string, lines: readonly string[], share: number) =>
    toSection('cluster', from, lines.map(omitDate(cluster.at)), { share });
  const workloads = focus.workloads.map(({ object }) => object);
  const starts = focus.newcomers.map(({ description }) => description);
  const nothingElse = atOnset.areJobsKnown
    ? 'No Job ran there, and no change is known.'
    : 'Not all Jobs could be listed.';
  const signals = describeSignals(record);
  return {
    activity: [
      ...timed('recent changes', changes.lines, changes.share),
      ...timed('Jobs near the onset', atOnset.ownRuns, 400),
      ...(namespaces.includes(undefined)
        ? []
        : timed('other namespaces near the onset', atOnset.lines.length > 0 ? atOnset.lines : [nothingElse], 450)),
      ...first,
      ...withShare(databases, 1500),
      ...withShare(describeAddresses(context, cluster, workloads), 400),
      ...code,
    ],
    essential: [
      ...essential,
      ...signals.abnormal,
      ...timed('workload status', status.workloads, 300),
      ...timed('pod status', status.pods, 400),
      ...timed('warning events', status.current, 500),
    ],
    further,
    remote: [
      ...timed('running Jobs and recent starts', starts, 300),
      ...timed('warnings about pods that are healthy or gone', status.earlier, 300),
      ...toSection('notice', 'older warnings', status.old, { share: 100 }),
      ...signals.available,
      ...remote,
    ],
  };
}

/** Returns a function that shortens the times of one day to the time of day. */
const omitDate = (today: Instant) => (line: string) =>
  line.replace(/(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z/g, (time, date: string, clock: string) =>
    today.startsWith(date) ? clock : time,
  );

/** Lists the signals that are abnormal, and names the metrics that a tool can read. */
export function describeSignals(record: ClusterStateRecord): { abnormal: Section[]; available: Section[] } {
  const abnormal = MetricType.options.flatMap((type) => {
    const lines = new Set(listSignals(record, type).flatMap((result) => renderSignals(result, record.at).abnormal));
    const from = { metrics: 'abnormal metrics', calls: 'failing calls', checks: 'failed checks' }[type];
    return toSection('cluster', from, [...lines], { share: 400 });
  });
  const names = listSignals(record, 'metrics').flatMap((result) =>
    result.is === 'metrics' ? result.items.map(({ name }) => name) : [],
  );
  const lines = names.length > 0 ? [[...new Set(names)].join(', ')] : [];
  return { abnormal, available: toSection('notice', 'available to the metrics tool', lines, { share: 400 }) };
}

/** Lists what is unhealthy, without the warnings that `symptoms` already have. */
function describeStatus(cluster: ClusterState, namespaces: Namespaces, focus: Focus, symptoms: string) {
  const list = (kind: Kind) =>
    namespaces.flatMap((namespace) => {
      const result = cluster.list(kind, namespace);
      return result.is === 'found' ? result.objects : [];
    });
  const pods = parsePods(list('Pod')).valid;
  const troubled = pods.filter(
    (pod) =>
      pod.status?.phase !== 'Succeeded' &&
      (!isReady(pod) || listContainers(pod).some(({ status }) => getRecentTermination(status, cluster.at))),
  );
  const names = focus.workloads.map(({ object }) => object.metadata.name);
  const isInFocus = ({ metadata: { name } }: KubeObject) => names.some((prefix) => name.startsWith(prefix));
  /** Formats the objects in focus first, because a large cluster has unrelated failures. */
  const render = (objects: readonly KubeObject[], format: (part: KubeObject[]) => string[]) => [
    ...format(objects.filter(isInFocus)),
    ...format(objects.filter((object) => !isInFocus(object))),
  ];
  const isKnown = (message: string) =>
    message.length >= minKnownLength && symptoms.includes(message.slice(-knownEndLength));
  const renderWarnings = (events: KubeObject[]) =>
    renderEvents(
      events.filter(({ message }) => !isKnown(String(message))),
      namespaces[0],
    );
  const healthy = pods.length > 0 ? [`${pods.length - troubled.length} of ${pods.length} pods are healthy`] : [];
  const { current, earlier, old } = groupWarnings(cluster, list('Event'), troubled, isInFocus);
  return {
    workloads: renderReplicas(longRunningKinds.flatMap(list)),
    pods: [...healthy, ...render(troubled, renderPods)],
    current: render(current, renderWarnings),
    earlier: render(earlier, renderWarnings),
    old: old.length > 0 ? [`${old.length} about pods that are healthy or gone. Use the events tool.`] : [],
  };
}

/** Lists the edits and deletions of the objects in focus first, and changes without an effect, such as a label, last. */
function describeChanges(cluster: ClusterState, namespaces: Namespaces, focus: Focus) {
  const results = namespaces.map((namespace) => cluster.signals('changes', namespace));
  const [incomplete] = results.flatMap((result) =>
    result.is === 'absent' ? [] : ((result.is === 'found' ? result.incomplete : result.reason) ?? []),
  );
  // The history of each namespace also has the changes of cluster-scoped objects.
  const items = results.flatMap((result) => (result.is === 'found' ? result.items : []));
  const changes = sortByTime(keepFirst(items, (change) => JSON.stringify(change)));
  const keys = new Set([...focus.path.keys(), ...focus.configuration.map(toObjectKey)]);
  const isNear = ({ object, type, diff = [] }: Change) =>
    type !== 'created' && (keys.has(toTargetKey(object)) || (object.kind === 'Namespace' && diff.some(addsText)));
  const isEffective = ({ object, diff = [] }: Change) =>
    diff.length === 0 ||
    // An annotation in words can say why another change was made.
    diff.some(addsText) ||
    diff.some((field) => hasEffect(field, object.kind, listSelectedLabels(cluster, object.namespace)));
  const {
    near = [],
    other = [],
    inert = [],
  } = Object.groupBy(changes, (change) => (isEffective(change) ? (isNear(change) ? 'near' : 'other') : 'inert'));
  const objects = splitInstalled([...near, ...other])
    .single.filter((change) => change.type !== undefined || change.object.kind === 'ConfigMap')
    .flatMap(({ object }) => findObject(cluster, object) ?? []);
  const lines = [...describeIncomplete(incomplete), ...renderTimeline([...near, ...other])];
  const share = Math.min(changeShares.all, lines.join('\n').length + changeShares.inert);
  return { lines: [...lines, ...renderTimeline(inert)], objects, share };
}
