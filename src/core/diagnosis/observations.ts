// Selects the few observations that matter most. A threshold decides their order, and never whether one can be shown.

import { isAwsResource } from '../../contracts/common/resource.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import { formatObservation, type Observation, toQuote } from '../../contracts/diagnosis/observation.ts';
import { toTargetKey } from '../evidence/format.ts';
import { compareStrings } from '../evidence/state/cluster-state.ts';
import type { Component } from './graph/component.ts';

type Test = (observation: Observation) => boolean;

const isLog =
  (...severities: string[]): Test =>
  (item) =>
    item.type === 'log' && item.age !== 'usual' && severities.includes(item.severity);
const isReason = isLog('error', 'unusual');
const isNew: Test = (item) => item.type === 'log' && item.age === 'new';
const isOngoing: Test = (item) => item.type === 'log' && item.isOngoing;
const standsOut: Test = (item) => item.type === 'signal' && item.standsOut === true;

/** From the most important to the least. An observation that passes no test comes last: it was there before the failure. */
const importance: readonly Test[] = [
  isLog('counted'),
  (item) => isReason(item) && isOngoing(item),
  (item) => isLog('warning')(item) && isOngoing(item) && isNew(item),
  ({ type }) => type === 'event' || type === 'check',
  isReason,
  standsOut,
  (item) => item.type === 'signal' && item.isWorse,
  isLog('failed-request'),
  ({ type }) => type === 'signal',
  ({ type }) => type === 'change',
  isLog('warning'),
];

const getRank = (observation: Observation): number =>
  (importance.findIndex((test) => test(observation)) + importance.length + 1) % (importance.length + 1);

/** Orders observations by their importance. Equal ones keep their order, except that the latest change comes first. */
export const rankObservations = (observations: readonly Observation[]): Observation[] =>
  observations.toSorted(
    (a, b) => getRank(a) - getRank(b) || (a.type === 'change' && b.type === 'change' ? compareStrings(b.at, a.at) : 0),
  );

/** With more of one type, a noisy log would hide the signals and the changes. */
const limits: Record<Observation['type'], number> = { log: 4, signal: 4, event: 2, check: 2, change: 2 };
const maxPerResource = 3;
const maxObservations = 10;

/**
 * Lists the most important observations of some components.
 *
 * @param components - The most relevant first.
 */
export function selectObservations(components: readonly Component[]): Observation[] {
  const selected: Observation[] = [];
  for (const item of rankObservations(components.flatMap(({ observations }) => observations))) {
    // What ended before the failure and was usual then says nothing about it.
    if (item.type === 'log' && item.age === 'usual' && !item.isOngoing) continue;
    // A load balancer and its only target group have the same metrics, and the instances of a DB cluster share its events.
    const isShared = item.type === 'signal' || (item.type === 'event' && isAwsResource(item.resource));
    if (isShared && selected.some((other) => formatObservation(other) === formatObservation(item))) continue;
    // The signals that stand out have their own limits, so that they and the symptoms do not displace each other.
    const alike = selected.filter((other) => other.type === item.type && standsOut(other) === standsOut(item));
    const onResource = alike.filter(({ resource }) => toTargetKey(resource) === toTargetKey(item.resource));
    const limit = limits[isShared ? 'signal' : item.type];
    if (alike.length < limit && onResource.length < maxPerResource) selected.push(item);
  }
  return selected.slice(0, maxObservations);
}

/** Quotes an observation as evidence of a finding. */
export function quoteObservation(observation: Observation): CitedLine {
  const { from, ref } = observation;
  return { from, ...(ref && { ref }), ...toQuote(observation) };
}
