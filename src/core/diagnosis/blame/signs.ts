// What speaks for and against one changed field as the cause of a failure.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { nameResource } from '../../../views/common/resource.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { dependencyErrorKinds } from '../../evidence/graph/errors.ts';
import { hasKind } from '../../evidence/logs/error-kinds.ts';
import { findMention, hasGrown, hasWord, isNamedInPart, type Mention, toWords } from '../changes/field-weight.ts';
import { countsOwnErrors } from '../graph/aws.ts';
import { type Component, findFailedCall, isReported, listMainErrors } from '../graph/component.ts';
import { findSource } from '../graph/source.ts';
import { isWorkload } from '../graph/workload.ts';
import { isSymptomOnly } from '../hypothesis.ts';
import { findAlternative } from './alternatives.ts';
import { type Candidate, isMeasuredWorse, listNamedCauses, listSelfAndCallers } from './candidate.ts';
import { findKnownCause } from './examination.ts';
import { listNext, namesDependency } from './path.ts';
import type { Fit, Signs } from './weigh.ts';

/** How well one field fits a failure. */
export interface FieldFit extends Pick<Fit, 'weight' | 'signs'> {
  diff: FieldDiff | undefined;
  /** Set if the particular effect of the field is observed. */
  isEffectSeen: boolean;
}

/** How much more a field weighs if the errors contain its value, its name, or only a word of its name. */
const mentionFactors = { value: 6, name: 3, part: 1.1 };
/** The weight of a field whose particular effect is observed. */
const seenEffectWeight = 3;
/** A field that weighs no more than this, such as a new variable, is not blamed for its time alone. */
const maxIdleWeight = 0.06;
/** Errors name the values in use, whatever is wrong. So a mention counts only if the failure followed soon. */
const mentionSeconds = 1800;
/** A shorter value, such as `UTC`, occurs in errors by chance. */
const distinctiveLength = 6;
/** Sessions and connections outlast a change to access or to the network for up to this long. */
const sessionSeconds = 3600;

/** Weighs a field, and collects the signs by which it is judged. */
export function fitField(candidate: Candidate): FieldFit {
  const { field } = candidate;
  const { diff } = field;
  const mention = findInErrors(candidate);
  if (isLimitReached(candidate) || (mention === undefined && hasItsErrors(candidate)))
    return { diff, weight: seenEffectWeight, isEffectSeen: true, signs: { isFailing: true, wasHealthyAfter: false } };

  const collected = collectSigns(candidate, mention);
  const signs = isNewImage(candidate) ? limitToOwnFailure(candidate, collected) : collected;
  // A verdict is on the release as a whole, and singles out none of its fields.
  const measured = { isMeasuredWorse: true, fitsAnyField: signs.fitsAnyField === true || !signs.isFailing };
  return {
    diff,
    weight: getFieldWeight(candidate) * getMentionFactor(candidate, mention),
    isEffectSeen: false,
    signs: isMeasuredWorse(candidate) && field.weight > 0 ? { ...signs, ...measured } : signs,
  };
}

/**
 * Whether the verdict on a release speaks for a field. It rests on a minute or two of ordinary requests, so it says nothing
 * against a latent fault that the errors or a rule point to.
 */
const wasJudgedHealthy = (candidate: Candidate, mention: Mention | undefined): boolean =>
  candidate.change.verdict === 'healthy' &&
  mention === undefined &&
  !producesCause(candidate) &&
  !holdsFault(candidate);

/** A component that shows no failure does not show at which stage a field has its effect, but a rule can. */
const getFieldWeight = (candidate: Candidate): number =>
  candidate.place.shown === 'nothing' && holdsFault(candidate) ? 1 : candidate.field.weight;

function collectSigns(candidate: Candidate, mention: Mention | undefined): Signs {
  const { field, wasHealthy, isAtOnset } = candidate;
  const wasHealthyAfter = (wasHealthy || wasJudgedHealthy(candidate, mention)) && !field.canActLate;
  // A change that has worked is suspected again only for a mention that cannot be chance.
  const isDistinctive = mention?.isValue && mention.word.length >= distinctiveLength;
  return {
    isDangling: field.isDangling === true,
    wasHealthyAfter,
    named: !wasHealthyAfter || isDistinctive ? mention?.word : undefined,
    objection: findObjection(candidate),
    ...linkToFailure(candidate),
    isExplainedElsewhere: isExplainedElsewhere(candidate),
    isAtOnset: isAtOnset && field.weight > maxIdleWeight,
  };
}

/**
 * Says how a change can have brought a failure about. If the platform shows which instances run with it, their failure
 * is enough. Otherwise, it takes a particular effect of the change, and no better explanation.
 */
