// What the stages of diagnosis know about one resource, whichever platform it is on.

import type { Instant } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Observation, ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { Provenance } from '../../../views/diagnosis/provenance.ts';
import type { Address } from '../../evidence/cluster/network/address.ts';
import type { DataStoreProduct } from '../../evidence/graph/data-stores.ts';
import type { DependencyEdge } from '../../evidence/graph/edges.ts';
import { summarizeEntry } from '../../evidence/logs/entries.ts';
import { hasKind, outageKinds } from '../../evidence/logs/error-kinds.ts';
import type { LogPattern } from '../../evidence/logs/pattern.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import type { Category } from '../causes/cause.ts';
import type { ReleasedChange } from '../changes/release.ts';
import type { Condition } from './condition.ts';

/** A Kubernetes object, an AWS resource or a probed service. Its observations are compared with the time before an onset. */
export interface Component {
  readonly resource: Target;
  /** Set if it only passes requests on, as a Service does, and so shows no failure of its own. */
  readonly isRoute: boolean;
  /** It is `down` if some of its instances cannot run, and `degraded` if they run but its clients notice a failure. */
  readonly health: 'healthy' | 'degraded' | 'down';
  /** Set if its platform reports it as unhealthy, as Kubernetes does for a pod that fails its readiness probe. */
  readonly isUnready: boolean;
  /** The errors that it keeps logging and that are not known to be usual, the most telling first. */
  readonly errors: readonly CurrentError[];
  /** The errors that it has logged since the onset, but too rarely to show a failure. Some applications log no more than that. */
  readonly rareErrors: readonly CurrentError[];
  /** What the rules for known causes make of it, the best result first. */
  readonly results: readonly RuleResult[];
  /** Everything that was seen on it. No threshold applies. */
  readonly observations: readonly Observation[];
  /** When each sign of a failure began, as far as that is known. */
  readonly onsets: readonly Onset[];
  /** The stage at which it fails, and when it last worked. */
  readonly condition: Condition;
  /** What recent releases have changed in it or in what it uses, as far as that is still in effect. */
  readonly releases: readonly ReleasedChange[];
  /** What it depends on. */
  readonly edges: readonly Edge[];
}

/** An error that is not known to have been there before the failure. */
export interface CurrentError extends LogPattern {
  age: 'new' | 'unknown';
  /** Set if it is no longer logged: when it ended. */
  endedAt?: Instant | undefined;
  /** The dependency that it is about, if it is about a call. */
  readonly callee: Callee | undefined;
}

/** What a failed call went to. */
export interface Callee<C extends Component = Component> {
  address: Address;
  /** Absent if the address is only known from the error. */
  edge?: DependencyEdge;
  /** Absent if it is not among the resources that were read. */
  component?: C | undefined;
  /** The data stores that it can be. */
  products: readonly DataStoreProduct[];
  /** Set if the error names nothing, and no other dependency fits it. */
  isAssumed?: true;
}

/** What one rule says about a component. */
export interface RuleResult {
  analysis: AnalysisResult;
  category: Category;
  /** The lines of its evidence that hold whatever the cause is, such as what the failing pods share. */
  context?: readonly CitedLine[];
  /** The symptoms of the component that are not reported, because this result names a cause. */
  symptoms?: readonly AnalysisResult[];
  /** Set if the rule also names another component that has a fault, of which this result is then an effect. */
  isEffect?: boolean;
  /** Set if it is what a failure has left behind, so that it needs its own fix although that failure has ended. */
  outlastsCause?: boolean | undefined;
  /** Set if nothing is known to use the broken part. */
  isLatent?: boolean;
  /** Set if the problem has lasted for more than a day. */
  isChronic?: boolean;
  /** Set if the rule knows of objects that rely on the broken part. They may still be healthy. */
  hasDependents?: boolean;
  /** For a node: since when its conditions have been as they are, if the result rests on nothing else. */
  since?: Instant | undefined;
  /** For a node that is not ready: since when. */
  downSince?: Instant | undefined;
}

