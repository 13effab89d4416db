// How well each change to an AWS resource fits a failure.

import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import type { Change, FieldDiff } from '../../../../contracts/changes/change.ts';
import { formatFieldName } from '../../../../contracts/changes/change.ts';
import { labelField, labelFields } from '../../../../contracts/changes/field-label.ts';
import { toBlamedField } from '../../../../contracts/changes/revert.ts';
import { nameResource } from '../../../../contracts/common/resource.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Observation } from '../../../../contracts/diagnosis/observation.ts';
import { sum } from '../../../evidence/aws/metrics.ts';
import { findRecent, isViewOf } from '../../../evidence/aws/view.ts';
import { isSameTarget } from '../../../evidence/format.ts';
import { dropUrlPaths } from '../../../evidence/logs/matcher.ts';
import type { Onset } from '../../../evidence/logs/rates.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { toAwsResource } from '../../aws/links.ts';
import { taskFailure } from '../../causes/aws/ecs.ts';
import { hasFixes } from '../../causes/derive.ts';
import { type AwsComponent, isAwsComponent, listSymptoms } from '../../graph/aws.ts';
import { isCertainlyFailing, listMainErrors } from '../../graph/component.ts';
import { outageKinds } from '../../graph/error-kinds.ts';
import type { Graph } from '../../graph/graph.ts';
import { hasOwnCause } from '../../graph/source.ts';
import type { Hypothesis } from '../../hypothesis.ts';
import { type Location, listMembers } from '../../locate.ts';
import { quoteObservation, rankObservations } from '../../observations.ts';
import type { Examination } from '../examination.ts';
import { findMention, hasWord } from '../field-weight.ts';
import { compareFits, type Fit, findPlace, hasReason, mentionFactor } from '../weigh.ts';
import {
  getRelease,
  getSetting,
  isLowered,
  isServedByAlias,
  isVersioned,
  listStandingChanges,
  type StandingChange,
} from './changes.ts';
import { type Failure, type FitContext, findFailedCall, listCallersOnPath } from './failure.ts';
import { findObjection, isTight } from './objections.ts';

/** How well one field of a change fits a failure. */
interface FieldFit extends Pick<Fit, 'weight' | 'signs'> {
  /** Absent if the fields of the change are not known. */
  field: FieldDiff | undefined;
}

/** The weights of fields, where 1 is an edit of a setting that requests depend on. */
const weights = { reachedLimit: 3, unknown: 0.9, looseLimit: 0.15, unlikely: 0.05, newVariable: 0.06 };
/** Decides between changes that fit equally well. */
const manualFactor = 0.99;
/** A change after the onset can be a second fault, but is less likely than one that only a human can undo. */
const lateFactor = 0.98;
/** With an onset that is less certain than this, a change may only have happened to come before it. */
const certainSeconds = 600;
/** Clocks differ, and a client may have failed on a change before its time was recorded. */
const clockSeconds = 30;
const defaultRolloutSeconds = 60;
/** A change has worked if it served this many requests, in complete minutes before the failure. */
const minServed = 5;

/** The errors that a change to access or to the network causes, by its setting or by the kind that was changed. */
const effects: readonly [subject: RegExp, kinds: readonly LogSignalKind[]][] = [
  [/role|policy|kms|AWS::IAM::/i, ['access-denied', 'authentication-failed']],
  [/subnet|securityGroup/i, ['timed-out', 'connection-refused', 'lookup-failed']],
];

