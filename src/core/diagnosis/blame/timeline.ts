// When a failure began, and how well the time of a change fits that.

import { isOwnManager } from '../../../contracts/changes/change.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { hasStarted } from '../../evidence/cluster/workloads/stages.ts';
import type { ReleasedChange } from '../changes/release.ts';
import type { Component } from '../graph/component.ts';
import type { Examination } from './examination.ts';

/** The times of a failure, from all components on its path and from its alerts. */
export interface Timeline {
  /** When the path was last seen at work. */
  workedUntil: Instant | undefined;
  /** A time at which the failure had begun. */
  onset: Instant | undefined;
  /** The same by the alerts alone, even if a fix has changed the failure since. */
  alertOnset: Instant | undefined;
  /** The same by the components alone. */
  firstSignAt: Instant | undefined;
  /** The moments at which it may have begun. */
  possibleStarts: readonly (Instant | undefined)[];
}

/** The signs of one failure appear within this time of each other. */
const spreadSeconds = 30;

/**
 * Whether a change was an attempt to end the failure. Verification judges those, so they are never blamed. A fix that
 * went through Git, or only removed fields, does not name Mendgate as its author.
 */
export function isFixAttempt({ by, at, isRevert }: ReleasedChange, { alertedAt, earlier }: Examination): boolean {
  // The alerts that fire now may be younger than a fix for those that opened the incident.
  const isResponse = [alertedAt, earlier?.openedAt].some((start) => start !== undefined && at > start);
  return isOwnManager(by) || (isRevert === true && isResponse);
}

type Times = readonly (Instant | undefined)[];

const findLast = (times: Times): Instant | undefined => times.filter(Boolean).sort().at(-1);

/** Dates a failure. */
export function buildTimeline(examination: Examination): Timeline {
  const { path, at: now, startsAtAlerts, alertedAt, healthyUntil } = examination;
  const conditions = [...path.keys()].map(({ condition }) => condition);

  // A failure that began before a fix may have been another one, which hid a later fault. So only later times count.
  const fixedAt = findLastFixAttempt(examination);
  const isSinceFix = (time: Instant | undefined) => time !== undefined && (fixedAt === undefined || time > fixedAt);
  const findFirst = (times: Times) => times.filter(isSinceFix).sort()[0];

  const firstFailure = findFirst(conditions.map(({ failingSince }) => failingSince));
  const firstError = findFirst(conditions.map(({ errorsSince }) => errorsSince));
  const lastWork = findFirst(conditions.map(({ workedUntil }) => workedUntil));

  const alertOnset = startsAtAlerts ? alertedAt : undefined;
  // Instances that have failed from their start cannot tell whether those before them failed too.
  const onset = findFirst([alertOnset, firstFailure]) ?? findFirst([alertedAt]);
  const showsStart = isSinceFix(alertOnset ?? now) && endedByOnset(lastWork, onset ?? now);
  const workedUntil = findLast([showsStart ? findFirst([lastWork, onset]) : undefined, healthyUntil]);
  return {
    workedUntil,
    onset,
    alertOnset,
    firstSignAt: findFirst([firstFailure, firstError]),
    possibleStarts: [workedUntil, firstError, ...listAlertedStarts(examination, onset)],
  };
}

function findLastFixAttempt(examination: Examination): Instant | undefined {
  const changes = [...examination.path.keys()].flatMap(({ releases }) => releases);
  return findLast(changes.filter((change) => isFixAttempt(change, examination)).map(({ at }) => at));
}

/** A component that worked until well after the onset does not show when the failure began. */
const endedByOnset = (lastWork: Instant | undefined, onset: Instant): boolean =>
  lastWork !== undefined && secondsBetween(onset, lastWork) <= spreadSeconds;

/** A severe alert dates a failure by itself, unless it only counts log lines. */
const listAlertedStarts = ({ isSevere, countsLines }: Examination, onset: Instant | undefined): Instant[] =>
  isSevere && !countsLines && onset !== undefined ? [onset, addSeconds(onset, -spreadSeconds)] : [];

/** How well the time of a change fits a failure. */
export interface TimeFit {
  /** From 0 to 1. */
  weight: number;
  /** The time from its effect until the failure. It is undefined if the change took effect later. */
  delaySeconds: number | undefined;
}

const lateWeight = 0.04;
const minUndatedWeight = 0.05;

/** Falls slowly, because a leak or a cache can delay the effect of a change by hours. */
const decay = (seconds: number): number => 1 / Math.sqrt(1 + Math.max(0, seconds) / 120);

/** Weighs the time of a change to a component. */
export function weighTime(change: ReleasedChange, { condition }: Component, timeline: Timeline, now: Instant): TimeFit {
  // Instances that cannot start do not depend on what else has failed, or when.
  const onset = (!hasStarted(condition) && condition.failingSince) || timeline.onset || now;
  const fit = weighAgainst(change, onset);
  // The fault that remains after a fix may only have begun to show, or may be as old as the alert.
  const { alertOnset = onset } = timeline;
  const original = alertOnset < onset ? weighAgainst(change, alertOnset) : fit;
  return original.weight > fit.weight ? original : fit;
}

/** Weighs the time of a change against one moment at which a failure had begun. */
export function weighAgainst(change: ReleasedChange, onset: Instant): TimeFit {
  const loading = change.findLoading(onset);
  if (loading === undefined) return { weight: lateWeight, delaySeconds: undefined };
  const { at, notBefore = at } = change;
  // A change that is only known to lie within a long period may be old.
  const certainty = Math.max(minUndatedWeight, decay(secondsBetween(notBefore, at) / 2));
  return { ...loading, weight: loading.weight * decay(loading.delaySeconds) * certainty };
}
