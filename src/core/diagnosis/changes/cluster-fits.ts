// How well each release in a cluster fits a failure.

import { type FieldDiff, formatFieldName } from '../../../contracts/changes/change.ts';
import type { ReleaseRef } from '../../../contracts/changes/suspect.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { addSeconds, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import { getServiceSelector, listServicePods } from '../../evidence/cluster/network/services.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { Hop } from '../../evidence/graph/dependency-path.ts';
import { dependencyErrorKinds } from '../../evidence/graph/errors.ts';
import { listRepeatedErrors } from '../../evidence/logs/workload-patterns.ts';
import { listOngoingSignals } from '../../evidence/logs/workload-signals.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { asRecord, parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Graph } from '../graph/graph.ts';
import { dateAlerts } from '../graph/onset.ts';
import { findOnset } from '../locate.ts';
import { describeRelease } from './describe-release.ts';
import { type Difference, isOwnFix } from './differences.ts';
import { breaksAddress, usesField, weighLink } from './exposure.ts';
import { describeFailure, type Failure, hasStarted, readUsualLines } from './failures.ts';
import { findMention, hasWord, isNamedInPart, toWords, weighField } from './field-weight.ts';
import { findObjection } from './mechanism.ts';
import { compareReplacedConfigMap, listReleases, type Release } from './releases.ts';
import { findStopReason, toSuspects } from './suspects.ts';
import { canActLate, compareWithOnset, findEndOfRollout, routingKinds, weighTime } from './timing.ts';
import {
  compareFits,
  type Fit,
  findPlace,
  type KnownCause,
  mentionFactor,
  type Place,
  type Signs,
  type Verdict,
} from './weigh.ts';

/** What the alerts about a failure, and earlier looks at them, have shown. */
export interface AlertFacts {
  healthyReleases?: readonly ReleaseRef[];
  alertedAt?: Instant | undefined;
  /** When their signal was last normal. Logs and pods may no longer show that. */
  healthyUntil?: Instant | undefined;
}

/** What is known about a failure besides the state of the objects on its path. */
export interface FailureFacts extends AlertFacts {
  /** Set if the path starts at the alerts' own objects, so that the alerts date its failure. */
  startsAtAlerts?: boolean;
  /** Set if a severe alert shows that users are affected, even if nothing in the cluster does. */
  isSevere?: boolean;
  /** Set if a load balancer reports errors from the start of the path. */
  isEntryFailing?: boolean;
  /** Set if a rule finds fault with a call to a dependency. */
  isAboutDependency?: boolean;
  /** What rules say about it. */
  text: string;
  /** The results that name its cause. One that is only inferred rules no change out. */
  causes?: readonly AnalysisResult[];
  knownCause?: KnownCause;
}

/** How well one change fits a failure at one part of its path. */
interface ChangeFit extends Pick<Fit, 'weight' | 'signs'> {
  difference: Difference;
  /** The fields of an update that fit best. */
  fields: FieldDiff[];
  /** The route, Service or workload through which it has its effect. */
  hop: Hop;
  /** A word of the change that the errors contain. */
  mention: string | undefined;
  weakestFactor: Fit['negligibleFor'];
}

/** The signs of one failure appear within this time of each other. */
const spreadSeconds = 30;
const minWeight = 0.06;
const minFieldWeight = 0.02;

/** Lists the releases that can affect a dependency path, each with the change in it that fits the failure best. */
export function listClusterFits(graph: Graph, path: ReadonlyMap<string, Hop>, facts: FailureFacts): Fit[] {
  const { cluster } = graph;
  const hops = [...path.values()];
  const namespaces = new Set(hops.map(({ target }) => target.namespace));
  const releases = [...namespaces].flatMap((namespace) => listReleases(cluster, namespace));
  if (releases.length === 0) return [];
  const context = createContext(graph, hops, releases, facts);
  const fits = releases.flatMap((release) => {
    const changes = release
      .filter((difference) => !isFix(difference, facts))
      .flatMap((difference) => hops.flatMap((hop) => fitChange(difference, hop, context) ?? []));
    const plausible = changes.filter(({ weight }) => weight >= minWeight);
    const [best] = (plausible.length > 0 ? plausible : changes).toSorted(compareFits);
    return best ? { ...best, release, linked: changes.map(({ difference }) => difference) } : [];
  });
  // A cluster-scoped change is listed for each namespace.
  const distinct = Map.groupBy(fits.sort(compareFits), ({ difference: { target, at, fields } }) =>
    JSON.stringify([toTargetKey(target), at, fields[0]?.path]),
  );
  return [...distinct.values()].flatMap(([first]) => (first ? toFit(first, context) : []));
}

