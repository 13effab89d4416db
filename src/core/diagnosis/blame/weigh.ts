// How likely it is that a change has caused a failure, on any platform. Time and distance alone make it only context.

import { type BlameReason, likelySuspect } from '../../../contracts/changes/suspect.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { ReleaseAssessment, ReleasedChange } from '../changes/release.ts';

/** What is observed about one change at one component. */
export interface Signs {
  isDangling?: boolean;
  /** The word of the change that the errors contain. */
  named?: string | undefined;
  isFailing?: boolean;
  /** Set if the verdict on its release is that the component got worse. */
  isMeasuredWorse?: boolean;
  /** Set if the failure speaks against the change, but not against one of its fields. */
  fitsAnyField?: boolean;
  isRouting?: boolean;
  isAtOnset?: boolean;
  /** It worked for a while before the failure began. */
  wasHealthyAfter: boolean;
  /** Why it cannot have this effect, as a clause. Only its name in the errors, or a dead reference, outweighs that. */
  objection?: string | undefined;
  /** A rule or the errors point to another part of the path. */
  isExplainedElsewhere?: boolean;
  /** What explains the failure better than a coincidence in time does, as a clause. */
  alternative?: string | undefined;
}

/** How well a release fits a failure. */
export interface Fit extends Pick<ReleaseAssessment, 'fields' | 'suspected' | 'linked'> {
  /** The change in it that fits best. */
  change: ReleasedChange;
  /** The product of where the failure shows, what the change can affect, when it took effect, and what errors say. */
  weight: number;
  signs: Signs;
  /** Set if it is not worth showing: the factor that makes its weight so low. */
  negligibleFor: keyof typeof negligibleReasons | undefined;
  /** Set if it is to blame whatever cause a rule names. */
  isConfirmed: boolean;
  /** Set if a rule has found the fault in a value that it set. */
  setsFaultyValue: boolean;
  /** Whether it can have brought about a cause that a rule has found. */
  canProduce(cause: AnalysisResult): boolean;
}

/** A release with its assessment. `why` is the reason to blame it, or why there is none, as a clause. */
export type WeighedChange = Fit & ReleaseAssessment & { why: string };

/** Says whether a rule names a cause: one that a `release` can bring, or one that comes from `elsewhere`. */
export type KnownCause = 'release' | 'elsewhere' | undefined;

/** The weight of "no change is to blame". A plausible edit of a failing resource, just before it failed, has 1. */
const noChangeWeight = { unknown: 0.06, release: 0.1, elsewhere: 1.2 };
/** The same beside a change that set the faulty value. It is low enough for any such change that is not negligible. */
const noOtherSourceWeight = 0.04;
/** Two releases can both be at fault, so a weaker rival takes only some probability away. */
const rivalShare = 0.3;
/** The most that a change can reach with each reason. `npm run score -- faults --replay` compares them with outcomes. */
const maxConfidence: Record<BlameReason | 'none', number> = {
  dangling: 0.97,
  named: 0.97,
  failing: 0.9,
  routing: 0.8,
  // This is below `likelySuspect`, so such a change is offered, but never blamed.
  onset: 0.3,
  none: 0.1,
};

const negligibleReasons = {
  effect: 'what it changed has no such effect',
  late: 'it took effect after the failure began',
  time: 'it was made long before the failure began, or the failing pods have not loaded it',
  place: 'it is far from where the failure starts',
};

/** Returns the strongest reason to blame a change, or else says why there is none. */
export function judge(signs: Signs): Pick<WeighedChange, 'reason' | 'why'> {
  if (signs.isDangling) return { reason: 'dangling', why: 'it leaves a reference to something that does not exist' };
  if (signs.named) return { reason: 'named', why: `the errors or other evidence mention "${signs.named}"` };
  if (signs.objection) return { reason: undefined, why: signs.objection };
  if (signs.isMeasuredWorse)
    return { reason: 'failing', why: 'its service was measured to be worse since its release' };
  if (signs.wasHealthyAfter) return { reason: undefined, why: 'it worked until the failure began' };
  if (signs.isFailing) return { reason: 'failing', why: 'what it changed fails in a way that it can cause' };
  if (signs.isExplainedElsewhere) return { reason: undefined, why: 'a rule or the errors point to another cause' };
  if (signs.isRouting) return { reason: 'routing', why: 'it decides where requests go, and they do not arrive' };
  if (signs.alternative) return { reason: undefined, why: signs.alternative };
  if (signs.isAtOnset)
    return { reason: 'onset', why: 'the failure began as it took effect, but nothing else links them' };
  return { reason: undefined, why: 'only its time links it to the failure' };
}

/** Whether anything speaks for a change, other than being recent and nearby. */
const hasReason = (signs: Signs): boolean => judge(signs).reason !== undefined;

/** Orders changes: first those with a reason to blame them, and then by their weight. */
export const compareFits = (a: Pick<Fit, 'signs' | 'weight'>, b: typeof a): number =>
  Number(hasReason(b.signs)) - Number(hasReason(a.signs)) || b.weight - a.weight;

function weighNoChange({ setsFaultyValue, isConfirmed }: Fit, knownCause: KnownCause): number {
  if (setsFaultyValue) return noOtherSourceWeight;
  return noChangeWeight[isConfirmed ? 'unknown' : (knownCause ?? 'unknown')];
}

/** Gives each change its share of the probability, beside its rivals and the chance that no change is to blame. */
export function weighChanges(fits: readonly Fit[], knownCause: KnownCause): WeighedChange[] {
  const { negligible = [], rivals = [] } = Object.groupBy(fits.toSorted(compareFits), ({ negligibleFor }) =>
    negligibleFor ? 'negligible' : 'rivals',
  );
  const weighed = rivals.map((fit, index) => {
    const { reason, why } = judge(fit.signs);
    const total = rivals.reduce(
      (sum, other, position) => sum + other.weight * (position <= index ? 1 : hasReason(other.signs) ? rivalShare : 0),
      weighNoChange(fit, knownCause),
    );
    const confidence = Math.floor(100 * Math.min(fit.weight / total, maxConfidence[reason ?? 'none'])) / 100;
    const isOutweighed = confidence < likelySuspect && maxConfidence[reason ?? 'none'] >= likelySuspect;
    const doubt = isOutweighed ? ', but it is far from the failure or another cause fits better' : '';
    return { ...fit, confidence, reason, why: why + doubt, wasHealthyAfter: fit.signs.wasHealthyAfter && !reason };
  });
  const dismissed = negligible.map((fit) => {
    const why = negligibleReasons[fit.negligibleFor ?? 'effect'];
    return { ...fit, confidence: 0, reason: undefined, why, wasHealthyAfter: false };
  });
  return [...weighed, ...dismissed];
}
