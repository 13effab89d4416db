// Workloads that have stopped working without an error of their own.

import { awsKinds } from '../../../contracts/aws/resources.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { isResponsive } from '../../../contracts/diagnosis/databases.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { getStartTime, hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { listDatabaseReads, listOwnDatabaseReads } from '../../evidence/databases/servers.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getActivity, readContainerLogs } from '../../evidence/logs/container-log.ts';
import { getMessage, hasKind, isTimeout } from '../../evidence/logs/error-kinds.ts';
import { quotePattern } from '../../evidence/logs/pattern.ts';
import { compareRates } from '../../evidence/logs/rates.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { notAnswering } from '../causes/requests/registry.ts';
import { hasWord } from '../changes/field-weight.ts';
import { type Component, isFailing, listMainErrors, listNeighbors } from '../graph/component.ts';
import type { Workload } from '../graph/workload.ts';
import { isWorkload, type WorkloadError } from '../graph/workload.ts';
import { findAnswerToOthers, findSuccessOfFailingCaller } from './answers.ts';
import type { WorkloadFailure } from './explanation.ts';
import {
  type Explainer,
  type Explanation,
  hasWorked,
  isAnswering,
  isWorking,
  isWorkloadFailure,
  maxGapSeconds,
  mayBeWaiting,
  minWorkedSeconds,
  quoteFailure,
  quoteObservations,
  type RunningFailure,
} from './explanation.ts';
import { isSettled, listLostDestinations, toStuckPods } from './stuck-pods.ts';

/** Says when a workload stopped its work, if all its pods did so at the onset. */
function findSilence({ cluster, onset }: RunningFailure, { view }: Workload): Evidence | undefined {
  const activities = view.pods.map((pod) => getActivity(cluster, view, pod));
  const stops = activities.flatMap((activity) => (activity.is === 'silent' ? activity : []));
  const [last] = stops.sort((a, b) => compareStrings(b.since, a.since));
  if (last === undefined || stops.length < activities.length) return undefined;
  const gap = Math.max(secondsBetween(last.since, onset.earliest), secondsBetween(onset.latest, last.since));
  return gap > maxGapSeconds
    ? undefined
    : { from: citeObject(view), message: `stopped logging its usual work at ${last.since}` };
}

/** A process that only waits uses less than this share of the CPU time that it needed for its work. */
const idleShare = 1 / 3;

/** Says when a consumer stopped its work: by its log or, without one, by its CPU usage. */
function findStop(failure: RunningFailure, consumer: Component): Evidence | undefined {
  const isIdle = (item: Observation) =>
    item.type === 'signal' && /cpu/i.test(item.name) && item.after.value <= idleShare * (item.before?.value ?? 0);
  return (isWorkload(consumer) && findSilence(failure, consumer)) || quoteObservations(consumer, isIdle)[0];
}

/** Finds a consumer that stopped working as its queue filled or its producer began to fail, although the queue reports nothing. */
export const explainBySilentConsumer: Explainer<Component> = (failure) => {
  const { source, callee, backlog } = failure;
  const isWaiting = backlog !== undefined || (!callee && isWorkloadFailure(failure) && mayBeWaiting(failure));
  for (const consumer of isWaiting ? listNeighbors(source, 'feeds') : []) {
    const stop = findStop(failure, consumer);
    const isBlocked = isWorkload(consumer) && consumer.dependencies.some((queue) => hasNewWarning(failure, queue));
    if (stop === undefined || isBlocked || consumer.resource.kind === awsKinds.function) continue;
    const lastErrors = consumer.rareErrors.slice(0, 1).map((error) => quotePattern(error));
    const evidence = [stop, ...lastErrors, ...(backlog ? [backlog] : quoteFailure(failure, source))];
    return toExplanation(consumer, 'has stopped taking work from its queue', evidence);
  }
  return undefined;
};

/** Finds a server whose requests are measured to fail, and that has logged neither those nor an error since. */
export const explainBySilentSource: Explainer = (failure) => {
  const { cluster, source } = failure;
  const isQuiet = source.errors.length === 0 && source.failedRequests === undefined && source.symptoms.length > 0;
  const silence = isQuiet && mayBeWaiting(failure) ? findSilence(failure, source) : undefined;
  if (silence === undefined) return undefined;
  // A server that waits for one of its own looks the same.
  const doubtful = source.dependencies.filter(
    (item) => !isWorking(failure, item) && !listDatabaseReads(cluster, [item.object]).some(isResponsive),
  );
  const isUnread = !listDatabaseReads(cluster, [source.object]).every(isResponsive);
  if (isUnread) return undefined;
  const names = doubtful.map(({ view }) => view.name).join(', ');
  const doubt = {
    from: citeObject(source.object),
    message: `may only be waiting for ${names}, whose state Mendgate cannot see. Check ${names} first`,
  };
  const evidence = [silence, ...quoteFailure(failure, source)];
  return names === ''
    ? toExplanation(source, 'is probably hung', evidence)
    : { ...toExplanation(source, 'may be hung', [...evidence, doubt]), confidence: 'weak' };
};

/** A broker logs a state such as an alarm only once. */
function hasNewWarning({ cluster, onset }: RunningFailure, { view }: Workload): boolean {
  const logs = readContainerLogs(cluster, view);
  return logs
    .flatMap(({ templates }) => [...templates])
    .filter(
      ([, [first]]) => (first?.level === 'warn' || first?.level === 'error') && (first.at ?? '') >= onset.earliest,
    )
    .some(([template]) => !compareRates(logs, onset, (_, other) => other === template)?.before);
}

/** Finds a server that has lost its readiness, and neither logs a reason nor waits for anything. */
export const explainByLostReadiness: Explainer = (failure) => {
  const { source, relays } = failure;
  const [caller] = relays.slice(-1);
  const isHung = source.errors.length === 0 && source.view.pods.every(hasLostReadiness);
  if (caller === undefined || !isHung || !source.dependencies.every((item) => isWorking(failure, item)))
    return undefined;
  const evidence = [source, caller].flatMap((item) => quoteFailure(failure, item));
  return toExplanation(source, 'has stopped answering its readiness probe', evidence);
};

/** Whether an error shows that a server gave no answer. One that reports the timeout of a statement has answered. */
function isUnanswered(error: WorkloadError, server: Workload): boolean {
  if (error.callee?.component !== server || error.callee.isAssumed) return false;
  if (hasKind(error, 'timed-out')) return true;
  // An error in unknown words counts if it names the server, and shows no answer such as a status or a timeout of a statement.
  const { matches, entry, since } = error;
  const isUnheard =
    matches.length === 0 &&
    !entry.status &&
    !isTimeout(error) &&
    hasWord(getMessage(error).toLowerCase(), server.view.name);
  // A caller that has never been seen to work may have a wrong address.
  return since !== undefined && (isUnheard || hasKind(error, 'connection-refused'));
}

/** Lists the servers that the source waits for in vain. */
function listAwaitedServers({ source, hasImpact }: WorkloadFailure): Workload[] {
  // A caller that loses unrelated destinations together has the fault itself, or its network has.
  if (!hasImpact || listLostDestinations(source).length > 1) return [];
  const servers = new Set(listMainErrors(source).flatMap(({ callee }) => callee?.component ?? []));
  return [...servers].filter((server) => source.errors.some((error) => isUnanswered(error, server)));
}

/** Finds the ready servers, or some of their replicas, that callers wait for in vain. */
export const explainBySilentServer = (failure: WorkloadFailure): Explanation[] =>
  listAwaitedServers(failure).flatMap((server) => explainSilence(failure, server) ?? []);

/** Finds a client that has lost a server which answers others, as one does that keeps an old address or dead connections. */
export function explainByStaleClient(failure: WorkloadFailure): Explanation[] {
  const { cluster, source } = failure;
  const { pods, name } = source.view;
  if (!isSettled(failure, source) || !pods.every((pod) => hasWorked(failure, source, pod))) return [];
  return listAwaitedServers(failure).flatMap((server) => {
    const answer = findAnswerToOthers(cluster, server);
    if (answer === undefined || !isSettled(failure, server) || mayBeBusy(failure, server)) return [];
    // A client that reaches the server at times has not lost it.
    if (findSuccessOfFailingCaller(cluster, server)) return [];
    const replacement = findReplacement(failure, server);
    // Pods that lose a server together, although it stayed where it was, share a fault that new ones would have too.
    const isAlone = pods.length === 1 && !server.callers.some((item) => item !== source && isFailing(item));
    if (replacement === undefined && !isAlone) return [];
    const evidence = [...quoteFailure(failure, source), answer, ...(replacement ? [replacement] : [])];
    return {
      ...toStuckPods(source, pods, evidence),
      title: `${name} cannot reach ${server.view.name}, which answers others`,
    };
  });
}

/** Whether a database is full or slow, makes sessions wait, or has connections from the source, which therefore does reach it. */
const mayBeBusy = ({ cluster, source }: WorkloadFailure, server: Workload): boolean =>
  listOwnDatabaseReads(cluster, server.object).some((read) => {
    const { result } = read;
    if (result.is !== 'read' || !isResponsive(read)) return true;
    const addresses = result.clients.flatMap(({ address }) => address ?? []);
    return (
      result.sessions.some(({ wait }) => wait) ||
      result.limits.some(({ used, max }) => used >= max) ||
      source.view.pods.some(({ status }) => addresses.some((address) => address === status?.podIP))
    );
  });

/** Finds a pod of a server that started as the failure began, and after the pods of the source. */
function findReplacement({ source, onset }: WorkloadFailure, server: Workload): Evidence | undefined {
  const pod = server.view.pods.find(
    (item) =>
      secondsBetween(getStartTime(item), onset.earliest) <= maxGapSeconds &&
      source.view.pods.every((client) => secondsBetween(getStartTime(client), getStartTime(item)) > minWorkedSeconds),
  );
  return (
    pod && {
      from: citeObject(pod),
      message: `was started at ${getStartTime(pod)}, while ${source.view.name} kept running`,
    }
  );
}

function explainSilence(failure: WorkloadFailure, server: Workload): Explanation | undefined {
  const { cluster, source } = failure;
  const waitsFor = (caller: Workload) => caller.errors.some((error) => isUnanswered(error, server));
  if (!isSettled(failure, server)) return undefined;
  const { view, callers, dependencies } = server;
  const { working = [], silent = [] } = Object.groupBy(view.pods, (pod) => getActivity(cluster, view, pod).is);
  const pods = working.length > 0 ? silent : view.pods;
  // A server that waits for one of its own looks the same, but a replica that works shows that those answer.
  const isWaiting =
    working.length === 0 && !dependencies.every((item) => isAnswering({ ...failure, source: server }, item));
  if (pods.length === 0 || isWaiting || !pods.every((pod) => hasWorked(failure, server, pod))) return undefined;
  const waiting = [...new Set([source, ...callers.filter(waitsFor)])]
    .slice(0, 2)
    .flatMap((item) => quoteFailure(failure, item));
  const silences = pods
    .slice(0, 2)
    .map((pod) => ({ from: citeObject(pod), message: 'is ready, but logs neither work nor errors' }));
  const evidence = [...waiting, ...silences];
  return pods.length < view.pods.length
    ? toStuckPods(server, pods, evidence)
    : toExplanation(server, 'does not answer', evidence);
}

const toExplanation = ({ resource }: Component, what: string, evidence: Evidence[]): Explanation => ({
  cause: notAnswering,
  object: resource,
  title: `${resource.name} ${what}`,
  confidence: 'possible',
  evidence,
  facts: { dependency: resource.name },
  recommendations: [
    {
      id: 'escalate',
      message: `If it recurs after a restart, take a thread dump of ${resource.name} and check where it runs`,
    },
  ],
});
