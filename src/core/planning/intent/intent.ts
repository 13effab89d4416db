// Tells a change that did what its author wanted from one that broke something. Neither the names of settings nor the
// words of a reason can tell, so this looks at behavior: a deliberate change stops or refuses work, and nothing malfunctions.

import { type Intent, intendedAnnotation, type ReleasePart } from '../../../contracts/changes/revert.ts';
import { listParts, type Suspect } from '../../../contracts/changes/suspect.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { listReferences } from '../../actions/consumers.ts';
import { quote } from '../../diagnosis/changes/added-text.ts';
import { showsNewFailure } from '../../diagnosis/graph/cluster-condition.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { findStages, hasFailingPods, type StagedWorkload } from '../../evidence/cluster/workloads/stages.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { failsRequests, listCurrentLines } from '../../evidence/logs/answers.ts';
import { readErrorText } from '../../evidence/logs/error-text.ts';
import type { LogSignalKind } from '../../evidence/logs/signal.ts';
import { listFailureSignals, listOngoingSignals, type PodLogSignal } from '../../evidence/logs/workload-signals.ts';
import { type ClusterState, collectedNamespaces } from '../../evidence/types.ts';
import { findNewComment, listAuthoredParts, onlyAdds } from './authored-parts.ts';
import { findMark } from './marks.ts';
import { selectReleaseCommits } from './release-commits.ts';
import { listStatedReasons } from './stated-reason.ts';

/** The errors that mean that a server has understood its client and said no, with what the server then does. */
const refusals: Partial<Record<LogSignalKind, string>> = {
  'authentication-failed': 'refuses the login of its client',
  'access-denied': 'denies access to its client',
  'read-only': 'rejects the writes of its client',
  'rate-limited': 'limits the request rate of its client',
  'protocol-mismatch': 'requires another protocol, such as TLS, than that of its client',
};
/** Source: RFC 9110, RFC 6585 and RFC 7725. */
const refusalStatuses = [401, 402, 403, 405, 407, 410, 423, 426, 429, 451];
/** RFC 9110 reserves this status for overload and scheduled maintenance. */
const unavailableStatus = 503;

/** Adds to each suspect of a finding the sign that it was intended, if the evidence has one. */
export function addIntents(cluster: ClusterState, analysis: AnalysisResult): AnalysisResult {
  if (analysis.suspects === undefined) return analysis;
  return { ...analysis, suspects: analysis.suspects.map((suspect) => addIntent(cluster, suspect)) };
}

/**
 * Returns a suspect with what its author said about it, and with the sign that it was intended. A team's own mark
 * outweighs how the workload behaves. A sign that the suspect already has is kept, because later logs may not show it.
 */
export function addIntent(cluster: ClusterState, suspect: Suspect): Suspect {
  const parts = listAuthoredParts(cluster, suspect);
  const changed = [...new Set(listParts(suspect).flatMap((part) => listConfiguredWorkloads(cluster, part)))];
  const [mark] = listParts(suspect).flatMap((part) => findMark(cluster, part) ?? []);
  const [stated, ...further] = listStatedReasons(cluster, suspect, changed);
  const reason = mark ?? stated ?? findNewComment(parts);
  const intent = mark
    ? toMarkedIntent(mark)
    : (suspect.intent ?? findIntent(cluster, suspect, { parts, changed, reason }));
  const commits = selectReleaseCommits(cluster, suspect);
  return {
    ...suspect,
    ...(intent && { intent }),
    ...(reason && { statedReason: quote(reason) }),
    ...(further.length > 0 && { furtherReasons: further.map(quote) }),
    ...(commits.length > 0 && { commits }),
  };
}

const toMarkedIntent = (mark: string): Intent => ({
  message: `the annotation ${intendedAnnotation} marks it with the reason "${quote(mark)}"`,
  advisesAgainstRevert: true,
});

/** A release as its author made and explained it. */
interface AuthoredRelease {
  parts: readonly ReleasePart[];
  /** The workloads that run with it. */
  changed: readonly KubeObject[];
  reason: string | undefined;
}

/**
 * Returns the strongest sign that a release was intended. If it is likely, the revert is not recommended. Otherwise the
 * approver confirms it. A workload that malfunctions shows that the release did not do what its author wanted.
 */
