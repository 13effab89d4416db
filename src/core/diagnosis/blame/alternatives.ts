// What explains the failure of an AWS resource better than a change that came at the right time.

import { awsKinds } from '../../../contracts/aws/state.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { runsCode } from '../graph/aws.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import { type Component, findFailedCall, isFailing, isReported, listNeighbors } from '../graph/component.ts';
import { hasOwnCause } from '../graph/source.ts';
import { findEnd } from '../observations.ts';
import { type Candidate, listSelfAndCallers } from './candidate.ts';

/** A candidate, with the component in which the failure starts and those that it passes through. */
type Case = Candidate & { source: Component; components: readonly Component[] };

/** With an onset that is less certain than this, a change may only have happened to come before it. */
const certainSeconds = 600;

const alternatives: readonly [clause: string, applies: (item: Case) => boolean][] = [
  ['the platform took an instance away as the failure began', isInterruption],
  ['the failure has ended although it is still in effect', hasEnded],
  [
    'nothing shows that requests fail',
    ({ examination, components }) => examination.countsLines === true && !components.some(isFailing),
  ],
  [
    'the errors are of another kind',
    (item) => item.field.errorKinds !== undefined && listSelfAndCallers(item).some(({ errors }) => errors.length > 0),
  ],
  ['the errors are those of a server that it does not concern', hasFailingServer],
  ['nothing is sent to the queue', hasIdleQueue],
  [
    'it cannot stop requests from arriving',
    ({ source, field }) => source.condition.isIdle === true && field.diff !== undefined && !field.controlsDelivery,
  ],
  ['the failure starts in another resource', startsElsewhere],
  [
    'it does not limit what is throttled',
    ({ source }) => source.condition.isThrottled === true && source.errors.length === 0,
  ],
  ['the load rose as the failure began', hasMoreLoad],
  ['it is not known when the failure began', isUndated],
];

/** Returns the first reason against blaming a change for its time alone, as a clause. */
export function findAlternative(candidate: Candidate): string | undefined {
  const { path, source = candidate.component } = candidate.examination;
  const item = { ...candidate, source, components: [...path.keys()] };
  return alternatives.find(([, applies]) => applies(item))?.[0];
}

/** A lost instance does not explain the errors that the remaining ones keep logging while the failure goes on. */
function isInterruption({ component, components }: Case): boolean {
  const interrupted = [component, ...components].find(({ condition }) => condition.wasInterrupted);
  if (interrupted === undefined) return false;
  const signals = components.flatMap(({ observations }) => observations).filter(({ type }) => type === 'signal');
  return !interrupted.errors.some(({ age }) => age === 'new') || findEnd(signals) !== undefined;
}

function hasEnded({ components }: Case): boolean {
  const end = findEnd(components.flatMap(({ observations }) => observations));
  return end?.metric !== undefined && !components.some(isReported);
}

function hasFailingServer({ source, field }: Case): boolean {
  const call = findFailedCall(source);
  // A limit that is too low also ends in timeouts, which then name no server.
  return call !== undefined && (call.callee !== undefined || field.limit !== 'tight');
}

function hasIdleQueue({ source, components, examination: { neighbors = [] } }: Case): boolean {
  const queues = [...components, ...neighbors].filter((item) =>
    item === source ? item.resource.kind === awsKinds.queue : listNeighbors(item, 'feeds').includes(source),
  );
  return source.condition.isIdle === true && queues.some(({ condition }) => condition.demand === 'lost');
}

function startsElsewhere({ component, source, field, place }: Case): boolean {
  const dependsOn = (from: Component, to: Component) => listNeighbors(from, 'calls', 'feeds', 'needs').includes(to);
  // A queue or table has no log in which a fault could show, but a program does.
  const isSeenToWork =
    isAwsComponent(component) && runsCode(component.view) && place.shown === 'nothing' && !place.isNamed;
  const isLinked =
    (dependsOn(source, component) && !isSeenToWork) || (field.controlsDelivery && dependsOn(component, source));
  return source !== component && (hasOwnCause(source) || source.errors.length > 0) && !isLinked;
}

/** Retries raise the traffic too, but they follow errors. */
function hasMoreLoad({ components, source }: Case): boolean {
  return source.errors.length === 0 && components.some(({ condition }) => condition.demand === 'risen');
}

/** A rollout that has not finished needs no date, because its earlier instances still work. */
function isUndated({ component: { condition } }: Case): boolean {
  const { workedUntil, failingSince, hasWorkingPredecessor } = condition;
  if (workedUntil === undefined || failingSince === undefined || hasWorkingPredecessor) return false;
  return secondsBetween(workedUntil, failingSince) > certainSeconds;
}
