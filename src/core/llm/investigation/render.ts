import * as z from 'zod';
import { truncateText } from '../../../contracts/common/text.ts';
import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { compareStrings } from '../../model/cluster-state/cluster-state.ts';
import { parsePods, parseWorkload } from '../../model/cluster-state/parse.ts';
import { formatObjectRef } from '../../model/finding.ts';
import { isReady, listContainers } from '../../model/pods/pod-state.ts';
import type { WorkloadView } from '../../model/workloads/workload-view.ts';
import { diffPodTemplates } from './template-diff.ts';

/** The size limit of an observation in characters, about 2,000 tokens. */
export const maxObservationLength = 6000;
const maxLineLength = 600;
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
]);

const toJson = (value: unknown): string =>
  JSON.stringify(value, (key, inner) => (omittedFields.has(key) ? undefined : inner)) ?? 'none';

/** Joins the first lines that fit in `maxLength` characters, and says how many did not. */
export function joinLines(lines: readonly string[], maxLength = maxObservationLength): string {
  const kept = takeLines(lines, maxLength);
  if (kept.length < lines.length) kept.push(`(${lines.length - kept.length} more omitted)`);
  return kept.join('\n') || '(no results)';
}

/** Joins the last lines that fit in `maxLength` characters, and says how many did not. */
export function joinLastLines(lines: readonly string[], maxLength: number): string {
  const kept = takeLines(lines.toReversed(), maxLength).reverse();
  if (kept.length < lines.length) kept.unshift(`(${lines.length - kept.length} earlier lines omitted)`);
  return kept.join('\n') || '(no results)';
}

function takeLines(lines: readonly string[], maxLength: number): string[] {
  const kept: string[] = [];
  let length = 0;
  for (const line of lines) {
    const text = truncateText(line, maxLineLength);
    length += text.length + 1;
    if (length > maxLength) break;
    kept.push(text);
  }
  return kept;
}

/** Formats an object. Metadata and status have their own limits, so that a long part cannot displace the others. */
export function renderObject({ metadata, status, ...rest }: KubeObject): string {
  const head = `metadata: ${truncateText(toJson(metadata), 800)}\nstatus: ${truncateText(toJson(status), 2000)}\n`;
  return head + truncateText(toJson(rest), maxObservationLength - head.length);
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
export function renderObjects(objects: readonly KubeObject[]): string {
  if (objects[0]?.kind === 'Pod') return joinLines(renderPods(objects));
  const width = Math.max(100, Math.floor(maxObservationLength / objects.length) - 1);
  return joinLines(
    objects.map(({ kind, metadata, ...rest }) =>
      truncateText(`${formatObjectRef({ kind, metadata })} ${toJson(rest)}`, width),
    ),
  );
}

/** Formats one line per pod, with those that are not ready first. */
export const renderPods = (objects: readonly KubeObject[]): string[] =>
  parsePods(objects)
    .valid.toSorted((a, b) => Number(isReady(a)) - Number(isReady(b)))
    .map((pod) => {
      const containers = listContainers(pod).map(({ spec, status }) => {
        const exit = status.state?.terminated ?? status.lastState?.terminated;
        const details = [
          status.state?.waiting?.reason,
          status.restartCount > 0 && `${status.restartCount} restarts`,
          exit && `last exit ${exit.exitCode} ${exit.reason ?? ''}`,
        ].filter(Boolean);
        return details.length === 0 ? spec.name : `${spec.name} (${details.join(', ')})`;
      });
      const state = `${pod.status?.phase ?? 'Unknown'}, ${isReady(pod) ? 'ready' : 'not ready'}`;
      return `${formatObjectRef(pod)} ${state}, node ${pod.spec.nodeName ?? 'none'}, containers: ${containers.join(', ')}`;
    });

/** Formats one line per workload, with those that lack replicas or are scaled to zero first. */
export const renderReplicas = (objects: readonly KubeObject[]): string[] =>
  objects
    .flatMap((object) => {
      const parsed = parseWorkload(object);
      if ('reason' in parsed) return [];
      const desired = parsed.value.spec.replicas ?? 1;
      const ready = Number(parsed.value.status?.readyReplicas ?? 0);
      return [{ share: ready / Math.max(1, desired), line: `${formatObjectRef(object)} ${ready} of ${desired} ready` }];
    })
    .sort((a, b) => a.share - b.share)
    .map(({ line }) => line);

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

/** Formats one line per event: warnings first, then newest first. */
export const renderEvents = (objects: readonly KubeObject[]): string[] =>
  objects
    .map((object) => {
      const { type, reason, message, lastTimestamp, eventTime, count, involvedObject } = Event.parse(object);
      return `${type} ${lastTimestamp || eventTime} ${involvedObject.kind}/${involvedObject.name} ${reason} (x${count}): ${message}`;
    })
    .sort((a, b) => compareStrings(b, a));

/** Formats a metric as its value, or as the peak of each of up to eight intervals. */
export function renderMetric({ name, labels, unit = '', value, values = [] }: MetricSeries): string {
  const intervals = Map.groupBy(values, (_, index) => Math.floor((index * 8) / values.length));
  const peaks = [...intervals.values()].map((points) =>
    Number(points.reduce((peak, [, sample]) => Math.max(peak, sample), Number.NEGATIVE_INFINITY).toPrecision(4)),
  );
  const minutes = Math.round(((values.at(-1)?.[0] ?? 0) - (values[0]?.[0] ?? 0)) / 60);
  return `${name}${toJson(labels)} ${value ?? `over ${minutes} min, oldest first: ${peaks.join(' ')}`} ${unit}`.trimEnd();
}

const availabilityLabels = { now: 'still serving', before: 'was available', unknown: 'health unknown' };

/** Formats the recent revisions of a workload and how each differs from the current one. */
export const renderRevisions = ({ current, earlier, template }: WorkloadView): string =>
  joinLines([
    `current revision ${current?.number ?? 'unknown'}, created ${current?.createdAt ?? 'at an unknown time'}`,
    ...earlier.slice(0, maxRevisions).flatMap((revision) => [
      `revision ${revision.number}, ${availabilityLabels[revision.availability]}; changed since then:`,
      ...diffPodTemplates(revision.template, template)
        .filter(({ path }) => !path.endsWith('/pod-template-hash'))
        .flatMap(({ path, before, after }) => [
          `  ${path} was ${toJson(omitShared(before, after))}`,
          `  ${path} is ${toJson(omitShared(after, before))}`,
        ]),
    ]),
  ]);

/** Drops the items that two lists share, so that one changed variable is visible in a long `env`. */
function omitShared(value: unknown, other: unknown): unknown {
  if (!Array.isArray(value) || !Array.isArray(other)) return value;
  const shared = new Set(other.map(toJson));
  return value.filter((item) => typeof item !== 'object' || !shared.has(toJson(item)));
}
