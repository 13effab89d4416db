// The numbers behind the confidence of findings. Causes and stages name a grade, and only this file says what it is worth.

import { likelySuspect } from '../../../contracts/changes/suspect.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Grade } from '../../evidence/finding.ts';

/**
 * How often a finding of each grade is right. On unfamiliar clusters, the strongest findings were right 66 to 88 % of the
 * time. The confidence of a plan is a share of this number, so raising one can let a plan run without approval.
 */
export const confidences: Readonly<Record<Grade, number>> = {
  confirmed: 0.85,
  likely: 0.75,
  possible: 0.6,
  weak: 0.4,
};

/** The lowest grade with which a cause has each effect. */
export const minGrades = {
  /** No change is looked for behind the alerts. A weaker cause may be an effect of a change that its rule does not know. */
  skipsChanges: 'confirmed',
  /** The logs of unrelated workloads are not read. They may show a better cause, such as one that they all share. */
  skipsOtherLogs: 'likely',
  /** Faults of what the alerting workloads run on are not reported. */
  rulesOutInfrastructure: 'possible',
  /** The finding comes before the unexplained errors of ready pods on the same path. */
  precedesUnexplained: 'possible',
  /** The signals that could not be checked are not listed. */
  hidesMissingSignals: 'possible',
  /** The finding counts as a conclusion, although it has no fix. */
  isDecisive: 'weak',
} as const satisfies Record<string, Grade>;

/** The highest grade that a finding keeps if some of its evidence is missing. */
export const maxGrades = {
  /** An object that may be the real cause could not be read. */
  unreadableCause: 'likely',
  /** How the pod ended is not known, only what it logged last. */
  deletedPod: 'likely',
  /** A dependency has a fault, but no error of its clients points to it. */
  unconfirmedDependency: 'possible',
  /** The same, and the fault is over. */
  pastDependency: 'weak',
} as const satisfies Record<string, Grade>;

/** A fault of the infrastructure may be certain, but not that it causes the alert. */
export const indirectFactor = 0.6;

type Rated = Pick<AnalysisResult, 'confidence'>;

/** Whether a finding has at least a grade. */
export const reachesGrade = ({ confidence }: Rated, grade: Grade): boolean => confidence >= confidences[grade];

/** Returns the highest grade that a finding reaches. The probability of a change can lie between two grades. */
export const getGrade = (finding: Rated): Grade =>
  (['confirmed', 'likely', 'possible'] as const).find((grade) => reachesGrade(finding, grade)) ?? 'weak';

/** Lowers the confidence of a finding to a grade, if it is higher. */
export const limitGrade = (analysis: AnalysisResult, grade: Grade): AnalysisResult => ({
  ...analysis,
  confidence: Math.min(analysis.confidence, confidences[grade]),
});

/** The share of its confidence that a finding keeps if evidence about its object is missing, cut or late. */
const incompleteFactor = 0.85;

const discount = (confidence: number, least: number): number =>
  Math.min(confidence, Math.max(least, Math.round(100 * incompleteFactor * confidence) / 100));

/** Lowers the confidence of a finding whose evidence is incomplete, but not below the lowest grade. A blamed change stays blamed. */
export function discountIncomplete(analysis: AnalysisResult): AnalysisResult {
  const suspects = analysis.suspects?.map((item) => ({
    ...item,
    confidence: discount(item.confidence, likelySuspect),
  }));
  return { ...analysis, confidence: discount(analysis.confidence, confidences.weak), ...(suspects && { suspects }) };
}

/** Orders grades from the highest to the lowest. */
export const compareGrades = (a: Grade, b: Grade): number => confidences[b] - confidences[a];
