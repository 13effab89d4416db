import type { AnalysisResult, EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { toTargetKey } from '../evidence/format.ts';

/** From most to least urgent. */
export const urgencies = ['outage', 'possible-outage', 'contained', 'chronic', 'latent'] as const;
export type Urgency = (typeof urgencies)[number];

/** An alert alone is weaker evidence than errors are: it may be a false alarm, or about something outside the cluster. */
export const unconfirmedFactor = 0.6;

/**
 * A possible finding. Its source says what it knows about it and how it relates to others, and the later stages of
 * `diagnose` decide whether it is reported and in which place.
 */
export interface Hypothesis {
  analysis: AnalysisResult;
  /** The failing objects that have no cause of their own. */
  affected: readonly Target[];
  /** The objects that rely on its object, such as the callers of a Service. Their pods may be ready. */
  dependents?: readonly Target[];
  /** Absent if its source cannot tell how much fails because of it. */
  urgency?: Urgency | undefined;
  /** Set if it reaches alerting objects that it is not on and does not list as affected. */
  link?: { via: 'dependents' | 'path' | 'infrastructure'; objects: readonly Target[] } | undefined;
  /** Whether another hypothesis only shows an effect of this one, which then replaces it. */
  explains?: (other: Hypothesis) => boolean;
  /** Set if nothing shows that it harms these `objects`. One that has a better cause gets `note` as evidence instead. */
  unconfirmed?: { objects: readonly Target[]; note: CitedLine; isBetterCause(other: Hypothesis): boolean };
  /** Set if it only says where a failure shows. It is reported if there is no likely cause. */
  isLastResort?: true;
}

/** What one source makes of the evidence. */
export interface SourceResult {
  hypotheses: readonly Hypothesis[];
  evidenceGaps: readonly EvidenceGap[];
}

/** Lists the objects that fail because of a hypothesis, or that alert and are linked to it. */
export const listAffected = ({ analysis, affected, link }: Hypothesis): Target[] =>
  listOtherTargets([...affected, ...(link?.objects ?? [])], analysis.object);

/** Lists distinct objects, apart from one. */
export function listOtherTargets(targets: readonly Target[], excluded: Target): Target[] {
  const distinct = new Map(targets.map(({ container: _, ...target }) => [toTargetKey(target), target]));
  distinct.delete(toTargetKey(excluded));
  return [...distinct.values()];
}

/** Whether a hypothesis is linked to the alerts only because it is about what their objects run on. */
export const isCircumstantial = ({ link }: Hypothesis): boolean => link?.via === 'infrastructure';

/** Whether a likely cause is preferred to a hypothesis. */
export const isWeak = (hypothesis: Hypothesis): boolean =>
  hypothesis.isLastResort === true || isCircumstantial(hypothesis);

/** Appends the lines that the evidence of a result does not have yet. */
export function addEvidence(analysis: AnalysisResult, lines: readonly CitedLine[]): AnalysisResult {
  const added = lines.filter(
    (line) => !analysis.evidence.some(({ from, message }) => from === line.from && message === line.message),
  );
  return added.length === 0 ? analysis : { ...analysis, evidence: [...analysis.evidence, ...added] };
}