function toFit(fit: ChangeFit & { release: Release; linked: Difference[] }, context: Context): Fit {
  const { cluster } = context;
  const { difference, release, weight, signs } = fit;
  const { target, at } = difference;
  const isStopped = findStopReason(cluster, difference) !== undefined;
  return {
    object: target,
    at,
    release,
    weight,
    signs,
    field: fit.fields[0] && formatFieldName(fit.fields[0].path),
    negligibleFor: weight < minWeight ? fit.weakestFactor : undefined,
    isConfirmed: isConfirmed(fit, context),
    ...(isStopped && { title: `${target.kind} ${target.name} was scaled to zero, with a stated reason` }),
    describe: (verdict: Verdict) => describeRelease(cluster, { ...fit, ...verdict }),
    toSuspects: (verdict: Verdict) => toSuspects(cluster, { ...fit, ...verdict }),
  };
}

/**
 * Whether a change was an attempt to end the failure. Verification judges those, so they are never blamed. A fix that
 * went through Git, or only removed fields, does not name Mendgate as its author.
 */
const isFix = (difference: Difference, { alertedAt }: AlertFacts): boolean =>
  isOwnFix(difference) || (difference.isRevert === true && alertedAt !== undefined && difference.at > alertedAt);

/** Whether a change is to blame whatever cause a rule names. */
function isConfirmed({ hop, difference }: ChangeFit, { cluster, failures }: Context): boolean {
  const failure = failures.get(hop);
  // A rule that finds fault with a Service or route agrees with a change to it.
  if (failure === undefined) return hop.distance === 0;
  // The pods without the change work in the same surroundings, and those with it crash.
  const isCompared = difference.lastAt !== undefined && failure.stages.has('crash');
  return (
    isCompared &&
    !listRepeatedErrors(cluster, failure.view).some(({ pods }) =>
      pods.some((pod) => failure.view.olderPods.includes(pod)),
    )
  );
}

interface Context extends FailureFacts {
  cluster: ClusterState;
  failures: ReadonlyMap<Hop, Failure | undefined>;
  errors: string;
  /** When the alerts show that the failure had begun, even if a fix has changed it since. */
  since: Instant | undefined;
  onset: Instant | undefined;
  /** When the path was last seen at work. */
  workedUntil: Instant | undefined;
  /** When its errors first show. */
  seenAt: Instant | undefined;
  /** The changes of the releases that an earlier look saw at work. */
  served: ReadonlySet<Difference>;
  getPlace(hop: Hop): Place;
  /** Set if errors on the path name a dependency. */
  isAnyNamed: boolean;
}

