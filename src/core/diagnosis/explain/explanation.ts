import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { formatTime, toQuote } from '../../../views/diagnosis/observation.ts';
import { citeObject, toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { type Evidence, type Grade, type Recommendation, toTarget } from '../../evidence/finding.ts';
import { quotePattern } from '../../evidence/logs/pattern.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { type Cause, omitUndefined } from '../causes/cause.ts';
import { confidences } from '../causes/confidence.ts';
import type { Callee, Component, CurrentError, RuleResult } from '../graph/component.ts';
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
  /** The actions that would help if an inference is right. They are planned only on request. */
  options?: AnalysisResult['options'];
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

/** Turns an explanation into a result like that of a rule. */
export function toResult({
  cause,
  object,
  title,
  confidence,
  evidence,
  facts,
  recommendations,
  options,
}: Explanation): RuleResult {
  return {
    category: cause.category ?? 'cause',
    analysis: {
      analyzer: cause.id,
      version: cause.version,
      object: 'metadata' in object ? toTarget(object) : object,
      cause: { id: cause.id, title },
      confidence: confidences[confidence],
      evidence: evidence.map(toCitedLine),
      facts: omitUndefined(facts),
      recommendations: recommendations.map((item) => ({ ...item })),
      ...(options && { options }),
      failureStats: { restarts: 0, longestGapSeconds: 0 },
    },
  };
}
