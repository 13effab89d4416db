// What the containers of a workload have logged.

import type { ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import { citeQuery } from '../../../views/diagnosis/provenance.ts';
import { hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { ageSeconds, isReady, listContainers, type PodContainer } from '../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isFatal, isStackFrame, parseLogEntries } from '../../evidence/logs/entries.ts';
import { foldEntries, isRecognized, type LogPattern } from '../../evidence/logs/pattern.ts';
import { errorWords } from '../../evidence/logs/severity.ts';
import { toLogTemplate } from '../../evidence/logs/template.ts';
import type { WorkloadPattern } from '../../evidence/logs/workload-patterns.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { observePattern } from './component.ts';

type DatedPattern = WorkloadPattern & Pick<ObservationOf<'log'>, 'age'>;

/** The crash of a container that has been running for longer than this is over. */
const recentSeconds = 1800;
/** An error that more entries follow did not end its container. */
const finalEntries = 100;
const finalErrors = 5;

/** Lists the last error of each container that has crashed, and then the other problems in the logs of a workload. */
export function observeLogs(
  cluster: ClusterState,
  view: WorkloadView,
  patterns: readonly DatedPattern[],
): ObservationOf<'log'>[] {
  const resource = toTarget(view);
  const findPattern = ({ entry }: LogPattern) => patterns.find(({ templates }) => templates.has(toLogTemplate(entry)));
  const observe = (pattern: DatedPattern) =>
    observePattern(resource, pattern, {
      ...pattern,
      age: isOfFailedStart(pattern) ? 'new' : pattern.age,
      firstAt: pattern.since,
    });
  const containers = Map.groupBy([...view.pods, ...view.olderPods].flatMap(listContainers), ({ spec }) => spec.name);
  const lastErrors = [...containers.values()].flatMap((replicas) => listLastErrors(cluster, replicas));
  const quoted = lastErrors.map(findPattern);
  // A program may state its reason without a level, after an error that it has survived.
  const followsPlainErrors = ({ entry }: LogPattern) =>
    lastErrors.every((error) => !isRecognized(error) && error.entry.index < entry.index);
  // The last lines of a crash are unusual whatever they say. Next to its error, they are the rest of that error.
  const isFragment = (pattern: DatedPattern) =>
    isStackFrame(pattern.entry) ||
    (lastErrors.length > 0 &&
      pattern.logs[0]?.hasExited &&
      pattern.entry.level === undefined &&
      !statesError(pattern) &&
      !followsPlainErrors(pattern));
  return [
    ...lastErrors.map((error): ObservationOf<'log'> => {
      const pattern = findPattern(error);
      const observation = pattern
        ? observe({ ...pattern, entry: error.entry, from: error.from })
        : observePattern(resource, error, { age: 'unknown', isOngoing: false });
      return { ...observation, isBeforeCrash: true };
    }),
    ...patterns.filter((pattern) => !quoted.includes(pattern) && !isFragment(pattern)).map(observe),
  ];
}

/** Whether only running pods that have never become ready log an error. They have no earlier log to compare it with. */
const isOfFailedStart = ({ age, severity, pods, logs }: DatedPattern): boolean =>
  age === 'unknown' &&
  severity === 'error' &&
  logs.every(({ hasExited }) => !hasExited) &&
  pods.every((pod) => !isReady(pod) && !hasLostReadiness(pod));

/** A line that is only followed by stack frames can be any part of a longer message. */
const statesError = ({ severity, matches, entry: { level, exception, line } }: LogPattern): boolean =>
  severity === 'error' && (level === 'error' || exception !== undefined || matches.length > 0 || errorWords.test(line));

/** Lists the errors that may have ended the first replica of a container that has crashed and has logged one. */
function listLastErrors(cluster: ClusterState, replicas: readonly PodContainer[]): LogPattern[] {
  for (const { pod, spec, status } of replicas) {
    const exit = status.state?.terminated ?? status.lastState?.terminated;
    if (!exit?.exitCode || (status.ready && (ageSeconds(exit.finishedAt, cluster.at) ?? 0) > recentSeconds)) continue;
    const previous = status.state?.terminated === undefined;
    const query = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name, container: spec.name, previous };
    const log = cluster.peekLog(query);
    if (log === undefined) continue;
    const entries = parseLogEntries(log.text, cluster.at, log.ages).filter((entry) => !isStackFrame(entry));
    const errors = [...foldEntries(entries.slice(-finalEntries), citeQuery({ verb: 'logs', ...query })).values()]
      .filter(statesError)
      .sort((a, b) => b.entry.index - a.entry.index);
    if (errors.length > 0) return selectReasons(errors);
  }
  return [];
}

/**
 * A shutdown or a supervisor logs further errors after the reason for a crash. So a fatal line and an exception precede the
 * last error. Without those, the last line that the program itself marks as an error follows it.
 *
 * @param errors - The newest first.
 */
function selectReasons(errors: readonly LogPattern[]): LogPattern[] {
  const fatal = errors.find(({ entry }) => isFatal(entry));
  const thrown = errors.slice(0, finalErrors).find(({ entry }) => entry.exception !== undefined);
  const grave = errors.filter((error) => error === fatal || error === thrown).reverse();
  const marked = grave.length > 0 ? [] : errors.filter(({ entry }) => entry.level === 'error');
  return [...new Set([...grave, ...errors.slice(0, 1), ...marked.slice(0, 1)])];
}
