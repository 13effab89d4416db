// How likely it is that a change has caused a failure, on any platform. Time and distance alone make it only context.

import type { Change } from '../../../contracts/changes/change.ts';
import { type BlameReason, likelySuspect, type Suspect } from '../../../contracts/changes/suspect.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { type Component, isCertainlyFailing, isReported, listNeighbors } from '../graph/component.ts';
import { findSource, hasOwnCause } from '../graph/source.ts';

/** What is observed about one change at one component. */
export interface Signs {
  isDangling?: boolean;
  /** The word of the change that the errors contain. */
  named?: string | undefined;
  isFailing?: boolean;
  isRouting?: boolean;
  isAtOnset?: boolean;
  /** It worked for a while before the failure began. */
  wasHealthyAfter: boolean;
  /** Why it cannot have this effect, as a clause. Only its name in the errors, or a dead reference, outweighs that. */
  objection?: string | undefined;
  /** A rule or the errors point to another part of the path. */
  isExplainedElsewhere?: boolean;
}

/** The outcome of weighing a change. */
export interface Verdict {
  /** The probability that it is a cause. */
  confidence: number;
  reason: BlameReason | undefined;
  /** That reason, or why there is none, as a clause. */
  why: string;
  wasHealthyAfter: boolean;
}

/** What a platform knows about how well a release fits a failure. */
export interface Fit {
  /** The changed object that fits best. */
  object: Target;
  at: Instant;
  /** Identifies the changes that were made together. */
  release: object;
  /** The product of where the failure shows, what the change can affect, when it took effect, and what errors say. */
  weight: number;
  signs: Signs;
  /** The name of its field that fits best. Absent if the object was created or deleted. */
  field?: string | undefined;
  /** Set if it is not worth showing: the factor that makes its weight so low. */
  negligibleFor?: keyof typeof negligibleReasons | undefined;
  /** Set if it is to blame whatever cause a rule names. */
  isConfirmed?: boolean;
  /** The title of a finding that blames it, if that says more than the name of the field. */
  title?: string;
  /** Says what changed, with the fields that fit best first. `notes` are clauses about its circumstances. */
  describe(verdict: Verdict): { change: Change; notes: string[] };
  /** Lists the ways to undo it. */
  toSuspects(verdict: Verdict): Suspect[];
}

/** A change with its verdict. */
export type WeighedChange<F extends Fit = Fit> = F & Verdict;

/** Says whether a rule names a cause: one that a `release` can bring, or one that comes from `elsewhere`. */
export type KnownCause = 'release' | 'elsewhere' | undefined;

/** The weight of "no change is to blame". A plausible edit of a failing resource, just before it failed, has 1. */
const noChangeWeight = { unknown: 0.06, release: 0.1, elsewhere: 1.2 };
/** How much more a change weighs if the errors contain its value, or the name of its setting. */
export const mentionFactor = { value: 6, name: 3 };
/** Two releases can both be at fault, so a weaker rival takes only some probability away. */
const rivalShare = 0.3;
/** The most that a change can reach with each reason. `npm run score -- faults --replay` compares them with outcomes. */
const maxConfidence: Record<BlameReason | 'none', number> = {
  dangling: 0.97,
  named: 0.97,
  failing: 0.9,
  routing: 0.8,
  onset: 0.65,
  none: 0.1,
};

const negligibleReasons = {
  effect: 'what it changed has no such effect',
  late: 'it took effect after the failure began',
  time: 'it was made long before the failure began, or the failing pods have not loaded it',
  place: 'it is far from where the failure starts',
};

/** Returns the strongest reason to blame a change, or else says why there is none. */
function judge(signs: Signs): Pick<Verdict, 'reason' | 'why'> {
  if (signs.isDangling) return { reason: 'dangling', why: 'it leaves a reference to something that does not exist' };
  if (signs.named) return { reason: 'named', why: `the errors or other evidence mention "${signs.named}"` };
  if (signs.objection) return { reason: undefined, why: signs.objection };
  if (signs.wasHealthyAfter) return { reason: undefined, why: 'it worked until the failure began' };
  if (signs.isFailing) return { reason: 'failing', why: 'what it changed fails in a way that it can cause' };
  if (signs.isExplainedElsewhere) return { reason: undefined, why: 'a rule or the errors point to another cause' };
  if (signs.isRouting) return { reason: 'routing', why: 'it decides where requests go, and they do not arrive' };
  if (signs.isAtOnset) return { reason: 'onset', why: 'the failure began as it took effect' };
  return { reason: undefined, why: 'only its time links it to the failure' };
}