/** Examines the changes on and next to the path of the failure behind an alarm that tells the most. */
export function examineAlarms(graph: Graph, { failures }: Location, hypotheses: readonly Hypothesis[]): Examination[] {
  const alerting = failures.filter(({ reason }) => reason === 'alert');
  const located =
    alerting.find(({ source }) => hasOwnCause(source) || source.errors.length > 0) ??
    alerting.find(({ edges }) => edges.length > 0) ??
    alerting[0];
  if (located === undefined || !isAwsComponent(located.source)) return [];
  const { source, onset } = located;
  const path = listMembers(located).filter(isAwsComponent);
  const components = graph.awsResources.map((resource) => graph.get(resource, onset)).filter(isAwsComponent);
  const failure = { components, path, onset, hasCause: hasOwnCause(source) };
  const parts = components
    .filter((item) => path.some((other) => other === item || areNeighbors(item, other)))
    .flatMap((component) =>
      listStandingChanges(component.view)
        .filter(({ at, notBefore = at }) => secondsBetween(findLastOnset(component, onset), notBefore) <= clockSeconds)
        .sort((a, b) => secondsBetween(a.at, b.at))
        .map((change) =>
          toFit({ ...failure, component, change, wasHealthyAfter: wasHealthyAfter(failure, component, change) }),
        ),
    );
  const fits = [...Map.groupBy(parts, ({ release }) => getRelease(release)).values()].flatMap(joinRelease);
  const about = hypotheses.filter(({ analysis }) =>
    path.some(({ resource }) => isSameTarget(resource, analysis.object)),
  );
  // Without a finding, a change that is only context is shown among the observations.
  if (about.length === 0 && !fits.some(({ signs }) => hasReason(signs))) return [];
  const shown = path
    .toReversed()
    .flatMap(({ observations }) => rankObservations(observations.filter(showsFailure)).slice(0, 2));
  const examination: Examination = {
    fits,
    knownCause: undefined,
    hypotheses: about,
    evidence: shown.slice(0, maxEvidence).map(quoteObservation),
    failing: path.filter((item) => item === source || listSymptoms(item).length > 0).map(({ resource }) => resource),
    affected: path.map(({ resource }) => resource),
    // Restoring the setting is the better fix for a limit that a rule finds too low.
    isReplacedBy: ({ analysis }, best) =>
      !hasFixes(analysis) || fits.some((fit) => fit.release === best.release && fit.canBeUndone),
  };
  return [examination];
}

const maxEvidence = 4;

const showsFailure = (item: Observation): boolean =>
  item.type === 'log' ? item.age !== 'usual' : item.type === 'signal';

/** A second fault can begin after the first, so a change may precede any symptom of its resource. */
const findLastOnset = (component: AwsComponent, { latest }: Onset): Instant =>
  listSymptoms(component).reduce((last, { since }) => (since >= last ? addSeconds(since, 60) : last), latest);

const areNeighbors = (a: AwsComponent, b: AwsComponent): boolean => a.callees.includes(b) || b.callees.includes(a);

/** The fit of a change to one resource. `risky` has the fields to undo if another part of its release is blamed. */
type PartFit = Fit & { release: StandingChange; canBeUndone: boolean; risky: FieldDiff[] };

/** The part of a release that fits best stands for it, and undoing the release undoes the others too. */
function joinRelease(parts: PartFit[]): PartFit[] {
  const [best, ...rest] = parts.toSorted(compareFits);
  const others = rest.filter(({ risky }) => risky.length > 0).map(({ object, risky }) => ({ object, fields: risky }));
  if (best === undefined || others.length === 0) return best ? [best] : [];
  const also = others.map(({ object, fields }) => `${labelFields(fields)} of ${nameResource(object)}`).join(' and ');
  return [
    {
      ...best,
      describe: (verdict) => ({ ...best.describe(verdict), notes: [`the same update changed ${also}`] }),
      toSuspects: (verdict) => best.toSuspects(verdict).map((suspect) => ({ ...suspect, others })),
    },
  ];
}

function toFit(context: FitContext): PartFit {
  const { component, change, path, wasHealthyAfter } = context;
  const { view } = component;
  const { at, by, stack, revision, diff = [], published = [], details = [] } = change;
  const fits = [...published, ...diff].map((field) => fitField(context, field)).sort(compareFits);
  const [best = fitTiming(context, undefined, weights.unknown)] = fits;
  // Undoing a likely change leaves its raised limits and new variables alone.
  const isSpared = ({ field, signs, weight }: FieldFit) =>
    field &&
    !getSetting(view, field).detailOf &&
    weighField(context, field) < 1 &&
    (!hasReason(signs) || weight <= weights.newVariable);
  const listFields = (kept: FieldFit[]) => kept.flatMap(({ field }) => (field && diff.includes(field) ? field : []));
  const withDetails = (kept: FieldDiff[]) => (kept.length > 0 ? [...kept, ...details] : []);
  const undoesBest = (fit: FieldFit) =>
    fit === best || (fit.field?.path[0] === 'aliases' && published.some((edit) => edit === best.field));
  const fields = listFields(fits.filter((fit) => undoesBest(fit) || !hasReason(best.signs) || !isSpared(fit)));
  const writable = fields.filter((field) => getSetting(view, field).restoredBy);
  // A masked earlier value rules a plan out.
  const canBeUndone = writable.length > 0 && !writable.some(({ before = null }) => hasPlaceholder(before));
  const object = toAwsResource(view.evidence, change.object ?? view.ref);
  // Time alone does not say which of several settings is at fault.
  const count = best.signs.named || best.signs.isFailing ? 1 : Math.max(fields.length, published.length);
  const setting = count > 1 ? `${count} settings` : best.field && formatFieldName(best.field.path);
  const named = fits.flatMap(({ field, signs }) => (field && signs.named ? field : []));
  const isLate = (change.notBefore ?? at) > context.onset.latest;
  const place = findPlace(
    component,
    component === path.at(-1) || best.signs.named ? 'unready' : isCertainlyFailing(component) ? 'errors' : 'nothing',
    path,
  );
  return {
    object,
    at,
    release: change,
    field: setting,
    weight: best.weight * place.weight * (canBeUndone ? 1 : manualFactor) * (isLate ? lateFactor : 1),
    signs: best.signs,
    canBeUndone,
    risky: withDetails(listFields(fits.filter((fit) => !isSpared(fit)))),
    ...(count <= 1 &&
      best.field && {
        title: `A change to ${labelField(best.field.path)} of ${nameResource(object)} probably caused the failure`,
      }),
    describe: () => ({
      change: toShownChange(change, object, best.field, count > 1 ? [...published, ...fields] : fields),
      notes: [],
    }),
    toSuspects: ({ confidence, reason }) => [
      {
        object,
        ...(fields.length > 0 && { fields: withDetails(fields) }),
        confidence,
        ...(reason && { reason }),
        ...(named.length > 0 && { blamedFields: named.map(toBlamedField) }),
        at,
        ...(by && { by }),
        ...(stack && { stack, revision }),
        ...(wasHealthyAfter && { wasHealthyAfter: true }),
      },
    ],
  };
}