/**
 * What shows that one component depends on another, from the strongest evidence to the weakest: a rule says that one fails
 * because of the other, its errors name the other, its failing pods run on or wait for the other, its metrics point to the
 * other, or its settings, selectors or traces lead there.
 */
export const edgeBases = ['rule', 'error', 'status', 'signal', 'configuration'] as const;

/** A dependency of a component. It `feeds` the workers that take over its work through a queue. */
export interface Edge {
  to: Component;
  type: 'calls' | 'feeds' | 'runs-on' | 'needs';
  basis: (typeof edgeBases)[number];
  /** Set if it leads from a queue to a client. The other clients of a queue do not depend on that one. */
  isToClient?: true;
  /** Set if metrics, traces or errors show that these calls do not carry the failure. */
  isRuledOut?: boolean;
  /** What shows the dependency, if a reader could not tell from the findings. */
  evidence?: readonly CitedLine[];
}

/** Whether a component shows anything wrong, apart from what rules say about it. */
export const isFailing = ({ health, errors }: Component): boolean => health !== 'healthy' || errors.length > 0;

/** Whether a failure of a component is certain, because its clients notice it or its errors are new. */
export const isCertainlyFailing = ({ health, errors }: Component): boolean =>
  health !== 'healthy' || errors.some(({ age }) => age === 'new');

/** Whether a rule or its platform reports a problem with a component. */
export const isReported = ({ results, isUnready }: Component): boolean => isUnready || results.length > 0;

/** An error that is this much rarer than the first one is not behind the same failed requests. */
const minShare = 0.4;

/** Whether one error is frequent enough to be behind another. */
export const isAsFrequent = (error: CurrentError | undefined, other: CurrentError | undefined): boolean =>
  (error?.count ?? 0) >= minShare * (other?.count ?? 0);

/** Lists the errors of a component that are frequent enough to be its failure. */
export const listMainErrors = <C extends Component>({ errors }: C): C['errors'][number][] =>
  errors.filter((error) => isAsFrequent(error, errors[0]));

/** Returns the error that shows a call to have failed through no fault of the request, if there is one. */
export function findFailedCall(component: Component): CurrentError | undefined {
  const calls = listMainErrors(component).filter((error) => hasKind(error, ...outageKinds));
  return calls.find(({ callee }) => callee !== undefined) ?? calls[0];
}

/** Lists the components at the end of the edges of some types. */
export const listNeighbors = ({ edges }: Component, ...types: Edge['type'][]): Component[] => [
  ...new Set(edges.flatMap(({ to, type }) => (types.includes(type) ? to : []))),
];

/** Bounds the work where everything calls everything. */
const maxReachable = 200;

/** Lists some components and all that they lead to along the edges of some types, nearest first. */
export function listReachable(starts: readonly Component[], ...types: Edge['type'][]): Component[] {
  const reached = new Set(starts);
  for (const component of reached)
    for (const { to, type, isToClient } of reached.size <= maxReachable ? component.edges : [])
      if (types.includes(type) && (!isToClient || starts.includes(component))) reached.add(to);
  return [...reached];
}

/** Returns the fields that say where an observation is from. */
export const toOrigin = (resource: Target, { label, ref }: Provenance) => ({
  resource,
  from: label,
  ...(ref && { ref }),
});

/** Describes a log pattern of a resource. */
export function observePattern(
  resource: Target,
  { entry, from, severity, count, firstAt }: LogPattern,
  timing: Pick<ObservationOf<'log'>, 'age' | 'isOngoing' | 'firstAt'>,
): ObservationOf<'log'> {
  const origin = toOrigin(resource, from);
  const times = entry.at && { firstAt: timing.firstAt ?? firstAt, lastAt: entry.at };
  const { age, isOngoing } = timing;
  return { type: 'log', ...origin, example: summarizeEntry(entry), severity, count, ...times, age, isOngoing };
}

/** Defers a computation until its result is first needed. A graph is read only where something fails. */
export function lazy<T extends object | undefined>(compute: () => T): () => T {
  let result: { value: T } | undefined;
  return () => {
    result ??= { value: compute() };
    return result.value;
  };
}
