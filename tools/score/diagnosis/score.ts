import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { confidences } from '../../../src/core/diagnosis/causes/confidence.ts';
import { formatTarget, getFailureModes, isExactMatch, type ReportedFinding } from './dataset.ts';
import type { RecordedIncident } from './schemas.ts';

/** The result of comparing one diagnosis with the expected answer. */
export interface Score {
  name: string;
  causes: { group: string; top1: boolean; top3: boolean; object: string; modes: readonly number[] }[];
  /** Every reported finding and whether it was correct. Used for calibration. */
  reported: { cause: string; object: string; confidence: number; correct: boolean }[];
  /** Number of findings when none were expected. */
  falsePositives: number;
  falseHealthy: boolean;
  /** Undefined if the incident expects no evidence gap. */
  gapReported: boolean | undefined;
  affectedAsCause: string[];
  forbidden: string[];
}

/** Scores a diagnosis against an incident's expected and forbidden findings. */
export function scoreIncident(name: string, { answer, forbidden }: RecordedIncident, diagnosis: Diagnosis): Score {
  const { findings, evidenceGaps } = diagnosis;
  const expected = answer.findings;
  const isInTop = (count: number, cause: (typeof expected)[number]): boolean =>
    findings.slice(0, count).some((finding) => isExactMatch(finding, cause));
  const gapText = evidenceGaps.map((item) => item.source).join('\n');
  return {
    name,
    causes: expected.map((cause) => ({
      // The same failure mode on the same kind counts as one cause across applications.
      group: `${cause.modes[0]} ${cause.object.split(' ')[0]}`,
      // With N simultaneous faults, any of the first N ranks counts as top-1.
      top1: isInTop(expected.length, cause),
      top3: isInTop(expected.length + 2, cause),
      object: cause.object,
      modes: cause.modes,
    })),
    reported: findings.map((finding) => ({
      cause: finding.cause.id,
      object: formatTarget(finding.object),
      confidence: finding.confidence,
      correct: expected.some((cause) => isExactMatch(finding, cause)),
    })),
    falsePositives: expected.length === 0 ? findings.length : 0,
    falseHealthy: expected.length > 0 && diagnosis.healthy,
    gapReported: answer.evidenceGaps?.some((item) => gapText.includes(item)) && !diagnosis.healthy,
    affectedAsCause: findings
      .map((finding) => formatTarget(finding.object))
      .filter((item) => answer.affected?.includes(item)),
    forbidden: findings
      .filter((finding) => forbidden.some((item) => isForbidden(finding, item)))
      .map((finding) => `${finding.cause.id} of ${formatTarget(finding.object)}`),
  };
}

const isForbidden = (finding: ReportedFinding, { object, modes }: RecordedIncident['forbidden'][number]): boolean =>
  (object === undefined || object === formatTarget(finding.object)) &&
  (modes === undefined || modes.some((item) => getFailureModes(finding).includes(item)));

/** Aggregate scores. Top-1 and top-3 accuracy range from 0 to 1. */
export interface Totals {
  incidents: number;
  causes: number;
  top1: number;
  top3: number;
  healthyClusters: number;
  falsePositives: number;
  falseHealthy: number;
  evidenceGaps: { reported: number; total: number };
  affectedAsCause: number;
  forbidden: number;
  calibration: { from: number; reported: number; correct: number }[];
}

/** Aggregates scores. Accuracy is macro-averaged, so each cause has equal weight regardless of its incident count. */
export function aggregateScores(scores: readonly Score[]): Totals {
  const groups = new Map<string, Score['causes']>();
  for (const cause of scores.flatMap((item) => item.causes))
    groups.set(cause.group, [...(groups.get(cause.group) ?? []), cause]);
  const mean = (key: 'top1' | 'top3'): number =>
    average([...groups.values()].map((all) => average(all.map((item) => (item[key] ? 1 : 0)))));
  const sum = (count: (score: Score) => number): number => scores.reduce((all, item) => all + count(item), 0);
  const reported = scores.flatMap((item) => item.reported);
  const withGaps = scores.filter((item) => item.gapReported !== undefined);
  return {
    incidents: scores.length,
    causes: groups.size,
    top1: mean('top1'),
    top3: mean('top3'),
    healthyClusters: scores.filter((item) => item.causes.length === 0).length,
    falsePositives: sum((item) => item.falsePositives),
    falseHealthy: sum((item) => Number(item.falseHealthy)),
    evidenceGaps: { reported: withGaps.filter((item) => item.gapReported).length, total: withGaps.length },
    affectedAsCause: sum((item) => item.affectedAsCause.length),
    forbidden: sum((item) => item.forbidden.length),
    calibration: [0, confidences.possible, confidences.likely, confidences.confirmed].flatMap((from, index, bands) => {
      const band = reported.filter(({ confidence }) => confidence >= from && confidence < (bands[index + 1] ?? 2));
      return band.length === 0
        ? []
        : [{ from, reported: band.length, correct: band.filter((item) => item.correct).length }];
    }),
  };
}

const average = (values: readonly number[]): number =>
  values.length === 0 ? 1 : values.reduce((sum, value) => sum + value, 0) / values.length;