function createContext(graph: Graph, hops: readonly Hop[], releases: readonly Release[], facts: FailureFacts): Context {
  const { cluster } = graph;
  const failures = new Map(hops.map((hop) => [hop, hop.object && describeFailure(cluster, hop.object)]));
  const shown = [...failures.values()].filter((failure) => failure !== undefined);
  // A failure that began before a fix may have been another one, which hid a later fault.
  const fixedAt =
    releases
      .flat()
      .filter((difference) => isFix(difference, facts))
      .map(({ at }) => at)
      .sort()
      .at(-1) ?? '';
  const findFirst = (times: (Instant | undefined)[]) => times.filter((time) => time && time > fixedAt).sort()[0];
  const since = facts.startsAtAlerts ? facts.alertedAt : undefined;
  const onset = findFirst([since, ...shown.map(({ since }) => since)]);
  const workedUntil = findFirst(shown.map((failure) => failure.workedUntil));
  // An error that appeared well after an alert began is not the start of the failure.
  const isFirstFailure =
    (since ?? cluster.at) > fixedAt && secondsBetween(onset ?? cluster.at, workedUntil ?? cluster.at) <= spreadSeconds;
  const wasServing = ({ target, at }: Difference) =>
    facts.healthyReleases?.some((release) => release.at === at && toTargetKey(release.object) === toTargetKey(target));
  const seenWorking = [workedUntil && isFirstFailure ? findFirst([workedUntil, onset]) : undefined, facts.healthyUntil];
  const alerted = dateAlerts([{ startedAt: facts.alertedAt }], cluster.at);
  const failureOnset = findOnset(
    graph,
    hops.map(({ object, target }) => object ?? target),
    alerted,
  );
  const getComponent = ({ object, target }: Hop) => graph.get(object ?? target, failureOnset);
  return {
    ...facts,
    cluster,
    since,
    failures,
    errors: [facts.text.toLowerCase(), ...shown.map(({ text }) => text)].join('\n'),
    onset,
    workedUntil: seenWorking
      .flatMap((time) => time ?? [])
      .sort()
      .at(-1),
    seenAt: findFirst(shown.map(({ seenAt }) => seenAt)),
    served: new Set(releases.filter((release) => release.some(wasServing)).flat()),
    getPlace: memoizeByObject((hop: Hop) => {
      const shown = showsFailure(hop, { ...facts, cluster });
      return findPlace(getComponent(hop), shown === 'pods' ? 'unready' : shown, hops.map(getComponent));
    }),
    isAnyNamed: hops.some((hop) => getComponent(hop).edges.some(({ basis }) => basis === 'error')),
  };
}

/** Each step away from where a failure shows makes a change slightly less likely. */
const distanceFactor = 0.95;
const alertingServiceWeight = 0.8;

function fitChange(difference: Difference, hop: Hop, context: Context): ChangeFit | undefined {
  const failure = context.failures.get(hop);
  const link = weighLink(context.cluster, difference, hop, failure, context.errors);
  if (link === 0) return undefined;
  const time = weighOnsets(difference, failure, context);
  const [top, ...rest] = weighFields(difference, hop, time.isClose ? context.errors : '', context);
  if (top === undefined) return undefined;
  const fields = [top, ...rest].flatMap(({ field, weight }) => (field && weight >= top.weight / 2 ? field : []));
  // A Service has no log, so an alert on it is all that can show its failure.
  const isAlerting = hop.distance === 0 && hop.target.kind === 'Service' && context.startsAtAlerts;
  const place = Math.max(context.getPlace(hop).weight, isAlerting ? alertingServiceWeight : 0);
  const factors = {
    effect: top.weight < minFieldWeight ? 0 : top.weight,
    time: time.weight,
    place: link * place * distanceFactor ** hop.distance,
  };
  const [weakestFactor] = (['effect', 'time', 'place'] as const).toSorted((a, b) => factors[a] - factors[b]);
  return {
    difference,
    hop,
    fields,
    mention: top.mention,
    signs: collectSigns({ ...top, difference, hop, fields }, context),
    weight: factors.effect * factors.time * factors.place,
    weakestFactor: time.isLate ? 'late' : weakestFactor,
  };
}

function weighOnsets(difference: Difference, failure: Failure | undefined, context: Context) {
  // Pods that cannot start do not depend on what else has failed, or when.
  const onset = (!hasStarted(failure) && failure?.since) || context.onset || context.cluster.at;
  const time = weighTime(difference, failure, onset);
  // The fault that remains after a fix may only have begun to show, or may be as old as the alert.
  const original = context.since && context.since < onset ? weighTime(difference, failure, context.since) : time;
  return original.weight > time.weight ? original : time;
}

/** Open connections survive a change of routing, so it can take this long to show. */
const connectionSeconds = 300;
/** A shorter value, such as `UTC`, occurs in errors by chance. */
const distinctiveLength = 6;

