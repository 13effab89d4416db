import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { type KubeObject, Pod } from '../../../src/contracts/kubernetes/core.ts';
import { reachesGrade } from '../../../src/core/diagnosis/causes/confidence.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import { isUnexplained } from '../../../src/views/diagnosis/gaps.ts';
import { collectIncident, incidentsFolder } from './dataset.ts';
import { type Degradation, degradations } from './degradations.ts';
import { createReplay, type Recording, readRecording } from './replay.ts';
import { aggregateScores, type Score, scoreIncident } from './score.ts';

/** Confirmed findings must be correct at least this often. */
const minCorrectShare = 0.9;

/** The score of one incident under one degradation. */
export interface DegradedScore extends Score {
  degradation: Degradation;
  /** The guarantees that the diagnosis broke. */
  violations: string[];
  /** A pod that the fault made unready has no finding, and is at most listed as still starting. */
  isTooEarly: boolean;
}

/**
 * Diagnoses an incident with degraded evidence.
 *
 * @param complete - The incident's score with complete evidence.
 */
export async function scoreDegraded(complete: Score, degradation: Degradation): Promise<DegradedScore> {
  const recording = degradations[degradation](readRecording(incidentsFolder, complete.name));
  const record = await collectIncident(createReplay(recording));
  const diagnosis = toDiagnosis(diagnose(record, {}));
  const score = scoreIncident(complete.name, recording, diagnosis);
  const isTooEarly = listUnreportedPods(recording, diagnosis, []).length > 0;
  const starting = (diagnosis.starting ?? []).map(({ message }) => message);
  const violations = listUnreportedPods(recording, diagnosis, starting).map(
    (name) => `unhealthy pod ${name} is not reported`,
  );
  // Actions are derived from findings, so a healthy cluster without findings gets none.
  if (recording.answer.healthy && score.reported.length > 0) violations.push('finding on a healthy cluster');
  const [before, after] = [complete.reported[0], score.reported[0]];
  const isSameObject =
    degradation === 'renamed' ? before?.correct === after?.correct : before?.object === after?.object;
  if (['renamed', 'noise'].includes(degradation) && (before?.cause !== after?.cause || !isSameObject))
    violations.push(`top finding was ${before?.cause} of ${before?.object}`);
  return { ...score, degradation, violations, isTooEarly };
}

/** Lists the pods that the fault made unready and whose workload is not named as a cause, affected or starting. */
function listUnreportedPods({ evidence, answer }: Recording, diagnosis: Diagnosis, starting: string[]): string[] {
  if (answer.findings.length === 0 || evidence.refused?.Pod !== undefined) return [];
  const notes = [...starting, ...diagnosis.evidenceGaps.filter(isUnexplained).map(({ source }) => source)];
  const named = [
    ...diagnosis.findings.flatMap(({ object, affected }) => [object, ...affected]).map(({ name }) => name),
    ...notes.flatMap((note) => /\/([^/ ]+)(?: |$)/.exec(note)?.[1] ?? []),
  ];
  return evidence.objects
    .filter(isUnreadyPod)
    .map(({ metadata }) => metadata.name)
    .filter((pod) => !named.some((name) => pod === name || pod.startsWith(`${name}-`)));
}

/** Uses only what `kubectl get pods` shows, independently of the health rules under test. */
function isUnreadyPod(object: KubeObject): boolean {
  if (object.kind !== 'Pod' || object.metadata.deletionTimestamp) return false;
  const { phase = '', conditions = [] } = Pod.parse(object).status ?? {};
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  return ['Pending', 'Running'].includes(phase) && !isReady;
}

/** Summarizes the scores of one degradation, and returns whether all guarantees hold. */
export function summarizeDegraded(scores: readonly DegradedScore[]): { summary: string; passed: boolean } {
  const confident = scores.flatMap(({ reported }) => reported).filter((finding) => reachesGrade(finding, 'confirmed'));
  const correct = confident.filter((finding) => finding.correct).length;
  const failed = scores.filter(({ violations }) => violations.length > 0).length;
  const tooEarly = scores.filter(({ isTooEarly }) => isTooEarly).length;
  const top1 = aggregateScores(scores).top1.toFixed(3);
  return {
    summary: `top-1 ${top1}   confirmed: ${correct} of ${confident.length} correct   only "still starting" ${tooEarly}   violations ${failed}`,
    passed: failed === 0 && correct >= minCorrectShare * confident.length,
  };
}