function linkToFailure(candidate: Candidate): Pick<Signs, 'isFailing' | 'fitsAnyField' | 'isRouting' | 'alternative'> {
  const { change, field, isAtOnset } = candidate;
  if (change.isTraceable)
    return { isFailing: isAtFault(candidate), isRouting: change.isRouting === true && !hasCrash(candidate) };
  const alternative = findAlternative(candidate);
  if (alternative !== undefined) return { alternative };
  if (producesCause(candidate) || (isAtOnset && change.predecessors === 'work')) return { isFailing: true };
  if (!isAtOnset) return {};
  const isFailing = field.limit === 'tight' || failsWithChange(candidate);
  return { isFailing, fitsAnyField: isFailing, isRouting: field.controlsDelivery === true && getsLessWork(candidate) };
}

const getsLessWork = ({ component, examination: { source } }: Candidate): boolean =>
  source?.condition.isIdle === true || component.condition.demand === 'lost';

/** Whether the changed resource itself shows a new fault, and its platform counts failures. Logs alone show none. */
const failsWithChange = ({ component, field, examination: { path } }: Candidate): boolean =>
  field.weight > maxIdleWeight &&
  (countsOwnErrors(component) ||
    ((isReported(component) || component.errors.some(({ severity }) => severity === 'error')) &&
      path.keys().some(({ health }) => health !== 'healthy')));

const isNewImage = ({ change, field }: Candidate): boolean => change.isTraceable && field.diff?.path.at(-1) === 'image';

const isLimitReached = ({ field: { limit }, examination, component }: Candidate): boolean =>
  limit === 'reached' || (limit === 'zero' && examination.path.has(component));

/** Whether the only errors that a field can cause are logged. */
function hasItsErrors(candidate: Candidate): boolean {
  const { errorKinds } = candidate.field;
  if (errorKinds === undefined || !isWithin(candidate, sessionSeconds)) return false;
  return listSelfAndCallers(candidate)
    .flatMap(listMainErrors)
    .some((error) => hasKind(error, ...errorKinds));
}

const isWithin = ({ time: { delaySeconds = Infinity } }: Candidate, seconds: number): boolean =>
  delaySeconds <= seconds;

/** Returns the changed value or the name of its setting, if the errors contain it. */
function findInErrors(candidate: Candidate): Mention | undefined {
  const { field, change, component, errorText } = candidate;
  if (!isWithin(candidate, mentionSeconds)) return undefined;
  if (field.diff === undefined) {
    const word = toWords(change.object.name).find((item) => hasWord(errorText, item));
    return word === undefined || !change.isTraceable ? undefined : { word, isValue: true };
  }
  const { resource, condition } = component;
  const usual = [resource.name.toLowerCase(), resource.namespace, condition.usualText].join('\n');
  const [mention] = field.mentionable.flatMap(
    (diff) => findMention(diff, errorText, usual) ?? findFailedAddress(candidate, diff) ?? [],
  );
  // Any error of a call can say "timeout".
  return field.limit && !mention?.isValue ? undefined : mention;
}

/** Returns the address of a failed call, if an edit has introduced it. Its port alone is too short to be looked for. */
function findFailedAddress(candidate: Candidate, { before, after }: FieldDiff): Mention | undefined {
  const word = listSelfAndCallers(candidate)
    .flatMap((component) => findFailedCall(component)?.callee?.address.text ?? [])
    .find((text) => hasWord(String(after), text) && !hasWord(String(before), text));
  return word === undefined ? undefined : { word, isValue: true };
}

function getMentionFactor(candidate: Candidate, mention: Mention | undefined): number {
  const { diff, isDangling } = candidate.field;
  if (diff === undefined) return mention ? mentionFactors.name : 1;
  if (isDangling || mention?.isValue) return mentionFactors.value;
  if (mention) return mentionFactors.name;
  return isWithin(candidate, mentionSeconds) && isNamedInPart(diff, candidate.errorText) ? mentionFactors.part : 1;
}

/** Says why a field cannot have caused the failure, as a clause. */
function findObjection(candidate: Candidate): string | undefined {
  const control = describeFailingControl(candidate);
  if (control) return `${control} fail in the same way`;
  const fault = describeUnrelatedFault(candidate);
  return fault && `what it changed cannot produce ${fault}`;
}

/** Names what did not get a change and fails all the same. */
function describeFailingControl(candidate: Candidate): string | undefined {
  const { component, change, field } = candidate;
  const shared = isWorkload(component) ? component.sharedFailure : undefined;
  if (shared) return `unrelated workloads on ${shared.nodes.join(', ')}`;
  // A release that asks more of a server, as with a larger pool, takes that from the earlier instances too.
  const mayExhaustServer = field.diff !== undefined && hasGrown(field.diff) && isAboutCalls(candidate);
  return change.predecessors === 'fail-alike' && !mayExhaustServer ? 'the instances without it' : undefined;
}

/** Names a fault that a rule has found, if the field cannot produce it. */
function describeUnrelatedFault(candidate: Candidate): string | undefined {
  const { field, place } = candidate;
  const own = listOwnCauses(candidate);
  if (own[0]) return own.every((cause) => field.canProduce(cause) === false) ? `"${own[0].cause.title}"` : undefined;
  // A client brings about a fault of its server only by asking more of it, as with more replicas or a larger pool.
  const mayAskForMore = field.diff === undefined || hasGrown(field.diff);
  if (mayAskForMore || place.faultyDependency === undefined) return undefined;
  return `the fault of ${nameResource(place.faultyDependency.resource)}`;
}