function collectSigns(
  change: Pick<ChangeFit, 'difference' | 'hop' | 'fields' | 'mention'> & {
    isValue: boolean | undefined;
    isDangling: boolean;
  },
  context: Context,
): Signs {
  const { difference, fields, mention = '', isValue = false, isDangling } = change;
  const { cluster, failures, workedUntil } = context;
  const failure = failures.get(change.hop);
  const place = context.getPlace(change.hop);
  const shown = showsFailure(change.hop, context);
  const { distance } = change.hop;
  const isEntry = context.isEntryFailing === true && distance <= 1 && !place.isRelay;
  const isAtFault =
    shown !== 'nothing' || place.isNamed || isEntry || (distance === 0 && context.knownCause !== undefined);
  const hasNamedCause = (context.causes?.length ?? 0) > 0;
  const isRouting = routingKinds.includes(difference.target.kind);
  const compare = (at: Instant | undefined) => failure && compareWithOnset(difference, failure, at);
  const wasHealthyAfter = isRouting
    ? secondsBetween(difference.at, workedUntil ?? difference.at) > connectionSeconds
    : (context.served.has(difference) || compare(workedUntil) === 'served') &&
      !fields.some((field) => failure && canActLate(field, failure));
  const alerted = context.isSevere && context.onset ? [context.onset, addSeconds(context.onset, -spreadSeconds)] : [];
  const onsets = [workedUntil, context.seenAt, ...alerted];
  const signs: Signs = {
    isDangling,
    wasHealthyAfter,
    named: !wasHealthyAfter || (isValue && mention.length >= distinctiveLength) ? mention : undefined,
    objection: findObjection(difference, fields, context.causes ?? []),
    // Slow is not the same as failing: load, neighbors and the network slow a workload down as well.
    isFailing: isAtFault && !place.isCleared && !(failure?.isOnlySlow && !hasNamedCause),
    // A container that crashes has its reason in its log, which would name what it cannot reach.
    isRouting: isRouting && [...failures.values()].every((item) => !item?.stages.has('crash')),
    isAtOnset: !isRouting && onsets.some((at) => compare(at) === 'at-onset'),
    isExplainedElsewhere:
      place.isCleared ||
      (!place.isNamed && (hasNamedCause || (context.isAnyNamed && !isBehindNamed(change.hop, context)))),
  };
  if (failure === undefined || fields.length === 0 || fields.some(({ path }) => path.at(-1) !== 'image')) return signs;
  // Images are released often, and logs print their version whatever is wrong. So new code must itself fail.
  const fails =
    (shown !== 'nothing' && !failure.relaysFailure) ||
    (place.isNamed && logsOwnError(cluster, change.hop, failure)) ||
    isEntry;
  // Addresses and credentials are settings, so it does not explain a refused call unless the old code still works.
  const isAboutCalls = context.isAboutDependency || failsCallsThatWorked(failure, context);
  const isRefused = isAboutCalls && !failure.view.olderPods.some(isReady);
  return {
    ...signs,
    named: undefined,
    isAtOnset: failure.isOnlySlow && signs.isAtOnset === true,
    isFailing: signs.isFailing === true && fails && !isRefused,
  };
}

/** Whether ready pods log failed calls, although the alert's signal was still normal after their rollout. */
function failsCallsThatWorked({ view }: Failure, { cluster, healthyUntil }: Context): boolean {
  const rolledOutAt = findEndOfRollout(view);
  if (rolledOutAt === undefined || healthyUntil === undefined || healthyUntil <= rolledOutAt) return false;
  return listOngoingSignals(cluster, view, dependencyErrorKinds).length > 0;
}

/** Pods that have failed from their start have no earlier log, so their errors do not count as new. */
function logsOwnError(cluster: ClusterState, { dependencies }: Hop, { view }: Failure): boolean {
  const errors = listRepeatedErrors(cluster, view).filter(({ severity }) => severity === 'error');
  const text = errors
    .flatMap(({ entry }) => entry.texts)
    .join('\n')
    .toLowerCase();
  return errors.length > 0 && !dependencies.some(({ target }) => hasWord(text, target.name));
}

/** Only decides which of several plausible fields is shown first. */
const partialMentionFactor = 1.1;