/** The field that fits best comes first. If it was published, the move of the alias is among the others. */
function toShownChange(
  { at, notBefore, by, revision, message }: StandingChange,
  object: Change['object'],
  best: FieldDiff | undefined,
  fields: readonly FieldDiff[],
): Change {
  const diff = best ? [best, ...fields.filter(({ path }) => !isJsonEqual(path, best.path))] : [];
  return { object, at, notBefore, by, revision, message, diff };
}

function fitField(context: FitContext, field: FieldDiff): FieldFit {
  const weight = weighField(context, field);
  if (isLimitReached(context, field))
    return { field, weight: weights.reachedLimit, signs: { isFailing: true, wasHealthyAfter: false } };
  const mention = weight > weights.unlikely && !context.wasHealthyAfter ? findInErrors(context, field) : undefined;
  if (mention === undefined) return fitTiming(context, field, weight);
  return {
    field,
    weight: mentionFactor[mention.isValue ? 'value' : 'name'],
    signs: { named: mention.word, wasHealthyAfter: false },
  };
}

/** Returns the changed value or the name of its setting, if new errors or the reasons of stopped tasks contain it. */
function findInErrors(context: FitContext, field: FieldDiff) {
  // The events of a service name its task definition anyway.
  if (field.path[0] === 'taskDefinition') return undefined;
  const callers = listCallersOnPath(context);
  const address = callers
    .flatMap((item) => findFailedCall(item)?.callee?.address.text ?? [])
    .find((text) => hasWord(String(field.after), text) && !hasWord(String(field.before), text));
  if (address !== undefined) return { word: address, isValue: true };
  const errors = callers.flatMap((item) => [
    // A server that is at fault fails any request, so what was requested says nothing.
    ...item.errors.map(({ entry: { line: message }, matches }) =>
      matches.some(({ kind }) => outageKinds.includes(kind)) ? dropUrlPaths(message) : message,
    ),
    ...findRecent(item.view, 'events', taskFailure).map(({ message }) => message),
  ]);
  const usual = callers.flatMap(({ view }) => [view.ref.name, ...(view.usualLogs ?? []).map(({ message }) => message)]);
  const mention = findMention(field, errors.join('\n').toLowerCase(), usual.join('\n').toLowerCase());
  // Any error of a call can say "timeout".
  return getSetting(context.component.view, field).limits && !mention?.isValue ? undefined : mention;
}

/** Returns a weight from 0 to 1. An edit of a setting that the requests depend on has 1. */
function weighField(context: FitContext, field: FieldDiff): number {
  const { change } = context;
  const { view } = context.component;
  const { path, before, after } = field;
  const { limits } = getSetting(view, field);
  if (isVersioned(view, field) && isServedByAlias(view) && !change.published?.includes(field)) return weights.unlikely;
  // If it is known how two versions differ, the move of an alias is as risky as the edits that it published.
  if (path[0] === 'aliases' && change.details?.length && change.published?.length)
    return Math.max(...change.published.map((edit) => weighField(context, edit)));
  if (limits && typeof (before ?? after) !== 'object')
    return isTight(context, field) ? 1 : isLowered(field) ? weights.looseLimit : weights.unlikely;
  // Most new variables belong to a feature that nothing uses yet.
  return before === undefined && path.at(-2) === 'env' ? weights.newVariable : 1;
}

