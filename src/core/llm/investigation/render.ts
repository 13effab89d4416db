import * as z from 'zod';
import { parseJson } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { truncateText } from '../../../text/text.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { diffObjects } from '../../evidence/changes/diff.ts';
import { isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { formatObjectRef } from '../../evidence/finding.ts';
import { findSeriesEnd, formatSeriesEnd } from '../../evidence/metrics/series-end.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { asRecord, parsePods } from '../../evidence/state/parse.ts';

/** The size limit of an observation in characters, about 2,000 tokens. */
export const maxObservationLength = 6000;
const maxLineLength = 600;
const maxFieldsLength = 320;
const maxListLength = 40;
const maxRevisions = 4;
const contextLines = 3;

/** Fields that cost tokens and rarely explain a failure. */
const omittedFields = new Set([
  'apiVersion',
  'uid',
  'resourceVersion',
  'generateName',
  'blockOwnerDeletion',
  'containerID',
  'terminationMessagePath',
  'terminationMessagePolicy',
  'lastProbeTime',
  'lastHeartbeatTime',
  'hostIPs',
  'podIPs',
  'images',
  'caBundle',
  'clusterIPs',
  'ipFamilies',
  'lastUpdateTime',
]);

/** Values that the API server fills in. */
const defaults: Readonly<Record<string, unknown>> = {
  dnsPolicy: 'ClusterFirst',
  schedulerName: 'default-scheduler',
  protocol: 'TCP',
  scheme: 'HTTP',
  successThreshold: 1,
  defaultMode: 420,
  revisionHistoryLimit: 10,
  progressDeadlineSeconds: 600,
  sessionAffinity: 'None',
  internalTrafficPolicy: 'Cluster',
  ipFamilyPolicy: 'SingleStack',
  creationTimestamp: null,
};

/** Formats a value without the fields that rarely explain a failure. */
export const toJson = (value: unknown): string =>
  JSON.stringify(value, (key, inner) => (omittedFields.has(key) || defaults[key] === inner ? undefined : inner)) ??
  'none';

/** Joins the first lines that fit in `maxLength` characters, each cut to `width`, and says how many did not. */
export function joinLines(lines: readonly string[], maxLength = maxObservationLength, width = maxLineLength): string {
  const kept = takeLines(lines, maxLength, width);
  if (kept.length < lines.length) kept.push(`(${lines.length - kept.length} more omitted)`);
  return kept.join('\n') || '(no results)';
}

/** Joins the last lines that fit in `maxLength` characters, and says how many did not. */
export function joinLastLines(lines: readonly string[], maxLength: number): string {
  const kept = takeLines(lines.toReversed(), maxLength).reverse();
  if (kept.length < lines.length) kept.unshift(`(${lines.length - kept.length} earlier lines omitted)`);
  return kept.join('\n') || '(no results)';
}

function takeLines(lines: readonly string[], maxLength: number, width = maxLineLength): string[] {
  const kept: string[] = [];
  let length = 0;
  for (const line of lines) {
    const text = shortenAround(line, width);
    length += text.length + 1;
    if (length > maxLength) break;
    kept.push(text);
  }
  return kept;
}

/** Returns a copy of a value without the fields that rarely explain a failure. */
export const omitDefaults = <Value>(value: Value): Value =>
  value === undefined ? value : (parseJson(toJson(value)) as Value);

/** Formats a value in lines that are short enough to be quoted whole. Each starts with the path of what it shows. */
export function listFields(path: string, value: unknown): string[] {
  if (value === undefined) return [];
  const fits = (part: unknown) => (JSON.stringify(part) ?? '').length <= maxFieldsLength;
  const isWords = Array.isArray(value) && value.every((item) => typeof item === 'string' && !item.includes('\n'));
  if (fits(value) || isWords || typeof value !== 'object') return formatEntry(path, value).split('\n');
  if (Array.isArray(value))
    return value.flatMap((item, index) => listFields(`${path}[${asRecord(item).name ?? index}]`, item));
  const { short = [], long = [] } = Object.groupBy(Object.entries(asRecord(value)), ([, inner]) =>
    fits(inner) ? 'short' : 'long',
  );
  const rows: [string, unknown][][] = [];
  for (const field of short) {
    const row = rows.at(-1);
    if (row && fits(Object.fromEntries([...row, field]))) row.push(field);
    else rows.push([field]);
  }
  return [
    ...rows.map((row) => formatEntry(path, Object.fromEntries(row))),
    ...long.flatMap(([name, inner]) => listFields(`${path}.${name}`, inner)),
  ];
}

/** Formats an object. Each part has its own limit, so that a long one cannot displace the others. */
export function renderObject({ metadata, status, ...rest }: KubeObject): string {
  const render = (fields: object, limit: number) =>
    truncateText(
      Object.entries(fields)
        .flatMap((field) => listFields(...field))
        .join('\n'),
      limit,
    );
  const head = [render(omitDefaults({ metadata }), 800), render(omitDefaults({ status }), maxObservationLength / 3)]
    .filter(Boolean)
    .join('\n');
  const room = maxObservationLength - head.length;
  // In a custom resource, a field with the name of an omitted one may be the one to change.
  if (rest.kind !== 'ConfigMap') return `${head}\n${render(isKnownKind(rest.kind) ? omitDefaults(rest) : rest, room)}`;
  const entries = Object.entries(asRecord(rest.data)).map(([key, value]) => formatEntry(`data.${key}`, value));
  return `${head}${rest.immutable ? '\nimmutable: true' : ''}\n${shareLength(entries, room)}`;
}

/** A file is shown as it is, so that a model can copy the text that it wants to replace. */
const formatEntry = (name: string, value: unknown): string =>
  typeof value === 'string' && value.includes('\n')
    ? `${name}: |\n${value.trimEnd()}`
    : `${name}: ${JSON.stringify(value) ?? 'not set'}`;

/** Joins texts within `maxLength` characters. The longest are cut first. */
function shareLength(texts: readonly string[], maxLength: number): string {
  let [room, width] = [maxLength, maxLength];
  for (const [index, length] of texts
    .map((text) => text.length + 1)
    .sort((a, b) => a - b)
    .entries()) {
    width = Math.floor(room / (texts.length - index));
    if (length > width) break;
    room -= length;
  }
  return truncateText(texts.map((text) => truncateText(text, Math.max(80, width))).join('\n'), maxLength);
}

/** Formats some fields of an object. See {@link selectField} for the paths. */
export const renderFields = (object: KubeObject, paths: readonly string[], maxLength: number): string =>
  shareLength(
    paths.map((path) => formatEntry(path, selectField(object, path))),
    maxLength,
  );

/**
 * Returns the value at a path such as `spec.containers[app].env`. A key may contain dots. In a list, `[X]` selects by name
 * or index, and otherwise the rest of the path applies to each element.
 */
function selectField(value: unknown, path: string): unknown {
  const rest = path.replace(/^\./, '');
  if (rest === '') return value;
  const [bracket = '', wanted = '*'] = /^\[["']?([^\]"']*)["']?\]/.exec(rest) ?? [];
  const after = rest.slice(bracket.length);
  if (Array.isArray(value)) {
    if (wanted === '*' || wanted === '') return value.map((item) => selectField(item, after));
    return selectField(
      value.find((item, index) => asRecord(item).name === wanted || String(index) === wanted),
      after,
    );
  }
  const [entry] = Object.entries(asRecord(value))
    .filter(([key]) => (bracket ? key === wanted : rest.startsWith(key) && /^(?:$|[.[])/.test(rest.slice(key.length))))
    .sort(([a], [b]) => b.length - a.length);
  return entry && selectField(entry[1], bracket ? after : rest.slice(entry[0].length));
}

/** Formats the matching lines of an object and the lines around them, to read what {@link renderObject} cuts off. */
export function renderMatches(object: KubeObject, matches: (line: string) => boolean): string {
  // Escaped line breaks separate the lines of a file in a ConfigMap.
  const lines = JSON.stringify(object, null, 1).split(/\n *|\\n/);
  return joinLines(
    lines.filter((_, index) => lines.slice(Math.max(0, index - contextLines), index + contextLines + 1).some(matches)),
  );
}

/** Formats a list with one line per object. The lines are shorter if there are many, so that more names fit. */
export function renderObjects(objects: readonly KubeObject[], fields: readonly string[] = []): string {
  const shown = objects[0]?.kind === 'Pod' ? sortPods(objects) : objects;
  const lines = shown.slice(0, maxListLength).map((object) => {
    const { kind: _, metadata, ...rest } = object;
    const labels = `labels ${formatLabels(metadata.labels)}`;
    if (fields.length > 0)
      return `${formatObjectRef(object)} ${fields.map((path) => JSON.stringify(selectField(object, path)) ?? 'not set').join(' ')}`;
    return object.kind === 'Pod'
      ? `${renderPods([object])[0]}, ${labels}`
      : `${formatObjectRef(object)} ${labels} ${toJson(rest)}`;
  });
  const omitted = objects.length - lines.length;
  const text = shareLength(lines, maxObservationLength) || '(no results)';
  return omitted > 0 ? `${text}\n(${omitted} more omitted; use labels or filter)` : text;
}

const sortPods = (objects: readonly KubeObject[]) =>
  parsePods(objects).valid.toSorted((a, b) => Number(isReady(a)) - Number(isReady(b)));

/** Formats labels as a selector. */
export const formatLabels = (labels: Readonly<Record<string, unknown>> | null | undefined): string =>
  Object.entries(labels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(',') || 'none';

/** Formats one line per pod, with those that are not ready first. */
export const renderPods = (objects: readonly KubeObject[]): string[] =>
  sortPods(objects).map((pod) => {
    const containers = listContainers(pod).map(({ spec, status }) => {
      const exit = status.state?.terminated ?? status.lastState?.terminated;
      const details = [
        status.state?.waiting?.reason,
        status.restartCount > 0 && `${status.restartCount} restarts`,
        exit && `last exit ${exit.exitCode} ${exit.reason ?? ''}`,
      ].filter(Boolean);
      return details.length === 0 ? spec.name : `${spec.name} (${details.join(', ')})`;
    });
    // The containers explain the other reasons.
    const reasons = (pod.status?.conditions ?? []).flatMap(({ status, reason }) =>
      status === 'False' && reason && !reason.startsWith('Containers') ? reason : [],
    );
    const state = [pod.status?.phase ?? 'Unknown', isReady(pod) ? 'ready' : 'not ready', ...new Set(reasons)].join(
      ', ',
    );
    const address = pod.status?.podIP ? `, IP ${pod.status.podIP}` : '';
    return `${formatObjectRef(pod)} ${state}, node ${pod.spec.nodeName ?? 'none'}${address}, containers: ${containers.join(', ')}`;
  });

/** Counts the ready and desired replicas of workloads. */
export const countReplicas = (objects: readonly KubeObject[]) =>
  objects.flatMap((object) => {
    const parsed = normalizeWorkload(object);
    if ('reason' in parsed) return [];
    const desired = parsed.value.spec.replicas ?? 1;
    const { readyReplicas, numberReady } = asRecord(object.status);
    const ready = Number(readyReplicas ?? numberReady ?? 0);
    return [{ object, ready, desired, share: ready / Math.max(1, desired) }];
  });

/** Formats one line per workload that lacks replicas or is scaled to zero, followed by the names of the others. */
export function renderReplicas(objects: readonly KubeObject[]): string[] {
  const workloads = countReplicas(objects);
  const complete = workloads.filter(({ share }) => share >= 1).map(({ object }) => object);
  return [
    ...workloads
      .filter(({ share }) => share < 1)
      .sort((a, b) => a.share - b.share)
      .map(({ object, ready, desired }) => `${formatObjectRef(object)} ${ready} of ${desired} ready`),
    ...[...Map.groupBy(complete, ({ kind, metadata }) => `${kind}s in ${metadata.namespace}`)].map(
      ([group, items]) => `${items.length} ready ${group}: ${items.map(({ metadata }) => metadata.name).join(' ')}`,
    ),
  ];
}

const text = z.string().catch('');
const Event = z.object({
  type: text,
  reason: text,
  message: text,
  lastTimestamp: text,
  eventTime: text,
  count: z.number().catch(1),
  involvedObject: z.object({ kind: text, name: text }).catch({ kind: '', name: '' }),
});

/**
 * Formats events: warnings first, then newest first. Of the same event on several pods, only the newest is shown.
 *
 * @param namespace - The events of any other namespace name theirs.
 */
export function renderEvents(objects: readonly KubeObject[], namespace: string | undefined): string[] {
  const events = objects.map((object) => {
    const { type, reason, message, lastTimestamp, eventTime, count, involvedObject } = Event.parse(object);
    const { kind } = involvedObject;
    const name = `${object.metadata.namespace === namespace ? '' : `${object.metadata.namespace}/`}${involvedObject.name}`;
    const owner = kind === 'Pod' ? name.replace(/-\w+$/, '') : name;
    // A controller gives each pod that it tries to create a new name.
    const shape =
      kind === 'Pod'
        ? message.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '' : word))
        : message.replace('(combined from similar events): ', '').replace(/(?<=pods ")[\w.-]+/, '');
    return {
      key: `${kind} ${owner} ${reason} ${shape}`,
      line: `${type} ${lastTimestamp || eventTime} ${kind}/${name} ${reason} (x${count}): ${message}`,
    };
  });
  events.sort((a, b) => compareStrings(b.line, a.line));
  return [...Map.groupBy(events, ({ key }) => key).values()].map(
    ([newest, ...others]) => `${newest?.line}${others.length > 0 ? `  [and ${others.length} similar]` : ''}`,
  );
}

/** Formats a metric as its value, or as the peak of each of up to eight intervals. */
export function renderMetric({ name, labels, unit = '', value, values = [] }: MetricSeries, now: Instant): string {
  const intervals = Map.groupBy(values, (_, index) => Math.floor((index * 8) / values.length));
  const peaks = [...intervals.values()].map((points) =>
    Number(points.reduce((peak, [, sample]) => Math.max(peak, sample), Number.NEGATIVE_INFINITY).toPrecision(4)),
  );
  const minutes = Math.round(((values.at(-1)?.[0] ?? 0) - (values[0]?.[0] ?? 0)) / 60);
  const history = `over ${minutes} min${formatSeriesEnd(findSeriesEnd(values, now))}, oldest first: ${peaks.join(' ')}`;
  return `${name}${toJson(labels)} ${value ?? history} ${unit}`.trimEnd();
}

const availabilityLabels = { now: 'still serving', before: 'was available', unknown: 'health unknown' };

/** Formats the recent revisions of a workload and how each differs from the current one. */
export const renderRevisions = ({ current, earlier, template }: WorkloadView): string =>
  joinLines(
    [
      `current revision ${current?.number ?? 'unknown'}, created ${current?.createdAt ?? 'at an unknown time'}`,
      ...earlier.slice(0, maxRevisions).flatMap((revision) => [
        `revision ${revision.number}, ${availabilityLabels[revision.availability]}; changed since then:`,
        ...diffObjects(revision.template, template)
          .filter(({ path }) => !['pod-template-hash', '$patch'].includes(String(path.at(-1))))
          .flatMap(({ path, before, after, context }) => {
            const name = `${context ? 'part of ' : ''}${formatFieldPath(path)}`;
            return [`  ${name} was ${toJson(before)}`, `  ${name} is ${toJson(after)}`];
          }),
      ]),
    ],
    maxObservationLength / 2,
  );