/** Whether anything but its time and place speaks for blaming a change. */
export const hasReason = (signs: Signs): boolean => judge(signs).reason !== undefined;

/** Orders changes: first those with a reason to blame them, and then by their weight. */
export const compareFits = (a: Pick<Fit, 'signs' | 'weight'>, b: typeof a): number =>
  Number(hasReason(b.signs)) - Number(hasReason(a.signs)) || b.weight - a.weight;

/** Gives each change its share of the probability, beside its rivals and the chance that no change is to blame. */
export function weighChanges<F extends Fit>(fits: readonly F[], knownCause: KnownCause): WeighedChange<F>[] {
  const { negligible = [], rivals = [] } = Object.groupBy(fits.toSorted(compareFits), ({ negligibleFor }) =>
    negligibleFor ? 'negligible' : 'rivals',
  );
  const weighed = rivals.map((fit, index) => {
    const { reason, why } = judge(fit.signs);
    const total = rivals.reduce(
      (sum, other, position) => sum + other.weight * (position <= index ? 1 : hasReason(other.signs) ? rivalShare : 0),
      noChangeWeight[fit.isConfirmed ? 'unknown' : (knownCause ?? 'unknown')],
    );
    const confidence = Math.floor(100 * Math.min(fit.weight / total, maxConfidence[reason ?? 'none'])) / 100;
    const doubt =
      reason && confidence < likelySuspect ? ', but it is far from the failure or another cause fits better' : '';
    return { ...fit, confidence, reason, why: why + doubt, wasHealthyAfter: fit.signs.wasHealthyAfter && !reason };
  });
  const dismissed = negligible.map((fit) => {
    const why = negligibleReasons[fit.negligibleFor ?? 'effect'];
    return { ...fit, confidence: 0, reason: undefined, why, wasHealthyAfter: false };
  });
  return [...weighed, ...dismissed];
}

/** How a component shows a failure: its instances are `unready`, or they run and show new `errors` or worse signals. */
export type Shown = 'unready' | 'errors' | 'nothing';

/** Where a component is in relation to the source of a failure. */
export interface Place {
  /** From 0 to 1. It is 1 for an unready component in which the failure starts. */
  weight: number;
  /** Set if the errors of a caller name it. */
  isNamed: boolean;
  /** Set if its failure leads on to another component. */
  isRelay: boolean;
  /** Set if that other component is down or has a known cause, which is then reason enough. */
  isCleared: boolean;
}

/** A fault is where a failure starts, or just behind that in a dependency that logs nothing. */
const placeWeights = { unready: 1, errors: 0.8, named: 0.8, called: 0.45, other: 0.3 };
/** The weight of a component shrinks if its failure leads on to another, or if its errors only name one. */
const passingFactors = { relay: 0.35, caller: 0.5 };

/**
 * Finds the place of a component by the same search that locates a failure.
 *
 * @param path - The components that the failure may pass through.
 */
export function findPlace(component: Component, shown: Shown, path: readonly Component[]): Place {
  const leadsHere = (to: Component) =>
    to === component || (to.isRoute && listNeighbors(to, 'calls').includes(component));
  const inbound = path.flatMap((from) => from.edges.flatMap((edge) => (leadsHere(edge.to) ? { from, edge } : [])));
  const isNamed = inbound.some(({ edge }) => edge.basis === 'error');
  const isCalled = inbound.some(({ from }) => isCertainlyFailing(from));
  const source = findSource(component).at(-1)?.to;
  const own = shown === 'nothing' ? (isNamed ? 'named' : isCalled ? 'called' : 'other') : shown;
  const namesOther = component.edges.some((edge) => edge.basis === 'error');
  return {
    weight: placeWeights[own] * (source ? passingFactors.relay : namesOther ? passingFactors.caller : 1),
    isNamed,
    isRelay: source !== undefined,
    // A server logs errors about a client that is at fault, but it does not go down because of one.
    isCleared:
      source !== undefined &&
      isReported(source) &&
      (source.isUnready || source.isRoute || (hasOwnCause(source) && source.errors.length === 0)),
  };
}
