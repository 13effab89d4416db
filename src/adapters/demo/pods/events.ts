import type { KubeEvent } from '../../../contracts/kubernetes/core.ts';
import { formatResourceVersion, formatTimestamp, generatePodIp, generateUid, hashParts } from '../identifiers.ts';
import type { PodRecord } from '../state.ts';
import { eventTtlMs, type Timings } from '../timings.ts';
import type { FailingProbe } from './behavior.ts';
import { type Attempt, findAttemptAt, getAttempt } from './restart-schedule.ts';
import { formatPullError, formatStartError, nodeName } from './status.ts';
import { type ContainerTimeline, getFailingProbes, getPodTimeline, secondsToMillis } from './timeline.ts';

interface EventSeries {
  type: 'Normal' | 'Warning';
  reason: string;
  message: string;
  container?: string;
  first: number;
  last: number;
  count: number;
}

/** Computes the unexpired events of a pod at a given time. */
export function listPodEvents(pod: PodRecord, at: number, timings: Timings): KubeEvent[] {
  const until = Math.min(at, pod.deletedAt ?? at);
  const { containers } = getPodTimeline(pod, timings);
  const series: EventSeries[] = [
    createSingleEvent('Scheduled', `Successfully assigned ${pod.namespace}/${pod.name} to ${nodeName}`, pod.createdAt),
  ];
  for (const timeline of containers) series.push(...listContainerEvents(pod, timeline, until, timings));
  if (pod.deletedAt !== undefined && pod.deletedAt <= at)
    for (const { container, schedule } of containers)
      if (findAttemptAt(schedule, pod.deletedAt)) {
        const message = `Stopping container ${container.name}`;
        series.push({ ...createSingleEvent('Killing', message, pod.deletedAt), container: container.name });
      }
  return series.filter(({ count, last }) => count > 0 && last > at - eventTtlMs).map((item) => renderEvent(pod, item));
}

const createSingleEvent = (reason: string, message: string, at: number): EventSeries => ({
  type: 'Normal',
  reason,
  message,
  first: at,
  last: at,
  count: 1,
});

function listContainerEvents(pod: PodRecord, timeline: ContainerTimeline, at: number, timings: Timings): EventSeries[] {
  const last = findAttemptAt(timeline.schedule, at);
  if (last === undefined) return [];
  const { name, image = '' } = timeline.container;
  const createSeries = (
    type: EventSeries['type'],
    reason: string,
    message: string,
    count: number,
    getTime: (attempt: Attempt) => number,
  ): EventSeries => ({
    type,
    reason,
    message,
    container: name,
    count,
    first: getTime(getAttempt(timeline.schedule, 0)),
    last: getTime(getAttempt(timeline.schedule, Math.max(0, count - 1))),
  });
  /** Counts the attempts in which the event has already occurred. */
  const countOccurrences = (getTime: (attempt: Attempt) => number): number =>
    last.index + (getTime(last) <= at ? 1 : 0);
  const startTime = (attempt: Attempt): number => attempt.from;
  const endTime = (attempt: Attempt): number => attempt.until;
  const backOffTime = (attempt: Attempt): number => attempt.until + timings.reasonVisible;
  if (timeline.failure?.is === 'image')
    return [
      createSeries('Normal', 'Pulling', `Pulling image "${image}"`, countOccurrences(startTime), startTime),
      createSeries(
        'Warning',
        'Failed',
        `Failed to pull image "${image}": ${formatPullError(image)}`,
        countOccurrences(endTime),
        endTime,
      ),
      createSeries('Warning', 'Failed', 'Error: ErrImagePull', countOccurrences(endTime), endTime),
      createSeries(
        'Normal',
        'BackOff',
        `Back-off pulling image "${image}"`,
        countOccurrences(backOffTime),
        backOffTime,
      ),
      createSeries('Warning', 'Failed', 'Error: ImagePullBackOff', countOccurrences(backOffTime), backOffTime),
    ];
  const subject = `container ${name} in pod ${pod.name}_${pod.namespace}(${pod.uid})`;
  const probes = getFailingProbes(timeline.failure);
  const fatalProbe = probes.find(({ probe }) => probe !== 'readinessProbe');
  const label = fatalProbe === undefined ? '' : `${probeLabels[fatalProbe.probe].toLowerCase()} probe`;
  return [
    createSeries(
      'Normal',
      'Pulled',
      `Container image "${image}" already present on machine`,
      countOccurrences(startTime),
      startTime,
    ),
    createSeries('Normal', 'Created', `Created container: ${name}`, countOccurrences(startTime), startTime),
    timeline.failure?.is === 'start'
      ? createSeries(
          'Warning',
          'Failed',
          `Error: ${formatStartError(timeline.failure.program)}`,
          countOccurrences(startTime),
          startTime,
        )
      : createSeries('Normal', 'Started', `Started container ${name}`, countOccurrences(startTime), startTime),
    ...probes.map((probe) => buildProbeFailureSeries(pod, timeline, probe, last, at, timings)),
    ...(fatalProbe === undefined
      ? []
      : [
          createSeries(
            'Normal',
            'Killing',
            `Container ${name} failed ${label}, will be restarted`,
            countOccurrences(endTime),
            endTime,
          ),
        ]),
    createSeries(
      'Warning',
      'BackOff',
      `Back-off restarting failed ${subject}`,
      countOccurrences(backOffTime),
      backOffTime,
    ),
  ];
}

