// How well each release of some components fits a failure.

import type { ReleaseRef } from '../../../contracts/changes/suspect.ts';
import { isSameTarget, toTargetKey } from '../../evidence/format.ts';
import type { ReleasedChange } from '../changes/release.ts';
import type { Component } from '../graph/component.ts';
import { isWorkload } from '../graph/workload.ts';
import { type Candidate, isMeasuredWorse } from './candidate.ts';
import { type Examination, findKnownCause } from './examination.ts';
import { findPlace } from './path.ts';
import { type FieldFit, fitField, setsFaultyValue } from './signs.ts';
import { buildTimeline, isFixAttempt, weighAgainst, weighTime } from './timeline.ts';
import { compareFits, type Fit, judge } from './weigh.ts';

/** How well one change fits a failure at one component. */
interface ChangeFit extends Omit<Fit, 'suspected' | 'linked'> {
  fieldFits: readonly FieldFit[];
}

/** A change that weighs less is not worth showing. */
const minWeight = 0.06;
/** A field that weighs less has no effect. */
const minFieldWeight = 0.02;
/** A named field that weighs less cannot act at the stage at which the component fails. */
const minNamedWeight = 0.15;
/** Each step away from where a failure shows makes a change slightly less likely. */
const distanceFactor = 0.95;
/** Of two changes that fit equally well, the one that a plan can undo comes first. */
const manualFactor = 0.99;
/** The least weight of a component whose failure only an alert or a rule shows. */
const reportedWeight = 0.8;

/** Lists the releases that can affect a failure, each with the change in it that fits best. */
export function fitReleases(examination: Examination): Fit[] {
  const { path, neighbors = [], hypotheses, text = '' } = examination;
  const timeline = buildTimeline(examination);
  const errorText = [text.toLowerCase(), ...[...path.keys()].map(({ condition }) => condition.errorText)].join('\n');
  const changed = [...new Set([...path.keys(), ...neighbors])].filter(({ releases }) => releases.length > 0);
  const served = listServedReleases(changed, examination);
  const changeFits = changed.flatMap((component) => {
    const place = findPlace(path, component, findKnownCause(hypotheses) !== undefined);
    return component.releases
      .filter((change) => !isFixAttempt(change, examination))
      .flatMap((change) => {
        const wasHealthy =
          served.has(change.release) ||
          hasRecoveredWith(change, component, examination) ||
          change.compareWithOnset(timeline.workedUntil) === 'served';
        const isAtOnset = timeline.possibleStarts.some((at) => change.compareWithOnset(at) === 'at-onset');
        return fitInTime({ examination, timeline, errorText, component, place, change, wasHealthy, isAtOnset }) ?? [];
      });
  });
  const fits = [...Map.groupBy(changeFits, ({ change }) => change.release).values()].flatMap(joinRelease);
  // A change to a cluster-scoped object is a release of each namespace.
  const distinct = Map.groupBy(fits.sort(compareFits), ({ change, fields }) =>
    JSON.stringify([toTargetKey(change.object), change.at, fields[0]?.path]),
  );
  return [...distinct.values()].flatMap(([first]) => first ?? []);
}

/** Lists the releases that an earlier diagnosis saw at work. */
function listServedReleases(components: readonly Component[], { earlier }: Examination) {
  const served = components
    .flatMap(({ releases }) => releases)
    .filter((change) => isListed(change, earlier?.healthyReleases ?? []));
  return new Set(served.map(({ release }) => release));
}

/**
 * Whether a component already ran with a change when its recovery was verified, which its log may no longer show. That
 * does not clear a change that was blamed before, because a restart can hide its effect for a while.
 */
function hasRecoveredWith(change: ReleasedChange, { resource }: Component, { earlier }: Examination): boolean {
  const recovery = earlier?.recovery;
  if (change.loadedAt === undefined || recovery === undefined || isListed(change, recovery.blamed)) return false;
  return change.loadedAt <= recovery.since && recovery.workloads.some((workload) => isSameTarget(workload, resource));
}

const isListed = ({ object, at }: ReleasedChange, releases: readonly ReleaseRef[]): boolean =>
  releases.some((release) => release.at === at && isSameTarget(release.object, object));

/** The change that fits best stands for its release. */
function joinRelease(changes: readonly ChangeFit[]): Fit[] {
  const plausible = changes.filter(({ negligibleFor }) => negligibleFor === undefined);
  const [best] = (plausible.length > 0 ? plausible : changes).toSorted(compareFits);
  const suspected = changes
    .flatMap(({ fieldFits }) => fieldFits)
    .flatMap(({ diff, signs }) => {
      const { reason } = judge(signs);
      return diff && reason ? [[diff, reason === 'failing' && signs.fitsAnyField ? 'onset' : reason] as const] : [];
    });
  return best ? [{ ...best, suspected: new Map(suspected), linked: changes.map(({ change }) => change.object) }] : [];
}