function findIntent(
  cluster: ClusterState,
  suspect: Suspect,
  { parts, changed, reason }: AuthoredRelease,
): Intent | undefined {
  const failures = changed.flatMap((workload) => findStages(cluster, workload) ?? []);
  const toIntent = (sign: string, { advisesAgainstRevert = false } = {}): Intent => ({
    message: reason === undefined ? sign : `${sign}, and its stated reason is "${quote(reason)}"`,
    advisesAgainstRevert,
  });

  const stopped = parts.find(isStop);
  if (stopped !== undefined) {
    // A reason that came with a new version is about that version.
    const isAboutStop = suspect.stopReason !== undefined || (reason !== undefined && !parts.some(changesPods));
    return toIntent(`it ${stopped.manifest ? 'deleted' : 'stopped'} ${stopped.object.kind} ${stopped.object.name}`, {
      advisesAgainstRevert: isAboutStop,
    });
  }
  if (!failures.every(isRunning))
    return reason !== undefined &&
      !parts.some(changesImage) &&
      failures.every((item) => isRunning(item) || isHeld(item))
      ? toIntent('it keeps pods from being created or scheduled')
      : undefined;
  for (const failure of failures) {
    const refusal = findRefusal(cluster, failure, parts, reason !== undefined);
    // A new version can also refuse its clients by mistake.
    if (refusal !== undefined)
      return toIntent(refusal.message, {
        advisesAgainstRevert: refusal.advisesAgainstRevert && (reason !== undefined || !parts.some(changesImage)),
      });
  }
  if (suspect.reason === 'dangling' || failures.some((failure) => malfunctions(cluster, failure, parts)))
    return undefined;
  const unavailable = failures.find((failure) => findAnswer(cluster, failure, parts, [unavailableStatus]));
  if (unavailable !== undefined)
    return toIntent(`${unavailable.view.name} answers ${unavailableStatus} without any error of its own`, {
      advisesAgainstRevert: reason !== undefined,
    });
  if (reason !== undefined) return toIntent('what it changed runs without an error of its own');
  // A typo alters a setting. Whoever adds one, or comments one out, wants its effect on the clients.
  const isServer = failures.length > 0 || suspect.object.kind === 'Service';
  const suffers = failures.some(
    (item) => failsRequests(cluster, item.view) || (!hasFailingPods(item) && showsNewFailure(cluster, item)),
  );
  return isServer && !suffers && parts.every(onlyAdds)
    ? toIntent('it only adds or comments out settings, and what it changed runs without an error of its own')
    : undefined;
}

/** Lists the workloads that run with a changed object: the object itself, or the consumers of a ConfigMap. */
const listConfiguredWorkloads = (cluster: ClusterState, { object: ref }: ReleasePart): KubeObject[] =>
  (isAwsResource(ref) || ref.namespace === undefined ? [] : listWorkloadSummaries(cluster, ref.namespace))
    .filter(({ object, template }) =>
      ref.kind === 'ConfigMap'
        ? listReferences(template.spec, ref.name).length > 0
        : toObjectKey(object) === toTargetKey(ref),
    )
    .map(({ object }) => object);

/** The fields that exist to stop work, with the value that does. No typo has these effects. */
const stopSwitches: Readonly<Record<string, Json>> = {
  replicas: 0,
  suspend: true,
  paused: true,
  unschedulable: true,
  desiredCount: 0,
  desiredCapacity: 0,
  reservedConcurrency: 0,
  enabled: false,
};

const isStop = ({ object, fields = [], manifest }: ReleasePart): boolean =>
  manifest === undefined
    ? fields.some(
        ({ path, after }) => after !== undefined && path.length <= 3 && stopSwitches[String(path.at(-1))] === after,
      )
    : isWorkloadKind(object.kind);

const changesPods = ({ fields = [] }: ReleasePart): boolean =>
  fields.some(({ path }) => path.includes('template') && !path.includes('metadata'));

/** Whether the application runs. It may fail its readiness probe, which is refused like any other request. */
const isRunning = ({ stages }: StagedWorkload): boolean =>
  [...stages].every((stage) => stage === 'requests' || stage === 'not-ready');

/** Whether the cluster holds the pods back, as a quota or a node selector tells it to. Nothing in them has failed. */
const isHeld = ({ stages }: StagedWorkload): boolean =>
  [...stages].every((stage) => stage === 'creation' || stage === 'scheduling');