const probeLabels = { startupProbe: 'Startup', livenessProbe: 'Liveness', readinessProbe: 'Readiness' } as const;

/** Counts probe failures across all finished attempts and the current one. */
function buildProbeFailureSeries(
  pod: PodRecord,
  timeline: ContainerTimeline,
  failed: FailingProbe,
  last: Attempt,
  at: number,
  timings: Timings,
): EventSeries {
  const spec = timeline.container[failed.probe];
  const period = Math.max(1000, secondsToMillis(spec?.periodSeconds, 10));
  const first =
    secondsToMillis(spec?.initialDelaySeconds, 0) + (failed.probe === 'readinessProbe' ? timings.ready : period);
  const countProbes = (length: number): number => (length < first ? 0 : Math.floor((length - first) / period) + 1);
  const firstCount = last.index > 0 ? countProbes(timeline.schedule.first) : 0;
  const middleCount = last.index > 1 ? (last.index - 1) * countProbes(timeline.schedule.later) : 0;
  const currentCount = countProbes(Math.min(at, last.until) - last.from);
  const previous = currentCount > 0 || last.index === 0 ? last : getAttempt(timeline.schedule, last.index - 1);
  const latestCount = currentCount > 0 ? currentCount : countProbes(previous.until - previous.from);
  return {
    type: 'Warning',
    reason: 'Unhealthy',
    message: formatProbeFailure(pod, failed, spec?.httpGet),
    container: timeline.container.name,
    count: firstCount + middleCount + currentCount,
    first: timeline.schedule.from + first,
    last: previous.from + first + (latestCount - 1) * period,
  };
}

/** Matches the wording of the kubelet and the Go HTTP client. */
function formatProbeFailure(
  pod: PodRecord,
  { probe, handler, port, configuredPort }: FailingProbe,
  httpGet: { path?: string | undefined; scheme?: string | undefined } | undefined,
): string {
  const label = probeLabels[probe];
  if (port === undefined)
    return `${label} probe errored and resulted in unknown state: strconv.Atoi: parsing "${configuredPort}": invalid syntax`;
  const address = `${generatePodIp(pod.uid)}:${port}`;
  const refused = `dial tcp ${address}: connect: connection refused`;
  if (handler === 'httpGet') {
    const url = `${(httpGet?.scheme ?? 'HTTP').toLowerCase()}://${address}${httpGet?.path ?? '/'}`;
    return `${label} probe failed: Get "${url}": ${refused}`;
  }
  if (handler === 'grpc')
    return `${label} probe failed: error: connection refused: failed to connect to "${address}": ${refused}`;
  return `${label} probe failed: ${refused}`;
}

function renderEvent(pod: PodRecord, series: EventSeries): KubeEvent {
  const name = `${pod.name}.${hashParts('event', pod.uid, series.container ?? '', series.reason, series.message).slice(0, 16)}`;
  const component = series.reason === 'Scheduled' ? 'default-scheduler' : 'kubelet';
  const host = component === 'kubelet' ? nodeName : '';
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {
      name,
      namespace: pod.namespace,
      uid: generateUid('Event', name),
      resourceVersion: formatResourceVersion(series.last, series.count),
      creationTimestamp: formatTimestamp(series.first),
    },
    involvedObject: {
      apiVersion: 'v1',
      kind: 'Pod',
      namespace: pod.namespace,
      name: pod.name,
      uid: pod.uid,
      ...(series.container !== undefined && { fieldPath: `spec.containers{${series.container}}` }),
    },
    type: series.type,
    reason: series.reason,
    message: series.message,
    source: { component, ...(host !== '' && { host }) },
    firstTimestamp: formatTimestamp(series.first),
    lastTimestamp: formatTimestamp(series.last),
    count: series.count,
    eventTime: null,
    reportingComponent: component,
    reportingInstance: host,
  };
}