/** Whether a rule has found a cause on the changed object, and says that such a field can produce it. */
const producesCause = (candidate: Candidate): boolean =>
  candidate.field.weight > maxIdleWeight && listOwnCauses(candidate).some(candidate.field.canProduce);

/** Whether a rule has found the fault of the changed object in a value that the change set. */
export const setsFaultyValue = (candidate: Omit<Candidate, 'field'>): boolean =>
  candidate.change.fields.some((field) => holdsFault({ ...candidate, field }));

/** A rule that finds only a symptom, such as a flapping probe, can still say in which field the fault lies. */
const holdsFault = ({ examination, change, field }: Candidate): boolean =>
  examination.hypotheses.some(
    ({ analysis }) => isSameTarget(analysis.object, change.object) && field.holdsFault?.(analysis),
  );

/** Lists the causes that rules have found on the changed object. */
const listOwnCauses = ({ examination, change }: Omit<Candidate, 'field'>): AnalysisResult[] =>
  listNamedCauses(examination).filter(({ object }) => isSameTarget(object, change.object));

/** Whether a load balancer reports errors from a component that passes no failure on. */
const isFailingEntry = ({ examination, component, place }: Candidate): boolean =>
  examination.isEntryFailing === true && (examination.path.get(component) ?? 0) <= 1 && !place.isRelay;

/** Whether the changed component fails, or its callers or a rule say so. */
function isAtFault(candidate: Candidate): boolean {
  const { examination, component, place } = candidate;
  if (place.isCleared) return false;
  // Slow is not the same as failing: load, neighbors and the network slow a component down as well.
  if (component.condition.sign === 'latency' && listNamedCauses(examination).length === 0) return false;
  const hasKnownCause = examination.path.get(component) === 0 && findKnownCause(examination.hypotheses) !== undefined;
  return (
    place.shown !== 'nothing' || place.isNamed || isFailingEntry(candidate) || hasKnownCause || holdsFault(candidate)
  );
}

/** Whether a rule or the errors point to another part of the path. */
function isExplainedElsewhere({ examination, component, place }: Candidate): boolean {
  if (place.isCleared) return true;
  if (place.isNamed || component === examination.source) return false;
  const hasOtherCause = listNamedCauses(examination).some(({ object }) => !isSameTarget(object, component.resource));
  return hasOtherCause || (examination.path.keys().some(namesDependency) && !place.isBehindNamed);
}

/** An instance that crashes has its reason in its log, which would name what it cannot reach. */
const hasCrash = ({ examination: { path } }: Candidate): boolean =>
  path.keys().some(({ condition }) => condition.stages.has('crash'));

/** Images are released often, and logs print their version whatever is wrong. So new code must itself fail. */
function limitToOwnFailure(candidate: Candidate, signs: Signs): Signs {
  const { component, place } = candidate;
  const { sign, hasWorkingPredecessor } = component.condition;
  const fails =
    (place.shown !== 'nothing' && sign !== 'gateway-errors') ||
    (place.isNamed && logsOwnError(component)) ||
    isFailingEntry(candidate);
  // Addresses and credentials are settings, so an image does not explain a refused call unless the old one still works.
  const isRefused = isAboutCalls(candidate) && !hasWorkingPredecessor;
  return {
    ...signs,
    named: undefined,
    isAtOnset: sign === 'latency' && signs.isAtOnset === true,
    isFailing: signs.isFailing === true && ((fails && !isRefused) || producesCause(candidate)),
  };
}

/**
 * Whether a rule finds fault with a call, a configured server cannot be reached, or calls fail although the alert's signal
 * was still normal after the rollout.
 */
function isAboutCalls({ examination: { hypotheses, healthyUntil }, component }: Candidate): boolean {
  if (hypotheses.some((item) => 'dependency' in item.analysis.facts && !isSymptomOnly(item))) return true;
  // The failure can lead on to another component, which is the one that loses its server.
  if ([component, findSource(component).at(-1)?.to].some((item) => item && missesServer(item))) return true;
  const { condition, errors } = component;
  const { rolledOutAt } = condition;
  const hasWorked = rolledOutAt !== undefined && healthyUntil !== undefined && healthyUntil > rolledOutAt;
  return hasWorked && errors.some((error) => hasKind(error, ...dependencyErrorKinds));
}

function missesServer(component: Component): boolean {
  const call = findFailedCall(component);
  return call?.callee?.edge !== undefined && !call.callee.isAssumed && hasKind(call, 'timed-out', 'connection-refused');
}

/** Whether a component logs errors that name none of its dependencies. If it has failed from its start, they are not new. */
function logsOwnError(component: Component): boolean {
  const errors = component.errors.filter(({ severity }) => severity === 'error');
  const text = errors
    .flatMap(({ entry }) => entry.texts)
    .join('\n')
    .toLowerCase();
  return errors.length > 0 && !listNext(component).some(({ resource }) => hasWord(text, resource.name));
}