const listSignals = (cluster: ClusterState, { view }: StagedWorkload): PodLogSignal[] => [
  ...listFailureSignals(cluster, view),
  ...listOngoingSignals(cluster, view),
];
const isRefusal = ({ kind }: PodLogSignal): boolean => kind in refusals;

/** Finds the sign that a changed workload refuses its clients: in their logs, or in its own answers. */
function findRefusal(
  cluster: ClusterState,
  server: StagedWorkload,
  parts: readonly ReleasePart[],
  hasReason: boolean,
): Intent | undefined {
  const { object, name } = server.view;
  // A client with a wrong password passes on the refusals that it gets. A server that refuses logs the same words.
  const mayBeRefused = listSignals(cluster, server).some(isRefusal) && getDependencyEdges(cluster, object).length > 0;
  for (const { object: client } of listWorkloadSummaries(cluster, collectedNamespaces)) {
    const failure = toObjectKey(client) === toObjectKey(object) ? undefined : findStages(cluster, client);
    const signals = failure ? listSignals(cluster, failure) : [];
    // A client in the middle of a chain has no symptom of its own, but fails the requests that it gets.
    const isAffected =
      (failure && showsNewFailure(cluster, failure)) || signals.some(({ kind }) => kind === 'requests-failed');
    const signal = isAffected ? signals.find(isRefusal) : undefined;
    if (signal && findDependencyPath(cluster, [client]).has(toObjectKey(object)))
      return {
        message: `${name} now ${refusals[signal.kind]} (${client.metadata.name}), and a revert removes that protection`,
        // A server also rejects writes when its memory or disk is full.
        advisesAgainstRevert: !mayBeRefused && (hasReason || signal.kind !== 'read-only'),
      };
  }
  const status = mayBeRefused ? undefined : findAnswer(cluster, server, parts, refusalStatuses);
  if (status === undefined) return undefined;
  return {
    message: `${name} now refuses requests with status ${status}, and a revert removes that protection`,
    advisesAgainstRevert: true,
  };
}

/** Some clients are always refused, so a status explains a failure only if a good part of the requests get it. */
const answerLimits = { count: 3, shareOfRequests: 0.1, shareOfFailures: 0.8 };

/** Returns the status with which a workload now fails its requests or its probe, if it is one of the given ones. */
function findAnswer(
  cluster: ClusterState,
  workload: StagedWorkload,
  parts: readonly ReleasePart[],
  wanted: readonly number[],
): number | undefined {
  const statuses = listCurrentLines(cluster, workload.view).flatMap(({ request }) =>
    request && !request.upstream ? request.status : [],
  );
  const failed = statuses.filter((status) => status >= 400);
  const matching = failed.filter((status) => wanted.includes(status));
  const { count, shareOfRequests, shareOfFailures } = answerLimits;
  if (matching.length >= Math.max(count, statuses.length * shareOfRequests, failed.length * shareOfFailures))
    return matching[0];
  // Without an access log, the probe can still report the status.
  const reported = parts.some(changesProbe) ? '' : readErrorText(cluster, workload);
  return wanted.find((status) => reported.includes(`statuscode: ${status}`));
}

const changesImage = ({ fields = [] }: ReleasePart): boolean => fields.some(({ path }) => path.at(-1) === 'image');

const changesProbe = ({ fields = [] }: ReleasePart): boolean =>
  fields.some(({ path }) => path.some((key) => /Probe$|^(?:ports|resources)$/.test(String(key))));

/** Whether a workload shows a defect: a wrong probe, a known kind of error, or errors that come with its failed requests. */
function malfunctions(cluster: ClusterState, failure: StagedWorkload, parts: readonly ReleasePart[]): boolean {
  if (failure.stages.has('not-ready') && parts.some(changesProbe)) return true;
  if (listSignals(cluster, failure).some(({ kind }) => kind !== 'requests-failed')) return true;
  const lines = listCurrentLines(cluster, failure.view);
  const errors = lines.filter(({ level, request }) => level === 'error' && !request);
  const failedRequests = lines.filter(({ request }) => request && request.status >= 400);
  // Most applications always log a few errors.
  return errors.length >= Math.max(answerLimits.count, failedRequests.length / 2);
}