/**
 * Whether a signal shows a lowered limit to be reached. Load can reach it long after the change. Errors and
 * latency have too many other causes, and so does a backlog if its consumer fails.
 */
function isLimitReached(context: FitContext, field: FieldDiff): boolean {
  const { components, component, path, wasHealthyAfter } = context;
  const { limits = [] } = getSetting(component.view, field);
  if (!isLowered(field)) return false;
  const isStopped = Number(field.after) === 0 && !hasFailedSince(context);
  // Requests that wait for a failing server reach any limit, and a higher one would send that server more.
  if (wasHealthyAfter && !isStopped && findFailedCall(component)) return false;
  const own = component.signals.filter(({ role }) => role === 'throttles' || (role === 'capacity' && isStopped));
  const isFailing = component.errors.length > 0 || listSymptoms(component).some(({ role }) => role === 'errors');
  const waiting = components
    .filter(({ callees }) => callees.includes(component) && (isStopped || (!isFailing && !wasHealthyAfter)))
    .flatMap(({ signals }) => signals.filter(({ role }) => role === 'backlog'));
  // A table is throttled on reads and on writes apart.
  const direction = /read|write/i.exec(String(field.path.at(-1)))?.[0].toLowerCase() ?? '';
  const signal = [...own, ...waiting].find(
    ({ name, role, isWorse }) => isWorse && role && limits.includes(role) && name.toLowerCase().includes(direction),
  );
  return signal !== undefined || (isStopped && path.includes(component) && limits.length > 0);
}

/** Whether a resource has logged new errors since a change took effect, and so still runs. */
const hasFailedSince = ({ component, change }: FitContext): boolean =>
  component.errors.some(({ entry: { at = '' } }) => at > getEffectiveTime(component, change));

/** Returns the time by which a change has reached all requests. */
const getEffectiveTime = ({ view }: AwsComponent, { at }: StandingChange): Instant =>
  addSeconds(at, findResourceType(view.ref.kind)?.rolloutSeconds ?? defaultRolloutSeconds);

function fitTiming(context: FitContext, field: FieldDiff | undefined, weight: number): FieldFit {
  const { component, change, path, onset } = context;
  const subject = field ? String(field.path[0]) : (change.object?.kind ?? '');
  const [, kinds] = effects.find(([pattern]) => pattern.test(subject)) ?? [];
  const source = path.at(-1) ?? component;
  const errors = listCallersOnPath(context).flatMap(listMainErrors);
  const hasEffect = errors.some(({ matches }) => matches.some(({ kind }) => kinds?.includes(kind)));
  // Sessions and connections outlast such a change.
  if (hasEffect && secondsBetween(change.at, onset.earliest) < 3600)
    return { field, weight: mentionFactor.name, signs: { isFailing: true, wasHealthyAfter: false } };
  const isDated = secondsBetween(onset.earliest, onset.latest) <= certainSeconds || isRollingOut(component);
  const hasOtherErrors = kinds !== undefined && errors.length > 0;
  const objection = findObjection({ ...context, field, source, isDated, hasOtherErrors });
  const isAtOnset = isDated && weight > weights.newVariable;
  return { field, weight, signs: { objection, isAtOnset, wasHealthyAfter: context.wasHealthyAfter } };
}

/** The earlier tasks of a service go on serving while those of a deployment fail. */
const isRollingOut = ({ view }: AwsComponent): boolean =>
  isViewOf(view, 'service') && view.state.deployments.length > 1;

/** Whether requests succeeded between a change and the failure. Without a count of requests, the time decides. */
function wasHealthyAfter({ components, onset }: Failure, component: AwsComponent, change: StandingChange): boolean {
  const from = getEffectiveTime(component, change);
  if (isRollingOut(component) || from >= onset.earliest) return false;
  const listTraffic = ({ view }: AwsComponent) =>
    Object.entries(findResourceType(view.ref.kind)?.signals ?? {}).flatMap(([name, { role }]) =>
      role === 'traffic' ? (view.metrics[name] ?? []) : [],
    );
  const callers = components.filter(({ callees }) => callees.includes(component));
  const traffic = [component, ...callers].map(listTraffic).find((points) => points.length > 0);
  return (
    traffic === undefined || sum(traffic.filter((point) => point.at >= from && point.at < onset.earliest)) >= minServed
  );
}
