// What a platform tells blame about its releases: what each field can do, when a change takes effect, and how to undo it.

import type { Change, FieldDiff } from '../../../contracts/changes/change.ts';
import type { BlameReason, Suspect } from '../../../contracts/changes/suspect.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { LogSignalKind } from '../../evidence/logs/signal.ts';

/** The part of a release that changed one object, as it affects one component. */
export interface ReleasedChange extends Pick<Change, 'at' | 'notBefore' | 'by'> {
  /** The changes that were made together have the same value. */
  release: object | string;
  /** The component itself, or something that it uses, such as a ConfigMap or a role. */
  object: Target;
  /** How much the component can depend on that object, from 0 to 1. */
  exposure: number;
  /** A creation, a deletion and a change whose content is not known have one entry without a diff. */
  fields: readonly FieldEffect[];
  /** Set if it only takes back an earlier change. */
  isRevert?: boolean | undefined;
  /** Set if it is known that no action can undo it. */
  needsManualUndo?: boolean;
  /** Set if it decides whether requests reach the component. */
  isRouting?: boolean;
  /** Set if the platform shows which instances run with it, so that their failure is evidence against it. */
  isTraceable: boolean;
  /** Set if the instances with it fail: whether those without it `work` in the same surroundings, or `fail-alike`. */
  predecessors?: 'work' | 'fail-alike' | undefined;
  /** What was measured of the component just after the release. It is `worse` only while that lasts. */
  verdict?: 'healthy' | 'worse' | undefined;
  /** Since when the oldest of the present instances has run with it, if that is known. */
  loadedAt?: Instant | undefined;
  /** Says how it had taken effect when a failure began. It is undefined if it took effect later. */
  findLoading(onset: Instant): Loading | undefined;
  /**
   * Says whether the component `served` with it before a failure, or the failure began as it took effect (`at-onset`).
   * It is undefined if that is not known.
   */
  compareWithOnset(workedUntil: Instant | undefined): 'served' | 'at-onset' | undefined;
  /** Describes its release, and lists the ways to undo that. */
  report(assessment: ReleaseAssessment): ReleaseReport;
}

/** Finds the verdict that tells blame something about a resource, among those on the changes of one release. */
export function findVerdict(
  changes: readonly Pick<Change, 'verdicts'>[],
  { kind, name }: Target,
): ReleasedChange['verdict'] {
  const own = changes
    .flatMap(({ verdicts = [] }) => verdicts)
    .filter(({ resource }) => resource.kind === kind && resource.name === name);
  if (own.some(({ verdict, resolvedAt }) => verdict === 'worse' && !resolvedAt)) return 'worse';
  // An edit that was worse also has the verdicts of those that have corrected it.
  const others = own.filter(({ verdict }) => verdict !== 'worse');
  return others.length > 0 && others.every(({ verdict }) => verdict === 'healthy') ? 'healthy' : undefined;
}

/** Whether the release of a change was still worse when it was replaced, so that no revert may return to it. */
export const wasStillWorse = ({ verdicts = [] }: Pick<Change, 'verdicts'>, replacedAt: Instant): boolean =>
  verdicts.some(({ verdict, resolvedAt = replacedAt }) => verdict === 'worse' && resolvedAt >= replacedAt);

/** How a change has taken effect before a failure. */
export interface Loading {
  /** The time from then until the failure began. */
  delaySeconds: number;
  /** How likely it is that this was the first time that the failing instances ran with it, from 0 to 1. */
  weight: number;
}

/** What a platform knows about the effect of one changed field on a component. */
export interface FieldEffect {
  diff: FieldDiff | undefined;
  /** An edit of a setting that can have the observed effect has 1. */
  weight: number;
  /** The edits whose values and names errors can mention. */
  mentionable: readonly FieldDiff[];
  /** Set if it leaves a reference to something that does not exist. */
  isDangling?: boolean;
  /** Set if it can cause this failure after it has worked, as memory takes time to fill. */
  canActLate?: boolean;
  /** Set if it decides which requests reach a consumer, and when. */
  controlsDelivery?: boolean;
  /** For a limit: whether it is seen to be `reached`, was set to `zero`, is `tight` around the usual use, or is `loose`. */
  limit?: 'reached' | 'zero' | 'tight' | 'loose' | undefined;
  /** Set if it can only cause errors of these kinds. */
  errorKinds?: readonly LogSignalKind[] | undefined;
  /** Whether it can bring about a cause that a rule has found on the changed object. It is undefined if that is not known. */
  canProduce(cause: AnalysisResult): boolean | undefined;
  /** Whether the rule has found that cause in the value of this field. */
  holdsFault?(cause: AnalysisResult): boolean;
}

/** What blame has concluded about a release. */
export interface ReleaseAssessment {
  /** The probability that it is a cause. */
  confidence: number;
  reason: BlameReason | undefined;
  wasHealthyAfter: boolean;
  /** The fields of the change that fit best, the best first. */
  fields: readonly FieldDiff[];
  /** All fields of the release that there is a reason to blame, with that reason. */
  suspected: ReadonlyMap<FieldDiff, BlameReason>;
  /** The objects of the release that can affect the failure. */
  linked: readonly Target[];
}

/** A release as users and planning get it. */
export interface ReleaseReport {
  /** What changed, with the fields that fit best first. */
  change: Change;
  /** Clauses about its circumstances. */
  notes: string[];
  /** The title of a finding that blames it, if that says more than the name of the field. */
  title?: string | undefined;
  /** The ways to undo it. */
  suspects: Suspect[];
}
