import { isAwsResource } from '../../../contracts/common/resource.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { isResponsive } from '../../../contracts/diagnosis/databases.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { formatTime, toQuote } from '../../../views/diagnosis/observation.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { getStartTime } from '../../evidence/cluster/pods/health.ts';
import { listDatabaseReads } from '../../evidence/databases/servers.ts';
import type { Evidence, Grade, Recommendation } from '../../evidence/finding.ts';
import { getActivity } from '../../evidence/logs/container-log.ts';
import { fitsBusyServer, isServerFault, isTimeout } from '../../evidence/logs/error-kinds.ts';
import { quotePattern } from '../../evidence/logs/pattern.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { isIdle } from '../../evidence/metrics/degraded-workload.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Cause } from '../causes/cause.ts';
import type { Callee, Component, CurrentError } from '../graph/component.ts';
import { isFailing } from '../graph/component.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { rankObservations } from '../observations.ts';

/** A failure whose source runs, as an explainer sees it. */
export interface RunningFailure<C extends Component = Component> {
  cluster: ClusterState;
  onset: Onset;
  /** All that its start leads to, nearest first. */
  components: readonly C[];
  /** Those that are seen to pass the failure on, from the outside in. */
  relays: readonly C[];
  source: C;
  /** The most telling error of the source. */
  error: C['errors'][number] | undefined;
  /** What that error is about. It shows no failure of its own. */
  callee: Callee<C> | undefined;
  /** Set if an alert fires, if requests are seen to fail, or if the errors are known to be new. */
  hasImpact: boolean;
  /** Set if the source is a queue whose alert says that work is waiting in it. */
  backlog: Evidence | undefined;
}

/** The failure of a Kubernetes workload. */
export type WorkloadFailure = RunningFailure<Workload>;

/** Whether a failure starts in a Kubernetes workload. Its path then has only workloads. */
export const isWorkloadFailure = (failure: RunningFailure): failure is WorkloadFailure => isWorkload(failure.source);

/** Why a failure happens. */
export interface Explanation {
  cause: Cause;
  /** The object to change or, if nothing can be changed, the resource that meets the fault. */
  object: KubeObject | Target;
  /** Names the resource at fault. */
  title: string;
  confidence: Grade;
  /** The decisive lines first. */
  evidence: readonly Evidence[];
  facts: object;
  recommendations: readonly Recommendation[];
}

/** Looks for one kind of explanation. */
export type Explainer<C extends Component = Workload> = (failure: RunningFailure<C>) => Explanation | undefined;

/** Quotes an error, with its start if that is known. */
export function quoteError({ onset, source }: RunningFailure, error: CurrentError): Evidence {
  if (error.endedAt && error.count > 1)
    return { ...quotePattern(error), note: `logged until ${formatUtcMinute(error.entry.at ?? error.endedAt)}` };
  // The log of an AWS resource is read from its first symptom, so it dates an error better than an alarm does.
  const since = isAwsResource(source.resource) ? error.firstAt : onset.latest;
  return quotePattern(error, error.age === 'new' && error.count > 1 ? since : undefined);
}

/** Says of a failure that its errors are no longer seen, without its subject. */
export const describeEndedFailure = (endedAt: Instant): string =>
  `failed, and the errors ended at ${formatTime(endedAt)}`;

/** Quotes the observations of a component that pass a test, the most important first. */
export const quoteObservations = ({ observations }: Component, test: (item: Observation) => boolean): Evidence[] =>
  rankObservations(observations.filter(test)).map((item) => ({
    from: { label: item.from, ref: item.ref },
    ...toQuote(item),
  }));

/** Quotes the best sign that a component fails. */
export function quoteFailure(failure: RunningFailure, component: Component): Evidence[] {
  const workload = isWorkload(component) ? component : undefined;
  const error = (component === failure.source && failure.error) || (component.errors[0] ?? workload?.failedRequests);
  if (error !== undefined) return [quoteError(failure, error)];
  const signals = quoteObservations(component, (item) => item.type === 'signal' && item.isWorse);
  const unready = workload?.view.unready.map((pod) => ({
    from: citeObject(pod),
    message: 'is running, but not ready',
  }));
  return [...(workload?.symptoms.length === 0 ? [] : signals), ...(unready ?? [])].slice(0, 1);
}