/** Weighs each field of an update, best first. A creation or deletion has one entry without a field. */
function weighFields(difference: Difference, hop: Hop, errors: string, { cluster, failures }: Context) {
  const { type, target } = difference;
  const failure = failures.get(hop);
  if (type !== 'updated') {
    const mention = toWords(target.name).find((word) => hasWord(errors, word));
    const weight = (type === 'deleted' ? 2 : 0.7) * (mention ? mentionFactor.name : 1);
    return [
      { field: undefined, mention, isValue: true, weight, isDangling: type === 'deleted' && failure === undefined },
    ];
  }
  const fieldContext = {
    kind: target.kind,
    stages: failure?.stages ?? new Set(['requests'] as const),
    containers: failure?.containers ?? new Set<string>(),
    selectedLabels: listSelectedLabels(cluster, hop.target.namespace),
  };
  const usual = [hop.target.name, hop.target.namespace, failure && readUsualLines(cluster, failure.view)].join('\n');
  // A pod template has no effect while there are no pods.
  const isStopped = asRecord(difference.object?.spec).replicas === 0;
  return difference.fields
    .filter((field) => usesField(difference, field, failure) && !(isStopped && field.path.includes('template')))
    .map((field) => {
      const data = compareReplacedConfigMap(cluster, difference, field);
      const [mention] = [field, ...data].flatMap((item) => findMention(item, errors, usual) ?? []);
      // The name of a generated ConfigMap matters as much as the data in which it differs.
      const weights = data.map((item) => weighField(item, { ...fieldContext, kind: 'ConfigMap' }));
      const isDangling = failure !== undefined && breaksAddress(cluster, difference, field, failure);
      const factor =
        isDangling || mention?.isValue
          ? mentionFactor.value
          : mention
            ? mentionFactor.name
            : isNamedInPart(field, errors)
              ? partialMentionFactor
              : 1;
      return {
        field,
        mention: mention?.word,
        isValue: mention?.isValue,
        isDangling,
        weight: (data.length > 0 ? Math.max(...weights) : weighField(field, fieldContext)) * factor,
      };
    })
    .sort((a, b) => b.weight - a.weight);
}

/** Whether the errors of a caller name a hop, or one on the way to it. */
const isBehindNamed = (hop: Hop, context: Context): boolean =>
  context.getPlace(hop).isNamed ||
  hop.callers.some((caller) => caller.distance < hop.distance && isBehindNamed(caller, context));

/** Says how a hop fails. A missing object, a Service without pods and a workload without replicas fail like pods do. */
export function showsFailure(
  hop: Hop,
  { cluster, knownCause }: Pick<Context, 'cluster' | 'knownCause'>,
): Failure['shows'] {
  const { object, target } = hop;
  if (object === undefined) return cluster.get({ ...target, kind: 'Service' }).is === 'absent' ? 'pods' : 'nothing';
  if (object.kind !== 'Service') {
    // No replicas can be deliberate, unless a rule objects or a Service on the path depends on them.
    const isNeeded =
      (hop.distance === 0 && knownCause !== undefined) || hop.callers.some((caller) => hasNoPods(cluster, caller));
    const isStopped = asRecord(object.spec).replicas === 0 && isNeeded;
    const failure = describeFailure(cluster, object);
    // Further along the path, errors of unknown age are too often noise.
    if (failure?.shows === 'nothing' && failure.failsRequests && isFirstWorkload(hop)) return 'errors';
    return failure?.shows ?? (isStopped ? 'pods' : 'nothing');
  }
  return hop.dependencies.length === 0 && hasNoPods(cluster, hop) ? 'pods' : 'nothing';
}

/** Whether only routes and Services lie between the start of the path and a hop. */
const isFirstWorkload = ({ distance, callers }: Hop): boolean =>
  distance === 0 ||
  callers.some(
    (caller) => caller.distance < distance && routingKinds.includes(caller.target.kind) && isFirstWorkload(caller),
  );

const hasNoPods = (cluster: ClusterState, { object }: Hop): boolean =>
  parseServices(object?.kind === 'Service' ? [object] : []).valid.some((service) => {
    const selected = listServicePods(cluster, service);
    const isExternal = service.spec.type === 'ExternalName';
    return (
      !isExternal && getServiceSelector(service).length > 0 && selected.is === 'found' && !selected.pods.some(isReady)
    );
  });