/** An alert can begin with a passing fault. So a change after it still counts if the errors name it, and are not older than it. */
function fitInTime(candidate: Omit<Candidate, 'field' | 'time'>): ChangeFit | undefined {
  const { change, component, timeline, examination } = candidate;
  const fit = fitChange({ ...candidate, time: weighTime(change, component, timeline, examination.at) });
  if (change.findLoading(timeline.onset ?? examination.at) !== undefined) return fit;
  // If only the new instances fail, older errors elsewhere on the path do not date their failure.
  const { hasWorkingPredecessor, failingSince } = component.condition;
  const firstSignAt = (hasWorkingPredecessor ? failingSince : undefined) ?? timeline.firstSignAt ?? examination.at;
  const later = fitChange({ ...candidate, time: weighAgainst(change, firstSignAt) });
  return later?.signs.named && !fit?.signs.named ? later : fit;
}

function fitChange(candidate: Omit<Candidate, 'field'>): ChangeFit | undefined {
  const { examination, change } = candidate;
  const fieldFits = change.fields.map((field) => fitField({ ...candidate, field }));
  const leading = selectLeadingFields(fieldFits);
  const [best] = leading;
  const isMeasured = best?.signs.isMeasuredWorse === true;
  if (best === undefined || (examination.isRollingOut && !best.isEffectSeen && !isMeasured)) return undefined;
  return {
    change,
    fieldFits,
    fields: leading.flatMap(({ diff }) => diff ?? []),
    signs: best.signs,
    ...weighChange(candidate, getTopWeight(fieldFits), best),
    canProduce: (cause) =>
      (best.isEffectSeen || isSameTarget(cause.object, change.object)) &&
      change.fields.some((field) => field.canProduce(cause) !== false),
    isConfirmed: changesReportedObject(candidate) || best.isEffectSeen || isMeasured || change.predecessors === 'work',
    setsFaultyValue: setsFaultyValue(candidate),
  };
}

const getTopWeight = (fieldFits: readonly FieldFit[]): number => Math.max(...fieldFits.map(({ weight }) => weight));

const isSingledOut = ({ signs, isEffectSeen }: FieldFit): boolean =>
  isEffectSeen || signs.isDangling === true || signs.named !== undefined;

/**
 * Selects the fields that stand for a change, the best first. Those are the heaviest, unless the evidence singles out
 * only others, which may be of a kind that is rarely at fault.
 */
function selectLeadingFields(fieldFits: readonly FieldFit[]): FieldFit[] {
  const topWeight = getTopWeight(fieldFits);
  const heaviest = fieldFits.filter(({ weight }) => weight >= topWeight / 2);
  const singledOut = fieldFits.filter((fit) => isSingledOut(fit) && fit.weight >= minNamedWeight);
  const leading = singledOut.length === 0 || heaviest.some(isSingledOut) ? heaviest : singledOut;
  return leading.sort(compareFits);
}

/** Multiplies the weights of a change's effect, time and place. If the result is negligible, the smallest says why. */
function weighChange(
  candidate: Omit<Candidate, 'field'>,
  fieldWeight: number,
  { isEffectSeen, signs }: FieldFit,
): Pick<Fit, 'weight' | 'negligibleFor'> {
  const { change, time } = candidate;
  const isLate = time.delaySeconds === undefined;
  const factors = {
    effect: fieldWeight < minFieldWeight ? 0 : fieldWeight,
    // An effect that is observed does not depend on how long it took to show.
    time: isEffectSeen && !isLate ? 1 : time.weight,
    place: change.exposure * weighPlace(candidate),
  };
  // A comparison with the time before the release has shown that it has an effect, and when.
  if (signs.isMeasuredWorse && factors.effect > 0)
    Object.assign(factors, { effect: Math.max(1, fieldWeight), time: 1 });
  const weight = factors.effect * factors.time * factors.place * (change.needsManualUndo ? manualFactor : 1);
  if (weight >= minWeight) return { weight, negligibleFor: undefined };
  const [smallest] = (['effect', 'time', 'place'] as const).toSorted((a, b) => factors[a] - factors[b]);
  return { weight, negligibleFor: isLate ? 'late' : smallest };
}

/** A rule that finds fault with an object that has no instances, such as a Service, agrees with a change to it. */
const changesReportedObject = ({ examination, component, change }: Omit<Candidate, 'field'>): boolean =>
  examination.path.get(component) === 0 && change.isTraceable && !isWorkload(component);

function weighPlace(candidate: Omit<Candidate, 'field'>): number {
  const { examination, component, place } = candidate;
  const { path, source, startsAtAlerts } = examination;
  const distance = path.get(component) ?? 1;
  // A Service has no log, so an alert on it is all that can show its failure.
  const isAlerting =
    component === source || (startsAtAlerts && distance === 0 && component.resource.kind === 'Service');
  // A server can stay ready while only its clients log the fault that a rule has traced to it.
  const isReported = isAlerting || setsFaultyValue(candidate) || isMeasuredWorse(candidate);
  return Math.max(place.weight, isReported ? reportedWeight : 0) * distanceFactor ** distance;
}