/** Says where the address of a callee is configured. */
export const describeAddress = ({ edge, isAssumed }: Callee): Evidence[] =>
  (edge ? [edge] : []).map(({ definedIn, location, address }) => ({
    from: citeObject(definedIn),
    message: `${location} points to ${address.text}${isAssumed ? ', the only configured address that fits this error' : ''}`,
  }));

/** A pod that started closer to the onset than this is not known to have worked. */
export const minWorkedSeconds = 10;

/** Whether a pod was running before the failure began. If it is unclear when that was, its log must show it at work. */
export const hasWorked = ({ cluster, onset }: WorkloadFailure, { view }: Workload, pod: Pod): boolean =>
  secondsBetween(getStartTime(pod), onset.latest) >= minWorkedSeconds &&
  (getStartTime(pod) < onset.earliest || getActivity(cluster, view, pod).is !== 'unknown');

/**
 * Whether the failure can be one of waiting for something else in the cluster. If its errors do not say so, a release
 * of the source that has never worked is the better explanation.
 */
export function mayBeWaiting(failure: WorkloadFailure): boolean {
  const { source, relays, error, callee, onset, hasImpact } = failure;
  if (!hasImpact || (callee && !callee.component) || isIdle(failure.cluster, source.view)) return false;
  const isAwaited = relays.at(-1)?.errors.some(isTimeout);
  const fit = error ? fitsBusyServer(error) : isAwaited ? 'yes' : 'unclear';
  const isUnproven =
    source.view.earlier.length > 0 &&
    !source.view.pods.some((pod) => getStartTime(pod) < onset.earliest || hasWorked(failure, source, pod));
  return fit === 'yes' || (fit === 'unclear' && !isUnproven);
}

/** Whether a pod of a workload logs its usual work. */
export const isWorking = ({ cluster }: Pick<RunningFailure, 'cluster'>, { view }: Workload): boolean =>
  view.pods.some((pod) => getActivity(cluster, view, pod).is === 'working');

/** A workload that stopped longer than this before or after the onset stopped for another reason. */
export const maxGapSeconds = 120;

/**
 * Finds a caller whose work suggests that a server answers. A caller may only have the address, so its work says nothing if
 * a pod of the server has stopped logging its own since about `onset`.
 */
export function findWorkingCaller(
  cluster: ClusterState,
  server: Workload,
  callers: readonly Workload[],
  onset: Instant | undefined,
): Workload | undefined {
  if (hasStoppedLogging(cluster, server, onset)) return undefined;
  return callers.find((caller) => !isFailing(caller) && isWorking({ cluster }, caller));
}

/** Whether a pod of a workload has stopped logging its usual work since about `onset`. */
export const hasStoppedLogging = (cluster: ClusterState, { view }: Workload, onset: Instant | undefined): boolean =>
  view.pods
    .map((pod) => getActivity(cluster, view, pod))
    .some((activity) => activity.is === 'silent' && (!onset || secondsBetween(activity.since, onset) <= maxGapSeconds));

/** Whether a server is seen to work: by its log, by another caller, by its readiness probe or, for a database, by Mendgate. */
export function isAnswering(failure: WorkloadFailure, server: Workload): boolean {
  const { view, callers, object } = server;
  const isCalledInVain = callers.some(({ errors }) =>
    errors.some((error) => error.callee?.component === server && isServerFault(error)),
  );
  // The kernel accepts connections for a hung process, so a TCP probe shows nothing.
  const isProbed = view.template.spec.containers.some(
    ({ readinessProbe }) => readinessProbe && !readinessProbe.tcpSocket,
  );
  const others = callers.filter((caller) => caller !== failure.source);
  const isServing =
    isProbed || findWorkingCaller(failure.cluster, server, others, failure.onset.earliest) !== undefined;
  const isIntact = !isCalledInVain && view.unready.length === 0 && !server.errors.some(({ callee }) => callee);
  return (
    (isIntact && (isServing || isWorking(failure, server))) ||
    listDatabaseReads(failure.cluster, [object]).some(isResponsive)
  );
}
